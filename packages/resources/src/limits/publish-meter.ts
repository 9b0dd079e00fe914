/**
 * A token bucket for the publishers of one vhost or user on this node.
 *
 * METER-1 A publish is accepted only after it has passed, and it passes only while the bucket is not empty. So the
 * bucket's debt is at most one publish, however many connections there are. A publish that is larger than the bucket
 * passes too, and causes a correspondingly long pause.
 * METER-2 Waiting publishes pass in the order of their arrival, and before any new one.
 * METER-3 A forced publish is the exception to METER-1. The node makes it for a connection that has ended, as with an
 * MQTT will. It never waits, so it can add to the debt, and later publishes wait longer. While forced publishes alone
 * exceed the rate, connections that could cause further ones are refused.
 * METER-4 A forced publish does not count while earlier ones are far ahead of the rate. A network failure ends the
 * connections of a whole fleet, which would otherwise be locked out for a time that grows with its size.
 */
import type { Clock, Timer, Timers } from '@warren/kernel'
import type { LimitOwner } from './limit-table.ts'

/** The size of the bucket, in seconds of the rate. */
const BURST_SECONDS = 0.1
/** METER-3. Forced publishes may be this many seconds ahead of the rate, so a few lost connections lock nobody out. */
const FORCED_BURST_SECONDS = 1
/** METER-4. The longest time that connections are refused or publishes delayed after the last forced publish. */
const FORCED_DEBT_SECONDS_MAX = 10
/** Shorter pauses are not worth a timer. */
const PAUSE_MS_MIN = 5
/** A longer pause is taken in steps, which also covers a rate of 0. */
const PAUSE_MS_MAX = 1_000

export interface MeterRates {
  readonly messagesPerSecond: number
  readonly bytesPerSecond: number
}

/** A publish that waits. An entry of the stream protocol can have several messages. */
export interface MeterWaiter {
  readonly messages: number
  readonly bytes: number
  /** The meter has counted the publish. */
  passed(): void
}

interface MeterDependencies {
  readonly clock: Clock
  readonly timers: Timers
  /** Called when a publish has to wait while no other does. */
  throttled(): void
}

export class PublishMeter {
  readonly owner: LimitOwner
  /** The cluster-wide rates, of which this meter has a share. */
  limits: MeterRates
  /** The totals since the meter was created, from which `PublishMeters` computes the usage. */
  messages = 0
  bytes = 0
  /** Whether a publish has had to wait since this was last reset. */
  hasThrottled = false
  readonly #dependencies: MeterDependencies
  readonly #waiters = new Set<MeterWaiter>()
  #timer: Timer | undefined = undefined
  #rates: MeterRates
  #messagesLeft: number
  #bytesLeft: number
  /** The forced publishes for which the rate has not had enough time yet (METER-3). */
  #forcedMessages = 0
  #forcedBytes = 0
  #refilledAtMs: number

  constructor(owner: LimitOwner, limits: MeterRates, share: MeterRates, dependencies: MeterDependencies) {
    this.owner = owner
    this.limits = limits
    this.#dependencies = dependencies
    this.#rates = share
    this.#messagesLeft = burst(share.messagesPerSecond)
    this.#bytesLeft = burst(share.bytesPerSecond)
    this.#refilledAtMs = dependencies.clock.nowMs()
  }

  get hasWaiters(): boolean {
    return this.#waiters.size > 0
  }

  /** The limit that makes publishes wait, and its value. */
  get reachedLimit(): readonly [name: string, max: number] {
    return this.#limit(this.#bytesLeft <= 0 || this.limits.messagesPerSecond === Number.POSITIVE_INFINITY)
  }

  /** Sets this node's share of the cluster-wide rates. */
  setRates(rates: MeterRates): void {
    this.#fill()
    this.#rates = rates
    if (this.hasWaiters) this.#releaseAfter(PAUSE_MS_MIN)
  }

