/** The passwords, tags and permissions that users lose. */
import {
  type Metadata,
  type MetadataEvent,
  type PermissionRecord,
  type TopicPermissionRecord,
  type UserRecord,
  validOldPassword,
} from '@warren/model'
import type { AccessEffect, FoundEffects } from '../registry/effects.ts'

const PASSWORD_NOTE =
  'Open connections stay open after a change of password or tags; the next login needs the new ones.'
const PERMISSION_NOTE =
  'Open connections stay open after a change of permissions, but lose the consumers and operations that the new ones forbid.'

/** `metadata` is the state before the events. */
export function accessEffects(metadata: Metadata, events: readonly MetadataEvent[]): FoundEffects {
  const ofUsers = events.flatMap((event) => (event.kind === 'userChanged' ? userLosses(event.before, event.user) : []))
  const ofPermissions = events.flatMap((event) => permissionLosses(metadata, event))
  // The deletion of a user or vhost closes its connections instead.
  const closes = events.some(({ kind }) => kind === 'userDeleted' || kind === 'vhostDeleted')
  const notes = [
    ...(ofUsers.length > 0 ? [PASSWORD_NOTE] : []),
    ...(ofPermissions.length > 0 && !closes ? [PERMISSION_NOTE] : []),
  ]
  return { access: [...ofUsers, ...ofPermissions], notes }
}

function userLosses(before: UserRecord, after: UserRecord): readonly AccessEffect[] {
  const losses = [
    ...passwordLoss(before, after),
    ...oldPasswordLoss(before, after),
    ...before.tags.filter((tag) => !after.tags.includes(tag)).map((tag) => `the tag ${tag}`),
  ]
  return losses.map((loses) => ({ user: before.name, vhost: null, loses }))
}

function passwordLoss(before: UserRecord, after: UserRecord): readonly string[] {
  if (before.passwordHash === '' || before.passwordHash === after.passwordHash) return []
  if (after.passwordHash === '') return ['the password, and can no longer log in with one']
  return [after.oldPassword === undefined ? 'the present password' : 'the present password, when the overlap ends']
}

export function oldPasswordLoss(before: UserRecord, after: UserRecord): readonly string[] {
  const old = validOldPassword(before, Date.now())
  if (old === undefined || old.hash === after.passwordHash) return []
  if (old.hash !== after.oldPassword?.hash) return ['the old password']
  return after.oldPassword.expiresAtMs < old.expiresAtMs ? ['the old password, earlier than planned'] : []
}

function permissionLosses(metadata: Metadata, event: MetadataEvent): readonly AccessEffect[] {
  if (!('permission' in event)) return []
  const { user, vhost } = event.permission
  return lossTexts(metadata, event).map((loses) => ({ user, vhost, loses }))
}

function lossTexts(metadata: Metadata, event: Extract<MetadataEvent, { permission: unknown }>): readonly string[] {
  const { user, vhost } = event.permission
  if (event.kind === 'permissionsCleared') return ['all permissions']
  if (event.kind === 'permissionsSet') {
    return replacedPatterns(metadata.permission(user, vhost), event.permission, ['configure', 'write', 'read'])
  }

  const { exchange } = event.permission
  if (event.kind === 'topicPermissionsCleared') return [`the topic permissions on exchange '${exchange}'`]
  const old = metadata.topicPermission(user, vhost, exchange)
  // Without topic permissions, a user who has access to the vhost may use every routing key.
  const before = old ?? (metadata.permission(user, vhost) && { ...event.permission, write: '.*', read: '.*' })
  return replacedPatterns(before, event.permission, ['write', 'read']).map(
    (text) => `${text} on exchange '${exchange}'`,
  )
}

/** Two regular expressions cannot be compared, so every replaced pattern is reported unless it allowed nothing. */
function replacedPatterns<Patterns extends PermissionRecord | TopicPermissionRecord>(
  before: Patterns | undefined,
  after: Patterns,
  fields: readonly (keyof Patterns & string)[],
): readonly string[] {
  if (before === undefined) return []
  return fields
    .filter((field) => before[field] !== after[field] && before[field] !== '')
    .map((field) => `the ${field} pattern '${before[field]}' (replaced by '${after[field]}')`)
}
