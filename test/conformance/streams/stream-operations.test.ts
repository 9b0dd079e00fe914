// Streams in the HTTP API and the metrics.
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { dataMessage, StreamClient, sized, subBatch, u8, u64 } from '@warren/testkit/streams'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ProcessCluster
let broker: { httpUrl: string; metricsUrl: string }
let api: ApiClient
let client: StreamClient
const get = async (path: string) => (await api('GET', path)).json

/** The stream `log` has the messages m0 to m9 in three chunks, and the consumer `c` has processed the first four. */
beforeAll(async () => {
  const [http, metrics] = [String(await freePort()), String(await freePort())]
  const flags = [
    '--http-host',
    '127.0.0.1',
    '--http-port',
    http,
    '--metrics-host',
    '127.0.0.1',
    '--metrics-port',
    metrics,
  ]
  cluster = await startCluster(1, { joined: false, flags, protocols: ['stream'] })
  broker = { httpUrl: `http://127.0.0.1:${http}`, metricsUrl: `http://127.0.0.1:${metrics}` }
  api = apiClient(broker)
  client = StreamClient.connect(cluster.node(1).port('stream'))
  await client.logIn()
  await client.request('create', 'log', {})
  await client.request('declarePublisher', u8(3), 'p', 'log')
  const messages = Array.from({ length: 10 }, (_, i) => dataMessage(`m${i}`))
  await client.publish(3, [...messages.slice(0, 4).map(sized).entries()])
  await client.publish(3, [[4, subBatch(messages.slice(4, 8), 'gzip')]])
  await client.publish(3, [
    [5, sized(messages[8])],
    [2n ** 64n - 1n, sized(messages[9])],
  ])
  client.send('storeOffset', 'c', 'log', u64(3))
  await client.request('queryOffset', 'c', 'log')
  await client.subscribe(5, 'log', 'first', 1, { identifier: 'slow' })
  await client.messages(5, 4)
})
afterAll(async () => {
  client?.destroy()
  await cluster?.close()
})

test('a stream is shown like a queue, with its replicas and offsets', async () => {
  const queue = await get('/queues/%2F/log')
  expect(queue).toMatchObject({ type: 'stream', messages: 10, messages_ram: 0, segments: 1, committed_offset: 9 })
  expect([queue.members.length, queue.consumer_details[0].consumer_tag]).toEqual([1, 'stream.subid-5'])
  const status = await get('/queues/%2F/log/stream')
  expect(status).toMatchObject({ first_offset: 0, replicas: [{ role: 'leader', offset: 9, in_sync: true }] })
  expect((await api('GET', '/stream/%2F/log/tracking')).text).toBe(
    '{"offsets":{"c":3},"writers":{"p":18446744073709551615}}',
  )
})

test('connections, publishers and consumers are listed, but not for another user', async () => {
  const [connection] = await get('/stream/connections')
  const path = `/stream/connections/%2F/${encodeURIComponent(connection.name)}`
  const owner = { queue: { name: 'log', vhost: '/' }, connection_details: { name: connection.name, user: 'guest' } }
  expect(await get(path)).toMatchObject({ protocol: 'stream', user_provided_name: 'test' })
  expect(await get(`${path}/publishers`)).toMatchObject([{ publisher_id: 3, reference: 'p', confirmed: 7, ...owner }])
  expect(await get('/stream/consumers/%2F')).toMatchObject([
    { subscription_id: 5, consumed: 4, offset_lag: 6, credits: 0, properties: { identifier: 'slow' }, ...owner },
  ])
  await api('PUT', '/queues/%2F/other', { durable: true, arguments: { 'x-queue-type': 'stream' } })
  expect(await get('/stream/publishers/%2F/other')).toEqual([])
  await api('DELETE', '/queues/%2F/other')
  await api('PUT', '/users/other', { password: 'other', tags: 'management' })
  await api('PUT', '/permissions/%2F/other', { configure: '.*', write: '.*', read: '.*' })
  const other = apiClient(broker, 'other')
  expect([(await other('GET', '/stream/consumers')).json, (await other('DELETE', path)).status]).toEqual([[], 404])
})

