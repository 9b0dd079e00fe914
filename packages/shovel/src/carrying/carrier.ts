/**
 * Moves messages from a source connection to a destination, and turns the destination's confirms into acknowledgements.
 *
 * SHOVEL-1 Each delivery is published once and in order, so the sequence number of a confirm equals the delivery tag
 * that it settles. No state is needed per message.
 * SHOVEL-2 With `on-confirm`, a delivery is acknowledged only after its publish was confirmed. After any crash in
 * between, the source redelivers it.
 * SHOVEL-3 Memory is bounded: the source is not read while the destination does not accept what was sent. The buffers
 * of both ends are charged to the vhost's account. While that is full the limit is lower, but no link waits for another.
 * SHOVEL-4 A nacked message is requeued at most once, because its queue may have a delivery limit (20 by default for
 * quorum queues in RabbitMQ 4). On redelivery a copy is kept and republished until it is confirmed. Republished copies
 * are the exception to SHOVEL-1. A stream requeues nothing, so each of its messages has a copy.
 * SHOVEL-5 A message that makes the destination close the channel is not requeued repeatedly either. After the first
 * time, the next carrier is in single-message mode: it takes one message at a time, which identifies that message and
 * spares the others. It holds the message unacknowledged and republishes its copy on new connections until one accepts
 * it. A single-message carrier that loses its source ends only when the destination has confirmed the message in
 * flight.
 * SHOVEL-6 A message whose properties exceed the destination's frame_max, or that exceeds the max-message-size of an
 * AMQP 1.0 address, can never be published. It stays unacknowledged at the source, and the messages behind it move on. A
 * stream would never deliver it again, so there the carrier ends once the earlier messages are settled, and the next run
 * starts at that message.
 * SHOVEL-15 After an exchange has nacked a message, later deliveries with the same routing key are held until that
 * message has been published again. Otherwise they would overtake it, and the exchange's other queues would receive each
 * of them once more.
 *
 * This class has the connections and the modes. `InFlight` matches confirms to deliveries, and `NackBackoff` times the
 * retries.
 */
import { fieldInteger, readFrameHeader } from '@warren/codec'
import type { Clock, Timer, Timers } from '@warren/kernel'
import { STREAM_OFFSET } from '../client/channel-calls.ts'
import type { ConnectionOwner } from '../client/frame-reader.ts'
import type { AckMode } from '../parameters/shovel-parameter.ts'
import type { Destination, LinkLease, LinkMemory, Source } from './ends.ts'
import { InFlight } from './in-flight.ts'
import { NackBackoff } from './nack-backoff.ts'
import { NackStreak } from './nack-streak.ts'
import type { ShovelPublisher } from './publisher.ts'
import type { StreamCursor } from './stream-cursor.ts'
import { Tally } from './tally.ts'

/** The owner of a single-message carrier (SHOVEL-5). The source must have a prefetch count of 1. */
export interface SingleMessageOwner {
  /** The destination closed the channel because of a message, which is held until `resumeOn`. */
  readonly stalled: ((reason: string) => void) | undefined
  /** The carrier has lost its source, and waits for a confirm. */
  sourceLost(reason: string): void
  /**
   * Called once, when the requeued messages have been confirmed. The prefetch may then be raised. `streamOffset` is the
   * header x-stream-offset of the last message.
   */
  passed(streamOffset: number | undefined): void
}

export interface CarrierOptions {
  readonly source: Source
  readonly destination: Destination
  readonly publisher: Pick<ShovelPublisher, 'publish'>
  readonly ackMode: AckMode
  /** The number of messages to move, or undefined for no limit. */
  readonly limit: number | undefined
  /** The source's prefetch count; 0 is unlimited. */
  readonly prefetch: number
  readonly memory: LinkMemory
  readonly timers: Timers
  readonly clock: Clock
  /** Counts that continue across runs, or undefined if they are not needed. */
  readonly tally: Tally | undefined
  /** If undefined, losing the destination ends the carrier. */
  readonly singleMessage: SingleMessageOwner | undefined
  /** Only if the source may be a stream. */
  readonly cursor?: StreamCursor | undefined
  /** False if the source is known to be a queue, whose messages can have the header of an offset too. */
  readonly mayBeStream?: boolean
  /** A message stays at the source (SHOVEL-6). */
  skipped(): void
  /** Called once, with the failure, or with undefined if the limit was reached. The callee closes both connections. */
  ended(reason: string | undefined): void
}

