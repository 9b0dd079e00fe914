/** A node's reports on its process, its counters, the cluster and the queues that it leads. */

import type {
  ActivityReport,
  DeadByType,
  DeadLetterArrivals,
  DeathCounts,
  DeduplicationFacts,
  Histogram,
  LostMessages,
  QueueContents,
  QueueStatistics,
  QueueTrend,
  QueueWaits,
  RecentRates,
} from '@warren/broker'
import type { Duplicate, SettingDifference } from '@warren/cluster'
import type { NodeName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { MqttCounts } from '@warren/mqtt-state'
import type { ProtocolSums } from '@warren/session'
import type { TransactionSummary, TransactionTotals } from '@warren/transactions'

/** One node's view of the cluster. */
export type NodeView = {
  /** The name of the metadata leader. */
  readonly leader: string | null
  /** The names of the reachable nodes. */
  readonly reaches: readonly string[]
  /** When each node became unreachable, in milliseconds since 1970. */
  readonly misses_since: Readonly<Record<string, number>>
  /** `alone`: the node serves clients without the other nodes. */
  readonly partition: 'paused' | 'alone' | null
  /** Advice for the operator while there is no metadata quorum. */
  readonly way_out: string | null
}

/** The state of a queue on its leader. */
export interface LeaderQueueState {
  readonly record: QueueRecord
  readonly numbers: QueueStatistics
  readonly trend: QueueTrend | undefined
  /** Messages wait, and no consumer has credit for one. */
  readonly lacksConsumerCredit: boolean
  /** Messages wait because of the limit on the delivery rate. */
  readonly isRateLimited?: boolean
  /** An exclusive or single active consumer receives all messages. */
  readonly isOneServed: boolean
  /** Messages that were damaged on disk, in the order of the queue. */
  readonly lost: readonly LostMessages[]
  readonly deadLetterArrivals?: Readonly<DeadLetterArrivals> | undefined
  /** Only for the queue of a transactional exchange. */
  readonly transactions?: TransactionSummary | undefined
  /** The names of the full or unavailable queues for which this queue's dead-lettered or committed messages wait. */
  readonly blockingQueues?: readonly string[]
}

/** A replicated queue's last assigned index, its last confirmed index, and the index that each replica has reached. */
export type ReplicationFacts = {
  readonly last: number
  readonly safe: number
  /** By node id. */
  readonly reached: { readonly [node: string]: number }
}

/**
 * `replication` is set for a quorum or mirrored queue, and `syncing` counts the messages sent to mirrors that are synchronising. The
 * content statistics are computed only on request.
 */
export type LeaderStatistics = QueueStatistics &
  Partial<QueueContents> &
  Partial<QueueWaits> &
  DeduplicationFacts & {
    readonly syncing?: number
    /** Set while `cancel_sync_queue` keeps the new replica of a move from synchronising. */
    readonly isMovePaused?: boolean
    /** Set while a replica stays out of sync only until its node is readmitted (LATE-4). */
    readonly excludesReplica?: boolean
    readonly replication?: ReplicationFacts
    /** Absent for a queue that is not in use. */
    readonly recent?: RecentRates
    /** Absent until the queue drops or dead-letters a message. */
    readonly deaths?: DeathCounts
    readonly activity: ActivityReport
  }

/** The statistics are plain numbers, so nodes exchange them unchanged. */
export type StatisticsJson = { readonly [Field in keyof LeaderStatistics]: LeaderStatistics[Field] }

export type ListenerSnapshot = {
  /** `[::]`, `127.0.0.1`. */
  readonly interface: string
  readonly port: number
  /** `amqp`, `clustering`, `http`. */
  readonly protocol: string
  readonly purpose: string
  /** The first expiry in the certificate chains that the listener uses, in milliseconds since 1970. */
  readonly expiresAtMs?: number
  /** The subject of that certificate. */
  readonly expiringSubject?: string
}

export type SalvageReport = {
  readonly vhost: string
  readonly queue: string
  /** The messages that have not been republished yet. */
  readonly messages: number
  readonly file: string
  readonly state: 'publishing' | 'waiting' | 'kept'
  /** Why republishing is waiting, or empty. */
  readonly reason: string
  /** The messages republished since the node started. */
  readonly published: number
}

/** Totals since the process started. */
export type DiskWork = { readonly count: number; readonly bytes: number; readonly tookMs: number }

/** A synchronous write also counts as a sync. */
export type DiskSnapshot = { readonly reads: DiskWork; readonly writes: DiskWork; readonly syncs: DiskWork }

export type LocalAlarm = 'memory' | 'disk' | 'file_descriptor_limit'

type StallReport = {
  /** When it began, in milliseconds since 1970. */
  readonly atMs: number
  readonly delayMs: number
  readonly cpuMs: number
  /** The heaviest during the stall. Null if none did a significant part of the work. */
  readonly vhost: string | null
  readonly connection: string | null
}

/** The state of a node's process. Nodes send it to each other as JSON. */
export type NodeSnapshot = {
  readonly name: string
  readonly osProcessId: number
  readonly operatingSystem: string
  readonly uptimeSeconds: number
  /** The version of Warren. */
  readonly version: string
  /** The RabbitMQ version that the node reports to clients. */
  readonly rabbitmqVersion: string
  /** `process.version`, shown in place of the Erlang version. */
  readonly runtimeVersion: string
  readonly dataDirectory: string
  readonly configFiles: readonly string[]
  /** `<stdout>` for standard output. */
  readonly logFiles: readonly string[]
  /** `node_tags`. */
  readonly tags: Readonly<Record<string, string>>
  /** The product as the operator has named it. */
  readonly product: { readonly name: string; readonly version: string }
  readonly alarms: readonly LocalAlarm[]
  /** When each alarm was raised, in milliseconds since 1970. */
  readonly alarmsSinceMs: Readonly<Record<string, number>>
  /** The vhosts that cause a shortage on the node. */
  readonly vhostAlarms: readonly { readonly vhost: string; readonly resource: string; readonly sinceMs: number }[]
  readonly listeners: readonly ListenerSnapshot[]
  /** Resident memory, and its known parts. */
  readonly memory: { readonly totalBytes: number; readonly parts: readonly (readonly [string, number])[] }
  /** The memory that clients make the node hold, and the heap. */
  readonly memoryUses: readonly { readonly use: string; readonly bytes: number; readonly limitBytes: number }[]
  /** 0 means no limit. */
  readonly memoryLimitBytes: number
  readonly diskFreeBytes: number
  /** 0 means no limit. */
  readonly diskFreeLimitBytes: number
  /** Absent from a node with in-memory storage. */
  readonly disk?: DiskSnapshot
  readonly fileDescriptors: {
    readonly total: number
    readonly totalLimit: number
    readonly sockets: number
    readonly socketsLimit: number
  }
  /** How far the node's clock is ahead of the other nodes'. */
  readonly clockAheadMs: number
  readonly differingSettings: readonly SettingDifference[]
  readonly netTicktimeSeconds: number
  /** The SASL mechanisms offered to clients. */
  readonly authMechanisms: readonly string[]
  /** The enabled protocol plugins. */
  readonly protocolPlugins: readonly string[]
  /** The number of CPUs. */
  readonly processors: number
  readonly connectionCount: number
  /** `cluster_formation.target_cluster_size_hint`. */
  readonly targetClusterSize: number
  /** The longest event loop delay in each of the last 60 seconds, newest last. */
  readonly loopDelayMsBySecond: readonly number[]
  /** An upper bound on the CPU time within each of those delays. For the remainder, the thread was not scheduled. */
  readonly loopDelayCpuMsBySecond: readonly number[]
  /** The main thread, then the I/O threads. Absent while the application is stopped. */
  readonly threads?: readonly ThreadLoad[]
  /** The last stall of a second or more of CPU time, if it was within five minutes. */
  readonly lastStall?: StallReport
  /** The second processes of members that this node has refused within an hour. */
  readonly duplicates: readonly Duplicate[]
  /** The messages that this node saved for republishing, as the losing side of a partition. */
  readonly keptAside: readonly SalvageReport[]
}

type LoginCounts = { readonly succeeded: number; readonly failed: number }

/** Deliveries to a node's clients since it started. */
export type DeliveryTotals = {
  /** To consumers and by `basic.get`. */
  readonly delivered: number
  /** The part of `delivered` that needed no acknowledgement. */
  readonly deliveredNoAck: number
  /** The part of `delivered` by `basic.get`, with and without acknowledgement. */
  readonly got: number
  readonly gotNoAck: number
  readonly getsEmpty: number
  readonly acknowledged: number
  readonly redelivered: number
}

/** A node's gauges, and its counters since it started. Nodes send them to each other as JSON. */
export type NodeTotals = DeliveryTotals & {
  readonly connections: number
  readonly channels: number
  readonly consumers: number
  /** Channels that have published. */
  readonly publishers: number
  /** The message counts cover the queues that the node leads. */
  readonly messagesReady: number
  readonly messagesUnacknowledged: number
  /** In the streams that the node leads, which `messagesReady` does not include. */
  readonly streamMessages: number
  readonly messagesDelayed: number
  readonly messagesDeadLettered: number
  readonly messageBytesReady: number
  readonly messageBytesUnacknowledged: number
  readonly queueConsumers: number
  /** Messages that are only on disk, those of mirrors included. A message in several queues counts once. */
  readonly messagesPagedOut: number

  /** By protocol, since the last reset. */
  readonly logins: { readonly amqp091: LoginCounts; readonly http: LoginCounts }

  readonly connectionsOpened: number
  readonly connectionsClosed: number
  readonly channelsOpened: number
  readonly channelsClosed: number
  readonly queuesDeclared: number
  readonly queuesCreated: number
  readonly queuesDeleted: number

  readonly published: number
  /** The part of `published` that requested a confirm. */
  readonly publishedConfirm: number
  readonly confirmed: number
  readonly nacked: number
  readonly dropped: number
  readonly returned: number
  /** The deliveries from quorum queues. */
  readonly ofQuorum: DeliveryTotals
  /** Into queues while this node was their leader. */
  readonly enqueued: number
  readonly diskWrites: number
  /** Reads of paged-out messages from the message log. */
  readonly diskReads: number
  /** Traffic of closed connections. */
  readonly vhostBytes: readonly (readonly [vhost: string, received: number, sent: number])[]
}

/** The figures that a node's metrics show in addition to its `NodeTotals`. */
export interface ScrapedFacts {
  /** The counters of each protocol since the node started. */
  readonly protocols: readonly ProtocolSums[]
  /** The time from enqueue to first delivery, since the node started. */
  readonly waitsMs: Histogram
  /** The trace spans that a collector accepted, and those that were dropped. */
  readonly spans: { readonly sent: number; readonly lost: number }
  readonly deadLettered: DeadByType
  /** Messages that were discarded because their queue has no dead letter exchange. */
  readonly dropped: DeadByType
  /** Messages that were damaged on this node's disk and had no other replica, since the node started. */
  readonly damaged: number
  readonly mqtt: MqttCounts
  readonly transactions: TransactionTotals
  readonly connections: ConnectionSums
  readonly channels: ChannelSums
  /** This node's state of the metadata Raft group. */
  readonly raft: {
    readonly term: number
    readonly commitIndex: number
    readonly appliedIndex: number
    readonly lastIndex: number
    readonly snapshotIndex: number
    readonly commitLatencyMs: number
  }
  readonly peers: readonly { readonly name: NodeName; readonly reachable: boolean }[]
}

export interface ConnectionSums {
  /** The four counters are totals since the node started. */
  readonly receivedBytes: number
  readonly receivedCount: number
  readonly sentBytes: number
  readonly sentCount: number
  /** The current value. */
  readonly sendPending: number
}

/** Current values. */
export interface ChannelSums {
  readonly messagesUnacknowledged: number
  readonly messagesUnconfirmed: number
  readonly messagesUncommitted: number
  readonly acksUncommitted: number
  readonly prefetchCount: number
  readonly globalPrefetchCount: number
}

export interface ThreadLoad {
  /** `main`, or `io-1` and so on. */
  readonly name: string
  /** The part of the last five to ten seconds in which the thread had work, from 0 to 1. */
  readonly load: number
  /** The same for the last minute. Absent in the application's first minute. */
  readonly minuteLoad?: number
  /** The sockets of an I/O thread. */
  readonly connections?: number
}
