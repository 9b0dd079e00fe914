/** Listing, declaring, changing, deleting and purging queues, and managing their mirrors and replicas. */

import type { QueueName } from '@warren/kernel'
import { overriddenPolicyKeys, type QueueRecord, roleOf } from '@warren/model'
import {
  type ActionError,
  type ActionInput,
  type ActionOutput,
  actionErrorText,
  addReplica,
  declareQueue,
  deleteQueue,
  findingsByQueue,
  gatherRows,
  growQueues,
  idleSeconds,
  JSON_OBJECT,
  lastKnownSizes,
  listBindings,
  listQueues,
  listReplicas,
  memberNamed,
  membersOf,
  mustBeEmpty,
  purgeQueue,
  type QueueView,
  queueOwner,
  removeReplica,
  shrinkQueues,
  syncMirrors,
  waitingPublishesOf,
} from '@warren/operations'
import { z } from 'zod'
import {
  actionEndpoint,
  adapterEndpoint,
  confirm,
  listEndpoint,
  perform,
  performAtPath,
} from '../endpoint/action-endpoint.ts'
import { flag, tableOf } from '../endpoint/body-fields.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import {
  type Items,
  PAGED_RATES_QUERY,
  QUERY_FLAG,
  RATES_QUERY,
  type Resources,
  required,
} from '../endpoint/endpoint.ts'
import { consumerTimeouts, queueOf, queueViews, statisticsOf } from '../endpoint/lookups.ts'
import { badRequest, type HttpError, notFound, notSubmitted } from '../http/http-error.ts'
import { CREATED, json, list, NO_CONTENT, type Reply } from '../http/reply.ts'
import { type JsonObject, textOf } from '../http/request-body.ts'
import { requestAsUser } from '../messaging/http-session.ts'
import { bindingJson, defaultBindingJson } from '../views/binding-json.ts'
import { queueConsumerJson } from '../views/live-json.ts'
import { queueJson, queueLengths, queueWithoutStatistics } from '../views/queue-json.ts'
import { inOrder, type QueueOrder, queueOrder } from '../views/queue-order.ts'
import {
  hasColumn,
  isNamedColumn,
  mapInBatches,
  mapped,
  nameFilter,
  pageOf,
  pageReply,
  selected,
  slicePage,
  sorted,
  sortPath,
  withColumns,
} from '../views/selection.ts'

const CONTENTS_KEYS = /\b(?:messages_persistent|message_bytes_persistent|head_message_timestamp)\b/

const IDLE_SECONDS = /^\d{1,10}$/

const LIST = {
  GET: adapterEndpoint(listQueues, queuesReply, {
    query: {
      ...PAGED_RATES_QUERY,
      hide_internal: QUERY_FLAG.describe('Omit the queues that the broker declares for its own use'),
      min_idle_seconds: z
        .string()
        .regex(IDLE_SECONDS)
        .optional()
        .describe('List only the queues whose idle_seconds is at least this number'),
    },
  }),
}
const DELETE_QUERY = {
  'if-empty': QUERY_FLAG.describe('Refuse if the queue has messages'),
  'if-unused': QUERY_FLAG.describe('Refuse if the queue has consumers'),
}
const QUEUE_BODY = z.object({
  durable: z.boolean().default(false),
  auto_delete: z.boolean().default(false),
  arguments: JSON_OBJECT.optional(),
  node: z.string().optional().describe("The node for the queue's leader"),
})
const ACTION_BODY = z.object({ action: z.enum(['sync', 'cancel_sync']) })
const REPLICA_BODY = z.object({ node: required(z.string()) })
/** RabbitMQ's status for the removal of replicas. Warren has committed the change when it responds. */
const AS_ACCEPTED = { status: [202], reply: (): Reply => ({ kind: 'empty', status: 202 }) } as const
const GROW_BODY = z.object({
  strategy: z.enum(['all', 'even']).default('all').describe('even: only queues with an even number of replicas'),
  vhost_pattern: z.string().default('.*'),
  queue_pattern: z.string().default('.*'),
})