/** Limits the bytes buffered for the destination, and separately those of retained copies (SHOVEL-3). */
const UNSENT_BYTES_MAX = 1_048_576
/** The limit while the account is full. A socket with less to send would not report that it has drained. */
const SCARCE_BYTES_MAX = 131_072
/**
 * A stopping carrier waits one second for outstanding confirms, during which its messages are unavailable to other
 * consumers. It waits in steps, so that a process that was blocked reads pending confirms before it gives up.
 */
const DRAIN_STEPS = 20
const DRAIN_STEP_MS = 50

export const SKIPPED_TEXT = "message not moved: it exceeds the destination's frame_max or max-message-size"

export function streamOffsetOf(buffer: Buffer, header: number): number | undefined {
  const field = readFrameHeader(buffer, header, STREAM_OFFSET)
  const offset = Number(field && fieldInteger(field))
  return Number.isSafeInteger(offset) && offset >= 0 ? offset : undefined
}

export class Carrier {
  readonly #options: CarrierOptions
  readonly #tally: Tally
  readonly #inFlight: InFlight
  readonly #backoff: NackBackoff
  readonly #nacks: NackStreak
  readonly #lease: LinkLease
  #destination: Destination
  #isOver = false
  #isBlocked = false
  /** Defined in single-message mode (SHOVEL-5). */
  #singleMessage: SingleMessageOwner | undefined
  /** In single-message mode, the header x-stream-offset of the last delivery. */
  #streamOffset: number | undefined
  /** Why the source was lost, while a single-message carrier waits for its last confirm. */
  #sourceFailure: string | undefined
  /** Set at a stream's message that can never be published (SHOVEL-6). Later deliveries are ignored. */
  #oversizedReason: string | undefined
  /** Set while draining, and called when the carrier stops. */
  #drained: (() => void) | undefined
  #drainTimer: Timer | undefined

  constructor(options: CarrierOptions) {
    this.#options = options
    this.#lease = options.memory.lease('shovel')
    this.#destination = options.destination
    this.#singleMessage = options.singleMessage
    this.#tally = options.tally ?? new Tally()
    this.#inFlight = new InFlight(options.source, options.cursor, this.#tally)
    this.#nacks = new NackStreak(this.#tally, options.clock)
    this.#backoff = new NackBackoff(this.#inFlight, options, {
      repeat: (isOnlyRations) => {
        if (!this.#isDraining) this.#inFlight.repeatOn(this.#destination, isOnlyRations)
      },
      pauseEnded: () => this.#applyBackPressure(),
    })

    options.destination.listen(this.#destinationOwner())
    options.source.listen(this.#sourceOwner())
  }

  /** The number of deliveries that are settled. */
  get arrived(): number {
    return this.#inFlight.lastTag - this.#inFlight.unsettledCount
  }

  get deliveries(): number {
    return this.#inFlight.lastTag
  }

  /** The number of messages that stay at the source (SHOVEL-6). */
  get skipped(): number {
    return this.#inFlight.skippedCount
  }

  /** No message is in flight, and the destination accepts publishes. */
  get isIdle(): boolean {
    return this.#isAllSettled && !this.#isBlocked && this.#options.source.isHolding !== true
  }

  /** Whether the destination has sent connection.blocked. */
  get isBlocked(): boolean {
    return this.#isBlocked
  }

  /** See `NackStreak`. */
  get nackedSinceMs(): number | undefined {
    return this.#nacks.sinceMs
  }

  /** Stops at once. The source will redeliver the unsettled messages. */
  stop(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#lease.release()
    this.#backoff.cancel()
    this.#drainTimer?.cancel()

    this.#inFlight.abandon()
    this.#drained?.()
  }

  /**
   * Takes no more deliveries, and stops when the outstanding ones are settled or after a second, to avoid duplicates.
   */
  drain(done: () => void): void {
    if (this.#isOver || this.#inFlight.unconfirmedCount === 0) {
      this.stop()
      done()
      return
    }
    this.#drained = done
    this.#stopAfter(DRAIN_STEPS)
  }

  /** Resumes after `stalled`, on a new connection in confirm mode. */
  resumeOn(destination: Destination): void {
    // The copy was cut into frames for the previous connection.
    if (destination.frameBytesMax < this.#destination.frameBytesMax)
      this.#end('destination: frame_max or max-message-size is lower than on the previous connection')
    if (this.#isOver) return

    this.#destination = destination
    this.#inFlight.repeatOn(destination)
    destination.listen(this.#destinationOwner())
    this.#applyBackPressure()
  }

  get #isAllSettled(): boolean {
    return this.#inFlight.unsettledCount === 0
  }

  get #isDraining(): boolean {
    return this.#drained !== undefined
  }

  #stopAfter(steps: number): void {
    if (steps === 0) this.stop()
    else this.#drainTimer = this.#options.timers.after(DRAIN_STEP_MS, () => this.#stopAfter(steps - 1))
  }

  #sourceOwner(): ConnectionOwner {
    return {
      delivered: (tag, buffer, addressStart, addressEnd, header, end) => {
        // Ignored deliveries are requeued when the source connection closes.
        const isPastLimit = tag > (this.#options.limit ?? tag)
        const isEnding = this.#isOver || this.#isDraining || this.#oversizedReason !== undefined
        if (!isPastLimit && !isEnding) this.#publish(tag, buffer, addressStart, addressEnd, header, end)
      },
      turnEnded: () => {
        this.#destination.flush()
        this.#settleSent()
        this.#checkOversized()
        this.#applyBackPressure()
      },
      settled: () => undefined,
      returned: () => undefined,
      blocked: () => undefined,
      drained: () => undefined,
      lost: (reason) => this.#sourceLost(`source: ${reason}`),
    }
  }

  #destinationOwner(): ConnectionOwner {
    return {
      delivered: () => undefined,
      settled: (number, multiple, positive) => this.#confirmed(number, multiple, positive),
      // SHOVEL-2. A return precedes its confirm, which must not be acknowledged because no queue has the message.
      returned: () => this.#end('destination: the queue was deleted'),
      turnEnded: () => this.#afterConfirms(),
      blocked: (isBlocked) => {
        this.#isBlocked = isBlocked
        this.#applyBackPressure()
      },
      drained: () => this.#applyBackPressure(),
      lost: (reason) => this.#destinationLost(`destination: ${reason}`),
    }
  }

