/**
 * How fast the publishers of one vhost or user may be, on this node: a bucket that time fills and messages empty. Once it is empty the gate is
 * shut, and who publishes is not read until the bucket has filled again. A message that is larger than the bucket passes, and the pause is
 * as long as it asks for.
 */
import type { Clock, Timers } from '@warren/kernel'
import { FlowGate } from '../flow-gate.ts'

/** So much of a second may go at once. */
const BURST_SECONDS = 0.1
/** Shorter pauses are not worth a timer. */
const PAUSE_MS_MIN = 5
/** Then it is looked whether the rates have changed. */
const PAUSE_MS_MAX = 1_000

export interface MeterRates {
  readonly messagesPerSecond: number
  readonly bytesPerSecond: number
}

export class PublishMeter {
  readonly gate = new FlowGate()
  /** Since it was made, for whoever divides the rates among the nodes. */
  messages = 0
  bytes = 0
  /** Somebody was held back since this was last set false. */
  hasHeld = false
  readonly #clock: Clock
  readonly #timers: Timers
  #rates: MeterRates
  #messagesLeft: number
  #bytesLeft: number
  #filledAtMs: number

  constructor(rates: MeterRates, clock: Clock, timers: Timers) {
    this.#clock = clock
    this.#timers = timers
    this.#rates = rates
    this.#messagesLeft = burst(rates.messagesPerSecond)
    this.#bytesLeft = burst(rates.bytesPerSecond)
    this.#filledAtMs = clock.nowMs()
  }

  /** What this node may take of the cluster's rate has changed. */
  setRates(rates: MeterRates): void {
    this.#fill()
    this.#rates = rates
  }

  /** Hot. Counts a message; the gate, when its publisher ought to wait. */
  take(bodyBytes: number): FlowGate | undefined {
    this.messages += 1
    this.bytes += bodyBytes
    this.#messagesLeft -= 1
    this.#bytesLeft -= bodyBytes
    return this.#messagesLeft > 0 && this.#bytesLeft > 0 ? undefined : this.#emptied()
  }

  #emptied(): FlowGate | undefined {
    if (this.gate.isShut) return this.gate
    const waitMs = this.#fill()
    if (waitMs < PAUSE_MS_MIN) return undefined
    this.gate.shut()
    this.hasHeld = true
    this.#openAfter(waitMs)
    return this.gate
  }

  #openAfter(waitMs: number): void {
    this.#timers.after(waitMs, () => {
      const leftMs = this.#fill() // Timers may come early, and what was read already has been taken since.
      if (leftMs < PAUSE_MS_MIN) this.gate.open()
      else this.#openAfter(leftMs)
    })
  }

  /** How long it takes until there is something in the bucket. */
  #fill(): number {
    const { messagesPerSecond, bytesPerSecond } = this.#rates
    const nowMs = this.#clock.nowMs()
    const seconds = (nowMs - this.#filledAtMs) / 1000
    this.#filledAtMs = nowMs
    this.#messagesLeft = filled(this.#messagesLeft, messagesPerSecond, seconds)
    this.#bytesLeft = filled(this.#bytesLeft, bytesPerSecond, seconds)
    return Math.max(missingMs(this.#messagesLeft, messagesPerSecond), missingMs(this.#bytesLeft, bytesPerSecond))
  }
}

function burst(perSecond: number): number {
  return Math.max(1, perSecond * BURST_SECONDS)
}

function filled(left: number, perSecond: number, seconds: number): number {
  if (perSecond === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY
  return Math.min(burst(perSecond), left + perSecond * seconds)
}

function missingMs(left: number, perSecond: number): number {
  if (left > 0) return 0
  return Math.min(((1 - left) * 1000) / perSecond, PAUSE_MS_MAX)
}
