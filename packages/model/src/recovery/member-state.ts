/**
 * The state of a member, derived from its record. development/recovery-model.md has the transitions. A caller asks one of the
 * questions below or switches over the state, so a new state does not compile until every question has an answer for it.
 */
import type { MemberRecord } from '../schema/record.ts'

export type MemberState =
  /** Has joined the primary site, and has never started. */
  | 'joined'
  /** Exactly the members whose record says `running`. Maintenance mode is not a state of its own. */
  | 'running'
  /** Has missed its heartbeats, and may continue in the same incarnation. */
  | 'unreachable'
  /** Its incarnation has ended. */
  | 'down'
  /** Belongs to the standby site. The metadata does not say whether its process runs. */
  | 'standby'
  /** Belongs to the site that has lost to a promotion, and has not returned since. */
  | 'missedPromotion'
  /** Is not, or no longer, a member. */
  | 'removed'

export function memberState(member: MemberRecord | undefined): MemberState {
  if (member === undefined) return 'removed'
  if (member.running) return 'running'
  if (member.mayReturn) return 'unreachable'
  if (member.hasMissedPromotion === true) return 'missedPromotion'
  if (member.isStandby) return 'standby'
  return member.incarnation === 0 ? 'joined' : 'down'
}

const ANSWERS: Readonly<Record<MemberState, Readonly<Record<'isLive' | 'mayReturn' | 'isAbsent', boolean>>>> = {
  joined: { isLive: false, mayReturn: false, isAbsent: true },
  running: { isLive: true, mayReturn: false, isAbsent: false },
  unreachable: { isLive: true, mayReturn: true, isAbsent: true },
  down: { isLive: false, mayReturn: false, isAbsent: true },
  standby: { isLive: false, mayReturn: false, isAbsent: false },
  missedPromotion: { isLive: false, mayReturn: false, isAbsent: false },
  removed: { isLive: false, mayReturn: false, isAbsent: false },
}

/** True until the member's incarnation ends. Its clients and its transient queues may still exist. */
export function isMemberLive(member: MemberRecord | undefined): boolean {
  return ANSWERS[memberState(member)].isLive
}

/** True while the cluster waits for the member to continue without a restart. */
export function mayMemberReturn(member: MemberRecord | undefined): boolean {
  return ANSWERS[memberState(member)].mayReturn
}

/** True for a member that should serve clients and does not. */
export function isMemberAbsent(member: MemberRecord | undefined): boolean {
  return ANSWERS[memberState(member)].isAbsent
}
