/** What a client can do with a queue, on whichever node its leader is. `QueueHandle` lists the implementations. */

import type { FieldTable } from '@warren/codec'
import type { LogIndex, NodeId, Result } from '@warren/kernel'
import type { Initiator, QueueRecord } from '@warren/model'
import type { MachineOutcome, QueueCounts, Selector } from '@warren/queue'
import type { MemoryRefusal } from '@warren/resources'

/** Charges the memory behind a view once, however many hold it. */
export interface BodyHolder {
  holdBody(view: Buffer): void
  releaseBody(view: Buffer): void
}

/** Where a queue puts the messages of one consumer: a channel's consumer, or a peer's lane. */
export interface ConsumerSink {
  /** The node of the consumer's client, unless it is this node. */
  readonly node?: NodeId
  /** Whether one more delivery may come now. Asked before each delivery, so it must be cheap. */
  hasCredit(): boolean
  /** How many deliveries the sink's limits allow now, or Infinity. Absent if the sink cannot tell. */
  availableCredit?(): number
  /** Is charged for the contents that a remote queue's consumer holds while the sink has no credit. */
  readonly bodies?: BodyHolder | undefined
  /**
   * The bytes that a remote queue may send ahead, if its next message has about `nextBytes`. After 0, the sink calls
   * `creditAvailable` when it may have room. Without this method the window always has its full size.
   */
  windowBytes?(nextBytes: number): number
  /** Whether `deliver` may be given a `front` now. */
  readonly acceptsFront?: boolean
  /**
   * Takes one message. `source` holds its content (wire form) from `contentStart` to `contentEnd` during this call only:
   * the sink copies what it needs. Unless the consumer is no_ack, `index` is to be settled exactly once.
   * `isAsStored` is true if the queue has not changed the content, so that a mirror's copy is the same.
   * `ttlLeftMs` is what remains of the message's own TTL; absent or `NO_TTL` if it has none.
   * `front` replaces the content's address and header frame (`contentWithFront`), so that a large body is not copied.
   * `failures` is the number of failed attempts of a redelivered message, for a consumer with `usesCredit`. It is absent
   * if the leader is too old to send it.
   */
  deliver(
    index: LogIndex,
    redelivered: boolean,
    source: Buffer,
    contentStart: number,
    contentEnd: number,
    isAsStored?: boolean,
    ttlLeftMs?: number,
    front?: Buffer,
    failures?: number,
  ): void
  /** The broker has cancelled the consumer. Its unacknowledged messages stay with it, and settling them is harmless. */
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
  /** `ConsumerHandle.setCredit` takes the place of `prefetch`. The credit starts at 0. */
  readonly usesCredit?: boolean
  readonly connectionId: string
  readonly channelName: string
  readonly user: string
}

export interface ConsumerHandle {
  /**
   * Cancels the consumer. Earlier publishes are still delivered while the sink has credit, but nothing is after `done`.
   * Delivered messages stay unacknowledged. `done` is called exactly once, even if the leader is gone; a second
   * `cancel` only calls its `done`. With `delaysHandOver`, the successor of a single active or exclusive consumer
   * receives nothing until the caller calls `handOver`.
   */
  cancel(done: () => void, delaysHandOver?: boolean): void
  /**
   * Call after `cancel` is done and the consumer's messages are requeued, so that its successor receives those first.
   */
  handOver(): void
  /** Makes a local queue's pending deliveries now. It does nothing for a remote queue. */
  deliverNow(): void
  /** `hasCredit` may be true again, so the queue checks it in this turn or the next. Cheap enough to call freely. */
  creditAvailable(): void
  /** The probable size of the next delivery. Only a stream's consumers, which each have a position, tell it. */
  estimateNextBytes?(): number
  /** The sink's limit was raised to `prefetch` (0 for none), so a remote leader may send further ahead. */
  widen(prefetch: number): void
  /**
   * With `usesCredit`: the sink takes this many further deliveries, which may be fewer than before. The sink still
   * enforces that in `hasCredit`. A remote leader sends no further ahead, and gets back what exceeds a lowered credit.
   */
  setCredit(credit: number): void
  /**
   * Calls `done` once the sink has received every available message, or has refused one. It may never be called if the
   * consumer is cancelled meanwhile, or if a later call replaces this one.
   */
  afterDeliveries(done: () => void): void
}

