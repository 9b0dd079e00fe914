/** What a MetadataService is made of, and what it tells the application. */

import type { Clock, Lineage, Log, NodeId, Random, Timers } from '@warren/kernel'
import type { Command, Metadata } from '@warren/model'
import type { ControlLanes, OwnVitals, Peer } from './interfaces/control.ts'
import type { ClusterSettings, LocalMember, ProposeDone } from './interfaces/metadata-access.ts'
import type { RaftRecovery, RaftStore } from './interfaces/raft-store.ts'
import type { PartitionHandling } from './partition/partition-handling.ts'

/** Sees a command before this node proposes it. It calls `next.propose`, or else calls `done` itself, but never at once. */
export type ProposalFilter = (
  command: Command,
  done: ProposeDone,
  next: { readonly metadata: Metadata; propose(command: Command, done: ProposeDone): void },
) => void

export interface MetadataServiceOptions {
  readonly self: LocalMember
  readonly store: RaftStore
  /** From `RaftLog.open`, `foundCluster`, or BLANK_RECOVERY for a ram node and for one that has just joined. */
  readonly recovery: RaftRecovery
  /** Whom to dial before the metadata names this node: the members as last seen. Empty for a founding node. */
  readonly contacts: readonly Peer[]
  readonly lanes: ControlLanes
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly settings?: Partial<ClusterSettings>
  /** Which history a blank log is to follow: of the join, or as last known. Default: the founding one. */
  readonly lineage?: Lineage
  /** Default: auto. */
  readonly partitionHandling?: PartitionHandling
  /** Go on alone at the start, whatever the others decided, and take these members out (force_boot, forget --offline). */
  readonly forced?: { readonly forget: readonly NodeId[] }
  /** The rules of this node's configuration, applied in this order. */
  readonly proposalFilters?: readonly ProposalFilter[]
  /** For the other members to know. */
  readonly vitals?: () => OwnVitals
  /** The store failed, so what is durable is unknown: the node must stop. Called once. */
  readonly onFailure: (error: Error) => void
}
