/** Listing, declaring, deleting and purging queues, and synchronising their mirrors. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { permissionsToDeclareQueue } from '@warren/broker'
import type { FieldTable } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import { declarer, domainErrorText, type QueueRecord, withDefaultType } from '@warren/model'
import {
  type ActionInput,
  findingsByQueue,
  gatherRows,
  isQueueDown,
  membersOf,
  messagesIn,
  type QueueView,
  queueNumbers,
  queueOwner,
  syncMirrors,
} from '@warren/operations'
import { z } from 'zod'
import { bindingJson, defaultBindingJson } from '../answers/binding-json.ts'
import { queueConsumerJson } from '../answers/live-json.ts'
import { readTable } from '../answers/properties-json.ts'
import { queueJson, queueWithoutStatistics } from '../answers/queue-json.ts'
import { inOrder, type QueueOrder, queueOrder } from '../answers/queue-order.ts'
import {
  isWanted,
  nameFilter,
  pageAnswer,
  pageOf,
  selected,
  slicePage,
  sorted,
  sortPath,
  withColumns,
} from '../answers/selection.ts'
import { type Answer, CREATED, DONE, json, list } from '../http/answer.ts'
import { type Call, parameter } from '../http/call.ts'
import {
  endpoint,
  FREE_OBJECT,
  PAGE_QUERY,
  QUERY_FLAG,
  RATES_QUERY,
  type Resources,
  SORT_QUERY,
} from '../http/endpoint.ts'
import { demandPermissions } from '../http/permissions.ts'
import { badRequest, unavailable } from '../http/refusal.ts'
import { isObject, type JsonObject, textOf } from '../http/request-body.ts'
import { requestAsUser } from '../messaging/as-user.ts'
import { actionEndpoint } from './action-endpoint.ts'
import { consumerTimeouts, queueOf, queuesOf, queueViews } from './queue-lookup.ts'

/** Processing this many takes a few milliseconds. */
const SHOWN_AT_ONCE = 250
const CONTENTS_KEYS = /\b(?:messages_persistent|message_bytes_persistent|head_message_timestamp)\b/

const LIST_QUERY = { ...PAGE_QUERY, ...RATES_QUERY }
const DELETE_QUERY = {
  'if-empty': QUERY_FLAG.describe('Refuse if the queue has messages'),
  'if-unused': QUERY_FLAG.describe('Refuse if the queue has consumers'),
}
const QUEUE_BODY = z.object({
  durable: z.boolean().default(false),
  auto_delete: z.boolean().default(false),
  arguments: FREE_OBJECT.optional(),
  node: z.string().optional().describe("The node for the queue's leader"),
})
const ACTION_BODY = z.object({ action: z.enum(['sync', 'cancel_sync']) })

export const QUEUE_ROUTES: Resources = {
  '/queues': { GET: endpoint('management', 'List queues', listQueues, { query: LIST_QUERY }) },
  '/queues/detailed': {
    GET: endpoint('management', 'List queues with all details', listQueues, { query: LIST_QUERY }),
  },
  '/queues/:vhost': {
    GET: endpoint('management', 'List the queues of a virtual host', listQueues, { query: LIST_QUERY }),
  },
  '/queues/:vhost/:name': {
    GET: endpoint('management', 'Get a queue', showQueue, { query: RATES_QUERY }),
    PUT: endpoint('management', 'Declare a queue', declareQueue, { body: QUEUE_BODY }),
    DELETE: endpoint('management', 'Delete a queue', deleteQueue, { query: DELETE_QUERY }),
  },
  '/queues/:vhost/:name/bindings': {
    GET: endpoint('management', 'List the bindings of a queue', queueBindings, { query: SORT_QUERY }),
  },
  '/queues/:vhost/:name/contents': { DELETE: endpoint('management', 'Purge a queue', purgeQueue) },
  '/queues/:vhost/:name/actions': {
    POST: actionEndpoint(syncMirrors, syncInput, { body: ACTION_BODY, status: [204] }),
  },
}

