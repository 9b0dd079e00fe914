import { expect, test } from 'vitest'
import { DELAYING, range, selecting, TestQueue } from '../../test-support/test-queue.ts'
import { ExemptMessages } from './exempt-messages.ts'

const DEAD_LETTERING = { isDeadLettering: true }
const ONE_GROUP = { groupOf: () => 1 }

function revokeAll({ machine }: TestQueue): void {
  while (machine.endings.next()) machine.revokeExpiry(machine.endings.nextIndex)
}

test('a message keeps its priority, also if it was delayed', () => {
  const queue = new TestQueue({ priorityMax: 5 }, { ...DEAD_LETTERING, ...DELAYING })
  queue.publish(1).publish(2, { priority: 3 })
  queue.settle('requeue', queue.get(1))
  queue.machine.expireBacklog(10)

  revokeAll(queue)

  expect(queue.get()).toEqual([2, 3, 1])
})

test('a message gets its priority in an order that the queue has acquired meanwhile', () => {
  const queue = new TestQueue({}, DEAD_LETTERING).publish(3)
  queue.machine.expireBacklog(10)
  queue.reorder({ priorityMax: 5 })

  revokeAll(queue)

  expect(queue.get()).toEqual([3, 2, 1])
})

test('a message returns to the middle of its group', () => {
  const queue = new TestQueue(ONE_GROUP, DEAD_LETTERING).publish(4)
  queue.machine.pull(1)
  queue.machine.expireBacklog(2)

  revokeAll(queue)
  queue.settle('return', [1])
  const { sink } = queue.consume()
  queue.pump()

  expect(sink.received).toEqual([1, 2, 3, 4])
})

test.each([
  ['without groups', {}],
  ['with groups', ONE_GROUP],
])('a selector that has passed a message finds it, %s', (_, options) => {
  const queue = new TestQueue(options, DEAD_LETTERING).publish(6)
  queue.machine.expireBacklog(4)
  const { sink } = queue.consume(10, { selector: selecting((index) => index % 2 === 0) })
  queue.pump()

  revokeAll(queue)
  queue.pump()

  expect(sink.received).toEqual([6, 2, 4])
})

test('QUEUE-14: a message stays exempt from the length limit', () => {
  const queue = new TestQueue({}, { ...DEAD_LETTERING, messagesMax: 1 }).publish(3)
  queue.machine.endings.exempt = new ExemptMessages(3)
  queue.machine.stored.forEachMessage((index, _, meta) => queue.machine.endings.exempt.add(index, meta))
  queue.machine.expireBacklog(10)

  revokeAll(queue)
  queue.pump()

  expect(queue.get()).toEqual(range(1, 3))
})

test('a message that was found damaged meanwhile stays gone', () => {
  const queue = new TestQueue({}, DEAD_LETTERING).publish(2)
  queue.machine.expireBacklog(10)
  queue.machine.lose(1)

  revokeAll(queue)

  expect(queue.get()).toEqual([2])
})
