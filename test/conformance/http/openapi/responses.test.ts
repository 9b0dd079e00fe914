// The real responses of every operation, in a cluster that has one of everything, against the OpenAPI document.
import { once } from 'node:events'
import { type ApiClient, apiClient, ROWS } from '@warren/testkit/http'
import { freePort, LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { TestIdentityProvider } from '@warren/testkit/services'
import { StreamClient, u8 } from '@warren/testkit/streams'
import amqp from 'amqplib'
import mqtt from 'mqtt'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { OpenApiDocument, Operation } from '../../../../packages/management/src/openapi/document.ts'
import type { Broker } from '../../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../../packages/server/src/embedded/start-broker.ts'
import { jsonSchemaOf, operationsOf, problemsOf } from './response-schemas.ts'

/** These lists stay empty here: by design, or because they need a damaged disk. */
const MAY_BE_EMPTY = /\/(?:extensions|source|damaged-messages.*)$/
const SAMPLES = ['lengths', 'msg_rates', 'data_rates', 'node_stats'].map((kind) => `${kind}_age=60&${kind}_incr=5`)

let broker: Broker
let other: Broker
let api: ApiClient
let document: OpenApiDocument
let operations: ReadonlyMap<string, Operation>
let names: Record<string, string>
const cleanups: (() => unknown)[] = []
/** The operations that have responded with status 200 and something to validate. */
const validated = new Set<string>()

const get = async (path: string) => (await api('GET', path)).json

async function must(method: string, path: string, body?: unknown) {
  const { status, text, json } = await api(method, path, body)
  expect(status, `${method} ${path}: ${text}`).toBeLessThan(300)
  return json
}

function validate(route: string, status: number, json: unknown): void {
  expect.soft(problemsOf(document, operations.get(route), status, json), `${route} ${status}`).toEqual([])
  const isEmpty = Array.isArray(json) && json.length === 0 && !MAY_BE_EMPTY.test(route)
  if (status === 200 && !isEmpty) validated.add(route)
}

/** `given` has the path parameters that differ from the usual ones, and may have a `query`. */
async function check(route: string, given: Record<string, string> = {}, body?: unknown) {
  const [method, pattern] = route.split(' ')
  const path = pattern.replace(/\{(\w+)\}/g, (_, key) => encodeURIComponent(given[key] ?? names[key] ?? 'none'))
  const { status, json } = await api(method, `${path}?${given['query'] ?? ''}`, body)
  validate(route, status, json)
  return json
}

async function declareObjects(): Promise<void> {
  const inVhost = { vhost: '/', durable: true, auto_delete: false, arguments: {} }
  const queue = (name: string, table = {}) => ({ ...inVhost, name, arguments: table })
  const exchange = (name: string, type: string, table = {}) => ({ ...inVhost, name, type, arguments: table })
  const parameter = (component: string, name: string, value: object) => ({ vhost: '/', component, name, value })
  const policy = (name: string, definition: object) => ({ vhost: '/', name, pattern: `^${name}$`, definition })
  const shovel = { 'src-uri': 'amqp://', 'src-queue': 'shovelled', 'dest-uri': other.url, 'dest-queue': 'there' }
  await must('POST', '/definitions', {
    users: [{ name: 'idle', password_hash: '', tags: [], limits: { 'max-connections': 1 } }],
    topic_permissions: [{ user: 'guest', vhost: '/', exchange: 'amq.topic', write: '.*', read: '.*' }],
    global_parameters: [{ name: 'console_colour', value: 'red' }],
    parameters: [
      parameter('shovel', 'shovel', shovel),
      parameter('federation-upstream', 'up', { uri: other.url }),
      parameter('federation-upstream', 'refused', { uri: other.url.replace('guest:guest', 'guest:wrong') }),
      parameter('vhost-limits', 'limits', { 'max-queues': 1000 }),
      parameter('operator_policy', 'q', { pattern: '^q$', definition: { 'max-length': 1000 } }),
    ],
    policies: [policy('q', { 'ha-mode': 'all' }), policy('federated', { 'federation-upstream-set': 'all' })],
    queues: [
      ...['q', 'shovelled', 'federated', 'changed'].map((name) => queue(name)),
      queue('quorum', { 'x-queue-type': 'quorum', 'x-dead-letter-exchange': 'x', 'x-message-deduplication': true }),
      queue('ordered', { 'x-single-active-consumer': true }),
      queue('dropping', { 'x-max-length': 1, 'x-retain-dropped': 60_000 }),
    ],
    exchanges: [
      ...['x', 'federated'].map((name) => exchange(name, 'direct')),
      exchange('delayed', 'x-delayed-message', { 'x-delayed-type': 'direct' }),
      exchange('transactional', 'x-transactional', { 'x-transactional-type': 'direct', 'x-check-queue': 'q' }),
    ],
    bindings: [
      { ...inVhost, source: 'x', destination: 'q', destination_type: 'queue', routing_key: 'key' },
      { ...inVhost, source: 'amq.direct', destination: 'x', destination_type: 'exchange', routing_key: 'key' },
    ],
  })
  await must('PUT', '/user-limits/guest/max-channels', { value: 1000 })
  await must('PUT', '/stream/super-streams/%2F/super', { partitions: 1 })
}

async function connectClients(): Promise<void> {
  const connection = await amqp.connect(broker.url, { clientProperties: { connection_name: 'app' } })
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('exclusive', { exclusive: true })
  await channel.prefetch(1)
  await channel.consume('q', () => {})
  await channel.consume('super-0', () => {}, { arguments: { 'x-stream-group': 'group' } })
  channel.publish('delayed', '', Buffer.from('m'), { headers: { 'x-delay': 600_000 } })
  channel.publish('transactional', '', Buffer.from('m'), { headers: { 'x-transaction-id': 'id' } })
  channel.sendToQueue('absent', Buffer.from('m'), { messageId: 'lost' })
  for (const queue of ['dropping', 'quorum', 'super-0', 'q'])
    for (let i = 0; i < 9; i += 1) channel.sendToQueue(queue, Buffer.from('m'), { headers: { i }, persistent: true })
  await channel.waitForConfirms()

  const device = await mqtt.connectAsync(broker.urls.mqtt, { clientId: 'device', clean: false, reconnectPeriod: 0 })
  await device.publishAsync('topic', 'value', { qos: 1, retain: true })
  await device.subscribeAsync('topic', { qos: 1 })

  const stream = StreamClient.connect(Number(new URL(broker.urls.stream).port))
  await stream.logIn()
  await stream.request('declarePublisher', u8(0), 'publisher', 'super-0')
  await stream.subscribe(0, 'super-0', 'first')

  const options = { host: '127.0.0.1', port: broker.port, username: 'guest', password: 'guest', reconnect: false }
  const links = rhea.create_container().connect(options)
  const opened = [once(links.open_sender('/queues/q'), 'sendable')]
  await Promise.all([...opened, once(links.open_receiver('/queues/changed'), 'receiver_open')])
  links.on('disconnected', () => {})
  cleanups.push(
    () => connection.close(),
    () => device.end(true),
    () => stream.destroy(),
    () => links.close(),
  )
}

beforeAll(async () => {
  const provider = await TestIdentityProvider.open({ clientId: 'console', clientSecret: 'secret' })
  const settings = {
    'auth_backends.1': 'internal',
    'auth_backends.2': 'oauth2',
    'auth_oauth2.resource_server_id': 'rabbitmq',
    'auth_oauth2.issuer': provider.address,
    'management.oauth_enabled': true,
    'management.oauth_client_id': 'console',
    'management.oauth_client_secret': 'secret',
  }
  cleanups.push(() => provider.close())
  provider.scope = 'rabbitmq.tag:administrator'
  other = await startBroker({ http: true })
  broker = await startBroker({ http: true, nodes: 3, protocols: ['mqtt', 'stream'], settings })
  api = apiClient(broker)
  document = await get('/openapi.json')
  operations = operationsOf(document)
  await declareObjects()
  await connectClients()
  await until('a link has failed', async () => (await get('/federation-links/state/down')).length > 0)
  await until('the shovel runs', async () => (await get('/shovels'))[0]?.state === 'running')
  names = { vhost: '/', name: 'q', user: 'guest', node: (await get('/overview')).node, component: 'shovel' }
  Object.assign(names, { source: 'x', kind: 'q', destination: 'q', props: 'key', queue: 'super-0', group: 'group' })
  Object.assign(names, { port: `${broker.port}`, protocol: 'amqp', within: '1', unit: 'days' })
})
afterAll(async () => {
  for (const cleanup of cleanups) await cleanup()
  await Promise.all([broker.stop(), other.stop()])
})

test('no response has an empty schema, or an object or a list without a description of its contents', () => {
  const visit = (schema, path: string): void => {
    const { properties = {}, items, additionalProperties, anyOf = [], prefixItems = [] } = schema
    const parts = [...Object.values(properties), ...anyOf, ...prefixItems, items, additionalProperties].filter(Boolean)
    const isLeaf = schema.$ref !== undefined || schema.maxItems === 0 || !/object|array|undefined/.test(schema.type)
    expect.soft(isLeaf || parts.length > 0, `${path} needs a type in openapi/responses.ts`).toBe(true)
    for (const part of parts) visit(part, path)
  }
  for (const [name, schema] of Object.entries(document.components.schemas)) visit(schema, name)
  for (const [route, operation] of operations) {
    expect(operation.responses[200] === undefined || 'content' in operation.responses[200], route).toBe(true)
    for (const status of Object.keys(operation.responses)) {
      const schema = jsonSchemaOf(document, operation, Number(status))
      if (schema !== undefined) visit(schema, route)
    }
  }
})

test('the validation refuses a missing, a mistyped and an undocumented field', () => {
  const problems = (json: unknown) => problemsOf(document, operations.get('GET /whoami'), 200, json).length
  const queue = { name: 'q', vhost: '/', consumer_details: [{ consumer_tag: '', more: 1 }] }
  expect(problemsOf(document, operations.get('GET /queues'), 200, [queue]).join()).toContain('more')
  const bodies = [{ name: 'a', tags: [] }, { name: 'a' }, { name: 1, tags: [] }, { name: 'a', tags: [], more: 1 }]
  expect(bodies.map(problems)).toEqual([0, 1, 1, 1])
})

test('operations that change something respond as documented', async () => {
  const queue = 'POST /queues/{vhost}/{name}'
  const exchange = 'POST /exchanges/{vhost}/{name}'
  const message = { routing_key: 'key', payload: 'm', payload_encoding: 'string', properties: {} }
  for (const action of ['publish', 'route']) await check(`${exchange}/${action}`, { name: 'x' }, message)
  await check(`${exchange}/messages`, { name: 'x' }, { messages: [message] })
  await check(`${queue}/get`, {}, { ackmode: 'ack_requeue_true', count: 1, encoding: 'auto' })
  const { token } = await check(`${queue}/messages/take`, {}, { count: 2 })
  await check('POST /taken/{token}', { token }, { requeue: [1] })
  await check('DELETE /taken/{token}', { token })
  await check('DELETE /queues/{vhost}/{name}/retry-delays')
  for (const dry_run of [true, false]) {
    const job = { select: { first: 1 }, dry_run }
    await check(`${queue}/change`, { name: 'changed' }, { name: 'renamed', dry_run })
    await check(`${queue}/dropped/restore`, { name: 'dropping' }, job)
    await check(`${exchange}/scheduled/cancel`, { name: 'delayed' }, { select: { indexes: [999] }, dry_run })
    await check(`${queue}/messages/move`, {}, { ...job, to: { queue: 'quorum' } })
  }
  for (const action of ['spread', 'join'])
    await check(`${queue}/${action}`, { name: 'ordered' }, action === 'spread' ? { by: 'routing-key' } : {})
  await check(`${queue}/truncate`, { name: 'super-0' }, { offset: 0 })
  await check('POST /stream-groups/{vhost}/{name}/{group}/rewind', { name: 'super-0' }, { to: 'first' })
  await check('DELETE /mqtt/retained/{vhost}/{name}')
  await check('POST /policy-preview/{vhost}', {}, { name: 'new', pattern: '.', definition: { 'max-length': 1 } })
  await check('POST /permission-check', {}, { vhost: '/', action: 'write', object: 'amq.topic', routing_key: 'a' })
  await check('POST /permission-preview', {}, { vhost: '/', configure: '.*' })
  const queues = ['q', 'new'].map((name) => ({ name, vhost: '/', durable: false, auto_delete: false, arguments: {} }))
  for (const route of ['', '/{vhost}']) await check(`POST /definitions-compare${route}`, {}, { queues })
})

test('every GET responds as documented for each kind of object, as a page, with samples and without statistics', async () => {
  await must('POST', '/queues/%2F/q/pause')
  const clients = [...(await get('/connections')), ...(await get('/channels'))].map(({ name }) => name)
  const objects: [RegExp, string[]][] = [
    [/\/(?:connections|channels)\//, clients],
    [/\/exchanges\//, ['x', 'delayed', 'transactional']],
    [/\/(?:shovels|parameters)\//, ['shovel', 'limits', 'q']],
    [/\/mqtt\//, ['device', 'topic']],
    [/\/global-parameters\//, ['console_colour']],
    [/\/vhosts\/\{name/, ['/']],
    [/./, ['q', 'quorum', 'exclusive', 'super-0', 'super', 'renamed']],
  ]
  const index = String((await get('/queues/%2F/q/messages')).items[0].index)
  for (const [route, { parameters }] of operations) {
    if (!route.startsWith('GET') || route.includes('/migration')) continue
    const known = JSON.stringify(parameters)
    const queries = ['', ...(known.includes('/disable_stats"') ? ['disable_stats=true'] : [])]
    if (known.includes('/page"')) queries.push('page=1')
    if (known.includes('/lengths_age"')) queries.push(SAMPLES.join('&'))
    if (known.includes('"memory"')) queries.push('memory=true')
    if (known.includes('"q"')) queries.push('q=q')
    if (known.includes('"message_id"')) queries.push('header=i', 'message_id=lost')
    const id = route.includes('/jobs') ? (await get('/jobs'))[0].id : 'id'
    for (const name of route.includes('{name}') ? objects.find(([paths]) => paths.test(route))[1] : [''])
      for (const query of queries) await check(route, { name, query, index, id })
  }
})

test('signing in and out responds as documented', async () => {
  const send = async (route: string, body?: string, cookie = '') => {
    const [method, path] = route.split(' ')
    const response = await fetch(`${broker.httpUrl}/api${path}`, {
      method,
      body,
      headers: { 'x-warren-console': '1', cookie },
    })
    const json = await response.json()
    validate(route, response.status, json)
    return { json, cookie: cookieOf(response) }
  }
  const cookieOf = ({ headers }: Response): string => headers.getSetCookie()[0]?.split(';')[0] ?? ''
  const page = JSON.stringify({ page: `${broker.httpUrl}/` })
  await send('POST /login', 'username=guest&password=guest')
  await send('POST /session', JSON.stringify({ username: 'guest', password: 'guest' }))
  const begun = await send('POST /session/provider', page)
  const callback = (await fetch(begun.json.address, { redirect: 'manual' })).headers.get('location')
  const cookie = cookieOf(await fetch(callback, { redirect: 'manual', headers: { cookie: begun.cookie } }))
  await send('GET /session', undefined, cookie)
  await send('DELETE /session', page, cookie)
})

test('a migration responds as documented', async () => {
  const source = await startBroker({ http: true })
  cleanups.push(() => source.stop())
  await apiClient(source)('PUT', '/queues/%2F/migrated', { durable: true })
  const body = { address: source.httpUrl.replace('//', '//guest:guest@') }
  for (const route of ['POST /migration/plan', 'POST /migration/rehearsal', 'PUT /migration'])
    await check(route, {}, body)
  for (const route of ['GET /migration', 'POST /migration/handover', 'GET /migration/verification']) await check(route)
  await check('DELETE /migration', { query: 'force=true' })
})

test('alarms and failed health checks respond as documented', async () => {
  const starved = await startBroker({ http: true, settings: { 'vm_memory_high_watermark.absolute': 1 } })
  cleanups.push(() => starved.stop())
  const ask = apiClient(starved)
  await until('the alarm is raised', async () => (await ask('GET', '/health/checks/alarms')).status === 503)
  for (const path of ['/alarms', '/findings', '/health/checks/alarms']) {
    const { status, json } = await ask('GET', path)
    validate(`GET ${path}`, status, json)
  }
})

/** Restarts the node with an HTTP port. Its `check` takes routes without parameters. */
async function withHttp(original: LocalNode) {
  await original.kill()
  const port = await freePort()
  const flags = [...(original.options.flags ?? []), '--http-port', String(port)]
  const node = new LocalNode({ ...original.options, flags })
  cleanups.push(() => node.kill())
  node.start()
  await node.ready()

  const ask = apiClient({ httpUrl: `http://127.0.0.1:${port}` })
  const checkRoute = async (route: string, body?: unknown) => {
    const [method, path] = route.split(' ')
    const response = await ask(method, path, body)
    validate(route, response.status, response.json)
    return response
  }
  return { node, ask, check: checkRoute }
}

test('a standby site responds as documented, before and after its promotion', async () => {
  const cluster = await startCluster(2, { joined: false, siteOf: (number) => (number === 1 ? 'east' : 'west') })
  cleanups.push(() => cluster.close())
  const [east, west] = await Promise.all(cluster.nodes.map(withHttp))
  await east.ask('PUT', '/queues/%2F/orders', { durable: true })
  await west.node.mustCtl('stop_app')
  await west.node.mustCtl('join_cluster', `${east.node.name}:${east.node.options.clusterPort}`)
  await west.node.mustCtl('start_app')

  await until('the copy is complete', async () => (await west.check('GET /health/checks/standby-lag')).status === 200)
  await east.check('GET /standby')
  for (const route of ['POST /standby/switchover', 'POST /standby/rebalance'])
    await east.check(route, { dry_run: true })
  await east.check('PUT /standby/vhosts', { all: true })

  await west.node.kill()
  const message = { routing_key: 'orders', payload: 'm', payload_encoding: 'string', properties: { delivery_mode: 2 } }
  await east.ask('POST', '/exchanges/%2F/amq.default/publish', message)
  await east.node.kill()
  west.node.start()
  await west.node.ready()
  await west.check('POST /standby/promotion', { dry_run: true })
  await west.node.mustCtl('promote_standby', '--force')

  east.node.start()
  await until(
    'the message is kept',
    async () => (await west.check('GET /kept-messages')).json[0]?.state === 'kept',
    60_000,
  )
  for (const action of ['republish', 'discard'])
    await west.check(`POST /kept-messages/${action}`, { all: true, dry_run: true })
})

test('the other operations respond as documented to the request in their row of permissions', async () => {
  for (const { route, body } of ROWS) {
    const key = route.replace(/:(\w+)/g, '{$1}')
    const operation = operations.get(key)
    if (operation === undefined || validated.has(key) || jsonSchemaOf(document, operation, 200) === undefined) continue
    await check(key, {}, body)
  }
})

test('the tests above have validated a successful response of every operation that has one', () => {
  const routes = [...operations].filter(([, operation]) => jsonSchemaOf(document, operation, 200) !== undefined)
  expect(routes.map(([route]) => route).filter((route) => !validated.has(route))).toEqual([])
})
