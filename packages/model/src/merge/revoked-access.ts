/**
 * The exceptions to the rule that the winning side's change stays (decision 0018): a user that the losing side deleted is
 * deleted, a password that it replaced is replaced, and a user keeps only the tags, permissions and old password that
 * both sides allow.
 *
 * The exceptions are made in what a node proposes, so replicas of all versions apply the same commands.
 */

import { followsOldRule } from '../formats/old-rules.ts'
import { compilePattern } from '../patterns/pattern.ts'
import type { Command, MergeDefinition } from '../schema/command.ts'
import type { OldPassword, UserRecord } from '../schema/record.ts'
import { definitionKey, keyOf } from '../state/partition-rules.ts'
import { type RecentDefinition, SEEN_MAX } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'
import { hasSameOldPassword, withOldPassword } from '../users/old-password.ts'

/** What the losing side knows about a user beyond its last change. */
export interface LostUser {
  readonly formerPasswords: readonly string[]
  /** The losing side deleted the user and added it again, and the winning side lacks that deletion. */
  readonly isReplaced: boolean
  /** None of the losing side's changes has set the tags. */
  readonly hasSameTags: boolean
  /** The first Raft index at which the two histories may differ. */
  readonly fork: number
}

/** Returns a definition that takes effect despite a conflict, or undefined if `merged` revokes nothing. */
export function asRevocation(
  state: MetadataState,
  merged: MergeDefinition,
  lost: LostUser,
): MergeDefinition | undefined {
  const { users, recent } = state
  const { command } = merged
  const { isReplaced, hasSameTags } = lost
  if (recent.hasLastChangeOf(merged)) return undefined
  const own = recent.get(definitionKey(command) ?? '')
  const unseen = (own?.seen ?? []).filter((change) => !merged.seen.includes(change))
  const overriding = { ...merged, seen: recent.seenAfterConflict(merged) }
  if (command.kind !== 'addUser' && command.kind !== 'deleteUser') {
    const restriction = restrictedPermissions(state, command)
    return restriction && { ...overriding, command: restriction }
  }
  const user = users.get(command.name)
  if (user === undefined) return undefined
  // A user that the winning side has deleted and added again is not the one that the losing side deleted.
  const isAnotherUser = own?.deletion !== undefined && unseen.includes(own.deletion.id)
  if (command.kind === 'deleteUser') return isAnotherUser ? undefined : overriding
  if (isReplaced && !isAnotherUser) return overriding
  const ownPassword = { passwordHash: user.passwordHash, passwordChangeId: own?.passwordChange?.id }
  const lostPassword = { passwordHash: command.passwordHash, passwordChangeId: merged.passwordChangeId }
  const { passwordHash, passwordChangeId } = remainingPassword(ownPassword, lostPassword, own, merged, lost)
  const isFormer = passwordHash !== user.passwordHash
  const tags = user.tags.filter((tag) => isAnotherUser || hasSameTags || command.tags.includes(tag))
  const oldPassword = isAnotherUser && !isFormer ? user.oldPassword : commonOldPassword(user, command, passwordHash)
  const left = withOldPassword({ name: user.name, passwordHash, tags }, oldPassword)
  const isSame = passwordHash === user.passwordHash && tags.length === user.tags.length
  if (isSame && hasSameOldPassword(user, left)) return undefined
  const { deletionId: _deletionId, ...kept } = overriding // The winning side's user stays, and so does its own deletion.
  return { ...kept, command: { kind: 'addUser', ...left }, isRecreated: false, passwordChangeId }
}

interface Password {
  readonly passwordHash: string
  readonly passwordChangeId: string | undefined
}

const NO_PASSWORD: Password = { passwordHash: '', passwordChangeId: undefined }

/** `record` is the winning side's record of the user. */
function remainingPassword(
  own: Password,
  lost: Password,
  record: RecentDefinition | undefined,
  { seen }: MergeDefinition,
  { formerPasswords, fork }: LostUser,
): Password {
  if (own.passwordHash === lost.passwordHash || !formerPasswords.includes(own.passwordHash)) return own
  if (record?.formerPasswords?.includes(lost.passwordHash) !== true) return lost

  // Each side has replaced the other's hash. A hash stays only if it was set by a change that the other side lacks.
  const { passwordChange, command } = record
  if (passwordChange !== undefined && passwordChange.changedAt >= fork && lacks(seen, passwordChange.id)) return own
  if (!lacks(record.seen, lost.passwordChangeId)) return NO_PASSWORD
  // The end of an overlap has revoked the hash to which the losing side has returned.
  if (command.kind === 'endPasswordOverlap') return NO_PASSWORD
  const isSetAfterReplacement = formerPasswords.includes(lost.passwordHash)
  return isSetAfterReplacement ? lost : NO_PASSWORD
}

