/** Nodes, and the cluster as a whole. */

import { type Json, type Metadata, namedNodes, needsMajority, type QueueRecord, routingProperties } from '@warren/model'
import {
  actionErrorText,
  clusterTagsOf,
  clusterTotals,
  enableFeatureFlag,
  followRoute,
  gatherRows,
  JSON_OBJECT,
  listClients,
  listFeatureFlags,
  loginRows,
  memberNamed,
  mergeLogins,
  type NodeTotals,
  nodeSnapshot,
  nodeTotals,
  rebalanceQueues,
  resetLoginCounts,
  runAction,
  runningNodeNamed,
  runOnNode,
  setClusterName,
  snapshotsOf,
  snapshotsOfGroups,
} from '@warren/operations'
import type { Overview } from '@warren/operations/types'
import { z } from 'zod'
import { hasTag } from '../access/caller.ts'
import {
  accepted,
  actionEndpoint,
  adapterEndpoint,
  listEndpoint,
  PLAIN_NOT_FOUND,
  pathEndpoint,
  perform,
  performAtPath,
  strictAdapterEndpoint,
} from '../endpoint/action-endpoint.ts'
import { PROPERTIES, readProperties, readTable, shortString } from '../endpoint/body-fields.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import {
  endpoint,
  type Items,
  QUERY_FLAG,
  RATES_QUERY,
  type Resources,
  SORT_QUERY,
  strictEndpoint,
} from '../endpoint/endpoint.ts'
import { exchangeOf, statisticsOf, vhostsOf } from '../endpoint/lookups.ts'
import { badRequest, existing } from '../http/http-error.ts'
import { json, NO_CONTENT, type Reply } from '../http/reply.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'
import {
  churn,
  contextsJson,
  EXCHANGE_TYPES,
  factsOfNode,
  lengthsOf,
  listenerJson,
  memoryCategoriesJson,
  memoryJson,
  memoryUsesJson,
  messageCounters,
  nodeFacts,
  nodeJson,
  OVERVIEW,
  sumOf,
  versionsJson,
} from '../views/node-json.ts'
import { hasActivity, queueCounters, queueLengths } from '../views/queue-json.ts'
import type { Counters } from '../views/rates.ts'
import { selected } from '../views/selection.ts'

const NAME_BODY = z.object({ name: z.string() })
const NODE_QUERY = { ...RATES_QUERY, memory: QUERY_FLAG.describe('Include the memory breakdown') }
const ETS_TABLES = {
  GET: adapterEndpoint(nodeSnapshot, showEtsTables, { summary: 'Get ETS table memory (Warren has no ETS tables)' }),
}

/** Also takes the body of a publish, so that a form can show the route of the message that it is about to send. */
const ROUTE_BODY = z.strictObject({
  routing_key: z.string().default(''),
  headers: JSON_OBJECT.optional(),
  properties: PROPERTIES.optional(),
  payload: z.string().optional(),
  payload_encoding: z.enum(['string', 'base64']).optional(),
  payload_bytes: z.int().min(0).optional(),
})

