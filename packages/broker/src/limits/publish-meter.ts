/**
 * A token bucket for the publishers of one vhost or user on this node. While the bucket is empty, the gate is shut and
 * those publishers are not read. A message larger than the bucket passes, and causes a correspondingly long pause.
 */
import type { Clock, Timers } from '@warren/kernel'
import { FlowGate } from '../flow-gate.ts'

/** The size of the bucket, in seconds of the rate. */
const BURST_SECONDS = 0.1
/** Shorter pauses are not worth a timer. */
const PAUSE_MS_MIN = 5
/** A longer pause is taken in steps, because the rates may change. */
const PAUSE_MS_MAX = 1_000

export interface MeterRates {
  readonly messagesPerSecond: number
  readonly bytesPerSecond: number
}

export class PublishMeter {
  readonly gate = new FlowGate()
  /** The totals since the meter was created, from which `PublishMeters` computes the usage. */
  messages = 0
  bytes = 0
  /** Whether the gate has been shut since this was last reset. */
  hasThrottled = false
  readonly #clock: Clock
  readonly #timers: Timers
  #rates: MeterRates
  #messagesLeft: number
  #bytesLeft: number
  #refilledAtMs: number

  constructor(rates: MeterRates, clock: Clock, timers: Timers) {
    this.#clock = clock
    this.#timers = timers
    this.#rates = rates
    this.#messagesLeft = burst(rates.messagesPerSecond)
    this.#bytesLeft = burst(rates.bytesPerSecond)
    this.#refilledAtMs = clock.nowMs()
  }

  /** Sets this node's share of the cluster-wide rates. */
  setRates(rates: MeterRates): void {
    this.#fill()
    this.#rates = rates
  }

  /** Hot. Counts a message, and returns the gate if its publisher must wait. */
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
    this.hasThrottled = true
    this.#openAfter(waitMs)
    return this.gate
  }

  #openAfter(waitMs: number): void {
    this.#timers.after(waitMs, () => {
      const leftMs = this.#fill() // Timers may fire early, and messages that were already read have been counted since.
      if (leftMs < PAUSE_MS_MIN) this.gate.open()
      else this.#openAfter(leftMs)
    })
  }

  /** Refills the bucket, and returns the milliseconds until it is no longer empty. */
  #fill(): number {
    const { messagesPerSecond, bytesPerSecond } = this.#rates
    const nowMs = this.#clock.nowMs()
    const seconds = (nowMs - this.#refilledAtMs) / 1000
    this.#refilledAtMs = nowMs
    this.#messagesLeft = refilled(this.#messagesLeft, messagesPerSecond, seconds)
    this.#bytesLeft = refilled(this.#bytesLeft, bytesPerSecond, seconds)
    return Math.max(missingMs(this.#messagesLeft, messagesPerSecond), missingMs(this.#bytesLeft, bytesPerSecond))
  }
}

function burst(perSecond: number): number {
  return Math.max(1, perSecond * BURST_SECONDS)
}

function refilled(left: number, perSecond: number, seconds: number): number {
  if (perSecond === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY
  return Math.min(burst(perSecond), left + perSecond * seconds)
}

function missingMs(left: number, perSecond: number): number {
  if (left > 0) return 0
  return Math.min(((1 - left) * 1000) / perSecond, PAUSE_MS_MAX)
}
