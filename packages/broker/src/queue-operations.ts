/** What a client can do with a queue, on whichever node its leader is. Implemented by `LocalQueue` and `RemoteQueue`. */
import type { FieldTable } from '@warren/codec'
import type { LogIndex, Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

/** Where a queue puts the messages of one consumer: a channel's consumer, or a peer's lane. */
export interface ConsumerSink {
  /** Whether one more delivery may come now. Asked before each delivery, so it must be cheap. */
  hasCredit(): boolean
  /** How many deliveries its limits allow now, Infinity for any number. Absent: nobody knows. */
  room?(): number
  /**
   * Takes one message. `source` holds its content (wire form) from `contentStart` to `contentEnd` during this call only:
   * the sink copies what it needs. Unless the consumer is no_ack, `index` is to be settled exactly once.
   * `isAsStored` is true if the queue has not changed the content, so that a mirror's copy is the same.
   */
  deliver(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    contentStart: number,
    contentEnd: number,
    isAsStored?: boolean,
  ): void
  /** The consumer is gone without having asked; what it holds unsettled stays with it (settling it is harmless). */
  cancelled(reason: CancelReason): void
}

export type CancelReason = 'queueDeleted' | 'leaderDown'

export interface ConsumeOptions {
  readonly sink: ConsumerSink
  readonly noAck: boolean
  readonly exclusive: boolean
  /** `x-priority`; higher is served first. */
  readonly priority: number
  readonly consumerTag: string
  readonly arguments: FieldTable
  /** The tightest prefetch limit that applies, 0 for none. Bounds what the leader sends ahead to another node. */
  readonly prefetch: number
  readonly connectionId: string
  readonly channelName: string
  readonly user: string
}

export interface ConsumerHandle {
  /**
   * What was published before still comes, if the sink takes it; nothing does after `done`. What was delivered stays with the holder.
   * `done` is called exactly once, also when the leader has gone. A second `cancel` is ignored but for its `done`.
   * With `delaysHandOver` no other single active consumer is activated until `handOver` is called, which the caller owes.
   */
  cancel(done: () => void, delaysHandOver?: boolean): void
  /** After `cancel` is done and the consumer's messages are requeued, so that its successor receives those first. */
  handOver(): void
  /** Whatever the queue has for its consumers is delivered now, if it is here; what another node has is under way to the sink. */
  deliverNow(): void
  /** `hasCredit` may answer yes again: the queue takes another look in this turn or the next. Cheap; call it freely. */
  creditAvailable(): void
  /** The sink's limit has been raised to `prefetch` (0 is none): who sends ahead of it may send more. */
  widen(prefetch: number): void
}

/** A message taken by basic.get. `source` is valid during the callback only. */
export interface GotMessage {
  readonly index: LogIndex
  readonly redelivered: boolean
  readonly source: Buffer
  readonly contentStart: number
  readonly contentEnd: number
  /** Ready messages left behind it. */
  readonly remaining: number
}

export interface ConsumerFacts {
  readonly consumerTag: string
  readonly channelName: string
  readonly connectionId: string
  readonly user: string
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
  readonly prefetch: number
  readonly arguments: FieldTable
  /** Whether it may be given messages (false only for the waiting ones of a single-active-consumer queue). */
  readonly active: boolean
}

export interface QueueStatistics {
  readonly messagesReady: number
  readonly messagesUnacknowledged: number
  /** Requeued messages that wait for their retry delay. */
  readonly messagesDelayed?: number
  /** Dead-lettered messages that wait here because a target queue is full or unavailable. Absent for none. */
  readonly messagesDeadLettered?: number
  /** Groups that have messages here; absent for a queue without groups. */
  readonly messageGroups?: number
  /** Of bodies, as RabbitMQ counts: with those of delayed messages. */
  readonly messageBytesReady: number
  readonly messageBytesUnacknowledged: number
  readonly consumers: number
  /** Since the queue was opened on its leader. */
  readonly published: number
  readonly delivered: number
  readonly acknowledged: number
  readonly redelivered: number
  readonly got: number
  /** As in `QueueCounts`. These are known only on the leader, and are absent where an older node leads. */
  readonly deliveredNoAck?: number
  readonly gotNoAck?: number
  readonly getsEmpty?: number
  /** Reads of paged-out messages that the queue has started. */
  readonly diskReads?: number
}

export type QueueError =
  /** The node that leads the queue cannot be reached, or went away before it answered. */
  | { readonly kind: 'leaderDown' }
  | { readonly kind: 'notFound' }
  /** A consumer holds the queue exclusively, or wants to although there are others. */
  | { readonly kind: 'exclusiveUse' }
  /** if-unused, and there are consumers. */
  | { readonly kind: 'inUse' }
  /** if-empty, and there are ready messages. */
  | { readonly kind: 'notEmpty' }
  /** The leader did not answer in time; what became of the request is unknown. */
  | { readonly kind: 'timeout' }
  /** The metadata could not be changed (no majority). */
  | { readonly kind: 'unavailable'; readonly text: string }

export interface DeleteOptions {
  readonly ifUnused: boolean
  readonly ifEmpty: boolean
}

/**
 * To whoever asks, the queue has delivered what was published before: its consumers got it first.
 *
 * Every `done` is called exactly once, within a deadline; for a local queue perhaps before the method returns.
 * Rights, and exclusive ownership by a connection, are the channel's business.
 *
 * A handle may become outdated (`QueueDirectory.generation` grows): its leader's lane broke. Settle through the handle that
 * delivered, so that it is ignored then; take messages through a new one, for an outdated one answers `leaderDown`.
 */
export interface QueueOperations {
  /** The metadata as last applied here. */
  readonly record: QueueRecord
  /** `local`: this node leads the queue. `remote`: another node does. */
  readonly kind: 'local' | 'remote'
  /** Whether the leader is known to be away: such a queue is not routed to, and every operation is answered `leaderDown`. */
  readonly isDown: boolean
  /** A publish is taken in, or kept until it can be: of a mirrored queue also while its leader is replaced. */
  readonly takesPublishes: boolean
  /** A consumer gets its first delivery after `done` has returned. */
  consume(options: ConsumeOptions, done: (result: Result<ConsumerHandle, QueueError>) => void): void
  /** Who is no longer interested when `done` comes must settle the message with 'return' (unless `noAck`). */
  get(noAck: boolean, done: (result: Result<GotMessage | undefined, QueueError>) => void): void
  /** For statistics: the client of a get needs no acknowledgement, so the channel settles it. */
  countGotNoAck(): void
  /** Hot. An index that is not outstanding is ignored, so that late and repeated settles do no harm. */
  settle(index: LogIndex, outcome: SettleOutcome): void
  /** All of them come back, as settled with 'requeue': what one client had outstanding, who has gone. The array is the queue's from now on. */
  takeBack(indexes: Float64Array): void
  /** What has been settled until now takes effect before all that follows: it is delivered, if somebody can take it. */
  deliverNow(): void
  /** Whether what one delivered is held where the other settles: by the same leader, in the same session. */
  isSameAs(other: QueueOperations): boolean
  /** Drops the ready messages and tells how many. */
  purge(done: (result: Result<number, QueueError>) => void): void
  /** Tells how many messages were ready. `notFound` when it is already gone. */
  delete(options: DeleteOptions, done: (result: Result<number, QueueError>) => void): void
  statistics(done: (result: Result<QueueStatistics, QueueError>) => void): void
  /**
   * As `statistics`, for a client that declares the queue: so it is used, and does not expire (`x-expires`). `notFound` when it was on its
   * way out: it can be declared anew.
   */
  declared(done: (result: Result<QueueStatistics, QueueError>) => void): void
  consumers(done: (result: Result<readonly ConsumerFacts[], QueueError>) => void): void
}

/** `return`: back, and no client has had it. `release`: a client gives it back without having failed (basic.nack, as RabbitMQ 4.3 sees it). */
export type SettleOutcome = 'ack' | 'requeue' | 'release' | 'return' | 'discard'

/** A consumer as the machine knows it. */
export interface LocalRequest {
  readonly sink: ConsumerSink
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
  readonly options: ConsumeOptions
}

/** Identifies a consumer in the cluster, across its subscriptions at different leaders. */
export type ConsumerIdentity = Pick<ConsumeOptions, 'connectionId' | 'channelName' | 'consumerTag'>

/** What one consumer holds of a queue. The consumer tag is empty for `basic.get`. */
export interface Claim extends ConsumerIdentity {
  readonly indexes: readonly LogIndex[]
}
