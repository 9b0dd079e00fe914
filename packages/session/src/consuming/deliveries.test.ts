import { NodeMemory } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { openScripted, QUORUM, STREAM } from '../../test-support/scripted-node.ts'
import { Consumer } from './consumer.ts'
import { Deliveries } from './deliveries.ts'

/** The smallest table has 16 slots of 40 bytes. */
const TABLE_BYTES = 640
const GET_SOURCE_BYTES = 8_192

/** The consumer `t` has the tags 1 to `count`, whose indexes begin at 11. */
function start(count: number, table = {}, prefetch = 0) {
  const opened = openScripted(table)
  const { node, queue, channel, consume, account } = opened
  channel.setPrefetch(prefetch, false)
  consume()
  for (let index = 11; index < 11 + count; index += 1) queue.deliver(index)
  node.take()
  const get = (index: number | undefined, noAck = false, content = {}) => {
    queue.value = undefined
    if (index !== undefined) queue.hold(index, content)
    channel.get('q', noAck, () => node.effects.push('got'))
    return node.run().at(-1)
  }
  return { ...opened, get, bytes: () => account.bytesOf('unacknowledged') }
}

describe('settling', () => {
  test.each(['ack', 'discard', 'requeue', 'release', 'unprocessed'])('%s takes one tag, several, or all', (outcome) => {
    const { node, channel } = start(6)
    const settle = (tag: number, isMultiple: boolean) => {
      channel.settle(tag, isMultiple, outcome)
      return node.take()
    }
    const settled = (...indexes: number[]) => indexes.map((index) => `q: ${outcome} ${index}`)
    const unknown = (tag: number) => [{ kind: 'unknownDeliveryTag', tag }]
    expect([settle(0, false), settle(2, false), settle(2, false)]).toEqual([unknown(0), settled(12), unknown(2)])
    expect([settle(4, true), settle(0, true), settle(0, true)]).toEqual([settled(11, 13, 14), settled(15, 16), []])
    expect([settle(0, false), settle(9, true)]).toEqual([unknown(0), unknown(9)])
  })

  test.each([
    ['requeue', false, true],
    ['requeue', true, true],
    ['release', false, true],
    ['unprocessed', false, true],
    ['ack', false, false],
    ['discard', true, false],
  ])('before a %s (multiple: %s), pending messages are delivered: %s', (outcome, isMultiple, isDelivered) => {
    const { node, queue, channel } = start(1)
    queue.onDeliverNow = () => queue.deliver(12)
    channel.settle(isMultiple ? 0 : 1, isMultiple, outcome)
    expect(node.take()).toEqual([...(isDelivered ? ['delivered 2'] : []), `q: ${outcome} 11`])
  })

  test('a closing channel has pending messages delivered before it requeues', () => {
    const { node, queue, channel } = start(1)
    queue.onDeliverNow = () => node.effects.push('q: deliver now')
    channel.abort()
    expect(node.take()).toEqual(['q: cancel t', 'q: deliver now', 'q: take back 11'])
    expect(channel.unackedSources()).toEqual([])
    expect(channel.facts()).toMatchObject({ delivered: 1, deliveredNoAck: 0, messagesUnacknowledged: 0 })
  })

  test('only an unacknowledged delivery has a consumer tag, and can be annotated', () => {
    const { node, channel } = start(3)
    channel.settle(2, false, 'ack')
    node.take()
    expect([1, 2, 3, 4].map((tag) => channel.consumerTagOf(tag))).toEqual(['t', undefined, 't', undefined])
    for (const tag of [1, 2, 4]) channel.annotate(tag, Buffer.from('note'))
    expect(node.take()).toEqual(['q: annotate 11 note'])
  })

  test("a stream's messages are not annotated", () => {
    const { node, channel } = start(1, STREAM, 5)
    channel.annotate(1, Buffer.from('note'))
    expect(node.take()).toEqual([])
  })
})

describe('counters', () => {
  test.each([
    [{}, 0],
    [QUORUM, 1],
  ])('deliveries from the queue %j are counted for the channel, the consumer and the queue type', (table, share) => {
    const { client, queue, channel, consume, get } = start(4, table)
    consume('q', { consumerTag: 'auto', noAck: true })
    queue.deliver(20, { tag: 'auto', redelivered: true })
    get(undefined)
    get(21, false, { redelivered: true })
    for (const index of [22, 23]) get(index, true)
    channel.settle(2, true, 'ack')
    channel.settle(3, false, 'discard')
    channel.settle(6, false, 'ack')
    const counts = {
      delivered: 8,
      deliveredNoAck: 3,
      got: 1,
      gotNoAck: 2,
      getsEmpty: 1,
      acknowledged: 3,
      redelivered: 2,
    }
    expect(channel.facts()).toMatchObject({ ...counts, messagesUnacknowledged: 1 })
    expect(channel.consumerFacts()).toMatchObject([
      { delivered: 4, acknowledged: 2, messagesUnacknowledged: 1 },
      { delivered: 1, acknowledged: 0, messagesUnacknowledged: 0 },
    ])
    const ofQuorum = Object.fromEntries(Object.entries(counts).map(([name, count]) => [name, count * share]))
    expect({ ...client.connection.counters.ofQuorum }).toEqual(ofQuorum)
  })
})

