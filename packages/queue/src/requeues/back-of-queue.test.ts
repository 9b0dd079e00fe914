import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { DELAYING, range, selecting, TestQueue } from '../../test-support/test-queue.ts'
import { priorityLevel } from '../messages/priority-levels.ts'

const MOVING = { returnsMax: Infinity, movesFailingToBack: true }
const STRICT = { isQuorum: true, hasStrictPriorities: true }
const TWO = { isQuorum: true }
const ALL = { selector: selecting(() => true) }
const times = (count, index) => new Array(count).fill(index)

/** A worker with a prefetch of 1. `run` returns its next deliveries, of which it requeues those in `failing`. */
function worker(queue, failing, request = {}, outcome = 'explicitRelease') {
  const consumer = queue.consume(0, request)
  return (count, nowMs = 0) => {
    const { received } = consumer.sink
    const from = received.length
    for (let left = count; left > 0; left -= 1) {
      const before = received.length
      queue.grant(consumer, 1 - consumer.sink.credit)
      queue.machine.selective?.renewBudget()
      queue.pump(nowMs)
      if (received.length === before) break
      const index = received.at(-1)
      queue.settle(failing.includes(index) ? outcome : 'ack', [index], nowMs)
    }
    consumer.sink.credit = 0
    return received.slice(from)
  }
}

describe.each([
  ['32 priorities', STRICT, {}],
  ['2 priorities', TWO, {}],
  ['32 priorities and a selector', STRICT, ALL],
  ['2 priorities and a selector', TWO, ALL],
])('with %s', (_, options, request) => {
  const high = { priority: priorityLevel(9, options === STRICT) }

  test.each(['explicitRequeue', 'explicitRelease', 'explicitUnprocessed'])(
    'RETURNS-3, BACK-1: the 21st %s puts a message behind those that wait, and before later ones',
    (outcome) => {
      const queue = new TestQueue(options, MOVING).publish(3)
      const run = worker(queue, [1], request, outcome)
      expect(run(21)).toEqual(times(21, 1))
      expect(queue.machine.readyCount).toBe(3)
      expect(queue.machine.readyBytes).toBe(15)

      queue.publish(2)
      expect(run(7)).toEqual([2, 3, 1, 4, 5, 1, 1])
    },
  )

  test.each(['requeue', 'release', 'unprocessed', 'return'])('RETURNS-3: %s never moves a message', (outcome) => {
    const queue = new TestQueue(options, MOVING).publish(2)
    expect(worker(queue, [1], request, outcome)(30)).toEqual(times(30, 1))
    expect(worker(queue, [1], request)(22), 'and does not count').toEqual([...times(21, 1), 2])
  })

  test('several failing messages take turns', () => {
    const queue = new TestQueue(options, MOVING).publish(3)
    const run = worker(queue, [1, 2], request)
    expect(run(48)).toEqual([...times(21, 1), ...times(21, 2), 3, 1, 2, 1, 2, 1])
  })

  test('BACK-1, BACK-2: a failing message keeps its priority, and lets those of lower priority pass', () => {
    const queue = new TestQueue(options, MOVING).publish(2, high).publish(2)
    const run = worker(queue, [1], request)
    run(21)
    expect(run(7)).toEqual([2, 1, 1, 3, 1, 1, 4])
  })

  test('BACK-1: a later message of higher priority overtakes a moved one', () => {
    const queue = new TestQueue(options, MOVING).publish(1)
    const run = worker(queue, [1], request)
    run(21)
    queue.publish(1, high)
    expect(run(2)).toEqual([2, 1])
  })

  test('BACK-2: a moved message is not starved by one of higher priority', () => {
    const queue = new TestQueue(options, MOVING).publish(1)
    const run = worker(queue, [1, 2], request)
    run(21)
    queue.publish(1, high)
    run(21)
    expect(run(6)).toEqual([2, 2, 1, 2, 2, 1])
  })

  test('BACK-1: a moved message expires on time', () => {
    const queue = new TestQueue(options, MOVING).publish(1, { ttlMs: 100 }).publish(1).publish(1, { ttlMs: 100 })
    const run = worker(queue, [1], request)
    run(21)
    expect(queue.machine.nextDeadlineMs).toBe(100)

    queue.pump(100)
    expect(queue.ended.sort()).toEqual(['1 expired', '3 expired'])
    expect(run(5, 100)).toEqual([2])
  })

  test('a moved message that is paged out is delivered once it is loaded', () => {
    const queue = new TestQueue(options, MOVING).publish(1)
    const run = worker(queue, [1], request)
    run(21)
    queue.pagedOut.add(1)
    expect(run(1)).toEqual([])
    expect(queue.machine.isFirstPagedOut).toBe(true)
    expect(queue.machine.stored.nextPosition).toBe(10)

    queue.pagedOut.clear()
    expect(run(1)).toEqual([1])
  })

  test('a failing message goes to the back when its retry delay ends', () => {
    const queue = new TestQueue(options, { ...DELAYING, ...MOVING }).publish(2)
    const run = worker(queue, [1], request)
    expect(range(0, 20).flatMap((round) => run(1, round * 100))).toEqual(times(21, 1))
    expect(run(2, 2_100)).toEqual([2, 1])
  })
})

