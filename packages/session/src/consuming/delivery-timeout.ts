/**
 * Enforces the queue's or the node's delivery acknowledgement timeout. No time is stored per delivery: the last tag
 * is noted at each check, and a tag up to that of an expired note has timed out.
 */
import type { Consumer } from './consumer.ts'
import type { Deliveries } from './deliveries.ts'

/** The interval between two checks of a channel. */
export const TIMEOUT_CHECK_MS = 60_000
/** Covers two hours. Beyond that older notes are thinned out, and a delivery times out somewhat late. */
const NOTES_MAX = 120

/** Checks once a minute would end such a timeout far too late. Checks every five seconds cover twice this time. */
const SHORT_TIMEOUT_MS = 300_000

/** The timeout that each consumer has exceeded, oldest delivery first. The key for basic.get is undefined. */
type TimedOut = ReadonlyMap<Consumer | undefined, number>

const NONE: TimedOut = new Map()

export class DeliveryTimeout {
  readonly #timeoutMs: number | undefined
  /** Oldest first. */
  #notes: readonly { readonly atMs: number; readonly lastTag: number }[] = []

  /** The default for queues without their own timeout; undefined is no limit. */
  constructor(timeoutMs: number | undefined) {
    this.#timeoutMs = timeoutMs
  }

  /** O(unacknowledged). */
  check(nowMs: number, deliveries: Deliveries): TimedOut {
    const { oldestTag, lastTag } = deliveries
    if (oldestTag === 0) {
      this.#notes = []
      return NONE
    }
    const notes = [...this.#notes.filter((note) => note.lastTag >= oldestTag), { atMs: nowMs, lastTag }]
    this.#notes = notes.length <= NOTES_MAX ? notes : notes.filter((_, i) => i % 2 === 0 || i > NOTES_MAX / 2)
    /** The newest expired tag for each timeout. */
    const expired = new Map<number, number>()
    const timedOut = new Map<Consumer | undefined, number>()
    deliveries.findUnacked((tag, { record }, _index, consumer) => {
      const timeoutMs = record.settings.consumerTimeoutMs ?? this.#timeoutMs
      if (timeoutMs === undefined) return
      const expiredTag = expired.get(timeoutMs) ?? this.#lastTagBefore(nowMs - timeoutMs)
      expired.set(timeoutMs, expiredTag)
      if (tag <= expiredTag && !timedOut.has(consumer)) timedOut.set(consumer, timeoutMs)
    })
    return timedOut
  }

  /** O(consumers). */
  hasShortTimeout(deliveries: Deliveries): boolean {
    if (deliveries.unackedCount === 0) return false
    return deliveries.unackedSources().some(({ queue }) => {
      const timeoutMs = queue.record.settings.consumerTimeoutMs ?? this.#timeoutMs
      return timeoutMs !== undefined && timeoutMs <= SHORT_TIMEOUT_MS
    })
  }

  /** The minimum age of the delivery; it may be up to a minute older. */
  unackedMs(tag: number, nowMs: number): number {
    const note = this.#notes.find(({ lastTag }) => lastTag >= tag)
    return note === undefined ? 0 : nowMs - note.atMs
  }

  #lastTagBefore(timeMs: number): number {
    return this.#notes.findLast(({ atMs }) => atMs <= timeMs)?.lastTag ?? 0
  }
}
