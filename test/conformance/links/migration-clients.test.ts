// What clients and other users notice of a migration. A second Warren stands in for RabbitMQ.

import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type Facts, take, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import type { ConfirmChannel } from 'amqplib'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const PASSWORD = 'the-password'
const ALL = { configure: '.*', write: '.*', read: '.*' }
const WAIT = { messageTtl: 3_600_000, deadLetterExchange: '' }

let old: Broker
let warren: Broker
let address: string
beforeAll(async () => {
  old = await startBroker({ http: true })
  warren = await startBroker({ http: true })
  address = String(old.httpUrl).replace('//', `//mover:${PASSWORD}@`)
  for (const [user, tags] of [
    ['mover', 'administrator'],
    ['team', 'policymaker'],
  ]) {
    await ask('PUT', `/users/${user}`, { password: user === 'mover' ? PASSWORD : user, tags }, { broker: old })
    await ask('PUT', `/permissions/%2F/${user}`, ALL, { broker: old })
  }
})
afterEach(async () => {
  await ask('DELETE', '/migration?force=true')
  for (const broker of [old, warren]) {
    const queues = (await ask('GET', '/queues', undefined, { broker })).value as unknown as readonly Facts[]
    for (const { name } of queues) await ask('DELETE', `/queues/%2F/${name}`, undefined, { broker })
  }
})
afterAll(async () => {
  await warren.stop()
  await old.stop()
})

async function ask(method: string, path: string, body?: unknown, { broker = warren, login = 'guest:guest' } = {}) {
  const response = await fetch(`${broker.httpUrl}/api${path}`, {
    method,
    headers: { authorization: `Basic ${btoa(login)}` },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  return { status: response.status, text, value: JSON.parse(text || '{}') as Facts }
}

async function send(channel: ConfirmChannel, queue: string, options: object = {}): Promise<void> {
  channel.sendToQueue(queue, Buffer.from(queue), options)
  await channel.waitForConfirms()
}

function shovelsRun(count: number): Promise<void> {
  return until(
    'the shovels run',
    async () => (await ask('GET', '/shovels')).text.split('"state":"running"').length === count + 1,
  )
}

async function warnings(body: object): Promise<Facts> {
  const found = (await ask('POST', '/migration/plan', { address, ...body })).value['warnings'] as readonly Facts[]
  return Object.fromEntries(found.map(({ name, means }) => [name, means]))
}

test('plan names each queue whose clients will notice, and a missing impersonator tag', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('plain')
    await channel.assertQueue('exclusive')
    await channel.consume('exclusive', () => undefined, { exclusive: true })
    await channel.assertQueue('single', { arguments: { 'x-single-active-consumer': true } })
    await channel.assertQueue('polled')
    await send(channel, 'polled')
    await take(channel, 'polled')
    await channel.assertQueue('wait', WAIT)
    await channel.assertQueue('expiring', { deadLetterExchange: '' })
    // With a login in the AMQP address, the migration creates no user of its own.
    expect(await warnings({ amqp: old.url.replace(/\/\/(?:.*@)?/, `//mover:${PASSWORD}@`) })).toEqual({
      'direct reply-to': expect.stringContaining('amq.rabbitmq.reply-to'),
      'temporary queues': expect.stringContaining('only what is published on their own broker'),
      exclusive: expect.stringContaining('exclusive consumer'),
      single: expect.stringContaining('single active consumer'),
      polled: expect.stringContaining('basic.get'),
      wait: expect.stringContaining('stay until they expire'),
      expiring: expect.stringContaining('x-death'),
      mover: expect.stringContaining('set_user_tags mover administrator impersonator'),
    })
  })
})

test('a message keeps its user_id, and an exclusive consumer can use the queue once it is empty', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('orders')
    await send(channel, 'orders', { userId: 'guest' })
    await ask('PUT', '/migration', { address })
    expect((await withChannel(warren, (own) => take(own, 'orders'))).properties.userId).toBe('guest')
    await until(
      'the shovel has released the queue',
      async () => (await channel.checkQueue('orders')).consumerCount === 0,
    )
    await channel.consume('orders', () => undefined, { exclusive: true })
  })
})

test('messages of wait queues and excluded queues stay, block finish, and can be moved later', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('wait', WAIT)
    for (const queue of ['later', 'now']) await channel.assertQueue(queue)
    for (const queue of ['wait', 'later', 'now']) await send(channel, queue)
  })
  expect((await ask('PUT', '/migration', { address, exclude: '^later$' })).value['queues']).toBe(2)
  await shovelsRun(2)
  await withChannel(warren, (channel) => take(channel, 'now'))
  // The exclusion outlasts a repeated start.
  expect((await ask('PUT', '/migration', {})).value['queues']).toBe(2)
  const { status, value } = await ask('DELETE', '/migration')
  expect([status, value['reason']]).toEqual([
    409,
    expect.stringMatching(/1 message still on RabbitMQ, in excluded queues.*: later/),
  ])
  expect(value['reason']).toMatch(/1 message still on RabbitMQ, in wait queues.*: wait/)
  await ask('PUT', '/migration', { include: '^later$', restart_ttl: true })
  await withChannel(warren, async (channel) => {
    for (const queue of ['later', 'wait']) await take(channel, queue)
  })
  expect((await ask('PUT', '/migration', { exclude: '^now$' })).value['queues']).toBe(2)
})

