import { type FieldTable, longstr } from '@warren/codec'
import { beforeEach, describe, expect, test } from 'vitest'
import { domainErrorText } from '../../domain-error-text.ts'
import {
  declareExchange,
  exchangeName,
  hare,
  mirroredCluster,
  mole,
  queueName,
  Replica,
  table,
  toExchange,
  toQueue,
  vhost,
  vole,
} from '../../metadata.arbitrary.ts'
import { Metadata } from '../../metadata.ts'
import type { Command } from '../../schema/command.ts'
import type { QueueRecord } from '../../schema/record.ts'

const KEYS = Array.from({ length: 3000 }, (_, i) => `order ${i}`)
let replica: Replica

beforeEach(() => {
  replica = new Replica()
  replica.do({
    kind: 'bootstrap',
    clusterName: 'c',
    guestPasswordHash: 'hash',
    featureFlags: ['exchange_types'],
  })
  for (const name of ['a', 'b', 'c']) replica.declareQueue(name)
})

/** Where a message goes; by its headers or properties if the exchange asks for them. */
function destination(key: string, fields: FieldTable = [], metadata = replica.metadata): string {
  const out: QueueRecord[] = []
  metadata.router.route(vhost, exchangeName('x'), key, () => fields, out, ['another key'])
  return out.map(({ name }) => name).join()
}

function exchange(type: string, declared: FieldTable = []): void {
  replica.declareExchange('x', { type, arguments: declared })
}

function counts(): Readonly<Record<string, number>> {
  const found: Record<string, number> = {}
  for (const key of KEYS) found[destination(key)] = (found[destination(key)] ?? 0) + 1
  return found
}

describe('an exchange that hashes consistently', () => {
  test('gives each binding its part of the keys', () => {
    exchange('x-consistent-hash')
    replica.bind('x', toQueue('a'), '1')
    replica.bind('x', toQueue('b'), '2')
    const { a = 0, b = 0 } = counts()
    expect(a + b).toBe(KEYS.length)
    expect(b / a).toBeGreaterThan(1.7)
    expect(b / a).toBeLessThan(2.3)
  })

  test('moves only what a new binding gets, and only what an old one had', () => {
    exchange('x-consistent-hash')
    for (const name of ['a', 'b']) replica.bind('x', toQueue(name), '1')
    const before = KEYS.map((key) => destination(key))
    replica.bind('x', toQueue('c'), '1')
    const moved = KEYS.filter((key, i) => destination(key) !== before[i])
    expect(moved.every((key) => destination(key) === 'c')).toBe(true)
    expect(moved.length / KEYS.length).toBeCloseTo(1 / 3, 1)
    replica.do({
      kind: 'unbind',
      vhost,
      source: exchangeName('x'),
      destination: toQueue('c'),
      routingKey: '1' as never,
      arguments: [],
    })
    expect(KEYS.map((key) => destination(key))).toEqual(before)
  })

  test.each([
    ['hash-header', 'h'],
    ['hash-property', 'message_id'],
  ])('by %s keeps together what has the same one', (argument, value) => {
    exchange('x-consistent-hash', table({ [argument]: longstr(value) }))
    for (const name of ['a', 'b', 'c']) replica.bind('x', toQueue(name), '1')
    const to = (text: string, key: string) => destination(key, table({ [value]: longstr(text) }))
    expect(new Set(KEYS.map((key) => to('same', key))).size).toBe(1)
    expect(new Set(KEYS.map((key) => to(key, 'same'))).size).toBe(3)
    expect(new Set(KEYS.map((key) => destination(key))).size).toBe(1)
  })
})

test.each(['x-consistent-hash', 'x-modulus-hash'])('%s chooses alike on a node that has read a snapshot', (type) => {
  exchange(type)
  for (const name of ['c', 'a', 'b']) replica.bind('x', toQueue(name), '1')
  const other = Metadata.restore(replica.metadata.snapshot())
  for (const key of KEYS.slice(0, 200)) expect(destination(key, [], other)).toBe(destination(key))
})

