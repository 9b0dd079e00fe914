/**
 * MERGE-6 The winning side records what the losing side has revoked, also if it never had that access or keeps its own
 * version. It may later lose to a third side that still has the password, tag or permission.
 */
import type { MergeDefinition } from '../schema/command.ts'
import { keyOf } from '../state/partition-rules.ts'
import type { MetadataState } from '../state/state.ts'
import { type LosingSide, unknownVhostDeletion } from './deleted-vhosts.ts'

export interface RevokingSide extends LosingSide {
  readonly formerPasswords: ReadonlyMap<string, readonly string[]>
  /** The identifier of the last deletion of each user that the losing side has deleted. */
  readonly userDeletions: ReadonlyMap<string, string | undefined>
}

/** Adds the revocations that the definition's command does not show. */
export function withRevoked(state: MetadataState, lost: MergeDefinition, side: RevokingSide): MergeDefinition {
  const { command, isRecreated } = lost
  const isUser = command.kind === 'addUser' || command.kind === 'deleteUser'
  const formerPasswords = isUser ? side.formerPasswords.get(command.name) : undefined
  const userDeletion = isUser && isRecreated ? side.userDeletions.get(command.name) : undefined
  const vhostDeletion = unknownVhostDeletion(state, lost, side)
  // A vhost stays marked as recreated after the winning side has had that deletion, which must not be repeated.
  const isDeletionKnown =
    command.kind === 'addVhost' &&
    vhostDeletion === undefined &&
    side.vhostDeletions.some(({ name }) => name === command.name)
  const deletionId = userDeletion ?? vhostDeletion
  return {
    ...lost,
    isRecreated: isRecreated && !isDeletionKnown,
    ...(formerPasswords && { formerPasswords }),
    ...(deletionId !== undefined && { deletionId }),
  }
}

/**
 * For a change that the winning side does not take: a definition that only records it, and leaves the winning side's user or
 * vhost as it is. Undefined if there is nothing to record.
 */
export function asRecord(state: MetadataState, merged: MergeDefinition): MergeDefinition | undefined {
  const { recent, users, vhosts } = state
  if (recent.hasLastChangeOf(merged)) return undefined
  const { deletionId, ...rest } = merged
  const { command } = merged
  const record = { ...rest, seen: recent.seenAfterConflict(merged), isRecreated: false }

  if (command.kind === 'addUser' || command.kind === 'deleteUser') {
    const user = users.get(command.name)
    return {
      ...record,
      passwordChangeId: recent.get(keyOf('user', command.name))?.passwordChange?.id,
      command: user === undefined ? { kind: 'deleteUser', name: command.name } : { kind: 'addUser', ...user },
    }
  }
  if (command.kind !== 'addVhost' && command.kind !== 'deleteVhost') return undefined
  const vhost = vhosts.get(command.name)?.record
  // The winning side's own deletion must stay on record, because it keeps the losing side's grants out.
  const ownDeletion = recent.get(keyOf('vhost', command.name))?.deletion
  const carried = ownDeletion === undefined || merged.seen.includes(ownDeletion.id) ? { ...merged, ...record } : record
  if (vhost !== undefined) return { ...carried, command: { kind: 'addVhost', ...vhost } }
  if (deletionId === undefined) return undefined
  // A vhost that the losing side has added again must stay a conflict for a third side, which may be using it.
  const upToDeletion = { ...merged, seen: merged.seen.slice(0, merged.seen.indexOf(deletionId) + 1 || undefined) }
  return {
    ...record,
    seen: recent.seenAfterConflict(upToDeletion),
    command: { kind: 'deleteVhost', name: command.name },
  }
}
