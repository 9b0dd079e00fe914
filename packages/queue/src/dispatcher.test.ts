import { describe, expect, test } from 'vitest'
import { range, selecting, TestQueue } from '../test-support/test-queue.ts'

test('an interrupted pump continues with the rest of its budget', () => {
  const queue = new TestQueue().publish(9)
  const { sink } = queue.consume()
  queue.isSliceUsed = true
  expect(queue.machine.pump(3, 0)).toBe(true)
  expect(sink.received).toEqual([1])

  queue.isSliceUsed = false
  queue.machine.pump(100, 0)

  expect(sink.received).toEqual([1, 2, 3])
  expect(queue.machine.isInterrupted).toBe(false)
})

test('a pump is not interrupted by its last delivery', () => {
  const queue = new TestQueue().publish(1)
  queue.consume()
  queue.isSliceUsed = true

  expect(queue.pump()).toBe(false)
})

test('messages with a TTL of 0 survive any number of interruptions (QUEUE-6)', () => {
  const queue = new TestQueue().publish(4, { ttlMs: 0 })
  const { sink } = queue.consume()
  queue.isSliceUsed = true

  while (queue.pump());

  expect(sink.received).toEqual([1, 2, 3, 4])
})

test('messages with a TTL of 0 get one more pump after the budget runs out (QUEUE-6)', () => {
  const queue = new TestQueue().publish(3, { ttlMs: 0 })
  const { sink } = queue.consume()

  while (queue.machine.pump(1, 0));

  expect(sink.received).toEqual([1, 2])
  expect(queue.ended).toEqual(['3 expired'])
})

test('an inherited message expires on time while the pump is busy (QUEUE-6)', () => {
  const queue = new TestQueue()
  for (const index of [1, 2]) queue.machine.adopt(index, index * 10, 0, 0, 100)
  queue.consume()
  queue.machine.pump(1, 0)

  queue.pump(100)

  expect(queue.ended).toEqual(['2 expired'])
})

test('redeliveries and deliveries without acknowledgement are counted', () => {
  const queue = new TestQueue().publish(3)
  queue.settle('requeue', queue.get(1))
  queue.consume(9, { noAck: true })

  queue.pump()

  expect(queue.machine.counts).toMatchObject({ delivered: 3, redelivered: 1, deliveredNoAck: 3 })
})

test('a skipped index is not given to a message (QUEUE-3)', () => {
  const queue = new TestQueue()

  expect(queue.machine.skipIndex()).toBe(1)
  expect(queue.publish(1).get()).toEqual([2])
})

test.each([
  ['a classic queue ignores priorities', {}, [1, 2, 3]],
  ['a quorum queue has two priorities', { isQuorum: true }, [2, 3, 1]],
  ['strict priorities are all distinct', { isQuorum: true, hasStrictPriorities: true }, [3, 2, 1]],
])('%s', (_, order, expected) => {
  const queue = new TestQueue(order)
  for (const priority of [1, 6, 9]) queue.publish(1, { priority })

  expect(queue.get()).toEqual(expected)
})

test('a queue does not search for plain consumers, or for a refused one with a selector', () => {
  const queue = new TestQueue()
  const { request } = queue.consume(1, { exclusive: true })

  queue.machine.addConsumer({ ...request, selector: selecting(() => true) })

  expect(queue.machine.selective).toBeUndefined()
})

test('the round robin continues in order when consumers leave, join or report credit', () => {
  const queue = new TestQueue()
  const [first, leaving, second] = [queue.consume(), queue.consume(), queue.consume()]
  queue.machine.removeConsumer(leaving)
  const third = queue.consume()
  queue.grant(second, 1)

  queue.publish(6).pump()

  expect(first.sink.received).toEqual([1, 4])
  expect(second.sink.received).toEqual([2, 5])
  expect(third.sink.received).toEqual([3, 6])
})

test('a queue with withheld messages has no work while its consumer has no credit (QUEUE-5)', () => {
  const queue = new TestQueue().publish(1)
  queue.consume(0)
  queue.machine.reach.hold()

  queue.pump()

  expect(queue.machine.canPump).toBe(false)
})

test('a requeued message without a priority does not get that of the previous requeue', () => {
  const queue = new TestQueue({ priorityMax: 9 }).publish(1).publish(1, { priority: 5 })

  queue.settle('requeue', queue.get())

  expect(queue.get()).toEqual([2, 1])
})

test('a paged-out message at position 0 is not delivered (QUEUE-10)', () => {
  const queue = new TestQueue()
  queue.machine.enqueue(0, 5, 0)
  queue.pagedOut.add(0)

  expect(queue.get()).toEqual([])
})

describe('runs (ENDINGS-1)', () => {
  test('messages that need no acknowledgement leave together, before the pump returns', () => {
    const queue = new TestQueue().publish(300)
    queue.consume(299, { noAck: true })

    queue.pump()

    expect(queue.goneRuns).toEqual([128, 128, 43])
    expect(queue.ended).toEqual(range(1, 299).map((index) => `${index} acknowledged`))
  })

  test('each message of a run has its own consumer and uses its credit', () => {
    const queue = new TestQueue().publish(7)
    const [first, second] = [queue.consume(2, { noAck: true }), queue.consume(4)]

    queue.pump()

    expect(first.sink.received).toEqual([1, 3])
    expect(second.sink.received).toEqual([2, 4, 5, 6])
    expect(queue.ended).toEqual(['1 acknowledged', '3 acknowledged'])
    expect(queue.machine.counts).toMatchObject({ delivered: 6, deliveredNoAck: 2 })
  })

  test('a message that is rejected during a run keeps its place and its own reason', () => {
    const queue = new TestQueue().publish(3)
    queue.get()

    queue.machine.endings.beginRun()
    queue.settle('ack', [1])
    queue.settle('discard', [2])
    queue.settle('ack', [3])
    queue.machine.endings.endRun()

    expect(queue.ended).toEqual(['1 acknowledged', '2 rejected', '3 acknowledged'])
  })

  test('an acknowledgement after a run is reported at once', () => {
    const queue = new TestQueue().publish(1)
    queue.consume()
    queue.pump()

    queue.settle('ack', [1])

    expect(queue.ended).toEqual(['1 acknowledged'])
  })

  test('a run that exceeds the capacity of its arrays loses no message', () => {
    const queue = new TestQueue().publish(300)
    queue.runLengthMax = 1000
    queue.consume(300, { noAck: true })

    queue.pump()

    expect(queue.ended).toEqual(range(1, 300).map((index) => `${index} acknowledged`))
  })
})
