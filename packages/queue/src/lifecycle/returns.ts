/**
 * Counts the requeues of each message, and derives its delivery limit, its retry delay and its failed attempts.
 *
 * RETURNS-1 A release (the outcome `unprocessed`) neither counts towards the delivery limit nor is a failed attempt.
 * RETURNS-2 A redelivered message has at least one failed attempt, unless every delivery is known to have been released.
 * JMS derives `JMSRedelivered` from that number. It counts towards no limit, because the delivery may not have happened.
 * RETURNS-3 With `movesFailingToBack`, a message is failing once it has had `IN_PLACE_MAX` explicit requeues. Each further
 * one moves it to the back of the queue, after its retry delay if it has one. The host stores only that it is failing.
 */
import { type LogIndex, NumberMap } from '@warren/kernel'
import type { QueueRules } from './queue-rules.ts'
import { type RetryDelays, retryDelayMs } from './queue-rules.ts'
import { type RequeueOutcome, requeueKindOf } from './requeue-outcomes.ts'

export interface ReturnsHost {
  /** Reports that the message's counts or retry delay have changed, to be stored and replicated. */
  returned(index: LogIndex, delayMs: number): void
}

/** The counts and retry delays of an earlier leader that the host has yet to restore. */
export interface UnrecalledReturns {
  /** Restores those of one message, if it has any. */
  recall(index: LogIndex): void
  /** Does as much work as loading `sliceMessages` messages. Resets `Returns.unrecalled` when nothing remains. */
  recallSlice(sliceMessages: number): void
}

/** The result of `add` for a message that has exceeded the delivery limit. */
export const TOO_OFTEN = -1

/**
 * What is known about the outcomes of a message's deliveries. The numbers are stored.
 * - `known`: all of them are counted.
 * - `pending`: the message has no failed attempt, and was delivered again.
 * - `unknown`: a delivery ended without a counted outcome, for example under an earlier leader.
 */
export const Outcomes = { known: 0, pending: 1, unknown: 2 } as const
const OUTCOMES_RADIX = 4
/** Peer records and the `delivery-count` of AMQP 1.0 have 32 bits. */
const FAILURES_MAX = 2 ** 32 - 1
/** The default delivery limit of RabbitMQ 4, which therefore keeps the order for just as many requeues. */
const IN_PLACE_MAX = 20
/** The explicit requeues are counted up to `IN_PLACE_MAX` + 1. */
const EXPLICIT_RADIX = 32

export class Returns {
  /** The delivery limit. If undefined, clients see no requeue count. */
  max: number | undefined = undefined
  /** True once a consumer needs the number of failed attempts. Requeues are then counted even without `max`. */
  countsFailures = false
  /** While this is defined, the host calls neither `pump` nor `get`. */
  unrecalled: UnrecalledReturns | undefined = undefined
  #retryDelays: RetryDelays | undefined = undefined
  #movesFailingToBack = false
  readonly #host: ReturnsHost
  /** Counted requeues * `EXPLICIT_RADIX` + explicit ones, only for messages that were requeued or redelivered. */
  readonly #counts = new NumberMap()
  /** Releases * `OUTCOMES_RADIX` + `Outcomes`, for those of `#counts` where that is not 0. */
  readonly #details = new NumberMap()

  constructor(host: ReturnsHost) {
    this.#host = host
  }

  /** The maximum retry delay. */
  get longestMs(): number {
    return this.#retryDelays?.longestMs ?? 0
  }

  applyRules({ returnsMax, retryDelays, movesFailingToBack }: QueueRules): void {
    this.#movesFailingToBack = movesFailingToBack
    this.max = returnsMax
    this.#retryDelays = retryDelays
  }

  has(index: number): boolean {
    return this.#counts.get(index) !== undefined
  }

