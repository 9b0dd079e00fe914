/**
 * Decides whether a new subscription gets a retained message from the store or as a live message. A message is stored
 * before it is routed, so a subscription that begins in between would get it twice, and earlier values after it.
 *
 * RETAINED-6 SUBACK follows the lookup that fixes the subscription's snapshot of the store. So a message that is published
 * after SUBACK arrives only as a live message.
 * RETAINED-7 The live copy of a message that was stored before the snapshot is skipped, because the snapshot has that value
 * or a newer one. It is still delivered if it also matches an earlier subscription.
 */
import { type RetainedStamp, readRetainedStamp } from '@warren/codec'
import type { Clock } from '@warren/kernel'
import { STAMP_MS } from '../leader/retained-index.ts'
import type { MqttSubscription } from '../rules/contract.ts'
import type { OfferedMessage, Terms } from './offered-message.ts'
import type { Waiting } from './waiting-messages.ts'

/** `unasked`: the lookup has not begun, so it will include every message that has been stored. */
type Snapshot = 'unasked' | 'asked' | { readonly stamps: readonly RetainedStamp[]; readonly untilMs: number }

interface LiveCopy {
  readonly stamp: RetainedStamp
  readonly subscriptions: readonly MqttSubscription[]
}

/** A client has one SUBSCRIBE in progress at a time. */
export class RetainedSnapshots {
  readonly #clock: Clock
  readonly #byFilter = new Map<string, Snapshot>()
  /** The new filters of the SUBSCRIBE in progress. */
  #filters: readonly string[] = []
  /** The messages that have entered the client's backlog during the lookup. Undefined at other times. */
  #undecided: Map<Waiting, LiveCopy> | undefined = undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Call it before the new filters become active. `finish` must follow. */
  begin(filters: readonly string[]): void {
    this.#filters = filters
    for (const filter of filters) this.#byFilter.set(filter, 'unasked')
  }

  lookupBegun(): void {
    for (const filter of this.#filters) this.#byFilter.set(filter, 'asked')
    this.#undecided = new Map()
  }

  /** Returns the messages of the backlog that the snapshot covers. */
  finish(stamps: readonly RetainedStamp[]): ReadonlySet<Waiting> {
    const snapshot = { stamps, untilMs: this.#clock.nowMs() + STAMP_MS }
    for (const filter of this.#filters) {
      if (stamps.length === 0) this.#byFilter.delete(filter)
      else this.#byFilter.set(filter, snapshot)
    }
    const covered = [...(this.#undecided ?? [])].filter(([, copy]) => this.#covers(copy))
    this.#filters = []
    this.#undecided = undefined
    return new Set(covered.map(([waiting]) => waiting))
  }

  unsubscribed(filter: string): void {
    this.#byFilter.delete(filter)
  }

  /** RETAINED-7 */
  skips(message: OfferedMessage, terms: Terms): boolean {
    const copy = this.#byFilter.size === 0 ? undefined : liveCopyOf(message, terms)
    return copy !== undefined && this.#covers(copy)
  }

  /** The message has entered the backlog. */
  held(waiting: Waiting, message: OfferedMessage, terms: Terms): void {
    const copy = this.#undecided && liveCopyOf(message, terms)
    if (copy !== undefined) this.#undecided?.set(waiting, copy)
  }

  #covers({ stamp, subscriptions }: LiveCopy): boolean {
    return subscriptions.every(({ filter }) => {
      const snapshot = this.#byFilter.get(filter)
      if (typeof snapshot !== 'object') return snapshot === 'unasked'
      // An operator may move a copy to the topic again, long after it was published.
      if (this.#clock.nowMs() < snapshot.untilMs)
        return snapshot.stamps.some(({ source, serial }) => source === stamp.source && serial >= stamp.serial)
      this.#byFilter.delete(filter)
      return false
    })
  }
}

function liveCopyOf({ source, end, exactTopic }: OfferedMessage, { subscriptions }: Terms): LiveCopy | undefined {
  // A copy that was dead-lettered to another topic has no exact topic, and is not in the store under that one.
  const stamp = exactTopic === undefined ? undefined : readRetainedStamp(source, end)
  return stamp && subscriptions && { stamp, subscriptions }
}
