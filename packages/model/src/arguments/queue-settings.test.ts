import { type PlainTable, plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import { changeQueue, clusterAfter, QUORUM_TYPE, queueWith } from '../builders.arbitrary.ts'
import { declareQueue } from '../metadata.arbitrary.ts'
import { areOrderedAlike } from './former-queue.ts'
import { withDefaultType } from './queue-arguments.ts'
import { queueSettings } from './queue-settings.ts'
import { defaultPrioritiesOf, quorumPrioritiesOf } from './quorum-defaults.ts'

const declared = (fields: PlainTable) => present(clusterAfter([queueWith('q', fields)]).queue('q'))

test.each([
  ['reject-publish', true],
  ['drop-head', undefined],
])('at-least-once with the overflow %s keeps unroutable messages: %s', (overflow, keeps) => {
  expect(
    declared({ ...QUORUM_TYPE, 'x-dead-letter-strategy': 'at-least-once', 'x-overflow': overflow }).settings
      .keepsUnroutable,
  ).toBe(keeps)
})

test('an exclusive queue does not share the mirroring of other queues with its policy', () => {
  const policy = { 'ha-mode': 'all' } as const

  expect(queueSettings([], policy, false).mirroring).toBeDefined()
  expect(queueSettings([], policy, true).mirroring).toBeUndefined()
})

test('quorum queues with the same arguments share their settings and placement', () => {
  const replica = clusterAfter()
  const facts = { arguments: plainToTable(QUORUM_TYPE) }

  const [one, other] = ['a', 'b'].map((name) => replica.declareQueue(name, facts))

  expect(one.settings).toBe(other.settings)
  expect(one.mirrors).toBe(other.mirrors)
})

test('only a quorum queue has default priorities', () => {
  expect(defaultPrioritiesOf(declared(QUORUM_TYPE))).toBe(32)
  expect(defaultPrioritiesOf(declared({}))).toBeUndefined()
})

test('message groups replace the priorities of a quorum queue', () => {
  const grouped = declared({ ...QUORUM_TYPE, 'x-message-group-key': 'k' })

  expect(quorumPrioritiesOf(declared(QUORUM_TYPE))).toBe(32)
  expect(quorumPrioritiesOf(grouped)).toBeUndefined()
  expect(grouped.settings.hasStrictPriorities).toBeUndefined()
})

test('a vhost without a default queue type adds no argument', () => {
  expect(withDefaultType([], undefined, declareQueue('q'))).toEqual([])
})

test('a single active consumer changes the delivery order', () => {
  expect(areOrderedAlike(declared({}).settings, declared({ 'x-single-active-consumer': true }).settings)).toBe(false)
})

test('clients can redeclare a queue as before after its priorities have changed', () => {
  const original = queueWith('q', QUORUM_TYPE)
  const replica = clusterAfter([original])

  replica.do(changeQueue(present(replica.queue('q')), 'q', { ...QUORUM_TYPE, 'x-quorum-priorities': 2 }))

  expect(replica.do(original).changed).toBe(false)
})
