/**
 * Which of the messages that wait is handed out next, and to whom: the part of a queue that can be exchanged. By arrival and by priority
 * the two are chosen apart; an order by group looks at both.
 */
import type { ConsumerGroups, ConsumerRequest, CreditSource, QueueConsumer } from '../consumers/consumer-groups.ts'
import type { MessageCursor } from './message-cursor.ts'
import type { MessageRing } from './message-ring.ts'

export interface ReadyOrder {
  readonly size: number
  /** Body bytes of all of them. */
  readonly bytes: number
  /** Where the message with the lowest index lies. There must be one. */
  readonly firstPosition: number
  /** Of them, those that have not come back: nobody was handed them since the queue was opened. */
  readonly freshCount: number
  /** Of the message that `take` would take. There must be one. */
  readonly nextIndex: number
  readonly nextPriority: number
  /** Negative when nobody may have any just now. */
  readonly nextPosition: number
  /** None of them expires before. */
  readonly nextDeadlineMs: number
  /** Of the message that `next`, `take` or `find` found last. */
  readonly takenIndex: number
  readonly takenPosition: number
  readonly takenMeta: number
  readonly takenPriority: number
  readonly takenDeadlineMs: number

  /** A new message: `index` is above every one before it. */
  push(index: number, position: number, meta: number, priority: number, deadlineMs: number): void
  /** A message that was taken comes back to its place. */
  giveBack(index: number, position: number, meta: number, priority: number, deadlineMs: number): void
  /** Takes the next message for the consumer that is returned; undefined, and nothing taken, when nobody may have one. There must be one. */
  next<Request extends ConsumerRequest<CreditSource>>(
    consumers: ConsumerGroups<Request>,
  ): QueueConsumer<Request> | undefined
  /** Takes the first one, for nobody in particular. There must be one. */
  take(): void
  /** Takes the first one of those up to index `last`; false when there is none. */
  takeUpTo(last: number): boolean
  /** Takes the next one for whoever asks; false when each is for somebody else, or has to wait. There must be one. */
  takeOpen(): boolean
  /** Takes the one with that index, wherever it stands; false when it is not here. O(log n). */
  pull(index: number): boolean
  /** Takes out those up to index `last` whose time has come, until `into` is full. */
  moveDue(nowMs: number, last: number, into: MessageRing): void
  /** Where the message lies that is about so many places behind the first of those that have not come back; undefined when there is none. */
  positionAhead(places: number): number | undefined
  has(index: number): boolean
  /** The facts of a message that stays where it is; false when it is not here. */
  find(index: number): boolean
  /** At most `max` of the indexes from `from` on, that one included: upwards, or downwards with `isBackwards`. For slow paths. */
  near(from: number, isBackwards: boolean, max: number): number[]
  /** All of them, each in one of the cursors. */
  cursors(): readonly MessageCursor[]
}
