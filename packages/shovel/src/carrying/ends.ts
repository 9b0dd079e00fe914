/** The two ends between which a carrier moves messages, whatever their protocols. */
import type { Sections } from '@warren/amqp10-codec'
import type { ByteWriter } from '@warren/codec'
import type { ConnectionOwner } from '../client/frame-reader.ts'

/** Numbers its deliveries from 1, and reports each as AMQP 0-9-1 frames. */
export interface Source {
  /** Applies to the current `delivered` call. */
  readonly isRedelivered: boolean
  /** The current delivery as an AMQP 1.0 message, if the frames are only a conversion of it. */
  readonly original?: Sections | undefined
  /** Whether the connection broke or the broker reported an internal error, which a delivery may have caused. */
  readonly wasInterrupted: boolean
  /** See `Destination`. */
  readonly wasRefused?: boolean
  /** Whether the source has taken messages from its queue that it has not reported yet. */
  readonly isHolding?: boolean
  /** The memory of those messages, and of one that has arrived in part. */
  readonly heldBytes: number
  listen(owner: ConnectionOwner): void
  /** Acknowledges or requeues. The settlement is sent by `flush`. */
  settle(tag: number, multiple: boolean, positive: boolean): void
  flush(): void
  pause(): void
  resume(): void
}

/** Numbers its publishes from 1. */
export interface Destination {
  /** Publishes written here are sent by `flush`. Their format is that of the destination's publisher. */
  readonly out: ByteWriter
  /** For a destination with one AMQP 1.0 address, this is the limit of a whole message. */
  readonly frameBytesMax: number
  readonly unsentBytes: number
  /** Whether the broker closed the channel, link or connection because of something that it was sent. */
  readonly wasRefused: boolean
  /** As `addressOf` in repeats.ts, for a destination whose publishes are not AMQP 0-9-1 frames. */
  addressOf?(publish: Buffer): string
  listen(owner: ConnectionOwner): void
  flush(): void
}

/** A vhost's memory account for the buffers of its links (decision 0049). */
export interface LinkMemory {
  lease(use: 'shovel'): LinkLease
  isFull(use: 'shovel'): boolean
}

/** A resize is never refused, because a link buffers less while the account is full. */
export interface LinkLease {
  resize(bytes: number): void
  release(): void
}
