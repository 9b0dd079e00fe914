/** What a change revokes, for its record (MERGE-6). `state` is the state before the change. */
import type { Command, MergeDefinition } from '../schema/command.ts'
import { definitionKey, keyOf } from '../state/partition-rules.ts'
import type { Revoked } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'

/** For a change of this side, whose identifier is `id`. */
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
