// rabbitmqadmin 2 rejects a response in which a required field is missing or has another type. The schemas below list
// what its client library (rabbitmq_http_client 0.90) requires. The program itself is not run.
import { type ApiClient, apiClient } from '@warren/testkit/http'
import { type ChannelModel, connect } from 'amqplib'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { z } from 'zod'
import type { Broker } from '../../../packages/server/src/embedded/api.ts'
import { startBroker } from '../../../packages/server/src/embedded/start-broker.ts'

const TEXT = z.string()
const FLAG = z.boolean()
const COUNT = z.int().min(0)
const U32 = z.uint32()
const MAP = z.record(z.string(), z.unknown())
const TEXTS = z.array(TEXT)
const RATE = z.object({ rate: z.number().optional() })

function each(type: z.ZodType, names: string): Record<string, z.ZodType> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, type]))
}

/** An empty list would pass any check. */
function some(item: z.ZodType): z.ZodType {
  return z.array(item).min(1)
}

function page(item: z.ZodType): z.ZodType {
  return z.object({
    ...each(COUNT, 'filtered_count item_count page page_count page_size total_count'),
    items: some(item),
  })
}

// `optional` is a field with a default, which must not be null; `nullish` is one that may be.
const OVERVIEW = z
  .object({
    ...each(TEXT, 'cluster_name node erlang_full_version erlang_version rabbitmq_version product_name product_version'),
    statistics_db_event_queue: COUNT,
    churn_rates: z.object(each(U32, 'connection_created connection_closed queue_declared queue_created queue_deleted')),
    queue_totals: z.object({
      ...each(COUNT, 'messages messages_ready messages_unacknowledged'),
      messages_details: RATE,
    }),
    object_totals: z.object(each(COUNT, 'connections channels queues exchanges consumers')),
    message_stats: z.object(each(RATE.nullish(), 'deliver_get_details publish_details confirm_details ack_details')),
    listeners: some(z.object({ ...each(TEXT, 'node protocol ip_address'), port: U32 })),
  })
  .partial()
const NODE = z.object({
  ...each(TEXT, 'name rates_mode'),
  ...each(U32, 'uptime run_queue processors fd_total proc_total'),
  ...each(COUNT, 'mem_limit disk_free_limit'),
  ...each(FLAG, 'mem_alarm disk_free_alarm being_drained'),
  os_pid: TEXT.regex(/^\d+$/),
  enabled_plugins: TEXTS,
  applications: z.array(z.object(each(TEXT, 'name description version'))).optional(),
})
const MEMORY = z.object({
  ...each(
    COUNT,
    `connection_readers connection_writers connection_channels connection_other queue_procs quorum_queue_procs
    stream_queue_procs stream_queue_replica_reader_procs stream_queue_coordinator_procs plugins metadata_store
    other_proc metrics mgmt_db mnesia quorum_ets metadata_store_ets other_ets binary msg_index code atom other_system
    allocated_unused reserved_unallocated`,
  ),
  strategy: TEXT,
  total: z.object(each(COUNT, 'rss allocated erlang')),
})
const CONNECTION = z.object({
  ...each(TEXT, 'name node protocol user vhost'),
  ...each(TEXT.nullish(), 'state host peer_host'),
  ...each(U32.nullish(), 'port peer_port channel_max'),
  connected_at: COUNT,
  channels: U32.optional(),
  client_properties: z.object({
    ...each(TEXT.optional(), 'connection_name platform product version'),
    capabilities: z.record(TEXT, FLAG).nullish(),
  }),
})
const PEER = { name: TEXT, peer_host: TEXT, peer_port: U32 }
const CHANNEL = z.object({
  ...each(TEXT, 'name vhost state'),
  ...each(U32, 'number consumer_count prefetch_count messages_unacknowledged messages_unconfirmed'),
  confirm: FLAG,
  connection_details: z.object(PEER),
})
const CONSUMER = z.object({
  ...each(FLAG, 'active ack_required exclusive'),
  ...each(COUNT, 'prefetch_count consumer_timeout'),
  consumer_tag: TEXT,
  arguments: MAP,
  queue: z.object(each(TEXT, 'name vhost')),
  channel_details: z.object({ ...PEER, ...each(TEXT, 'connection_name node user'), number: U32 }),
})
const DECLARED = z.object({ name: TEXT, vhost: TEXT, durable: FLAG, auto_delete: FLAG, arguments: MAP })
const QUEUE = DECLARED.extend({
  type: TEXT,
  exclusive: FLAG,
  ...each(TEXT.optional(), 'node state'),
  ...each(TEXT.nullish(), 'leader exclusive_consumer_tag policy operator_policy'),
  ...each(TEXTS.nullish(), 'members online'),
  ...each(
    COUNT.optional(),
    `memory consumers message_bytes message_bytes_persistent message_bytes_ram message_bytes_ready
    message_bytes_unacknowledged messages messages_persistent messages_ram messages_unacknowledged`,
  ),
  consumer_utilisation: z.number().optional(),
  effective_policy_definition: MAP.nullish(),
  garbage_collection: z
    .object(each(U32, 'fullsweep_after max_heap_size min_bin_vheap_size min_heap_size minor_gcs'))
    .nullish(),
})
const EXCHANGE = DECLARED.extend({ type: TEXT })
const BINDING = z.object({
  vhost: TEXT,
  ...each(TEXT, 'source destination routing_key'),
  destination_type: z.enum(['queue', 'exchange']),
  arguments: MAP,
})
const POLICY = z.object({ vhost: TEXT, ...each(TEXT, 'name pattern apply-to'), priority: z.int(), definition: MAP })
const PARAMETER = z.object({ vhost: TEXT, name: TEXT, component: TEXT, value: MAP })
const USER = z.object({ name: TEXT, tags: TEXTS, password_hash: TEXT })
const PERMISSIONS = z.object(each(TEXT, 'user vhost configure read write'))
const VHOST_METADATA = z.object({ tags: TEXTS.nullish(), ...each(TEXT.nullish(), 'description default_queue_type') })
const VHOST = VHOST_METADATA.extend({ name: TEXT, metadata: VHOST_METADATA.nullish() })
const FEATURE = z.object(each(TEXT, 'name desc doc_url provided_by'))
const IN_VHOST = { parameters: PARAMETER, policies: POLICY, queues: DECLARED, exchanges: EXCHANGE, bindings: BINDING }

