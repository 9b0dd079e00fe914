/**
 * Attributes a channel's publish counters to exchanges. The channel reports only when its address changes or statistics
 * are requested, so there is no cost per message.
 */
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { ExchangeCounts } from '../node/exchange-counts.ts'

/** A channel's counters since it was opened. */
interface PublishTotals {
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
  /** Runs with unconfirmed messages, oldest first. Confirms are assumed to arrive in that order. */
  readonly #unconfirmed: Run[] = []

  /**
   * Adds the publishes since the last report to `exchange`. Each reached `queues` queues; `routedCorrection` corrects that
   * total for messages routed by their headers.
   */
  report(
    counts: ExchangeCounts,
    vhost: VhostName,
    exchange: ExchangeName,
    totals: PublishTotals,
    queues: number,
    routedCorrection: number,
  ): void {
    const published = totals.published - this.#published
    const count = published === 0 ? undefined : counts.of(vhost, exchange)
    if (count !== undefined) {
      count.published += published
      count.routed += published * queues + routedCorrection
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
