/** The limits and defaults of the configuration, through AMQP and the HTTP API of brokers in this process. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { problems } from '../../../config/test-support/config-fixture.ts'
import { type Broker, type BrokerNode, startBroker } from '../index.ts'

async function start(settings: Readonly<Record<string, string | number | boolean>>, nodes = 1): Promise<Broker> {
  const broker = await startBroker({ settings, nodes, http: true })
  onTestFinished(() => broker.stop())
  return broker
}

async function api({ httpUrl }: BrokerNode, method: string, path: string, body?: object, login = 'guest:guest') {
  const response = await fetch(`${httpUrl}/api/${path}`, {
    method,
    headers: { authorization: `Basic ${btoa(login)}`, 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  return { status: response.status, body: text === '' ? undefined : JSON.parse(text) }
}

function refusal(reason: string) {
  return { status: 400, body: expect.objectContaining({ reason: expect.stringContaining(reason) }) }
}

test('cluster_queue_limit holds for concurrent declares, on another node, and for HTTP and import', async () => {
  const broker = await start({ cluster_queue_limit: 3 }, 2)
  const [, other = broker] = broker.nodes
  const connection = await connect(broker.url)
  const channels = await Promise.all(Array.from({ length: 10 }, () => connection.createChannel()))
  const outcomes = await Promise.allSettled(
    channels.map((channel, at) => channel.on('error', () => undefined).assertQueue(`q${at}`)),
  )
  await connection.close()
  const declared = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value.queue] : []))
  expect(declared).toHaveLength(3)
  expect(String(outcomes.find((outcome) => outcome.status === 'rejected')?.reason)).toMatch(
    /406.*queue limit in cluster \(3\) is reached/,
  )
  const full = refusal('queue limit in cluster (3) is reached')
  expect(await api(other, 'PUT', 'queues/%2F/more', { durable: true })).toEqual(full)
  expect(await api(other, 'POST', 'definitions', { queues: [{ vhost: '/', name: 'more', durable: true }] })).toEqual(
    full,
  )
  expect((await api(other, 'PUT', `queues/%2F/${declared[0]}`, { durable: true })).status).toBe(204)
  await api(other, 'DELETE', `queues/%2F/${declared[0]}`)
  expect((await api(other, 'PUT', 'queues/%2F/more', { durable: true })).status).toBe(201)
})

test('simultaneous requests to three nodes do not exceed a limit', async () => {
  const limits = { cluster_queue_limit: 1, cluster_exchange_limit: 8, vhost_max: 2 }
  const { nodes } = await start({ ...limits, 'runtime_parameters.limits.federation-upstream': 1 }, 3)
  for (const [path, body, reason] of [
    ['queues/%2F', { durable: true }, 'queue limit in cluster (1)'],
    ['exchanges/%2F', { type: 'direct' }, 'exchange limit of 8'],
    ['parameters/federation-upstream/%2F', { value: { uri: 'amqp://' } }, 'is limited to 1'],
    ['vhosts', {}, 'vhost limit of 2'],
  ] as const) {
    const responses = await Promise.all(nodes.map((node, at) => api(node, 'PUT', `${path}/n${at}`, body)))
    expect(responses.filter(({ status }) => status !== 201)).toEqual([refusal(reason), refusal(reason)])
  }
})

test('internal queues count towards no limit, and no limit refuses them', async () => {
  const broker = await start({ cluster_queue_limit: 2 })
  await api(broker, 'PUT', 'vhost-limits/%2F/max-queues', { value: 2 })
  const put = async (path: string, body: object) => (await api(broker, 'PUT', path, body)).status
  const delayed = { type: 'x-delayed-message', durable: true, arguments: { 'x-delayed-type': 'direct' } }
  expect(await put('exchanges/%2F/delayed', delayed)).toBe(201)
  expect(await put('queues/%2F/stream', { durable: true, arguments: { 'x-queue-type': 'stream' } })).toBe(201)
  expect(await put('queues/%2F/q', { durable: true })).toBe(201)
  const connection = await connect(broker.url)
  onTestFinished(() => connection.close())
  await commitTo(await connection.createChannel(), 'stream')
  expect((await api(broker, 'GET', 'queues/%2F')).body).toHaveLength(4)
  await api(broker, 'DELETE', 'queues/%2F/q')
  expect([await put('queues/%2F/r', { durable: true }), await put('queues/%2F/s', { durable: true })]).toEqual([
    201, 400,
  ])
})

/** A commit of several messages to a stream is staged in an internal queue. amqplib has no methods for transactions. */
async function commitTo(channel, stream: string): Promise<void> {
  const [select, commit] = [(90 << 16) + 10, (90 << 16) + 20]
  await channel.rpc(select, {}, select + 1)
  for (const body of ['a', 'b']) channel.sendToQueue(stream, Buffer.from(body))
  await channel.rpc(commit, {}, commit + 1)
}

