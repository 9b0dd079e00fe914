/** Why a consumer with a selector waits, and which events let the host pump again. */
import { describe, expect, test } from 'vitest'
import { range, selecting, TestQueue } from '../../test-support/test-queue.ts'
import { SCAN_BUDGET } from './selective-dispatch.ts'

describe.each([
  ['without groups', {}],
  ['with groups', { groupOf: (position: number) => position }],
])('a queue %s', (_, order) => {
  test.each([
    ['a publish', (queue) => queue.publish(1)],
    ['a requeue', (queue) => queue.settle('return', [2])],
    ['a reorder', (queue) => queue.reorder({})],
  ])('has no work for a consumer without matches until %s', (_event, act) => {
    const queue = new TestQueue(order).publish(3)
    const consumer = queue.consume(9, { selector: selecting((index) => index > 1) })
    queue.settle('return', queue.get(1))
    queue.pump()
    queue.settle('ack', [3])
    expect(queue.machine.canPump).toBe(false)
    expect(queue.machine.selective.isBlocked(consumer)).toBe(false)

    act(queue)

    expect(queue.machine.canPump).toBe(true)
  })

  test('has no work after a publish if its consumer has no credit', () => {
    const queue = new TestQueue(order).publish(1)
    queue.consume(0, { selector: selecting(() => true) })
    queue.pump()

    expect(queue.publish(1).machine.canPump).toBe(false)
  })

  test.each([
    ['many cheap', SCAN_BUDGET + 100, 0],
    ['a few costly', 6, SCAN_BUDGET / 4],
  ])('continues a search of %s messages only with a new budget (SELECT-3)', (_kind, count, cost) => {
    const queue = new TestQueue(order).publish(count)
    const consumer = queue.consume(9, { selector: selecting((index) => index === count, cost) })
    const { selective } = queue.machine
    queue.pump()
    expect(consumer.sink.received).toEqual([])
    expect(selective.isUnfinished).toBe(true)

    selective.renewBudget()
    queue.pump()

    expect(consumer.sink.received).toEqual([count])
    expect(selective.isUnfinished).toBe(false)
    expect(selective.isBlocked(consumer)).toBe(false)
  })

  test('is finished if the last possible delivery uses up the budget', () => {
    const queue = new TestQueue(order).publish(2)
    queue.consume(1, { selector: selecting(() => true, SCAN_BUDGET) })

    queue.pump()

    expect(queue.machine.selective.isUnfinished).toBe(false)
  })

  test('serves other consumers during a costly search (SELECT-4)', () => {
    const queue = new TestQueue(order).publish(20)
    queue.consume(9, { selector: selecting(() => false, SCAN_BUDGET / 8) })
    const other = queue.consume(1, { selector: selecting(() => true) })

    queue.pump()

    expect(other.sink.received).toEqual([1])
  })

  test('asks for another pump when the paged-out message that a search waits for is gone', () => {
    const queue = new TestQueue(order).publish(2)
    const consumer = queue.consume(9, { selector: selecting(() => true) })
    const { selective } = queue.machine
    queue.pagedOut.add(1).add(2)
    queue.pump()
    expect(selective.isUnfinished).toBe(false)

    queue.machine.lose(1)
    expect(selective.isUnfinished).toBe(true)

    queue.pump()
    expect(selective.pagedOutPosition).toBe(20)

    queue.machine.lose(2)
    expect(selective.isBlocked(consumer)).toBe(false)
  })

  test('withholds a match until the watermark allows it, and until it is in memory (SELECT-5)', () => {
    const queue = new TestQueue(order).publish(3)
    const consumer = queue.consume(9, { selector: selecting((index) => index === 2) })
    const { reach, selective } = queue.machine
    reach.hold()
    queue.pump()
    expect(queue.machine.firstIndex).toBe(2)

    reach.free()
    queue.pagedOut.add(2)
    queue.machine.stored.peek(3)
    queue.pump()

    expect(consumer.sink.received).toEqual([])
    expect(selective.withheld).toBeUndefined()
    expect(selective.pagedOutPosition).toBe(20)
  })
})

describe('a consumer whose matches are in a group that another consumer holds (SELECT-6)', () => {
  function waiting() {
    const queue = new TestQueue({ groupOf: () => 1 }).publish(3)
    queue.consume(1)
    const consumer = queue.consume(9, { selector: selecting(() => true) })
    queue.pump()
    return { queue, consumer }
  }

  test.each([
    ['an acknowledgement', (queue) => queue.settle('ack', [1]), [2, 3]],
    ['a requeue', (queue) => queue.settle('return', [1]), [1, 2, 3]],
  ])('continues in order after %s', (_, act, expected) => {
    const { queue, consumer } = waiting()
    expect(queue.machine.canPump).toBe(false)

    act(queue)
    expect(queue.machine.canPump).toBe(true)

    queue.pump()
    expect(consumer.sink.received).toEqual(expected)
  })

  test('reaches its own match in the same pump in which the holder takes the others', () => {
    const queue = new TestQueue({ groupOf: (position) => (position < 3000 ? 1 : 2) }).publish(1)
    queue.consume(299)
    queue.pump()
    const consumer = queue.consume(9, { selector: selecting(() => true), priority: 1 })

    queue.publish(299).pump()

    expect(consumer.sink.received).toEqual([300])
  })

  test('leaves budget for the holder (SELECT-4)', () => {
    const queue = new TestQueue({ groupOf: () => 1 }).publish(20)
    const holder = queue.consume(2)
    queue.consume(9, { selector: selecting(() => true, SCAN_BUDGET / 8) })

    queue.pump()

    expect(holder.sink.received).toEqual([1, 2])
  })
})

test('groups that a queue gets later also bind its consumers with selectors', () => {
  const queue = new TestQueue().publish(4)
  const [first] = range(1, 2).map(() => queue.consume(9, { selector: selecting(() => true) }))

  queue.reorder({ groupOf: () => 1 })
  queue.pump()

  expect(first.sink.received).toEqual([1, 2, 3, 4])
})

test('a selector still applies after a consumer without one has left', () => {
  const queue = new TestQueue().publish(2)
  const consumer = queue.consume(9, { selector: selecting((index) => index === 2) })

  queue.machine.removeConsumer(queue.consume())
  queue.pump()

  expect(consumer.sink.received).toEqual([2])
})

test('deliveries need no search budget once the last selector has left', () => {
  const queue = new TestQueue({ groupOf: () => 1 }).publish(2)
  const costly = queue.consume(9, { selector: selecting(() => false, SCAN_BUDGET) })
  queue.pump()
  const plain = queue.consume()

  queue.machine.removeConsumer(costly)
  queue.pump()

  expect(plain.sink.received).toEqual([1, 2])
})

test('a search that has passed a blocked group continues through many messages that it rejects (SELECT-6)', () => {
  const queue = new TestQueue({ groupOf: (position) => (position <= 20 ? 1 : 2) }).publish(200)
  const consumer = queue.consume(9, { selector: selecting((index) => index === 2 || index === 200) })
  queue.get(1)

  queue.pump()

  expect(consumer.sink.received).toEqual([200])
})

test('a reorder forgets the withheld match of the former order', () => {
  const queue = new TestQueue().publish(3)
  queue.consume(9, { selector: selecting(() => true) })
  queue.machine.reach.hold()
  queue.pump()

  queue.reorder({ priorityMax: 9 })

  expect(queue.machine.firstIndex).toBe(3)
})