export const NODE_ROUTES: Resources = {
  '/overview': { GET: endpoint('management', 'Get an overview of the cluster', overview, { query: RATES_QUERY }) },
  '/vhosts/:vhost/overview': {
    GET: strictEndpoint('management', 'Get an overview of a virtual host', overview, { query: RATES_QUERY }),
  },
  '/cluster-name': {
    GET: endpoint('management', 'Get the cluster name', ({ app }) =>
      json({ name: app.metadata.clusterName, ...consoleColour(app.metadata), ...(app.isStandby && { standby: true }) }),
    ),
    PUT: actionEndpoint(setClusterName, (_, { name }) => ({ name: textOf(name, 'name') }), {
      body: NAME_BODY,
      status: [204],
    }),
  },
  '/nodes': { GET: listEndpoint(nodeSnapshot, listNodes, { summary: 'List nodes', query: RATES_QUERY }) },
  '/nodes/:node': { GET: adapterEndpoint(nodeSnapshot, showNode, { summary: 'Get a node', query: NODE_QUERY }) },
  '/nodes/:node/memory': {
    GET: adapterEndpoint(nodeSnapshot, showMemory, { summary: "Get a node's memory use in bytes" }),
  },
  '/nodes/:node/memory/relative': {
    GET: adapterEndpoint(nodeSnapshot, showMemoryShares, { summary: "Get a node's memory use in percent" }),
  },
  '/nodes/:node/memory/ets': ETS_TABLES,
  '/nodes/:node/memory/ets/relative': ETS_TABLES,
  '/nodes/:node/memory/ets/:filter': ETS_TABLES,
  '/nodes/:node/memory/ets/:filter/relative': ETS_TABLES,
  '/config/effective': {
    GET: endpoint('administrator', "Get this node's effective configuration", showConfiguration, {
      response: 'text/plain',
    }),
  },
  '/auth/attempts/:node': {
    GET: listEndpoint(nodeTotals, listLogins, { summary: "List a node's authentication attempts" }),
    DELETE: adapterEndpoint(resetLoginCounts, resetLogins),
  },
  // Counted by protocol only, which is RabbitMQ's default.
  '/auth/attempts/:node/source': {
    GET: adapterEndpoint(nodeTotals, (call) => ifNodeRuns(call, json([])), {
      summary: 'List authentication attempts by source (always empty)',
    }),
    DELETE: adapterEndpoint(resetLoginCounts, (call) => ifNodeRuns(call, NO_CONTENT), {
      summary: 'Reset authentication attempts by source (no effect)',
    }),
  },
  '/reset': { DELETE: endpoint('administrator', 'Reset rates and their history', resetStatistics) },
  '/reset/:node': { DELETE: endpoint('administrator', 'Reset rates and their history', resetStatistics) },
  '/feature-flags': { GET: listEndpoint(listFeatureFlags, (call) => perform(call, listFeatureFlags, {})) },
  '/feature-flags/:name/enable': {
    PUT: pathEndpoint(enableFeatureFlag, { status: [204] }),
  },
  '/rebalance/queues': {
    POST: adapterEndpoint(rebalanceQueues, rebalance, {
      summary: 'Start rebalancing queue leaders',
      status: [204],
      query: { repair: QUERY_FLAG.describe('First add and synchronise missing replicas') },
    }),
  },
  '/extensions': { GET: endpoint('management', 'List management UI extensions (always empty)', () => json([])) },
  '/whoami': {
    GET: endpoint('management', 'Get the authenticated user', ({ caller }) =>
      json({ name: caller.user.name, tags: caller.user.tags }),
    ),
  },
  '/exchanges/:vhost/:name/route': { POST: strictAdapterEndpoint(followRoute, route, { body: ROUTE_BODY }) },
  '/deprecated-features': {
    GET: endpoint(
      'management',
      'List the features that RabbitMQ has deprecated',
      (call) => featuresReply(call, FEATURES),
      { query: SORT_QUERY },
    ),
  },
  '/deprecated-features/used': {
    GET: endpoint('management', 'List the deprecated features in use', listUsed, { query: SORT_QUERY }),
  },
}