  /** The arguments are those of `ConnectionOwner.delivered`. */
  #publish(tag: number, buffer: Buffer, addressStart: number, addressEnd: number, header: number, end: number): void {
    const { publisher, cursor, mayBeStream, clock } = this.#options
    const inFlight = this.#inFlight
    const destination = this.#destination
    const { out, frameBytesMax } = destination

    // SHOVEL-1. Each delivery takes one sequence number, also if only a substitute fits.
    const start = out.length
    const fits = publisher.publish(out, frameBytesMax, buffer, addressStart, addressEnd, header, end)
    if (cursor?.isQueue === false) cursor.delivered(streamOffsetOf(buffer, header), buffer, header, end)

    // SHOVEL-6. A stream would never deliver a skipped message again, so the carrier ends before that message.
    const isFromStream = mayBeStream === true && cursor?.isQueue === false
    if (!fits && isFromStream) {
      out.length = start
      const offset = streamOffsetOf(buffer, header)
      this.#oversizedReason = `destination: the message at offset ${offset} exceeds frame_max or max-message-size`
      return
    }

    inFlight.take(tag, !fits)
    if (!fits) this.#options.skipped()
    if (this.#singleMessage !== undefined) this.#streamOffset = streamOffsetOf(buffer, header)

    if (!this.#needsCopy()) inFlight.published()
    else if (inFlight.keepOrHold(destination, start) === 'held') this.#backoff.probeLater()

    const { samples } = this.#tally
    if (fits && samples.isDue()) inFlight.addSample(samples.take(buffer, header, end, clock.wallMs()))
    if (out.length > UNSENT_BYTES_MAX) destination.flush()
  }

  /** Whether to keep a copy of the current delivery (SHOVEL-4, SHOVEL-5). */
  #needsCopy(): boolean {
    const { source, limit, ackMode, cursor } = this.#options

    // A stream requeues nothing. With a limit nothing is requeued either, because deliveries count.
    const neverRequeues = this.#singleMessage !== undefined || cursor?.isQueue === false || limit !== undefined
    return neverRequeues ? ackMode === 'on-confirm' : this.#backoff.needsCopy(source.isRedelivered)
  }

  #confirmed(number: number, multiple: boolean, positive: boolean): void {
    const awaitsConfirms = !this.#isOver && this.#options.ackMode === 'on-confirm'
    if (!awaitsConfirms || !this.#inFlight.wasPublished(number)) return

    const { unconfirmedCount } = this.#inFlight
    this.#inFlight.settle(number, multiple, positive)
    if (positive) return
    this.#nacks.nacked(unconfirmedCount - this.#inFlight.unconfirmedCount)
    this.#backoff.nacked()
    this.#applyBackPressure()
  }

