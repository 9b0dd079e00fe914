/** The interface between a `QueueMachine` and its host. */

import type { LogIndex, Position } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from './consumers/consumer-groups.ts'
import type { EndingHost } from './lifecycle/endings.ts'
import type { RequeueOutcome } from './lifecycle/requeue-outcomes.ts'
import type { ReturnsHost } from './lifecycle/returns.ts'
import type { MessageContents } from './messages/message-table.ts'
import type { OrderOptions } from './order/order-choice.ts'
import type { QueueCounts } from './queue-counters.ts'

/** The callbacks of the state machine. A callback may settle, enqueue or remove a consumer, but must not pump. */
export interface QueueHost<Request extends ConsumerRequest<CreditSource>> extends EndingHost, ReturnsHost {
  deliver(consumer: QueueConsumer<Request>, index: LogIndex, position: Position, redelivered: boolean): void
  /** Follows a run of `count` calls of `deliver`. */
  delivered?(count: number): void
  /** The most deliveries in one run. If absent, each delivery is a run of its own. */
  readonly runLengthMax?: number
  /** Reads the priority level of a message that is moved to the back. If absent, no message has a priority. */
  priorityAt?(position: Position): number
  /** Checked after each delivery. While it is true, `pump` interrupts its deliveries. */
  readonly isSliceUsed?: boolean
}

/**
 * - `ack` and `discard` (a rejection without requeue) end the message.
 * - A `RequeueOutcome` makes it ready again.
 * - `return` requeues a message that never reached its consumer, without a delay and without counting towards the
 *   delivery limit. It is still marked redelivered, because another consumer may have received a later message and
 *   unmarked messages must arrive in order.
 */
export type MachineOutcome = 'ack' | 'discard' | 'return' | RequeueOutcome

export interface QueueMachineOptions<Request extends ConsumerRequest<CreditSource>> extends OrderOptions {
  readonly host: QueueHost<Request>
  /** If absent, all contents are in memory. */
  readonly contents?: MessageContents
  /** The counters of a queue that wakes. */
  readonly counts?: QueueCounts | undefined
}
