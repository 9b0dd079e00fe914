/**
 * The ready messages of a queue and the strategy that picks the next message and its consumer. Arrival and priority
 * order pick the two independently; group order picks them together.
 */
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import type { ScanLevel } from '../messages/scan-level.ts'
import type { MessageCursor } from './message-cursor.ts'
import type { MessageRing } from './message-ring.ts'

export interface ReadyOrder {
  readonly size: number
  /** The total body bytes. */
  readonly bytes: number
  /** The position of the message with the lowest index. Requires a ready message. */
  readonly firstPosition: number
  /** The number of messages that have not been delivered since the queue was opened. */
  readonly freshCount: number
  /** The number of calls of `giveBack`. */
  readonly requeueCount: number
  /** The next message to deliver. Requires a ready message. */
  readonly nextIndex: number
  readonly nextPriority: number
  /** Negative if no message is deliverable now. */
  readonly nextPosition: number
  /** A lower bound for the deadlines of all messages. */
  readonly nextDeadlineMs: number
  /** The message that was last taken or found. */
  readonly takenIndex: number
  readonly takenPosition: number
  readonly takenMeta: number
  readonly takenPriority: number
  readonly takenDeadlineMs: number

  /** Adds a new message. `index` must be above all earlier ones. */
  push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void
  /** Requeues a message at its original position. */
  giveBack(index: number, position: number, meta: number, priority: number, deadlineMs: number): void
  /**
   * Takes the next message and returns its consumer. Returns undefined, without effect, if no consumer can receive one.
   * Requires a ready message.
   */
  next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined
  /** Takes the message at the head, regardless of consumers. Requires a ready message. */
  take(): void
  /** Takes the first message whose index is at most `last`. Returns false if none exists. */
  takeUpTo(last: number): boolean
  /**
   * Takes the next message for `basic.get`. Returns false if its group is held or blocked. Requires a ready message.
   */
  takeOpen(): boolean
  /** Takes the message with this index. Returns false if it is not ready. O(log n). */
  pull(index: number): boolean
  /** Moves the expired messages up to index `last` until `into` is full. */
  moveDue(nowMs: number, last: number, into: MessageRing): void
  /**
   * Returns the position of the message about `offset` messages after the first undelivered one, or undefined past the
   * end.
   */
  positionAhead(offset: number): number | undefined
  has(index: number): boolean
  /** Sets the `taken` fields without removing the message. Returns false if it is not ready. */
  find(index: number): boolean
  /**
   * Returns up to `max` indexes starting at `from`, inclusive: ascending, or descending with `isBackwards`. For slow
   * paths.
   */
  near(from: number, isBackwards: boolean, max: number): number[]
  /** The levels in which a consumer with a selector looks for its next message, after `deliveries` earlier ones. */
  scanLevels(deliveries: number): readonly ScanLevel[]
  /** Returns cursors that together cover each message once. */
  cursors(): readonly MessageCursor[]
}

/** The order of a quorum queue without groups, which `BackOfQueue` can wrap. A higher rank is delivered earlier. */
export interface RankedOrder extends ReadyOrder {
  /** The lowest index. Infinity if no message is ready. */
  readonly firstIndex: number
  /** Returns the rank of a message with this priority level. */
  rankOf(priority: number): number
  /** Returns the `takenPriority` of a message of this rank, which selects its delivery watermark. */
  priorityOf(rank: number): number
  /**
   * True if a message of this order must be delivered before one of `rank` that arrived just after `index`. Requires a
   * ready message.
   */
  precedes(rank: number, index: number): boolean
}
