/** What the parts of a stream consumer share. */
import type { MessageFilter } from '@warren/amqp10-codec'
import type { OffsetSpec, PublishingDependencies, Stream, Turn } from '@warren/broker'
import type { Decompress } from '@warren/codec'
import type { ExchangeName, QueueName, RoutingKey } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Account } from '@warren/resources'
import type { StreamGroups } from '../groups/stream-groups.ts'

export interface StreamConsumeOptions {
  /** For a group, it counts only while the group has no position. */
  readonly start: OffsetSpec
  /** If there are any, only messages with one of these filter values are delivered. */
  readonly filterValues: readonly string[]
  /** Messages without a filter value are delivered too. */
  readonly matchesUnfiltered: boolean
  /** A message must match all. */
  readonly filters: readonly MessageFilter[]
  /** Receives the AMQP 1.0 messages, instead of the sink's `deliver`. */
  readonly entrySink: EntrySink | undefined
  readonly group: GroupOptions | undefined
}

export interface EntrySink {
  /** The message is valid only during the call. */
  deliverEntry(index: number, redelivered: boolean, message: StreamMessage): void
}

export interface GroupOptions {
  readonly name: string
  /** If set, the consumer's stream is the first partition of this super stream. */
  readonly superStream: ExchangeName | undefined
  readonly deadLetterExchange: ExchangeName | undefined
  readonly deadLetterRoutingKey: RoutingKey | undefined
  /** Identifies the consumer's filters, which must be those of the other members (GROUP-8). */
  readonly filterDigest: string
  /** The partitions of the super stream for which the user's read permission has been checked. */
  readonly permitted: ReadonlySet<string>
  /** Checks the partitions that are not yet permitted. `done` may be called at once. */
  checkRead(partitions: readonly QueueName[], done: (isAllowed: boolean) => void): void
}

/** One message of a stream, as it is stored. */
export interface StreamMessage {
  readonly stream: Stream
  readonly offset: number
  readonly source: Buffer
  readonly start: number
  readonly end: number
}

export interface ConsumerDependencies extends PublishingDependencies {
  readonly turn: Turn
  readonly account: Account
  readonly groups: StreamGroups
  /** The configured `frame_max`. */
  readonly frameBytesMax: number
  readonly decompress?: Decompress | undefined
  streamOf(record: QueueRecord): Stream
}
