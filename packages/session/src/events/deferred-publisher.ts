/**
 * Publishes the broker's own notifications (traces, events) without confirms. They go out after the current work, because
 * a queue may be in the middle of a delivery. A queue that is unavailable misses them.
 */
import { InternalPublisher, type QueueDirectory } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import type { ExchangeName, Log, Timers, VhostName } from '@warren/kernel'

export interface DeferredPublisherOptions {
  readonly metadata: MetadataAccess
  readonly directory: Pick<QueueDirectory, 'publishing'>
  readonly timers: Timers
  readonly log: Log
}

/** Bounds the memory of notifications within one turn; more are dropped. */
const WAITING_BYTES_MAX = 67_108_864

interface Notification {
  readonly vhost: VhostName
  readonly routingKey: string
  /** In wire form. */
  readonly content: Buffer
}

export class DeferredPublisher {
  readonly #options: DeferredPublisherOptions
  readonly #exchange: ExchangeName
  readonly #publisher: InternalPublisher
  #waiting: Notification[] = []
  #waitingBytes = 0
  #dropped = 0

  constructor(options: DeferredPublisherOptions, exchange: ExchangeName) {
    this.#options = options
    this.#exchange = exchange
    this.#publisher = new InternalPublisher(options.directory.publishing)
  }

  /** False, and counted as dropped, if a notification of this size would exceed the limit. */
  admit(bytes: number): boolean {
    if (this.#waitingBytes + bytes <= WAITING_BYTES_MAX) return true
    this.#dropped += 1
    return false
  }

  publish(notification: Notification): void {
    if (this.#waiting.length === 0) this.#options.timers.soon(() => this.#flush())
    this.#waiting.push(notification)
    this.#waitingBytes += notification.content.length
  }

  #flush(): void {
    const waiting = this.#waiting
    this.#waiting = []
    this.#waitingBytes = 0
    const { log } = this.#options
    const exchange = this.#exchange
    for (const { vhost, routingKey, content } of waiting)
      this.#publisher.publishUnconfirmed({ vhost, exchange, routingKey }, content)
    if (this.#dropped > 0) log.warn('notifications dropped: buffer limit reached', { exchange, count: this.#dropped })
    this.#dropped = 0
  }
}
