/** Message groups whose keys are read late, and the consumers that groups are reserved for. */
import { describe, expect, test } from 'vitest'
import { DELAYING, range, selecting, TestQueue } from '../../test-support/test-queue.ts'
import { NO_GROUP } from './group-lines.ts'
import { SORTED_MAX, STICKY_MAX } from './group-order.ts'

/** Odd indexes are in group 1, and even ones in group 2. */
const groupOf = (position: number) => 2 - ((position / 10) % 2)

describe.each([
  ['without a selector', {}],
  ['with a selector', { selector: selecting(() => true) }],
])('a message whose group is unknown, for a consumer %s', (_, request) => {
  /** Message 1 of 4 is paged out, and a client holds it. */
  function withUnknownGroup() {
    const queue = new TestQueue({ groupOf }, DELAYING)
    queue.pagedOut.add(1)
    queue.publish(4).machine.claim(1)
    return { queue, consumer: queue.consume(9, request) }
  }

  test('blocks all groups until it is read, and then only its own', () => {
    const { queue, consumer } = withUnknownGroup()
    expect(queue.pump(), 'the queue waits for the read').toBe(false)
    expect(consumer.sink.received).toEqual([])
    expect(queue.machine.stored.nextPosition).toBe(10)
    expect(queue.machine.groups.nextIndex).toBe(0)

    queue.pagedOut.clear()
    queue.pump()

    expect(consumer.sink.received).toEqual([2, 4])
  })

  test('blocks nothing once it is acknowledged', () => {
    const { queue, consumer } = withUnknownGroup()

    queue.settle('ack', [1])
    queue.pump()

    expect(consumer.sink.received).toEqual([2, 3, 4])
  })

  test.each([
    ['continues with the consumer that resumes', undefined, [2, 3, 4]],
    ['is delivered first after its consumer returns it', 'return', [1, 2, 3, 4]],
    ['blocks its group after its consumer delays it', 'requeue', [2, 4]],
  ])('%s', (_name, outcome, expected) => {
    const { queue, consumer } = withUnknownGroup()
    queue.machine.resume(consumer, [1])
    if (outcome !== undefined) queue.settle(outcome, [1])

    queue.pagedOut.clear()
    queue.pump()

    expect(consumer.sink.received).toEqual(expected)
  })

  test.each([
    ['only the recorded group', 1, [2, 4]],
    ['all groups if none was recorded', NO_GROUP, []],
  ])('blocks %s during a restored delay', (_name, key, expected) => {
    const { queue, consumer } = withUnknownGroup()
    queue.settle('return', [1])

    queue.machine.restoreDelay(1, 100, key)
    queue.pump()

    expect(consumer.sink.received).toEqual(expected)
  })

  test('regains its position if it was unacked when the queue got its groups', () => {
    const queue = new TestQueue().publish(4)
    const consumer = queue.consume(9, request)
    queue.get(1)
    queue.pagedOut.add(1)
    queue.reorder({ groupOf })

    queue.settle('return', [1])
    queue.pagedOut.clear()
    queue.pump()

    expect(consumer.sink.received).toEqual([1, 2, 3, 4])
  })
})

test('the group of a message in memory is known at once', () => {
  const queue = new TestQueue().publish(1)
  queue.get()

  queue.reorder({ groupOf })
  queue.publish(1)

  expect(queue.machine.groups.keyOf(1)).toBe(1)
  expect(queue.machine.groups.keyOf(2)).toBe(2)
})

test('the host is asked for the first unread message when all known groups are blocked', () => {
  const queue = new TestQueue({ groupOf: () => 1 })
  queue.pagedOut.add(3)
  queue.publish(3).get()

  expect(queue.machine.stored.nextPosition).toBe(30)
})

test('a message with a known group does not overtake an unread one', () => {
  const queue = new TestQueue({ groupOf }, DELAYING)
  queue.pagedOut.add(1)
  queue.publish(3).machine.restoreDelay(3, 100, 1)
  const consumer = queue.consume()

  queue.pump(100)
  expect(consumer.sink.received).toEqual([])

  queue.pagedOut.clear()
  queue.pump(100)
  expect(consumer.sink.received).toEqual([1, 2, 3])
})

describe('a backlog that gets groups', () => {
  const LAST = 2 * SORTED_MAX + 1

  /** All messages but the last are in a blocked group. */
  function blockedBacklog() {
    const queue = new TestQueue().publish(LAST + 1)
    queue.get(1)
    queue.reorder({ groupOf: (position) => (position > LAST * 10 ? 2 : 1) })
    return queue
  }

  test('is read in slices until a message is deliverable', () => {
    const queue = blockedBacklog()
    const consumer = queue.consume()

    expect(queue.pump()).toBe(true)
    expect(consumer.sink.received).toEqual([])

    expect(queue.pump()).toBe(false)
    expect(consumer.sink.received).toEqual([LAST + 1])
  })

  test('is read to its end for a get', () => {
    expect(blockedBacklog().get()).toEqual([LAST + 1])
  })
})

test('a get takes no message of a group that a consumer holds', () => {
  const queue = new TestQueue({ groupOf: () => 1 }).publish(1)
  queue.consume()
  queue.pump()

  expect(queue.publish(1).get()).toEqual([])
})

test('a cancelled consumer receives no more messages of its group (QUEUE-4)', () => {
  const queue = new TestQueue({ groupOf: () => 1 }).publish(1)
  const consumer = queue.consume()
  queue.pump()

  queue.machine.removeConsumer(consumer)
  queue.publish(2).pump()

  expect(consumer.sink.received).toEqual([1])
})

