import { expect, test, vi } from 'vitest'
import { QueueCluster } from '../../test-support/queue-cluster.ts'

const COUNT = 400

/** Contents leave memory as soon as they can; then all messages die, in the order of `expirations`. */
async function lettersOf(expirations: readonly number[], bytes: number) {
  const cluster = await QueueCluster.paging('a')
  const table = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' }
  const uid = await cluster.declare('q', 'a', { arguments: table })
  const letters = await cluster.declare('d', 'a')
  for (const [at, ms] of expirations.entries()) {
    const properties = { deliveryMode: 2, expiration: String(ms) }
    cluster.publish('a', [cluster.handle('a', uid)], `m${at}`, { properties, bytes })
    if (at % 20 === 0) await cluster.quiet()
  }
  await cluster.quiet()
  expect(cluster.node('a').messageLog.liveMessages).toBe(expirations.length)
  const readSingle = vi.spyOn(cluster.node('a').messageLog, 'readSingle')
  for (let passed = 0; passed < 20; passed += 1) {
    cluster.time.advance(100)
    await cluster.quiet()
  }
  const texts = await cluster.texts(cluster.handle('a', letters), expirations.length, true)
  return { texts, readSingle: readSingle.mock.calls.length }
}

test.each([64, 9_000])('messages from all over the log become letters, each once (%i octets)', async (bytes) => {
  const random = Array.from({ length: COUNT }, (_, at) => 100 + ((at * 7919) % 1_700))
  const { texts, readSingle } = await lettersOf(random, bytes)
  expect(readSingle).toBeGreaterThan(COUNT / 2)
  expect([...texts].sort()).toEqual(random.map((_, at) => `m${at}`).sort())
})

test('neighbours do so in their order', async () => {
  const { texts, readSingle } = await lettersOf(new Array(COUNT).fill(100), 64)
  expect(readSingle).toBeLessThan(COUNT / 10)
  expect(texts).toEqual(texts.map((_, at) => `m${at}`))
})
