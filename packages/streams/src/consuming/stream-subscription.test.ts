import { copyUnits, fail, ok, WORK } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, FakeStream, fakeNode } from '../../test-support/stream-fakes.ts'
import { PlainFeed } from './plain-feed.ts'
import { STEP_BYTES, StreamSubscription, TURN_BYTES_MAX } from './stream-subscription.ts'

function setUp() {
  const turn = {
    isDue: false,
    units: 0,
    deliveriesDue: () => (turn.isDue = true),
    scheduler: { charge: (units) => (turn.units += units) },
  }
  const sink = { hasCredit: () => true, cancelled: vi.fn() }
  const entrySink = { deliverEntry: vi.fn() }
  const subscription = new StreamSubscription({ sink }, { filters: [], filterValues: [], entrySink }, turn)
  return {
    turn,
    sink,
    subscription,
    done: vi.fn(),
    /** Adds a feed that has `end` messages of this size. `answer` reports the end of its stream to a drain. */
    addFeed(end: number, bytes = 0) {
      const feed = {
        end,
        mayDeliver: true,
        cursor: { position: 0, stream: { resolve: (_spec, done) => (feed.answer = done) } },
        step(): number {
          if (feed.cursor.position === feed.end) return -1
          feed.cursor.position += 1
          return bytes
        },
      }
      subscription.wake(feed)
      return feed
    },
    runTurn(): void {
      if (!turn.isDue) return
      turn.isDue = false
      subscription.flush()
    },
  }
}

describe('a turn', () => {
  test('delivers a limited number of bytes, and the next one begins with the other feeds', () => {
    const { addFeed, runTurn } = setUp()
    const feeds = [1, 2].map(() => addFeed(10, TURN_BYTES_MAX / 2 - STEP_BYTES))
    const positions = () => feeds.map(({ cursor }) => cursor.position)

    runTurn()
    expect(positions()).toEqual([2, 0])
    runTurn()
    expect(positions()).toEqual([2, 2])
  })

  test('serves all feeds that have little, and is charged for each message', () => {
    const { addFeed, runTurn, turn } = setUp()
    addFeed(2)
    addFeed(1, 10_000)
    runTurn()
    expect(turn.units).toBe(3 * WORK.delivery + copyUnits(10_000))
  })

  test('skips a removed feed', () => {
    const { addFeed, runTurn, subscription } = setUp()
    const feed = addFeed(1)
    subscription.remove(feed)
    runTurn()
    expect(feed.cursor.position).toBe(0)
  })
})

describe('a cancelled consumer', () => {
  test('receives nothing more, and asks for no turn', () => {
    const { addFeed, runTurn, subscription, turn, done } = setUp()
    const feed = addFeed(1)
    subscription.cancel(done)
    runTurn()
    subscription.creditAvailable()

    expect(feed.cursor.position).toBe(0)
    expect(turn.isDue).toBe(false)
  })

  test('is stopped once, and is not cancelled by the broker afterwards', () => {
    const { subscription, sink, done } = setUp()
    const stop = vi.fn()
    subscription.start({ stop }, () => {})
    subscription.cancel(done)
    subscription.cancel(done)
    subscription.abort()

    expect(stop).toHaveBeenCalledOnce()
    expect(sink.cancelled).not.toHaveBeenCalled()
  })

  test('leaves the list of its stream, which has counted its deliveries', () => {
    const { subscription, runTurn, done } = setUp()
    const unlist = vi.fn()
    const stream = Object.assign(new FakeStream(chunkOf(0, ['x', 'y'])), { addConsumer: () => unlist })
    subscription.start(new PlainFeed(stream, 0, subscription, {}, fakeNode()), () => {})
    runTurn()

    subscription.cancel(done)

    expect(unlist).toHaveBeenCalledOnce()
    expect(stream.counts.delivered).toBe(2)
  })
})

describe('a drain', () => {
  function draining() {
    const parts = setUp()
    const feed = parts.addFeed(2)
    parts.subscription.afterDeliveries(parts.done)
    parts.runTurn()
    return { ...parts, feed }
  }

  test('ends once, when the feed has reached the end that the leader reported', () => {
    const { feed, runTurn, done, subscription } = draining()
    feed.answer(ok(3))
    runTurn()
    expect(done).not.toHaveBeenCalled()

    for (const end of [3, 4]) {
      feed.end = end
      subscription.wake(feed)
      runTurn()
      expect(done).toHaveBeenCalledOnce()
    }
  })

  test.each([
    ['the leader does not answer', ({ feed }) => feed.answer(fail({ kind: 'timeout' }))],
    ['the feed is removed', ({ feed, subscription }) => subscription.remove(feed)],
  ])('ends if %s', (_, event) => {
    const parts = draining()
    event(parts)
    parts.runTurn()
    expect(parts.done).toHaveBeenCalledOnce()
  })

  test.each([
    [false, true],
    [true, false],
  ])('does not wait with credit: %s and a feed that may deliver: %s', (hasCredit, mayDeliver) => {
    const { addFeed, sink, subscription, runTurn, done } = setUp()
    addFeed(2).mayDeliver = mayDeliver
    sink.hasCredit = () => hasCredit
    runTurn()

    subscription.afterDeliveries(done)
    runTurn()

    expect(done).toHaveBeenCalledOnce()
  })
})