/** Covers one vhost if the path names one. Churn and listeners are always those of the cluster. */
async function overview(call: Call): Promise<Reply> {
  const { app, node, growthOf, caller } = call
  const isMonitor = hasTag(caller, 'monitoring')
  const isWhole = isMonitor && call.vhost === ''
  const snapshot = node.snapshot()
  const vhosts = isWhole ? Array.from(app.metadata.vhosts(), ({ name }) => name) : vhostsOf(call)
  const exchanges = vhosts.reduce((count, vhost) => count + [...app.metadata.exchanges(vhost)].length, 0)
  const queues = vhosts.reduce((count, vhost) => count + app.metadata.queueCountIn(vhost), 0)
  const totalsByNode = await clusterTotals(call)
  const isPartial = [...app.metadata.members()].some(({ name, running }) => running && !totalsByNode.has(name))
  const totals = [...totalsByNode.values()]
  const sum = (pick: (one: NodeTotals) => number): number => totals.reduce((count, one) => count + pick(one), 0)
  const { lengths, messages, consumers } = isWhole
    ? { lengths: lengthsOf(sum), messages: messageCounters(sum), consumers: sum((one) => one.consumers) }
    : await visibleNumbers(call)
  const churned = sumOf(totals.map(churn))
  const part = call.vhost === '' ? `of ${caller.user.name}` : `in ${call.vhost}`
  const growth = growthOf(
    isWhole ? OVERVIEW : `${OVERVIEW} ${part}`,
    { ...lengths, ...messages, ...churned },
    isPartial,
  )
  const clients = isWhole
    ? { channels: sum((one) => one.channels), connections: sum((one) => one.connections) }
    : { channels: await visibleCount(call, 'channels'), connections: await visibleCount(call, 'connections') }
  const objects = { ...clients, exchanges, queues }
  return json({
    management_version: snapshot.rabbitmqVersion,
    rates_mode: 'basic',
    sample_retention_policies: { global: [600, 3600, 86400], basic: [600, 3600], detailed: [600] },
    exchange_types: EXCHANGE_TYPES,
    product_version: snapshot.product.version,
    product_name: snapshot.product.name,
    ...versionsJson(snapshot),
    crypto_lib_version: `OpenSSL ${process.versions['openssl']}`,
    cluster_name: app.metadata.clusterName,
    cluster_tags: clusterTagsOf(app.metadata),
    node_tags: snapshot.tags,
    default_queue_type: node.settings.defaultQueueType,
    // The overview includes its statistics regardless, because they are cheap.
    disable_stats: call.query.get('disable_stats') === 'true',
    enable_queue_totals: call.query.get('enable_queue_totals') === 'true',
    message_stats: hasActivity(messages) ? growth.details(messages, 'msg_rates') : {},
    churn_rates: growth.details(churned, 'msg_rates'),
    queue_totals: growth.details(lengths, 'lengths'),
    object_totals: isMonitor ? { ...objects, consumers } : objects,
    statistics_db_event_queue: 0,
    is_op_policy_updating_enabled: !call.restrictions.refusesOperatorPolicyChanges,
    ...(isMonitor ? await portsJson(call) : {}),
  } satisfies Overview & JsonObject)
}

async function visibleCount(call: Call, what: 'channels' | 'connections'): Promise<number> {
  return (await performAtPath(call, listClients, { what, columns: ['user', 'vhost'] })).rows.length
}

/** Sums the statistics of the queues in the caller's vhosts. */
async function visibleNumbers(
  call: Call,
): Promise<{ readonly lengths: Counters; readonly messages: Counters; readonly consumers: number }> {
  const queues = vhostsOf(call).flatMap((vhost) => [...call.app.metadata.queues(vhost)])
  const numbers = [...(await statisticsOf(call, queues)).values()]
  const lengths = { messages: 0, messages_ready: 0, messages_unacknowledged: 0, ...sumOf(numbers.map(queueLengths)) }
  const consumers = numbers.reduce((count, one) => count + one.consumers, 0)
  return { lengths, messages: { ...sumOf(numbers.map(queueCounters)), ...(await visibleOutcomes(call)) }, consumers }
}

/** Counted by exchange, because a publish to any number of queues has one outcome, and a queue that is down counts nothing. */
async function visibleOutcomes(call: Call): Promise<Counters> {
  const vhosts = new Set<unknown>(vhostsOf(call))
  const columns = ['vhost', 'confirmed', 'dropped', 'nacked', 'returned']
  const { rows } = await gatherRows(call, { what: 'exchanges', columns })
  const visible = rows.filter((row) => vhosts.has(row['vhost']))
  const sum = (column: string): number => visible.reduce((count, row) => count + Number(row[column] ?? 0), 0)
  return {
    confirm: sum('confirmed'),
    drop_unroutable: sum('dropped'),
    nack: sum('nacked'),
    return_unroutable: sum('returned'),
  }
}

