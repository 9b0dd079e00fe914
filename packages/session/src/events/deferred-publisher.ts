/**
 * Publishes the broker's own notifications (traces, events) without confirms. They go out after the current work, because
 * a queue may be in the middle of a delivery. A queue that is unavailable misses them.
 */
import { type MessageDispatcher, type QueueDirectory, routingSource, takeContent } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import { type ExchangeName, type Log, MessageRef, type Timers, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

export interface DeferredPublisherOptions {
  readonly metadata: MetadataAccess
  readonly directory: Pick<QueueDirectory, 'get'>
  readonly dispatcher: MessageDispatcher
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
  readonly #message = new MessageRef()
  #waiting: Notification[] = []
  #waitingBytes = 0
  #dropped = 0

  constructor(options: DeferredPublisherOptions, exchange: ExchangeName) {
    this.#options = options
    this.#exchange = exchange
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
    const { metadata, directory, dispatcher, log } = this.#options
    const exchange = this.#exchange
    const records: QueueRecord[] = []
    for (const { vhost, routingKey, content } of waiting) {
      const headers = routingSource(content, 0)
      if (metadata.metadata.router.routeInternally(vhost, exchange, routingKey, headers, records) !== 'routed') continue
      takeContent(this.#message, content, 0, content.length)
      const targets = records.map((record) => directory.get(record))
      dispatcher.publish(targets, targets.length, this.#message, undefined, 0)
      this.#message.dropSource()
    }
    if (this.#dropped > 0) log.warn('notifications dropped: buffer limit reached', { exchange, count: this.#dropped })
    this.#dropped = 0
  }
}
