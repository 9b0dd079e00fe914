/**
 * Appends a client's entries to one stream, in batches. Batches are confirmed once they are committed, in order.
 *
 * After a batch has failed, the publisher ends. A later batch must not be stored in its place, because deduplication would
 * then drop the failed entries when the client sends them again.
 */

import type { ConfirmParts, PartFailure, Stream, StreamPublisherFacts } from '@warren/broker'
import { entryRecords } from '@warren/codec'
import { type Cause, WORK } from '@warren/kernel'
import { isTransitFull } from '@warren/resources'
import type { ChannelTotals } from '../node/broker-counters.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { EntryChecker, type EntryProblem } from './entry-checker.ts'

/** Why the broker has ended a publisher or a subscription. */
export type StreamEnd = 'deleted' | 'unavailable' | 'accessRefused'

export interface StreamPublisherSpec {
  readonly id: number
  /** Empty, or the name under which the entries are deduplicated. */
  readonly name: string
  readonly stream: string
}

/** Positions in `source`, which is read only during a call. */
export interface PublishedEntry {
  readonly source: Buffer
  /** The entry including its header, which the protocol has checked against `end`. */
  readonly start: number
  readonly end: number
  /** The 64-bit publishing id. */
  readonly idAt: number
  /** Both are -1 without a filter value. */
  readonly filterStart: number
  readonly filterEnd: number
}

export interface StreamPublisherSink {
  /** The oldest `entries` are committed. */
  confirmed(entries: number): void
  /** The protocol has to close the publisher. The outcome of its unconfirmed entries is unknown. */
  ended(reason: StreamEnd): void
}

export type StreamPublisher = Pick<OpenPublisher, 'spec' | 'admit' | 'check' | 'append' | 'endBatch' | 'close'>

export class OpenPublisher implements ConfirmParts {
  readonly spec: StreamPublisherSpec
  readonly stream: Stream
  readonly sink: StreamPublisherSink
  readonly #scope: ChannelScope
  readonly #totals: ChannelTotals
  readonly #entries: EntryChecker
  readonly #released: () => void
  /** Counts of entries. A batch is identified by the count at its end. */
  #published = 0
  #confirmed = 0
  #batchStart = 0
  #batchBytes = 0
  /** An entry of the current batch has passed `check`. */
  #hasChecked = false
  /** The next entry has waited for the rate limits, which have counted it. */
  #isMetered = false
  #isRefreshed = false
  /** The stream has refused an entry. The failure of its batch ends the publisher before any later batch is answered. */
  #isRefused = false
  #isClosed = false

  constructor(
    { scope, totals }: { readonly scope: ChannelScope; readonly totals: ChannelTotals },
    stream: Stream,
    spec: StreamPublisherSpec,
    sink: StreamPublisherSink,
    released: () => void,
  ) {
    this.#scope = scope
    this.#totals = totals
    this.#entries = new EntryChecker(scope)
    this.#released = released
    this.stream = stream
    this.spec = spec
    this.sink = sink
  }

  /**
   * Call it before each batch. If it returns false, the publisher has ended, the input is held or the channel is busy,
   * and the protocol tries again afterwards. `followsBatch`: this publisher's previous batch was appended in the same call
   * stack, and no other request came in between, so the permission cannot have changed.
   */
  admit(followsBatch: boolean): boolean {
    const scope = this.#scope
    const { host, broker } = scope
    this.#hasChecked = false
    if (host.holdsPublishes()) return false
    if (!scope.mayRun()) {
      scope.awaitTurn(() => {})
      return false
    }
    const gate = this.stream.shutGate
    if (gate !== undefined && isTransitFull(host.account)) {
      host.waitAtGate(gate)
      scope.awaitTurn(() => {}, 0, gate)
      return false
    }
    if (followsBatch || host.grants.has({ access: 'write', kind: 'queue', name: this.spec.stream })) {
      this.#isRefreshed = false
      if (this.stream.takesPublishes && !broker.dispatcher.refusesConfirms) return true
      this.end('unavailable', this.stream.refusalCause)
    } else if (this.#isRefreshed && host.principal.permissions?.isUnsettled !== true)
      this.end('accessRefused', 'accessRefused')
    else {
      this.#isRefreshed = true
      scope.refresh(() => {})
    }
    return false
  }

  /**
   * Hot path. Call it for all entries of a batch before appending the first. If a rate limit leaves the batch empty, the
   * channel is busy until the entry may be checked again.
   */
  check({ source, start, end }: PublishedEntry): EntryProblem | undefined {
    const problem = this.#entries.check(source, start, end)
    if (problem !== undefined || !this.#scope.broker.meters.isOn) return problem
    return this.#passesRateLimits(entryRecords(source, start), end - start) ? undefined : 'batchFull'
  }

  #passesRateLimits(messages: number, bytes: number): boolean {
    const scope = this.#scope
    const isFirst = !this.#hasChecked
    const wasMetered = this.#isMetered
    this.#hasChecked = true
    this.#isMetered = false
    if (wasMetered || scope.host.throttle.tryPass(messages, bytes)) return true
    if (!isFirst) return false // The entries before this one are appended without waiting.

    this.#entries.endBatch()
    scope.begin()
    scope.host.throttle.wait(messages, bytes, () => {
      this.#isMetered = true
      scope.finish(() => {})
    })
    return false
  }

  /** Hot path. */
  append({ source, start, end, idAt, filterStart, filterEnd }: PublishedEntry): void {
    this.#isRefused ||= !this.stream.append(this.spec.name, source, start, end, idAt, filterStart, filterEnd)
    this.#published += 1
    this.#batchBytes += end - start
  }

  endBatch(): void {
    const entries = this.#published - this.#batchStart
    if (entries === 0) return
    this.#batchStart = this.#published
    this.#totals.published += entries
    this.#scope.scheduler.charge(entries * WORK.target)
    this.#scope.usedLanes.add(this.stream)
    this.stream.confirm(this, this.#published, true)
    const gate = this.stream.shutGate
    if (gate !== undefined) {
      // An accepted message is never dropped for a budget.
      this.#scope.broker.dispatcher.transit.charge(gate, this.stream.record.vhost, this.#batchBytes)
      this.#scope.host.waitAtGate(gate)
    }
    this.#batchBytes = 0
    this.#entries.endBatch()
  }

  /** `refused`: the unconfirmed entries that the protocol answers with an error. */
  close(refused = 0): void {
    this.#totals.nacked += refused
    this.#isClosed = true
    this.#released()
  }

  expect(): void {}

  partDone(batchEnd: number): void {
    if (this.#isClosed) return
    const entries = batchEnd - this.#confirmed
    this.#confirmed = batchEnd
    this.#totals.confirmed += entries
    this.sink.confirmed(entries)
  }

  partFailed(_batchEnd: number, { cause }: PartFailure): void {
    if (!this.#isClosed) this.end(this.stream.isDeleted ? 'deleted' : 'unavailable', cause)
  }

  end(reason: StreamEnd, cause: Cause): void {
    this.#scope.host.record(cause, 'closeChannel', undefined, this.stream.record)
    this.sink.ended(reason)
  }

  facts(): StreamPublisherFacts {
    const { id, name, stream } = this.spec
    return { id, reference: name, stream, published: this.#published, confirmed: this.#confirmed }
  }
}
