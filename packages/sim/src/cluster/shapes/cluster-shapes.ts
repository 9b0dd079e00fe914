/**
 * The condition `shapes`. Most of its seeds make the budgets at which clients wait so small that the workload's own traffic
 * reaches them. Afterwards the probes in `rules/shapes/` play a load of a random shape on the healed cluster.
 */
import type { Broker } from '@warren/session'
import { drawCondition } from '../../world/conditions.ts'
import type { World } from '../../world/world.ts'

const ORDINARY_SHARE = 0.5
const SMALL_BUDGETS_SHARE = 0.8
/** With this scale, a body of 6 KiB loads the budgets as one of 6 MiB does on a real node. */
export const SMALL_BUDGET_SCALE = 1 / 1024

export class ClusterShapes {
  isDrawn = false
  /** Applies to each node from its next start on. */
  budgetScale = 1
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  /** Call before the cluster forms. */
  draw(): void {
    const random = drawCondition(this.#world.seed, 'shapes', ORDINARY_SHARE)
    this.isDrawn = random !== undefined
    if (random !== undefined && random.next() < SMALL_BUDGETS_SHARE) this.budgetScale = SMALL_BUDGET_SCALE
  }

  /** Call for each start of each node, before its broker has a client. */
  observe(broker: Broker): void {
    broker.memory.budgetScale = this.budgetScale
  }
}