export const QUEUE_ROUTES: Resources = {
  '/queues': LIST,
  '/queues/detailed': LIST,
  '/queues/:vhost': LIST,
  '/queues/:vhost/:name': {
    GET: adapterEndpoint(listQueues, showQueue, { summary: 'Get a queue', query: RATES_QUERY }),
    PUT: adapterEndpoint(declareQueue, putQueue, { body: QUEUE_BODY }),
    DELETE: adapterEndpoint(deleteQueue, deleteAsUser, { query: DELETE_QUERY, hasDryRun: true }),
  },
  '/queues/:vhost/:name/bindings': {
    GET: listEndpoint(listBindings, queueBindings, { summary: 'List the bindings of a queue', withoutVhost: 'runs' }),
  },
  '/queues/:vhost/:name/contents': {
    DELETE: adapterEndpoint(purgeQueue, purgeAsUser, { hasDryRun: true }),
  },
  '/queues/:vhost/:name/actions': {
    POST: actionEndpoint(syncMirrors, syncInput, { body: ACTION_BODY, status: [204] }),
  },
  '/queues/quorum/:vhost/:name/status': { GET: actionEndpoint(listReplicas, () => ({}), { reply: statusJson }) },
  '/queues/quorum/:vhost/:name/replicas/add': {
    POST: actionEndpoint(addReplica, newReplicaOf, {
      body: REPLICA_BODY,
      status: [204],
      refused: replicaRefused,
      withoutVhost: () => replicaUnavailable('not_found'),
    }),
  },
  '/queues/quorum/:vhost/:name/replicas/delete': {
    DELETE: actionEndpoint(removeReplica, nodeOf, { ...AS_ACCEPTED, body: REPLICA_BODY, refused: replicaRefused }),
  },
  '/queues/quorum/replicas/on/:node/grow': {
    POST: actionEndpoint(growQueues, growInput, { body: GROW_BODY, status: [204], refused: nodeRefused }),
  },
  '/queues/quorum/replicas/on/:node/shrink': {
    DELETE: actionEndpoint(shrinkQueues, (call) => ({ node: parameter(call, 'node') }), {
      ...AS_ACCEPTED,
      refused: nodeRefused,
    }),
  },
}

async function queuesReply(call: Call): Promise<Reply> {
  const { query, growthOf } = call
  const all = await performAtPath(call, listQueues, { isSorted: true })
  const records = await idleOnly(call, query.get('hide_internal') === 'true' ? all.filter(isDeclaredByUser) : all)
  const isPlain = query.get('disable_stats') === 'true'
  const hasTotals = query.get('enable_queue_totals') === 'true'
  const ownerOf = await ownerDetails(call, isPlain ? [] : records)
  const findingsOf = await findingFields(call)
  const lastSizeOf = await lastSizeFields(call, isNamedColumn(query, 'last_known_size') ? records : [])
  const waitingOf = await waitingFields(call, isNamedColumn(query, 'waiting_publishes') ? records : [])
  const show = (view: QueueView): JsonObject => {
    if (!isPlain)
      return {
        ...queueJson(view, growthOf),
        ...ownerOf(view),
        ...findingsOf(view),
        ...lastSizeOf(view),
        ...waitingOf(view),
      }
    return { ...(hasTotals ? withTotals(view) : queueWithoutStatistics(view)), ...findingsOf(view) }
  }
  const contents = !isPlain && hasColumn(query, CONTENTS_KEYS)
  const options = { statistics: !isPlain || hasTotals, contents }
  const page = pageOf(query)
  const field = sortPath(query).join('.')
  const order = queueOrder(field)
  if (
    page !== undefined &&
    (field === '' || order !== undefined) &&
    (options.statistics || order?.needsNumbers !== true)
  ) {
    const matches = nameFilter(query)
    const matching = records.filter(({ name }) => matches(name))
    const shown = slicePage(page, await ordered(call, matching, order))
    const viewOf = await queueViews(call, shown, options)
    const items = shown.map((record) => show(viewOf(record)))
    // The leaders' rates cover a minute. The rates in the response may be newer, so the page is sorted again.
    const placed = field.endsWith('.rate') ? sorted(items, query) : items
    return pageReply(page, placed.map(withColumns(query)), { filtered: matching.length, total: records.length })
  }
  const viewOf = await queueViews(call, records, options)
  if (page !== undefined || field !== '')
    return selected(await mapInBatches(records, (record) => show(viewOf(record))), query, true)
  return list(mapped(records, (record) => withColumns(query)(show(viewOf(record)))))
}

/** Applies `min_idle_seconds`. A queue that is down, or whose leader does not report its times, is not known to be idle. */
async function idleOnly(call: Call, records: readonly QueueRecord[]): Promise<readonly QueueRecord[]> {
  const given = call.query.get('min_idle_seconds')
  if (given === null) return records
  if (!IDLE_SECONDS.test(given)) throw badRequest('min_idle_seconds must be a whole number of at most 10 digits')
  const numbers = await statisticsOf(call, records)
  return records.filter(({ uid }) => {
    const statistics = numbers.get(uid)
    return statistics !== undefined && idleSeconds(statistics) >= Number(given)
  })
}

/** A federation link marks its queue on the upstream with the argument. */
function isDeclaredByUser({ name, arguments: table }: QueueRecord): boolean {
  return !roleOf(name).isInternal && !table.some((field) => field.name === 'x-internal-purpose')
}