function definitions(sections: Record<string, z.ZodObject>, omitted: Record<string, true> = {}): z.ZodType {
  return z.object(Object.fromEntries(Object.entries(sections).map(([name, item]) => [name, some(item.omit(omitted))])))
}

const RESPONSES: Readonly<Record<string, z.ZodType>> = {
  '/overview': OVERVIEW,
  '/cluster-name': z.object({ name: TEXT }),
  '/whoami': USER.omit({ password_hash: true }),
  '/nodes': some(NODE),
  '/nodes/NODE': NODE,
  '/nodes/NODE/memory': z.object({ memory: MEMORY }),
  '/auth/attempts/NODE': some(
    z.object({ protocol: TEXT, ...each(COUNT, 'auth_attempts auth_attempts_failed auth_attempts_succeeded') }),
  ),
  '/connections': some(CONNECTION),
  '/connections?page=1': page(CONNECTION),
  '/connections/username/guest': some(CONNECTION),
  '/channels': some(CHANNEL),
  '/channels?page=1': page(CHANNEL),
  '/consumers': some(CONSUMER),
  '/queues': some(QUEUE),
  '/queues?page=1': page(QUEUE),
  '/queues/detailed': some(QUEUE),
  '/queues/%2F/classic': QUEUE,
  '/queues/%2F/quorum': QUEUE,
  '/exchanges': some(EXCHANGE),
  '/exchanges?page=1': page(EXCHANGE),
  '/bindings': some(BINDING),
  '/policies': some(POLICY),
  '/operator-policies': some(POLICY),
  '/parameters': some(PARAMETER),
  '/global-parameters': some(z.object({ name: TEXT, value: z.json() })),
  '/users': some(USER),
  '/permissions': some(PERMISSIONS),
  '/topic-permissions': some(z.object(each(TEXT, 'user vhost exchange read write'))),
  '/vhosts': some(VHOST),
  '/vhost-limits': some(z.object({ vhost: TEXT, value: MAP })),
  '/user-limits': some(z.object({ user: TEXT, value: MAP })),
  '/feature-flags': some(
    FEATURE.extend({
      state: z.enum(['enabled', 'disabled', 'state_changing', 'unavailable']),
      stability: z.enum(['required', 'stable', 'experimental']),
    }),
  ),
  '/deprecated-features': some(FEATURE.extend({ deprecation_phase: z.literal('permitted_by_default') })),
  '/shovels': some(
    z.object({
      ...each(TEXT, 'node name'),
      type: z.enum(['dynamic', 'static']),
      state: z.literal('running'),
      ...each(z.enum(['amqp091', 'amqp10', 'local']).nullish(), 'src_protocol dest_protocol'),
    }),
  ),
  '/federation-links': some(
    z.object({ ...each(TEXT, 'node vhost id uri status upstream'), type: z.enum(['exchange', 'queue']) }),
  ),
  '/definitions': definitions({ ...IN_VHOST, users: USER, vhosts: VHOST, permissions: PERMISSIONS }),
  '/definitions/%2F': definitions(IN_VHOST, { vhost: true }),
  '/health/checks/port-listener/1': z.object({ status: TEXT, reason: TEXT, missing: U32 }),
  '/health/checks/protocol-listener/mqtt': z.object({ status: TEXT, reason: TEXT, missing: TEXT, protocols: TEXTS }),
}

