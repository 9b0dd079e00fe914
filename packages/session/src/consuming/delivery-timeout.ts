/**
 * How long a delivery may stay unacknowledged (RabbitMQ: Delivery Acknowledgement Timeout): as its queue says, or the node. No time is kept
 * per delivery: once a minute the last tag is noted, and a tag older than a note that is too old has timed out.
 */
import type { Deliveries } from './deliveries.ts'

/** The interval between two checks of a channel. */
export const TIMEOUT_CHECK_MS = 60_000
/** Covers two hours. Beyond that older notes are thinned out, and a delivery times out somewhat late. */
const NOTES_MAX = 120

export class DeliveryTimeout {
  readonly #timeoutMs: number | undefined
  /** Oldest first. */
  #notes: readonly { readonly atMs: number; readonly lastTag: number }[] = []

  /** The default for queues without their own timeout; undefined is no limit. */
  constructor(timeoutMs: number | undefined) {
    this.#timeoutMs = timeoutMs
  }

  /** The timeout that a delivery has exceeded, if one has. O(unacknowledged). */
  check(nowMs: number, deliveries: Deliveries): number | undefined {
    const { oldestTag, lastTag } = deliveries
    if (oldestTag === 0) {
      this.#notes = []
      return undefined
    }
    const notes = [...this.#notes.filter((note) => note.lastTag >= oldestTag), { atMs: nowMs, lastTag }]
    this.#notes = notes.length <= NOTES_MAX ? notes : notes.filter((_, i) => i % 2 === 0 || i > NOTES_MAX / 2)
    /** By timeout: up to this tag they are too old. */
    const expired = new Map<number, number>()
    return deliveries.findUnacked((tag, { record }) => {
      const timeoutMs = record.settings.consumerTimeoutMs ?? this.#timeoutMs
      if (timeoutMs === undefined) return undefined
      const expiredTag = expired.get(timeoutMs) ?? this.#lastTagBefore(nowMs - timeoutMs)
      expired.set(timeoutMs, expiredTag)
      return tag <= expiredTag ? timeoutMs : undefined
    })
  }

  /** For how long the delivery has been out at least; it may be a minute more. */
  heldMs(tag: number, nowMs: number): number {
    const note = this.#notes.find(({ lastTag }) => lastTag >= tag)
    return note === undefined ? 0 : nowMs - note.atMs
  }

  #lastTagBefore(timeMs: number): number {
    return this.#notes.findLast(({ atMs }) => atMs <= timeMs)?.lastTag ?? 0
  }
}
