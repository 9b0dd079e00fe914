import { NOTES } from '@warren/broker'
import { MessageRef } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { DirectorySalvagePort } from './salvage-port.ts'

/** The node leads only queue 9, which has no mirrors, and has lost the messages 4 and 5. */
function open(): DirectorySalvagePort {
  const queue = { notes: { startingWith: () => [[`${NOTES.damaged}4`, '{"count":2}']] } }
  const directory = {
    localQueue: (uid: number) => (uid === 9 ? queue : undefined),
    localHandle: (uid: number) => (uid === 9 ? { queue } : undefined),
    get: () => ({ queue }),
    dispatcher: { publish: () => undefined },
  }
  return new DirectorySalvagePort(directory, (vhost) => vhost === 'full')
}

test('only a vhost with an alarm is blocked', () => {
  expect(open().isBlocked('full')).toBe(true)
  expect(open().isBlocked('/')).toBe(false)
})

test.each([9, 10])('a queue without mirrors is safe at once, but only on its leader (uid %i)', (uid) => {
  const done = vi.fn()

  open().whenSafe(uid, done)

  expect(done).toHaveBeenCalledWith(uid === 9)
})

test('damaged messages are reported only for the queues of this node', () => {
  expect(open().damagedRuns(9)).toEqual([[4, 2]])
  expect(open().damagedRuns(10)).toEqual([])
})

test.each([
  ['q', false],
  ['amq.transactions.x', true],
])('a message for the queue %s is marked as dead-lettered: %s', (name, isMarked) => {
  const message = new MessageRef()

  open().publish({ name }, message, undefined, 1)

  expect(message.isDeadLetter).toBe(isMarked)
})