async function portsJson(call: Call): Promise<Overview & JsonObject> {
  const snapshots = snapshotsOfGroups(call.app.metadata, await snapshotsOf(call))
  const listeners = snapshots.flatMap((one) => one.listeners.map((listener) => listenerJson(listener, one.name)))
  const contexts = snapshots.flatMap((one) => contextsJson(one.listeners, one.name))
  return { node: call.node.name, listeners, contexts }
}

async function listNodes(call: Call): Promise<Items> {
  return (await nodeFacts(call)).map((facts) => nodeJson(facts, call.growthOf))
}

async function showNode(call: Call): Promise<Reply> {
  const facts = existing(await factsOfNode(call, parameter(call, 'node')))
  const memory =
    call.query.get('memory') === 'true' && facts.snapshot !== undefined ? memoryJson(facts.snapshot) : undefined
  return json({
    ...nodeJson(facts, call.growthOf),
    ...(memory === undefined ? {} : { memory, memory_by_use: memoryUsesJson(facts.snapshot) }),
  })
}

async function showMemory(call: Call): Promise<Reply> {
  const snapshot = existing((await factsOfNode(call, parameter(call, 'node')))?.snapshot)
  return json({ memory: { ...memoryCategoriesJson(snapshot), ...memoryJson(snapshot) } })
}

/** ETS tables are part of the Erlang runtime; this is RabbitMQ's response when a node has none that match. */
function showEtsTables(call: Call): Reply {
  existing(memberNamed(call, parameter(call, 'node')))
  return json({ ets_tables_memory: 'no_tables' })
}

/** One `key = value` per line, without secrets. */
function showConfiguration({ node }: Call): Reply {
  const parts = Object.entries(node.environment()).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
  return { kind: 'text', type: 'text/plain; charset=utf-8', parts }
}

/** Percentages of the process's memory. */
async function showMemoryShares(call: Call): Promise<Reply> {
  const memory = existing((await factsOfNode(call, parameter(call, 'node')))?.snapshot?.memory)
  const shares = memory.parts.map(([name, bytes]) => [name, Math.round((bytes / memory.totalBytes) * 100)] as const)
  return json({ memory: { ...Object.fromEntries(shares), total: 100 } })
}

async function listLogins(call: Call): Promise<Items> {
  const { processes } = existing(await factsOfNode(call, parameter(call, 'node')))
  existing(processes[0]?.totals)
  return [...loginRows(mergeLogins(processes.flatMap(({ totals }) => totals ?? [])))]
}

async function resetLogins(call: Call): Promise<Reply> {
  const node = existing(runningNodeNamed(call, parameter(call, 'node')))
  const { metadata } = call.app
  const running = namedNodes(metadata, node).filter((id) => id === node || metadata.member(id)?.running === true)
  for (const id of running) accepted(await runOnNode(call, resetLoginCounts, id, {}))
  return NO_CONTENT
}

function ifNodeRuns(call: Call, reply: Reply): Reply {
  existing(runningNodeNamed(call, parameter(call, 'node')))
  return reply
}

/** Clears rates and their history. The broker's counters are not reset. */
function resetStatistics(call: Call): Reply {
  const { node } = call.parameters
  if (node !== undefined) existing(memberNamed(call, node))
  call.clearRates()
  return NO_CONTENT
}

/** Responds immediately, as RabbitMQ does, because rebalancing can take long. */
function rebalance({ node, app, log, query }: Call): Reply {
  runAction({ node, app, log }, rebalanceQueues, { type: 'all', repair: query.get('repair') === 'true' }).then(
    (outcome) => {
      if (!outcome.ok) log.warn('queues not rebalanced', { reason: actionErrorText(outcome.error) })
    },
    (error: unknown) => log.error('queues not rebalanced', { error }),
  )
  return NO_CONTENT
}

/** The console's colour comes from the global parameter `console_colour`, and every user may read it. */
function consoleColour(metadata: Metadata): JsonObject {
  for (const { component, name, value } of metadata.parameters())
    if (component === '' && name === 'console_colour') return { colour: JSON.parse(value) as Json }
  return {}
}

