/** The sites of a cluster: a primary site that serves clients, and at most one standby site (decision 0069). */
import type { Epoch, Incarnation, NodeId, QueueUid, VhostName } from '@warren/kernel'

/** The site of a node whose configuration names none. */
export const DEFAULT_SITE = 'default'

export interface SitesRecord {
  /** The name of the primary site. The members of any other site are standby members. */
  readonly primary: string
  /** The number of forced promotions. Of two lineages, the one with more promotions wins. */
  readonly promotions: number
  /** The vhosts whose queues the standby site copies. Undefined means all. */
  readonly vhosts: readonly VhostName[] | undefined
  /**
   * The Raft index of the last command after which some existing queue needed a first copy. A lag that was measured
   * before that index says nothing about the present standby replicas.
   */
  readonly assignedAt: number
  /** The Raft index of the latest `rebalanceStandby`, until its replicas have moved. */
  readonly rebalanceBegunAt?: number | undefined
  /** The number of commands that have begun the restore of a stream (OFFSETGAP-3). */
  readonly streamRestores?: number
  /**
   * A stream that was declared before this Raft index may replace one that only a lost site had (OFFSETGAP-4). It is the
   * index of that site's latest return, or the largest integer if no node has returned.
   */
  readonly lostStreamsBefore?: number
  /** The planned switchover that is in progress. */
  readonly switchover: Switchover | undefined
  /** The latest switchover, if it was cancelled. */
  readonly cancelled: CancelledSwitchover | undefined
  /** Undefined if the primary site has never changed. */
  readonly lastChange: SiteChange | undefined
}

export interface Switchover {
  /** The Raft index of `beginSwitchover`, which identifies the attempt. */
  readonly begunAt: number
  /** `copying`: every durable queue is copied, with its transient messages. `paused`: the primary site serves no client. */
  readonly phase: 'copying' | 'paused'
  /** The operator accepts the loss of the messages in non-durable queues. */
  readonly isForced: boolean
}

export const CANCEL_REASONS = [
  'operator',
  'timeout',
  'nonDurableMessages',
  'membership',
  'cannotServe',
  'queuesAtRisk',
] as const
export type CancelReason = (typeof CANCEL_REASONS)[number]

export interface CancelledSwitchover {
  /** As in `Switchover`. */
  readonly begunAt: number
  readonly reason: CancelReason
}

/** The command that made the primary site the primary. */
export interface SiteChange {
  /** The lineage and Raft index, as in the `EpochRecord` of the epoch that the command began in every queue. */
  readonly begunAt: number
  /** True for a switchover, before which the standby replicas had everything. */
  readonly isPlanned: boolean
  /** True if the former primary site has lost its history: in a promotion, or in a switchover that one had to complete. */
  readonly isPromoted: boolean
}

export const INITIAL_SITES: SitesRecord = {
  primary: DEFAULT_SITE,
  promotions: 0,
  vhosts: undefined,
  assignedAt: 0,
  switchover: undefined,
  cancelled: undefined,
  lastChange: undefined,
}

/** Announces a new incarnation of a standby member, which still does not count as running. Ignored for other members. */
export interface StandbyUp {
  readonly kind: 'standbyUp'
  readonly node: NodeId
  readonly incarnation: Incarnation
  readonly host: string
  readonly clusterPort: number
  readonly amqpPort: number
  readonly version: string
  readonly featureFlags: readonly string[]
}

/** Selects the vhosts that the standby site copies. They need not exist yet. */
export interface SetStandbyVhosts {
  readonly kind: 'setStandbyVhosts'
  /** Undefined selects all vhosts. */
  readonly vhosts: readonly VhostName[] | undefined
}

/** Spreads the standby replicas evenly over the standby members. A replica that moves is copied again. */
export interface RebalanceStandby {
  readonly kind: 'rebalanceStandby'
}

/** Drops the standby replicas that have moved. Proposed once the standby site has had everything since `begunAt`. */
export interface FinishRebalance {
  readonly kind: 'finishRebalance'
  /** As `rebalanceBegunAt`. */
  readonly begunAt: number
}

/** Proposed by the leader of a restoring queue, once it has the standby site's copy on disk. */
export interface FinishRestore {
  readonly kind: 'finishRestore'
  readonly uid: QueueUid
  readonly epoch: Epoch
}

/** Proposed by a stream's leader that has lost files, instead of serving this epoch (RESORT-11). */
export interface RestoreStream {
  readonly kind: 'restoreStream'
  readonly uid: QueueUid
  readonly epoch: Epoch
  /** `streamRestores` at the start of the epoch, so that all streams of one lost disk count as one restore. */
  readonly earlierRestores: number
}

/** Proposed by a starting node whose message log has lost data, before it announces this incarnation (RESORT-9). */
export interface ReportLogLoss {
  readonly kind: 'reportLogLoss'
  /** Files are missing or truncated. Otherwise the log may still be the best of the incomplete replicas. */
  readonly lacksFiles?: boolean
  readonly node: NodeId
  readonly incarnation: Incarnation
}

/** Proposed by a standby member before it discards a replica, which then needs a first copy again (`assignedAt`). */
export interface InvalidateStandbyLag {
  readonly kind: 'invalidateStandbyLag'
}

/** Starts a planned switchover. Has no effect while one is in progress. */
export interface BeginSwitchover {
  readonly kind: 'beginSwitchover'
  /** As in `Switchover`. */
  readonly isForced?: boolean
}

export const SWITCHOVER_STEPS = ['pause', 'finish', 'cancel'] as const

/** Ignored unless the attempt is still in progress, and in the phase that precedes the step. */
export interface AdvanceSwitchover {
  readonly kind: 'advanceSwitchover'
  /** As in `Switchover`. */
  readonly begunAt: number
  readonly step: (typeof SWITCHOVER_STEPS)[number]
  /** For `cancel`. Default: `operator`. */
  readonly reason?: CancelReason
}

export type SiteCommand =
  | StandbyUp
  | SetStandbyVhosts
  | RebalanceStandby
  | FinishRebalance
  | FinishRestore
  | ReportLogLoss
  | RestoreStream
  | InvalidateStandbyLag
  | BeginSwitchover
  | AdvanceSwitchover
