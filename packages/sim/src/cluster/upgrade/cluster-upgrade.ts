/**
 * The condition `upgrade`: all nodes run today's code, but the cluster has only the feature flags of the previous release.
 * An operator runs `enable_feature_flag all`, and repeats that until all nodes have the new flag.
 */
import type { LocalMember, MetadataService } from '@warren/cluster'
import { present, type Random } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'
import { PREVIOUS_FLAGS } from './previous-flags.ts'

const SHARE = 0.2
/** These runs keep the old flags until their workload has ended, so that its recovery also takes the old paths. */
const LATE_SHARE = 0.25
/** The random faults of most workloads last at least this long. */
const FAULT_MS = 4_000
const RETRY_MS = 200

interface UpgradedNode {
  readonly isHealthy: boolean
  readonly isServing: boolean
  readonly service: MetadataService | undefined
}

export interface UpgradeReport {
  /** The flags that the cluster lacked when it was founded. */
  readonly flagsWithheld: number
  /** Those of them that it had enabled when the workload ended. */
  readonly flagsEnabled: number
}

/** Whether the run with this seed begins without the newest feature flag. */
export function isUpgradeRun(seed: number): boolean {
  return drawCondition(seed, 'upgrade', SHARE) !== undefined
}

export class ClusterUpgrade {
  readonly #world: World
  readonly #nodes: () => readonly UpgradedNode[]
  /** Undefined if the seed does not have the condition. */
  #random: Random | undefined = undefined
  #withheld: readonly string[] = []
  #phase: 'waiting' | 'scheduled' | 'enabling' = 'waiting'

  constructor(world: World, nodes: () => readonly UpgradedNode[]) {
    this.#world = world
    this.#nodes = nodes
  }

  get isFinished(): boolean {
    return this.#nodes().every((node) => this.#nextFlag(node) === undefined)
  }

  /** Call before the cluster forms. */
  draw(): void {
    this.#random = drawCondition(this.#world.seed, 'upgrade', SHARE)
    if (this.#random !== undefined) this.#world.note('upgrade from the previous release')
  }

  /** The node as it was when it founded the cluster. Its first start announces the flags that it supports today. */
  founder(self: LocalMember): LocalMember {
    if (this.#random === undefined) return self
    const { featureFlags = FEATURE_FLAG_NAMES } = self
    this.#withheld = featureFlags.filter((flag) => !PREVIOUS_FLAGS.includes(flag))
    return { ...self, featureFlags: featureFlags.filter((flag) => PREVIOUS_FLAGS.includes(flag)) }
  }

  /** Call when the faults begin, with their usual duration. Only the first call has an effect. */
  schedule(faultMs = FAULT_MS): void {
    if (this.#random === undefined || this.#phase !== 'waiting') return
    this.#phase = 'scheduled'
    const random = this.#random
    if (random.next() >= LATE_SHARE) this.#world.schedule(random.next() * faultMs, () => this.begin())
  }

  begin(): void {
    if (this.#random === undefined || this.#phase === 'enabling') return
    this.#phase = 'enabling'
    this.#attempt(this.#random)
  }

  report(enabled: ReadonlySet<string>): UpgradeReport {
    return {
      flagsWithheld: this.#withheld.length,
      flagsEnabled: this.#withheld.filter((flag) => enabled.has(flag)).length,
    }
  }

  /** Repeats as long as the workload runs, because the history that has enabled a flag can lose a merge. */
  #attempt(random: Random): void {
    if (this.#world.hasWorkloadEnded && this.isFinished) return
    const nodes = this.#nodes()
    this.#enableOn(present(nodes[random.below(nodes.length)]))
    this.#world.schedule(RETRY_MS, () => this.#attempt(random))
  }

  #enableOn(node: UpgradedNode): void {
    const name = this.#nextFlag(node)
    if (name === undefined || !node.isHealthy) return
    node.service?.propose({ kind: 'enableFeatureFlag', name }, (outcome) => {
      this.#world.note('enable feature flag', name, outcome.ok ? 'ok' : outcome.error.kind)
      if (outcome.ok) this.#world.schedule(0, () => this.#enableOn(node))
    })
  }

  #nextFlag({ isServing, service }: UpgradedNode): string | undefined {
    return isServing ? this.#withheld.find((flag) => service?.current.featureFlags.has(flag) === false) : undefined
  }
}
