/** The kind of cluster of a seed. It is drawn first, so that seeds can be selected without running them. */
import { effectiveHandling, type PartitionHandling } from '@warren/cluster'
import type { NodeName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { PREVIOUS_FLAGS } from '../cluster/upgrade/previous-flags.ts'
import type { World } from '../world/world.ts'

export const MODES = ['auto', 'pauseMinority', 'ignore', 'autoheal', 'pauseIfAllDown'] as const
export type Mode = (typeof MODES)[number]

/** One seed in this many is steady. */
const STEADY_EVERY = 3
/** One seed in this many has a full disk from the start. None of them is steady. */
const FULL_DISK_EVERY = 6

export interface RunPlan {
  readonly mode: Mode
  readonly handling: PartitionHandling
  /** Nodes that pause_if_all_down names. */
  readonly listed: readonly string[]
  /** Founding nodes. */
  readonly size: number
  readonly snapshotLogBytes: number
  /** The feature flags of the initial software. The newest software supports all flags. */
  readonly oldFlags: readonly string[]
  /** Membership and software do not change, so every change that any side confirmed must be present at the end. */
  readonly isSteady: boolean
  /** One node's Raft log has used up its reserve when the faults begin. */
  readonly hasFullDisk: boolean
  readonly faultPauseMs: number
  readonly workPauseMs: number
  /** Clocks run at nearly the same rate, which leases require. The other guarantees hold with any clock. */
  readonly hasTrueClocks: boolean
}

export function drawPlan(world: World): RunPlan {
  const mode = world.pick([...MODES, 'auto', 'autoheal'] as const) ?? 'auto'
  const listed = mode === 'pauseIfAllDown' ? (world.pick([['n1'], ['n2'], ['n1', 'n2'], ['n2', 'n3']]) ?? ['n1']) : []
  const isUpgraded = world.chance(0.3)
  return {
    mode,
    handling: drawHandling(world, mode, listed),
    listed,
    size: world.pick(mode === 'pauseIfAllDown' ? [3, 4, 5] : [1, 2, 2, 3, 3, 4, 5]) ?? 3,
    snapshotLogBytes: world.pick([2000, 20_000, 1_000_000]) ?? 20_000,
    oldFlags: isUpgraded ? PREVIOUS_FLAGS : FEATURE_FLAG_NAMES,
    isSteady: !isUpgraded && world.seed % STEADY_EVERY === 0,
    hasFullDisk: world.seed % FULL_DISK_EVERY === 1,
    faultPauseMs: world.pick([300, 1000, 3000]) ?? 1000,
    workPauseMs: world.pick([20, 100, 400]) ?? 100,
    hasTrueClocks: world.chance(0.7),
  }
}

/** Whether a node in a cluster with this many disc nodes may continue without their majority. */
export function mayGoAlone(handling: PartitionHandling, discNodes: number): boolean {
  const effective = effectiveHandling(handling, { discNodes, hasSafePairs: true })
  if (effective.kind === 'pauseIfAllDown') return effective.recover === 'autoheal'
  return effective.kind === 'autoheal' || effective.kind === 'pair'
}

function drawHandling(world: World, mode: Mode, listed: readonly string[]): PartitionHandling {
  if (mode !== 'pauseIfAllDown') return { kind: mode }
  const nodes = listed.map((name) => `rabbit@${name}` as NodeName)
  return { kind: 'pauseIfAllDown', nodes, recover: world.chance(0.5) ? 'ignore' : 'autoheal' }
}
