/**
 * Password rotation: for a limited time, a user has an old password beside the current one.
 *
 * ROTATE-1 A user has at most one old password. Any change of the hash that does not keep the replaced password, and
 * any removal of the password, also removes the old one.
 * ROTATE-2 Setting the hash that the user already has replaces no password, so a repeated rotation or import is harmless.
 */
import type { ChangePassword } from '../schema/access-command.ts'
import type { OldPassword, UserRecord } from '../schema/record.ts'

/** Returns the user after the command, which is the same object if nothing changes. */
export function withChangedPassword(user: UserRecord, { passwordHash, keepOldUntilMs }: ChangePassword): UserRecord {
  if (passwordHash === user.passwordHash) {
    const old = user.oldPassword
    if (old === undefined || keepOldUntilMs === undefined || keepOldUntilMs === old.expiresAtMs) return user
    return withOldPassword(user, { hash: old.hash, expiresAtMs: keepOldUntilMs })
  }
  const keepsOld = keepOldUntilMs !== undefined && passwordHash !== '' && user.passwordHash !== ''
  const old = keepsOld ? { hash: user.passwordHash, expiresAtMs: keepOldUntilMs } : undefined
  return withOldPassword({ ...user, passwordHash }, old)
}

export function withOldPassword(user: UserRecord, oldPassword: OldPassword | undefined): UserRecord {
  const { name, passwordHash, tags } = user
  return oldPassword === undefined ? { name, passwordHash, tags } : { name, passwordHash, tags, oldPassword }
}

/** Undefined if the user has no old password, or if it has expired. */
export function validOldPassword({ oldPassword }: UserRecord, wallMs: number): OldPassword | undefined {
  return oldPassword !== undefined && wallMs < oldPassword.expiresAtMs ? oldPassword : undefined
}

/** The hashes of the passwords with which the user can log in, the current one first. */
export function validPasswordHashes(user: UserRecord, wallMs: number): readonly string[] {
  if (user.passwordHash === '') return []
  const old = validOldPassword(user, wallMs)
  return old === undefined ? [user.passwordHash] : [user.passwordHash, old.hash]
}

export function hasSameOldPassword({ oldPassword: left }: UserRecord, { oldPassword: right }: UserRecord): boolean {
  return left?.hash === right?.hash && left?.expiresAtMs === right?.expiresAtMs
}