describe('claims', () => {
  test("a new leader is given its queue's unacknowledged indexes by consumer, and then receives their requeues", () => {
    const { node, queue, channel, consume, get } = start(3)
    const other = node.declare('other')
    consume('other', { consumerTag: 'o' })
    consume('q', { consumerTag: 'idle' })
    other.deliver(30, { tag: 'o' })
    get(14)
    channel.settle(2, false, 'ack')
    other.hold(31)
    channel.get('other', false, () => {})
    const next = node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    node.run()
    const claims = []
    channel.claim(next, claims)
    expect(claims).toMatchObject([
      { consumerTag: 't', indexes: [11, 13] },
      { consumerTag: '', indexes: [14] },
    ])
    channel.recover()
    expect(node.take()).toEqual([
      ...['next: release 11', 'next: release 13', 'other: release 30'],
      ...['next: release 14', 'other: release 31'],
    ])
  })
})

describe('prefetch limits', () => {
  test.each([
    [0, 0, false, Number.POSITIVE_INFINITY],
    [5, 0, false, 3],
    [5, 9, false, 3],
    [5, 4, false, 2],
    [0, 4, false, 2],
    [1, 0, true, Number.POSITIVE_INFINITY],
  ])('after two deliveries, limits of %i and %i (noAck: %s) leave %d', (prefetch, global, noAck, credit) => {
    const { queue, channel, consume } = openScripted()
    channel.setPrefetch(prefetch, false)
    channel.setPrefetch(global, true)
    consume('q', { noAck })
    for (const index of [1, 2]) queue.deliver(index)
    expect([queue.sink().availableCredit(), queue.hasCredit()]).toEqual([credit, true])
  })

  test('at the global limit, each settlement wakes all consumers once, beginning with another one each time', () => {
    const { node, queue, channel, consume } = start(3)
    for (const consumerTag of ['u', 'v']) consume('q', { consumerTag })
    channel.setPrefetch(1, true)
    const woken = [1, 2, 3].map((tag) => {
      for (const consumerTag of ['t', 'u', 'v']) queue.hasCredit(consumerTag)
      channel.settle(tag, false, 'ack')
      return node
        .take()
        .slice(1)
        .map((effect) => effect.at(-1))
        .join('')
    })
    expect(woken.toSorted()).toEqual(['tuv', 'uvt', 'vtu'])
  })

  test('below the global limit again, a settlement wakes only its own consumer', () => {
    const { node, queue, client, channel, consume } = start(2)
    consume('q', { consumerTag: 'u' })
    channel.setPrefetch(2, true)
    queue.hasCredit()
    channel.settle(1, false, 'ack')
    client.output.hasCapacity = () => false
    for (const consumerTag of ['t', 'u']) queue.hasCredit(consumerTag)
    channel.checkTimeout(0)
    node.take()
    channel.settle(2, false, 'ack')
    expect(node.take()).toEqual(['q: ack 12', 'q: wake t'])
  })

  test.each([
    ['local', 70_000],
    ['remote', 0],
    ['stream', 80_000],
  ])('the output is asked with the size of the next message from a %s queue', (kind, bytes) => {
    const { queue, client } = start(0)
    const asked: unknown[] = []
    Object.assign(queue, { kind, estimateNextBytes: () => 70_000 })
    vi.spyOn(Consumer.prototype, 'estimateNextBytes').mockReturnValueOnce(80_000)
    client.output.hasCapacity = (next) => asked.push(next?.estimateNextBytes()) > 0
    queue.hasCredit()
    vi.restoreAllMocks()
    expect(asked).toEqual([bytes])
  })
})

