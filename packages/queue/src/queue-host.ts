/** What a queue machine asks of whoever has it, and is told by it. */
import type { LogIndex, Position } from '@warren/kernel'
import type { ConsumerRequest, CreditSource, QueueConsumer } from './consumers/consumer-groups.ts'
import type { EndingHost } from './lifecycle/endings.ts'
import type { ReturnsHost } from './lifecycle/returns.ts'
import type { MessageContents } from './messages/message-table.ts'
import type { OrderOptions } from './order/order-choice.ts'

/** What the machine has done for it. A call may settle, enqueue or remove a consumer in turn, but not pump. */
export interface QueueHost<Request extends ConsumerRequest<CreditSource>> extends EndingHost, ReturnsHost {
  /** Hands a message to the consumer. */
  deliver(consumer: QueueConsumer<Request>, index: LogIndex, position: Position, redelivered: boolean): void
}

/**
 * `ack` and `discard` (rejected) end a message; `requeue` puts it back, marked redelivered, perhaps after a pause. So does `release`, of one
 * that its consumer gives back without having failed. And `return`, of one that was only on its way, which neither rests nor counts against the
 * delivery limit: another consumer may have seen a later one, and what comes unmarked comes in order.
 */
export type MachineOutcome = 'ack' | 'discard' | 'requeue' | 'return' | 'release'

export interface QueueMachineOptions<Request extends ConsumerRequest<CreditSource>> extends OrderOptions {
  readonly host: QueueHost<Request>
  /** Absent: all are here. */
  readonly contents?: MessageContents
}

/** Counted since the queue was opened. */
export interface QueueCounts {
  published: number
  /** Of them, those that are in the log under this queue's name. */
  logged: number
  delivered: number
  /** Of `delivered`, those that needed no acknowledgement. */
  deliveredNoAck: number
  redelivered: number
  got: number
  /** Of `got`, those that needed no acknowledgement. They count as `acknowledged` too. */
  gotNoAck: number
  getsEmpty: number
  acknowledged: number
}