let broker: Broker
let api: ApiClient
let client: ChannelModel
let node: string

beforeAll(async () => {
  broker = await startBroker({ http: true })
  api = apiClient(broker)
  node = ((await api('GET', '/overview')).json as { node: string }).node
  const uri = broker.url
  const objects = {
    '/queues/%2F/classic': { durable: true },
    '/queues/%2F/quorum': { durable: true, arguments: { 'x-queue-type': 'quorum' } },
    '/exchanges/%2F/federated': { durable: true },
    '/policies/%2F/p': { pattern: '^federated$', definition: { 'federation-upstream': 'up' } },
    '/operator-policies/%2F/p': { pattern: '^classic$', definition: { 'max-length': 10 } },
    '/parameters/federation-upstream/%2F/up': { value: { uri, exchange: 'amq.fanout' } },
    '/parameters/shovel/%2F/s': { value: { 'src-uri': uri, 'src-queue': 'a', 'dest-uri': uri, 'dest-queue': 'b' } },
    '/global-parameters/g': { value: 1 },
    '/topic-permissions/%2F/guest': { exchange: 'amq.topic', write: '.*', read: '.*' },
    '/vhost-limits/%2F/max-queues': { value: 100 },
    '/user-limits/guest/max-channels': { value: 100 },
  }
  for (const [path, body] of Object.entries(objects)) expect((await api('PUT', path, body)).text, path).toBe('')
  client = await connect(uri)
  const channel = await client.createConfirmChannel()
  await channel.bindQueue('classic', 'amq.direct', 'key')
  await channel.consume('quorum', () => undefined)
  for (const queue of ['classic', 'quorum']) channel.sendToQueue(queue, Buffer.from('x'))
  await channel.waitForConfirms()
  await vi.waitFor(async () => {
    for (const path of ['/shovels', '/federation-links']) expect((await api('GET', path)).text).toContain('"running"')
  }, 30_000)
})
afterAll(async () => {
  await client.close()
  await broker.stop()
})

test.each(Object.entries(RESPONSES))('%s has the fields that rabbitmqadmin 2 requires', async (path, schema) => {
  const { json } = await api('GET', path.replace('NODE', node))
  expect(schema.safeParse(json).error?.issues).toBeUndefined()
})

test('the responses to publish and get have the fields that rabbitmqadmin 2 requires', async () => {
  const message = { routing_key: 'key', properties: {}, payload: 'x', payload_encoding: 'string' }
  expect((await api('POST', '/exchanges/%2F/amq.direct/publish', message)).json).toEqual({ routed: true })
  const { json } = await api('POST', '/queues/%2F/classic/get', {
    ackmode: 'ack_requeue_true',
    count: 1,
    encoding: 'auto',
  })
  const schema = z.object({
    ...each(TEXT, 'exchange routing_key payload payload_encoding'),
    ...each(U32, 'payload_bytes message_count'),
    redelivered: FLAG,
    properties: z.union([MAP, z.tuple([])]),
  })
  expect(some(schema).safeParse(json).error?.issues).toBeUndefined()
})
