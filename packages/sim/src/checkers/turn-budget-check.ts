/** Fails the run if a node does too much work in one turn (SCHEDULER-1, TURN-1). */
import type { Turn } from '@warren/broker'
import { type NodeId, UNITS_PER_MS } from '@warren/kernel'

/** The budgets for input, deferred tasks and deliveries, each with the slice by which its last step may exceed it. */
const SLICES_MAX = 12
/** The steps that cannot be divided do not shrink with the slice, which the simulator lowers. */
const INDIVISIBLE_UNITS_MAX = 2 * UNITS_PER_MS

export function checkTurnBudget(node: NodeId, turn: Turn): void {
  const { scheduler } = turn
  scheduler.onTurnEnd = (units) => {
    // A broker that stops has no clients left, and finishes all scheduled work at once.
    if (turn.isStopped) return
    const max = SLICES_MAX * scheduler.sliceUnits + INDIVISIBLE_UNITS_MAX
    if (units > max) throw new Error(`SCHEDULER-1: a turn of ${node} took ${units} units of work; at most ${max}`)
  }
}