test('a selector reaches its moved message behind the messages that it does not match', () => {
  const queue = new TestQueue(STRICT, MOVING).publish(4)
  const odd = worker(queue, [1], { selector: selecting((index) => index % 2 === 1) })
  const even = worker(queue, [2], { selector: selecting((index) => index % 2 === 0) })
  even(21)
  odd(21)
  expect(odd(3)).toEqual([3, 1, 1])
  expect(even(3)).toEqual([4, 2, 2])
})

test('QUEUE-8: the watermark allows a moved message with a priority after a change to two priorities', () => {
  const queue = new TestQueue({}, MOVING).publish(2)
  expect(queue.get(1)).toEqual([1])
  queue.reorder(TWO) // Message 1 now has priority 1.
  queue.settle('explicitRequeue', [1])
  queue.machine.reach.limitTo(2, 0)
  expect(worker(queue, [1])(23)).toEqual([...times(20, 1), 2, 1, 1])
})

describe('a queue with a moved message', () => {
  function moved(rules = {}) {
    const queue = new TestQueue(STRICT, { ...MOVING, ...rules }).publish(3)
    worker(queue, [1])(21)
    return queue
  }

  test('gives it to basic.get last', () => {
    expect(moved().get()).toEqual([2, 3, 1])
  })

  test('counts it towards the length limit, and drops from the head', () => {
    const queue = moved({ messagesMax: 3 }).publish(1)
    queue.pump()
    expect(queue.ended).toEqual(['2 overflow'])
    expect(queue.get()).toEqual([3, 1, 4])
  })

  test('purges it', () => {
    const queue = moved()
    expect(queue.machine.purge()).toBe(3)
    expect(queue.publish(1).get()).toEqual([4])
  })

  test('shows it to replication and to the operator', () => {
    const { machine } = moved()
    expect(machine.stored.near(0, false, 10)).toEqual([1, 2, 3])
    expect(machine.stored.peek(1)).toMatchObject({ state: 'ready', isRedelivered: true })
    expect(machine.stored.firstReady()).toBe(10)
    expect(machine.takeAll().size).toBe(3)
  })

  test('restores the order of arrival for a single active consumer', () => {
    const queue = moved()
    queue.reorder({ isQuorum: true, singleActiveConsumer: true })
    const [active] = queue.machine.consumers()
    queue.grant(active, 3)
    queue.pump()
    expect(active.sink.received.slice(21)).toEqual([1, 2, 3])
  })
})

test('whatever fails, every other message is acknowledged, and every failing one stays and is retried', async () => {
  const message = fc.record({ priority: fc.constantFrom(0, 1, 5, 9), fails: fc.boolean() })
  const scenario = [fc.array(message, { maxLength: 12 }), fc.constantFrom(STRICT, TWO), fc.constantFrom({}, ALL)]
  await fc.assert(
    fc.property(...scenario, (messages, options, request) => {
      const queue = new TestQueue(options, MOVING)
      for (const { priority } of messages) queue.publish(1, { priority })
      const failing = messages.flatMap(({ fails }, at) => (fails ? [at + 1] : []))
      const run = worker(queue, failing, request)
      run(30 * messages.length)

      expect(queue.ended).toHaveLength(messages.length - failing.length)
      expect(queue.machine.readyCount).toBe(failing.length)
      expect(new Set(run(3 * messages.length))).toEqual(new Set(failing))
    }),
  )
})
