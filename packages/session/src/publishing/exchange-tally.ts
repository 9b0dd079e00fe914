/**
 * Attributes a channel's publish counters to exchanges. The channel reports only when its address changes or statistics
 * are requested, so there is no cost per message.
 */

import type { ExchangeName, VhostName } from '@warren/kernel'
import type { ExchangeCounts } from '../node/exchange-counts.ts'
import type { ConfirmTracker } from './confirm-tracker.ts'

type ConfirmTotals = Pick<ConfirmTracker, 'publishedCount' | 'confirmedCount' | 'announcedUpTo'>

/** A channel's counters since it was opened. */
export interface PublishTotals {
  readonly published: number
  readonly returned: number
  readonly dropped: number
  readonly confirms: ConfirmTotals | undefined
}

/** Consecutive publishes to one exchange, up to a sequence number. */
interface Run {
  readonly exchange: ExchangeName
  lastSeqNo: number
  /** The publishes that have been counted neither as confirmed nor as nacked. */
  open: number
}

export class ExchangeTally {
  #published = 0
  #returned = 0
  #dropped = 0
  #sequenced = 0
  #confirmed = 0
  /**
   * The runs from the oldest unannounced publish on. Acks are assumed to arrive in that order. A nack is counted for the
   * run that contains its sequence number.
   */
  readonly #runs: Run[] = []
  /** No earlier run has open publishes. */
  #firstOpen = 0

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
    this.#dropRuns(confirms.announcedUpTo)
  }

  /** The publish must have been reported. O(log runs). */
  nacked(counts: ExchangeCounts, vhost: VhostName, seqNo: number): void {
    const runs = this.#runs
    let [low, high] = [0, runs.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((runs[middle] as Run).lastSeqNo < seqNo)
        low = middle + 1 // Within bounds.
      else high = middle
    }
    const run = runs[low]
    if (run === undefined) return

    const count = counts.of(vhost, run.exchange)
    if (count !== undefined) count.nacked += 1
    if (run.open > 0) {
      run.open -= 1
      return
    }
    // The ack of a later publish has overtaken this nack, and was counted for this run.
    if (count !== undefined) count.confirmed -= 1
    this.#confirmed -= 1
    this.#confirm(counts, vhost, this.#confirmed + 1)
  }

  #addRun(exchange: ExchangeName, lastSeqNo: number): void {
    const added = lastSeqNo - this.#sequenced
    if (added === 0) return
    this.#sequenced = lastSeqNo

    const last = this.#runs.at(-1)
    if (last?.exchange === exchange) {
      last.lastSeqNo = lastSeqNo
      last.open += added
      this.#firstOpen = Math.min(this.#firstOpen, this.#runs.length - 1)
    } else this.#runs.push({ exchange, lastSeqNo, open: added })
  }

  #confirm(counts: ExchangeCounts, vhost: VhostName, confirmedCount: number): void {
    while (this.#confirmed < confirmedCount && this.#firstOpen < this.#runs.length) {
      const run = this.#runs[this.#firstOpen] as Run // Within bounds.
      const confirmed = Math.min(run.open, confirmedCount - this.#confirmed)
      const count = counts.of(vhost, run.exchange)
      if (count !== undefined) count.confirmed += confirmed
      this.#confirmed += confirmed
      run.open -= confirmed
      if (run.open === 0) this.#firstOpen += 1
    }
  }

  #dropRuns(announcedUpTo: number): void {
    let finished = 0
    while (finished < this.#runs.length && (this.#runs[finished] as Run).lastSeqNo <= announcedUpTo) finished += 1
    if (finished === 0) return
    this.#runs.splice(0, finished)
    this.#firstOpen = Math.max(0, this.#firstOpen - finished)
  }
}