test('the limits on exchanges, virtual hosts and parameters, and disabled types', async () => {
  const broker = await start({
    cluster_exchange_limit: 8,
    vhost_max: 1,
    'runtime_parameters.limits.federation-upstream': 1,
    'queue_types.quorum.enabled': false,
    'deprecated_features.permit.transient_nonexcl_queues': false,
    'exchange_types.local_random.enabled': false,
  })
  const put = (path: string, body: object) => api(broker, 'PUT', path, body)
  expect(await put('exchanges/%2F/a', { type: 'x-local-random' })).toEqual(refusal('x-local-random is not enabled'))
  expect((await put('exchanges/%2F/a', { type: 'direct' })).status).toBe(201)
  expect(await put('exchanges/%2F/b', { type: 'direct' })).toEqual(refusal('exchange limit of 8 is reached'))
  expect(await api(broker, 'POST', 'definitions', { vhosts: [{ name: 'more' }] })).toEqual(
    refusal('vhost limit of 1 is reached'),
  )
  const upstream = (name: string, expires: number) =>
    put(`parameters/federation-upstream/%2F/${name}`, { value: { uri: 'amqp://', expires } })
  expect([(await upstream('a', 1000)).status, (await upstream('a', 2000)).status]).toEqual([201, 204])
  expect(await upstream('b', 1000)).toEqual(refusal('component federation-upstream is limited to 1'))
  expect(await put('queues/%2F/q', { durable: true, arguments: { 'x-queue-type': 'quorum' } })).toEqual(
    refusal('queue type quorum is not enabled'),
  )
  expect(await put('queues/%2F/q', { durable: false })).toEqual(refusal('transient_nonexcl_queues'))
  expect((await put('queues/%2F/q', { durable: true })).status).toBe(201)
  const change = (body: object) => api(broker, 'POST', 'queues/%2F/q/change', body)
  expect(await change({ type: 'quorum' })).toEqual(refusal('queue type quorum is not enabled'))
  expect((await change({ name: 'renamed' })).status).toBeLessThan(300)
})

test('deprecated features that are not permitted are denied', async () => {
  const denied = ['classic_queue_mirroring', 'global_qos', 'queue_master_locator', 'ram_node_type']
  const broker = await start(Object.fromEntries(denied.map((name) => [`deprecated_features.permit.${name}`, false])))
  const put = (path: string, body: object) => api(broker, 'PUT', path, body)
  const policy = (definition: object) => put('policies/%2F/p', { pattern: '', definition })
  expect(await policy({ 'ha-mode': 'all' })).toEqual(refusal('classic_queue_mirroring'))
  expect(await policy({ 'queue-master-locator': 'random' })).toEqual(refusal('queue_master_locator'))
  expect((await policy({ 'queue-leader-locator': 'balanced' })).status).toBe(201)
  expect(await put('queues/%2F/q', { arguments: { 'x-queue-master-locator': 'random' } })).toEqual(
    refusal('queue_master_locator'),
  )
  await put('queues/%2F/changed', { durable: true })
  expect(
    await api(broker, 'POST', 'queues/%2F/changed/change', { arguments: { 'x-queue-master-locator': 'random' } }),
  ).toEqual(refusal('queue_master_locator'))
  const { body: features } = await api(broker, 'GET', 'deprecated-features')
  expect(features.filter(({ state }) => state === 'denied').map(({ name }) => name)).toEqual(denied)

  // A quorum queue refuses a consumer on a channel with a global prefetch limit.
  const connection = await connect(broker.url)
  const channel = await connection.createChannel()
  await channel.assertQueue('q', { arguments: { 'x-queue-type': 'quorum' } })
  await channel.prefetch(3, true)
  await channel.consume('q', () => {})
  expect((await api(broker, 'GET', 'consumers')).body).toMatchObject([{ prefetch_count: 3 }])
  await connection.close()
})

