/** The publishing side of a channel, as protocols see it. `ChannelPublisher` implements it. */
import type { FollowingInput } from './publish-run-reader.ts'
import type { PublishMode } from './special-message.ts'
import type { Transaction } from './transaction.ts'

export interface Publisher {
  /** Whether the configured message interceptors run. MQTT clears it, because it runs them when a message arrives. */
  isIntercepting: boolean
  /** Of an AMQP 1.0 connection. The header `x-opt-container-id` is removed from a message unless it has this value. */
  containerId: string | undefined
  /** While set, publishes and settlements belong to it. See `SessionChannel.createTransaction`. */
  transaction: Transaction | undefined
  /** The channel is busy with a publish that waits for the end of an alarm, and that will get a confirm. */
  readonly isConfirmBlocked: boolean
  /** False, after `ChannelSink.refused`, if a body of this size is too large. Lets a protocol refuse it before reading it. */
  admitBody(bytes: number): boolean
  /**
   * Hot path. Publishes the content from `start` to `end` (see `encodeContent` in codec), which is needed only during the
   * call, and is overwritten if it is from `BufferPool.takeAdoptable`.
   * `bits` is the offset of its publish bits (`contentBitsOffset`). The channel may be busy afterwards. A refused
   * publish gets no sequence number. An extension is dropped until the cluster has enabled `PROTOCOL_EXTENSIONS`.
   * `isMetered`: the message has already passed the connection's `RateThrottle`.
   * `following`: the call may also consume and publish further messages from this input, as one run.
   */
  publish(
    source: Buffer,
    start: number,
    bits: number,
    end: number,
    mode?: PublishMode,
    isMetered?: boolean,
    following?: FollowingInput,
  ): void
  /** While set, publishes get neither a sequence number nor a confirm, although confirms are enabled. */
  skipConfirms(isSkipping: boolean): void
  /** The protocol tracks the confirm of the next publish, but its client has not asked for the outcome. */
  isOutcomeIgnored: boolean
}