  /** Returns the message's requeues that count towards the delivery limit. */
  of(index: number): number {
    return Math.floor((this.#counts.get(index) ?? 0) / EXPLICIT_RADIX)
  }

  /** RETURNS-3. This does not depend on the rules, which a policy may change. */
  isFailing(index: number): boolean {
    return this.#explicitOf(index) >= IN_PLACE_MAX
  }

  /** RETURNS-3. True if the message's latest explicit requeue takes it to the back. */
  belongsAtBack(index: number): boolean {
    return this.#movesFailingToBack && this.#explicitOf(index) > IN_PLACE_MAX
  }

  releasesOf(index: number): number {
    return Math.floor((this.#details.get(index) ?? 0) / OUTCOMES_RADIX)
  }

  outcomesOf(index: number): number {
    return (this.#details.get(index) ?? 0) % OUTCOMES_RADIX
  }

  /** Returns the failed attempts of a message that `redeliver` was called for. */
  failuresOf(index: number): number {
    return Math.min(FAILURES_MAX, this.of(index) + (this.outcomesOf(index) === Outcomes.unknown ? 1 : 0))
  }

  /** Restores the counts from before a restart or from an earlier leader. */
  recall(index: number, returns: number, releases = 0, outcomes: number = impliedOutcomes(returns)): void {
    const details = releases * OUTCOMES_RADIX + outcomes
    this.#counts.set(index, returns * EXPLICIT_RADIX + this.#explicitOf(index))
    if (details > 0) this.#details.set(index, details)
    else this.#details.delete(index)
  }

  /** Restores `isFailing`, after `recall`. */
  recallFailing(index: number): void {
    this.#setExplicit(index, IN_PLACE_MAX)
  }

  /** Records the delivery of a message that is marked as redelivered (RETURNS-2). */
  redeliver(index: number): void {
    if (!this.#isCounted(index) || this.failuresOf(index) > 0) return
    const isKnown = this.has(index) && this.outcomesOf(index) === Outcomes.known
    this.recall(index, 0, this.releasesOf(index), isKnown ? Outcomes.pending : Outcomes.unknown)
    this.#host.returned(index as LogIndex, 0)
  }

  /** Stores that the message was delivered, for the case that the delivery watermark does not cover it. */
  markDelivered(index: number, isFirstDelivery: boolean): void {
    if (this.has(index)) return
    this.recall(index, 0, 0, isFirstDelivery ? Outcomes.pending : Outcomes.unknown)
    this.#host.returned(index as LogIndex, 0)
  }

  /** Counts a requeue. Returns the retry delay in milliseconds (0 for none), or `TOO_OFTEN`. */
  add(index: number, outcome: RequeueOutcome): number {
    const kind = requeueKindOf(outcome)
    const isRelease = kind === 'unprocessed'
    if (this.max === undefined && !isRelease && !this.#isCounted(index)) return 0
    const returns = this.of(index) + (isRelease ? 0 : 1)
    const releases = this.releasesOf(index) + (isRelease ? 1 : 0)
    const isTooOften = !isRelease && returns > (this.max ?? returns)
    const delayMs =
      isTooOften || this.#retryDelays === undefined
        ? 0
        : retryDelayMs(this.#retryDelays, isRelease ? returns + releases : returns, kind === 'requeue')
    if (outcome !== kind) this.#setExplicit(index, Math.min(this.#explicitOf(index), IN_PLACE_MAX) + 1)
    this.#settled(index, returns, releases, delayMs)
    return isTooOften ? TOO_OFTEN : delayMs
  }

  /** Records that a delivery was taken back before it reached its consumer. */
  undelivered(index: number): void {
    if (this.#isCounted(index)) this.#settled(index, this.of(index), this.releasesOf(index), 0)
  }

  /** Records that the retry delay was ended early, so that the next leader does not restart it. */
  delayEndedEarly(index: number): void {
    this.#host.returned(index as LogIndex, 0)
  }

  /** Hot path. Clears the counts of a message that has ended. */
  forget(index: number): void {
    if (this.#counts.size === 0 || !this.#counts.delete(index)) return
    this.#details.delete(index)
    this.#host.returned(index as LogIndex, 0)
  }

  #explicitOf(index: number): number {
    return (this.#counts.get(index) ?? 0) % EXPLICIT_RADIX
  }

  #setExplicit(index: number, count: number): void {
    this.#counts.set(index, this.of(index) * EXPLICIT_RADIX + count)
  }

  #isCounted(index: number): boolean {
    return this.countsFailures || this.has(index)
  }

  #settled(index: number, returns: number, releases: number, delayMs: number): void {
    const outcomes = this.outcomesOf(index)
    this.recall(index, returns, releases, outcomes === Outcomes.pending ? Outcomes.known : outcomes)
    this.#host.returned(index as LogIndex, delayMs)
  }
}

/** The outcomes of a message of which only the requeue count is stored. A count of 0 marks a possible delivery. */
export function impliedOutcomes(returns: number): number {
  return returns === 0 ? Outcomes.unknown : Outcomes.known
}