describe('memory', () => {
  test('the table is charged as it grows and shrinks, and is released with the channel', () => {
    const { queue, channel, bytes } = start(16)
    expect(bytes()).toBe(TABLE_BYTES)
    channel.settle(1, false, 'ack')
    queue.deliver(1)
    expect(bytes()).toBe(TABLE_BYTES)
    queue.deliver(2)
    expect(bytes()).toBe(2 * TABLE_BYTES)
    channel.abort()
    expect(bytes()).toBe(0)
  })

  test('a large table is released once its deliveries are settled', () => {
    const { queue, channel, bytes } = start(0)
    for (let index = 0; index < 4_097; index += 1) queue.sink().deliver(index, false, Buffer.alloc(0), 0, 0)
    channel.settle(0, true, 'ack')
    expect(bytes()).toBe(TABLE_BYTES)
  })

  test('gets from one queue are charged once, until the last of them is settled', () => {
    const { channel, get, bytes } = start(0)
    for (const index of [1, 2]) get(index)
    expect(bytes()).toBe(TABLE_BYTES + GET_SOURCE_BYTES)
    channel.settle(1, false, 'ack')
    expect([bytes(), channel.consumerTagOf(2)]).toEqual([TABLE_BYTES + GET_SOURCE_BYTES, undefined])
    channel.settle(2, false, 'ack')
    expect(bytes()).toBe(TABLE_BYTES)
    get(3)
    expect(bytes()).toBe(TABLE_BYTES + GET_SOURCE_BYTES)
    channel.abort()
    expect(bytes()).toBe(0)
  })

  test('the ids of unacknowledged deliveries from a deduplicating queue are charged until they are settled', () => {
    const { queue, channel, consume, get, bytes } = start(1, { 'x-message-deduplication': true })
    const headers = { 'x-deduplication-header': 1234 }
    const idBytes = 128 + '1234'.length
    consume('q', { consumerTag: 'auto', noAck: true })
    for (const tag of ['t', 'auto']) queue.deliver(1, { tag, headers })
    for (const noAck of [false, true]) get(2, noAck, { headers })
    expect(bytes()).toBe(TABLE_BYTES + GET_SOURCE_BYTES + 2 * idBytes)
    channel.settle(2, true, 'ack')
    expect(bytes()).toBe(TABLE_BYTES + GET_SOURCE_BYTES + idBytes)
    channel.abort()
    expect(bytes()).toBe(0)
  })

  test('an id is not charged if its queue does not deduplicate', () => {
    const { queue, bytes } = start(0)
    queue.deliver(1, { headers: { 'x-deduplication-header': 1234 } })
    expect(bytes()).toBe(TABLE_BYTES)
  })

  test('while the share is used up, a channel takes 256 deliveries, and then only those without acknowledgement', () => {
    const { node, queue, channel, consume, get } = start(255)
    node.memory.setLimit('unacknowledged', 1)
    consume('q', { consumerTag: 'auto', noAck: true })
    expect([queue.hasCredit(), get(1)]).toEqual([true, 'got'])
    expect([queue.hasCredit(), queue.hasCredit('auto')]).toEqual([false, true])
    expect([get(2), get(undefined, true)]).toEqual([{ kind: 'memoryLimit', use: 'unacknowledged', max: 1 }, 'got'])
    channel.checkTimeout(0)
    expect(node.take()).toEqual([])
    node.memory.setLimit('unacknowledged', 1_000_000)
    channel.checkTimeout(0)
    expect(node.take()).toEqual(['q: wake t'])
  })

  test('while the share is used up, a table that is less than half full takes more deliveries', () => {
    const { node, queue, channel } = start(513)
    node.memory.setLimit('unacknowledged', 1)
    channel.settle(1, false, 'ack')
    expect(queue.hasCredit()).toBe(false)
    channel.settle(2, false, 'ack')
    expect(queue.hasCredit()).toBe(true)
  })

  test('consumers that have ended, moved or been refused leave no reference to their queue', () => {
    const { node, queue, client, channel, consume } = start(1)
    const next = node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    node.run()
    channel.cancel('t', () => {})
    node.run()
    channel.settle(1, false, 'ack')
    next.error = { kind: 'inUse' }
    consume()
    node.memory.setLimit('subscription', 1)
    client.subscribe('q', { consumerTag: 't'.repeat(70_000) })
    node.run()
    next.onDeliverNow = () => node.effects.push('still referenced')
    channel.abort()
    expect(node.run()).toEqual([])
  })
})

test('the table of sources does not grow when consumers come and go', () => {
  const deliveries = new Deliveries({}, new NodeMemory().open(), {}, undefined)
  const add = () => deliveries.addSource({ record: { settings: {} } }, {})
  for (const source of [add(), add()]) deliveries.retireSource(source)
  expect([add().slot, add().slot, add().slot]).toEqual([0, 1, 2])
})

describe('lookups by tag', () => {
  function create() {
    const deliveries = new Deliveries({}, new NodeMemory().open(), {}, undefined, {})
    const queue = { record: { uid: 7, settings: {} }, settle() {}, annotate: () => expect.unreachable() }
    const source = deliveries.addSource(queue, { unacked: 0, creditReturned() {} })
    for (let index = 11; index <= 26; index += 1) deliveries.nextTag(source, index)
    return deliveries
  }

  test('an unknown tag finds nothing in a full table', () => {
    const deliveries = create()
    deliveries.annotate(17, Buffer.alloc(0))
    expect([deliveries.originOf(17), deliveries.consumerOf(17)]).toEqual([undefined, undefined])
    expect(deliveries.originOf(1)).toEqual({ uid: 7, index: 11, isStream: false })
  })

  test('the outstanding tags skip the settled ones', () => {
    const deliveries = create()
    for (let tag = 2; tag < 15; tag += 1) deliveries.settle(tag, false, 'ack')
    const outstanding = (tag: number, isMultiple: boolean) => deliveries.outstandingTags(tag, isMultiple)
    expect([outstanding(15, false), outstanding(15, true), outstanding(0, true)]).toEqual([[15], [1, 15], [1, 15, 16]])
    for (const tag of [0, 2]) expect(() => outstanding(tag, false)).toThrow('unknownDeliveryTag')
    deliveries.settle(0, true, 'ack')
    expect([outstanding(0, true), deliveries.oldestTag]).toEqual([[], 0])
  })
})
