import { expect, test } from 'vitest'
import { TestQueue } from '../../test-support/test-queue.ts'
import type { Endings } from './endings.ts'

function waitingIn(endings: Endings): string[] {
  const waiting: string[] = []
  endings.forEachWaiting((index, ending) => waiting.push(`${index} ${ending}`))
  return waiting
}

/** Message 1 has expired, and 2 to 5 were rejected. The first two were published, and the first must be retried. */
function withRetry(): Endings {
  const queue = new TestQueue({}, { isDeadLettering: true }).publish(1, { ttlMs: 0 }).publish(4)
  const { endings } = queue.machine
  queue.settle('discard', queue.get())
  endings.next()
  endings.next()
  endings.scheduleRetry(1, 'expired', 1)
  return endings
}

test('a retry goes before the other waiting messages, with its own reason', () => {
  const endings = withRetry()
  expect(waitingIn(endings)).toEqual(['1 expired', '3 rejected', '4 rejected', '5 rejected'])

  endings.next()

  expect(endings.nextEnding).toBe('expired')
})

test.each([
  [0, [1, 2, 3]],
  [1, [2, 3, 4]],
  [3, [4, 5]],
])('the leaving messages after turn %i are listed once each', (turn, expected) => {
  const published = { index: 2, ending: 'rejected', turn: 2 }

  const listed = withRetry().after(turn, 3, () => [published, published])

  expect(listed).toMatchObject(expected.map((index) => ({ index, turn: index })))
})

test('restored messages go before those that have ended under this leader', () => {
  const queue = new TestQueue({}, { isDeadLettering: true }).publish(1, { ttlMs: 0 }).publish(1)
  const { endings } = queue.machine
  queue.pump()

  queue.machine.restoreEnding(2, 'overflow')
  endings.finishRestoring()

  expect(waitingIn(endings)).toEqual(['2 overflow', '1 expired'])
})

test('a restored message does not block its group', () => {
  const queue = new TestQueue({ groupOf: () => 1 }, { isDeadLettering: true }).publish(2)

  queue.machine.restoreEnding(1, 'rejected')

  expect(queue.get()).toEqual([2])
})

test('an acknowledged message is not dead-lettered', () => {
  const queue = new TestQueue({}, { isDeadLettering: true }).publish(1)

  queue.settle('ack', queue.get())

  expect(queue.ended).toEqual(['1 acknowledged'])
})