/** A message taken by basic.get. `source` is valid during the callback only. */
export interface GotMessage {
  readonly index: LogIndex
  readonly redelivered: boolean
  readonly source: Buffer
  readonly contentStart: number
  readonly contentEnd: number
  /** Replaces the content's address and header frame (`contentWithFront`), so that a large body is not copied. */
  readonly front?: Buffer | undefined
  /** The number of ready messages that remain. */
  readonly remaining: number
}

/** Copies of ready messages, which stay in their queue. A page may be empty although more messages follow. */
export interface BrowsedPage {
  readonly messages: readonly { readonly redelivered: boolean; readonly content: Buffer }[]
  /** The index at which the next page starts. */
  readonly next: number
  /** The queue has no later message now. */
  readonly isLast: boolean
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
  /** False only for the waiting consumers of a queue with a single active consumer. */
  readonly active: boolean
}

/** The first and the last index, both inclusive. */
export type IndexSpan = readonly [number, number]

/**
 * The ready and delayed messages that an operator has counted. An index is never reused, also not by a later leader, so
 * every later arrival lies above `last`. An action on the range also stops after `count` messages.
 */
export interface MessageRange {
  readonly first: number
  readonly last: number
  readonly count: number
  /** The spans with the messages that were unacknowledged, and so not counted. A requeued message in one is spared. */
  readonly unacked?: readonly IndexSpan[] | undefined
}

/** Streams and remote handles report only the counters that are mandatory here. */
export interface QueueStatistics extends Readonly<Partial<QueueCounts>> {
  readonly messagesReady: number
  readonly messagesUnacknowledged: number
  /** Requeued messages that wait for their retry delay. */
  readonly messagesDelayed?: number
  /** Dead-lettered messages that wait here because a target queue is full or unavailable. Absent for none. */
  readonly messagesDeadLettered?: number
  /** Groups that have messages here; absent for a queue without groups. */
  readonly messageGroups?: number
  /** Body bytes, as RabbitMQ counts them. Includes delayed messages. */
  readonly messageBytesReady: number
  readonly messageBytesUnacknowledged: number
  readonly consumers: number
  readonly published: number
  readonly delivered: number
  readonly acknowledged: number
  readonly redelivered: number
  readonly got: number
  /** Present only for a stream. */
  readonly stream?: StreamStatistics
}

/** When a queue was last used (queue-activity.ts), in whole milliseconds of `Clock.nowMs`, rounded up. */
export interface ActivityTimes {
  /** Nothing is known about the time before. */
  readonly sinceMs: number
  publishedMs: number
  deliveredMs: number
}

interface StreamStatistics {
  readonly segments: number
  /** The size limit does not count the oldest segment. */
  readonly oldestSegmentBytes: number
  readonly diskBytes: number
  readonly firstOffset: number
  /** The offset after the last committed message. */
  readonly endOffset: number
  /** The number of open readers on each node that has any, by node id. */
  readonly readers: Readonly<Record<string, number>>
  /** Meaningful only on the leader's node, whose clock they come from. */
  readonly activity: Readonly<ActivityTimes>
}

export type QueueError =
  /** The queue's leader is unreachable, or failed before it answered. */
  | { readonly kind: 'leaderDown' }
  | { readonly kind: 'notFound' }
  /** The queue has an exclusive consumer, or an exclusive consumer was requested while it has others. */
  | { readonly kind: 'exclusiveUse' }
  /** The consumer's selector is invalid, or the queue cannot serve it. `argument` is at fault if it is another filter. */
  | { readonly kind: 'selectorRefused'; readonly text: string; readonly argument?: string }
  /** if-unused, and there are consumers. */
  | { readonly kind: 'inUse' }
  /** if-empty, and there are ready messages. */
  | { readonly kind: 'notEmpty' }
  /** The leader did not answer in time, so the outcome is unknown. */
  | { readonly kind: 'timeout' }
  /** The metadata could not be changed (no majority), or the leader's node has no `memory` to open the queue. */
  | { readonly kind: 'unavailable'; readonly text: string; readonly memory?: MemoryRefusal }

