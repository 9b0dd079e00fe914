/**
 * A user that was deleted and added again keeps `isAnew` through its later changes, even if both sides of a partition
 * have the deletion. Merging such a change would delete the user again, with permissions that no command restores.
 */
import type { UserName } from '@warren/kernel'
import type { MergeDefinition } from '../schema/command.ts'

/**
 * Clears `isAnew` for the users whose deletion the winning side already has. An existing permission was set after its
 * user's deletion, so a side that has that change also has the deletion.
 */
export function withoutKnownDeletions(
  definitions: readonly MergeDefinition[],
  knownToWinner: Iterable<MergeDefinition>,
): readonly MergeDefinition[] {
  const users = new Set<UserName>()
  for (const { command } of knownToWinner) {
    if (command.kind === 'setPermissions' || command.kind === 'setTopicPermissions') users.add(command.user)
  }
  return definitions.map((definition) => {
    const { command } = definition
    return command.kind === 'addUser' && users.has(command.name) ? { ...definition, isAnew: false } : definition
  })
}
