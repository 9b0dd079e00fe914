/** What the clients of a combined run share. */

import type { World } from '../world/world.ts'
import type { Disturbances } from './disturbances.ts'
import type { MessageLedger } from './message-ledger.ts'
import type { OrderChecker } from './order-checker.ts'
import type { QueuePlan } from './queue-plan.ts'

export interface ClientContext {
  readonly world: World
  readonly plans: readonly QueuePlan[]
  readonly ledger: MessageLedger
  readonly order: OrderChecker
  readonly disturbances: Disturbances
  /** At the end of the run nothing is published or requeued any more, and consumers acknowledge everything. */
  isDraining: boolean
}