/** False if that cannot be told: the change is not on record, or the list may have lost its oldest entries. */
function lacks(seen: readonly string[], change: string | undefined): boolean {
  return change !== undefined && seen.length < SEEN_MAX && !seen.includes(change)
}

/** Returns the password beside `currentHash` that both sides accept, for as long as both accept it. */
function commonOldPassword(own: UserRecord, lost: UserRecord, currentHash: string): OldPassword | undefined {
  const acceptedUntilMs = ({ passwordHash, oldPassword }: UserRecord, hash: string): number => {
    if (hash === passwordHash) return Number.POSITIVE_INFINITY
    return hash === oldPassword?.hash ? oldPassword.expiresAtMs : 0
  }
  return [own, lost]
    .flatMap(({ oldPassword }) => (oldPassword === undefined ? [] : [oldPassword.hash]))
    .map((hash) => ({ hash, expiresAtMs: Math.min(acceptedUntilMs(own, hash), acceptedUntilMs(lost, hash)) }))
    .find(({ hash, expiresAtMs }) => hash !== currentHash && expiresAtMs > 0)
}

/**
 * True if the command would lift a topic restriction that the winning side has set at or after the index `since`. Such a
 * restriction causes no conflict if the command names no exchange, because the two have different keys.
 */
export function liftsRestriction(
  { topicPermissions, recent }: MetadataState,
  command: Command,
  since: number,
): boolean {
  if (command.kind !== 'clearTopicPermissions' || command.exchange !== undefined) return false
  return [...topicPermissions.values()].some(({ user, vhost, exchange }) => {
    const changedAt = recent.get(keyOf('topic permissions', user, vhost, exchange))?.changedAt ?? 0
    return user === command.user && vhost === command.vhost && changedAt >= since
  })
}

/**
 * True if the command grants permissions to a user, or in a vhost, that the winning side has deleted and added again, at
 * or after the index `since`. `knownChanges` are the changes to users and vhosts that the losing side knows.
 */
export function grantsToReplacement(
  { recent }: MetadataState,
  command: Command,
  since: number,
  knownChanges: ReadonlySet<string>,
): boolean {
  if (command.kind !== 'setPermissions') return false
  return [keyOf('user', command.user), keyOf('vhost', command.vhost)].some((key) => {
    const deletion = recent.get(key)?.deletion
    return deletion !== undefined && since <= deletion.changedAt && !knownChanges.has(deletion.id)
  })
}

/** Returns the command that leaves only what both `command` and the winning side allow, unless it would change nothing. */
function restrictedPermissions(state: MetadataState, command: Command): Command | undefined {
  if (command.kind === 'clearPermissions') return state.permission(command.user, command.vhost) && command
  if (command.kind === 'setPermissions') {
    const own = state.permission(command.user, command.vhost)
    if (own === undefined) return undefined
    const configure = intersection(state, own.configure, command.configure)
    const write = intersection(state, own.write, command.write)
    const read = intersection(state, own.read, command.read)
    const isSame = configure === own.configure && write === own.write && read === own.read
    return isSame ? undefined : { ...command, configure, write, read }
  }
  if (command.kind !== 'setTopicPermissions') return undefined
  const own = state.topicPermission(command.user, command.vhost, command.exchange)
  // Without a topic permission, every routing key is allowed.
  if (own === undefined) return state.users.has(command.user) && state.vhosts.has(command.vhost) ? command : undefined
  const write = intersection(state, own.write, command.write)
  const read = intersection(state, own.read, command.read)
  return write === own.write && read === own.read ? undefined : { ...command, write, read }
}

/** Returns a pattern for the names that both patterns match. If the cluster would refuse that pattern, it allows none. */
function intersection({ featureFlags }: MetadataState, own: string, lost: string): string {
  if (own === lost || own === '' || lost === '.*') return own
  if (lost === '' || own === '.*') return lost
  const lookAhead = (pattern: string): string => `(?=[\\s\\S]*(?:${pattern}))`
  if (own.endsWith(lookAhead(lost)) && own.startsWith('^(?=[')) return own // Another node of that side has merged it.
  const both = `^${lookAhead(own)}${lookAhead(lost)}`
  return !followsOldRule(featureFlags, 'patternsLackLookAround') && compilePattern(both).ok ? both : ''
}
