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

/** Copying a body of this size takes three turns. */
const LARGE_BYTES = 9_000_000

test.each(['purged', 'deleted', 'paged out'])(
  'a copy in steps keeps its body and order if the queue is %s',
  async (event) => {
    const cluster = await (event === 'paged out' ? QueueCluster.paging('a') : QueueCluster.open('a'))
    const table = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd' }
    const queue = cluster.handle('a', await cluster.declare('q', 'a', { arguments: table, durable: false }))
    const target = cluster.handle('a', await cluster.declare('d', 'a', { durable: false }))
    const large = 'first'.padEnd(LARGE_BYTES, 'abcdefg')
    for (const text of [large, 'second']) cluster.publish('a', [queue], text, { persistent: false })
    const taken = [await cluster.take(queue), await cluster.take(queue)]
    const { turn, messageLog } = cluster.node('a')
    for (let calls = 0; calls < 3; calls += 1) {
      messageLog.maintain()
      await cluster.quiet()
    }
    expect(messageLog.hasPagedOut).toBe(event === 'paged out')
    for (const { index } of taken) queue.settle(index, 'discard')
    turn.run()
    expect(messageLog.liveMessages).toBe(2)
    if (event === 'purged') queue.purge(() => {})
    else if (event === 'deleted') queue.delete({ ifUnused: false, ifEmpty: false }, () => {})
    for (let calls = 0; calls < 3; calls += 1) messageLog.maintain()
    await cluster.quiet()
    const [first, ...others] = await cluster.texts(target, 3, true)
    expect([first === large, ...others]).toEqual([true, 'second', ''])
  },
)

test('only a few large messages are read ahead', async () => {
  const cluster = await QueueCluster.paging('a')
  const table = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'd', 'x-message-ttl': 100 }
  const queue = cluster.handle('a', await cluster.declare('q', 'a', { arguments: table }))
  const target = cluster.handle('a', await cluster.declare('d', 'a'))
  const texts = Array.from({ length: 12 }, (_, at) => `m${at}`)
  for (const text of texts) cluster.publish('a', [queue], text, { bytes: 1_100_000 })
  await cluster.quiet()
  const { turn, messageLog } = cluster.node('a')
  for (const _ of texts) messageLog.maintain()
  const readSingle = vi.spyOn(messageLog, 'readSingle')
  cluster.time.advance(200)
  turn.run()
  expect(readSingle).toHaveBeenCalledTimes(8)
  await cluster.quiet()
  expect(await cluster.texts(target, texts.length, true)).toEqual(texts)
})
