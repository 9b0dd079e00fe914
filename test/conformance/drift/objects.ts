// The objects that the lines of testdata/calls.txt name, and the requests that create them.
import { until } from '@warren/testkit/nodes'
import type { CommandTarget } from '../commands/command-target.ts'

/** The name of the object of each kind. Of a kind with `undefined`, no object exists. */
export function objectNames({ nodes }: CommandTarget): Readonly<Record<string, string | undefined>> {
  return {
    seed: nodes[0]?.name,
    node: nodes[1]?.name,
    flag: 'quorum_queue',
    plugin: 'rabbitmq_management',
    vhost: 'shop',
    user: 'ann',
    policy: 'limit',
    component: 'federation-upstream',
    upstream: 'origin',
    global: 'colour',
    shovel: 'mover',
    exchange: 'sales',
    destination: 'audit',
    binding: 'sale',
    queue: 'orders',
    quorum: 'ledger',
    stream: 'events',
    superStream: 'invoices',
    table: undefined,
    link: undefined,
    group: undefined,
    connection: undefined,
    channel: undefined,
  }
}

const ALL = { configure: '.*', write: '.*', read: '.*' }
const POLICY = { pattern: '^none$', definition: { 'max-length': 9 }, 'apply-to': 'queues' }
const SHOVEL = { 'src-uri': 'amqp:///shop', 'src-queue': 'in', 'dest-uri': 'amqp:///shop', 'dest-queue': 'out' }

const CREATIONS: readonly (readonly [method: string, path: string, body: object])[] = [
  ['PUT', '/vhosts/shop', {}],
  ['PUT', '/users/ann', { password: 'secret', tags: 'management' }],
  ['PUT', '/permissions/shop/guest', ALL],
  ['PUT', '/permissions/shop/ann', ALL],
  ['PUT', '/exchanges/shop/sales', { type: 'topic', durable: true }],
  ['PUT', '/exchanges/shop/audit', { type: 'fanout', durable: true }],
  ['PUT', '/topic-permissions/shop/ann', { exchange: 'sales', write: '.*', read: '.*' }],
  ['PUT', '/queues/shop/orders', { durable: true }],
  ['PUT', '/queues/shop/ledger', { durable: true, arguments: { 'x-queue-type': 'quorum' } }],
  ['PUT', '/queues/shop/events', { durable: true, arguments: { 'x-queue-type': 'stream' } }],
  ['POST', '/bindings/shop/e/sales/q/orders', { routing_key: 'sale' }],
  ['POST', '/bindings/shop/e/sales/e/audit', { routing_key: 'sale' }],
  ['PUT', '/policies/shop/limit', POLICY],
  ['PUT', '/operator-policies/shop/limit', POLICY],
  ['PUT', '/vhost-limits/shop/max-connections', { value: 100 }],
  ['PUT', '/user-limits/ann/max-connections', { value: 100 }],
  ['PUT', '/parameters/federation-upstream/shop/origin', { value: { uri: 'amqp://' } }],
  ['PUT', '/global-parameters/colour', { value: 'blue' }],
]

export async function createObjects(target: CommandTarget): Promise<void> {
  for (const [method, path, body] of CREATIONS) await mustRequest(target, method, path, body)
}

/** Creates the objects that take time to start, if `line` names them. */
export async function createSlowObjects(target: CommandTarget, line: string): Promise<void> {
  if (line.includes('{shovel}')) {
    await mustRequest(target, 'PUT', '/parameters/shovel/shop/mover', { value: SHOVEL })
    await shovelRuns(target)
  }
  if (line.includes('{superStream}')) {
    // The command fails if the super stream exists. RabbitMQ 3.10 has no route for it.
    const args = ['-n', target.nodes[0]?.name ?? '', 'add_super_stream', '-p', 'shop', 'invoices', '--partitions', '1']
    await target.run('rabbitmq-streams', args, '')
  }
}

function shovelRuns(target: CommandTarget): Promise<void> {
  return until('the shovel runs', async () =>
    (await request(target, 'GET', '/shovels/shop')).text.includes('"running"'),
  )
}

/** Sends a request to the first node as `guest`. */
export async function request(
  { nodes }: CommandTarget,
  method: string,
  path: string,
  body?: string,
): Promise<{ readonly status: number; readonly text: string }> {
  const response = await fetch(`http://127.0.0.1:${nodes[0]?.httpPort}/api${path}`, {
    method,
    headers: { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body }),
    signal: AbortSignal.timeout(120_000),
  })
  return { status: response.status, text: await response.text() }
}

async function mustRequest(target: CommandTarget, method: string, path: string, body: object): Promise<void> {
  const { status, text } = await request(target, method, path, JSON.stringify(body))
  if (status >= 300) throw new Error(`${method} ${path} on ${target.name}: ${status} ${text}`)
}
