/**
 * Whether other members may have served clients in another lineage. The leader of each side records the members that it
 * loses in the parameters `unreachable-member` (SPLIT-1 in the cluster's leader-duties.ts). A merge omits those of the
 * losing side, because the next ordinary restart of a winning member would look like the end of a split.
 */
import type { Metadata } from './metadata.ts'
import type { SetParameter } from './schema/command.ts'
import { UNREACHABLE_MEMBER } from './schema/parameters.ts'
import type { MemberRecord } from './schema/record.ts'

export interface PossibleSplits {
  /** Changes whenever a possible split begins or ends. Empty if there has been none. */
  readonly version: string
  /** Whether another side may be serving clients now. */
  readonly isOngoing: boolean
}

export function possibleSplitRecord({ id, incarnation }: MemberRecord): SetParameter {
  return { kind: 'setParameter', component: UNREACHABLE_MEMBER, vhost: '', name: id, value: String(incarnation) }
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
    // The parameter is set before the member is declared down.
    isOngoing ||= !hasReturned && !running
  }
  return { version: parts.join(), isOngoing }
}
