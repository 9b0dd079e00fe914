/**
 * Attributes a channel's publish counters to the exchanges that the messages went to. The channel reports only when it
 * turns to another address or is asked for statistics, so a message costs nothing here.
 */
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { ExchangeCounts } from '../node/exchange-counts.ts'

/** A channel's counters since it was opened. */
export interface PublishTotals {
  readonly published: number
  readonly returned: number
  readonly dropped: number
  readonly confirms: { readonly publishedCount: number; readonly confirmedCount: number } | undefined
}

/** Consecutive publishes to one exchange, up to a sequence number. */
interface Run {
  readonly exchange: ExchangeName
  lastSeqNo: number
}

export class ExchangeTally {
  #published = 0
  #returned = 0
  #dropped = 0
  #sequenced = 0
  #confirmed = 0
  /** Runs that have unconfirmed messages, oldest first. Confirms are taken to arrive in that order. */
  readonly #unconfirmed: Run[] = []

  /** Everything since the last report went to `exchange`, each message to `queues` queues and `routedBesides` more in all. */
  report(
    counts: ExchangeCounts,
    vhost: VhostName,
    exchange: ExchangeName,
    totals: PublishTotals,
    queues: number,
    routedBesides: number,
  ): void {
    const published = totals.published - this.#published
    const count = published === 0 ? undefined : counts.of(vhost, exchange)
    if (count !== undefined) {
      count.published += published
      count.routed += published * queues + routedBesides
      count.returned += totals.returned - this.#returned
      count.dropped += totals.dropped - this.#dropped
    }
    this.#published = totals.published
    this.#returned = totals.returned
    this.#dropped = totals.dropped
    const { confirms } = totals
    if (confirms === undefined) return
    this.#addRun(exchange, confirms.publishedCount)
    this.#confirm(counts, vhost, confirms.confirmedCount)
  }

  #addRun(exchange: ExchangeName, lastSeqNo: number): void {
    if (lastSeqNo === this.#sequenced) return
    this.#sequenced = lastSeqNo
    const last = this.#unconfirmed.at(-1)
    if (last?.exchange === exchange) last.lastSeqNo = lastSeqNo
    else this.#unconfirmed.push({ exchange, lastSeqNo })
  }

  #confirm(counts: ExchangeCounts, vhost: VhostName, confirmedCount: number): void {
    let finished = 0
    while (this.#confirmed < confirmedCount && finished < this.#unconfirmed.length) {
      const run = this.#unconfirmed[finished] as Run // Within bounds.
      const upTo = Math.min(run.lastSeqNo, confirmedCount)
      const count = counts.of(vhost, run.exchange)
      if (count !== undefined) count.confirmed += upTo - this.#confirmed
      this.#confirmed = upTo
      if (upTo === run.lastSeqNo) finished += 1
    }
    if (finished > 0) this.#unconfirmed.splice(0, finished)
  }
}