/** The connection that owns an exclusive queue. Connections are gathered only if the response can show one. */
async function ownerDetails(call: Call, records: readonly QueueRecord[]): Promise<(view: QueueView) => JsonObject> {
  if (!hasColumn(call.query, /owner_pid_details/)) return () => ({})
  const members = membersOf(call)
  const pids = [...new Set(records.flatMap((record) => queueOwner(record, members) ?? []))]
  if (pids.length === 0) return () => ({})
  const columns = ['pid', 'name', 'peer_host', 'peer_port']
  const { rows } = await gatherRows(call, { what: 'connections', columns, pids })
  const owners = new Map(rows.map(({ pid, ...details }) => [pid, details]))
  return ({ record }) => {
    const details = owners.get(queueOwner(record, members))
    return details === undefined ? {} : { owner_pid_details: details }
  }
}

/** Only included if `columns` names it, because every node has to check all of its queues. */
async function findingFields(call: Call): Promise<(view: QueueView) => JsonObject> {
  if (!isNamedColumn(call.query, 'findings')) return () => ({})
  const findingsOf = await findingsByQueue(call)
  return ({ record }) => ({
    findings: findingsOf(record).map(({ type, code, severity }) => ({ type, code, severity })),
  })
}

async function lastSizeFields(call: Call, records: readonly QueueRecord[]): Promise<(view: QueueView) => JsonObject> {
  const sizes = await lastKnownSizes(call, records)
  return ({ record, isDown }) => {
    const size = isDown ? sizes.get(record.uid) : undefined
    return size === undefined ? {} : { last_known_size: size }
  }
}

async function waitingFields(call: Call, records: readonly QueueRecord[]): Promise<(view: QueueView) => JsonObject> {
  const sums = await waitingPublishesOf(call, records)
  return ({ record }) => {
    const waiting = sums.get(record.uid)
    return waiting === undefined ? {} : { waiting_publishes: waiting }
  }
}

async function ordered(
  call: Call,
  records: readonly QueueRecord[],
  order: QueueOrder | undefined,
): Promise<readonly QueueRecord[]> {
  const isReversed = call.query.get('sort_reverse') === 'true'
  if (order === undefined) return isReversed ? records.toReversed() : records
  const members = membersOf(call)
  const numbers = await statisticsOf(call, order.needsNumbers ? records : [])
  return inOrder(order, { records, members, numbers, isReversed })
}

function withTotals(view: QueueView): JsonObject {
  const basics = queueWithoutStatistics(view)
  return view.statistics === undefined ? basics : { ...basics, ...queueLengths(view.statistics), state: 'running' }
}

async function showQueue(call: Call): Promise<Reply> {
  const record = queueOf(call)
  if (call.query.get('disable_stats') === 'true') {
    const viewOf = await queueViews(call, [record], { statistics: false })
    return json(queueWithoutStatistics(viewOf(record)))
  }
  const viewOf = await queueViews(call, [record], { contents: true })
  const view = viewOf(record)
  const shown = { ...queueJson(view, call.growthOf), ...(await ownerDetails(call, [record]))(view) }
  if (view.isDown) {
    const [lastSizeOf, waitingOf] = await Promise.all([lastSizeFields(call, [record]), waitingFields(call, [record])])
    return json({ ...shown, ...lastSizeOf(view), ...waitingOf(view) })
  }
  const consumers = await call.app.queueConsumers(record)
  const known = consumers.ok ? consumers.value : []
  const tagOf = (consumer: (typeof known)[number] | undefined) => consumer?.consumerTag ?? null
  const withTimeout = consumerTimeouts(call)
  const details = known.map((consumer) => withTimeout(queueConsumerJson(consumer, record, view.members), record))
  const overridden = overriddenPolicyKeys(record.arguments, view.definition)
  return json({
    ...shown,
    ...(overridden.length > 0 && { overridden_policy_keys: overridden }),
    consumer_details: details,
    deliveries: [],
    incoming: [],
    exclusive_consumer_tag: tagOf(known.find(({ exclusive }) => exclusive)),
    single_active_consumer_tag: record.settings.singleActiveConsumer ? tagOf(known.find(({ active }) => active)) : null,
  })
}

async function putQueue(call: Call, body: JsonObject): Promise<Reply> {
  const name = parameter(call, 'name') as QueueName // Checked by the metadata.
  const exists = call.app.metadata.queue(call.vhost, name) !== undefined
  const queue = { durable: flag(body, 'durable'), autoDelete: flag(body, 'auto_delete'), arguments: tableOf(body) }
  const { node } = body
  if (node === undefined || node === call.node.name) {
    const spec = { queue: name, exclusive: false, ...queue }
    await requestAsUser(call, spec, (channel, done) => channel.declareQueue(spec, done))
  } else {
    const member = memberNamed(call, textOf(node, 'node'))
    if (member?.running !== true) throw badRequest(`Node ${textOf(node, 'node')} could not be contacted`)
    await perform(call, declareQueue, { vhost: call.vhost, name, ...queue, leader: member.id })
  }
  return exists ? NO_CONTENT : CREATED
}

