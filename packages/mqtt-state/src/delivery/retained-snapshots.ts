/**
 * Decides whether a new subscription gets a retained message from the store or as a live message. A message is stored
 * before it is routed, so a subscription that begins in between would get it twice, and earlier values after it.
 *
 * RETAINED-6 SUBACK follows the lookup that fixes the subscription's snapshot of the store. So a message that is published
 * after SUBACK arrives only as a live message.
 * RETAINED-7 The live copy of a message that was stored before the snapshot is skipped, because the snapshot has that value
 * or a newer one. It is still delivered if it also matches an earlier subscription.
 * RETAINED-9 A message that was in the session's queue before the new filter was bound is never skipped. Another
 * subscription has routed it there, which may have ended since, also on an earlier connection.
 * RETAINED-10 An UNSUBSCRIBE ends the skipping for the filters that overlap its own, because a live copy that is still on
 * its way may be owed to the subscription that has ended.
 */
import { type RetainedStamp, readRetainedStamp } from '@warren/codec'
import type { Clock } from '@warren/kernel'
import { STAMP_MS } from '../leader/retained-index.ts'
import type { MqttSubscription } from '../rules/contract.ts'
import type { Origin } from './flights.ts'
import type { OfferedMessage, Terms, Waiting } from './offered-message.ts'

/** `unasked`: the lookup has not begun, so it will include every message that has been stored. */
type Snapshot = 'unasked' | 'asked' | { readonly stamps: readonly RetainedStamp[]; readonly untilMs: number }

/** The state that the new filters of one SUBSCRIBE share. */
interface Subscribe {
  snapshot: Snapshot
  /** RETAINED-9. The last index of the session's queue before the filters were bound. Infinite while it is unknown. */
  backlogEnd: number
}

/** Bounds the work of an UNSUBSCRIBE. With more filters in their first minutes, it ends the skipping for all of them. */
const COMPARED_FILTERS_MAX = 256

interface LiveCopy {
  /** The index in the session's queue. Undefined for a message from the node's hub. */
  readonly index: number | undefined
  readonly stamp: RetainedStamp
  readonly subscriptions: readonly MqttSubscription[]
}

/** A client has one SUBSCRIBE in progress at a time. */
export class RetainedSnapshots {
  readonly #clock: Clock
  readonly #byFilter = new Map<string, Subscribe>()
  /** The new filters of the SUBSCRIBE in progress. */
  #filters: readonly string[] = []
  #current: Subscribe | undefined = undefined
  /** The messages that have entered the client's backlog during the lookup. Undefined at other times. */
  #undecided: Map<Waiting, LiveCopy> | undefined = undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call it before the new filters become active. `finish` must follow. */
  begin(filters: readonly string[]): void {
    this.#filters = filters
    this.#current = { snapshot: 'unasked', backlogEnd: Number.POSITIVE_INFINITY }
    for (const filter of filters) this.#byFilter.set(filter, this.#current)
  }

  /** Messages up to this index were routed by another subscription, and are never skipped. */
  backlogEndsAt(lastIndex: number): void {
    if (this.#current !== undefined) this.#current.backlogEnd = lastIndex
  }

  lookupBegun(): void {
    if (this.#current !== undefined) this.#current.snapshot = 'asked'
    this.#undecided = new Map()
  }

  /** Returns the messages of the backlog that the snapshot covers. */
  finish(stamps: readonly RetainedStamp[]): ReadonlySet<Waiting> {
    if (this.#current !== undefined) this.#current.snapshot = { stamps, untilMs: this.#clock.nowMs() + STAMP_MS }
    if (stamps.length === 0) for (const filter of this.#filters) this.#byFilter.delete(filter)
    const covered = [...(this.#undecided ?? [])].filter(([, copy]) => this.#covers(copy))
    this.#filters = []
    this.#current = undefined
    this.#undecided = undefined
    return new Set(covered.map(([waiting]) => waiting))
  }

  unsubscribed(filter: string): void {
    this.#byFilter.delete(filter)
  }

  /** Ends the skipping for overlapping filters, because a live copy may be owed to the subscription that has ended. */
  endOverlapping(removed: string): void {
    const nowMs = this.#clock.nowMs()
    for (const [filter, { snapshot }] of this.#byFilter)
      if (typeof snapshot === 'object' && nowMs >= snapshot.untilMs) this.#byFilter.delete(filter)
    if (this.#byFilter.size > COMPARED_FILTERS_MAX) this.#byFilter.clear()

    const levels = removed.split('/')
    for (const filter of this.#byFilter.keys()) if (overlap(levels, filter.split('/'))) this.#byFilter.delete(filter)
  }

  /** Whether a snapshot already has this message's value, or a newer one. */
  skips(message: OfferedMessage, terms: Terms, origin: Origin | undefined): boolean {
    const copy = this.#byFilter.size === 0 ? undefined : liveCopyOf(message, terms, origin)
    return copy !== undefined && this.#covers(copy)
  }

  /** The message has entered the backlog. */
  held(waiting: Waiting, message: OfferedMessage, terms: Terms, origin: Origin | undefined): void {
    const copy = this.#undecided && liveCopyOf(message, terms, origin)
    if (copy !== undefined) this.#undecided?.set(waiting, copy)
  }

  #covers({ index, stamp, subscriptions }: LiveCopy): boolean {
    return subscriptions.every(({ filter }) => {
      const subscribe = this.#byFilter.get(filter)
      if (subscribe === undefined) return false
      if (index !== undefined && index <= subscribe.backlogEnd) return false
      const { snapshot } = subscribe
      if (typeof snapshot !== 'object') return snapshot === 'unasked'
      // An operator may move a copy to the topic again, long after it was published.
      if (this.#clock.nowMs() < snapshot.untilMs)
        return snapshot.stamps.some(({ source, serial }) => source === stamp.source && serial >= stamp.serial)
      this.#byFilter.delete(filter)
      return false
    })
  }
}

/** Whether a topic can match both filters, which are given as their levels. */
function overlap(one: readonly string[], other: readonly string[]): boolean {
  for (let at = 0; at < Math.max(one.length, other.length); at += 1) {
    const [left, right] = [one[at], other[at]]
    if (left === '#' || right === '#') return true
    if (left === undefined || right === undefined) return false
    if (left !== right && left !== '+' && right !== '+') return false
  }
  return true
}

function liveCopyOf(
  { source, end, exactTopic }: OfferedMessage,
  { subscriptions }: Terms,
  origin: Origin | undefined,
): LiveCopy | undefined {
  // A copy that was dead-lettered to another topic has no exact topic, and is not in the store under that one.
  const stamp = exactTopic === undefined ? undefined : readRetainedStamp(source, end)
  return stamp && subscriptions && { index: origin?.index, stamp, subscriptions }
}
