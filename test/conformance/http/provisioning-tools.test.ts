// The life cycles of programs that create objects and repair them, with the requests that their sources send.
// packages/docs/compatibility.md has the versions that were read.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { request } from 'node:http'
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

let broker: Broker
let api: ApiClient
beforeAll(async () => {
  broker = await startBroker({ http: true })
  api = apiClient(broker)
})
afterAll(() => broker.stop())

type Resource = readonly [method: string, path: string, body: object]

async function applyAll(resources: readonly Resource[]): Promise<void> {
  for (const [method, path, body] of resources) {
    const { status, text } = await api(method, path, body)
    expect(status, `${method} ${path}: ${text}`).toBeLessThan(300)
  }
}

const read = async (path: string) => (await api('GET', path)).json

describe("Terraform's provider", () => {
  const upstream = {
    uri: ['amqp://'],
    'max-hops': 1,
    'prefetch-count': 1000,
    'reconnect-delay': 5,
    'ack-mode': 'on-confirm',
    'trust-user-id': false,
  }
  const shovel = {
    'src-uri': ['amqp:///tf'],
    'src-protocol': 'amqp091',
    'src-queue': 'in',
    'dest-uri': ['amqp:///tf'],
    'dest-protocol': 'amqp091',
    'dest-queue': 'out',
    'ack-mode': 'on-confirm',
    'reconnect-delay': 1,
  }
  const bindings = ['/bindings/tf/e/sales/q/invoices', '/bindings/tf/e/sales/e/audit']
  const resources: readonly Resource[] = [
    ['PUT', '/vhosts/tf', { description: '', tags: '', tracing: false }],
    ['PUT', '/exchanges/tf/sales', { type: 'topic', durable: true }],
    ['PUT', '/exchanges/tf/audit', { type: 'fanout', durable: true }],
    ['PUT', '/queues/tf/invoices', { type: '', durable: true }],
    ...bindings.map((path): Resource => ['POST', path, { routing_key: 'sale.#', arguments: {} }]),
    ['PUT', '/parameters/federation-upstream/tf/origin', { value: upstream }],
    ['PUT', '/parameters/shovel/tf/mover', { value: shovel }],
  ]

  test('reads back its upstream and its shovel as it wrote them', async () => {
    await applyAll(resources)
    expect(await read('/parameters/federation-upstream/tf/origin')).toHaveProperty('value', upstream)
    expect(await read('/parameters/shovel/tf/mover')).toHaveProperty('value', shovel)
  })

  // Any error of this request, 404 too, would end the plan.
  test.each([
    ['/queues/tf/invoices', [0, 1]],
    ['/exchanges/tf/audit', [1, 0]],
    ['/exchanges/tf/sales', [0, 0]],
    ['/vhosts/tf', [0, 0]],
  ])('finds its bindings gone after %s was deleted by hand, and creates them again', async (path, counts) => {
    await applyAll(resources)
    await api('DELETE', path)
    expect((await api('GET', path)).status).toBe(404)
    for (const [index, binding] of bindings.entries()) expect(await read(binding)).toHaveLength(counts[index] ?? -1)

    await applyAll(resources)
    for (const binding of bindings) expect(await read(binding)).toHaveLength(1)
  })
})

test('a vhost that is created during a request for its bindings is checked for access', async () => {
  await applyAll([['PUT', '/users/outsider', { password: 'outsider', tags: 'management' }]])
  const url = new URL('/api/exchanges/late/amq.direct/bindings/source', broker.httpUrl)
  const slow = request(url, { auth: 'outsider:outsider', headers: { 'content-length': 1, expect: '100-continue' } })
  await once(slow, 'continue')
  expect((await apiClient(broker, 'outsider')('GET', '/exchanges/late/amq.direct/bindings/source')).json).toEqual([])
  await applyAll([
    ['PUT', '/vhosts/late', {}],
    ['POST', '/bindings/late/e/amq.direct/e/amq.topic', { routing_key: 'private' }],
  ])

  const [response] = await once(slow.end(' '), 'response')
  response.resume()
  expect(response.statusCode).toBe(401)
})

