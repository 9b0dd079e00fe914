/**
 * Keeps failures from using up the delivery limit of the messages at a source. Each failure requeues every message in
 * flight, including those that the link has not read yet, and a quorum queue drops a message after 20 attempts.
 *
 * RECONNECT-1 After a failure the link is in single-message mode: it takes one message at a time until it has passed
 * all requeued ones. A further failure therefore costs only one message an attempt.
 * RECONNECT-2 A single-message carrier that has received that message publishes it before the link reconnects (SHOVEL-5
 * in carrier.ts).
 * RECONNECT-3 If the source fails before it delivers anything, the first message may be the cause, or may be healthy.
 * The pauses between such attempts grow, and after `ATTEMPTS_MAX` the link waits for an operator.
 * RECONNECT-4 The consumer that follows the single-message one continues at the next offset of a stream, where it would
 * otherwise skip or repeat messages. A message in another queue may have an offset too, but the broker then refuses the
 * argument.
 */
import type { Clock } from '@warren/kernel'
import type { Consumers, StreamStart } from '../client/channel-calls.ts'
import type { AckMode } from '../parameters/shovel-parameter.ts'
import type { Source } from './ends.ts'

/** Half of RabbitMQ 4's default delivery limit. With a reconnect delay of 5 seconds they take five days. */
const ATTEMPTS_MAX = 10
const PAUSE_FACTOR = 4
/** The pauses stop growing here. A longer reconnect delay still applies. */
const PAUSE_MS_MAX = 7 * 86_400_000
/** A consumer that has lasted longer was not ended by its first delivery. Missed heartbeats take 25 seconds. */
const FIRST_DELIVERY_MS = 45_000
/** The tag of the consumer with a prefetch count of 1. */
const SINGLE_MESSAGE_TAG = 'one-at-a-time'

/** The state that one run of a link passes to the next. */
export class Recovery {
  isSingleMessage = false
  /** Consecutive runs whose source failed before its first delivery (RECONNECT-3). */
  failedAttempts = 0
  /** False once the source has refused an offset (RECONNECT-4). */
  mayBeStream = true

  /** The delay before the next run, or 0 if there is none. */
  pauseMs(reconnectMs: number): number {
    if (this.failedAttempts >= ATTEMPTS_MAX) return 0
    const grownMs = reconnectMs * PAUSE_FACTOR ** Math.max(0, this.failedAttempts - 1)
    return Math.max(reconnectMs, Math.min(grownMs, PAUSE_MS_MAX))
  }

  /** Adds to the reason of a failure why the link does not reconnect at its usual time. */
  explain(reason: string, reconnectMs: number): string {
    const pauseMs = this.pauseMs(reconnectMs)
    if (pauseMs === reconnectMs) return reason
    const next = pauseMs === 0 ? 'waits for a restart' : `retries in ${Math.ceil(pauseMs / 1000)} s, or at a restart`
    return `${reason} (the source failed ${this.failedAttempts} times before it delivered the first message; to protect the delivery limit, the link ${next})`
  }
}

interface SubscriptionOptions {
  readonly source: Source
  readonly consumers: Consumers
  readonly consumerTag: string
  readonly prefetch: number
  readonly ackMode: AckMode
  /** False if the queue is known to have been empty when the run began. */
  readonly mayHaveBacklog: boolean
  /** Where the first consumer of a stream starts, instead of its configured offset. */
  readonly start?: StreamStart | undefined
  readonly recovery: Recovery
  readonly clock: Clock
}

/** The consumer of one run, with a prefetch count of 1 while the link is in single-message mode. */
export class Subscription {
  readonly #options: SubscriptionOptions
  #isWanted = false
  /** Set from the request on, because the source may fail before its response arrives. */
  #consumerTag: string | undefined
  #sinceMs = 0
  /** The offset at which the next consumer starts (RECONNECT-4). */
  #nextOffset: number | undefined
  #start: StreamStart | undefined
  #isTryingOffset = false
  #changes: Promise<void> = Promise.resolve()

  constructor(options: SubscriptionOptions) {
    this.#options = options
    this.#start = options.start
  }

  get isActive(): boolean {
    return this.#consumerTag !== undefined
  }

  /** Starts or cancels the consumer. */
  set(isWanted: boolean): Promise<void> {
    this.#isWanted = isWanted
    this.#changes = this.#changes.then(() => this.#apply())
    return this.#changes
  }

  /** Called when the requeued messages have passed. */
  widen(streamOffset: number | undefined): Promise<void> {
    const { recovery, start } = this.#options
    recovery.isSingleMessage = false
    if (streamOffset !== undefined && (recovery.mayBeStream || start !== undefined)) this.#nextOffset = streamOffset + 1
    return this.set(this.#isWanted)
  }

  /** Records the failure of the run. It must be called before the connections are closed. */
  failed(deliveries: number): void {
    const { recovery, source, ackMode, mayHaveBacklog, clock } = this.#options
    if (ackMode === 'no-ack') return
    if (this.#isTryingOffset && source.wasRefused === true) recovery.mayBeStream = false
    if (this.isActive || deliveries > 0) recovery.isSingleMessage = true
    const isEarly = clock.nowMs() - this.#sinceMs < FIRST_DELIVERY_MS
    if (deliveries > 0 || !mayHaveBacklog || (this.isActive && !isEarly)) recovery.failedAttempts = 0
    else if (this.isActive && source.wasInterrupted) recovery.failedAttempts += 1
  }

  async #apply(): Promise<void> {
    const { consumers, consumerTag, prefetch, recovery, clock } = this.#options
    const previous = this.#consumerTag
    const wanted = this.#isWanted ? (recovery.isSingleMessage ? SINGLE_MESSAGE_TAG : consumerTag) : undefined
    if (wanted === previous) return
    // In this order, because an auto-delete queue is deleted with its last consumer.
    if (wanted !== undefined) {
      this.#consumerTag = wanted
      this.#sinceMs = clock.nowMs()
      const offset = this.#nextOffset
      this.#nextOffset = undefined
      this.#isTryingOffset = offset !== undefined
      const start = offset === undefined ? this.#start : { offset }
      this.#start = undefined
      await consumers.consume(wanted, recovery.isSingleMessage ? 1 : prefetch, start)
      this.#isTryingOffset = false
    }
    if (previous !== undefined) await consumers.cancel(previous)
    this.#consumerTag = wanted
  }
}
