/**
 * Carries messages from one connection to another, and what settles them back.
 *
 * C1 Each delivery is published once and in its order, so the broker that gets them counts as the one that gives them: the number of a
 *    confirm is the delivery tag that it settles. Nothing has to be remembered for a message.
 * C2 A delivery is acknowledged only when its publish was confirmed (`on-confirm`). Whatever dies in between, it comes again.
 * C3 What this process holds is bounded: as long as the one broker does not take what was sent, nothing is read from the other.
 * C4 A message that is refused is given back once at most: its queue may drop what comes back too often, as quorum queues of RabbitMQ 4 do
 *    after 20 times. When it comes again a copy is kept, and that is published until it is taken. These are the exception to C1.
 * C5 Nor is a message given back again and again over which the destination closes the channel. After that has happened once, the next carrier
 *    is wary: it is handed one message at a time, so that it is known which one it is, and the source has nothing to get rid of meanwhile.
 *    That one stays with it, and its copy is published on new connections until one takes it.
 * C6 A message whose properties exceed the destination's frame_max can never be published. It stays unacknowledged at the source, and
 *    the messages behind it move on.
 */
import { NACK_REQUEUE, SETTLEMENT_FRAME_BYTES, SETTLEMENT_MULTIPLE, writeAck, writeNack } from '@warren/codec'
import type { Clock, Timer, Timers } from '@warren/kernel'
import { CARRYING, type ClientConnection, type ConnectionOwner } from '../client/client-connection.ts'
import type { AckMode } from '../parameters/shovel-parameter.ts'
import { OpenTags } from './open-tags.ts'
import type { Publisher } from './publisher.ts'
import { Repeats } from './repeats.ts'
import type { BodySample } from './tally.ts'
import { Tally } from './tally.ts'

/** Whoever has a wary carrier (C5); its source has a prefetch count of 1, and confirms are waited for. */
export interface WaryOwner {
  /** The destination has closed over a message, which waits for `goOn`. */
  held(reason: string): void
  /** Once: a message that came for the first time has arrived, and so have those that were given back. It takes any number now. */
  passed(): void
}

export interface CarrierOptions {
  readonly source: ClientConnection
  readonly destination: ClientConnection
  readonly publisher: Publisher
  readonly ackMode: AckMode
  /** So many messages and no more; undefined: without end. */
  readonly limit: number | undefined
  /** Deliveries that the source hands out before any is settled; 0: any number. */
  readonly prefetch: number
  readonly timers: Timers
  readonly clock: Clock
  /** Of earlier runs as well; undefined: nobody asks for it. */
  readonly tally: Tally | undefined
  /** Undefined: the end of the destination is that of the carrier. */
  readonly wary: WaryOwner | undefined
  /** A message stays at the source (C6). */
  skipped(): void
  /** Once: the reason, or undefined when the limit has been reached. Both connections are still to be closed. */
  ended(reason: string | undefined): void
}

/** Octets on their way to the broker that gets them; and of copies. */
const UNSENT_BYTES_MAX = 1_048_576
/** A broker that refuses messages is given time: they come again at once. */
const REFUSED_MS = 100
/**
 * A second for the confirms of what is on its way when a link ends: meanwhile nobody else gets what this one was handed. In steps, so that a
 * process that has stood still for so long reads what has come before it gives up.
 */
const DRAIN_STEPS = 20
const DRAIN_STEP_MS = 50

export const SKIPPED_TEXT = "message not moved: its properties exceed the destination's frame_max"

export class Carrier {
  readonly #options: CarrierOptions
  #destination: ClientConnection
  #wary: WaryOwner | undefined
  #isOver = false
  #isBlocked = false
  /** Since a refusal. */
  #rest: Timer | undefined
  #lastTag = 0
  #open = new OpenTags()
  readonly #repeats = new Repeats()
  #wasRefused = false
  /** Delivery tags that must never be acknowledged (C6). */
  readonly #skipped = new Set<number>()
  readonly #tally: Tally
  /** A sample counts only once its message is confirmed: until then the message is not moved yet, rather than lost. */
  #unconfirmedSamples: { readonly tag: number; readonly sample: BodySample }[] = []
  /** It takes no more; called when the rest is settled. */
  #drained: (() => void) | undefined
  #drainTimer: Timer | undefined

