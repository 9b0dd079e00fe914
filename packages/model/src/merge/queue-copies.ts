/**
 * A merge declares a queue of the losing side again, under a new uid. If a third side still has the original, a later
 * merge must apply a change of either queue to the other. The identifier of their declaration is the same on all sides.
 * These functions only affect what a node proposes.
 */
import type { QueueUid } from '@warren/kernel'
import { historyPointOf, includes } from '../history/lineage.ts'
import type { MergeDefinition } from '../schema/command.ts'
import { definitionKey } from '../state/partition-rules.ts'
import { SEEN_MAX } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'

/** Yields the identifier of each recorded declaration whose queue still exists, with that queue's uid. */
function* declarations(state: MetadataState): Iterable<readonly [id: string, uid: QueueUid]> {
  const uids = new Map<number, QueueUid>()
  for (const { queues } of state.vhosts.values())
    for (const { record } of queues.values()) uids.set(historyPointOf(state, record.uid).index, record.uid)
  for (const { command, changedAt, seen } of state.recent.values()) {
    const [id, uid] = [seen.at(-1), uids.get(changedAt)]
    if (command.kind === 'declareQueue' && id !== undefined && uid !== undefined) yield [id, uid]
  }
}

/** On the losing side: adds the declaration of each changed queue to the changes that its definition has seen. */
export function withDeclarations(
  state: MetadataState,
  definitions: readonly MergeDefinition[],
): readonly MergeDefinition[] {
  const ids = new Map(Array.from(declarations(state), ([id, uid]) => [uid, id]))
  return definitions.map((definition) => {
    const { command, seen } = definition
    const id = command.kind === 'changeQueue' ? ids.get(command.uid) : undefined
    return id === undefined || seen.includes(id) ? definition : { ...definition, seen: [id, ...seen].slice(-SEEN_MAX) }
  })
}

/** On the winning side: addresses each change to this side's queue of the same declaration, if that has another uid. */
export function withOwnUids(state: MetadataState, definitions: readonly MergeDefinition[]): readonly MergeDefinition[] {
  const uids = new Map(declarations(state))
  return definitions.map((definition) => {
    const { command, seen } = definition
    if (command.kind !== 'changeQueue' || includes(state.lineages, historyPointOf(state, command.uid)))
      return definition
    // An earlier merge has recorded changes under the other uid, and this one must be compared with those.
    if (state.recent.get(definitionKey(command) ?? '') !== undefined) return definition
    const uid = uids.get(seen.find((id) => uids.has(id)) ?? '')
    return uid === undefined ? definition : { ...definition, command: { ...command, uid } }
  })
}

/**
 * On the winning side: moves the change of a queue that is unknown here to the end, if one of its names still belongs to
 * another queue that the losing side has changed. That queue would otherwise be taken for a copy of the unknown one.
 */
export function withNamesFreedFirst(
  state: MetadataState,
  definitions: readonly MergeDefinition[],
): readonly MergeDefinition[] {
  const changed = new Set<QueueUid | undefined>()
  for (const { command } of definitions) if (command.kind === 'changeQueue') changed.add(command.uid)
  const waitsForName = ({ command }: MergeDefinition): boolean => {
    if (command.kind !== 'changeQueue' || command.result === undefined || state.queuesByUid.has(command.uid))
      return false
    const { vhost, name, former } = command.result
    return [...(former?.names ?? []), name].some((each) => changed.has(state.queue(vhost, each)?.uid))
  }
  return [...definitions.filter((definition) => !waitsForName(definition)), ...definitions.filter(waitsForName)]
}
