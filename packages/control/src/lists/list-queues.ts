/**
 * `list_queues`. The queues come from the metadata, and their leaders are queried only if a column needs statistics.
 * Those columns are blank for a queue that is down or whose leader does not respond.
 */

import type { NodeId, VhostName } from '@warren/kernel'
import { policyDefinitionText, type QueueRecord, quorumPrioritiesOf } from '@warren/model'
import {
  ABSENT,
  type Columns,
  consumerCapacity,
  contentPlaces,
  countersListedAs,
  gatherRows,
  idleSeconds,
  isLocalNode,
  isMirrored,
  isQueueDown,
  listQueues,
  mayBeSyncing,
  membersOf,
  messagesIn,
  movingTo,
  type QueueView,
  queueMemoryBytes,
  queueNumbers,
  queueOwner,
  queueState,
  quorumMembers,
  type Row,
  type StatisticsJson,
  shownNode,
  shownNodes,
  showQueueProcessId,
  synchronisedMirrors,
  toRow,
  typedTable,
} from '@warren/operations'
import type { Json } from '@warren/rpc'
import { resultOf } from '../adapter/action-command.ts'
import { type AppContext, flagOption, vhostOption } from '../adapter/command.ts'
import { chosenColumns, type Listed } from './columns.ts'

type QueueItem = QueueView & {
  readonly exclusiveConsumer: Row | undefined
}
type Live = (statistics: StatisticsJson) => Json

const STATIC_COLUMNS: Columns<QueueItem> = {
  name: ({ record }) => record.name,
  durable: ({ record }) => record.durable,
  auto_delete: ({ record }) => record.autoDelete,
  arguments: ({ record }) => typedTable(record.arguments),
  policy: ({ record }) => record.policy ?? ABSENT,
  pid: (item) => replicaPid(item, item.record.leader),
  owner_pid: ({ record, members }) => queueOwner(record, members) ?? ABSENT,
  exclusive: ({ record }) => record.exclusiveOwner !== undefined,
  exclusive_consumer_pid: ({ exclusiveConsumer }) => exclusiveConsumer?.['channel_pid'] ?? ABSENT,
  exclusive_consumer_tag: ({ exclusiveConsumer }) => exclusiveConsumer?.['consumer_tag'] ?? ABSENT,
  slave_pids: (item) => mirrorPids(item, item.record.mirrors),
  synchronised_slave_pids: (item) => mirrorPids(item, synchronisedMirrors(item.record)),
  mirror_pids: (item) => mirrorPids(item, item.record.mirrors),
  synchronised_mirror_pids: (item) => mirrorPids(item, synchronisedMirrors(item.record)),
  state: stateOf,
  type: ({ record }) => record.settings.type,
  members: (item) => groupNames(item, quorumMembers(item.record)),
  online: (item) => groupNames(item, onlineMembers(item)),
  // RabbitMQ does not list the remaining columns for classic queues.
  leader: ({ members, record }) => shownNode(members, record.leader),
  process: (item) => nodeName(item, item.record.leader),
  mirrors: (item) => nodeNames(item, item.record.mirrors),
  synchronised_mirrors: (item) => nodeNames(item, synchronisedMirrors(item.record)),
  sync_set: (item) => item.record.syncSet.map((node) => nodeName(item, node)),
  epoch: ({ record }) => record.epoch,
  former_names: ({ record }) => [...(record.former?.names ?? [])],
  quorum_priorities: ({ record }) => quorumPrioritiesOf(record) ?? ABSENT,
  paused: ({ record }) => record.pausedAtMs !== undefined,
  moving_to: (item) => movingTo(item) ?? ABSENT,
  operator_policy: ({ record }) => record.operatorPolicy ?? ABSENT,
  effective_policy_definition: ({ definition }) =>
    definition === undefined ? ABSENT : policyDefinitionText(definition),
}

