/** The JSON of a node, and the counters of all nodes for the overview, the node list and their history. */
import { AUTH_MECHANISMS } from '@warren/auth'
import type { Json, MemberRecord } from '@warren/model'
import {
  byGroup,
  clusterTotals,
  type DiskSnapshot,
  type DiskWork,
  groupPartitions,
  isExpectedProcess,
  type ListenerSnapshot,
  mergeSnapshots,
  messagesIn,
  type NodeSnapshot,
  type NodeTotals,
  type Place,
  snapshotsOf,
  visibleMembers,
} from '@warren/operations'
import type { GroupProcess, Listener, Node } from '@warren/operations/types'
import type { JsonObject } from '../http/request-body.ts'
import type { Counters, GrowthOf } from './rates.ts'

const PLAIN_TYPES = ['direct', 'fanout', 'headers', 'topic'].map((name) => ({
  name,
  description: `AMQP ${name} exchange, as per the AMQP specification`,
  enabled: true,
}))

export const EXCHANGE_TYPES: NonNullable<Node['exchange_types']> = [
  ...PLAIN_TYPES,
  { name: 'x-consistent-hash', description: 'Consistent Hashing Exchange', enabled: true },
  { name: 'x-local-random', description: 'Picks one random local binding (queue) to route via (to).', enabled: true },
  { name: 'x-modulus-hash', description: 'Modulus Hashing Exchange', enabled: true },
  { name: 'x-recent-history', description: 'Recent History Exchange.', enabled: true },
  { name: 'x-delayed-message', description: 'Delayed Message Exchange.', enabled: true },
  { name: 'x-message-deduplication', description: 'Message Deduplication Exchange.', enabled: true },
  { name: 'x-transactional', description: 'Routes messages when their transaction commits.', enabled: true },
  { name: 'x-random', description: 'Randomly picks a binding (queue) to route via (to).', enabled: true },
]

export function listenerJson(
  { interface: address, port, protocol }: ListenerSnapshot,
  node: string,
): Listener & JsonObject {
  return {
    node,
    protocol,
    ip_address: address.replace(/^\[(.*)\]$/, '$1'),
    port,
    tls: /^https|\/ssl$/.test(protocol),
    socket_opts: {},
  }
}

/** RabbitMQ's web contexts, one per HTTP listener. The port is a string. */
export function contextsJson(listeners: readonly ListenerSnapshot[], node: string): NonNullable<Node['contexts']> {
  return listeners
    .filter(({ protocol }) => protocol.startsWith('http'))
    .map(({ interface: address, port, purpose, protocol }) => {
      const tls = protocol.startsWith('https') ? { ssl: 'true' } : {}
      const ip = address === '[::]' ? {} : { ip: address } // RabbitMQ shows it only when it is configured.
      return { node, description: purpose, path: '/', ...ip, port: String(port), ...tls, ssl_opts: [] }
    })
}

export function churn(totals: NodeTotals): Counters {
  return {
    channel_closed: totals.channelsClosed,
    channel_created: totals.channelsOpened,
    connection_closed: totals.connectionsClosed,
    connection_created: totals.connectionsOpened,
    queue_created: totals.queuesCreated,
    queue_declared: totals.queuesDeclared,
    queue_deleted: totals.queuesDeleted,
  }
}

/**
 * A node is one process. Monitoring tools alert on `proc_used / proc_total`, so the limit is RabbitMQ's default for
 * Erlang processes.
 */
const PROCESSES = { used: 1, limit: 1_048_576 }

interface ProcessFacts {
  readonly member: MemberRecord
  /** Undefined if the node is down or does not respond. */
  readonly snapshot: NodeSnapshot | undefined
  readonly totals: NodeTotals | undefined
}

/** A node group has the record of its first node. It has no snapshot while one of its processes does not respond. */
interface NodeFacts extends Omit<ProcessFacts, 'totals'> {
  /** Begins with `member`. */
  readonly processes: readonly ProcessFacts[]
  /** The nodes that this node cannot reach. */
  readonly partitions: readonly string[]
}