describe('the messaging topology operator', () => {
  const salt = Buffer.from('salt')
  const hash = Buffer.concat([salt, createHash('sha512').update(salt).update('app').digest()]).toString('base64')
  const policy = {
    vhost: 'k8s',
    name: 'p',
    pattern: '^o',
    'apply-to': 'queues',
    priority: 0,
    definition: { expires: 9e6 },
  }
  const resources: readonly Resource[] = [
    ['PUT', '/vhosts/k8s', { description: '', tags: '', default_queue_type: 'quorum', tracing: false }],
    ['PUT', '/vhost-limits/k8s/max-queues', { value: 10 }],
    [
      'PUT',
      '/users/app',
      { name: 'app', tags: 'management', password_hash: hash, hashing_algorithm: 'rabbit_password_hashing_sha512' },
    ],
    ['PUT', '/user-limits/app/max-channels', { value: 10 }],
    ['PUT', '/permissions/k8s/app', { configure: '', write: '.*', read: '.*' }],
    ['PUT', '/topic-permissions/k8s/app', { exchange: 'sales', write: '.*', read: '' }],
    ['PUT', '/exchanges/k8s/sales', { type: 'topic', durable: true }],
    ['PUT', '/queues/k8s/orders', { type: 'quorum', durable: true, arguments: { 'x-queue-type': 'quorum' } }],
    ['PUT', '/queues/k8s/untyped', { type: '', durable: true }],
    ['POST', '/bindings/k8s/e/sales/q/orders', { routing_key: 'k', arguments: { region: 'eu' } }],
    ['PUT', '/policies/k8s/p', policy],
    ['PUT', '/operator-policies/k8s/p', policy],
    [
      'PUT',
      '/parameters/federation-upstream/k8s/origin',
      { value: { uri: ['amqp://'], 'reconnect-delay': 0, 'trust-user-id': false } },
    ],
  ]

  test('sends every object again at each reconciliation, which changes nothing', async () => {
    await applyAll(resources)
    const definitions = await read('/definitions')
    await applyAll(resources)
    expect(await read('/definitions')).toEqual(definitions)
    expect((await apiClient(broker, 'app')('GET', '/whoami')).status, 'the SHA-512 hash is used').toBe(200)
  })

  test('restores a vhost that was deleted by hand', async () => {
    await applyAll(resources)
    const definitions = await read('/definitions/k8s')
    await api('DELETE', '/vhosts/k8s')
    await applyAll(resources)
    expect(await read('/definitions/k8s')).toEqual(definitions)
  })

  test.each(['/vhost-limits/gone', '/user-limits/gone', '/queues/%2F/gone'])(
    'recognises the absence of %s by the exact error',
    async (path) => {
      const { status, json } = await api('GET', path)
      expect(status).toBe(404)
      expect(json).toEqual({ error: 'Object Not Found', reason: 'Not Found' })
    },
  )

  test('finishes the deletion of a binding with arguments whose queue is gone', async () => {
    await applyAll(resources)
    await api('DELETE', '/queues/k8s/orders')
    expect(await read('/bindings/k8s/e/sales/q/orders')).toEqual([])
  })
})

describe('the cluster operator', () => {
  test('passes its probe without credentials, and its check before a pod stops', async () => {
    expect((await apiClient(broker, null)('GET', '/health/checks/reached-target-cluster-size')).status).toBe(200)
    expect(await read('/health/checks/node-is-quorum-critical')).toMatchObject({ status: 'ok' })
  })

  test('can decode the versions and the phase of each deprecated feature', async () => {
    const versions = { rabbitmq_version: expect.any(String), erlang_version: expect.any(String) }
    expect(await read('/overview')).toMatchObject(versions)

    await api('PUT', '/queues/%2F/transient', { durable: false })
    const used = (await read('/deprecated-features/used')) as { deprecation_phase: string }[]
    expect(used).not.toEqual([])
    for (const { deprecation_phase } of used) {
      expect(['permitted_by_default', 'denied_by_default', 'disconnect', 'removed']).toContain(deprecation_phase)
    }
  })
})

