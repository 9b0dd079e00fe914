import { describe, expect, test } from 'vitest'
import { TestQueue } from '../../test-support/test-queue.ts'

const SINGLE = { singleActiveConsumer: true }
const QUORUM = { ...SINGLE, isQuorum: true }

function activeOf({ machine }: TestQueue): boolean[] {
  return machine.consumers().map(({ isActive }) => isActive)
}

describe('a single active consumer of higher priority in a quorum queue (QUEUE-11)', () => {
  /** The displaced consumer holds message 1, and message 2 is ready. */
  function displace() {
    const queue = new TestQueue(QUORUM).publish(1)
    const displaced = queue.consume()
    queue.pump()
    const successor = queue.consume(9, { priority: 1 })
    queue.publish(1).pump()
    return { queue, displaced, successor }
  }

  test('waits for the messages of the displaced consumer, but not for its own', () => {
    const { queue, successor } = displace()
    expect(activeOf(queue)).toEqual([false, true])
    expect(successor.sink.received).toEqual([])

    queue.settle('ack', [1])
    queue.pump()
    queue.publish(1).pump()

    expect(successor.sink.received).toEqual([2, 3])
  })

  test('lets the displaced consumer continue at once if it leaves again', () => {
    const { queue, displaced, successor } = displace()

    queue.machine.removeConsumer(successor)
    queue.pump()

    expect(displaced.sink.received).toEqual([1, 2])
  })

  test('stops waiting if single active consumer is switched off', () => {
    const { queue, displaced, successor } = displace()
    queue.machine.removeConsumer(displaced)

    queue.reorder({ isQuorum: true })
    queue.pump()

    expect(successor.sink.received).toEqual([2])
  })

  test('also takes over in a queue that has become a quorum queue', () => {
    const queue = new TestQueue(SINGLE)
    queue.consume()
    queue.reorder(QUORUM)

    queue.consume(9, { priority: 1 })

    expect(activeOf(queue)).toEqual([false, true])
  })
})

describe('a delayed hand-over', () => {
  test.each([
    ['a single active consumer', QUORUM, false, [true, false]],
    ['an exclusive consumer', {}, true, [true, true]],
  ])('of %s keeps the successors inactive until that consumer hands over', (_, options, exclusive, expected) => {
    const queue = new TestQueue(options)
    const leaving = queue.consume(9, { exclusive })
    leaving.delaysHandOver = true
    queue.machine.removeConsumer(leaving)
    const [next] = [queue.consume(9, { priority: 1 }), queue.consume()]
    queue.machine.awaitHolders()

    queue.machine.resume(next, [])
    queue.machine.handOver(next)
    expect(activeOf(queue)).toEqual([false, false])

    queue.machine.handOver(leaving)
    expect(activeOf(queue)).toEqual(expected)
  })

  test('does not apply to an ordinary consumer', () => {
    const queue = new TestQueue()
    const leaving = queue.consume()
    leaving.delaysHandOver = true

    queue.machine.removeConsumer(leaving)

    expect(queue.consume().isActive).toBe(true)
  })

  test('of an exclusive consumer does not block a get', () => {
    const queue = new TestQueue().publish(1)
    const leaving = queue.consume(9, { exclusive: true })
    leaving.delaysHandOver = true

    queue.machine.removeConsumer(leaving)

    expect(queue.get()).toEqual([1])
  })

  test('that is completed early takes effect when the consumer is removed', () => {
    const queue = new TestQueue(SINGLE)
    const [leaving] = [queue.consume(), queue.consume(9, { priority: 1 })]
    leaving.delaysHandOver = true

    queue.machine.handOver(leaving)
    expect(activeOf(queue)).toEqual([true, false])

    queue.machine.removeConsumer(leaving)
    expect(activeOf(queue)).toEqual([true])
  })
})

describe('a consumer that resumes with unacked messages', () => {
  test.each([
    ['replaces a consumer of lower priority', QUORUM, -1, [2]],
    ['replaces a consumer of equal priority', QUORUM, 0, [2]],
    ['replaces a consumer of higher priority in a classic queue', SINGLE, 1, [2]],
    ['yields to a consumer of higher priority in a quorum queue', QUORUM, 1, []],
  ])('%s', (_, options, priority, expected) => {
    const queue = new TestQueue(options).publish(2)
    const [other, resuming] = [queue.consume(9, { priority }), queue.consume()]
    queue.machine.claim(1)
    queue.machine.awaitHolders()

    queue.machine.resume(resuming, [1])
    queue.pump()

    expect(resuming.sink.received).toEqual(expected)
    expect(other.sink.received).toEqual([])
  })

  test('does not replace the active consumer if the queue waits for no holder', () => {
    const queue = new TestQueue(SINGLE)
    queue.consume()

    queue.machine.resume(queue.consume(), [])

    expect(activeOf(queue)).toEqual([true, false])
  })

  test('can claim an absent message only in a queue with a single active consumer', () => {
    expect(new TestQueue(SINGLE).machine.claim(1)).toBe(true)
    expect(new TestQueue().machine.claim(1)).toBe(false)
  })

  test('cannot claim a message that another client holds', () => {
    const queue = new TestQueue(SINGLE).publish(1)
    queue.get()

    expect(queue.machine.claim(1)).toBe(false)
  })
})

test('waiting consumers of one priority take over in the order of registration', () => {
  const queue = new TestQueue(SINGLE)

  for (const consumer of [1, 2, 3, 4].map(() => queue.consume())) {
    expect(consumer.isActive).toBe(true)
    queue.machine.removeConsumer(consumer)
  }
})

test('a reorder does not change the single active consumer', () => {
  const queue = new TestQueue(SINGLE)
  for (const priority of [0, 1]) queue.consume(9, { priority })

  queue.reorder({ ...SINGLE, priorityMax: 3 })

  expect(activeOf(queue)).toEqual([true, false])
})

test('all consumers take turns after single active consumer is switched off', () => {
  const queue = new TestQueue(SINGLE)
  const consumers = [queue.consume(), queue.consume()]

  queue.reorder({})
  consumers.push(queue.consume())
  queue.publish(3).pump()

  expect(consumers.map(({ sink }) => sink.received)).toEqual([[1], [2], [3]])
})

test('other groups do not wait for an unacked message after the group key has changed', () => {
  const queue = new TestQueue({ groupOf: () => 1 }).publish(2)
  const { sink } = queue.consume()
  queue.get(1)

  queue.reorder({ groupOf: (position) => position })
  queue.pump()

  expect(sink.received).toEqual([2])
})

test('only one of the consumers that wait for an exclusive one becomes the single active consumer', () => {
  const queue = new TestQueue()
  const leaving = queue.consume(9, { exclusive: true })
  leaving.delaysHandOver = true
  queue.machine.removeConsumer(leaving)
  for (const priority of [0, 1]) queue.consume(9, { priority })

  queue.reorder(SINGLE)
  queue.machine.handOver(leaving)

  expect(activeOf(queue)).toEqual([false, true])
})

test('a consumer that fails to resume does not make the resumed one wait for its own messages', () => {
  const queue = new TestQueue(QUORUM).publish(2)
  const [active, outranked] = [queue.consume(9, { priority: 1 }), queue.consume()]
  queue.machine.claim(1)
  queue.machine.awaitHolders()
  queue.machine.resume(active, [1])

  queue.machine.resume(outranked, [])
  queue.pump()

  expect(active.sink.received).toEqual([2])
})
