/** The commands that change users and their permissions. */

import type { ExchangeName, UserName, VhostName } from '@warren/kernel'
import type { PermissionRecord, TopicPermissionRecord, UserRecord } from './record.ts'

export interface AddUser extends UserRecord {
  readonly kind: 'addUser'
}

export interface DeleteUser {
  readonly kind: 'deleteUser'
  readonly name: UserName
}

export interface ChangePassword {
  readonly kind: 'changePassword'
  readonly name: UserName
  /** The empty hash disables password authentication. */
  readonly passwordHash: string
  /** The replaced password stays valid until this Unix time. Needs the capability `passwordRotation`. */
  readonly keepOldUntilMs?: number
}

/** Removes the user's old password, if there is one. */
export interface EndPasswordOverlap {
  readonly kind: 'endPasswordOverlap'
  readonly name: UserName
}

export interface SetUserTags {
  readonly kind: 'setUserTags'
  readonly name: UserName
  readonly tags: readonly string[]
}

export interface SetPermissions extends PermissionRecord {
  readonly kind: 'setPermissions'
}

export interface ClearPermissions {
  readonly kind: 'clearPermissions'
  readonly user: UserName
  readonly vhost: VhostName
}

export interface SetTopicPermissions extends TopicPermissionRecord {
  readonly kind: 'setTopicPermissions'
}

export interface ClearTopicPermissions {
  readonly kind: 'clearTopicPermissions'
  readonly user: UserName
  readonly vhost: VhostName
  /** If absent, clears the permissions for every exchange of the vhost. */
  readonly exchange?: ExchangeName
}

export type AccessCommand =
  | AddUser
  | DeleteUser
  | ChangePassword
  | EndPasswordOverlap
  | SetUserTags
  | SetPermissions
  | ClearPermissions
  | SetTopicPermissions
  | ClearTopicPermissions
