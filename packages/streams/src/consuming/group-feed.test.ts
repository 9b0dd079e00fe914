import { Turn } from '@warren/broker'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, FakeStream, fakeNode } from '../../test-support/stream-fakes.ts'
import { GroupFeed } from './group-feed.ts'

const messages = (first: number, count: number) => chunkOf(first, Array(count).fill('m'))
const DEAD_LETTERING = { deadLetterExchange: 'dlx' }

function setUp(batches: Buffer[], { start = {}, noAck = false, deadLetterExchange = undefined, values = [] } = {}) {
  const node = fakeNode()
  const { time, account } = node
  const stream = new FakeStream(...batches)
  const delivered: string[] = []
  const commits: string[] = []
  const published = []
  const claim = {
    mayDeliver: true,
    report: () => ({ group: 'g', id: 1, generation: 1 }),
    commit: ({ position, missed, deliveredEnd }) => commits.push(`${position} of ${deliveredEnd}, ${missed} missed`),
  }
  const subscription = {
    options: { noAck },
    filters: { filters: [], values: new Set(values) },
    streamOptions: { group: { name: 'g', deadLetterExchange } },
    wake: vi.fn(),
    remove: vi.fn(),
    deliver: (_index, redelivered, { offset }) => delivered.push(offset + (redelivered ? '*' : '')),
  }
  const dependencies = {
    ...node,
    turn: new Turn(time),
    contents: { formatOf() {} },
    rejected: { publish: ({ offset }, _format, _group, _reached, ended) => published.push({ offset, ended }) },
    register: vi.fn(),
    groups: { memberId: (id) => ({ id }) },
  }
  const feed = new GroupFeed(
    stream,
    { position: 0, missed: 0, deliveredEnd: 0, ...start },
    claim,
    subscription,
    dependencies,
  )
  return {
    ...dependencies,
    stream,
    claim,
    subscription,
    feed,
    published,
    charged: () => account.node.shares.subscription.bytes,
    /** Steps until the feed is idle, or has delivered `count` messages. */
    read(count = Number.POSITIVE_INFINITY): string {
      while (delivered.length < count && feed.step() >= 0);
      return delivered.splice(0).join(' ')
    },
    settle(outcome: string, ...offsets: number[]): void {
      for (const offset of offsets) feed.settle(offset, outcome)
      time.step()
    },
    commitsAfter(ms: number): string[] {
      time.advance(ms)
      return commits.splice(0)
    },
    /** Whether the event lets the subscription step the feed again. */
    wakes(event: () => void): boolean {
      subscription.wake.mockClear()
      event()
      time.step()
      return subscription.wake.mock.calls.length > 0
    },
  }
}

describe('the position (GROUPFEED-1)', () => {
  test('is the lowest unfinished offset, and is committed 100 ms after it has moved', () => {
    const { read, settle, commitsAfter, stream, charged, time } = setUp([messages(0, 5)], {
      start: { position: 1, deliveredEnd: 2, missed: 3 },
    })
    expect([read(), charged(), time.pendingTimers]).toEqual(['1* 2 3 4', 4 * 160, 0])
    settle('ack', 2)
    expect(commitsAfter(100)).toEqual([])
    settle('discard', 1)
    settle('ack', 4)
    expect([commitsAfter(99), commitsAfter(1)]).toEqual([[], ['3 of 5, 3 missed']])
    settle('ack', 3)
    expect([commitsAfter(100), stream.counts.acknowledged, charged()]).toEqual([['5 of 5, 3 missed'], 3, 0])
    expect([read(), time.pendingTimers]).toEqual(['', 0])
  })

  test('passes messages that need no acknowledgement, or that are filtered out', () => {
    const { read, commitsAfter, register, stream } = setUp([chunkOf(0, ['m#eu'])], { noAck: true, values: ['eu'] })
    expect([read(), commitsAfter(100), register.mock.calls]).toEqual(['0', ['1 of 1, 0 missed'], []])
    stream.batches.push(chunkOf(1, ['m#us']))
    expect([read(), commitsAfter(100)]).toEqual(['', ['2 of 1, 0 missed']])
  })

  test('passes a rejected message only once it is dead-lettered', () => {
    const { read, settle, commitsAfter, published } = setUp([messages(0, 2)], DEAD_LETTERING)
    read()
    settle('discard', 0)
    settle('ack', 1)
    expect([commitsAfter(100), published.map(({ offset }) => offset)]).toEqual([[], [0]])
    published[0].ended(true)
    expect(commitsAfter(100)).toEqual(['2 of 2, 0 missed'])
  })
})

