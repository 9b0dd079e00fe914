import type { World } from '../world/world.ts'

/** The settings of all partitions in one run. Sizes are tiny, so that a few hundred messages fill many segments. */
export interface StreamPlan {
  readonly partitions: number
  /** Undefined for a replica on every node. */
  readonly replicas: number | undefined
  readonly segmentBytes: number
  readonly bytesMax: number | undefined
  readonly ageMsMax: number | undefined
  readonly isCompacted: boolean
  readonly isTruncated: boolean
  /** Corruption excludes the removal of replicas, so that an intact copy of each chunk always exists. */
  readonly hazard: 'corruption' | 'replica-changes'
}

export function drawStreamPlan(world: World): StreamPlan {
  const removal = world.pick(['none', 'none', 'size', 'age', 'compaction', 'compaction'] as const)
  return {
    partitions: world.pick([1, 1, 2]) ?? 1,
    replicas: world.pick([undefined, 2, 3]),
    segmentBytes: world.pick([1_500, 4_000]) ?? 0,
    bytesMax: removal === 'size' ? 8_000 : undefined,
    ageMsMax: removal === 'age' ? 2_000 : undefined,
    isCompacted: removal === 'compaction',
    isTruncated: world.chance(0.25),
    hazard: world.chance(0.5) ? 'corruption' : 'replica-changes',
  }
}
