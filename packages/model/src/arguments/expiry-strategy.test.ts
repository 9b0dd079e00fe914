import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, currentCluster, declareQueue, hare, vhost } from '../metadata.arbitrary.ts'
import { expiryStrategyOf } from './expiry-strategy.ts'
import { formerOf } from './former-queue.ts'
import { queueSettings } from './queue-settings.ts'

const WAITING = { 'x-expires': 5, 'x-expires-strategy': 'when-empty' }
const declared = (table) => ({ arguments: plainToTable(table) })
const olderCluster = () => currentCluster([hare], allFlagsExcept(oldFlag('warren_0.5.0')))

test.each([
  ['q', { 'x-expires': 5 }, {}, 'drop'],
  ['q', WAITING, {}, 'when-empty'],
  ['q', { 'x-expires': 5 }, { 'expires-strategy': 'dead-letter' }, 'dead-letter'],
  ['q', WAITING, { 'expires-strategy': 'drop' }, 'drop'],
  ['q', {}, { 'expires-strategy': 'dead-letter' }, 'drop'],
  ['amq.delayed.x', {}, { expires: 5, 'expires-strategy': 'dead-letter' }, 'drop'],
])('the queue %s with %j and the policy %j has the strategy %s', (name, table, policy, strategy) => {
  expect(expiryStrategyOf({ name, settings: queueSettings(plainToTable(table), policy, false) })).toBe(strategy)
})

test.each([
  [{ 'x-expires-strategy': 'keep' }, { detail: { kind: 'notOneOf', value: 'keep' } }],
  [{ 'x-expires-strategy': true }, { detail: { kind: 'unacceptableType' } }],
  [{ 'x-expires-strategy': 'drop', 'x-queue-type': 'stream' }, { kind: 'argumentOfOtherQueueType' }],
])('%j is refused, unless an older node has proposed it', (table, error) => {
  expect(currentCluster([hare]).refuse(declareQueue('q', declared(table)))).toMatchObject(error)
  expect(expiryStrategyOf(olderCluster().declareQueue('q', declared(table)))).toBe('drop')
})

test('a replay refuses the key before its feature flag', () => {
  const replica = olderCluster()
  const policy = { kind: 'setPolicy', vhost, name: 'p', pattern: '', applyTo: 'queues', priority: 0 }

  expect(replica.refuse({ ...policy, definition: '{"expires-strategy":"drop"}' }).flag).toBe('warren_0.5.0')
})

test.each([
  ['with', () => currentCluster([hare]), 1],
  ['without', olderCluster, 0],
])('%s the flag, a change of the argument is recorded as on every other node', (_, open, count) => {
  const replica = open()
  const before = replica.declareQueue('q', declared({ 'x-expires': 5 }))

  const former = formerOf(before, { ...before, ...declared(WAITING) }, 9, false, replica.metadata.featureFlags)

  expect(former.declarations).toHaveLength(count)
})

test.each([
  ['an expiry with messages', () => currentCluster([hare]), { unusedMs: 5 }, true],
  ['the expiry of the empty queue', () => currentCluster([hare]), { unusedMs: 5, isEmpty: true }, false],
  ['a requested deletion', () => currentCluster([hare]), {}, false],
  ['an expiry that an older node applies', olderCluster, { unusedMs: 5 }, false],
])('EXPIRY-4: whether a queue survives %s', (_, open, conditions, survives) => {
  const replica = open()
  replica.declareQueue('q', declared(WAITING))

  replica.do({ kind: 'deleteQueue', vhost, name: 'q', force: false, ...conditions })

  expect(replica.metadata.queue(vhost, 'q') !== undefined).toBe(survives)
})
