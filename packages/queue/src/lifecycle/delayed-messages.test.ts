import { expect, test } from 'vitest'
import { DELAYING, range, TestQueue } from '../../test-support/test-queue.ts'

/** The messages 1 to `count` are delayed until 100 ms. */
function withDelayed(count: number, rules = {}): TestQueue {
  const queue = new TestQueue({}, { ...DELAYING, ...rules }).publish(count)
  queue.settle('requeue', queue.get())
  return queue
}

test('only the messages whose delay is over become ready', () => {
  const queue = withDelayed(1).publish(1)
  queue.settle('requeue', queue.get(), 50)

  queue.pump(100)

  expect(queue.get()).toEqual([1])
  expect(queue.machine.delayed.untilMs(1)).toBe(Infinity)
  expect(queue.machine.nextDeadlineMs).toBe(150)
})

test('ending the delays does not affect a message that is requeued afterwards', () => {
  const queue = withDelayed(1).publish(1)
  queue.machine.delayed.endRetryDelays()
  queue.settle('requeue', queue.get(), 10)

  queue.pump(10)

  expect(queue.get()).toEqual([1])
})

test('an ended delay of a message that is then lost does not pass to a later message', () => {
  const queue = withDelayed(2)
  queue.machine.delayed.endRetryDelays()
  expect(queue.machine.lose(1)).toBe(true)
  queue.pump()

  queue.settle('requeue', queue.get())

  expect(queue.machine.nextDeadlineMs).toBe(100)
})

test('a queue without a retry delay ends a restored one at once, and then needs no timer', () => {
  const queue = new TestQueue().publish(1)
  queue.machine.restoreDelay(1, 100, 0)

  queue.pump()

  expect(queue.machine.readyCount).toBe(1)
  expect(queue.machine.nextDeadlineMs).toBe(Infinity)
})

test('no delay is restored for a message that a client holds', () => {
  const queue = new TestQueue().publish(1)
  queue.get()

  queue.machine.restoreDelay(1, 100, 0)

  expect(queue.machine.delayed.size).toBe(0)
})

test('delayed messages return with their priorities in the new order', () => {
  const queue = withDelayed(2)

  queue.reorder({ priorityMax: 9 })
  queue.pump(100)

  expect(queue.get()).toEqual([2, 1])
})

test('a delayed message blocks the group that it gets in a reorder (ORDER-3)', () => {
  const queue = withDelayed(1).publish(1)

  queue.reorder({ groupOf: () => 1 })

  expect(queue.get()).toEqual([])
})

test('a delayed message can be restored as waiting for dead-lettering', () => {
  const { machine } = withDelayed(1, { isDeadLettering: true })

  expect(machine.restoreEnding(1, 'rejected')).toBe(true)
  expect(machine.stored.peek(1).state).toBe('leaving')
})

test.each([{ messagesMax: 2 }, { bytesMax: 10 }])('a delayed message counts for %j, and is dropped first', (limit) => {
  const queue = withDelayed(1, limit).publish(2)

  queue.pump()

  expect(queue.ended).toEqual(['1 overflow'])
})

test.each([1, 3, 8])('a purge of %i messages takes the delayed ones first, oldest first', (max) => {
  const queue = withDelayed(7).publish(2)

  expect(queue.machine.purge(9, max)).toBe(max)
  expect(queue.ended).toEqual(range(1, max).map((index) => `${index} purged`))
})

test.each([
  ['claimed and requeued', (queue) => queue.machine.claim(1) && queue.settle('requeue', [1])],
  ['given its former retry delay', (queue) => queue.machine.restoreDelay(1, 100, 0)],
])('a message that expired before the process started can be %s, and then expires', (_, act) => {
  const queue = new TestQueue({}, DELAYING)
  queue.machine.adopt(1, 10, 0, 0, -5_000)

  act(queue)
  queue.pump(0)

  expect(queue.ended).toEqual(['1 expired'])
})
