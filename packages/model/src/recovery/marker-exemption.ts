import type { MemberRecord } from '../schema/record.ts'
import { isMemberAbsent } from './member-state.ts'

/**
 * MARKER-4 A marker in the Raft log says nothing about the disk of a demoted member, unless a disc node is absent. Such a
 * member applies entries without waiting for its disk (DRIVER-7), and would keep the markers from naming any index.
 */
export function isExemptFromMarkers(metadata: { members(): readonly MemberRecord[] }, member: MemberRecord): boolean {
  if (member.demotion === undefined) return false
  return !metadata.members().some((other) => other.role === 'disc' && isMemberAbsent(other))
}
