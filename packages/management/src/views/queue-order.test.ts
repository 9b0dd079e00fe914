import type { QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { StatisticsJson } from '@warren/operations'
import { expect, test } from 'vitest'
import { inOrder, queueOrder } from './queue-order.ts'

const records = ['c', 'a', 'b', 'gone'].map(
  (name, uid) => ({ name, uid, leader: 'n1', state: 'running', mirrors: [] }) as unknown as QueueRecord, // What the orders here look at.
)

async function names(field: string, numbers: readonly (object | undefined)[], isReversed = false) {
  const order = queueOrder(field)
  if (order === undefined) throw new Error(`nothing is ordered by ${field}`)
  const found = new Map<QueueUid, StatisticsJson>()
  numbers.forEach((one, uid) => {
    if (one !== undefined) found.set(uid as QueueUid, one as StatisticsJson) // Likewise.
  })
  const ordered = await inOrder(order, { records, members: new Map(), numbers: found, isReversed })
  return ordered.map(({ name }) => name).join(' ')
}

test('queues are ordered by words and by numbers, and those that do not say come first', async () => {
  expect(await names('name', [])).toBe('a b c gone')
  const numbers = [{ messagesReady: 5 }, { messagesReady: 9 }, { messagesReady: 5 }, undefined]
  expect(await names('messages_ready', numbers)).toBe('gone c b a')
  expect(await names('messages_ready', numbers, true)).toBe('a b c gone')
})

test('who asks for the oldest message first sees no empty queues before it', async () => {
  const numbers = [{ oldestWaitMs: 10 }, {}, { oldestWaitMs: 70 }, undefined]
  expect(await names('oldest_message_age_seconds', numbers, true)).toBe('b c gone a')
})

test('the rates of the leaders are known before anybody has looked twice', async () => {
  const numbers = [{ recent: { publish: 3 } }, { recent: { publish: 12 } }, {}, undefined]
  expect(await names('message_stats.publish_details.rate', numbers, true)).toBe('a c b gone')
})

test('message groups and duplicates are sorted without the JSON of every queue', async () => {
  expect(await names('message_groups', [{ messageGroups: 7 }, { messageGroups: 2 }, {}, undefined])).toBe('b gone a c')
  expect(queueOrder('messages_deduplicated')?.needsNumbers).toBe(true)
})