const LIVE_COLUMNS: Readonly<Record<string, Live>> = {
  messages_ready: (statistics) => statistics.messagesReady,
  messages_unacknowledged: (statistics) => statistics.messagesUnacknowledged,
  messages_delayed: ({ messagesDelayed }) => messagesDelayed ?? ABSENT,
  message_groups: ({ messageGroups }) => messageGroups ?? ABSENT,
  messages: messagesIn,
  messages_ready_ram: (statistics) => contentPlaces(statistics).messages_ready_ram,
  messages_unacknowledged_ram: (statistics) => statistics.messagesUnacknowledged,
  messages_ram: (statistics) => contentPlaces(statistics).messages_ram,
  messages_persistent: ({ messagesPersistent }) => messagesPersistent ?? ABSENT,
  message_bytes: (statistics) => statistics.messageBytesReady + statistics.messageBytesUnacknowledged,
  message_bytes_ready: (statistics) => statistics.messageBytesReady,
  message_bytes_unacknowledged: (statistics) => statistics.messageBytesUnacknowledged,
  message_bytes_ram: (statistics) => contentPlaces(statistics).message_bytes_ram,
  message_bytes_persistent: ({ messageBytesPersistent }) => messageBytesPersistent ?? ABSENT,
  head_message_timestamp: ({ headTimestamp }) => headTimestamp ?? ABSENT,
  messages_dlx: ({ messagesDeadLettered = 0 }) => messagesDeadLettered,
  ...Object.fromEntries(
    countersListedAs('column').map(({ name, read }): [string, Live] => [
      name,
      (statistics) => read(statistics) ?? ABSENT,
    ]),
  ),
  consumers: (statistics) => statistics.consumers,
  consumer_utilisation: consumerCapacity,
  consumer_capacity: consumerCapacity,
  memory: queueMemoryBytes,
  segments: ({ stream }) => stream?.segments ?? ABSENT,
  // RabbitMQ does not have the remaining columns.
  disk_bytes: ({ stream }) => stream?.diskBytes ?? ABSENT,
  first_offset: ({ stream }) => stream?.firstOffset ?? ABSENT,
  committed_offset: ({ stream }) => (stream === undefined ? ABSENT : stream.endOffset - 1),
  deduplication_ids: ({ idsRemembered }) => idsRemembered ?? ABSENT,
  last_publish_at: ({ activity }) => timeText(activity.lastPublishAt),
  last_delivery_at: ({ activity }) => timeText(activity.lastDeliveryAt),
  activity_known_since: ({ activity }) => timeText(activity.knownSince),
  idle_seconds: idleSeconds,
}

/** In UTC, so that the texts sort by time. */
function timeText(atMs: number | null | undefined): Json {
  return typeof atMs === 'number' ? new Date(atMs).toISOString() : ABSENT
}

/** The leader scans every message for these columns. */
const CONTENTS_COLUMNS = ['messages_persistent', 'message_bytes_persistent', 'head_message_timestamp']

const COLUMNS: Columns<QueueItem> = {
  ...STATIC_COLUMNS,
  ...Object.fromEntries(
    Object.entries(LIVE_COLUMNS).map(([name, live]) => [
      name,
      ({ statistics }: QueueItem): Json => (statistics === undefined ? ABSENT : live(statistics)),
    ]),
  ),
}
/** ctl has a generated copy. */
export const QUEUE_COLUMNS: readonly string[] = Object.keys(COLUMNS)
const PRESET = ['name', 'messages']

export async function queueList(context: AppContext): Promise<Listed> {
  const { app, request } = context
  const columns = chosenColumns(request.columns, QUEUE_COLUMNS, PRESET)
  const members = membersOf({ app })
  const isDown = (record: QueueRecord): boolean => isQueueDown(record, members)
  const vhost = vhostOption(request) as VhostName // Only looked up.
  const all = await resultOf(context, listQueues, { vhosts: [vhost] })
  const records = all.filter((record) => isWanted(context, record, isDown(record)))
  const warnings: string[] = []
  const up = records.filter((record) => !isDown(record))
  const asked = columns.some((column) => Object.hasOwn(LIVE_COLUMNS, column))
    ? up
    : up.filter((record) => columns.includes('state') && mayBeSyncing(record, members))
  const contents = CONTENTS_COLUMNS.some((column) => columns.includes(column))
  const numbers = await queueNumbers(context, asked, { contents, warnings })
  const needsConsumers = columns.some((column) => column.startsWith('exclusive_consumer'))
  const consumers = needsConsumers ? await exclusiveConsumers(context, vhost, warnings) : undefined
  const itemOf = (record: QueueRecord): QueueItem => ({
    record,
    members,
    isDown: isDown(record),
    definition: app.metadata.policyDefinitionOf(record),
    statistics: numbers.get(record.uid),
    exclusiveConsumer: consumers?.get(record.name),
  })
  return { rows: queueRows(records.values(), itemOf, columns), warnings }
}

