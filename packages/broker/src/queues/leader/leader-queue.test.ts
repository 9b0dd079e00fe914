import { expect, test } from 'vitest'
import { ledQueue } from '../../../test-support/led-queue.ts'
import { A, B } from '../../../test-support/queue-fakes.ts'
import { lostNote } from '../records/notes/damage-notes.ts'
import { addToSums } from './leader-queue.ts'

const BODY_BYTES = 32
const RETRYING = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 1_000 }

test('the sums of a node include every state of a message', async () => {
  const { queue, publish, subscribe } = await ledQueue({ arguments: RETRYING })
  const sink = subscribe(3)
  await publish('m1', 'm2', 'm3', 'm4', 'm5', 'm6')
  queue.settle(sink.indexes[0], 'requeue')
  const expected = {
    messagesReady: 3,
    messagesUnacknowledged: 2,
    messagesDelayed: 1,
    messagesDeadLettered: 0,
    messageBytesReady: 4 * BODY_BYTES, // This includes the delayed message.
    messageBytesUnacknowledged: 2 * BODY_BYTES,
    queueConsumers: 1,
    enqueued: 6,
    diskWrites: 6,
  }
  const sums = Object.fromEntries(Object.keys(expected).map((name) => [name, 0]))

  addToSums(sums, queue)

  expect(sums).toEqual(expected)
  expect(queue.operator.numbers().messageBytesReady).toBe(expected.messageBytesReady)
})

test('a queue lacks credit only while no consumer can take its ready message', async () => {
  const { queue, publish, subscribe } = await ledQueue()
  const sink = subscribe(0)
  await publish('m')
  expect(queue.operator.lacksConsumerCredit).toBe(true)

  sink.give(1)
  expect(queue.operator.lacksConsumerCredit).toBe(false)
})

test('a message in transit is reported as neither safe nor replicated', async () => {
  const { queue, publish, cluster } = await ledQueue({ mirrors: [B] })
  await publish('safe')
  const safe = queue.lastIndex

  cluster.publish(A, [queue], 'in transit')

  expect(queue.operator.replication()).toEqual({ last: safe + 1, safe, reached: { [B]: safe } })
})

test('lost messages are listed in order until an operator dismisses them', async () => {
  const { queue } = await ledQueue()
  for (const first of [20, 10]) queue.note(...lostNote({ first, count: 2 }))
  expect(queue.operator.lostMessages().map(({ first }) => first)).toEqual([10, 20])

  expect(queue.operator.forgetLost()).toBe(4)
  expect(queue.operator.lostMessages()).toEqual([])
})

test.each([
  [[], false],
  [[undefined, 500], false],
  [[500, undefined], true],
])('a queue with the message TTLs %j has an expiring head: %s', async (ttls, isExpiring) => {
  const { queue, cluster } = await ledQueue()

  for (const ttlMs of ttls) cluster.publish(A, [queue], 'm', { ttlMs })

  expect(queue.operator.waits.hasExpiringHead()).toBe(isExpiring)
})
