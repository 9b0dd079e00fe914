/** The dependencies and settings of a `MetadataService`. */

import type { Clock, Lineage, Log, NodeId, Random, Timers } from '@warren/kernel'
import type { Actor, Command, Metadata } from '@warren/model'
import type { ControlLanes, Heartbeat, OwnVitals, Peer } from './interfaces/control.ts'
import type { DiskActivity } from './interfaces/health.ts'
import type { ClusterSettings, LocalMember, ProposeDone } from './interfaces/metadata-access.ts'
import type { RaftRecovery, RaftStore } from './interfaces/raft-store.ts'
import type { PartitionHandling } from './partition/partition-handling.ts'
import type { PromotionCounts } from './peers/promotion-count.ts'
import type { ReadLag } from './protocol/promotion-messages.ts'
import type { RebuildSettings } from './replicas/replica-rebuilder.ts'
import type { CheckStart } from './sites/standby-member.ts'

/**
 * Intercepts a command before it is proposed. A filter calls `next.propose`, or calls `done` asynchronously. `countMax`
 * is that of `Proposal`, and stays with its command through the later filters.
 */
export type ProposalFilter = (
  command: Command,
  done: ProposeDone,
  next: { readonly metadata: Metadata; propose(command: Command, done: ProposeDone, countMax?: number): void },
) => void

export interface MetadataServiceOptions {
  readonly self: LocalMember
  readonly store: RaftStore
  /** From `RaftLog.open`, `foundCluster`, or BLANK_RECOVERY for a ram node and for one that has just joined. */
  readonly recovery: RaftRecovery
  /** The last known members, which are dialled until the replica has caught up. Empty for a founding node. */
  readonly contacts: readonly Peer[]
  /**
   * In a detached copy: returns a member's new address, while the metadata has that of the original. Returns undefined
   * for a member that must not be dialled.
   */
  readonly relocate?: ((peer: Peer) => Peer | undefined) | undefined
  readonly lanes: ControlLanes
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly settings?: Partial<ClusterSettings>
  /** MIXED-3. The heartbeat interval of an earlier start, if it was longer. */
  readonly formerHeartbeatMs?: number | undefined
  /** The lineage that a blank log follows: from the join, or the last known one. Default: the founding lineage. */
  readonly lineage?: Lineage
  /** The forced promotions of that lineage, and the most that the node has known of. Default: none. */
  readonly promotions?: PromotionCounts | undefined
  /** Reads the lag that this node has stored as a standby member, for the report of a promotion. */
  readonly readLag?: ReadLag
  /** Default: auto. */
  readonly partitionHandling?: PartitionHandling
  /** Default: replicas are never rebuilt. */
  readonly rebuild?: RebuildSettings
  /** Starts a new lineage alone and removes these members (force_boot, forget_cluster_node --offline). */
  readonly forced?: { readonly forget: readonly NodeId[]; readonly actor?: Actor }
  /** The node has left a lineage, and must compare its data with current metadata. A standby member then waits for it. */
  readonly hasLostHistory?: boolean
  /** LEARNER-7. Default: no check. */
  readonly checkStandbyStart?: CheckStart
  /** Enforce this node's configuration, in this order. */
  readonly proposalFilters?: readonly ProposalFilter[]
  /** True while the start imports its definitions, which must not fail for a ram node that is absent (PAIR-7). */
  readonly isStarting?: () => boolean
  /** Default: the node reports no health, and is never demoted. */
  readonly diskActivity?: DiskActivity
  /** Supplies the application's part of each heartbeat. */
  readonly vitals?: () => OwnVitals
  /** Receives the heartbeats of the peers that have not diverged. */
  readonly onHeartbeat?: (node: NodeId, heartbeat: Heartbeat) => void
  /** Called once if the store fails. The durable state is then unknown, so the node must stop. */
  readonly onFailure: (error: Error) => void
}
