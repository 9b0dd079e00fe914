/**
 * The deliveries of one session that the client has not settled, and the outcomes that it gives them (AMQP 1.0 §3.4). An
 * outcome within a transaction retires the delivery: it stays here, and only the discharge settles it (§4.4.2).
 *
 * PREFETCH-3 A JMS listener that throws in an auto-acknowledging session still takes its message to the delivery limit.
 * Qpid JMS reports that as a release. Outside transactions, it releases prefetched messages only when it closes, so a
 * consumer that releases, receives more and releases again has failed.
 */
import { type SessionChannel, type SettleOutcome, Unacked } from '@warren/session'
import { ABSENT, type DeliveryState, type Disposition } from '../frames/delivery-frames.ts'
import type { Amqp10FrameWriter } from '../frames/frame-writer.ts'
import { Code } from '../frames/performatives.ts'

interface RetiredDelivery {
  readonly transactionId: number
  readonly outcome: SettleOutcome
  readonly code: number
  readonly annotations: Buffer | undefined
  /** The client has settled the delivery or detached its link, so a rollback requeues it. */
  isForgotten: boolean
}

/**
 * The unsettled deliveries of an ended link that count as failed attempts. `reached` are those that the program has
 * presumably seen: the link's first delivery, and each one that precedes a delivery with an outcome.
 */
export type Blame = 'all' | 'reached' | 'none'

export class UnsettledDeliveries {
  readonly #number: number
  readonly #frames: Amqp10FrameWriter
  readonly #channel: SessionChannel
  /** By delivery id: the channel's delivery tag, and the link's handle. */
  readonly #deliveries = new Unacked()
  readonly #retired = new Map<number, RetiredDelivery>()
  /** By handle: the highest delivery id that the program has presumably seen. */
  readonly #reachedIds: (number | undefined)[] = []
  /** By handle: the session's next delivery id at the link's first release. */
  readonly #firstReleaseIds: (number | undefined)[] = []
  readonly #releasesFailures: (handle: number) => boolean
  readonly #isJmsConsumer: (handle: number) => boolean

  /** `releasesFailures`: the link is a JMS consumer in a session without transactions. */
  constructor(
    number: number,
    frames: Amqp10FrameWriter,
    channel: SessionChannel,
    releasesFailures: (handle: number) => boolean,
    isJmsConsumer: (handle: number) => boolean,
  ) {
    this.#isJmsConsumer = isJmsConsumer
    this.#releasesFailures = releasesFailures
    this.#number = number
    this.#frames = frames
    this.#channel = channel
  }

  get count(): number {
    return this.#deliveries.count
  }

  get retiredCount(): number {
    return this.#retired.size
  }

  /** Hot. */
  add(deliveryId: number, tag: number, handle: number): void {
    this.#deliveries.push(deliveryId, tag, handle)
    this.#reachedIds[handle] ??= deliveryId
  }