export function nodeJson(
  { member, snapshot, processes, partitions }: NodeFacts,
  growthOf: GrowthOf,
): Node & JsonObject {
  const known = {
    name: member.name,
    type: member.role,
    ...(member.isStandby && { standby: true }),
    ...(processes.length > 1 && { processes: processes.map(processJson) }),
  }
  if (snapshot === undefined) return { ...known, running: false }
  const { disk, fileDescriptors, memory } = snapshot
  const gauges = {
    disk_free: snapshot.diskFreeBytes,
    fd_used: fileDescriptors.total,
    mem_used: memory.totalBytes,
    proc_used: PROCESSES.used,
    // Includes the listening sockets. Nagios's check_rabbitmq_server takes 0 for a missing value, which is critical.
    sockets_used: fileDescriptors.sockets + snapshot.listeners.length,
  }
  const responding = processes.filter((one) => one.snapshot !== undefined)
  const totals = responding.flatMap((one) => one.totals ?? [])
  const counters = { ...gauges, ...(totals.length === responding.length ? sumOf(totals.map(churn)) : {}) }
  const diskKey = responding.map(({ member: { id, incarnation } }) => `${id} ${incarnation}`).join(' ')
  return {
    ...known,
    applications: [{ name: 'warren', description: 'Warren', version: snapshot.version }],
    auth_mechanisms: mechanismsJson(snapshot.authMechanisms),
    being_drained: member.isDraining,
    cluster_links: [],
    config_files: snapshot.configFiles,
    contexts: contextsJson(snapshot.listeners, member.name),
    db_dir: snapshot.dataDirectory,
    disk_free_alarm: snapshot.alarms.includes('disk'),
    disk_free_limit: snapshot.diskFreeLimitBytes,
    enabled_plugins: ['rabbitmq_management', 'rabbitmq_prometheus', ...snapshot.protocolPlugins],
    ...versionsJson(snapshot),
    exchange_types: EXCHANGE_TYPES,
    fd_total: fileDescriptors.totalLimit,
    log_files: snapshot.logFiles,
    mem_alarm: snapshot.alarms.includes('memory'),
    mem_calculation_strategy: 'rss',
    mem_limit: snapshot.memoryLimitBytes,
    net_ticktime: snapshot.netTicktimeSeconds,
    os_pid: String(snapshot.osProcessId),
    partitions,
    proc_total: PROCESSES.limit,
    processors: snapshot.processors,
    rates_mode: 'basic',
    run_queue: 0,
    running: true,
    sockets_total: fileDescriptors.socketsLimit,
    threads: (snapshot.threads ?? []).map(({ minuteLoad: _, ...thread }) => thread),
    uptime: snapshot.uptimeSeconds * 1000,
    ...growthOf(`node ${member.id}`, counters).details(counters, 'node_stats'),
    ...(disk === undefined ? {} : diskJson(disk, diskKey, growthOf)),
  }
}

function processJson({ member: { name }, snapshot }: ProcessFacts): GroupProcess & JsonObject {
  if (snapshot === undefined) return { name, running: false }
  return {
    name,
    running: true,
    os_pid: String(snapshot.osProcessId),
    mem_used: snapshot.memory.totalBytes,
    mem_limit: snapshot.memoryLimitBytes,
    mem_alarm: snapshot.alarms.includes('memory'),
  }
}

/** Node.js takes the place of Erlang. */
export function versionsJson({ rabbitmqVersion, runtimeVersion }: NodeSnapshot) {
  return {
    rabbitmq_version: rabbitmqVersion,
    erlang_version: runtimeVersion.replace(/^v/, ''),
    erlang_full_version: `Node.js ${runtimeVersion}`,
  }
}

function mechanismsJson(enabled: readonly string[]): NonNullable<Node['auth_mechanisms']> {
  return Object.entries(AUTH_MECHANISMS).flatMap(([name, description]) =>
    enabled.includes(name) ? [{ name, description, enabled: true }] : [],
  )
}

/** Categories of the Erlang runtime that have no counterpart. rabbitmqadmin 2 fails on a response without them. */
const EMPTY_CATEGORIES = `allocated_unused atom code connection_channels connection_other connection_readers
connection_writers metadata_store metadata_store_ets metrics mgmt_db mnesia msg_index other_ets plugins queue_procs
quorum_ets quorum_queue_procs reserved_unallocated stream_queue_coordinator_procs stream_queue_procs
stream_queue_replica_reader_procs`.split(/\s/)

/** The same memory under RabbitMQ's categories. */
export function memoryCategoriesJson({ memory }: NodeSnapshot): JsonObject {
  const { heap = 0, buffers = 0 } = Object.fromEntries(memory.parts)
  return {
    ...Object.fromEntries(EMPTY_CATEGORIES.map((name) => [name, 0])),
    binary: buffers,
    other_proc: heap,
    other_system: Math.max(0, memory.totalBytes - heap - buffers),
  }
}

export function memoryUsesJson(snapshot: NodeSnapshot | undefined): JsonObject {
  const uses = snapshot?.memoryUses ?? []
  return Object.fromEntries(uses.map(({ use, bytes, limitBytes }) => [use, { bytes, limit: limitBytes }]))
}

/** The memory use by category, and the total. */
export function memoryJson({ memory }: NodeSnapshot): JsonObject {
  const { totalBytes } = memory
  return {
    ...Object.fromEntries(memory.parts),
    strategy: 'rss',
    total: { allocated: totalBytes, erlang: totalBytes, rss: totalBytes },
  }
}

