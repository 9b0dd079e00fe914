// The requests of programs that configure or watch RabbitMQ, as their sources send them, and what they read from the answers.

import { type ProcessCluster, until } from '@warren/testkit/nodes'
import { type ChannelModel, connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { mistyped, type TYPED } from './typed-answers.ts'
import { warrenTarget } from './warren-target.ts'

let close: () => ReturnType<ProcessCluster['close']> = async () => {}
let url = ''
let client: ChannelModel
beforeAll(async () => {
  const opened = await warrenTarget()
  close = opened.close
  url = opened.target.url
  client = await connect(`amqp://guest:guest@127.0.0.1:${opened.target.amqpPort}`)
  const channel = await client.createConfirmChannel()
  await channel.assertQueue('work', { durable: true })
  await channel.prefetch(1)
  await channel.consume('work', () => undefined)
  for (let i = 0; i < 4; i += 1) channel.sendToQueue('work', Buffer.from('x'))
  await channel.waitForConfirms()
})
afterAll(async () => {
  await client.close()
  await close()
})

interface Told {
  readonly status: number
  readonly location: string
  readonly value: unknown
}

async function ask(method: string, path: string, body?: unknown): Promise<Told> {
  const response = await fetch(`${url}/api/${path}`, {
    method,
    headers: {
      authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}`,
      ...(method === 'GET' ? {} : { 'content-type': 'application/json' }),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  const location = response.headers.get('location') ?? ''
  return { status: response.status, location, value: text === '' ? undefined : JSON.parse(text) }
}

/** What a GET gives, with the types that the kind has. */
async function read(kind: keyof typeof TYPED, path: string): Promise<unknown> {
  const { status, value } = await ask('GET', path)
  expect([path, status]).toEqual([path, 200])
  for (const one of Array.isArray(value) ? value : [value]) expect(mistyped(kind, one)).toEqual([])
  return value
}

/** Terraform's provider makes a thing, reads it, changes it, reads it, deletes it, and takes 404 for gone. */
describe("Terraform's provider", () => {
  test.each([
    ['vhost', 'vhosts/tf', { description: 'd', tags: '', tracing: false }],
    ['user', 'users/tf', { name: 'tf', tags: 'management,monitoring', password: 'secret' }],
    ['permission', 'permissions/tf/tf', { configure: '.*', write: '', read: '.*' }],
    ['exchange', 'exchanges/tf/x%2Fy', { type: 'topic', durable: true, arguments: { 'alternate-exchange': 'z' } }],
    ['queue', 'queues/tf/q%20r', { type: '', durable: true, arguments: { 'x-message-ttl': 5000 } }],
    [
      'policy',
      'policies/tf/p',
      { vhost: 'tf', name: 'p', pattern: '^q', 'apply-to': 'queues', priority: 0, definition: { 'max-length': 10 } },
    ],
    [
      'policy',
      'operator-policies/tf/o',
      { vhost: 'tf', name: 'o', pattern: '^q', 'apply-to': 'queues', priority: 1, definition: { 'max-length': 10 } },
    ],
  ] as const)('makes and reads a %s at %s', async (kind, path, settings) => {
    expect((await ask('PUT', path, settings)).status).toBe(201)
    // Tags are sent as one text and read as a list.
    const { type, password, tags, ...kept } = { type: '', password: '', tags: '', ...settings }
    expect(await read(kind, path)).toMatchObject(kept)
    expect((await ask('PUT', path, settings)).status).toBe(204)
  })

  test('changes the description of a vhost, and whether it is traced', async () => {
    const changed = { description: 'other', tracing: true }
    expect((await ask('PUT', 'vhosts/tf', { ...changed, tags: '' })).status).toBe(204)
    expect(await read('vhost', 'vhosts/tf')).toMatchObject(changed)
    expect((await ask('PUT', 'vhosts/tf', { ...changed, tags: '', tracing: false })).status).toBe(204)
    expect(await read('vhost', 'vhosts/tf')).toMatchObject({ description: 'other', tracing: false })
  })

  test('limits a vhost, one by one', async () => {
    const limits = { 'max-connections': 5, 'max-queues': 7 }
    expect((await ask('GET', 'vhost-limits/tf')).value).toEqual([])
    for (const name of Object.keys(limits)) expect((await ask('DELETE', `vhost-limits/tf/${name}`)).status).toBe(204)
    for (const [name, value] of Object.entries(limits))
      expect((await ask('PUT', `vhost-limits/tf/${name}`, { value })).status).toBe(204)
    expect((await ask('GET', 'vhost-limits/tf')).value).toEqual([{ vhost: 'tf', value: limits }])
  })

  test('limits a user, and reads the limit by its name', async () => {
    expect((await ask('PUT', 'user-limits/tf/max-channels', { value: 9 })).status).toBe(204)
    expect((await ask('GET', 'user-limits/tf')).value).toEqual([{ user: 'tf', value: { 'max-channels': 9 } }])
    expect((await ask('DELETE', 'user-limits/tf/max-channels')).status).toBe(204)
    expect((await ask('GET', 'user-limits/tf')).value).toEqual([])
  })

  test('gives a vhost a type for its queues, and keeps it when it changes something else', async () => {
    const settings = { description: 'd', tags: '', default_queue_type: 'quorum', tracing: false }
    expect((await ask('PUT', 'vhosts/tf', settings)).status).toBe(204)
    expect(await read('vhost', 'vhosts/tf')).toMatchObject({ default_queue_type: 'quorum' })
    expect((await ask('PUT', 'vhosts/tf', { ...settings, default_queue_type: 'undefined' })).status).toBe(204)
    expect(await read('vhost', 'vhosts/tf')).toMatchObject({ default_queue_type: 'quorum' })
    expect((await ask('PUT', 'vhosts/tf', { ...settings, default_queue_type: 'classic' })).status).toBe(204)
    expect(await read('vhost', 'vhosts/tf')).toMatchObject({ default_queue_type: 'classic' })
  })

  test('binds exchanges with arguments, and finds the binding between the two', async () => {
    const binding = { source: 'amq.headers', destination: 'x/y', destination_type: 'exchange', routing_key: '' }
    const path = 'bindings/tf/e/amq.headers/e/x%2Fy'
    const made = await ask('POST', path, {
      ...binding,
      vhost: 'tf',
      arguments: { 'x-match': 'any', kind: 'pdf', n: 1 },
    })
    expect(made.status).toBe(201)
    const propertiesKey = decodeURIComponent(made.location.split('/').at(-1) ?? '')
    expect(await read('binding', path)).toMatchObject([
      { ...binding, arguments: { 'x-match': 'any', kind: 'pdf', n: 1 }, properties_key: propertiesKey },
    ])
    expect((await ask('DELETE', `${path}/${encodeURIComponent(propertiesKey)}`)).status).toBe(204)
    expect(await read('binding', path)).toEqual([])
  })

  test('sets topic permissions, which it reads as a list', async () => {
    const settings = { exchange: 'amq.topic', write: 'a', read: 'b' }
    expect((await ask('PUT', 'topic-permissions/tf/tf', settings)).status).toBe(201)
    expect(await read('topicPermission', 'topic-permissions/tf/tf')).toEqual([{ user: 'tf', vhost: 'tf', ...settings }])
    expect((await ask('DELETE', 'topic-permissions/tf/tf')).status).toBe(204)
    expect((await ask('GET', 'topic-permissions/tf/tf')).status).toBe(404)
  })

  test.each(['a.*', 'a b', '#', 'x/y%z', ''])(
    'finds a binding with the key %j by the end of its location',
    async (key) => {
      const binding = { source: 'amq.topic', destination: 'q r', destination_type: 'queue', routing_key: key }
      const path = 'bindings/tf/e/amq.topic/q/q%20r'
      const made = await ask('POST', path, { ...binding, vhost: 'tf', arguments: {} })
      expect(made.status).toBe(201)
      const propertiesKey = decodeURIComponent(made.location.split('/').at(-1) ?? '')
      const all = await read('binding', path)
      expect(all).toContainEqual({ ...binding, vhost: 'tf', arguments: {}, properties_key: propertiesKey })
      expect((await ask('DELETE', `${path}/${encodeURIComponent(propertiesKey)}`)).status).toBe(204)
      expect((await ask('DELETE', `${path}/${encodeURIComponent(propertiesKey)}`)).status).toBe(404)
    },
  )

  test('deletes what it has made, and takes 404 for gone', async () => {
    const paths = ['operator-policies/tf/o', 'policies/tf/p', 'queues/tf/q%20r?', 'exchanges/tf/x%2Fy']
    for (const path of [...paths, 'permissions/tf/tf', 'users/tf', 'vhosts/tf']) {
      expect([path, (await ask('DELETE', path)).status]).toEqual([path, 204])
      expect([path, (await ask('GET', path)).status]).toEqual([path, 404])
      expect([path, (await ask('DELETE', path)).status]).toEqual([path, 404])
    }
  })
})

test('answers have the types on which Go clients insist: Terraform, the topology operator, exporters', async () => {
  const overview = (await read('overview', 'overview')) as Readonly<Record<string, readonly unknown[]>>
  for (const one of overview['listeners'] ?? []) expect(mistyped('listener', one)).toEqual([])
  for (const one of overview['contexts'] ?? []) expect(mistyped('context', one)).toEqual([])
  await read('node', 'nodes')
  await read('queue', 'queues')
  const queue = (await read('queue', 'queues/%2F/work')) as { readonly consumer_details: readonly unknown[] }
  expect(queue.consumer_details).toHaveLength(1)
  for (const one of queue.consumer_details) expect(mistyped('consumer', one)).toEqual([])
  await read('exchange', 'exchanges')
  await read('exchange', 'exchanges/%2F/amq.topic')
  await read('binding', 'bindings/')
  await read('connection', 'connections')
  await read('channel', 'channels')
  const consumers = (await read('consumer', 'consumers')) as readonly { readonly channel_details: unknown }[]
  for (const one of consumers) expect(mistyped('channelDetails', one.channel_details)).toEqual([])
  await read('vhost', 'vhosts')
  await read('user', 'users/')
  await read('permission', 'permissions/')
  await read('flag', 'feature-flags')
})

describe("KEDA's scaler", () => {
  const depth = { messages: 4, messages_ready: 3, messages_unacknowledged: 1 }
  const rates = { publish_details: { rate: expect.any(Number) }, deliver_get_details: { rate: expect.any(Number) } }

  test('reads the depth of one queue, and its rates', async () => {
    expect(await read('queue', 'queues/%2F/work')).toMatchObject({ ...depth, message_stats: rates })
  })

  test('reads that of all queues whose name matches', async () => {
    const query = 'page=1&use_regex=true&pagination=false&name=%5Ewor&page_size=100'
    for (const path of [`queues/%2F?${query}`, `queues?${query}`]) {
      const page = (await read('page', path)) as { readonly items: readonly unknown[] }
      expect(page).toMatchObject({ page_count: 1, items: [{ name: 'work', ...depth, message_stats: rates }] })
    }
  })
})

test('NServiceBus finds a version and the rules of a queue, and sets a policy for it', async () => {
  const { rabbitmq_version: version } = (await read('overview', 'overview')) as { readonly rabbitmq_version: string }
  const [major = 0, minor = 0] = version.split('.').map(Number)
  expect(major * 100 + minor).toBeGreaterThanOrEqual(310)
  expect(await read('queue', 'queues/%2F/work')).toMatchObject({ type: 'classic', effective_policy_definition: {} })
  const policy = { 'apply-to': 'queues', definition: { 'delivery-limit': 5 }, name: 'n', pattern: '^n$', priority: 0 }
  expect((await ask('PUT', 'policies/%2F/nsb.n.delivery-limit', policy)).status).toBe(201)
})

test('Spring finds the node of a queue, and its cleaner deletes queues and exchanges by name', async () => {
  expect(await read('queue', 'queues/%2F/work')).toMatchObject({ node: expect.stringContaining('@') })
  for (const path of ['queues/%2F/scst.group', 'exchanges/%2F/scst']) {
    expect((await ask('PUT', path, { durable: true })).status).toBe(201)
  }
  expect(await read('exchange', 'exchanges/%2F')).toContainEqual(expect.objectContaining({ name: 'scst' }))
  expect((await ask('DELETE', 'queues/%2F/scst.group')).status).toBe(204)
  expect((await ask('DELETE', 'exchanges/%2F/scst')).status).toBe(204)
})

test('shovels are made, watched, restarted and deleted as with the plugin', async () => {
  const path = 'parameters/shovel/%2F/mine'
  const value = { 'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': ['amqp://'], 'dest-queue': 'b' }
  const parameter = { component: 'shovel', vhost: '/', name: 'mine', value }
  const refused = await ask('PUT', path, { ...parameter, value: { ...value, 'src-uri': 'amqp:///none', wrong: 1 } })
  expect([refused.status, refused.value]).toEqual([
    400,
    {
      error: 'bad_request',
      reason:
        'Validation failed\n\nUnrecognised terms [{&lt;&lt;"wrong"&gt;&gt;,1}] in mine\nuser "guest" may not connect to vhost "none"\n',
    },
  ])
  expect([(await ask('PUT', path, parameter)).status, (await ask('PUT', path, parameter)).status]).toEqual([201, 204])
  expect((await ask('GET', path)).value).toEqual(parameter)
  const running = async () => {
    const [shovel] = (await ask('GET', 'shovels/%2F')).value as readonly Record<string, unknown>[]
    return shovel?.['state'] === 'running' ? shovel : undefined
  }
  await until('it runs', async () => (await running()) !== undefined)
  const ends = { src_uri: 'amqp://', src_queue: 'a', dest_uri: 'amqp://', dest_queue: 'b', src_protocol: 'amqp091' }
  expect(await running()).toMatchObject({ name: 'mine', vhost: '/', type: 'dynamic', ...ends })
  expect((await ask('GET', 'shovels/vhost/%2F/mine')).value).toMatchObject({ name: 'mine' })
  expect((await ask('DELETE', 'shovels/vhost/%2F/mine/restart')).status).toBe(204)
  expect((await ask('DELETE', 'shovels/vhost/%2F/none/restart')).status).toBe(404)
  expect((await ask('DELETE', 'shovels/vhost/%2F/mine')).status).toBe(204)
  expect([(await ask('GET', path)).status, (await ask('GET', 'shovels')).value]).toEqual([404, []])
})

test('monitors find what they look for', async () => {
  // Telegraf, the exporter of kbudde, Datadog, Zabbix, Uptime Kuma, the cluster operator.
  for (const path of ['federation-links', 'shovels', 'parameters/shovel', 'parameters/federation-upstream'])
    expect([path, (await ask('GET', path)).value]).toEqual([path, []])
  const healthy = ['aliveness-test/%2F', 'health/checks/alarms', 'health/checks/local-alarms', 'healthchecks/node']
  for (const path of healthy) expect((await ask('GET', path)).value).toEqual({ status: 'ok' })
  const [node] = (await read('node', 'nodes')) as readonly { readonly name: string }[]
  const memory = await ask('GET', `nodes/${node?.name}/memory`)
  expect(memory.value).toMatchObject({ memory: { total: expect.anything() } })
  const connections = 'connections?columns=vhost,user,state,node'
  await until('the connection is listed', async () => ((await ask('GET', connections)).value as unknown[]).length > 0)
  expect((await ask('GET', connections)).value).toEqual([
    { vhost: '/', user: 'guest', state: 'running', node: node?.name },
  ])
})

test('a number in a header keeps its digits, on the way in and on the way out', async () => {
  const digits = '9007199254740993'
  const send = async (path: string, body: string): Promise<string> => {
    const authorization = `Basic ${Buffer.from('guest:guest').toString('base64')}`
    return (await fetch(`${url}/api/${path}`, { method: 'POST', headers: { authorization }, body })).text()
  }
  await ask('PUT', 'queues/%2F/exact', { durable: true })
  const properties = `{"headers":{"id":${digits},"half":0.5}}`
  const message = `"routing_key":"exact","properties":${properties},"payload":"x","payload_encoding":"string"`
  expect(await send('exchanges/%2F/amq.default/publish', `{${message}}`)).toBe('{"routed":true}')
  const got = await send('queues/%2F/exact/get', '{"count":1,"ackmode":"ack_requeue_false","encoding":"auto"}')
  expect(got).toContain(`"id":${digits}`)
})
