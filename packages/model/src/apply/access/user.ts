/** Users of the internal authentication backend, and their permissions. */

import type { UserName, VhostName } from '@warren/kernel'
import { oldRuleRefusal } from '../../formats/old-refusals.ts'
import { compilePattern } from '../../patterns/pattern.ts'
import type {
  AddUser,
  ChangePassword,
  ClearPermissions,
  ClearTopicPermissions,
  DeleteUser,
  EndPasswordOverlap,
  SetPermissions,
  SetTopicPermissions,
  SetUserTags,
} from '../../schema/access-command.ts'
import type { DomainError } from '../../schema/domain-error.ts'
import { USER_LIMITS } from '../../schema/parameters.ts'
import { change, type Decision, keep, refuse } from '../../state/decision.ts'
import { type MetadataState, parameterKey } from '../../state/state.ts'
import { withChangedPassword, withOldPassword } from '../../users/old-password.ts'

export function decideAddUser(state: MetadataState, command: AddUser): Decision {
  const { name, passwordHash, tags } = command
  if (state.users.has(name)) return refuse({ kind: 'userExists', user: name })
  return change((target) => target.putUser({ name, passwordHash, tags }))
}

/** Also deletes the user's permissions and limits. */
export function decideDeleteUser(state: MetadataState, command: DeleteUser): Decision {
  const user = state.users.get(command.name)
  if (user === undefined) return refuse({ kind: 'noSuchUser', user: command.name })
  return change((target) => {
    for (const permission of state.permissions.values()) {
      if (permission.user === user.name) target.removePermission(permission)
    }
    for (const permission of state.topicPermissions.values()) {
      if (permission.user === user.name) target.removeTopicPermission(permission)
    }
    const limits = state.parameters.get(parameterKey({ component: USER_LIMITS, vhost: '', name: user.name }))
    if (limits !== undefined) target.removeParameter(limits)
    target.removeUser(user)
  })
}

export function decideChangePassword(state: MetadataState, command: ChangePassword): Decision {
  const user = state.users.get(command.name)
  if (user === undefined) return refuse({ kind: 'noSuchUser', user: command.name })
  const changed = withChangedPassword(user, command)
  return changed === user ? keep() : change((target) => target.putUser(changed))
}

export function decideEndPasswordOverlap(state: MetadataState, command: EndPasswordOverlap): Decision {
  const user = state.users.get(command.name)
  if (user === undefined) return refuse({ kind: 'noSuchUser', user: command.name })
  if (user.oldPassword === undefined) return keep()
  return change((target) => target.putUser(withOldPassword(user, undefined)))
}

export function decideSetUserTags(state: MetadataState, command: SetUserTags): Decision {
  const user = state.users.get(command.name)
  if (user === undefined) return refuse({ kind: 'noSuchUser', user: command.name })
  if (isEqualList(user.tags, command.tags)) return keep()
  return change((target) => target.putUser({ ...user, tags: command.tags }))
}

function isEqualList(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((tag, i) => tag === right[i])
}

export function decideSetPermissions(state: MetadataState, command: SetPermissions): Decision {
  const { user, vhost, configure, write, read } = command
  const error = patternError(state, [configure, write, read]) ?? missing(state, user, vhost)
  if (error !== undefined) return refuse(error)
  const known = state.permission(user, vhost)
  if (known?.configure === configure && known.write === write && known.read === read) return keep()
  return change((target) => target.putPermission({ user, vhost, configure, write, read }))
}

export function decideClearPermissions(state: MetadataState, command: ClearPermissions): Decision {
  const error = missing(state, command.user, command.vhost)
  if (error !== undefined) return refuse(error)
  const permission = state.permission(command.user, command.vhost)
  return permission === undefined ? keep() : change((target) => target.removePermission(permission))
}

export function decideSetTopicPermissions(state: MetadataState, command: SetTopicPermissions): Decision {
  const { user, vhost, exchange, write, read } = command
  const error = patternError(state, [write, read]) ?? missing(state, user, vhost)
  if (error !== undefined) return refuse(error)
  const known = state.topicPermission(user, vhost, exchange)
  if (known?.write === write && known.read === read) return keep()
  return change((target) => target.putTopicPermission({ user, vhost, exchange, write, read }))
}

export function decideClearTopicPermissions(state: MetadataState, command: ClearTopicPermissions): Decision {
  const { user, vhost, exchange } = command
  const error = missing(state, user, vhost)
  if (error !== undefined) return refuse(error)
  const cleared = [...state.topicPermissions.values()].filter(
    (row) => row.user === user && row.vhost === vhost && (exchange === undefined || row.exchange === exchange),
  )
  if (cleared.length === 0) return keep()
  return change((target) => {
    for (const permission of cleared) target.removeTopicPermission(permission)
  })
}

function missing(state: MetadataState, user: UserName, vhost: VhostName): DomainError | undefined {
  if (!state.users.has(user)) return { kind: 'noSuchUser', user }
  if (!state.vhosts.has(vhost)) return { kind: 'noSuchVhost', vhost }
  return undefined
}

function patternError(state: MetadataState, patterns: readonly string[]): DomainError | undefined {
  for (const pattern of patterns) {
    const compiled = compilePattern(pattern)
    if (!compiled.ok) return { kind: 'invalidRegex', pattern, reason: compiled.error.reason }
    const oldRefusal = compiled.value.isBeyondRe2
      ? oldRuleRefusal(state.featureFlags, 'patternsLackLookAround')
      : undefined
    if (oldRefusal !== undefined) return oldRefusal
  }
  return undefined
}
