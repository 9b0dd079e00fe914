/**
 * Whether other members may have served clients in another lineage. The leader of each side records the members that it
 * loses in the parameters `unreachable-member` (SPLIT-1 in the cluster's leader-duties.ts).
 */
import type { Metadata } from './metadata.ts'
import { UNREACHABLE_MEMBER } from './schema/parameters.ts'

export interface PossibleSplits {
  /** Changes whenever a possible split begins or ends. Empty if there has been none. */
  readonly version: string
  /** Whether another side may be serving clients now. */
  readonly isOngoing: boolean
}

/** O(members). */
export function possibleSplits(metadata: Metadata): PossibleSplits {
  const parts: string[] = []
  let isOngoing = false
  for (const { id, incarnation, running } of metadata.members()) {
    const lost = metadata.parameter({ component: UNREACHABLE_MEMBER, vhost: '', name: id })?.value
    if (lost === undefined) continue
    const hasReturned = incarnation > Number(lost)
    parts.push(`${lost}:${Number(hasReturned)}`)
    // After a merge, the parameter can name a member of the winning side, which has never been down.
    isOngoing ||= !hasReturned && !running
  }
  return { version: parts.join(), isOngoing }
}
