/**
 * Publishes the broker's own notifications (traces, events) without confirms. They go out after the current work, because
 * a queue may be in the middle of a delivery. Those for many queues go out in slices. A queue that is unavailable misses
 * them.
 */
import { BodyCopy, InternalPublisher, PublishQueue, type QueueDirectory } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import { copyUnits, type ExchangeName, type Log, type Timers, type VhostName, WORK } from '@warren/kernel'

export interface DeferredPublisherOptions {
  readonly metadata: MetadataAccess
  readonly directory: Pick<QueueDirectory, 'publishing'>
  readonly timers: Timers
  readonly log: Log
}

/**
 * Bounds the memory of the notifications that wait; more are dropped. A vhost may use its equal share of this even if
 * other vhosts have used all of it, so the total stays below twice this size.
 */
const WAITING_BYTES_MAX = 67_108_864
/**
 * This much work for each notification is done in the turn that has caused it. A notification for a few queues then
 * never waits, so a trace keeps up with any publisher.
 */
const IMMEDIATE_UNITS = WORK.internalPublish + 8 * WORK.target

interface Notification {
  readonly vhost: VhostName
  readonly routingKey: string
  /** In wire form. */
  readonly content: Buffer
}

/** Notifications that are encoded one by one, when the previous one has been published. */
interface NotificationSeries {
  readonly vhost: VhostName
  readonly count: number
  /** The memory that the series holds until its end. */
  readonly bytes: number
  encode(number: number): Omit<Notification, 'vhost'>
}

export class DeferredPublisher {
  readonly #options: DeferredPublisherOptions
  readonly #exchange: ExchangeName
  readonly #publisher: InternalPublisher
  readonly #queue: PublishQueue
  #waiting: (() => void)[] = []
  #waitingBytes = 0
  /** No entry for a vhost that has no notification waiting. */
  readonly #waitingBytesByVhost = new Map<string, number>()
  #dropped = 0

  constructor(options: DeferredPublisherOptions, exchange: ExchangeName) {
    this.#options = options
    this.#exchange = exchange
    this.#publisher = new InternalPublisher(options.directory.publishing)
    this.#queue = new PublishQueue(options.directory.publishing, this.#publisher)
  }

  /** False, and counted as dropped, if a notification of this size would exceed the limit that `vhostCount` vhosts share. */
  admit(vhost: string, bytes: number, vhostCount: number): boolean {
    return this.admitSome(vhost, 1, bytes, vhostCount) === 1
  }

  /** As `admit`, for `count` notifications of this size each. Returns the number of those that fit. */
  admitSome(vhost: string, count: number, bytes: number, vhostCount: number): number {
    const freeBytes = WAITING_BYTES_MAX - this.#waitingBytes
    const freeShareBytes = WAITING_BYTES_MAX / vhostCount - (this.#waitingBytesByVhost.get(vhost) ?? 0)
    const admitted = Math.min(count, Math.floor(Math.max(freeBytes, freeShareBytes, 0) / bytes))

    this.#dropped += count - admitted
    return admitted
  }

  publish(notification: Notification): void {
    this.#wait(notification.vhost, notification.content.length, () => this.#send(notification))
  }

  /**
   * As `publish`, for a notification whose content ends before its body frames. These are copied from `original` in
   * steps, which is needed only during the call.
   */
  publishLarge(front: Notification, { buffer, contentStart, contentEnd }: Parameters<BodyCopy['advance']>[0]): void {
    const { buffers } = this.#options.directory.publishing.messageLog
    const original = buffers.hold(buffer, contentStart, contentEnd)
    this.#wait(front.vhost, original.length, () => this.#sendLarge(front, original))
  }

  /** The series must not be empty. The vhost's later notifications follow its last one. */
  publishSeries(series: NotificationSeries): void {
    this.#wait(series.vhost, series.bytes, () => this.#sendSeries(series))
  }

  #wait(vhost: VhostName, bytes: number, send: () => void): void {
    if (this.#waiting.length === 0) this.#options.timers.soon(() => this.#flush())
    this.#waiting.push(send)
    this.#countWaiting(vhost, bytes)
  }

  #countWaiting(vhost: VhostName, change: number): void {
    this.#waitingBytes += change
    const vhostBytes = (this.#waitingBytesByVhost.get(vhost) ?? 0) + change
    if (vhostBytes === 0) this.#waitingBytesByVhost.delete(vhost)
    else this.#waitingBytesByVhost.set(vhost, vhostBytes)
  }

  #flush(): void {
    const waiting = this.#waiting
    this.#waiting = []
    const { log, directory } = this.#options
    const exchange = this.#exchange
    for (const send of waiting) send()
    const count = this.#dropped
    if (count > 0) {
      log.warn('notifications dropped: buffer limit reached', { exchange, count })
      directory.publishing.refusals.record({
        cause: 'notificationBufferFull',
        outcome: 'drop',
        detail: exchange,
        count,
      })
    }
    this.#dropped = 0
  }

  #send({ vhost, routingKey, content }: Notification): void {
    const publishPiece = this.#publisher.unconfirmedStep({ vhost, exchange: this.#exchange, routingKey }, content)
    const step = (): boolean => {
      if (publishPiece()) return true
      this.#countWaiting(vhost, -content.length)
      return false
    }
    this.#queue.add(vhost, step, IMMEDIATE_UNITS + copyUnits(content.length))
  }

  #sendLarge({ vhost, routingKey, content: front }: Notification, original: Buffer): void {
    const { scheduler, messageLog, account } = this.#options.directory.publishing
    const whole = { buffer: original, contentStart: 0, contentEnd: original.length }
    let copy: BodyCopy | undefined
    let publishPiece: (() => boolean) | undefined

    this.#queue.add(vhost, () => {
      copy ??= new BodyCopy(messageLog.buffers, account.ofVhost(vhost), whole)
      if (publishPiece === undefined) {
        scheduler.charge(scheduler.sliceUnits)
        if (!copy.advance(whole)) return true
        const address = { vhost, exchange: this.#exchange, routingKey }
        publishPiece = this.#publisher.unconfirmedStep(address, copy.withFront(front))
      }
      if (publishPiece()) return true

      copy.release()
      messageLog.buffers.unpin(original)
      this.#countWaiting(vhost, -original.length)
      return false
    })
  }

  #sendSeries({ vhost, count, bytes, encode }: NotificationSeries): void {
    const { scheduler } = this.#options.directory.publishing
    let sentCount = 0
    let publishPiece: (() => boolean) | undefined

    const step = (): boolean => {
      if (publishPiece === undefined) {
        const { routingKey, content } = encode(sentCount)
        scheduler.charge(WORK.event)
        publishPiece = this.#publisher.unconfirmedStep({ vhost, exchange: this.#exchange, routingKey }, content)
      }
      if (publishPiece()) return true

      publishPiece = undefined
      sentCount += 1
      if (sentCount < count) return true
      this.#countWaiting(vhost, -bytes)
      return false
    }
    this.#queue.add(vhost, step, IMMEDIATE_UNITS + WORK.event)
  }
}
