/**
 * The condition `degraded`: one part of one machine is slow or hangs for as long as a workload's faults last. Afterwards
 * `rules/degraded-probe.ts` degrades a part of the healed cluster, and checks the bounds that random faults would hide.
 */
import { present, type Random } from '@warren/kernel'
import type { SimNetwork } from '../../network/sim-network.ts'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'
import { DEGRADATIONS, type Degradation, degrade, type Machine, type Repair } from './degraded-part.ts'

const ORDINARY_SHARE = 0.2
/** A hung disk has the most consequences. */
const KINDS: readonly Degradation[] = ['hungDisk', 'hungDisk', ...DEGRADATIONS]

export class ClusterDegradation {
  /** How often a part was degraded during the workload. */
  count = 0
  readonly #world: World
  readonly #network: SimNetwork
  #random: Random | undefined = undefined
  #repair: Repair | undefined = undefined

  constructor(world: World, network: SimNetwork) {
    this.#world = world
    this.#network = network
  }

  get isDrawn(): boolean {
    return this.#random !== undefined
  }

  get isActive(): boolean {
    return this.#repair !== undefined
  }

  /** Call before the cluster forms. A cluster of a scripted test stays healthy. */
  draw(): void {
    this.#random = drawCondition(this.#world.seed, 'degraded', ORDINARY_SHARE)
  }

  drawKind(): Degradation {
    return this.#pick(KINDS)
  }

  /** Degrades the machine of one of the nodes until `end`, if the seed has the condition. */
  begin(nodes: readonly { readonly group: Machine }[]): void {
    if (!this.isDrawn || this.isActive || nodes.length === 0) return
    this.count += 1
    this.#repair = degrade(this.#world, this.#network, this.#pick(nodes).group, this.drawKind())
  }

  end(): void {
    this.#repair?.()
    this.#repair = undefined
  }

  #pick<Choice>(choices: readonly Choice[]): Choice {
    return present(choices[present(this.#random).below(choices.length)])
  }
}
