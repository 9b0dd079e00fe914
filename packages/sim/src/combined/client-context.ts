/** What the clients of a combined run share. */

import type { NodeId, Timers } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Broker } from '@warren/session'
import type { World } from '../world/world.ts'
import type { MessageLedger } from './message-ledger.ts'
import type { OrderChecker } from './order-checker.ts'
import type { QueuePlan } from './queue-plan.ts'

export interface ClientContext {
  readonly world: World
  readonly plans: readonly QueuePlan[]
  readonly ledger: MessageLedger
  readonly order: OrderChecker
  /** At the end of the run nothing is published or requeued any more, and consumers acknowledge everything. */
  isDraining: boolean
}

/** One start of a node's application. */
export interface BrokerHost {
  readonly id: NodeId
  readonly broker: Broker
  /** These timers stop firing when the application ends. */
  readonly timers: Timers
  metadata(): Metadata
}
