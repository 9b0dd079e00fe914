/**
 * A merged shovel starts as soon as it is defined. Without its position it would store a later start, and skip the
 * messages in between. So the position is merged first, and so is the id that names its queue. This only
 * affects what a node proposes.
 */

import type { MergeDefinition } from '../schema/command.ts'
import { SHOVEL, SHOVEL_ID, SHOVEL_PROGRESS } from '../schema/parameters.ts'
import { definitionKey } from '../state/partition-rules.ts'
import { type MetadataState, parameterKey } from '../state/state.ts'

/** Moves each position before its shovel, and omits it if this side will not have that shovel. */
export function withPositionsFirst(
  state: MetadataState,
  definitions: readonly MergeDefinition[],
): readonly MergeDefinition[] {
  // The positions whose shovels this side lacks, by the keys of those shovels.
  const positions = new Map<string | undefined, MergeDefinition[]>()
  const others: MergeDefinition[] = []
  for (const definition of definitions) {
    const key = shovelKeyOf(definition, SHOVEL_PROGRESS) ?? shovelKeyOf(definition, SHOVEL_ID)
    if (key === undefined || state.parameters.has(key)) others.push(definition)
    else positions.set(key, [...(positions.get(key) ?? []), definition])
  }

  return others.flatMap((definition) => {
    const position = positions.get(shovelKeyOf(definition, SHOVEL))
    return position === undefined || isDeletedHere(state, definition) ? [definition] : [...position, definition]
  })
}

/** The key of the shovel, if the definition sets its parameter of this component. */
function shovelKeyOf({ command }: MergeDefinition, component: string): string | undefined {
  if (command.kind !== 'setParameter' || command.component !== component) return undefined
  return parameterKey({ ...command, component: SHOVEL })
}

function isDeletedHere({ recent }: MetadataState, { command, seen }: MergeDefinition): boolean {
  return [...recent.lastChanges(definitionKey(command) ?? '')].some((change) => !seen.includes(change))
}
