/**
 * The condition `settings`: each start of a node may have other settings, as in a change that is rolled out or back. The
 * first node keeps those of the workload, from which the checks take their time limits.
 */

import type { PartitionHandling } from '@warren/cluster'
import { present, type Random } from '@warren/kernel'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'

export interface MixableSettings {
  readonly partitionHandling: PartitionHandling
  /** Some nodes may use `pause_minority` instead. The workload must not wait for a minority to serve. */
  readonly mayMixPartitionHandling?: boolean
  readonly heartbeatMs: number
}

const ORDINARY_SHARE = 0.2
/** 12 is the ratio of RabbitMQ's default `net_ticktime` to Warren's. */
const TICKTIME_FACTORS = [1, 2, 5, 12]
const PAUSING_CHANCE = 0.3

export class MixedSettings {
  readonly counts = { changedSettings: 0 }
  readonly #world: World
  readonly #shared: MixableSettings
  #random: Random | undefined = undefined
  #firstName: string | undefined = undefined

  constructor(world: World, shared: MixableSettings) {
    this.#world = world
    this.#shared = shared
  }

  /** Call before the cluster forms. */
  draw(): void {
    this.#random = drawCondition(this.#world.seed, 'settings', ORDINARY_SHARE)
  }

  /** The settings for one start of a node. */
  next(name: string): MixableSettings {
    const [shared, random] = [this.#shared, this.#random]
    this.#firstName ??= name
    if (random === undefined || name === this.#firstName) return shared

    const heartbeatMs = shared.heartbeatMs * present(TICKTIME_FACTORS[random.below(TICKTIME_FACTORS.length)])
    const pauses = shared.mayMixPartitionHandling === true && random.next() < PAUSING_CHANCE
    if (pauses || heartbeatMs !== shared.heartbeatMs) this.counts.changedSettings += 1
    this.#world.note('settings', name, { heartbeatMs, pauses })
    return { heartbeatMs, partitionHandling: pauses ? { kind: 'pauseMinority' } : shared.partitionHandling }
  }
}
