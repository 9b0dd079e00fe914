/**
 * Shows whether the cluster may have had two sides during a commit. Each side of a partition that keeps serving has its
 * own leader of a mirrored queue, so one side can decide an attempt that the other side aborts.
 */
import type { MetadataAccess } from '@warren/cluster'
import { possibleSplits } from '@warren/model'

const ONGOING = 'ongoing'

/** A text that changes with every possible split. It is stored with a decision. O(members). */
export function splitVersion({ current: metadata, suspectsSplit }: MetadataAccess): string {
  const { version, isOngoing } = possibleSplits(metadata)
  const mayBeSplit = isOngoing || suspectsSplit || metadata.apart.length > 0
  return mayBeSplit ? ONGOING : `${metadata.lineage} ${version}`
}

export function mayHaveSplitSince(earlier: string, metadata: MetadataAccess): boolean {
  return earlier === ONGOING || earlier !== splitVersion(metadata)
}