/** A session checks the permission and deletes, because RabbitMQ responds with the errors of AMQP. */
async function deleteAsUser(call: Call): Promise<Reply> {
  const queue = queueOf(call)
  const asked = { ifUnused: call.query.get('if-unused') === 'true', ifEmpty: call.query.get('if-empty') === 'true' }
  const isBoundToEmpty = mustBeEmpty(queue, await confirm(call, deleteQueue, asked))
  const request = { queue: queue.name, ...asked, ifEmpty: asked.ifEmpty || isBoundToEmpty }
  try {
    // As in RabbitMQ, a session refuses a conditional deletion of a quorum queue.
    if (isBoundToEmpty && queue.settings.type === 'quorum') await perform(call, deleteQueue, asked)
    else await requestAsUser(call, {}, (channel, done) => channel.deleteQueue(request, done))
  } catch (error) {
    // If a message has arrived since the check, the response has the new effects.
    if (isBoundToEmpty) await confirm(call, deleteQueue, asked)
    throw error
  }
  return NO_CONTENT
}

/** A plain request has the errors of AMQP, as in RabbitMQ. A session cannot stop at a confirmed position. */
async function purgeAsUser(call: Call): Promise<Reply> {
  const { name } = queueOf(call)
  if (call.intent.kind !== 'run') await perform(call, purgeQueue, {})
  else await requestAsUser(call, {}, (channel, done) => channel.purgeQueue(name, done))
  return NO_CONTENT
}

/**
 * As in RabbitMQ, a missing queue has its default binding. Datadog's check fails as a whole on a 404, and it asks for
 * queues that were deleted since it listed them, and for names with `+` in place of a space.
 */
function queueBindings(call: Call): Items {
  if (call.app.metadata.vhost(call.vhost) === undefined) return []
  const name = parameter(call, 'name') as QueueName // Only looked up.
  const record = call.app.metadata.queue(call.vhost, name) ?? { vhost: call.vhost, name }
  const bindings = [...call.app.metadata.bindings(call.vhost)].filter(
    ({ destination }) => destination.kind === 'queue' && destination.name === record.name,
  )
  return [defaultBindingJson(record), ...bindings.map(bindingJson)]
}

function syncInput(call: Call, { action }: JsonObject): ActionInput<typeof syncMirrors> {
  queueOf(call) // RabbitMQ reports a missing queue before an unknown action.
  if (action !== 'sync' && action !== 'cancel_sync') throw badRequest(['unknown', action ?? ''])
  return { action: action === 'sync' ? 'sync' : 'cancel' }
}

function statusJson({ replicas }: ActionOutput<typeof listReplicas>): Reply {
  return json(
    replicas.map(({ node, state, logIndex, commitIndex, epoch }) => ({
      'Node Name': node,
      'Raft State': state,
      'Log Index': logIndex ?? null,
      'Commit Index': commitIndex ?? null,
      Term: epoch,
    })),
  )
}

function nodeOf(_: Call, { node }: JsonObject): ActionInput<typeof addReplica> {
  return { node: textOf(node, 'node') }
}

function newReplicaOf(call: Call, body: JsonObject): ActionInput<typeof addReplica> {
  const name = parameter(call, 'name') as QueueName // Only looked up.
  if (call.app.metadata.queue(call.vhost, name) === undefined) throw replicaUnavailable('not_found')
  return nodeOf(call, body)
}

/** RabbitMQ responds with 503 to every failure except a classic queue and an unknown node. */
function replicaRefused(error: ActionError): HttpError | undefined {
  if (error.kind === 'rejected' || error.kind === 'unavailable') return undefined
  if (error.kind === 'missing') return badRequest('Node is not a cluster member')
  const response = replicaUnavailable(error.kind === 'lastReplica' ? 'last_node' : actionErrorText(error))
  response.isNotSubmitted = error.kind !== 'outcomeUnknown'
  return response
}

function replicaUnavailable(reason: string): HttpError {
  return notSubmitted(reason, 'service_unavailable')
}

function growInput(
  call: Call,
  { strategy = 'all', vhost_pattern, queue_pattern }: JsonObject,
): ActionInput<typeof growQueues> {
  return {
    node: parameter(call, 'node'),
    strategy: textOf(strategy, 'strategy'),
    vhostPattern: typeof vhost_pattern === 'string' ? vhost_pattern : undefined,
    queuePattern: typeof queue_pattern === 'string' ? queue_pattern : undefined,
  }
}

function nodeRefused(error: ActionError): HttpError | undefined {
  if (error.kind === 'invalidRegex') return badRequest(`invalid pattern: ${error.reason}`)
  return error.kind === 'missing' ? notFound() : undefined
}
