/**
 * Finds the access that a command takes away from a user: the password hashes that it replaces, and whether it changes
 * the tags. The command itself shows only the new values.
 *
 * The metadata remembers each recent change of a definition (`RecentDefinitions`), so that the two sides of a partition
 * can be merged. The result of these functions is stored with that change. A merge uses it so that the other side, which
 * may still have the old password or tag, does not restore it (MERGE-6 in carried-revocations.ts).
 *
 * Both functions must be called before the command is applied, because they compare it with the user in `state`.
 */
import type { Command, MergeDefinition } from '../schema/command.ts'
import { definitionKey, keyOf } from '../state/partition-rules.ts'
import type { Revoked } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'

/** For a command that was proposed on this side. `id` identifies the change. */
export function revokedBy(state: MetadataState, command: Command, id: string): Revoked {
  switch (command.kind) {
    case 'deleteUser':
      return { passwords: replacedPasswords(state, command), hasSameTags: false }
    case 'addUser':
    case 'changePassword':
    case 'endPasswordOverlap':
    case 'setUserTags': {
      const { name } = command
      const setsPassword = 'passwordHash' in command && command.passwordHash !== state.users.get(name)?.passwordHash
      return {
        passwords: replacedPasswords(state, command),
        hasSameTags: !setsTags(state, command),
        passwordChangeId: setsPassword ? id : state.recent.get(keyOf('user', name))?.passwordChange?.id,
      }
    }
    default:
      return {}
  }
}

/** For a change that is merged from a losing side. It adds what that side had revoked, unless this side has recorded it. */
export function revokedByMerge(state: MetadataState, merged: MergeDefinition): Revoked {
  const { command, formerPasswords = [], deletionId, isRecreated, passwordChangeId } = merged
  const hashes = new Set([...formerPasswords, ...replacedPasswords(state, command)])
  const recorded = state.recent.get(definitionKey(command) ?? '')?.formerPasswords ?? []
  const passwords = [...hashes].filter((hash) => !recorded.includes(hash))
  const hasSameTags = setsTags(state, command) ? false : merged.hasSameTags
  return { passwords, deletionId, isRecreated, hasSameTags, passwordChangeId }
}

function replacedPasswords({ users }: MetadataState, command: Command): readonly string[] {
  if (command.kind === 'endPasswordOverlap') return unlessEmpty(users.get(command.name)?.oldPassword?.hash)
  if (command.kind !== 'addUser' && command.kind !== 'changePassword' && command.kind !== 'deleteUser') return []
  const hash = users.get(command.name)?.passwordHash
  return command.kind !== 'deleteUser' && command.passwordHash === hash ? [] : unlessEmpty(hash)
}

/** The empty hash stands for no password. */
function unlessEmpty(hash = ''): readonly string[] {
  return hash === '' ? [] : [hash]
}

function setsTags({ users }: MetadataState, command: Command): boolean {
  if (command.kind === 'addUser') return users.get(command.name)?.tags.join() !== command.tags.join()
  return command.kind === 'setUserTags' || command.kind === 'deleteUser'
}