async function route(call: Call, body: z.infer<typeof ROUTE_BODY>): Promise<Reply> {
  const { name: exchange } = exchangeOf(call)
  const properties = readProperties(body.properties)
  if (body.headers !== undefined && properties.headers !== undefined)
    throw badRequest('"headers" cannot be combined with "properties.headers"')
  if (body.payload !== undefined && body.payload_bytes !== undefined)
    throw badRequest('"payload" cannot be combined with "payload_bytes"')
  const encoding = body.payload_encoding === 'base64' ? 'base64' : 'utf8'
  const message = {
    vhost: call.vhost,
    exchange,
    routingKey: shortString(body.routing_key, 'routing_key'),
    headers: body.headers === undefined ? (properties.headers ?? []) : readTable(body.headers, 'headers'),
    properties: routingProperties(properties),
    bodyBytes: body.payload_bytes ?? Buffer.byteLength(body.payload ?? '', encoding),
    expiration: properties.expiration,
  }
  return json(await perform(call, followRoute, message, PLAIN_NOT_FOUND))
}

interface DeprecatedFeature {
  readonly name: string
  readonly description: string
  readonly isUsed: (call: Call) => boolean | Promise<boolean>
}

/** Warren keeps these features. The lists show what a move to RabbitMQ 4 would affect. */
const FEATURES: readonly DeprecatedFeature[] = [
  // As in RabbitMQ, the use of these two is not tracked.
  { name: 'amqp_address_v1', description: 'The AMQP 1.0 addresses of RabbitMQ 3', isUsed: () => false },
  { name: 'amqp_filter_set_bug', description: 'AMQP 1.0 stream filters without a descriptor', isUsed: () => false },
  {
    name: 'classic_queue_mirroring',
    description: 'Classic queues that a policy mirrors',
    isUsed: anyQueue(
      (queue) => queue.policy !== undefined && !needsMajority(queue) && queue.settings.mirroring !== undefined,
    ),
  },
  {
    name: 'global_qos',
    description: 'A prefetch limit that the consumers of a channel share',
    isUsed: async (call) => {
      const { rows } = await gatherRows(call, { what: 'channels', columns: ['global_prefetch_count'] })
      return rows.some((row) => Number(row['global_prefetch_count']) > 0)
    },
  },
  {
    name: 'queue_master_locator',
    description: 'The queue argument x-queue-master-locator',
    isUsed: anyQueue((queue) => queue.arguments.some(({ name }) => name === 'x-queue-master-locator')),
  },
  {
    name: 'ram_node_type',
    description: 'Nodes that keep metadata in memory only',
    isUsed: ({ app }) =>
      [...app.metadata.members()].some(({ role, firstNode }) => role === 'ram' && firstNode === undefined),
  },
  {
    name: 'transient_nonexcl_queues',
    description: 'Queues that are neither durable nor exclusive',
    isUsed: anyQueue(({ durable, exclusiveOwner }) => !durable && exclusiveOwner === undefined),
  },
]

function anyQueue(matches: (queue: QueueRecord) => boolean): (call: Call) => boolean {
  return ({ app }) => [...app.metadata.queues()].some(matches)
}

async function listUsed(call: Call): Promise<Reply> {
  const used = await Promise.all(FEATURES.map(({ isUsed }) => isUsed(call)))
  return featuresReply(
    call,
    FEATURES.filter((_, at) => used[at]),
  )
}

function featuresReply(call: Call, features: readonly DeprecatedFeature[]): Reply {
  return selected(
    features.map((feature) => featureJson(feature, call)),
    call.query,
  )
}

function featureJson({ name, description }: DeprecatedFeature, { node }: Call): JsonObject {
  return {
    name,
    desc: description,
    deprecation_phase: 'permitted_by_default',
    state: node.environment()[`deprecated_features.permit.${name}`] === false ? 'denied' : 'permitted',
    doc_url: '',
    provided_by: 'warren',
  }
}
