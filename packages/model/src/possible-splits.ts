/**
 * Whether other members may have served clients in another lineage. The leader of each side records the members that it
 * loses in the parameters `unreachable-member` (SPLIT-1 in the cluster's leader-duties.ts). A merge omits those of the
 * losing side, because the next ordinary restart of a winning member would look like the end of a split.
 *
 * A forced promotion counts as a split that has ended, because the old site has served clients that the new site knows
 * nothing about. A planned switchover changes nothing, so the members of both sites count.
 */
import type { Metadata } from './metadata.ts'
import { isMemberAbsent } from './recovery/member-state.ts'
import type { SetParameter } from './schema/command.ts'
import { UNREACHABLE_MEMBER } from './schema/parameters.ts'
import type { MemberRecord } from './schema/record.ts'

export interface PossibleSplits {
  /** Changes whenever a possible split begins or ends. Empty if there has been none. */
  readonly version: string
  /** Whether another side may be serving clients now. */
  readonly isOngoing: boolean
}

/** The value is the member's incarnation, or a list of that and its count of returns. */
export function possibleSplitRecord({ id, incarnation, returns }: MemberRecord): SetParameter {
  const value = JSON.stringify(returns === 0 ? incarnation : [incarnation, returns])
  return { kind: 'setParameter', component: UNREACHABLE_MEMBER, vhost: '', name: id, value }
}

/** O(members). */
export function possibleSplits(metadata: Metadata): PossibleSplits {
  const { promotions } = metadata.sites
  const parts = promotions === 0 ? [] : [`promotion ${promotions}`]
  const { apart } = metadata
  let isOngoing = false
  for (const member of metadata.allMembers()) {
    const { id, incarnation, returns } = member
    // The entry that begins a lineage takes the other side's members down before their parameters are set.
    isOngoing ||= apart.includes(id) && isMemberAbsent(member)
    const lost = metadata.parameter({ component: UNREACHABLE_MEMBER, vhost: '', name: id })?.value
    if (lost === undefined) continue
    const [lostIncarnation = 0, lostReturns = 0] = (lost.match(/\d+/g) ?? []).map(Number)
    const hasReturned = incarnation === lostIncarnation ? returns > lostReturns : incarnation > lostIncarnation
    parts.push(`${lost}:${Number(hasReturned)}`)
    // The parameter is set before the member is declared down.
    isOngoing ||= !hasReturned && isMemberAbsent(member)
  }
  return { version: parts.join(), isOngoing }
}
