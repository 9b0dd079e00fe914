// A bit on a disk changes while the node is down: one message is lost, the others come, and any node tells of it until somebody has seen to it.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { freePort, LocalNode } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
})
afterAll(async () => {
  await restarted?.kill()
  await cluster.close()
})
let restarted: LocalNode | undefined

const COUNT = 100

test('a damaged message is listed by any node and costs no other', async () => {
  const publisher = await connect(cluster.node(1).uri)
  const channel = await publisher.createConfirmChannel()
  await channel.assertQueue('hit', { durable: true })
  for (let i = 0; i < COUNT; i += 1) {
    channel.sendToQueue('hit', Buffer.from(`message ${i}.`), { persistent: true })
    if (i % 10 === 0) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
  await publisher.close()
  await cluster.node(1).kill()
  damage(join(cluster.node(1).options.folder, 'messages'), 'message 30.')
  const metrics = await startWithMetrics()

  const consumer = await connect(cluster.node(2).uri)
  const taken = await consumer.createChannel()
  const seen: string[] = []
  for (let next = await taken.get('hit'); next !== false; next = await taken.get('hit'))
    seen.push(next.content.toString())
  expect(seen).toEqual(Array.from({ length: COUNT }, (_, i) => `message ${i}.`).filter((_, i) => i !== 30))
  await consumer.close()

  expect(await (await fetch(metrics)).text()).toMatch(/^rabbitmq_queue_messages_damaged_total 1$/m)

  const fact = { vhost: '/', queue: 'hit', messages: 1, node: cluster.node(1).name }
  expect((await cluster.ask(2, '/damaged-messages')).value).toMatchObject([fact])
  expect((await cluster.ask(1, '/damaged-messages/%2F/hit')).value).toMatchObject([fact])
  expect(await cluster.node(2).mustCtl('attention')).toContain('damaged')
  const listed = JSON.parse(await cluster.node(2).mustCtl('list_damaged_messages', '--formatter', 'json'))
  expect(listed).toMatchObject([fact])
  expect(await cluster.node(2).mustCtl('forget_damaged_messages', 'hit')).toContain('records of 1 damaged messages')
  expect((await cluster.ask(1, '/damaged-messages')).value).toEqual([])
  expect((await cluster.ask(2, '/damaged-messages/%2F/hit', 'DELETE')).status).toBe(204)
})

/** The first node, and where its metrics are. */
async function startWithMetrics(): Promise<string> {
  const port = String(await freePort())
  const { options } = cluster.node(1)
  const flags = [...(options.flags ?? []), '--metrics-host', '127.0.0.1', '--metrics-port', port]
  restarted = new LocalNode({ ...options, flags })
  restarted.start()
  await restarted.ready()
  return `http://127.0.0.1:${port}/metrics`
}

function damage(folder: string, text: string): void {
  for (const name of readdirSync(folder)) {
    const bytes = readFileSync(join(folder, name))
    const at = bytes.indexOf(text)
    if (at < 0) continue
    bytes[at + 1] = 0
    writeFileSync(join(folder, name), bytes)
  }
}
