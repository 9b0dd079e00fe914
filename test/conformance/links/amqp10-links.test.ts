// Shovels with the protocol amqp10, and migrations of AMQP 1.0 messages. A second Warren stands in for RabbitMQ.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Broker, startBroker } from '@warren/server'
import { type Facts, take, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { connectAsync } from 'mqtt'
import rhea from 'rhea'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'

const NATIVE = {
  durable: true,
  subject: 'created',
  group_sequence: 3,
  creation_time: new Date(1_700_000_000_123),
  application_properties: { kind: 'order' },
}
const NESTED = { limits: [1, 2], by: { name: 'me' } }

const directory = mkdtempSync(join(tmpdir(), 'warren-amqp10-links-'))
const startWarren = () => startBroker({ http: true, protocols: ['mqtt'], directory })

let old: Broker
let warren: Broker
beforeAll(async () => {
  old = await startBroker({ http: true })
  warren = await startWarren()
})
afterEach(async () => {
  await ask('DELETE', '/migration?force=true')
  await ask('DELETE', '/parameters/shovel/%2F/s')
  for (const broker of [old, warren])
    for (const { name } of (await ask('GET', '/queues', undefined, broker)).value as unknown as readonly Facts[])
      await ask('DELETE', `/queues/%2F/${name}`, undefined, broker)
})
afterAll(async () => {
  await warren.stop()
  await old.stop()
  rmSync(directory, { recursive: true })
})

async function ask(method: string, path: string, body?: unknown, broker = warren, login = 'guest:guest') {
  const response = await fetch(`${broker.httpUrl}/api${path}`, {
    method,
    headers: { authorization: `Basic ${btoa(login)}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  return { status: response.status, value: JSON.parse((await response.text()) || '{}') as Facts }
}

function connect({ port }: Broker): rhea.Connection {
  const options = { host: '127.0.0.1', port, username: 'guest', password: 'guest', reconnect: false }
  const connection = rhea.create_container().connect(options)
  onTestFinished(() => void connection.close())
  return connection.on('disconnected', () => undefined)
}

async function send(connection: rhea.Connection, address: string, message: rhea.Message): Promise<void> {
  const sender = connection.open_sender(address)
  await once(sender, 'sendable')
  sender.send(message)
  await once(sender, 'accepted')
  sender.close()
}

async function receive(broker: Broker, queue: string, count: number): Promise<readonly rhea.Message[]> {
  const messages: rhea.Message[] = []
  const receiver = connect(broker).open_receiver(`/queues/${queue}`)
  receiver.on('message', ({ message }) => messages.push(message))
  await until(`${count} messages have arrived`, () => messages.length >= count)
  receiver.close()
  await once(receiver, 'receiver_close')
  return messages
}

async function declare(queue: string, type = 'classic'): Promise<void> {
  for (const broker of [old, warren])
    await withChannel(broker, (channel) => channel.assertQueue(queue, { arguments: { 'x-queue-type': type } }))
}

function setShovel(value: object, login?: string) {
  return ask('PUT', '/parameters/shovel/%2F/s', { value: { 'reconnect-delay': 0.05, ...value } }, warren, login)
}

function migrate(body: object = {}) {
  return ask('PUT', '/migration', { address: String(old.httpUrl), ...body })
}

const from10 = (uri: string, address: string) => ({ 'src-protocol': 'amqp10', 'src-uri': uri, 'src-address': address })
const to10 = (uri: string, address: string) => ({ 'dest-protocol': 'amqp10', 'dest-uri': uri, 'dest-address': address })

test('a shovel keeps a message of several frames, sets the configured fields, and reports its addresses', async () => {
  await declare('q')
  const body = 'x'.repeat(400_000)
  await send(connect(old), '/queues/q', { ...NATIVE, body })
  await setShovel({
    ...from10(old.url, '/queues/q'),
    ...to10('amqp://', '/queues/q'),
    'dest-properties': { reply_to_group_id: 'g' },
    'dest-application-properties': { hops: 1 },
    'dest-add-forward-headers': true,
  })
  expect((await receive(warren, 'q', 1))[0]).toMatchObject({
    ...NATIVE,
    body,
    reply_to_group_id: 'g',
    application_properties: { kind: 'order', hops: 1 },
    message_annotations: { 'x-opt-shovel-name': 's' },
  })
  const status = {
    src_protocol: 'amqp10',
    src_address: '/queues/q',
    dest_protocol: 'amqp10',
    dest_address: '/queues/q',
  }
  expect((await ask('GET', '/shovels/vhost/%2F/s')).value).toMatchObject(status)
})

test.each(['on-confirm', 'on-publish', 'no-ack'])('more messages than the credit move in order: %s', async (mode) => {
  for (const queue of ['a', 'b', 'c']) await declare(queue)
  const bodies = Array.from({ length: 600 }, (_, number) => String(number))
  await withChannel(warren, async (channel) => {
    for (const body of bodies) channel.sendToQueue('a', Buffer.from(body), { headers: NESTED })
    await channel.waitForConfirms()
    await setShovel({
      'src-uri': 'amqp://',
      'src-queue': 'a',
      ...to10(old.url, '/queues/b'),
      'ack-mode': mode,
      'src-prefetch-count': 50,
    })
    await until(
      'all have left',
      async () => (await ask('GET', '/queues/%2F/b', undefined, old)).value['messages'] === 600,
    )
    await setShovel({
      ...from10(old.url, '/queues/b'),
      'dest-uri': 'amqp://',
      'dest-queue': 'c',
      'ack-mode': mode,
      'src-prefetch-count': 50,
    })
    for (const body of bodies) {
      const { content, properties } = await take(channel, 'c')
      expect([String(content), properties.headers]).toEqual([body, NESTED])
    }
  })
})

test('a rejected message stays at the source until the destination accepts it', async () => {
  await declare('q', 'quorum')
  await ask('PUT', '/policies/%2F/full', {
    pattern: '^q$',
    definition: { 'max-length': 1, overflow: 'reject-publish' },
  })
  onTestFinished(async () => void (await ask('DELETE', '/policies/%2F/full')))
  const client = connect(old)
  for (const body of ['1', '2', '3', '4']) await send(client, '/queues/q', { ...NATIVE, body })
  await setShovel({ ...from10(old.url, '/queues/q'), ...to10('amqp://', '/queues/q'), 'src-delete-after': 4 })
  await until('the queue is full', async () => Number((await ask('GET', '/queues/%2F/q')).value['messages']) > 0)
  expect((await receive(warren, 'q', 4)).map(({ body }) => body).sort()).toEqual(['1', '2', '3', '4'])
  await until('the shovel has finished', async () => (await ask('GET', '/parameters/shovel/%2F/s')).status === 404)
})

test('a refused address or login is the reason of the failure', async () => {
  await declare('q')
  const failsWith = (pattern: RegExp) =>
    until(`${pattern}`, async () => pattern.test(String((await ask('GET', '/shovels/vhost/%2F/s')).value['reason'])))
  await setShovel({ ...from10(old.url, '/queues/absent'), ...to10('amqp://', '/queues/q') })
  await failsWith(/^source: amqp:not-found/)
  await setShovel({
    ...from10('amqp://', '/queues/q'),
    ...to10(`amqp://guest:wrong@127.0.0.1:${old.port}`, '/queues/q'),
  })
  await failsWith(/^destination: login refused/)
})

test("a policymaker can use neither another vhost nor another user's id", async () => {
  await ask('PUT', '/vhosts/private')
  await ask('PUT', '/users/team', { password: 'p', tags: 'policymaker' })
  await ask('PUT', '/permissions/%2F/team', { configure: '.*', write: '.*', read: '.*' })
  const ends = { ...from10('amqp://', '/queues/a'), ...to10('amqp://', '/queues/b') }
  const refusal = async (more: object) => (await setShovel({ ...ends, ...more }, 'team:p')).value['reason']
  expect(await refusal({ 'src-uri': 'amqp:///private' })).toContain('may not connect to vhost "private"')
  expect(await refusal({ 'src-uri': 'amqp://?hostname=vhost:private' })).toContain('hostname_requires_host')
  expect(await refusal({ 'dest-properties': { user_id: 'guest' } })).toContain('impersonator')
  await ask('DELETE', '/vhosts/private')
})

test.each([
  ['here', 'classic'],
  ['here', 'quorum'],
  ['there', 'quorum'],
])('a migration to %s keeps the order and both protocols in a %s queue', async (goal, type) => {
  const [from, to] = goal === 'here' ? [old, warren] : [warren, old]
  const client = connect(from)
  for (const queue of ['ten', 'nine']) await declare(queue, type)
  await withChannel(from, async (channel) => {
    for (const queue of ['ten', 'nine']) await channel.bindQueue(queue, 'amq.topic', '#')
    for (let round = 0; round < 10; round += 1) {
      channel.publish('amq.topic', `basic.${round}`, Buffer.from('same'), { headers: NESTED })
      await channel.waitForConfirms()
      await send(client, `/exchanges/amq.topic/native.${round}`, { ...NATIVE, body: round })
    }
  })
  expect((await migrate({ goal })).status).toBe(200)
  const keys = Array.from({ length: 10 }, (_, round) => [`basic.${round}`, `native.${round}`]).flat()
  const messages = await receive(to, 'ten', 20)
  expect(messages.map((message) => message.message_annotations?.['x-routing-key'])).toEqual(keys)
  expect(messages[19]).toMatchObject({ ...NATIVE, body: 9 })
  await withChannel(to, async (channel) => {
    for (const key of keys) {
      const { fields, properties } = await take(channel, 'nine')
      expect(fields.routingKey).toBe(key)
      if (key.startsWith('basic'))
        expect([properties.headers, properties.deliveryMode]).toMatchObject([NESTED, undefined])
    }
  })
  expect((await ask('GET', '/migration/proof')).value).toMatchObject({ missing: [], unknown: [] })
})

test('verify and finish report messages that left the source without being moved, also after a restart', async () => {
  await declare('q')
  await ask('PUT', '/policies/%2F/full', {
    pattern: '^q$',
    definition: { 'max-length': 0, overflow: 'reject-publish' },
  })
  await withChannel(old, async (channel) => {
    for (let left = 1_010; left > 0; left -= 1) channel.sendToQueue('q', Buffer.from('m'))
    await channel.waitForConfirms()
    await migrate({ amqp10: 'never' })
    await until('the shovel consumes', async () => (await channel.checkQueue('q')).messageCount === 10)
    await channel.purgeQueue('q')
  })
  await ask('DELETE', '/policies/%2F/full')
  const proof = async () => (await ask('GET', '/migration/proof')).value
  await until('the loss is reported', async () =>
    String((await proof())['missing']).includes('10 messages left the queue'),
  )
  expect((await proof())['totals']).toMatchObject({ missing: 10, carried_here: 1_000 })
  await warren.stop()
  warren = await startWarren()
  expect((await proof())['totals']).toMatchObject({ missing: 10 })
  expect((await ask('DELETE', '/migration')).status).toBe(409)
})

test('the way back stays open after devices have resumed or created sessions on Warren', async () => {
  const resumed = 'mqtt-subscription-meterqos1'
  await withChannel(old, async (channel) => {
    await channel.assertQueue(resumed, { expires: 86_400_000 })
    await channel.bindQueue(resumed, 'amq.topic', 'fw.v1.2.#')
  })
  await migrate()
  for (const clientId of ['meter', 'new']) {
    const device = await connectAsync(warren.urls.mqtt, { clientId, clean: false, reconnectPeriod: 0 })
    await device.subscribeAsync('fw/v1.2/#', { qos: 1 })
    await device.endAsync()
  }
  for (const goal of ['here', 'there', 'here'])
    expect((await migrate({ goal })).value['plan']).toMatchObject({ obstacles: [] })
  const bindings = (await ask('GET', '/exchanges/%2F/amq.topic/bindings/source', undefined, old)).value
  expect(bindings).toMatchObject([{ routing_key: 'fw.v1.2.#' }, { routing_key: 'fw.v1.2.#' }])
  const created = (await ask('GET', '/queues/%2F/mqtt-subscription-newqos1', undefined, old)).value
  expect([created['type'], Object.keys(created['arguments'] as object)]).toEqual(['classic', ['x-expires']])
})
