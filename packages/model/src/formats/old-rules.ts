/**
 * The rules by which earlier releases decided a command, each with the feature flag that ended it. They must never change:
 * a Raft log is replayed under the flags that were enabled at each entry, and must lead to the same state as it did then.
 * A node serves only when none of them applies any more (REQUIRED-1).
 */

const ENDED_BY = {
  /** A change is confirmed before the other nodes have applied it. */
  changesAreNotAwaited: 'seen_changes',
  /** A queue does not record which replica was in sync last, and a new lineage takes no member down. */
  successorsAreUnordered: 'replica_succession',
  /** No change is remembered for a merge after a partition. */
  definitionsAreNotRemembered: 'merged_definitions',
  /** Patterns that RE2 does not support are refused. */
  patternsLackLookAround: 'look_around',
  /**
   * Changes of a queue in place, and of its replicas, are neither remembered for a merge nor refused in a partition.
   */
  queueChangesAreNotMerged: 'portable_queue_changes',
  /** Some policy keys exclude queue types. */
  keysExcludeQueueTypes: 'rabbitmq_4_policy_matching',
  /** A queue does not record its number of replicas before a member was removed. */
  groupSizesAreForgotten: 'queue_maintenance',
  /** `Proposal.countMax` is ignored, and most internal queues count towards `max-queues`. */
  limitsAreInexact: 'exact_limits',
  /** A shovel's progress is a parameter like any other. */
  shovelProgressIsPlain: 'shovel_progress',
  /** An unreachable node is down at once, and loses its transient queues. */
  unreachableIsDown: 'warren_0.4.0',
  /** No node of a second site can join. */
  sitesAreRefused: 'warren_0.4.0',
  /** Quorum queues have two priorities, and ignore the configured group size. */
  quorumQueuesLackDefaults: 'warren_0.4.0',
  /** A changed or merged shovel loses its position in a stream. */
  shovelsLosePositions: 'warren_0.4.0',
  /** An expired queue always discards its messages. */
  expiryDiscardsMessages: 'warren_0.5.0',
  /** A node that has lost its data must be forgotten before it rejoins. */
  wipedNodesAreForgotten: 'warren_0.5.0',
  /** A queue that loses all its primary replicas also loses its standby copy. */
  standbyCopiesAreDiscarded: 'warren_0.5.0',
  /** A rebalance deletes a standby replica before its successor is complete. */
  standbysMoveAtOnce: 'warren_0.5.0',
  /** A change of the primary site can delete durable queues. */
  switchoverDeletesQueues: 'warren_0.5.0',
  /** A site with one disc node remembers no definitions for a merge. */
  standbysCannotSplit: 'warren_0.5.0',
  /** A policy that names only nodes of the other site places no mirrors. */
  otherSitesGetNoMirrors: 'warren_0.5.0',
  /** Nodes do not compare their logs, and members that have restarted together go down one by one. */
  logsAreNotCompared: 'warren_0.6.0',
  /** The policy key target-group-size has no effect. */
  targetGroupSizeIsIgnored: 'warren_0.6.0',
  /** After force_boot, an outdated queue waits for the standby site. */
  forcedRestoresWait: 'warren_0.6.0',
  /** A redeclare of a stream may give any initial offset. */
  initialOffsetsAreIgnored: 'warren_0.6.0',
  /** A change is refused if it would remove an imported policy from its classic queues. */
  importedPoliciesAreFixed: 'warren_0.7.0',
  /** A queue without mirrors keeps no earlier epochs for its parted replicas. */
  partedEpochsAreDropped: 'warren_0.7.0',
  /** With one or two disc nodes, `auto` means `autoheal`, and no arbiter or unreached ram node is recorded. */
  pairsAutoheal: 'warren_0.8.0',
  /** A policy's delivery-limit discards the messages of every classic queue that it matches. */
  classicLimitsDiscard: 'warren_0.8.0',
  /** A queue of dropped messages exists only as long as its source. */
  retentionNeedsSource: 'warren_0.8.0',
  /** A declaration replaces any transient queue of an unreachable node with an empty one. */
  stalledQueuesAreReplaced: 'warren_0.8.0',
  /** A quorum queue or stream that was declared on too few nodes grows only by an operator. */
  smallGroupsStaySmall: 'warren_0.8.0',
  /** A policy that lists other nodes removes an in-sync mirror before its replacement is in sync. */
  unlistedMirrorsLeaveAtOnce: 'warren_0.8.0',
  /** A member that changes its type is recorded like one that has lost its disk. */
  typeChangesAreReplacements: 'warren_0.8.0',
  /** A merge records what the losing side has revoked only if it changes the user on the winning side. */
  revocationsAreNotCarried: 'warren_0.8.0',
  /** The metadata has no history of changes. */
  changesLackHistory: 'warren_0.8.0',
} as const

export type OldRule = keyof typeof ENDED_BY

export function flagThatEnds(rule: OldRule): string {
  return ENDED_BY[rule]
}

/** `enabled` is the cluster's `featureFlags`. */
export function followsOldRule(enabled: ReadonlySet<string>, rule: OldRule): boolean {
  return !enabled.has(ENDED_BY[rule])
}
