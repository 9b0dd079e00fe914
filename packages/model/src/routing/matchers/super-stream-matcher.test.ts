import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { clusterAfter, exchangeWith, queueWith, unbind } from '../../builders.arbitrary.ts'
import {
  addMember,
  bind,
  declareQueue,
  exchangeName,
  hare,
  nodeUp,
  Replica,
  table,
  toExchange,
  toQueue,
  vhost,
} from '../../metadata.arbitrary.ts'
import { FEATURE_FLAG_NAMES } from '../../upgrades/flag-table.ts'
import { explained } from '../routes.arbitrary.ts'
import { hasSuperStreamArgument } from './super-stream-matcher.ts'
import { murmurHash3 } from './text-hash.ts'

function superStream(given = { 'x-super-stream': true }, featureFlags = FEATURE_FLAG_NAMES) {
  const replica = new Replica()
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags })
  replica.do({ ...addMember(hare), featureFlags: FEATURE_FLAG_NAMES })
  replica.do({ ...nodeUp(hare, 1, []), featureFlags: FEATURE_FLAG_NAMES })
  replica.declareExchange('s', { type: 'direct', arguments: plainToTable(given) })
  const { router } = replica.metadata
  return {
    replica,
    add(name, order, more = {}) {
      replica.declareQueue(name, { arguments: plainToTable({ 'x-queue-type': 'stream' }) })
      replica.bind('s', toQueue(name), name, plainToTable({ 'x-stream-partition-order': order, ...more }))
    },
    remove(name) {
      const { uid } = replica.metadata.queue(vhost, name)
      replica.do({ kind: 'deleteQueue', vhost, name, uid, force: false })
    },
    partitions: () => router.partitionsOf(vhost, exchangeName('s')).map(({ name, parent }) => `${name}${parent ?? ''}`),
    route(key, headers) {
      const out = []
      router.route(vhost, exchangeName('s'), key, () => plainToTable(headers), out)
      return out.map(({ name }) => name).join()
    },
  }
}

test('keys hash as in the stream clients', () => {
  expect(['hello', 'größe'].map((key) => murmurHash3(Buffer.from(key), 104_729))).toEqual([1321743225, 2535536766])
})

test('x-stream-key chooses among the partitions in their order, and the routing key counts without it', () => {
  const { add, partitions, route } = superStream()
  for (const [name, order] of [
    ['d', 10],
    ['a', 0],
    ['c', '2'],
    ['b', 1],
  ])
    add(name, order)
  expect(partitions()).toEqual(['a', 'b', 'c', 'd'])
  expect(['hello', 'größe'].map((key) => route('a', { 'x-stream-key': key }))).toEqual(['b', 'c'])
  expect(route('', { 'x-stream-key': 17 })).toBe(route('', { 'x-stream-key': '17' }))
  expect([route('d', {}), route('other', {})]).toEqual(['d', ''])
})

test('added partitions count only when all of them are bound', () => {
  const { add, partitions } = superStream()
  const addition = { 'x-stream-partitions-before': 2, 'x-stream-partitions-after': 4 }
  add('a', 0)
  add('b', 1)
  add('c', 2, addition)
  expect(partitions()).toEqual(['a', 'b'])
  add('d', 3, addition)
  expect(partitions()).toEqual(['a', 'b', 'c0', 'd1'])
})

test('added partitions stay, with their parents, when another partition is deleted', () => {
  const { add, remove, partitions } = superStream()
  const addition = { 'x-stream-partitions-before': 3, 'x-stream-partitions-after': 6 }
  for (const [order, name] of [...'abcdef'].entries()) add(name, order, order < 3 ? {} : addition)
  remove('b')
  expect(partitions()).toEqual(['a', 'c', 'd0', 'e', 'f1'])
})

test('a direct exchange without the argument is a super stream while a partition is bound to it', () => {
  const { replica, add, remove, route } = superStream({})
  const partitions = () => replica.metadata.router.partitionsOf(vhost, exchangeName('s'))?.length
  replica.declareQueue('plain', { arguments: plainToTable({ 'x-queue-type': 'stream' }) })
  replica.bind('s', toQueue('plain'), 'key')
  const states = [[partitions(), route('key', { 'x-stream-key': 'größe' })]]
  add('a', 0)
  states.push([partitions(), route('key', { 'x-stream-key': 'größe' })])
  remove('a')
  states.push([partitions(), route('other', { 'x-stream-key': 'größe' })])
  expect(states).toEqual([
    [undefined, 'plain'],
    [2, 'a'],
    [undefined, ''],
  ])
})