  constructor(options: CarrierOptions) {
    this.#options = options
    this.#destination = options.destination
    this.#wary = options.wary
    this.#tally = options.tally ?? new Tally()
    options.destination.listen(this.#destinationOwner())
    options.source.listen(this.#sourceOwner())
  }

  /** How many have arrived. */
  get arrived(): number {
    return this.#lastTag - this.#unsettled
  }

  /** No message is in flight, and the destination accepts publishes. */
  get isIdle(): boolean {
    return this.#unsettled === 0 && !this.#isBlocked
  }

  /** The broker takes no messages for now. */
  get isBlocked(): boolean {
    return this.#isBlocked
  }

  /** Nothing is carried from then on; what is on its way comes again. */
  stop(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#rest?.cancel()
    this.#drainTimer?.cancel()
    this.#tally.uncertain += this.#open.size
    this.#tally.open -= this.#unsettled
    this.#drained?.()
  }

  /** Takes no more, and stops once what is on its way has been settled, so that it does not come again; or if that takes too long. */
  drain(done: () => void): void {
    if (this.#isOver || this.#open.size === 0) {
      this.stop()
      done()
      return
    }
    this.#drained = done
    this.#stopAfter(DRAIN_STEPS)
  }

  /** After `held`: with a new connection that confirms. */
  goOn(destination: ClientConnection): void {
    if (destination.frameBytesMax < this.#destination.frameBytesMax)
      this.#end('destination: frame_max is lower than on the previous connection')
    if (this.#isOver) return
    this.#destination = destination
    this.#repeat()
    destination.listen(this.#destinationOwner())
    this.#keepPace()
  }

  /** Deliveries. */
  get #unsettled(): number {
    return this.#open.size + this.#repeats.waiting
  }

  #stopAfter(steps: number): void {
    if (steps === 0) this.stop()
    else this.#drainTimer = this.#options.timers.after(DRAIN_STEP_MS, () => this.#stopAfter(steps - 1))
  }

  #sourceOwner(): ConnectionOwner {
    return {
      delivered: (tag, buffer, addressStart, addressEnd, header, end) => {
        // What is beyond the limit goes back in the end.
        if (this.#isOver || this.#drained !== undefined || tag > (this.#options.limit ?? tag)) return
        const { publisher, source } = this.#options
        const destination = this.#destination
        const { out, frameBytesMax } = destination
        const tally = this.#tally
        const start = out.length
        const fits = publisher.publish(out, frameBytesMax, buffer, addressStart, addressEnd, header, end)
        if (!fits) {
          this.#skipped.add(tag)
          this.#options.skipped()
        }
        this.#lastTag = tag
        this.#open.open()
        tally.open += 1
        if (source.isRedelivered) tally.again += 1
        if (this.#needsCopy()) this.#repeats.keep(tag, Buffer.from(destination.out.view().subarray(start)))
        if (fits && tally.samples.isDue())
          this.#unconfirmedSamples.push({
            tag,
            sample: tally.samples.take(buffer, header, end, this.#options.clock.wallMs()),
          })
        if (destination.out.length > UNSENT_BYTES_MAX) destination.flush()
      },
      turnEnded: () => {
        this.#destination.flush()
        if (this.#options.ackMode !== 'on-confirm') this.#settleSent()
        this.#keepPace()
      },
      settled: () => undefined,
      returned: () => undefined,
      blocked: () => undefined,
      drained: () => undefined,
      lost: (reason) => {
        this.#doubtAcknowledged()
        this.#end(`source: ${reason}`)
      },
    }
  }

  #destinationOwner(): ConnectionOwner {
    return {
      delivered: () => undefined,
      settled: (tag, multiple, positive) => {
        if (!this.#isOver && this.#options.ackMode === 'on-confirm') this.#settle(tag, multiple, positive)
      },
      // Before the confirm that follows it: nobody would have the message.
      returned: () => this.#end('destination: the queue was deleted'),
      turnEnded: () => {
        if (this.#isOver) return
        this.#options.source.flush()
        this.#keepPace()
        this.#checkLimit()
        if (this.#wary !== undefined) this.#checkPassed(this.#wary)
        if (this.#drained !== undefined && this.#open.size === 0) this.stop()
      },
      blocked: (isBlocked) => {
        this.#isBlocked = isBlocked
        this.#keepPace()
      },
      drained: () => this.#keepPace(),
      lost: (reason) => this.#destinationLost(`destination: ${reason}`),
    }
  }

  /** C5. */
  #destinationLost(reason: string): void {
    const wary = this.#isOver || this.#drained !== undefined ? undefined : this.#wary
    if (wary === undefined || !this.#destination.wasRefused || this.#unsettled !== 1) {
      this.#end(reason)
      return
    }
    this.#rest?.cancel()
    this.#rest = undefined
    this.#isBlocked = false
    this.#repeats.restart(this.#lastTag)
    this.#open = new OpenTags()
    wary.held(reason)
  }

  /** What was given back is at the head of its queue. */
  #checkPassed(wary: WaryOwner): void {
    if (this.#isOver || this.#lastTag === 0 || this.#unsettled > 0) return
    // A skipped message uses up the prefetch count of 1, so no other one would follow.
    if (this.#options.source.isRedelivered && this.#skipped.size === 0) return
    this.#wary = undefined
    wary.passed()
  }

  /** Of the delivery that is being told (C4). With a limit nothing can be given back, for what is given is counted. */
  #needsCopy(): boolean {
    const { source, limit, ackMode } = this.#options
    if (this.#wary !== undefined) return true
    return limit === undefined ? this.#wasRefused && source.isRedelivered : ackMode === 'on-confirm'
  }

  #settle(number: number, multiple: boolean, positive: boolean): void {
    const repeats = this.#repeats
    if (number > this.#lastTag + repeats.count) return // The destination confirms a message that was never published.
    if (repeats.isIdle && this.#skipped.size === 0) this.#answer(number, number - repeats.count, multiple, positive)
    else {
      const first = multiple ? this.#open.low + 1 : number
      for (let one = first; one <= number; one += 1) this.#settleOne(one, positive)
      repeats.forget(this.#open.low)
    }
    if (!positive) this.#giveTime()
  }

  #settleOne(number: number, positive: boolean): void {
    const repeats = this.#repeats
    if (!positive && repeats.has(number)) {
      this.#open.settle(number, false)
      repeats.refuse(number)
      return
    }
    this.#answer(number, repeats.tagOf(number), false, positive)
    repeats.confirm(number)
  }

  /** Tells the source what has become of the publish `number`, which was made of the delivery `tag`. */
  #answer(number: number, tag: number, multiple: boolean, positive: boolean): void {
    const { source } = this.#options
    const settled = this.#open.settle(number, multiple)
    if (settled === 0) return
    if (this.#skipped.size > 0 && this.#skipped.has(tag)) {
      this.#count(settled, false)
      return
    }
    const at = source.out.reserve(SETTLEMENT_FRAME_BYTES)
    if (positive) writeAck(source.out.buffer, at, CARRYING, tag, multiple)
    else writeNack(source.out.buffer, at, CARRYING, tag, NACK_REQUEUE | (multiple ? SETTLEMENT_MULTIPLE : 0))
    this.#count(settled, positive)
    this.#settleSamples(tag, multiple, positive)
  }

  #settleSamples(tag: number, multiple: boolean, positive: boolean): void {
    const oldest = this.#unconfirmedSamples[0]
    if (oldest === undefined || oldest.tag > tag) return
    const isSettled = (one: { readonly tag: number }): boolean => (multiple ? one.tag <= tag : one.tag === tag)
    if (positive) for (const { sample } of this.#unconfirmedSamples.filter(isSettled)) this.#tally.samples.keep(sample)
    this.#unconfirmedSamples = this.#unconfirmedSamples.filter((one) => !isSettled(one))
  }

  /** All that were handed to the connection, where no confirm is waited for. */
  #settleSent(): void {
    const { source, ackMode } = this.#options
    if (this.#isOver || this.#open.size === 0) return
    if (ackMode === 'on-publish' && this.#skipped.size > 0) {
      this.#settle(this.#lastTag, true, true)
      source.flush()
    } else if (ackMode === 'on-publish') {
      writeAck(source.out.buffer, source.out.reserve(SETTLEMENT_FRAME_BYTES), CARRYING, this.#lastTag, true)
      source.flush()
    }
    this.#count(this.#open.settle(this.#lastTag, true), true)
    this.#settleSamples(this.#lastTag, true, true)
    this.#checkLimit()
  }

  #count(settled: number, hasArrived: boolean): void {
    this.#tally.open -= settled
    if (hasArrived) this.#tally.confirmed += settled
  }

  /** The last acknowledgements may not have reached the source: it has read those without which it would not have handed out the rest. */
  #doubtAcknowledged(): void {
    if (this.#isOver) return
    const { prefetch } = this.#options
    const handedOut = prefetch === 0 ? this.#lastTag : Math.min(prefetch, this.#lastTag)
    this.#tally.uncertain += Math.max(0, handedOut - this.#unsettled)
  }

  #checkLimit(): void {
    if (this.#lastTag === this.#options.limit && this.#unsettled === 0) this.#end(undefined)
  }

  #giveTime(): void {
    this.#wasRefused = true
    this.#rest ??= this.#options.timers.after(REFUSED_MS, () => {
      this.#rest = undefined
      if (this.#drained === undefined) this.#repeat()
      this.#keepPace()
    })
    this.#keepPace()
  }

  #repeat(): void {
    const destination = this.#destination
    for (const frames of this.#repeats.repeat(this.#lastTag)) {
      destination.out.range(frames, 0, frames.length)
      this.#open.open()
    }
    destination.flush()
  }

  /** C3. */
  #keepPace(): void {
    if (this.#isOver) return
    const { source } = this.#options
    const hasRoom = Math.max(this.#destination.unsentBytes, this.#repeats.bytes) <= UNSENT_BYTES_MAX
    if (hasRoom && !this.#isBlocked && this.#rest === undefined) source.resume()
    else source.pause()
  }

  #end(reason: string | undefined): void {
    if (this.#isOver) return
    const isDraining = this.#drained !== undefined
    this.stop()
    if (!isDraining) this.#options.ended(reason)
  }
}