async function listQueues(call: Call): Promise<Answer> {
  const { query, growthOf } = call
  const records = queuesOf(call)
  const isPlain = query.get('disable_stats') === 'true'
  const hasTotals = query.get('enable_queue_totals') === 'true'
  const ownerOf = await ownerDetails(call, isPlain ? [] : records)
  const findingsOf = await findingFields(call)
  const show = (view: QueueView): JsonObject => {
    if (!isPlain) return { ...queueJson(view, growthOf), ...ownerOf(view), ...findingsOf(view) }
    return { ...(hasTotals ? withTotals(view) : queueWithoutStatistics(view)), ...findingsOf(view) }
  }
  const contents = !isPlain && isWanted(query, CONTENTS_KEYS)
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
    return pageAnswer(page, placed.map(withColumns(query)), { filtered: matching.length, total: records.length })
  }
  const viewOf = await queueViews(call, records, options)
  if (page !== undefined || field !== '')
    return selected(await inTurns(records, (record) => show(viewOf(record))), query, true)
  return list(shownQueues(records, (record) => withColumns(query)(show(viewOf(record)))))
}

/** The connection that owns an exclusive queue. Connections are gathered only if the response can show one. */
async function ownerDetails(call: Call, records: readonly QueueRecord[]): Promise<(view: QueueView) => JsonObject> {
  if (!isWanted(call.query, /owner_pid_details/)) return () => ({})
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
  if (call.query.get('columns')?.split(',').includes('findings') !== true) return () => ({})
  const findingsOf = await findingsByQueue(call)
  return ({ record }) => ({ findings: findingsOf(record).map(({ code, severity }) => ({ code, severity })) })
}

async function ordered(
  call: Call,
  records: readonly QueueRecord[],
  order: QueueOrder | undefined,
): Promise<readonly QueueRecord[]> {
  const isReversed = call.query.get('sort_reverse') === 'true'
  if (order === undefined) return isReversed ? records.toReversed() : records
  const members = membersOf(call)
  const up = order.needsNumbers ? records.filter((record) => !isQueueDown(record, members)) : []
  const numbers = await queueNumbers(call, up, { contents: false, warnings: [] })
  return inOrder(order, { records, members, numbers, isReversed })
}

/** Of thousands a few at a time: clients and heartbeats come in between. */
async function inTurns<Item>(records: readonly QueueRecord[], show: (record: QueueRecord) => Item): Promise<Item[]> {
  const items: Item[] = []
  for (const record of records) {
    if (items.length > 0 && items.length % SHOWN_AT_ONCE === 0) await nextTurn()
    items.push(show(record))
  }
  return items
}

function* shownQueues(
  records: readonly QueueRecord[],
  show: (record: QueueRecord) => JsonObject,
): Iterable<JsonObject> {
  for (const record of records) yield show(record)
}

function withTotals(view: QueueView): JsonObject {
  const basics = queueWithoutStatistics(view)
  const { statistics } = view
  if (statistics === undefined) return basics
  const { messagesReady: ready, messagesUnacknowledged: unacknowledged } = statistics
  const messages = messagesIn(statistics)
  const totals = { messages, messages_ready: ready, messages_unacknowledged: unacknowledged }
  return { ...basics, ...totals, state: 'running' }
}

async function showQueue(call: Call): Promise<Answer> {
  const record = queueOf(call)
  if (call.query.get('disable_stats') === 'true') {
    const viewOf = await queueViews(call, [record], { statistics: false })
    return json(withColumns(call.query)(queueWithoutStatistics(viewOf(record))))
  }
  const viewOf = await queueViews(call, [record], { contents: true })
  const view = viewOf(record)
  const shown = { ...queueJson(view, call.growthOf), ...(await ownerDetails(call, [record]))(view) }
  if (view.isDown) return json(withColumns(call.query)(shown))
  const consumers = await call.app.queueConsumers(record)
  const known = consumers.ok ? consumers.value : []
  const tagOf = (consumer: (typeof known)[number] | undefined) => consumer?.consumerTag ?? null
  const timeoutMs = consumerTimeouts(call)(record)
  const details = known.map((consumer) => ({
    ...queueConsumerJson(consumer, record, view.members),
    consumer_timeout: timeoutMs,
  }))
  return json(
    withColumns(call.query)({
      ...shown,
      consumer_details: details,
      deliveries: [],
      incoming: [],
      exclusive_consumer_tag: tagOf(known.find(({ exclusive }) => exclusive)),
      single_active_consumer_tag: record.settings.singleActiveConsumer
        ? tagOf(known.find(({ active }) => active))
        : null,
    }),
  )
}

