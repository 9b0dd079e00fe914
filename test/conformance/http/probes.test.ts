// Failing health checks and statistics that the recorded comparison does not reach.

import { apiClient } from '@warren/testkit/http'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import type { BrokerOptions } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

async function start(options: BrokerOptions = {}) {
  const broker = await startBroker({ http: true, ...options })
  onTestFinished(() => broker.stop())
  return { broker, api: apiClient(broker), anonymous: apiClient(broker, null) }
}

test('a node at its connection limit is in service, but not ready to serve clients', async () => {
  const { broker, anonymous } = await start({ settings: { connection_max: 1 } })
  const client = await connect(broker.url)
  const statusOf = async (check: string) => (await anonymous('GET', `/health/checks/${check}`)).status
  const checks = ['is-in-service', 'below-node-connection-limit', 'ready-to-serve-clients']
  expect(await Promise.all(checks.map(statusOf))).toEqual([200, 503, 503])
  await client.close()
  await expect.poll(() => statusOf('ready-to-serve-clients'), { timeout: 30_000 }).toBe(200)
})

test('a cluster below its target size fails the check', async () => {
  const { anonymous } = await start({ settings: { 'cluster_formation.target_cluster_size_hint': 3 } })
  expect(await anonymous('GET', '/health/checks/reached-target-cluster-size')).toMatchObject({
    status: 503,
    json: { status: 'failed', online: 1, target: 3 },
  })
})

test('deprecated features are listed as used only while they are', async () => {
  const { api } = await start()
  const used = async () => (await api('GET', '/deprecated-features/used?columns=name')).json
  expect(await used()).toEqual([])
  await api('PUT', '/queues/%2F/q', { durable: false })
  expect(await used()).toEqual([{ name: 'transient_nonexcl_queues' }])
})

test("a vhost's traffic includes closed connections, and a queue list has messages_persistent", async () => {
  const { broker, api } = await start()
  const client = await connect(broker.url)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('q')
  channel.sendToQueue('q', Buffer.alloc(50_000), { persistent: true })
  await channel.waitForConfirms()
  await client.close()
  await expect.poll(async () => (await api('GET', '/connections')).json, { timeout: 30_000 }).toEqual([])
  const vhost = (await api('GET', '/vhosts/%2F')).json as { recv_oct: number; message_stats: object }
  expect(vhost.recv_oct).toBeGreaterThan(50_000)
  expect(vhost.message_stats).toMatchObject({ publish: 1, confirm: 1, return_unroutable: 0, get_empty: 0 })
  expect((await api('GET', '/queues')).json).toMatchObject([{ messages_persistent: 1 }])
})

test('messages that were paged out count as disk reads when they are consumed', async () => {
  const { broker, api } = await start({ settings: { message_memory_limit: '4MB' } })
  const client = await connect(broker.url)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('q')
  for (let sent = 0; sent < 200; sent += 1) channel.sendToQueue('q', Buffer.alloc(100_000), { persistent: true })
  await channel.waitForConfirms()
  const pagedOut = async () =>
    ((await api('GET', '/queues/%2F/q')).json as { messages_paged_out: number }).messages_paged_out
  await expect.poll(pagedOut, { timeout: 30_000 }).toBeGreaterThan(0)
  for (let got = 0; got < 200; got += 1) await channel.get('q', { noAck: true })
  await client.close()
  const { message_stats } = (await api('GET', '/overview')).json as { message_stats: { disk_reads: number } }
  expect(message_stats.disk_reads).toBeGreaterThan(0)
})

test('the restriction on operator policies also covers their parameters', async () => {
  const { api } = await start({ settings: { 'management.restrictions.operator_policy_changes.disabled': true } })
  const value = { pattern: 'a', definition: { 'max-length': 1 } }
  expect((await api('PUT', '/parameters/operator_policy/%2F/p', { value })).status).toBe(405)
  expect((await api('GET', '/overview')).json).toMatchObject({ is_op_policy_updating_enabled: false })
})