test('a queue with a TTL and a dead-letter exchange is moved once it has a consumer', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('work', WAIT)
    await send(channel, 'work')
  })
  await ask('PUT', '/migration', { address })
  await withChannel(warren, async (channel) => {
    let deliveries = 0
    await channel.consume('work', () => (deliveries += 1), { noAck: true })
    await until('the message arrives', () => deliveries === 1)
  })
})

test('verify does not report a message as lost that the destination has not accepted yet', async () => {
  await withChannel(old, async (channel) => {
    await channel.assertQueue('full')
    for (let count = 0; count < 5; count += 1) await send(channel, 'full')
  })
  await ask('PUT', '/policies/%2F/full', {
    pattern: '^full$',
    definition: { 'max-length': 2, overflow: 'reject-publish' },
  })
  await ask('PUT', '/migration', { address })
  await until('two are moved', async () => (await ask('GET', '/migration/proof')).value['not_moved'] === 3)
  expect((await ask('GET', '/migration/proof')).value).toMatchObject({ missing: [], totals: { sought: 2, found: 2 } })
})

test('back names what RabbitMQ cannot do, and finish refuses while a message is in retry delay', async () => {
  await withChannel(warren, async (channel) => {
    const retry = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 3_600_000 }
    await channel.assertQueue('mails', { arguments: { ...retry, 'x-delivery-limit': 5, 'x-message-group-key': 'g' } })
    await send(channel, 'mails')
    const message = await channel.get('mails')
    if (message !== false) channel.nack(message)
    await channel.checkQueue('mails')
  })
  const { mails } = await warnings({ goal: 'there' })
  for (const feature of ['message groups', 'delayed retry', 'delivery limit']) expect(mails).toContain(feature)
  for (const _time of ['first', 'repeated'])
    expect((await ask('PUT', '/migration', { address, goal: 'there' })).status).toBe(200)
  expect((await ask('GET', '/queues/%2F/mails', undefined, { broker: old })).value['arguments']).not.toHaveProperty(
    'x-delivery-limit',
  )
  expect((await ask('DELETE', '/migration')).value['reason']).toContain(
    '1 message still on Warren, in retry delay (ctl end_retry_delays QUEUE',
  )
})

test('no listing or export shows the password of the source administrator', async () => {
  await withChannel(old, (channel) => channel.assertQueue('orders'))
  await ask('PUT', '/migration', { address })
  await shovelsRun(1)
  const paths = [
    '/parameters',
    '/parameters/shovel/%2F/migrate-orders',
    '/global-parameters',
    '/shovels',
    '/definitions',
    '/definitions/%2F',
    '/migration',
    '/connections',
  ]
  for (const login of ['team:team', 'guest:guest'])
    for (const path of paths) expect((await ask('GET', path, undefined, { login })).text).not.toContain(PASSWORD)
  expect((await ask('GET', '/parameters', undefined, { login: 'team:team' })).text).toContain('migrate-orders')
  expect((await ask('GET', '/definitions')).text).not.toContain('src-uri')
})

test('an administrator cannot migrate a queue that AMQP would not let it read', async () => {
  await withChannel(warren, (channel) => channel.assertQueue('private'))
  await ask('PUT', '/users/limited', { password: 'limited', tags: 'administrator' })
  await ask('PUT', '/permissions/%2F/limited', { ...ALL, read: '^public' })
  const { status, value } = await ask('PUT', '/migration', { address, goal: 'there' }, { login: 'limited:limited' })
  const obstacles = [expect.stringContaining('user "limited" may not read queue "private" in vhost "/" on Warren')]
  expect({ status, value }).toMatchObject({ status: 409, value: { plan: { obstacles } } })
  expect((await ask('GET', '/migration')).status).toBe(404)
})

test('finish can ignore the delayed messages that a cluster does not count', async () => {
  // The proxy presents the source broker as a cluster of two nodes.
  const proxy = createServer((incoming, response) => {
    const { url, method, headers } = incoming
    if (url === '/api/nodes?columns=name') {
      response.end('[{"name":"rabbit@1"},{"name":"rabbit@2"}]')
      return
    }
    const forwarded = request(`${old.httpUrl}${url}`, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    )
    incoming.pipe(forwarded.on('error', () => response.destroy()))
  })
  await new Promise<void>((done) => proxy.listen(0, '127.0.0.1', done))
  onTestFinished(() => void proxy.close())
  const exchange = { type: 'x-delayed-message', durable: true, arguments: { 'x-delayed-type': 'direct' } }
  await ask('PUT', '/exchanges/%2F/scheduled', exchange, { broker: old })
  const { port } = proxy.address() as AddressInfo
  expect(await ask('PUT', '/migration', { address: `http://mover:${PASSWORD}@127.0.0.1:${port}` })).toMatchObject({
    status: 200,
  })
  expect(await ask('DELETE', '/migration?ignore-uncounted-delayed=true')).toMatchObject({
    status: 200,
    value: { warnings: [expect.stringContaining('on the other nodes of RabbitMQ')] },
  })
})