  /** Hot. Whether a publish may pass now. The caller then calls `count`, or otherwise `wait`. */
  isOpen(): boolean {
    if (this.hasWaiters) return false // Waiting publishes pass before any new one.
    if (this.#hasTokens) return true
    this.#fill()
    return this.#hasTokens
  }

  /** Hot. */
  count(messages: number, bytes: number): void {
    this.messages += messages
    this.bytes += bytes
    this.#messagesLeft -= messages
    this.#bytesLeft -= bytes
  }

  /** Counts a publish that never waits, such as an MQTT will. Later publishes wait longer for it. */
  countForced(bytes: number): void {
    this.#fill()
    const { messagesPerSecond, bytesPerSecond } = this.#rates
    const isFarAhead =
      this.#forcedMessages > messagesPerSecond * FORCED_DEBT_SECONDS_MAX ||
      this.#forcedBytes > bytesPerSecond * FORCED_DEBT_SECONDS_MAX
    if (isFarAhead) return // A network failure must not lock a whole fleet out.

    this.count(1, bytes)
    this.#forcedMessages += 1
    this.#forcedBytes += bytes
  }

  /** METER-3. Returns the limit that the forced publishes exceed and its value, if there is one. */
  checkForced(): readonly [name: string, max: number] | undefined {
    this.#fill()
    const { messagesPerSecond, bytesPerSecond } = this.#rates
    const exceedsMessages = this.#forcedMessages > messagesPerSecond * FORCED_BURST_SECONDS
    const exceedsBytes = this.#forcedBytes > bytesPerSecond * FORCED_BURST_SECONDS
    if (!exceedsMessages && !exceedsBytes) return undefined

    this.hasThrottled = true
    return this.#limit(exceedsBytes)
  }

  /** Counts the publish when its turn has come, and then calls `passed`, never during this call. */
  wait(waiter: MeterWaiter): void {
    const isFirst = !this.hasWaiters
    this.#waiters.add(waiter)
    this.hasThrottled = true
    if (!isFirst) return

    this.#releaseAfter(this.#missingMs)
    this.#dependencies.throttled()
  }

  forget(waiter: MeterWaiter): void {
    this.#waiters.delete(waiter)
  }

  #limit(isOfBytes: boolean): readonly [name: string, max: number] {
    const { messagesPerSecond, bytesPerSecond } = this.limits
    return isOfBytes ? ['max-bytes-per-second', bytesPerSecond] : ['max-messages-per-second', messagesPerSecond]
  }

  get #hasTokens(): boolean {
    return this.#messagesLeft > 0 && this.#bytesLeft > 0
  }

  /** The time until the bucket is no longer empty. */
  get #missingMs(): number {
    const { messagesPerSecond, bytesPerSecond } = this.#rates
    return Math.max(missingMs(this.#messagesLeft, messagesPerSecond), missingMs(this.#bytesLeft, bytesPerSecond))
  }

  #releaseAfter(waitMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#dependencies.timers.after(Math.max(PAUSE_MS_MIN, waitMs), () => this.#release())
  }

  #release(): void {
    this.#fill()
    const passing: MeterWaiter[] = []
    for (const waiter of this.#waiters) {
      if (!this.#hasTokens) break
      this.#waiters.delete(waiter)
      this.count(waiter.messages, waiter.bytes)
      passing.push(waiter)
    }
    if (this.hasWaiters) this.#releaseAfter(this.#missingMs)

    // The publisher that continues first may use all remaining tokens, and is then the first to wait again. It
    // continues last the next time, so that the publishers take turns.
    for (const waiter of passing.slice(1)) waiter.passed()
    passing[0]?.passed()
  }

  #fill(): void {
    const { messagesPerSecond, bytesPerSecond } = this.#rates
    const nowMs = this.#dependencies.clock.nowMs()
    const seconds = (nowMs - this.#refilledAtMs) / 1000
    this.#refilledAtMs = nowMs
    this.#messagesLeft = refilled(this.#messagesLeft, messagesPerSecond, seconds)
    this.#bytesLeft = refilled(this.#bytesLeft, bytesPerSecond, seconds)
    this.#forcedMessages = repaid(this.#forcedMessages, messagesPerSecond, seconds)
    this.#forcedBytes = repaid(this.#forcedBytes, bytesPerSecond, seconds)
  }
}

function burst(perSecond: number): number {
  return perSecond * BURST_SECONDS
}

function refilled(left: number, perSecond: number, seconds: number): number {
  if (perSecond === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY
  return Math.min(burst(perSecond), left + perSecond * seconds)
}

function repaid(debt: number, perSecond: number, seconds: number): number {
  return perSecond === Number.POSITIVE_INFINITY ? 0 : Math.max(0, debt - perSecond * seconds)
}

function missingMs(left: number, perSecond: number): number {
  if (left > 0) return 0
  return perSecond === 0 ? PAUSE_MS_MAX : Math.min(Math.floor((-left * 1000) / perSecond) + 1, PAUSE_MS_MAX)
}