test('messages are browsed by offset and time in both directions, also inside a sub-batch', async () => {
  /** Follows the pages to the end, three messages at a time. */
  const all = async (query: string, from = '') => {
    const { items, next } = await get(`/queues/%2F/log/messages?count=3&${query}&from=${from}`)
    expect(items.length).toBeLessThanOrEqual(3)
    const found = items.map(({ index, payload }) => (payload === `m${index}` ? index : '?')).join('')
    return next === null ? found : found + (await all(query, next))
  }
  expect([await all('order=asc', '3'), await all('order=desc'), await all('order=desc', '5')]).toEqual([
    '3456789',
    '9876543210',
    '543210',
  ])
  expect([await all('order=asc&contains=m6'), await all('order=desc&contains=m2')]).toEqual(['6', '2'])
  expect([await all('order=asc', '2000-01-01T00:00Z'), await all('order=asc', '2999-01-01T00:00Z')]).toEqual([
    '0123456789',
    '',
  ])
  expect((await api('GET', '/queues/%2F/log/messages/6?raw')).text).toBe('m6')
  expect((await api('GET', '/queues/%2F/log/messages/10')).status).toBe(404)
})

test('the metrics have the size, the lag and the errors', async () => {
  await client.request('delete', 'nonesuch')
  const scrape = async (path: string) => (await fetch(new URL(path, broker.metricsUrl))).text()
  const lines = (await scrape('/metrics/per-object')).split('\n')
  expect(lines).toEqual(
    expect.arrayContaining([
      'rabbitmq_stream_segments{vhost="/",queue="log"} 1',
      'rabbitmq_stream_consumer_max_offset_lag{vhost="/",queue="log"} 6',
      'rabbitmq_stream_group_lag_messages{vhost="/",queue="log",group="c"} 6',
      'rabbitmq_global_stream_error_stream_does_not_exist_total{protocol="stream"} 1',
      'rabbitmq_global_messages_confirmed_total{protocol="stream"} 7',
      'rabbitmq_global_messages_delivered_total{protocol="stream",queue_type="rabbit_stream_queue"} 4',
    ]),
  )
  expect(await scrape('/metrics')).toContain('\nrabbitmq_stream_group_lag_messages 6\n')
  expect(await scrape('/metrics/detailed?family=stream_metrics')).not.toContain('lag')
})

test('truncating shows in the lag, and a group can be rewound and deleted', async () => {
  for (const body of [{}, { time: 'yesterday' }, { offset: 1, time: '2020-01-01' }])
    expect((await api('POST', '/queues/%2F/log/truncate', body)).status).toBe(400)
  expect((await api('POST', '/queues/%2F/log/truncate', { offset: 8 })).json).toEqual({ messages: 8, first_offset: 8 })
  expect(await get('/stream-groups/%2F/log')).toMatchObject([{ group: 'c', offset: 3, lag: 2, missed: 4 }])
  await api('POST', '/stream-groups/%2F/log/c/rewind', { to: 9 })
  expect(await client.request('queryOffset', 'c', 'log')).toMatchObject({ offset: 8 })
  expect((await api('DELETE', '/stream-groups/%2F/log/c')).status).toBe(204)
  expect(await get('/stream-groups')).toEqual([])
})

test('a super stream is created, grown and deleted', async () => {
  const path = '/stream/super-streams/%2F/orders'
  const statuses = [(await api('PUT', path, {})).status, (await api('PUT', path, { partitions: '2' })).status]
  statuses.push((await api('PUT', path, { partitions: 2 })).status)
  statuses.push((await api('POST', `${path}/partitions`, { partitions: 4 })).status)
  expect(statuses).toEqual([400, 204, 400, 204])
  const partitions = ['orders-0', 'orders-1', 'orders-2', 'orders-3']
  expect(await client.request('partitions', 'orders')).toMatchObject({ streams: partitions })
  expect(await get('/stream/super-streams')).toEqual([{ vhost: '/', name: 'orders', partitions }])
  expect((await get(path)).partitions[3]).toMatchObject({ name: 'orders-3', binding_key: '3', type: 'stream' })
  await api('DELETE', path)
  expect((await api('GET', path)).status).toBe(404)
})

test('neither creating nor growing a super stream takes an existing stream', async () => {
  const path = '/stream/super-streams/%2F/logs'
  await client.request('create', 'logs-3', {})
  const statuses = [
    (await api('PUT', path, { partitions: 4 })).status,
    (await api('PUT', path, { partitions: 2 })).status,
  ]
  statuses.push((await api('POST', `${path}/partitions`, { partitions: 4 })).status)
  statuses.push((await api('GET', '/queues/%2F/logs-2')).status)
  await api('DELETE', path)
  statuses.push((await api('GET', '/queues/%2F/logs-3')).status)
  expect(statuses).toEqual([400, 204, 400, 404, 200])
})

test('an operator closes a stream connection', async () => {
  const [{ name }] = await get('/stream/connections')
  expect((await api('DELETE', `/stream/connections/%2F/${encodeURIComponent(name)}`)).status).toBe(204)
  await client.closed()
  await until('its consumer is gone', async () => (await get('/consumers')).length === 0)
})