/** Disk activity under RabbitMQ's names. `key` identifies the process, because the counters restart with it. */
export function diskJson({ reads, writes, syncs }: DiskSnapshot, key: string, growthOf: GrowthOf): JsonObject {
  const ofSort = (sort: 'read' | 'write' | 'sync', { count, bytes, tookMs }: DiskWork): Record<string, Json> => {
    const name = `io_${sort}`
    const counters = { [`${name}_count`]: count, ...(sort === 'sync' ? {} : { [`${name}_bytes`]: bytes }) }
    // Rates have two decimals, which is too coarse for the milliseconds of a mostly idle disk.
    const growth = growthOf(`${name} ${key}`, { ...counters, microseconds: tookMs * 1000 })
    const { [`${name}_count`]: lately, microseconds = 0 } = growth.rates
    return {
      ...growth.details(counters, 'node_stats'),
      [`${name}_avg_time`]: meanMs(tookMs, count),
      // Despite its name, this is the mean between the last two samples (RabbitMQ).
      [`${name}_avg_time_details`]: {
        rate: lately === undefined ? growth.unknown : meanMs(microseconds / 1000, lately),
      },
    }
  }
  return { ...ofSort('read', reads), ...ofSort('write', writes), ...ofSort('sync', syncs) }
}

function meanMs(tookMs: number, count: number): number {
  return count === 0 ? 0 : Math.round((tookMs / count) * 1000) / 1000
}

/** The key of the cluster's totals in `Rates`. */
export const OVERVIEW = 'overview'

type Sum = (pick: (one: NodeTotals) => number) => number

export function lengthsOf(sum: Sum): Counters {
  const inStreams = sum((one) => one.streamMessages)
  const ready = sum((one) => one.messagesReady) + inStreams
  const unacknowledged = sum((one) => one.messagesUnacknowledged)
  return { messages: sum(messagesIn) + inStreams, messages_ready: ready, messages_unacknowledged: unacknowledged }
}

export function messageCounters(sum: Sum): Counters {
  const noAck = sum((one) => one.deliveredNoAck - one.gotNoAck)
  const delivered = sum((one) => one.delivered)
  const [get, getNoAck] = [sum((one) => one.got), sum((one) => one.gotNoAck)]
  return {
    ack: sum((one) => one.acknowledged),
    confirm: sum((one) => one.confirmed),
    deliver: delivered - noAck - get - getNoAck,
    deliver_get: delivered,
    deliver_no_ack: noAck,
    disk_reads: sum((one) => one.diskReads),
    disk_writes: sum((one) => one.diskWrites),
    drop_unroutable: sum((one) => one.dropped),
    get,
    get_empty: sum((one) => one.getsEmpty),
    get_no_ack: getNoAck,
    nack: sum((one) => one.nacked),
    publish: sum((one) => one.published),
    redeliver: sum((one) => one.redelivered),
    return_unroutable: sum((one) => one.returned),
  }
}

export function addTo(sums: Record<string, number>, counters: Counters): void {
  for (const name in counters) sums[name] = (sums[name] ?? 0) + (counters[name] ?? 0)
}

export function sumOf(all: readonly Counters[]): Counters {
  const sums: Record<string, number> = {}
  for (const counters of all) addTo(sums, counters)
  return sums
}

/** One entry for each single node and each node group (PROJECTION-1). */
export async function nodeFacts(place: Place): Promise<readonly NodeFacts[]> {
  const [answers, totals] = await Promise.all([snapshotsOf(place), clusterTotals(place)])
  const snapshots = new Map<string, NodeSnapshot>(answers.map((snapshot) => [snapshot.name, snapshot]))
  const partitions = groupPartitions(place)
  const all = visibleMembers(place).map((member) => ({
    member,
    snapshot: snapshots.get(member.name),
    totals: totals.get(member.name),
  }))

  return [...byGroup(all, ({ member }) => member)].flatMap(([name, processes]) => {
    const [first, ...additional] = processes
    if (first === undefined) return []
    const isWhole = processes.every(({ member, snapshot }) => snapshot !== undefined || !isExpectedProcess(member))
    const siblings = additional.flatMap(({ snapshot }) => snapshot ?? [])
    const snapshot = isWhole && first.snapshot !== undefined ? mergeSnapshots(first.snapshot, siblings) : undefined
    return { member: first.member, snapshot, processes, partitions: partitions.get(name) ?? [] }
  })
}

/** The nodes, followed by each additional node by itself, which a request may name too. */
export function withAdditionalNodes(nodes: readonly NodeFacts[]): readonly NodeFacts[] {
  const additional = nodes.flatMap(({ processes }) => processes.slice(1))
  return [...nodes, ...additional.map((one) => ({ ...one, processes: [one], partitions: [] }))]
}

/** Undefined if no member has the name. */
export async function factsOfNode(place: Place, name: string): Promise<NodeFacts | undefined> {
  return withAdditionalNodes(await nodeFacts(place)).find(({ member }) => member.name === name)
}
