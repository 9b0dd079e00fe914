// Searching and diagnosing MQTT sessions through the HTTP API of a cluster.
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import mqtt, { type MqttClient } from 'mqtt'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
const clients: MqttClient[] = []
const get = async (path: string, via = 2) => (await cluster.ask(via, path)).value
const names = ({ items }: { items: { name: string }[] }) => items.map(({ name }) => name)

async function connect(via: number, clientId: string, options = {}): Promise<MqttClient> {
  const { listeners, node } = await get('/overview', via)
  const { port } = listeners.find((each) => each.protocol === 'mqtt' && each.node === node)
  const client = await mqtt.connectAsync({ host: '127.0.0.1', port, clientId, reconnectPeriod: 0, ...options })
  clients.push(client)
  return client
}

beforeAll(async () => {
  cluster = await startApiCluster(3, ['--mqtt-port', '0'])
})
afterAll(async () => {
  for (const client of clients) client.end(true)
  await cluster.close()
})

test('pages of a search count each session once, whether it is clean, connected or offline', async () => {
  for (const i of [7, 2, 9, 0, 5, 3, 8, 1, 6, 4]) {
    const client = await connect(1 + (i % 3), `Meter-${i}`, { clean: i % 2 === 0 })
    await client.subscribeAsync('meters/#', { qos: 1 })
    if (i === 3) await client.endAsync()
  }
  await connect(1, 'other')
  const first = await get('/mqtt/sessions?page=1&page_size=2&name=meter')
  expect(first).toMatchObject({ filtered_count: 10, total_count: 11, page_count: 5 })
  expect(names(first)).toEqual(['Meter-0', 'Meter-1'])
  expect((await get('/mqtt/sessions?page=2&page_size=2&name=meter')).items).toMatchObject([
    { name: 'Meter-2', connected: true, queue: null },
    { name: 'Meter-3', connected: false },
  ])
  expect(names(await get('/mqtt/sessions?page=1&page_size=2&name=meter&sort_reverse=true'))).toEqual([
    'Meter-9',
    'Meter-8',
  ])
  expect(names(await get('/mqtt/sessions?page=1&name=r-[15]&use_regex=true'))).toEqual(['Meter-1', 'Meter-5'])
  expect((await cluster.ask(2, '/mqtt/sessions?page=6&page_size=2&name=meter')).status).toBe(400)
})

test("a user without the monitoring tag sees no other user's session", async () => {
  await cluster.ask(1, '/users/viewer', 'PUT', { password: 'viewer', tags: 'management' })
  await cluster.ask(1, '/permissions/%2F/viewer', 'PUT', { configure: '.*', write: '.*', read: '.*' })
  await connect(1, 'own', { username: 'viewer', password: 'viewer' })
  await (await connect(1, 'gone')).endAsync()
  const ask = (path: string) => cluster.fetch(2, `/mqtt/sessions${path}`, { user: 'viewer' })
  for (const id of ['Meter-0', 'Meter-3', 'gone']) expect((await ask(`/%2F/${id}`)).status).toBe(404)
  expect((await ask('/%2F/own')).status).toBe(200)
  expect(await (await ask('?page=1&ended=true')).json()).toMatchObject({ items: [{ name: 'own' }], total_count: 1 })
})

test('an administrator reads a retained payload, also one that is too large for JSON', async () => {
  const payload = Buffer.alloc(1_500_000, 'firmware')
  const client = await connect(1, 'publisher')
  await client.publishAsync('a/v1.0', payload, { qos: 1, retain: true })
  const path = '/mqtt/retained/%2F/a%2Fv1.0'
  expect(await get(`${path}?truncate=4`)).toMatchObject({ name: 'a/v1.0', payload: 'firm', payload_bytes: 1_500_000 })
  expect(Buffer.from(await (await cluster.fetch(3, `${path}?raw`)).arrayBuffer()).equals(payload)).toBe(true)
  expect((await cluster.ask(2, '/mqtt/retained/%2F/a%2F%2B')).status).toBe(400)
  expect((await cluster.ask(2, '/mqtt/retained/%2F/b')).status).toBe(404)
})

test('a retained message with a topic of several kilobytes can be read and deleted', async () => {
  const topic = `long/${'t'.repeat(8_000)}`
  await (await connect(1, 'publisher')).publishAsync(topic, 'value', { qos: 1, retain: true })
  const path = `/mqtt/retained/%2F/${encodeURIComponent(topic)}`
  expect(await get(path)).toMatchObject({ payload: 'value' })
  expect((await cluster.ask(2, path, 'DELETE')).value).toEqual({ messages: 1 })
})

test('an offline session shows its filters and backlog, and no older disconnect after its node has failed', async () => {
  await (await connect(1, 'publisher')).publishAsync('meters/reset', 'now', { qos: 1 })
  expect(await get('/mqtt/sessions/%2F/Meter-3')).toMatchObject({
    connected: false,
    filters: [{ filter: 'meters/#', qos: 1 }],
    messages_waiting: 1,
    last_disconnect: { reason: 'the client sent DISCONNECT', node: cluster.node(1).name },
  })
  await connect(3, 'Meter-3', { clean: false })
  await cluster.node(3).kill()
  await until('the failure is reported', async () => {
    const { last_disconnect: last } = await get('/mqtt/sessions/%2F/Meter-3')
    expect(last).toMatchObject({ at: null, node: cluster.node(3).name, reason: expect.stringContaining('failed') })
    return true
  })
})
