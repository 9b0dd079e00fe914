/**
 * The replicas of a queue at the end of a lost history, as `lost-history.json` and the facts of a salvage file store them.
 * The stored field `parted` is not the one in the queue's record: it has the index that each former mirror had reached.
 */
import type { Lineage, NodeId } from '@warren/kernel'
import type { LostHistory, LostQueue } from './lost-history.ts'

export interface LostEnd extends Pick<LostQueue, 'leader' | 'epoch' | 'epochs' | 'extraRanges' | 'syncSet' | 'parted'> {
  readonly lineage: Lineage
  readonly appliedIndex: number
}

export function endOf({ lineage, appliedIndex = 0 }: LostHistory, lost: LostQueue | undefined): LostEnd | undefined {
  if (lost === undefined) return undefined
  const { leader, epoch, epochs, extraRanges, syncSet, parted } = lost
  return { leader, epoch, epochs, extraRanges, syncSet, parted, lineage, appliedIndex }
}

/** Checks a value that was read from a file. */
export function isLostEnd(lost: Partial<LostEnd> | null): boolean {
  return [lost?.epochs, lost?.syncSet, lost?.parted].every(Array.isArray)
}

/** The first index of a confirmed message that the node may lack. Infinite if it lacks none. */
export function firstLackedBy(node: NodeId, { syncSet, parted }: Pick<LostQueue, 'syncSet' | 'parted'>): number {
  if (syncSet.includes(node)) return Number.POSITIVE_INFINITY
  const had = parted.find((mirror) => mirror.node === node)
  return had === undefined ? 0 : had.index + 1
}
