/**
 * The exceptions to the rule that the winning side's change stays (decision 0018): a user that the losing side deleted is
 * deleted, and a password that it replaced is replaced, whatever else the winning side did to that user.
 *
 * The exceptions are made in what a node proposes, so replicas of all versions apply the same commands.
 */
import type { MergeDefinition } from '../schema/command.ts'
import { keyOf } from '../state/partition-rules.ts'
import { SEEN_MAX } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'

/** What the losing side knows about a user beyond its last change. */
export interface LostUser {
  readonly formerPasswords: readonly string[]
  /** The losing side deleted the user and added it again, and the winning side lacks that deletion. */
  readonly isReplaced: boolean
}

/** Returns a definition that takes effect despite a conflict, or undefined if `merged` revokes nothing. */
export function asRevocation(
  { users, recent }: MetadataState,
  merged: MergeDefinition,
  { formerPasswords, isReplaced }: LostUser,
): MergeDefinition | undefined {
  const { command } = merged
  if (command.kind !== 'addUser' && command.kind !== 'deleteUser') return undefined
  const user = users.get(command.name)
  if (user === undefined || recent.hasLastChangeOf(merged)) return undefined
  const own = recent.get(keyOf('user', command.name))
  const unseen = (own?.seen ?? []).filter((change) => !merged.seen.includes(change))
  const overriding = { ...merged, seen: [...unseen.slice(-1), ...merged.seen.slice(1 - SEEN_MAX)] }
  // A user that the winning side has deleted and added again is not the one that the losing side deleted.
  const isAnotherUser = own?.deletion !== undefined && unseen.includes(own.deletion.id)
  if (command.kind === 'deleteUser') return isAnotherUser ? undefined : overriding
  if (isReplaced && !isAnotherUser) return overriding
  if (user.passwordHash === command.passwordHash) return undefined
  const isFormer = formerPasswords.includes(user.passwordHash) && !own?.formerPasswords?.includes(command.passwordHash)
  return isFormer ? { ...overriding, command: { ...command, tags: user.tags }, isRecreated: false } : undefined
}
