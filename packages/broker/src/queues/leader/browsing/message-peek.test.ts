import { expect, test } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { answer } from '../../../../test-support/queue-cluster.ts'
import { A } from '../../../../test-support/queue-fakes.ts'

test.each([
  ['its count', 32, 2],
  ['a megabyte', 530_000, 10],
])('a page ends at %s, and the next page continues there', async (_, bytes, max) => {
  const { cluster, queue } = await ledQueue({ durable: false })
  const [page, done] = answer()
  for (const each of [bytes, bytes, 32]) cluster.publish(A, [queue], 'm', { bytes: each })

  queue.browse(0, max, done)
  expect(page.value.messages.length).toBe(2)
  expect(page.value.isLast).toBe(false)

  queue.browse(page.value.next, max, done)
  expect(page.value.messages.length).toBe(1)
  expect(page.value.isLast).toBe(true)
})

test('a page omits an expired message behind the head', async () => {
  const { cluster, queue, publish, pass } = await ledQueue()
  const [page, done] = answer()
  await publish('head')
  cluster.publish(A, [queue], 'expiring', { ttlMs: 50 })

  await pass(49)
  queue.browse(0, 10, done)
  expect(page.value.messages).toHaveLength(2)

  await pass(1)
  queue.browse(0, 10, done)
  expect(page.value.messages).toHaveLength(1)
})
