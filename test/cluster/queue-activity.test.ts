// The times of the last publish and delivery of each queue type, read through a node that does not lead the queue.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { freePort, localNodes, nodeNumber, queueFacts } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const WAIT = { timeout: 60_000 }
const TYPES = ['classic', 'quorum', 'stream']
/** The report's time of an event can differ from the wall clock by the tolerance of the node's clock offset. */
const CLOCK_MS = 100

test('an operator finds idle queues of every type, and a restart claims no idle time', {
  timeout: 240_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-activity-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const port = await freePort()
  const leader = nodeNumber(await localNodes(2, folder), 1)
  const other = nodeNumber(await localNodes(2, folder, ['--http-host', '127.0.0.1', '--http-port', String(port)]), 2)
  onTestFinished(async () => {
    await Promise.all([leader.kill(), other.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  for (const node of [leader, other]) node.start()
  await Promise.all([leader.ready(), other.ready()])
  await other.join(leader)
  const request = (query: string) =>
    fetch(`http://127.0.0.1:${port}/api/queues?${query}`, {
      headers: { authorization: `Basic ${btoa('guest:guest')}` },
    })
  const list = async (query = '') => (await request(query)).json()
  const used = async () => (await list()).filter(({ name }) => name !== 'unused')

  const declaredAt = Date.now()
  const declaring = await open(leader.uri)
  const channel = await declaring.createChannel()
  await channel.assertQueue('unused')
  for (const type of TYPES) await channel.assertQueue(type, { arguments: { 'x-queue-type': type } })
  await declaring.close()
  for (const queue of await list()) {
    expect(queue).toMatchObject({ last_publish_at: null, last_delivery_at: null })
    expect(queue.activity_known_since).toBeGreaterThan(declaredAt - CLOCK_MS)
  }
  await expect.poll(() => list('min_idle_seconds=2'), WAIT).toHaveLength(4)

  const connection = await open(other.uri)
  const client = await connection.createConfirmChannel()
  const publishedAt = Date.now()
  for (const type of TYPES) client.sendToQueue(type, Buffer.from('m'), { persistent: true })
  await client.waitForConfirms()
  for (const queue of await used()) {
    expect(queue.last_publish_at, queue.name).toBeGreaterThan(publishedAt - CLOCK_MS)
    expect(queue.last_delivery_at, queue.name).toBeNull()
  }
  const [idlest] = await list('min_idle_seconds=2&sort=idle_seconds&sort_reverse=true')
  expect(idlest.name).toBe('unused')
  expect(await list('min_idle_seconds=86400')).toEqual([])
  expect((await request('min_idle_seconds=-1')).status).toBe(400)

  const consumedAt = Date.now()
  await client.prefetch(1)
  for (const type of TYPES) {
    const options = type === 'stream' ? { arguments: { 'x-stream-offset': 'first' } } : {}
    await client.consume(type, (message) => message && client.ack(message), options)
  }
  const isDelivered = ({ last_delivery_at: at }) => at > consumedAt - CLOCK_MS
  await expect.poll(async () => (await used()).map(isDelivered), WAIT).toEqual([true, true, true])
  const listed = await queueFacts(other, 'stream', 'last_delivery_at')
  expect(Date.parse(listed.last_delivery_at)).toBeGreaterThan(consumedAt - CLOCK_MS)
  await connection.close()

  const stoppedAt = Date.now()
  await leader.stop()
  leader.start()
  await leader.ready()
  const isFresh = (queue) => queue.last_publish_at === null && queue.activity_known_since > stoppedAt - CLOCK_MS
  await expect.poll(async () => (await list()).map(isFresh), WAIT).toEqual([true, true, true, true])
})