test('a node starts with definitions whose denied features are already in use', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'warren-denied-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const policy = { vhost: '/', name: 'p', pattern: '^q', 'apply-to': 'queues' }
  const definition = { 'ha-mode': 'all', 'queue-master-locator': 'random' }
  const definitions = {
    users: [{ name: 'guest', password: 'guest', tags: 'administrator' }],
    vhosts: [{ name: '/' }],
    permissions: [{ user: 'guest', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
    policies: [{ ...policy, definition }],
    queues: [{ vhost: '/', name: 'q', durable: true, arguments: { 'x-queue-master-locator': 'random' } }],
  }
  const settings = { load_definitions: join(directory, 'definitions.json') }
  writeFileSync(settings.load_definitions, JSON.stringify(definitions))
  await (await startBroker({ directory, settings })).stop()
  const denied = {
    'deprecated_features.permit.classic_queue_mirroring': false,
    'deprecated_features.permit.queue_master_locator': false,
  }
  const broker = await startBroker({ directory, settings: { ...settings, ...denied }, http: true })
  onTestFinished(() => broker.stop())
  expect((await api(broker, 'GET', 'policies/%2F/p')).body).toMatchObject({ definition })
  expect((await api(broker, 'POST', 'queues/%2F/q/change', { name: 'renamed' })).status).toBeLessThan(300)
  expect(await api(broker, 'PUT', 'policies/%2F/p', { ...policy, pattern: '', definition })).toEqual(
    refusal('classic_queue_mirroring'),
  )
})

test('a new virtual host gets the default limits, operator policies and users, from every entry point', async () => {
  const broker = await start({
    'default_limits.vhosts.2.max_queues': 9,
    'default_limits.vhosts.1.pattern': '^tenant',
    'default_limits.vhosts.1.max_connections': 5,
    'default_policies.operator.short.vhost_pattern': '^tenant',
    'default_policies.operator.short.message_ttl': '1m',
    'default_policies.operator.short.max_length_bytes': '1KB',
    'default_users.monitor.vhost_pattern': '^tenant',
    'default_users.monitor.password': 's3cret',
    'default_users.monitor.tags': 'monitoring, policymaker',
    'default_users.monitor.write': '^$',
  })
  const get = async (path: string, login?: string) => (await api(broker, 'GET', path, undefined, login)).body
  expect((await api(broker, 'PUT', 'vhosts/tenant-a', {})).status).toBe(201)
  await api(broker, 'PUT', 'users/monitor', { password: 'changed', tags: 'monitoring' })
  expect((await api(broker, 'POST', 'definitions', { vhosts: [{ name: 'tenant-b' }] })).status).toBe(204)
  for (const vhost of ['tenant-a', 'tenant-b']) {
    expect(await get(`vhost-limits/${vhost}`)).toEqual([{ vhost, value: { 'max-connections': 5 } }])
    expect(await get(`operator-policies/${vhost}`)).toMatchObject([
      { name: 'short', pattern: '.*', definition: { 'message-ttl': 60_000, 'max-length-bytes': 1024 } },
    ])
    expect(await get(`permissions/${vhost}/monitor`)).toMatchObject({ configure: '.*', write: '^$' })
  }
  expect(await get('whoami', 'monitor:changed')).toMatchObject({ name: 'monitor', tags: ['monitoring'] })
  expect(await get('vhost-limits/%2F')).toEqual([{ vhost: '/', value: { 'max-queues': 9 } }])
  expect(await get('operator-policies/%2F')).toEqual([])
  await api(broker, 'DELETE', 'operator-policies/tenant-b/short')
  await api(broker, 'POST', 'definitions', { vhosts: [{ name: 'tenant-b' }] })
  expect(await get('operator-policies/tenant-b')).toEqual([])
})

test.each([
  ['default_limits.vhosts.1.max_queue = 1', 'unknown option'],
  ['default_limits.vhosts.1.pattern = (', 'missing closing )'],
  [
    'default_policies.operator.a.max_length = 1\ndefault_policies.operator.a.apply_to = nothing',
    'default_policies.operator.a: ',
  ],
  [
    'default_users.a.password = abc\ncredential_validator.validation_backend = rabbit_credential_validator_min_password_length',
    'default_users.a: minimum required password length is 5',
  ],
  [
    'credential_validator.validation_backend = rabbit_credential_validator_password_regexp',
    'needs credential_validator.regexp',
  ],
  ['management.hsts.policy = max-age=1€', 'only printable ASCII'],
  ['management.headers.frame_option = DENY', 'unknown header'],
  ['credential_validator.validation_backend = my_validator', 'unknown value'],
])('%j refuses the start', (lines, reason) => {
  expect(problems(lines)).toEqual([expect.stringContaining(reason)])
})

test('the configured security headers are on every response, and add to the policy of a page', async () => {
  const { httpUrl } = await start({
    'management.csp.policy': 'default-src https:',
    'management.hsts.policy': 'max-age=60; includeSubDomains',
    'management.headers.frame_options': 'DENY',
  })
  const headersOf = async (path: string) =>
    Object.fromEntries((await fetch(`${httpUrl}${path}`, { method: 'HEAD' })).headers)
  const common = { 'strict-transport-security': 'max-age=60; includeSubDomains', 'x-frame-options': 'DENY' }
  for (const path of ['/api/auth', '/api/overview', '/missing'])
    expect(await headersOf(path)).toMatchObject({ ...common, 'content-security-policy': 'default-src https:' })
  expect(await headersOf('/first-administrator')).toMatchObject({
    ...common,
    'content-security-policy': expect.stringMatching(/^default-src 'none'; .*, default-src https:$/),
  })
})

test('require_auth_for_api_reference shows the list of routes only after a login', async () => {
  const url = `${(await start({ 'management.require_auth_for_api_reference': true })).httpUrl}/api/index.html`
  expect((await fetch(url)).status).toBe(401)
  const response = await fetch(url, { headers: { authorization: `Basic ${btoa('guest:guest')}` } })
  expect(await response.text()).toContain('/api/queues')
  expect((await fetch(new URL('openapi.json', url))).status).toBe(401)
})

test('consumer_max_per_channel closes the connection at one consumer more', async () => {
  const connection = await connect((await start({ consumer_max_per_channel: 1 })).url)
  const closed = new Promise((resolve) => connection.on('error', resolve))
  const channel = await connection.createChannel()
  const { queue } = await channel.assertQueue('orders')
  await channel.consume(queue, () => undefined)
  await expect(channel.consume(queue, () => undefined)).rejects.toThrow()
  expect(String(await closed)).toMatch(/530.*reached maximum \(1\) of consumers per channel/)
})

test.each([
  [false, 1],
  [true, 3],
])('default_consumer_prefetch limits deliveries (global: %s)', async (isGlobal, ready) => {
  const broker = await start({ 'default_consumer_prefetch.count': 2, 'default_consumer_prefetch.global': isGlobal })
  const connection = await connect(broker.url)
  const channel = await connection.createConfirmChannel()
  const { queue } = await channel.assertQueue('orders')
  for (let count = 0; count < 5; count += 1) channel.sendToQueue(queue, Buffer.from('x'))
  await channel.waitForConfirms()
  for (let count = 0; count < 2; count += 1) await channel.consume(queue, () => undefined)
  await expect.poll(async () => (await channel.checkQueue(queue)).messageCount).toBe(ready)
  await connection.close()
})

test('credential_validator refuses a weak password from the HTTP API and from an import', async () => {
  const broker = await start({
    'credential_validator.validation_backend': 'rabbit_credential_validator_password_regexp',
    'credential_validator.regexp': '^(guest|.{12,})$',
  })
  const weak = refusal('does not match the validator regular expression')
  expect(await api(broker, 'PUT', 'users/app', { password: 'short', tags: '' })).toEqual(weak)
  expect(await api(broker, 'PUT', 'users/guest', { password: 'short', tags: 'administrator' })).toEqual(weak)
  expect(await api(broker, 'POST', 'definitions', { users: [{ name: 'app', password: 'short', tags: [] }] })).toEqual(
    weak,
  )
  expect((await api(broker, 'PUT', 'users/app', { password: 'twelve or more', tags: '' })).status).toBe(201)
})

test('guest does not survive a failed first import, and unchanged definitions are not imported again', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'warren-definitions-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'definitions.json')
  const settings = { load_definitions: file, 'definitions.skip_if_unchanged': true }
  const users = ['admin', 'former'].map((name) => ({ name, password: name, tags: ['administrator'] }))
  const urlUser = { name: 'warren-embedded' } // Without guest, an embedded broker adds a user for its URL.
  const usersAfterStart = async (): Promise<unknown> => {
    const broker = await startBroker({ settings, directory: join(directory, 'data'), http: true })
    const { body } = await api(broker, 'GET', 'users?columns=name', undefined, 'admin:admin')
    await api(broker, 'DELETE', 'users/former', undefined, 'admin:admin')
    await broker.stop()
    return body
  }
  writeFileSync(file, '{"users": [],}')
  await expect(usersAfterStart()).rejects.toThrow('definitions.json')
  writeFileSync(file, JSON.stringify({ users }))
  expect(await usersAfterStart()).toEqual([{ name: 'admin' }, { name: 'former' }, urlUser])
  expect(await usersAfterStart()).toEqual([{ name: 'admin' }, urlUser])
  writeFileSync(file, JSON.stringify({ users, queues: [] }))
  expect(await usersAfterStart()).toEqual([{ name: 'admin' }, { name: 'former' }, urlUser])
})
