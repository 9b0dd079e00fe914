/**
 * A node that waits for the required feature flags (REQUIRED-1) can be the Raft leader. Until they are enabled, it may append
 * only entries that the cluster's former release can read, because a member may still return to that release.
 */
import { CHANGED_TYPE, type Command, followsOldRule, type Metadata } from '@warren/model'
import type { RaftNode } from '@warren/raft'
import type { LocalMember } from '../interfaces/metadata-access.ts'

type Declaration = Extract<Command, { kind: 'nodeDown' | 'nodeUnreachable' }>
type Leader = { readonly metadata: Metadata; readonly node: RaftNode; readonly self: LocalMember }

/** Before 0.4.0 an unreachable node was down at once, and before 0.6.0 each member went down separately. */
export function asReadableDeclaration({ featureFlags }: Metadata, command: Declaration): Command {
  const { kind, node, incarnation, returns } = command
  if (followsOldRule(featureFlags, 'unreachableIsDown')) return { kind: 'nodeDown', node, incarnation }
  if (!followsOldRule(featureFlags, 'logsAreNotCompared') || returns === undefined) return command
  return { kind, node, incarnation, returns }
}

/** Before 0.6.0 a marker named no members. */
export function hasPlainMarkers({ featureFlags }: Metadata): boolean {
  return followsOldRule(featureFlags, 'logsAreNotCompared')
}

/** Before 0.5.0 a node that had lost its data had to be forgotten before it could join again. */
export function mayReplaceMembers({ featureFlags }: Metadata): boolean {
  return !followsOldRule(featureFlags, 'wipedNodesAreForgotten')
}

/**
 * Whether the leader must wait before it declares members down. A restarted leader has applied the last entries before an
 * outage only with an entry of its own term, and one of them may enable the flag that OUTAGE-1 needs.
 */
export function mayLackFlagAfterOutage({ metadata, node, self }: Leader): boolean {
  const own = metadata.member(self.id)
  const hasRestarted = own?.running === true && own.incarnation < self.incarnation
  if (!hasRestarted || !followsOldRule(metadata.featureFlags, 'logsAreNotCompared')) return false
  return node.termAt(metadata.appliedIndex) !== node.term
}

/** Before 0.1.0 a node did not report its applied index, and does not do so until the flag is enabled. */
export function reportsAppliedIndexes({ featureFlags }: Metadata): boolean {
  return !followsOldRule(featureFlags, 'changesAreNotAwaited')
}

/** Before 0.8.0 `auto` meant `autoheal` for one or two disc nodes, and the metadata had none of the records of a pair. */
export function hasPairRules({ featureFlags }: Metadata): boolean {
  return !followsOldRule(featureFlags, 'pairsAutoheal')
}

/** The value that records a member's change of type. Before 0.8.0 it was that of a lost disk. */
export function changedTypeValue({ featureFlags }: Metadata): string {
  return followsOldRule(featureFlags, 'typeChangesAreReplacements') ? 'true' : CHANGED_TYPE
}
