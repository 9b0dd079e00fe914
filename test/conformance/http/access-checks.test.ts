// One short test for each place where the HTTP API checks a tag, a permission or the visibility of an object. Each has a
// planted fault. permissions.test.ts covers every route, but takes too long to run once for each fault.

import { type ApiClient, apiClient } from '@warren/testkit/http'
import { StreamClient } from '@warren/testkit/streams'
import { type ChannelModel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const ALL = { configure: '.*', write: '.*', read: '.*' }
/** A name needs C, W or R after its last hyphen for the respective permission. */
const BY_LETTER = { configure: 'C[^-]*$', write: 'W[^-]*$|^amq\\.default$', read: 'R[^-]*$' }
const DURABLE = { durable: true, auto_delete: false, arguments: {} }
const SELECT = { select: 'all' }

let broker: Broker
let admin: ApiClient
let bob: ChannelModel
let guest: ChannelModel
let streamClients: StreamClient[]
let names: Record<string, string>

beforeAll(async () => {
  broker = await startBroker({ http: true, protocols: ['stream'] })
  admin = apiClient(broker)
  const tags = {
    ann: 'management',
    bob: 'management',
    maker: 'policymaker',
    monitor: 'monitoring',
    untagged: '',
    fixed: 'protected',
  }
  for (const [name, tag] of Object.entries(tags)) await admin('PUT', `/users/${name}`, { password: name, tags: tag })
  const queue = (name: string, vhost = 'v') => ({ ...DURABLE, vhost, name })
  const exchange = (name: string, type: string, table = {}) => ({ ...queue(name), type, arguments: table })
  const definitions = await admin('POST', '/definitions', {
    vhosts: [{ name: 'v' }, { name: 'secret' }],
    permissions: [
      { user: 'ann', vhost: 'v', ...BY_LETTER },
      ...['guest', 'bob', 'maker', 'monitor'].map((user) => ({ user, vhost: 'v', ...ALL })),
      { user: 'guest', vhost: 'secret', ...ALL },
    ],
    topic_permissions: [{ user: 'ann', vhost: 'v', exchange: 'topicW', write: '^open$', read: '' }],
    queues: [
      ...['CW', 'CR', 'WR', 'movedR', 'copiedR', 'deadR', 'closed'].map((name) => queue(name)),
      queue('secret-queue', 'secret'),
      queue('empty', 'secret'),
    ],
    exchanges: [
      exchange('xCR', 'direct'),
      exchange('topicW', 'topic'),
      exchange('laterCW', 'x-delayed-message', { 'x-delayed-type': 'direct' }),
      exchange('txC', 'x-transactional', { 'x-transactional-type': 'direct', 'x-check-queue': 'CW' }),
    ],
    bindings: [
      { ...queue(''), source: 'topicW', destination: 'closed', destination_type: 'queue', routing_key: '#' },
      { ...queue(''), source: 'amq.fanout', destination: 'copiedR', destination_type: 'queue', routing_key: '' },
    ],
  })
  expect(definitions.status).toBe(204)
  await admin('PUT', '/stream/super-streams/secret/secret-stream', { partitions: 1 })
  await admin('PUT', '/stream/super-streams/v/sC', { 'binding-keys': 'X' })
  await admin('PUT', '/stream/super-streams/v/s', { 'binding-keys': 'C' })
  bob = await connect(`amqp://bob:bob@127.0.0.1:${broker.port}/v`, {
    clientProperties: { connection_name: 'bobs-app' },
  })
  const channel = await bob.createConfirmChannel()
  await channel.assertQueue('privateR', { exclusive: true })
  await channel.consume('WR', () => {}, { consumerTag: 'bobs-tag' })
  channel.publish('amq.fanout', 'open', Buffer.from('m'), { CC: ['closed'] })
  channel.sendToQueue('deadR', Buffer.from('m'), { headers: { 'x-death': [{ queue: 'closed' }] } })
  for (const name of ['movedR', 'WR']) channel.sendToQueue(name, Buffer.from('m'))
  await channel.waitForConfirms()
  await channel.assertQueue('mqtt-subscription-deviceqos1')
  guest = await connect(`amqp://127.0.0.1:${broker.port}/secret`)
  const member = await guest.createChannel()
  member.sendToQueue('secret-queue', Buffer.from('m'))
  await member.prefetch(1)
  await member.consume('secret-stream-0', () => {}, { arguments: { 'x-stream-group': 'secret-group' } })
  streamClients = []
  for (const [user, vhost] of Object.entries({ bob: 'v', guest: 'secret' })) {
    const client = StreamClient.connect(Number(new URL(broker.urls.stream).port))
    streamClients.push(client)
    await client.logIn({ user, password: user, vhost })
  }
  await admin('POST', '/queues/secret/empty/messages/move', { ...SELECT, to: { nowhere: true } })
  const job = await apiClient(broker, 'bob')('POST', '/queues/v/CW/messages/move', { ...SELECT, to: { nowhere: true } })
  names = { connection: (await admin('GET', '/vhosts/v/connections')).json[0].name, job: job.json.id }
})
afterAll(async () => {
  for (const client of streamClients) client.destroy()
  await Promise.all([bob.close(), guest.close()])
  await broker.stop()
})

function send(user: string, request: string, body?: unknown) {
  const [method = '', path = ''] = request.split(' ')
  return apiClient(broker, user)(
    method,
    path.replace(/\{(\w+)\}/, (_, key) => encodeURIComponent(names[key] ?? '')),
    body,
  )
}

test.each<[user: string, request: string, body?: unknown]>([
  ['untagged', 'GET /queues/missing'],
  ['ann', 'GET /users'],
  ['ann', 'GET /auth/hash_password/secret'], // Unlike an action's route, this one has no second check of the tag.
  ['untagged', 'POST /login', 'username=untagged&password=untagged'],
  ['ann', 'GET /queues/secret'],
  ['ann', 'PUT /queues/v/newWR', {}],
  ['ann', 'POST /queues/v/WR/change', { arguments: { 'x-max-length': 5 } }],
  ['ann', 'POST /queues/v/CW/change', { name: 'newCWR' }],
  ['ann', 'DELETE /queues/v/CW/pauses'],
  ['ann', 'GET /queues/v/CW/messages'],
  ['ann', 'GET /queues/v/CW/messages/1'],
  ['ann', 'POST /queues/v/CW/messages/move', { ...SELECT, to: { nowhere: true } }],
  ['ann', 'POST /queues/v/CR/messages/move', { ...SELECT, to: { exchange: 'xCR' } }],
  ['ann', 'POST /queues/v/CR/messages/move', { ...SELECT, to: { queue: 'closed' } }],
  ['ann', 'POST /queues/v/CW/dropped/restore', {}],
  ['ann', 'POST /queues/v/CR/dropped/restore', {}],
  [
    'ann',
    'POST /exchanges/v/topicW/messages',
    { messages: ['open', 'closed'].map((routing_key) => ({ routing_key, payload: '' })) },
  ],
  ['ann', 'GET /exchanges/v/laterCW/scheduled'],
  ['ann', 'GET /exchanges/v/txC/transactions'],
  ['ann', 'PUT /stream/super-streams/v/newR', { 'binding-keys': 'CW' }],
  ['ann', 'PUT /stream/super-streams/v/newC', { 'binding-keys': 'CW' }],
  ['ann', 'PUT /stream/super-streams/v/newCR', { 'binding-keys': 'C' }],
  ['ann', 'PUT /stream/super-streams/v/newCR', { 'binding-keys': 'W' }],
  ['ann', 'DELETE /stream/super-streams/v/s'],
  ['ann', 'DELETE /stream/super-streams/v/sC'],
  ['ann', 'DELETE /stream-groups/v/sC/group'],
  ['ann', 'GET /connections/{connection}'],
  ['monitor', 'DELETE /connections/{connection}'],
  ['monitor', 'DELETE /connections/username/bob'],
  ['monitor', 'DELETE /jobs/{job}'],
  ['ann', 'POST /permission-check', { user: 'bob', vhost: 'v', action: 'read', object: 'q' }],
])('%s is not authorized to %s %j', async (user, request, body) => {
  expect((await send(user, request, body)).status).toBe(401)
})

const SHOVEL = { 'src-uri': 'amqp:///v', 'src-queue': 'CW', 'dest-uri': 'amqp:///v', 'dest-queue': 'CR' }

test.each<[user: string, request: string, body: unknown, reason: string]>([
  ['ann', 'GET /queues/v/privateR/messages', undefined, 'RESOURCE_LOCKED'],
  ['guest', 'PUT /users/fixed', { password: 'new', tags: '' }, 'Protected users'],
  ['guest', 'DELETE /users/fixed', undefined, 'Protected users'],
  ['guest', 'DELETE /users/fixed/old-password', undefined, 'Protected users'],
  ['guest', 'POST /definitions', { users: [{ name: 'fixed', password: 'new', tags: '' }] }, 'Protected users'],
  [
    'maker',
    'PUT /parameters/shovel/v/s',
    { value: { ...SHOVEL, 'src-uri': 'amqp:///secret' } },
    'may not connect to vhost',
  ],
  [
    'maker',
    'PUT /parameters/shovel/v/s',
    { value: { ...SHOVEL, 'dest-publish-properties': { user_id: 'bob' } } },
    'impersonator',
  ],
  ['maker', 'PUT /global-parameters/muted_finding.x', { value: true }, 'only an administrator'],
  [
    'maker',
    'PUT /findings/mute',
    { code: 'no_consumers', vhost: 'secret', name: 'secret-queue', muted: true },
    'no queue',
  ],
])('%s is refused to %s %j: %s', async (user, request, body, reason) => {
  const { status, text } = await send(user, request, body)
  expect([status >= 400, text]).toEqual([true, expect.stringContaining(reason)])
})

test('a user without a tag cannot sign in to the console', async () => {
  const body = JSON.stringify({ username: 'untagged', password: 'untagged' })
  const response = await fetch(`${broker.httpUrl}/api/session`, {
    method: 'POST',
    headers: { 'x-warren-console': '1' },
    body,
  })
  expect(await response.text()).toContain('Not management user')
})

test("a user's overview counts only their own connections", async () => {
  expect((await send('ann', 'GET /overview')).json.object_totals.connections).toBe(0)
})

test('only the user who took messages can settle them', async () => {
  await admin('POST', '/exchanges/v/amq.default/messages', { messages: [{ routing_key: 'CR', payload: '' }] })
  names.token = (await send('bob', 'POST /queues/v/CR/messages/take', {})).json.token
  expect((await send('ann', 'DELETE /taken/{token}')).status).toBe(404)
  expect((await send('bob', 'DELETE /taken/{token}')).status).toBeLessThan(300)
})

test('a bulk deletion spares a protected user', async () => {
  await admin('POST', '/users/bulk-delete', { users: ['fixed'] })
  expect((await admin('GET', '/users/fixed')).status).toBe(200)
})

test.each([
  ['/queues', 'secret-queue'],
  ['/exchanges', 'secret-stream'],
  ['/vhosts', 'secret'],
  ['/rights', 'secret'],
  ['/search?q=secret', 'secret-queue'],
  ['/search?q=127.0.0.1', '"connection"'],
  ['/search?q=%40', '"node"'],
  ['/stream/connections', '"bob"'],
  ['/mqtt/sessions', 'device'],
  ['/stream-groups', 'secret-group'],
  ['/search?q=untagged', 'untagged'],
  ['/connections', 'bobs-app'],
  ['/applications', 'bobs-app'],
  ['/consumers', 'bobs-tag'],
  ['/queues/v/WR/holders', 'bobs-tag'],
  ['/queues/v/WR/publishers', '"bob"'],
  ['/attention', 'secret-queue'],
  ['/jobs', '"bob"'],
  ['/overview', '"listeners"'],
])('%s shows %s to an administrator, and not to another user', async (path, text) => {
  await expect.poll(async () => (await admin('GET', path)).text, { timeout: 30_000 }).toContain(text)
  const response = await send('ann', `GET ${path}`)
  expect([response.status, response.text]).toEqual([200, expect.not.stringContaining(text)])
})

test.each(['/consumers', '/jobs', '/stream/connections'])(
  '%s omits a vhost that a monitoring user cannot access',
  async (path) => {
    await expect.poll(async () => (await admin('GET', path)).text, { timeout: 30_000 }).toContain('"secret"')
    const { text } = await send('monitor', `GET ${path}`)
    expect(text).toContain('"v"')
    expect(text).not.toContain('"secret"')
  },
)

test.each(['publish', 'messages'])('POST %s refuses headers that are nested too deeply', async (route) => {
  const nested = (levels: number): unknown[] => (levels === 1 ? [] : [nested(levels - 1)])
  const publish = (levels: number) => {
    const properties = { headers: { deep: nested(levels) } }
    const message = { routing_key: 'nowhere', payload: '', payload_encoding: 'string', properties }
    return admin('POST', `/exchanges/v/xCR/${route}`, route === 'publish' ? message : { messages: [message] })
  }
  expect((await publish(63)).status).toBe(200)
  expect(await publish(64)).toMatchObject({ status: 400, text: expect.stringContaining('64') })
})

test.each([
  ['routing key', 'movedR', { exchange: 'topicW' }],
  ['CC keys', 'copiedR', { exchange: 'topicW' }],
  ['origin', 'deadR', { origin: true }],
])('a move checks the %s of each message', async (_, queue, to) => {
  const { json } = await send('ann', `POST /queues/v/${queue}/messages/move`, { ...SELECT, to })
  names.move = json.id
  await expect
    .poll(async () => (await send('ann', 'GET /jobs/{move}')).json.ended, { timeout: 30_000 })
    .toEqual(expect.any(Number))
  expect((await admin('GET', '/queues/v/closed')).json).toMatchObject({ messages: 0 })
})