function* queueRows(
  records: Iterable<QueueRecord>,
  itemOf: (record: QueueRecord) => QueueItem,
  columns: readonly string[],
): Iterable<Row> {
  for (const record of records) yield toRow(itemOf(record), COLUMNS, columns)
}

function isWanted(context: AppContext, record: QueueRecord, isDown: boolean): boolean {
  const { request } = context
  if (flagOption(request, 'local') && !isLocalNode(context, record.leader)) return false
  const online = flagOption(request, 'online')
  const offline = flagOption(request, 'offline')
  if (online === offline) return true
  return offline === isDown
}

/** By queue name. */
async function exclusiveConsumers(
  context: AppContext,
  vhost: VhostName,
  warnings: string[],
): Promise<ReadonlyMap<Json, Row>> {
  const columns = ['vhost', 'queue_name', 'channel_pid', 'consumer_tag', 'exclusive']
  const gathered = await gatherRows(context, { what: 'consumers', columns })
  warnings.push(...gathered.warnings)
  const exclusive = gathered.rows.filter((row) => row['exclusive'] === true && row['vhost'] === vhost)
  return new Map(exclusive.map((row) => [row['queue_name'] ?? ABSENT, row]))
}

/** The state is `{syncing, N}` during synchronisation, as in RabbitMQ, although the queue stays available. */
function stateOf(item: QueueItem): Json {
  const state = queueState(item)
  return typeof state === 'string' ? state : ['syncing', state.syncing]
}

function replicaPid({ record, members }: Pick<QueueView, 'record' | 'members'>, replica: NodeId): string {
  const member = members.get(replica)
  return member === undefined ? ABSENT : showQueueProcessId(member.name, member.incarnation, record.uid)
}

/** Blank for a queue that is not mirrored. Only mirrors on running nodes are listed. */
function mirrorPids(item: QueueItem, mirrors: readonly NodeId[]): Json {
  if (!isMirrored(item.record)) return ABSENT
  const running = mirrors.filter((mirror) => item.members.get(mirror)?.running === true)
  return running.map((mirror) => replicaPid(item, mirror))
}

function onlineMembers({ members, record }: QueueItem): readonly NodeId[] | undefined {
  return quorumMembers(record)?.filter((node) => members.get(node)?.running === true)
}

function groupNames({ members }: QueueItem, nodes: readonly NodeId[] | undefined): Json {
  return nodes === undefined ? ABSENT : shownNodes(members, nodes)
}

/** Blank for a queue without replicas. */
function nodeNames(item: QueueItem, nodes: readonly NodeId[]): Json {
  const { record } = item
  const hasReplicas = isMirrored(record) || quorumMembers(record) !== undefined
  return hasReplicas ? nodes.map((node) => nodeName(item, node)) : ABSENT
}

function nodeName({ members }: QueueItem, node: NodeId): string {
  return members.get(node)?.name ?? node
}

const UNRESPONSIVE_COLUMNS: Columns<Pick<QueueView, 'record' | 'members'>> = {
  name: ({ record }) => record.name,
  durable: ({ record }) => record.durable,
  auto_delete: ({ record }) => record.autoDelete,
  arguments: ({ record }) => typedTable(record.arguments),
  pid: (item) => replicaPid(item, item.record.leader),
  recoverable_slaves: (item) =>
    item.record.syncSet.filter((node) => node !== item.record.leader).map((node) => replicaPid(item, node)),
}

/** The queues that are not down, and whose leader does not respond. */
export async function listUnresponsiveQueues(context: AppContext): Promise<Listed> {
  const { app, request } = context
  const columns = chosenColumns(request.columns, Object.keys(UNRESPONSIVE_COLUMNS), ['name'])
  const members = membersOf({ app })
  const isAsked = (record: QueueRecord): boolean =>
    !isQueueDown(record, members) && !(flagOption(request, 'local') && !isLocalNode(context, record.leader))
  const records = [...app.metadata.queues(vhostOption(request) as VhostName)].filter(isAsked) // Only looked up.
  const answered = await queueNumbers(context, records, { contents: false, warnings: [] })
  // A queue that was deleted or changed meanwhile is not reported.
  const unresponsive = records.filter(
    (record) => !answered.has(record.uid) && app.metadata.queueByUid(record.uid) === record,
  )
  return { rows: unresponsive.map((record) => toRow({ record, members }, UNRESPONSIVE_COLUMNS, columns)), warnings: [] }
}