  #afterConfirms(): void {
    if (this.#isOver) return
    this.#options.source.flush()
    if (this.#inFlight.repeats.hasRations && !this.#isDraining) this.#backoff.repeatRations()
    this.#applyBackPressure()

    // Each of these ends, of the carrier or of a mode, has waited for the last confirm.
    this.#checkLimit()
    this.#checkOversized()
    if (this.#sourceFailure !== undefined && this.#isAllSettled) this.#end(this.#sourceFailure)
    this.#checkPassed()
    if (this.#isDraining && this.#inFlight.unconfirmedCount === 0) this.stop()
  }

  /** In the modes that use no confirms, a message counts as moved once it is written. */
  #settleSent(): void {
    const { ackMode } = this.#options
    if (ackMode === 'on-confirm') return // The delivery is acknowledged after the confirm.
    if (this.#isOver || this.#inFlight.unconfirmedCount === 0) return

    this.#inFlight.settleSent(ackMode)
    this.#checkLimit()
    this.#checkPassed()
  }

  #sourceLost(reason: string): void {
    if (this.#isOver || this.#sourceFailure !== undefined) return
    const { lastTag, unsettledCount } = this.#inFlight

    // The source has certainly received all acknowledgements but the last `prefetch`, or it would not have sent the
    // later deliveries.
    const { prefetch } = this.#options
    const recentCount = prefetch === 0 ? lastTag : Math.min(prefetch, lastTag)
    this.#tally.uncertain += Math.max(0, recentCount - unsettledCount)

    // SHOVEL-5. A single-message carrier waits for the confirm of its message.
    const singleMessage = !this.#isDraining && unsettledCount > 0 ? this.#singleMessage : undefined
    if (singleMessage === undefined) this.#end(reason)
    else {
      this.#sourceFailure = reason
      this.#tally.uncertain += unsettledCount
      singleMessage.sourceLost(reason)
    }
  }

  #destinationLost(reason: string): void {
    const stalled = this.#singleMessage?.stalled
    const mayHold = !this.#isOver && !this.#isDraining && this.#options.ackMode === 'on-confirm'
    const isCausedByMessage = this.#destination.wasRefused && this.#inFlight.unsettledCount === 1
    if (stalled === undefined || !mayHold || !isCausedByMessage) {
      this.#end(reason)
      return
    }

    // SHOVEL-5. The message stays unacknowledged, and its copy waits for `resumeOn`.
    this.#backoff.cancel()
    this.#isBlocked = false
    this.#inFlight.restart()
    stalled(reason)
  }

  /** Ends single-message mode once the messages that were requeued before it have all been confirmed. */
  #checkPassed(): void {
    const singleMessage = this.#singleMessage
    const { lastTag, skippedCount } = this.#inFlight
    if (singleMessage === undefined || this.#isOver || lastTag === 0 || !this.#isAllSettled) return

    // Requeued messages are at the head of the queue, and are no more than the prefetch count. A first delivery also
    // means that they have all passed.
    const { source, prefetch } = this.#options
    const mayBeRequeued = source.isRedelivered && (prefetch === 0 || lastTag < prefetch)
    // A skipped message uses up the prefetch count of 1, so no other one would follow.
    if (mayBeRequeued && skippedCount === 0) return

    this.#singleMessage = undefined
    singleMessage.passed(this.#streamOffset)
  }

  #checkLimit(): void {
    if (this.#inFlight.lastTag === this.#options.limit && this.#isAllSettled) this.#end(undefined)
  }

  #checkOversized(): void {
    if (this.#oversizedReason !== undefined && this.#isAllSettled) this.#end(this.#oversizedReason)
  }

  /** Pauses or resumes reading from the source (SHOVEL-3). */
  #applyBackPressure(): void {
    if (this.#isOver) return
    const { source, memory } = this.#options
    const { unsentBytes } = this.#destination
    const copyBytes = this.#inFlight.repeats.bytes
    this.#lease.resize(source.heldBytes + unsentBytes + copyBytes)

    const bytesMax = memory.isFull('shovel') ? SCARCE_BYTES_MAX : UNSENT_BYTES_MAX
    const hasCapacity = Math.max(unsentBytes, copyBytes) <= bytesMax
    if (hasCapacity && !this.#isBlocked && !this.#backoff.isPaused) source.resume()
    else source.pause()
  }

  #end(reason: string | undefined): void {
    if (this.#isOver) return
    const wasDraining = this.#isDraining
    this.stop()
    if (!wasDraining) this.#options.ended(reason)
  }
}