test('a consumer with new credit continues with all its groups', () => {
  const queue = new TestQueue({ groupOf }).publish(4)
  const consumer = queue.consume(2)
  queue.pump()

  queue.grant(consumer, 2)
  queue.pump()

  expect(consumer.sink.received).toEqual([1, 2, 3, 4])
})

test('a skipped message is still delivered after a long series of selected ones', () => {
  const queue = new TestQueue({ groupOf }).publish(1100)
  const consumer = queue.consume(2000, { selector: selecting((index) => index > 1), noAck: true })
  queue.pump()

  expect(consumer.sink.received).toHaveLength(1099)
  expect(queue.get()).toEqual([1])
})

describe('sticky groups (ORDER-5)', () => {
  const STICKY = { groupOf: () => 1, hasStickyGroups: true }
  const ALL = selecting(() => true)

  test.each([
    ['the same selector', ALL, []],
    ['no selector', undefined, []],
    ['another selector', selecting(() => true), [2]],
  ])(
    'a group is taken over only from a consumer with a different selector: the last one has %s',
    (_, selector, expected) => {
      const queue = new TestQueue(STICKY).publish(2)
      queue.consume(1, { selector, noAck: true })
      const other = queue.consume(9, { selector: ALL })

      queue.pump()

      expect(other.sink.received).toEqual(expected)
    },
  )

  test('a waiting consumer can proceed when the last consumer of the group leaves', () => {
    const queue = new TestQueue(STICKY).publish(2)
    const last = queue.consume(1, { noAck: true })
    queue.consume(9, { selector: ALL })
    queue.pump()
    expect(queue.machine.canPump).toBe(false)

    queue.machine.removeConsumer(last)

    expect(queue.machine.canPump).toBe(true)
  })

  test.each([
    [true, []],
    [false, [2]],
  ])('a group is reserved for a resuming consumer only if that is active (%s)', (isActive, expected) => {
    const queue = new TestQueue(STICKY).publish(2)
    const [resuming, other] = [queue.consume(0), queue.consume()]
    if (!isActive) queue.machine.removeConsumer(resuming)
    queue.machine.claim(1)

    queue.machine.resume(resuming, [1])
    queue.settle('ack', [1])
    queue.pump()

    expect(other.sink.received).toEqual(expected)
  })

  test('only the least recently used group is released at the limit', () => {
    const used = [...range(1, STICKY_MAX), 1, STICKY_MAX + 1]
    const keys = [...used, 1, 3, 2]
    const queue = new TestQueue({ ...STICKY, groupOf: (position) => keys[position / 10 - 1] }).publish(keys.length)
    queue.consume(used.length, { noAck: true, priority: 1 })
    const other = queue.consume(1)

    queue.pump()

    expect(other.sink.received.map((index) => keys[index - 1])).toEqual([2])
  })

  test('a displaced single active consumer keeps no group', () => {
    const queue = new TestQueue({ ...STICKY, singleActiveConsumer: true, isQuorum: true }).publish(2)
    queue.consume(1, { noAck: true })
    queue.pump()

    const successor = queue.consume(9, { priority: 1 })
    queue.pump()

    expect(successor.sink.received).toEqual([2])
  })
})

test('a backlog of requeued messages is complete after the queue gets groups', () => {
  const queue = new TestQueue().publish(4200)
  queue.settle('return', queue.get())

  queue.reorder({ groupOf }, 10)

  expect(queue.machine.readyCount).toBe(4200)
})

test('a paged-out message that returns to the end of the known groups is delivered once it is read', () => {
  const queue = new TestQueue({ groupOf })
  queue.pagedOut.add(1).add(2)
  queue.machine.skipIndex()
  queue.publish(1).machine.groups.giveBack(1, 10, 0, 0, Infinity)

  queue.pagedOut.clear()

  expect(queue.get()).toEqual([1, 2])
})

test('a waiting consumer with a selector can proceed once it has resumed with its group', () => {
  const queue = new TestQueue({ groupOf }).publish(3)
  const consumer = queue.consume(9, { selector: selecting(() => true) })
  queue.machine.claim(1)
  queue.pump()
  queue.pump()

  queue.machine.resume(consumer, [1])

  expect(queue.machine.canPump).toBe(true)
})

test('a sticky group stays with its consumer after a get, and after a rival has resumed (ORDER-5)', () => {
  const queue = new TestQueue({ groupOf: () => 1, hasStickyGroups: true }).publish(3)
  const holder = queue.consume(1)
  queue.pump()
  const rival = queue.consume(9, { priority: 1 })
  queue.machine.claim(2)
  queue.machine.resume(rival, [2])
  queue.settle('ack', [1, 2])
  queue.grant(holder, 9)

  queue.settle('ack', queue.get())
  queue.publish(1).pump()

  expect(holder.sink.received).toEqual([1, 4])
})

test('a message that a resumed consumer returns before its group is read is delivered again', () => {
  const queue = new TestQueue().publish(1)
  queue.get()
  queue.pagedOut.add(1)
  queue.reorder({ groupOf })
  queue.machine.resume(queue.consume(0), [1])

  queue.settle('return', [1])
  queue.pagedOut.clear()

  expect(queue.get()).toEqual([1])
})

test('a group that waits for credit continues after a long series of selected deliveries', () => {
  const queue = new TestQueue({ groupOf: (position) => (position <= 20 ? 1 : 2) }).publish(2)
  const holder = queue.consume(1)
  queue.pump()
  const selective = queue.consume(2000, { selector: selecting((index) => index > 2) })
  queue.publish(1100).pump()
  queue.machine.removeConsumer(selective)

  queue.grant(holder, 1)
  queue.pump()

  expect(holder.sink.received).toEqual([1, 2])
})