describe('requeued messages (GROUPFEED-2)', () => {
  test('come before any later message, in the order of their offsets', () => {
    const { read, settle, wakes } = setUp([messages(0, 6)])
    read(4)
    expect(wakes(() => settle('requeue', 2, 0, 3))).toBe(true)
    expect(read(1)).toBe('0*')
    settle('requeue', 1)
    expect(read()).toBe('1* 2* 3* 4 5')
  })

  test('wait until they can be read again', () => {
    const { read, settle, wakes, stream } = setUp([messages(0, 2)])
    read(1)
    settle('requeue', 0)
    stream.isStalled = true
    expect([read(), wakes(() => [...stream.listeners][1].readable())]).toEqual(['', true])
    stream.isStalled = false
    expect(read()).toBe('0* 1')
  })

  test('count as the work of their bytes, as other messages do', () => {
    const { feed, settle } = setUp([chunkOf(0, ['12345'])])
    expect([feed.step(), feed.step(), feed.cursor.source.length, feed.step()]).toEqual([0, 5, 0, -1])
    settle('requeue', 0)
    expect([feed.step(), feed.step()]).toEqual([0, 5])
  })
})

describe('removed messages (GROUPFEED-4)', () => {
  test('count as missed once the position has passed them', () => {
    const { read, settle, commitsAfter, stream, log } = setUp([messages(0, 2), messages(5, 1)])
    stream.firstOffset = 10
    expect(read()).toBe('0 1 5')
    const commits = [0, 1, 5].flatMap((offset) => {
      settle('ack', offset)
      return commitsAfter(100)
    })
    expect(commits).toEqual(['1 of 6, 0 missed', '5 of 6, 3 missed', '10 of 6, 7 missed'])
    const fields = { stream: 's', vhost: '/', group: 'g' }
    expect(log.warn.mock.calls.map(([, of]) => of)).toEqual([3, 4].map((count) => ({ ...fields, messages: count })))
  })

  test.each(['requeue', 'discard'])('after a %s are finished, and a run of them is logged once', (outcome) => {
    const { read, settle, commitsAfter, stream, log } = setUp(
      [messages(0, 3), messages(3, 1), messages(9, 1)],
      DEAD_LETTERING,
    )
    read()
    stream.batches.shift()
    settle(outcome, 0, 1)
    expect([read(), commitsAfter(100), log.warn.mock.calls.length]).toEqual(['', ['2 of 10, 2 missed'], 2])
  })

  test('beyond the position are left for the next member to count', () => {
    const { read, settle, commitsAfter, stream } = setUp([messages(0, 2), messages(2, 1)])
    read()
    stream.batches.pop()
    stream.firstOffset = 3
    settle('requeue', 2)
    read()
    settle('ack', 0)
    expect(commitsAfter(100)).toEqual(['1 of 3, 0 missed'])
  })

  test('of a compacted stream are not missed', () => {
    const { read, commitsAfter, stream } = setUp([messages(5, 1)], { noAck: true })
    stream.record.settings.stream.compactionKey = 'key'
    expect([read(), commitsAfter(100)]).toEqual(['5', ['6 of 6, 0 missed']])
  })
})

describe('deliveries pause', () => {
  test('while the claim forbids them', () => {
    const { feed, claim } = setUp([])
    expect(feed.mayDeliver).toBe(true)
    claim.mayDeliver = false
    expect(feed.mayDeliver).toBe(false)
  })

  test('at 100 unsettled messages while memory is used up, until one is settled or memory is free', () => {
    const { feed, read, settle, wakes, account } = setUp([messages(0, 200)])
    account.node.setLimit('subscription', 1)
    read(99)
    expect([feed.mayDeliver, wakes(() => settle('ack', 0))]).toEqual([true, false])
    read(2)
    expect([feed.mayDeliver, wakes(() => settle('ack', 1)), feed.mayDeliver]).toEqual([false, true, true])
    read(1)
    expect([feed.mayDeliver, wakes(() => account.node.setLimit('subscription', 1e9))]).toEqual([false, true])
  })

  test('while 1,000 rejected messages wait for their dead-letter queue', () => {
    const { feed, read, settle, wakes, published } = setUp([messages(0, 1000)], DEAD_LETTERING)
    read()
    settle('discard', ...Array(1000).keys())
    expect([feed.mayDeliver, wakes(() => published[0].ended(true)), feed.mayDeliver]).toEqual([false, true, true])
  })
})