async function declareQueue(call: Call, body: JsonObject): Promise<Answer> {
  const name = parameter(call, 'name')
  const exists = call.app.metadata.queue(call.vhost, name as QueueName) !== undefined // Looked up only.
  const queue = { durable: flag(body, 'durable'), autoDelete: flag(body, 'auto_delete'), arguments: tableOf(body) }
  const { node } = body
  if (node === undefined || node === call.node.name) {
    const spec = { queue: name, exclusive: false, ...queue }
    await requestAsUser(call, spec, (channel, done) => channel.declareQueue(spec, done))
  } else await declareOn(call, textOf(node, 'node'), queue)
  return exists ? DONE : CREATED
}

async function declareOn(
  call: Call,
  node: string,
  queue: { durable: boolean; autoDelete: boolean; arguments: FieldTable },
): Promise<void> {
  const { app, visitor, vhost } = call
  const name = parameter(call, 'name') as QueueName // Checked by the metadata.
  const member = [...app.metadata.members()].find((one) => one.name === node && one.running)
  if (member === undefined) throw badRequest(`Node ${node} could not be contacted`)
  const isNew = app.metadata.queue(vhost, name) === undefined
  await demandPermissions(call, permissionsToDeclareQueue(name, queue.arguments, isNew))
  const type = app.metadata.defaultQueueType(vhost) ?? call.node.settings.defaultQueueType
  const typed = withDefaultType(queue.arguments, type, { ...queue, exclusive: false })
  const outcome = await app.propose({
    kind: 'declareQueue',
    vhost,
    name,
    ...queue,
    arguments: typed,
    exclusive: false,
    serverNamed: false,
    leader: member.id,
    mirrors: [],
    ...declarer(app.metadata.featureFlags, visitor.user.name),
  })
  if (outcome.ok) return
  if (outcome.error.kind === 'unavailable') throw unavailable(outcome.error.text)
  throw badRequest(domainErrorText(outcome.error).text)
}

async function deleteQueue(call: Call): Promise<Answer> {
  const { name } = queueOf(call)
  const ifUnused = call.query.get('if-unused') === 'true'
  const ifEmpty = call.query.get('if-empty') === 'true'
  await requestAsUser(call, {}, (channel, done) => channel.deleteQueue({ queue: name, ifUnused, ifEmpty }, done))
  return DONE
}

async function purgeQueue(call: Call): Promise<Answer> {
  const { name } = queueOf(call)
  await requestAsUser(call, {}, (channel, done) => channel.purgeQueue(name, done))
  return DONE
}

function queueBindings(call: Call): Answer {
  const record = queueOf(call)
  const bindings = [...call.app.metadata.bindings(call.vhost)].filter(
    ({ destination }) => destination.kind === 'queue' && destination.name === record.name,
  )
  return selected([defaultBindingJson(record), ...bindings.map(bindingJson)], call.query)
}

function syncInput(call: Call, { action }: JsonObject): ActionInput<typeof syncMirrors> {
  queueOf(call) // RabbitMQ reports a missing queue before an unknown action.
  if (action !== 'sync' && action !== 'cancel_sync') throw badRequest(['unknown', action ?? ''])
  return { action: action === 'sync' ? 'sync' : 'cancel' }
}

/** Accepts a boolean or its text, as RabbitMQ does. */
export function flag(body: JsonObject, name: string): boolean {
  const value = body[name]
  if (value === undefined || value === null || value === false || value === 'false') return false
  if (value === true || value === 'true') return true
  throw badRequest(['not_boolean', value])
}

export function tableOf(body: JsonObject): FieldTable {
  const { arguments: table } = body
  return isObject(table) ? readTable(table, 'arguments') : []
}
