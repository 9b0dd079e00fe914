/** `StreamConsumers` with a super stream of the partitions p, q and r, whose coordinators the test plays. */

import { Turn } from '@warren/broker'
import { fail, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, FakeStream, fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { JOINED_PARTITION_BYTES } from './group-partition.ts'
import { StreamConsumers } from './stream-consumers.ts'

const TIMEOUT = fail({ kind: 'timeout' })

function setUp() {
  const node = fakeNode()
  const streams = Object.fromEntries(
    [...'pqr'].map((name) => {
      const resolve = (_spec, done) => done(ok(1))
      const stream = new FakeStream(chunkOf(0, [...'xyz']))
      return [name, Object.assign(stream, { record: streamRecord({ name }), resolve, addConsumer: () => () => {} })]
    }),
  )
  const listeners = new Map()
  const listen = (name) => (listener) => {
    listeners.set(name, listener)
    return () => listeners.delete(name)
  }
  const partitions = [...'pqr'].map((name) => ({ name }))
  const router = { partitionsOf: vi.fn(() => partitions) }
  const metadata = { router, queueByUid: () => ({}), queue: (_vhost, name) => streams[name].record }
  const requests = []
  const claims = []
  const groups = {
    identify: () => ({}),
    update: vi.fn(),
    request: ({ record }, request, done) => requests.push({ name: record.name, ...request, done }),
    join: (_stream, _options, sink) => claims[claims.push({ sink, mayDeliver: true, commit: vi.fn(), leave() {} }) - 1],
  }
  const consumers = new StreamConsumers({
    ...node,
    turn: new Turn(node.time),
    groups,
    streamOf: ({ name }) => streams[name],
    metadata: { current: metadata, onRestored: listen('restored'), onEvents: listen('events') },
  })
  const results = []
  const delivered = []
  return {
    ...node,
    streams,
    listeners,
    router,
    groups,
    claims,
    consumers,
    results,
    delivered,
    charged: () => node.account.node.shares.subscription.bytes,
    consume(options = {}): void {
      const entrySink = { deliverEntry: (index, _redelivered, { offset }) => delivered.push({ index, offset }) }
      const streamOptions = { start: { kind: 'first' }, filterValues: [], filters: [], entrySink, ...options }
      const sink = { hasCredit: () => true }
      consumers.consume(streams.p, { sink, user: 'u' }, streamOptions, (result) => results.push(result))
      node.time.step()
    },
    /** Answers the open requests, and returns each as its partition and the start that it stores. */
    answer(replies = {}): string[] {
      return requests.splice(0).map(({ name, start, done }) => {
        done(replies[name] ?? ok({}))
        return name + (start ?? '?')
      })
    },
  }
}

const groupOf = (superStream?: string) => ({ group: { name: 'g', superStream, checkRead: (_, done) => done(true) } })

describe('a consumer without a group', () => {
  test.each([
    [{ kind: 'first' }, [1, 2]],
    [{ kind: 'offset', offset: 0 }, [1, 2]],
    [{ kind: 'offset', offset: 2 }, [2]],
  ])('from %j starts at the resolved offset, or waits for a later one', (start, offsets) => {
    const { consume, delivered } = setUp()
    consume({ start })
    expect(delivered).toEqual(offsets.map((offset) => ({ index: 0, offset })))
  })

  test.each([
    [{ resolve: (_spec, done) => done(TIMEOUT) }, TIMEOUT],
    [{ isDeleted: true }, fail({ kind: 'notFound' })],
  ])('is refused if its stream does not answer or is deleted: %j', (facts, result) => {
    const { streams, consume, results, charged } = setUp()
    Object.assign(streams.p, facts)
    consume({ start: { kind: 'offset', offset: 5 } })
    expect([results, charged()]).toEqual([[result], 0])
  })

  test('only counts its acknowledgements', () => {
    const { streams, consumers } = setUp()
    for (const outcome of ['ack', 'requeue', 'discard']) consumers.settle(streams.p, 0, outcome)
    expect(streams.p.counts.acknowledged).toBe(1)
  })
})

describe('memory', () => {
  test('is charged for a consumer and its filter values until it is cancelled', () => {
    const { consume, results, charged } = setUp()
    consume({ filterValues: ['eu', 'asia'] })
    expect(charged()).toBe(3000 + 104 + 108)
    results[0].value.cancel(() => {})
    expect(charged()).toBe(0)
  })

  test.each([
    [21_300, ['p?'], []],
    [21_299, [], [fail({ kind: 'memoryLimit', use: 'subscription', max: 21_299 })]],
  ])('must suffice for all partitions of a member: %i bytes', (limit, requests, refusals) => {
    const { account, consume, answer, results } = setUp()
    account.node.setLimit('subscription', limit)
    consume(groupOf('s'))
    expect([answer(), results]).toEqual([requests, refusals])
  })
})

describe('a group', () => {
  test('that is new stores its start in all partitions, the first one last, before its member is accepted', () => {
    const { consume, answer, results } = setUp()
    consume(groupOf('s'))
    expect([answer(), answer(), results.length]).toEqual([['p?'], ['q1', 'r1'], 0])
    expect([answer(), results.map((result) => result.ok)]).toEqual([['p1'], [true]])
  })

  test.each([
    [ok({ position: 0 }), true],
    [TIMEOUT, false],
  ])('stores nothing after the answer %j', (reply, isAccepted) => {
    const { consume, answer, results } = setUp()
    consume(groupOf('s'))
    expect([answer({ p: reply }), answer(), results.map((result) => result.ok)]).toEqual([['p?'], [], [isAccepted]])
  })

  test.each([
    [TIMEOUT, TIMEOUT],
    [
      ok({ refusal: 'tooManyGroups' }),
      fail({ kind: 'unavailable', text: 'the stream stores too many offsets and groups' }),
    ],
  ])('stays incomplete if a partition answers %j', (reply, result) => {
    const { consume, answer, results } = setUp()
    consume(groupOf('s'))
    answer()
    expect([answer({ q: reply }), answer(), results]).toEqual([['q1', 'r1'], [], [result]])
  })

  test('stays incomplete if a start cannot be resolved', () => {
    const { streams, consume, answer, results } = setUp()
    streams.r.resolve = (_spec, done) => done(TIMEOUT)
    consume(groupOf('s'))
    expect([answer(), answer(), answer(), results]).toEqual([['p?'], ['q1'], [], [TIMEOUT]])
  })

  test('settles each delivery once, by an index of its own', () => {
    const { time, streams, consumers, consume, answer, claims, delivered } = setUp()
    consume(groupOf())
    answer({ p: ok({ position: 1 }) })
    claims[0].sink.activate({ position: 1, missed: 0, deliveredEnd: 0 })
    time.step()
    for (const outcome of ['ack', 'requeue']) consumers.settle(streams.p, delivered[0].index, outcome)
    time.step()
    time.advance(100)
    expect([delivered.length, claims[0].commit.mock.calls]).toEqual([
      2,
      [[{ position: 2, missed: 0, deliveredEnd: 3 }]],
    ])
  })

  test('follows the partitions of its super stream, until the node stops', () => {
    const { time, listeners, router, groups, consumers, consume, answer } = setUp()
    consume(groupOf('s'))
    answer({ p: ok({ position: 1 }) })
    const reportsAfter = (names: string, listener: string, kind?: string): number => {
      router.partitionsOf.mockReturnValue([...names].map((name) => ({ name })))
      listeners.get(listener)([{ kind }])
      time.step()
      return groups.update.mock.calls.length
    }
    expect([reportsAfter('pq', 'events', 'unbound'), reportsAfter('pqr', 'restored')]).toEqual([2, 3])
    consumers.close()
    expect(listeners.size).toBe(0)
  })
})

test('a member without partitions is charged less than one joined partition costs', () => {
  const { consume, answer, charged } = setUp()
  consume(groupOf('x'))
  answer({ p: ok({ position: 0 }) })
  expect(charged()).toBeGreaterThan(0)
  expect(charged()).toBeLessThan(JOINED_PARTITION_BYTES)
})

test('a commit has no part for the deliveries of a consumer without a group', () => {
  const { consume, consumers, delivered } = setUp()
  consume()
  expect(consumers.settlementsOf(new Map([[delivered[0].index, 'ack']])).size).toBe(0)
})