export interface DeleteOptions {
  readonly ifUnused: boolean
  readonly ifEmpty: boolean
  /** For the history of changes. */
  readonly initiator?: Initiator | undefined
}

/**
 * Every operation sees the queue after the deliveries that earlier publishes allow.
 *
 * Every `done` is called exactly once, within a deadline; for a local queue, possibly before the method returns. The
 * caller checks permissions and exclusive ownership.
 *
 * A handle becomes outdated when the lane to its leader breaks, and `QueueDirectory.generation` then increases. Settle
 * a message through the handle that delivered it, so that an outdated settlement is ignored. Consume and get through a
 * current handle, because an outdated one answers `leaderDown`.
 */
export interface QueueOperations {
  /** The metadata as last applied here. */
  readonly record: QueueRecord
  /** `local`: this node leads the queue. `remote`: another node does. `stream`: any node may lead it. */
  readonly kind: 'local' | 'remote' | 'stream'
  /** Whether the leader is known to be unavailable. Every operation is then answered with `leaderDown`. */
  readonly isDown: boolean
  /** Whether a publish is accepted or buffered. For a mirrored queue this stays true during a leader change. */
  readonly takesPublishes: boolean
  /** A consumer gets its first delivery after `done` has returned. */
  consume(options: ConsumeOptions, done: (result: Result<ConsumerHandle, QueueError>) => void): void
  /**
   * A caller that no longer wants the message when `done` is called must settle it with 'return', unless `noAck` is
   * set.
   */
  get(noAck: boolean, done: (result: Result<GotMessage | undefined, QueueError>) => void): void
  /** Counts a no_ack get for the statistics, when the channel settles the message itself. */
  countGotNoAck(): void
  /** Hot. An index that is not unacknowledged is ignored, so late and repeated settlements are harmless. */
  settle(index: LogIndex, outcome: SettleOutcome): void
  /** Requeues the unacknowledged messages of a client that is gone. The queue takes ownership of the array. */
  takeBack(indexes: Float64Array): void
  /** Applies the settlements so far, and makes the deliveries that they allow, before any later operation. */
  deliverNow(): void
  /** Whether both handles use the same leader and session, so that one can settle the other's deliveries. */
  isSameAs(other: QueueOperations): boolean
  /** Drops the ready messages, and reports their number. */
  purge(done: (result: Result<number, QueueError>) => void): void
  /** Reports the number of ready messages that were deleted, or `notFound` if the queue is already gone. */
  delete(options: DeleteOptions, done: (result: Result<number, QueueError>) => void): void
  statistics(done: (result: Result<QueueStatistics, QueueError>) => void): void
  /**
   * As `statistics`, for a client that declares the queue, which also renews its `x-expires` lease. `notFound` means
   * that the queue was being deleted, and can be declared again.
   */
  declared(done: (result: Result<QueueStatistics, QueueError>) => void): void
  consumers(done: (result: Result<readonly ConsumerFacts[], QueueError>) => void): void
}

export type SettleOutcome = MachineOutcome

/** A consumer as the machine knows it. */
export interface LocalRequest {
  readonly sink: ConsumerSink
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
  readonly selector?: Selector | undefined
  readonly options: ConsumeOptions
}

/** Identifies a consumer in the cluster, across its subscriptions at different leaders. */
export type ConsumerIdentity = Pick<ConsumeOptions, 'connectionId' | 'channelName' | 'consumerTag'>

/** The messages that one consumer holds of a queue. The consumer tag is empty for `basic.get`. */
export interface Claim extends ConsumerIdentity {
  readonly indexes: readonly LogIndex[]
}