describe('a stopping feed (GROUPFEED-3)', () => {
  test('delivers nothing, releases its memory, and releases the stream when all messages are settled', () => {
    const { feed, read, settle, wakes, commitsAfter, stream, subscription, charged, time } = setUp([messages(0, 5)])
    read(3)
    settle('requeue', 0)
    read(1)
    const [replaced, done] = [vi.fn(), vi.fn()]
    feed.stop(replaced)
    feed.stop(done)
    expect([charged(), stream.listeners.size, subscription.remove.mock.calls.length]).toEqual([0, 0, 2])
    settle('ack', 0)
    expect([wakes(() => settle('requeue', 1)), read(), done.mock.calls.length]).toEqual([false, '', 0])
    settle('ack', 2)
    expect([commitsAfter(0), time.pendingTimers, charged()]).toEqual([['1 of 3, 0 missed'], 0, 0])
    expect([replaced.mock.calls.length, done.mock.calls.length]).toEqual([0, 1])
  })

  test('reports what it has delivered even if its position has not moved', () => {
    const { feed, read, settle, commitsAfter } = setUp([messages(0, 2)])
    read()
    settle('requeue', 0, 1)
    const done = vi.fn()
    feed.stop(done)
    expect([commitsAfter(0), done.mock.calls.length]).toEqual([['0 of 2, 0 missed'], 1])
  })

  test('leaves a message that cannot be dead-lettered to the next member', () => {
    const { feed, read, settle, commitsAfter, published } = setUp([messages(0, 1)], DEAD_LETTERING)
    read()
    settle('discard', 0)
    feed.stop(() => {})
    published[0].ended(false)
    expect(commitsAfter(0)).toEqual(['0 of 1, 0 missed'])
  })
})

describe('a transaction', () => {
  test.each([
    ['aaaaa', { position: 5, finished: [], rejected: [] }],
    ['aa...', { position: 2, finished: [], rejected: [] }],
    ['..a..', { position: 0, finished: [[2, 3]], rejected: [] }],
    [
      '.a.aa',
      {
        position: 0,
        finished: [
          [1, 2],
          [3, 5],
        ],
        rejected: [],
      },
    ],
    ['adda.', { position: 1, finished: [[3, 4]], rejected: [[1, 3]] }],
  ])('that acknowledges (a) and discards (d) the deliveries %s stores %j', (pattern, settlement) => {
    const { read, feed } = setUp([messages(0, 5)], DEAD_LETTERING)
    const outcomes = [...pattern].map((letter, offset) => [offset, { a: 'ack', d: 'discard' }[letter]])
    read()
    expect(feed.settlementOf(new Map(outcomes.filter(([, outcome]) => outcome)))).toMatchObject(settlement)
  })

  test('counts as missed only the removed messages that its position passes', () => {
    const { read, feed } = setUp([messages(0, 1), messages(3, 1), messages(9, 1)])
    read()
    expect(feed.settlementOf(new Map([[0, 'ack']]))).toMatchObject({ position: 3, missed: 2 })
  })

  test('of an earlier member is not repeated, but its rejections are dead-lettered (GROUPFEED-5)', () => {
    const start = { finished: [[1, 2]], rejected: [[2, 3]] }
    const { read, settle, published, feed } = setUp([messages(0, 4)], { ...DEAD_LETTERING, start })
    const stopped = vi.fn()
    expect(read()).toBe('0 3')

    settle('ack', 0, 3)
    feed.stop(stopped)
    expect(published).toMatchObject([{ offset: 2 }])
    expect(stopped, 'before the dead-letter queue has the message').not.toHaveBeenCalled()
  })
})
