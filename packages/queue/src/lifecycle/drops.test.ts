import { expect, test } from 'vitest'
import { DELAYING, TestQueue } from '../../test-support/test-queue.ts'

test.each([
  [false, 2, 10],
  [true, 3, 15],
])(
  'the backlog has the ready and delayed messages, and those without a dead-letter target: %s',
  (lacksTarget, count, bytes) => {
    const queue = new TestQueue({}, { ...DELAYING, isRefusing: true, isDeadLettering: true }).publish(3)
    queue.settle('requeue', queue.get(1))
    queue.settle('discard', queue.get(1))
    queue.machine.endings.lacksTarget = lacksTarget

    expect(queue.machine.backlogCount).toBe(count)
    expect(queue.machine.backlogBytes).toBe(bytes)
  },
)

test('a queue that rejects publishes drops nothing above its byte limit', () => {
  const queue = new TestQueue({}, { bytesMax: 5, isRefusing: true }).publish(2)

  queue.pump()

  expect(queue.ended).toEqual([])
})

test.each([{ messagesMax: 0 }, { ttlMs: 0 }])('%j drops a long backlog in slices', (rules) => {
  const queue = new TestQueue({}, rules).publish(5000)

  expect(queue.pump(), 'work remains').toBe(true)
  while (queue.pump());

  expect(queue.machine.readyCount).toBe(0)
})

test('no work remains after a few messages have expired', () => {
  expect(new TestQueue({}, { ttlMs: 0 }).publish(2).pump()).toBe(false)
})

test('nothing is delivered between the slices of an expiry (QUEUE-6)', () => {
  const queue = new TestQueue({}, { ttlMs: 100 }).publish(5000)
  queue.pump()
  const { sink } = queue.consume(1)

  while (queue.pump(100));

  expect(sink.received).toEqual([])
  expect(queue.ended).toHaveLength(5000)
})

test('a requeue drops nothing while a consumer can take the ready messages (QUEUE-7)', () => {
  const queue = new TestQueue({}, { messagesMax: 1 }).publish(1)
  queue.settle('requeue', queue.get())
  const { sink } = queue.consume()
  queue.pump()

  queue.publish(1).settle('requeue', [1])
  queue.pump()

  expect(sink.received).toEqual([1, 1, 2])
})
