/**
 * A user that was deleted and added again keeps `isRecreated` through its later changes, even if both sides of a partition
 * have the deletion. Merging such a change would delete the user again, with permissions that no command restores.
 */
import type { UserName } from '@warren/kernel'
import type { MergeDefinition } from '../schema/command.ts'

/**
 * Clears `isRecreated` for the users whose deletion the winning side already has. A record from an old snapshot does not name
 * the deletion, but an existing permission was set after it, so a side that has that change also has the deletion.
 */
export function withoutKnownDeletions(
  definitions: readonly MergeDefinition[],
  knownToWinner: Iterable<MergeDefinition>,
): readonly MergeDefinition[] {
  const users = new Set<UserName>()
  for (const { command } of knownToWinner) {
    if (command.kind === 'setPermissions' || command.kind === 'setTopicPermissions') users.add(command.user)
    else if (command.kind === 'deleteUser') users.add(command.name)
  }
  return definitions.map((definition) => {
    const { command } = definition
    return command.kind === 'addUser' && users.has(command.name) ? { ...definition, isRecreated: false } : definition
  })
}

/** Removes the deletions of users that were added again. `isRecreated` deletes and adds such a user in one command. */
export function withoutUndoneDeletions(definitions: readonly MergeDefinition[]): readonly MergeDefinition[] {
  const added = new Set(definitions.flatMap(({ command }) => (command.kind === 'addUser' ? [command.name] : [])))
  return definitions.filter(({ command }) => command.kind !== 'deleteUser' || !added.has(command.name))
}
