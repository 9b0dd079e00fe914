/** Lists the definitions that the losing side of a partition has changed. `prepareMerge` is the winning side's step. */

import { withoutKnownDeletions } from './history/recreated-users.ts'
import { withDeclarations } from './merge/queue-copies.ts'
import { changesReplacement, currentDefinition } from './merge-definition.ts'
import type { MergeDefinition } from './schema/command.ts'
import type { MetadataState } from './state/state.ts'

/** Returns the commands that merge the recent changes into the winning side, in their original order. */
export function changedDefinitionsOf(state: MetadataState): readonly MergeDefinition[] {
  const running = [...state.members.values()].filter((member) => member.running)
  const side = running.map(({ id, incarnation }) => ({ node: id, incarnation }))
  const { recent } = state
  const definitions: MergeDefinition[] = []
  // The winning side has these changes, but may have discarded their records.
  const shared = new Set<MergeDefinition>()
  const add = (change: Omit<MergeDefinition, 'kind' | 'side'>, changedAt: number): void => {
    const definition: MergeDefinition = { kind: 'mergeDefinition', ...change, side }
    if (changedAt <= recent.sharedUpTo) shared.add(definition)
    else definitions.push(definition)
  }
  for (const { command, changedAt, seen, isRecreated, deletion, hasSameTags, passwordChange } of recent.values()) {
    const now = currentDefinition(state, command)
    if (now === undefined) continue
    if (now.kind === 'addUser' && deletion !== undefined) {
      // `prepareMerge` checks whether the winning side has this deletion, and does not propose it.
      const deleteUser = { kind: 'deleteUser', name: now.name } as const
      add({ command: deleteUser, seen: [deletion.id], isRecreated: false }, deletion.changedAt)
    }
    const ofUser = {
      ...(hasSameTags !== undefined && { hasSameTags }),
      ...(passwordChange && { passwordChangeId: passwordChange.id }),
    }
    add({ command: now, seen, isRecreated: isRecreated || changesReplacement(state, now), ...ofUser }, changedAt)
  }
  return withDeclarations(state, withoutKnownDeletions(definitions, shared))
}