test('x-modulus-hash chooses the same queues in whatever order they were bound', () => {
  const chosen = ['abc', 'acb', 'bac', 'bca', 'cab', 'cba'].map((names) => {
    exchange('x-modulus-hash')
    for (const name of names) replica.bind('x', toQueue(name))
    const queues = KEYS.slice(0, 50).map((key) => destination(key))
    replica.do({ kind: 'deleteExchange', vhost, name: exchangeName('x'), ifUnused: false })
    return queues
  })
  expect(new Set(chosen[0])).toEqual(new Set('abc'))
  for (const queues of chosen) expect(queues).toEqual(chosen[0])
})

test('a random exchange gives each message to one queue, and every queue some', () => {
  exchange('x-random')
  for (const name of ['a', 'b', 'c']) replica.bind('x', toQueue(name))
  const found = new Set(Array.from({ length: 100 }, () => destination('same')))
  expect([...found].sort()).toEqual(['a', 'b', 'c'])
})

test('without bindings nothing is chosen', () => {
  for (const type of ['x-consistent-hash', 'x-modulus-hash', 'x-random']) {
    exchange(type)
    expect(destination('k')).toBe('')
    replica.do({ kind: 'deleteExchange', vhost, name: exchangeName('x'), ifUnused: false })
  }
})

test('an exchange with a history has a queue for it, which is no match and goes with the exchange', () => {
  replica = mirroredCluster(hare)
  const declared = table({ 'x-recent-history-length': { type: 'byte', value: 5 } })
  replica.declareExchange('x', { type: 'x-recent-history', autoDelete: true, arguments: declared })
  const history = 'amq.recent-history.x'
  expect(replica.queue(history)?.settings).toMatchObject({ type: 'quorum', messagesMax: 5 })
  replica.declareQueue('a')
  expect(destination('k')).toBe(history)
  replica.bind('x', toQueue('a'))
  expect(destination('k')).toBe(`a,${history}`)
  expect(destination('k', table({ 'x-recent-history-no-store': { type: 'bool', value: true } }))).toBe('a')
  replica.do({ kind: 'deleteQueue', vhost, name: queueName('a'), force: false })
  expect([replica.hasExchange('x'), replica.queue(history)]).toEqual([false, undefined])
})

test('these types need their feature flag', () => {
  const old = new Replica()
  old.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash' })
  expect(old.refuse(declareExchange('x', { type: 'x-random' }))).toMatchObject({ kind: 'featureFlagDisabled' })
})

describe('x-local-random', () => {
  const bind = (name: string, key = '') =>
    ({
      kind: 'bind',
      vhost,
      source: exchangeName('x'),
      destination: toQueue(name),
      routingKey: key as never,
      arguments: [],
    }) as Command

  beforeEach(() => {
    replica = mirroredCluster()
    const declare = declareExchange('x', { type: 'x-local-random' })
    expect(replica.refuse(declare)).toEqual({ kind: 'featureFlagDisabled', flag: 'rabbitmq_4_definitions' })
    replica.do({ kind: 'enableFeatureFlag', name: 'rabbitmq_4_definitions' })
    replica.do(declare)
  })

  test('spreads messages over the queues of the publishing node, and routes nothing where it has none', () => {
    for (const [name, leader] of [
      ['a', hare],
      ['b', hare],
      ['c', mole],
    ] as const) {
      replica.declareQueue(name, { leader })
      replica.do(bind(name))
    }
    const reached = () => KEYS.map((key) => destination(key))
    replica.metadata.router.setLocalNode(hare)
    const onHare = reached()
    expect(new Set(onHare)).toEqual(new Set(['a', 'b']))
    expect(onHare.filter((name) => name === 'a').length / KEYS.length).toBeCloseTo(0.5, 1)
    replica.metadata.router.setLocalNode(mole)
    expect(new Set(reached())).toEqual(new Set(['c']))
    replica.metadata.router.setLocalNode(vole)
    expect(new Set(reached())).toEqual(new Set(['']))
  })

  test('binds classic queues with an empty key only', () => {
    replica.declareQueue('a')
    replica.declareQueue('q', { arguments: table({ 'x-queue-type': longstr('quorum') }) })
    const refusal = (command: Command) => domainErrorText(replica.refuse(command)).text
    expect(refusal(bind('a', 'k'))).toBe("Non empty binding 'k' key not permitted")
    expect(refusal(bind('q'))).toBe('Queue type rabbit_quorum_queue not valid for this exchange type')
    expect(refusal({ ...bind('a'), destination: toExchange('amq.direct') } as Command)).toBe('Destination not found')
  })
})