test('a stream that is bound twice counts twice for stream clients and keys, and once for groups', () => {
  const { replica, add, partitions, route } = superStream()
  for (const [order, name] of [...'abca'].entries()) add(name, order)
  expect(replica.metadata.router.boundStreams(vhost, exchangeName('s'))).toEqual(['a', 'b', 'c', 'a'])
  expect([partitions(), route('', { 'x-stream-key': 'hello' })]).toEqual([['a', 'b', 'c'], 'b'])
})

test.each([
  ['a stream that is bound twice', { 'x-super-stream': true }, 'abca'],
  ['no x-super-stream', {}, 'abc'],
])('with %s, keys are hashed over all bindings', (_, given, bound) => {
  const { replica, add, route } = superStream(given)
  for (const [order, name] of [...bound].entries()) add(name, order)
  const keys = [...'0123456789']
  const routes = () => keys.map((key) => route('c', { 'x-stream-key': key }))
  const hashedOver = (names) => keys.map((key) => names[murmurHash3(Buffer.from(key), 104_729) % names.length])
  expect(replica.metadata.router.boundStreams(vhost, exchangeName('s'))).toEqual([...bound])
  expect(routes()).toEqual(hashedOver(bound))
})

describe('a super stream with irregular bindings', () => {
  const ORDERED = plainToTable({ 'x-stream-partition-order': 0 })
  const streamNamed = (name: string) => queueWith(name, { 'x-queue-type': 'stream' })
  const partitionsIn = ({ metadata }: Replica) => metadata.router.partitionsOf(vhost, exchangeName('x'))
  const withStreams = (names: string, type = 'direct') =>
    clusterAfter([
      exchangeWith('x', type),
      ...[...names].flatMap((name) => [streamNamed(name), bind('x', toQueue(name), name, ORDERED)]),
    ])

  test('lists each stream once, by name among equal orders, and no other destination', () => {
    const replica = withStreams('bac')
    replica.declareQueue('q')
    for (const destination of [toQueue('q'), toExchange('amq.topic'), toQueue('a')])
      replica.bind('x', destination, 'z', ORDERED)

    expect(partitionsIn(replica)?.map(({ name }) => name)).toEqual(['a', 'b', 'c'])
  })

  test('is an ordinary exchange once its last stream is unbound', () => {
    const replica = withStreams('a')

    replica.do(unbind('x', toQueue('a'), 'a', ORDERED))

    expect(partitionsIn(replica)).toBeUndefined()
  })

  test('must be a direct exchange', () => {
    expect(partitionsIn(withStreams('a', 'topic'))).toBeUndefined()
    expect(hasSuperStreamArgument(exchangeWith('x', 'topic', { 'x-super-stream': true }))).toBe(false)
  })

  test('is not declared by the text false', () => {
    expect(hasSuperStreamArgument(exchangeWith('x', 'direct', { 'x-super-stream': 'false' }))).toBe(false)
  })

  test.each([-1, 4])('gives its first partition no parent if that claims %i earlier partitions', (count) => {
    const fields = plainToTable({ 'x-stream-partition-order': 0, 'x-stream-partitions-before': count })
    const replica = clusterAfter([exchangeWith('x', 'direct'), streamNamed('a'), bind('x', toQueue('a'), '', fields)])

    expect(partitionsIn(replica)).toEqual([{ name: 'a', bindingKey: '', parent: undefined }])
  })

  test.each([
    [{ 'x-stream-key': { type: 'binary', value: Buffer.from('k') } }, true],
    [{}, false],
  ])('ignores the routing key only for a message with a stream key (%#)', (headers, isTaken) => {
    expect(explained(withStreams('a'), 'x', { routingKey: 'A', headers: table(headers) }).steps).toMatchObject([
      { isTaken },
    ])
  })

  test('ignores the stream key if only queues are bound', () => {
    const replica = clusterAfter([
      exchangeWith('x', 'direct'),
      declareQueue('q'),
      bind('x', toQueue('q'), 'a', ORDERED),
    ])

    expect(
      explained(replica, 'x', { routingKey: 'A', headers: plainToTable({ 'x-stream-key': 'k' }) }).steps,
    ).toMatchObject([{ isTaken: false }])
  })
})
