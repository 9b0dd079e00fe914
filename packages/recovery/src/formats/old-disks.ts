/** The evidence that the disks of releases before 0.6.0 lack. */
import type { NodeId } from '@warren/kernel'
import { followsOldRule, type Metadata } from '@warren/model'

/** The Raft logs cannot be compared before the cluster has enabled the flag, which a starting node may still await. */
export function comparesRaftLogs({ featureFlags }: Metadata): boolean {
  return !followsOldRule(featureFlags, 'logsAreNotCompared')
}

/**
 * True if the node's previous run wrote no notes of the holes in its queue logs (POSITION-6). `metadata` must be from before
 * the announcement, so that the node's record lists the flags of that run.
 */
export function lacksNotesOfHoles(metadata: Metadata, self: NodeId): boolean {
  return followsOldRule(new Set(metadata.member(self)?.featureFlags), 'logsAreNotCompared')
}