  /**
   * Hot. Applies a disposition, and calls `visit` with the link of each delivery if it is given. Ids that are unknown or
   * already settled are ignored. A requeue may cause new deliveries, so no offset in the table is kept across one.
   */
  dispose(disposition: Disposition, nextDeliveryId: number, visit?: (handle: number) => void): void {
    const { first, last, isSettled, state } = disposition
    const deliveries = this.#deliveries
    const firstId = nextDeliveryId - ((nextDeliveryId - first) >>> 0)
    const lastId = Math.min(nextDeliveryId - 1, firstId + ((last - first) | 0)) // A reversed range is empty.
    const { outcome: code, transactionId, annotations } = state
    const hasOutcome = code !== ABSENT
    if (!hasOutcome && !isSettled) return
    const given = outcomeOf(state)
    for (let id = firstId; id <= lastId; id += 1) {
      const offset = deliveries.findFrom(id)
      if (offset === deliveries.span || deliveries.tagAt(offset) > lastId) break
      id = deliveries.tagAt(offset)
      const handle = deliveries.sourceAt(offset)
      if (id > (this.#reachedIds[handle] ?? id)) this.#reachedIds[handle] = id
      visit?.(handle)
      // A JMS consumer releases its prefetched messages when it closes, which must not move them to the back.
      const outcome = given === 'explicitUnprocessed' && this.#isJmsConsumer(handle) ? 'unprocessed' : given
      const retired = this.#retired.size === 0 ? undefined : this.#retired.get(id)
      if (retired !== undefined) retired.isForgotten ||= isSettled
      else if (transactionId !== ABSENT && hasOutcome) {
        this.#retired.set(id, { transactionId, outcome, code, annotations, isForgotten: isSettled })
      } else {
        if (code === Code.released) this.#firstReleaseIds[handle] ??= nextDeliveryId
        const hasFailed = code === Code.released && this.#isFailure(handle, id)
        this.#settle(this.#take(offset), hasFailed ? 'explicitRequeue' : outcome, annotations)
        if (!isSettled) this.#frames.disposition(this.#number, false, id, id, code)
      }
    }
  }

  /** Requeues the deliveries of a link that has ended, in order. O(unsettled deliveries of the session). */
  requeue(handle: number, blame: Blame): void {
    const reachedId = this.#reachedIds[handle] ?? ABSENT
    this.#reachedIds[handle] = undefined
    this.#firstReleaseIds[handle] = undefined

    const deliveries = this.#deliveries
    const tags: number[] = []
    let failedCount = 0
    for (let offset = 0; offset < deliveries.span; offset += 1) {
      if (deliveries.sourceAt(offset) !== handle) continue
      const retired = this.#retired.get(deliveries.tagAt(offset))
      if (retired !== undefined) retired.isForgotten = true
      else {
        if (blame === 'all' || (blame === 'reached' && deliveries.tagAt(offset) <= reachedId)) failedCount += 1
        tags.push(deliveries.indexAt(offset))
        deliveries.remove(offset)
      }
    }
    deliveries.trim()

    for (const [at, tag] of tags.entries())
      this.#channel.settle(tag, false, at < failedCount ? 'requeue' : 'unprocessed')
  }

  /** Passes the outcomes of a transaction to the channel, whose transaction must be set. */
  prepare(transactionId: number): void {
    for (const [id, { outcome, annotations }] of this.#retiredBy(transactionId)) {
      this.#settle(this.#deliveries.indexAt(this.#deliveries.find(id)), outcome, annotations)
    }
  }

  committed(transactionId: number): void {
    for (const [id, { code, isForgotten }] of this.#retiredBy(transactionId)) {
      this.#retired.delete(id)
      this.#take(this.#deliveries.find(id))
      if (!isForgotten) this.#frames.disposition(this.#number, false, id, id, code)
    }
  }

  /** A delivery that the client has not settled stays with it, without an outcome. */
  rolledBack(transactionId: number, outcome: 'requeue' | 'explicitRequeue'): void {
    for (const [id, { isForgotten }] of this.#retiredBy(transactionId)) {
      this.#retired.delete(id)
      if (isForgotten) this.#channel.settle(this.#take(this.#deliveries.find(id)), false, outcome)
    }
  }

  /** PREFETCH-3. Whether the release of this delivery is a failed attempt. */
  #isFailure(handle: number, id: number): boolean {
    const followsRelease = id >= (this.#firstReleaseIds[handle] ?? Number.POSITIVE_INFINITY)
    return followsRelease && this.#releasesFailures(handle)
  }

  #settle(tag: number, outcome: SettleOutcome, annotations: Buffer | undefined): void {
    if (annotations !== undefined) this.#channel.annotate(tag, annotations)
    this.#channel.settle(tag, false, outcome)
  }

  #retiredBy(transactionId: number): readonly (readonly [id: number, RetiredDelivery])[] {
    return [...this.#retired].filter(([, retired]) => retired.transactionId === transactionId).sort(([a], [b]) => a - b)
  }

  /** Removes a delivery and returns its tag. */
  #take(offset: number): number {
    const tag = this.#deliveries.indexAt(offset)
    this.#deliveries.remove(offset)
    this.#deliveries.trim()
    return tag
  }
}

/** A delivery that is settled without an outcome is released. */
function outcomeOf({ outcome, isUndeliverable, hasFailed }: DeliveryState): SettleOutcome {
  if (outcome === Code.accepted) return 'ack'
  if (outcome === Code.rejected || isUndeliverable) return 'discard'
  return hasFailed ? 'explicitRequeue' : 'explicitUnprocessed'
}
