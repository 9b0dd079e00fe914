// MQTT sessions, retained messages and wills while real nodes are killed, drained and restarted.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { type LocalNode, localNodes, until } from '@warren/testkit/nodes'
import mqtt, { type IClientOptions } from 'mqtt'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const PERSISTENT = { clean: false, properties: { sessionExpiryInterval: 3_600 } }
const folder = mkdtempSync(join(tmpdir(), 'warren-mqtt-'))
let nodes: LocalNode[] = []

beforeAll(async () => {
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  nodes = await localNodes(3, folder, [], ['mqtt'])
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  for (const node of nodes.slice(1)) await node.join(nodes[0])
})

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()))
  rmSync(folder, { recursive: true, force: true })
})

/** The client tries `among` in turn whenever it has lost its connection. */
async function connect(clientId: string, among: readonly LocalNode[], options: IClientOptions = {}) {
  const servers = among.map((node) => ({ host: '127.0.0.1', port: node.port('mqtt') }))
  const retries = { reconnectPeriod: 100, reconnectOnConnackError: true, resubscribe: false }
  const client = mqtt.connect({ servers, clientId, protocolVersion: 5, ...retries, ...options })
  const received: string[] = []
  client.on('message', (topic, payload) => received.push(`${topic} ${payload}`))
  client.on('error', () => {}) // The client reconnects.
  onTestFinished(() => void client.end(true))
  await until(`${clientId} is connected`, async () => client.connected, 60_000)
  return { client, received }
}

test('QoS 2 delivers each message once through a kill and a drain, and the killed node’s will is published', async () => {
  const subscriber = await connect('subscriber', nodes, PERSISTENT)
  const publisher = await connect('publisher', nodes, PERSISTENT)
  const will = { topic: 'status/sensor', payload: 'offline', qos: 1, retain: true } as const
  await connect('sensor', [nodes[0]], { will })
  await subscriber.client.subscribeAsync(['data', 'status/#'], { qos: 2 })
  await publisher.client.publishAsync('config/interval', '60', { qos: 1, retain: true })
  const expected: string[] = []
  const data = () => subscriber.received.filter((each) => each.startsWith('data '))
  const publishDuring = async (fault: () => Promise<unknown>) => {
    const payloads = Array.from({ length: 200 }, (_, i) => String(expected.length + i))
    const publishes = payloads.map((payload) => publisher.client.publishAsync('data', payload, { qos: 2 }))
    expected.push(...payloads.map((payload) => `data ${payload}`))
    await publishes[0]
    await Promise.all([fault(), ...publishes])
    await until('all messages have arrived', async () => data().length >= expected.length, 60_000)
  }
  await publishDuring(() => nodes[0].kill())
  nodes[0].start()
  await nodes[0].ready()
  await publishDuring(() => nodes[1].mustCtl('drain'))
  await until('the will has arrived', async () => subscriber.received.includes('status/sensor offline'), 60_000)
  expect(data().toSorted()).toEqual(expected.toSorted())
})

test('sessions and retained messages survive the failure of all nodes', async () => {
  const publisher = await connect('publisher', [nodes[2]], PERSISTENT)
  await publisher.client.publishAsync('data', 'waiting', { qos: 2 })
  await publisher.client.endAsync()
  await Promise.all(nodes.map((node) => node.kill()))
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  const subscriber = await connect('subscriber', nodes, PERSISTENT)
  await subscriber.client.subscribeAsync('+/interval')
  const expected = ['data waiting', 'config/interval 60']
  await until(
    'both messages have arrived',
    async () => expected.every((each) => subscriber.received.includes(each)),
    60_000,
  )
})

test('drain moves a sleeping session that has no replicas, so that its node is safe to stop', async () => {
  const [stopped, ...others] = nodes
  const name = 'mqtt-subscription-importedqos1'
  const connection = await open(stopped.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(name, { arguments: { 'x-queue-master-locator': 'client-local' } })
  await channel.bindQueue(name, 'amq.topic', 'tariff')
  channel.publish('amq.topic', 'tariff', Buffer.from('before'), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
  const verdict = async () =>
    (await others[0].mustCtl('cluster')).split('\n').find((line) => line.startsWith(`${stopped.name}:`))
  const risk = '; 1 queue would become unavailable if it stopped (MQTT sessions that drain moves to other nodes: 1)'
  await until('only the session depends on the node', async () => (await verdict()).endsWith(risk), 60_000)
  expect(await stopped.ctl('drain')).toMatchObject({ stderr: '' })
  await until('the node may be stopped', async () => (await verdict()).endsWith('may be stopped'), 60_000)
  await stopped.kill()
  const publisher = await connect('utility', others)
  await publisher.client.publishAsync('tariff', 'during', { qos: 1 })
  const device = await connect('imported', others, PERSISTENT)
  await until('both messages have arrived', async () => device.received.length >= 2, 60_000)
  expect(device.received).toEqual(['tariff before', 'tariff during'])
})

test('a single node publishes each will once after it was killed or stopped', async () => {
  const own = join(folder, 'single')
  mkdirSync(own)
  writeFileSync(join(own, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  await Promise.all(nodes.map((node) => node.kill()))
  const [node] = await localNodes(1, own, [], ['mqtt'])
  nodes.push(node)
  node.start()
  await node.ready()
  const watcher = await connect('watcher', [node], PERSISTENT)
  await watcher.client.subscribeAsync('status/#', { qos: 1 })
  await watcher.client.endAsync()
  for (const end of ['stop', 'kill']) {
    const will = { topic: `status/${end}`, payload: 'offline', qos: 1, retain: true }
    const { client } = await connect(end, [node], { will, reconnectPeriod: 0 })
    await client.publishAsync('synced', 'x', { qos: 1, retain: true }) // Its acknowledgement follows a sync of the log.
    await node[end]()
    node.start()
    await node.ready()
  }
  const { received } = await connect('watcher', [node], PERSISTENT)
  await until('the last will has arrived', async () => received.includes('status/kill offline'), 60_000)
  expect(received).toEqual(['status/stop offline', 'status/kill offline'])
})