// An endpoint starts if the field is absent without a policy, or has the value that its transport has set.
test.each([
  ['no limit', {}, undefined, undefined],
  ['the policy of transports up to 10.1.4', {}, -1, 'unlimited'],
  ['the policy of later transports', {}, 100_000, 100_000],
  ['an argument', { 'x-delivery-limit': 5 }, -1, 5],
])('NServiceBus reads the delivery limit of a queue with %s', async (_, queueArguments, ofPolicy, expected) => {
  const queue = { name: 'Sales', durable: true, arguments: { 'x-queue-type': 'quorum', ...queueArguments } }
  const policy = { name: 'nsb.Sales.delivery-limit', pattern: 'Sales', 'apply-to': 'quorum_queues', priority: 0 }
  onTestFinished(async () => void (await api('DELETE', '/vhosts/nsb')))
  await applyAll([
    ['PUT', '/vhosts/nsb', {}],
    [
      'POST',
      '/definitions/nsb',
      {
        rabbit_version: '4.2.5',
        queues: [queue],
        policies: ofPolicy === undefined ? [] : [{ ...policy, definition: { 'delivery-limit': ofPolicy } }],
      },
    ],
  ])
  expect(((await read('/queues/nsb/Sales')) as { delivery_limit?: unknown }).delivery_limit).toBe(expected)
})

test('MassTransit declares its topology at each start, and its test harness empties the vhost', async () => {
  expect((await api('PUT', '/vhosts/mt', {})).status).toBe(201)
  expect((await api('PUT', '/vhosts/mt', {})).status).toBe(204)
  const client = await connect(`${broker.url}/mt`)
  onTestFinished(() => client.close())
  const channel = await client.createConfirmChannel()
  const long = (value: number) => ({ '!': 'int64', value })
  const queueArguments = { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 3, 'x-consumer-timeout': long(6e5) }
  const startAndDeliver = async (): Promise<void> => {
    await channel.assertExchange('Shop:OrderPlaced', 'fanout')
    await channel.assertExchange('orders', 'fanout')
    await channel.assertExchange('orders_delay', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
    await channel.assertQueue('orders', { arguments: queueArguments })
    await channel.bindExchange('orders', 'Shop:OrderPlaced', '')
    await channel.bindExchange('orders', 'orders_delay', '')
    await channel.bindQueue('orders', 'orders', '')
    channel.publish('Shop:OrderPlaced', '', Buffer.from('now'))
    channel.publish('orders_delay', '', Buffer.from('later'), { headers: { 'x-delay': long(1) } })
    await expect.poll(async () => (await channel.checkQueue('orders')).messageCount).toBe(2)
    await channel.purgeQueue('orders')
  }
  const ownNames = async (kind: string): Promise<string[]> =>
    ((await read(`/${kind}/mt`)) as { name: string }[])
      .map(({ name }) => name)
      .filter((name) => name !== '' && !name.startsWith('amq.'))

  await startAndDeliver()
  await startAndDeliver()
  for (const name of await ownNames('exchanges')) await channel.deleteExchange(name)
  for (const name of await ownNames('queues')) await channel.deleteQueue(name)
  expect(await read('/queues/mt')).toEqual([])
  await startAndDeliver()
})

test('a tool reads an imported operator policy back from the parameters without its origin', async () => {
  const value = { pattern: '^q', 'apply-to': 'queues', definition: { 'delivery-limit': 3 }, priority: 0 }
  const parameter = { value, vhost: 'imported', component: 'operator_policy', name: 'limit' }
  const file = { rabbit_version: '4.2.5', vhosts: [{ name: 'imported' }], parameters: [parameter] }
  await applyAll([['POST', '/definitions', file]])

  expect(await read('/parameters/operator_policy/imported')).toEqual([parameter])
  expect(await read('/parameters/operator_policy/imported/limit')).toEqual(parameter)
  expect(await read('/definitions/imported')).toHaveProperty('parameters', [
    { ...parameter, origin: { rabbitmq_version: '4.2' } },
  ])
})
