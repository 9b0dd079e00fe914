/**
 * What a node does when it cannot reach a majority of the disc nodes (`cluster_partition_handling`): pause, continue in
 * a new lineage, or keep serving without metadata changes.
 */
import type { NodeName } from '@warren/kernel'
import { discMembers, type Metadata } from '@warren/model'
import { hasPairRules } from '../formats/disabled-flags.ts'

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

/** The facts on which the meaning of `auto` depends. */
export interface ClusterShape {
  readonly discNodes: number
  /** False only while the node waits for the required feature flags. */
  readonly hasSafePairs: boolean
}

/** `pair` stands for the rules in pair/pair-rules.ts. */
export type EffectiveHandling = PartitionHandling | { readonly kind: 'pair' }

export function shapeOf(metadata: Metadata): ClusterShape {
  return { discNodes: discMembers(metadata).length, hasSafePairs: hasPairRules(metadata) }
}

/** Resolves `auto`. With fewer than three disc nodes any loss ends the majority, so a majority cannot decide. */
export function effectiveHandling(
  handling: PartitionHandling,
  { discNodes, hasSafePairs }: ClusterShape,
): EffectiveHandling {
  if (handling.kind !== 'auto') return handling
  if (discNodes >= DISC_NODES_FOR_MAJORITY) return { kind: 'pauseMinority' }
  return { kind: hasSafePairs ? 'pair' : 'autoheal' }
}

/** Whether a disc node without a majority continues in a new lineage, although another side may do so too. */
export function startsLineages(handling: PartitionHandling, shape: ClusterShape): boolean {
  const effective = effectiveHandling(handling, shape)
  return effective.kind === 'autoheal' || (effective.kind === 'pauseIfAllDown' && effective.recover === 'autoheal')
}
