/**
 * What a node does when it cannot reach a majority of the disc nodes (`cluster_partition_handling`): pause, continue in
 * a new lineage, or keep serving without metadata changes.
 */
import type { NodeName } from '@warren/kernel'

export type PartitionHandling =
  | { readonly kind: 'auto' | 'pauseMinority' | 'ignore' | 'autoheal' }
  /**
   * Pauses if none of the listed members is reachable, and otherwise follows `recover`. A listed node can always reach
   * itself.
   */
  | {
      readonly kind: 'pauseIfAllDown'
      readonly nodes: readonly NodeName[]
      readonly recover: 'ignore' | 'autoheal'
    }

/** The smallest number of disc nodes whose majority survives the loss of one. */
const DISC_NODES_FOR_MAJORITY = 3

/** Resolves `auto`. With fewer than three disc nodes any loss ends the majority, so availability comes first. */
export function effectiveHandling(
  handling: PartitionHandling,
  discNodes: number,
): Exclude<PartitionHandling, { kind: 'auto' }> | { readonly kind: 'pauseMinority' | 'autoheal' } {
  if (handling.kind !== 'auto') return handling as Exclude<PartitionHandling, { kind: 'auto' }>
  return { kind: discNodes >= DISC_NODES_FOR_MAJORITY ? 'pauseMinority' : 'autoheal' }
}

/** Whether a disc node without a majority continues in a new lineage. */
export function startsLineages(handling: PartitionHandling, discNodes: number): boolean {
  const effective = effectiveHandling(handling, discNodes)
  return effective.kind === 'autoheal' || (effective.kind === 'pauseIfAllDown' && effective.recover === 'autoheal')
}
