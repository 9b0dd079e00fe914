import { expect, test } from 'vitest'
import { lostMessages, lostText } from './message-loss.ts'

test('a purge spares unacknowledged messages, and a deletion does not', () => {
  const queues = [{ messages: 5, messages_unacknowledged: 2 }, { messages: 1 }]
  expect([lostMessages('Purge', queues), lostMessages('Delete', queues)]).toEqual([4, 6])
})

test('a queue of unknown length is not counted as empty', () => {
  expect(lostText(lostMessages('Delete', [{ messages: 2 }, {}]))).toBe('An unknown number of messages')
})
