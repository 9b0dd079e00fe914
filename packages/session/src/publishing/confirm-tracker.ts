/**
 * Tracks the publisher confirms of one channel. A publish has one part for each of its queues.
 *
 * CONFIRM-1 A publish is acked only when all its parts are done, and nacked when all have settled and at least one
 * failed.
 * CONFIRM-2 Each publish is announced (acked or nacked) exactly once.
 * CONFIRM-3 `ack(n, multiple)` is sent only when every publish up to `n` has settled, and after the nacks among them.
 *
 * Once per turn, the publishes that settled in order become one `ack(multiple)`. A publish that settled before an older
 * one is acked individually, so that one slow queue does not delay the confirms of the others. The state is in memory
 * only: after a crash, the client republishes its unconfirmed messages.
 */

import type { ConfirmParts, PartFailure, Turn, TurnMember } from '@warren/broker'
import { assert, type RefusedMessage } from '@warren/kernel'
import { FlowGate } from '@warren/resources'
import type { ChannelHost } from '../requests/channel-scope.ts'

const SLOTS_INITIAL = 16
/** The connection is not read while this many publishes follow the oldest unsettled one. Each takes five bytes. */
const SPAN_MAX = 500_000
const FAILED = 1
const ANNOUNCED = 2
const MAY_WAIT = 4

/** The detail of a drop whose publisher knows that the message was not confirmed. */
export const UNSENT_NACK = 'the channel was closed before the nack'

/** The protocol's side of publisher confirms. It is called at the end of a turn, and when the channel closes. */
export interface ConfirmSink {
  /** Every queue of the message is responsible for it. `isMultiple` includes all earlier unannounced publishes. */
  confirmed(seqNo: number, isMultiple: boolean): void
  /**
   * A queue refused the message or was unreachable. Other queues may have it. `limit` names the storage or memory
   * limit that has caused the refusal, if any.
   */
  rejected(seqNo: number, limit?: string): void
  /** If defined, a publish that waits for a node counts as confirmed, and this receives its real outcome. */
  readonly deferred?: ConfirmParts['deferred']
}

export class ConfirmTracker implements ConfirmParts, TurnMember {
  isFlushScheduled = false
  /** The latest publish whose outcome the client ignores. Set it before `expect`. */
  ignoredSeqNo = 0
  readonly #turn: Turn
  readonly #sink: ConfirmSink
  readonly #publisher: Pick<ChannelHost, 'waitAtGate' | 'record'>
  readonly #nacked: ((seqNo: number) => void) | undefined
  #gate: FlowGate | undefined = undefined
  /** Parts outstanding, by `seqNo` modulo the length (a power of two). */
  #parts = new Int32Array(SLOTS_INITIAL)
  #flags = new Uint8Array(SLOTS_INITIAL)
  /** The oldest publish that has not settled. */
  #oldest = 1
  #next = 1
  /** The publishes that settled in order and await their ack: their count, and the last sequence number. */
  #inOrderCount = 0
  #inOrderLast = 0
  /** The publishes that succeeded before an older one settled. */
  readonly #early: number[] = []
  readonly #failed: number[] = []
  #earlyAnnounced = 0
  #confirmedCount = 0
  #nackedCount = 0
  #announcedUpTo = 0
  /** The limit that the publishes from `first` to `last` have exceeded, if they fail. */
  #exceeded: { readonly limit: string; first: number; last: number } | undefined = undefined
  /** The failures by sequence number, until each nack is sent. A limit that one names overrides `#exceeded`. */
  #failures: Map<number, PartFailure> | undefined = undefined
  #isClosed = false

  /** `nacked` is for statistics, and is called before each `sink.rejected`. */
  constructor(
    turn: Turn,
    sink: ConfirmSink,
    publisher: Pick<ChannelHost, 'waitAtGate' | 'record'>,
    nacked?: (seqNo: number) => void,
  ) {
    this.#nacked = nacked
    this.#publisher = publisher
    this.#turn = turn
    this.#sink = sink
  }

  get deferred(): ConfirmParts['deferred'] {
    return this.#sink.deferred
  }

  /** Publishes that have not been announced. */
  get unconfirmedCount(): number {
    return this.#next - this.#oldest - this.#earlyAnnounced + this.#inOrderCount
  }

  get publishedCount(): number {
    return this.#next - 1
  }

  /** Publishes that have been acked. */
  get confirmedCount(): number {
    return this.#confirmedCount
  }

  get nackedCount(): number {
    return this.#nackedCount
  }

  /** Every publish up to this sequence number has been announced. */
  get announcedUpTo(): number {
    return this.#announcedUpTo
  }

  expect(seqNo: number, parts: number): void {
    assert(seqNo === this.#next, 'publishes are numbered without gaps')
    if (this.#next - this.#oldest === this.#parts.length) this.#grow()
    this.#next += 1
    const slot = seqNo & (this.#parts.length - 1)
    this.#parts[slot] = parts
    this.#flags[slot] = seqNo === this.ignoredSeqNo ? MAY_WAIT : 0
    if (parts === 0) this.#settled(seqNo)
    if (this.#next - this.#oldest < SPAN_MAX || this.#gate !== undefined) return
    this.#gate = new FlowGate()
    this.#gate.shut()
    this.#publisher.waitAtGate(this.#gate)
  }

  mayWait(seqNo: number): boolean {
    return this.#has(seqNo, MAY_WAIT)
  }

  /** Records the limit to report if this publish fails. */
  explain(seqNo: number, limit: string | undefined): void {
    if (limit === undefined) return
    const exceeded = this.#exceeded
    if (exceeded?.limit !== limit || exceeded.last <= this.#announcedUpTo) {
      this.#exceeded = { limit, first: seqNo, last: seqNo }
      return
    }

    exceeded.first = Math.min(exceeded.first, seqNo)
    exceeded.last = Math.max(exceeded.last, seqNo)
  }

  partDone(seqNo: number): void {
    if (this.#isClosed) return
    const slot = seqNo & (this.#parts.length - 1)
    const parts = (this.#parts[slot] as number) - 1 // Within bounds by the mask.
    assert(parts >= 0 && seqNo >= this.#oldest && seqNo < this.#next, 'a part settles once')
    this.#parts[slot] = parts
    if (parts === 0) this.#settled(seqNo)
  }

  partFailed(seqNo: number, failure: PartFailure, message?: RefusedMessage): void {
    const { cause, limit, queue } = failure
    if (this.#isClosed) {
      // The client can no longer be told.
      this.#publisher.record(cause, 'drop', limit ?? (this.mayWait(seqNo) ? undefined : UNSENT_NACK), queue, message)
      return
    }

    // A publish that many queues refuse for the same cause is one nack.
    this.#failures ??= new Map()
    const earlier = this.#failures.get(seqNo)
    if (earlier?.cause !== cause) this.#publisher.record(cause, 'nack', limit, queue, message)
    this.#failures.set(
      seqNo,
      limit === undefined && earlier?.limit !== undefined ? { cause, limit: earlier.limit } : failure,
    )

    const slot = seqNo & (this.#parts.length - 1)
    this.#flags[slot] = FAILED | (this.mayWait(seqNo) ? MAY_WAIT : 0)
    this.partDone(seqNo)
  }

  flush(): void {
    if (this.#isClosed) return
    const failed = this.#failed
    for (let i = 0; i < failed.length; i += 1) this.#reject(failed[i] as number) // i < length.
    if (failed.length > 0) failed.length = 0 // Setting the length calls into V8's runtime.
    if (this.#inOrderCount > 0) {
      this.#confirmedCount += this.#inOrderCount
      this.#sink.confirmed(this.#inOrderLast, this.#inOrderCount > 1)
      this.#inOrderCount = 0
    }
    const early = this.#early
    const mask = this.#parts.length - 1
    for (let i = 0; i < early.length; i += 1) {
      const seqNo = early[i] as number // i < length.
      if (seqNo < this.#oldest) continue // The multiple ack has covered this publish.
      this.#flags[seqNo & mask] = ANNOUNCED
      this.#earlyAnnounced += 1
      this.#confirmedCount += 1
      this.#sink.confirmed(seqNo, false)
    }
    if (early.length > 0) early.length = 0
    this.#announcedUpTo = this.#oldest - 1
    if (this.#next - this.#oldest < SPAN_MAX) this.#openGate()
  }

  /** Announces what has settled and ignores whatever settles later. */
  close(): void {
    this.flush()
    this.#isClosed = true
    this.#openGate()
  }

  #reject(seqNo: number): void {
    this.#nackedCount += 1
    this.#nacked?.(seqNo)

    const named = this.#failures?.get(seqNo)?.limit
    this.#failures?.delete(seqNo)

    const exceeded = this.#exceeded
    const isOverLimit = exceeded !== undefined && seqNo >= exceeded.first && seqNo <= exceeded.last
    this.#sink.rejected(seqNo, named ?? (isOverLimit ? exceeded.limit : undefined))
  }

  #has(seqNo: number, flag: number): boolean {
    return ((this.#flags[seqNo & (this.#parts.length - 1)] as number) & flag) !== 0 // Within bounds by the mask.
  }

  #openGate(): void {
    const gate = this.#gate
    this.#gate = undefined
    gate?.open()
  }

  #settled(seqNo: number): void {
    if (!this.isFlushScheduled) this.#turn.trackerDirty(this)
    const isFailed = this.#has(seqNo, FAILED)
    if (isFailed) this.#failed.push(seqNo)
    if (seqNo === this.#oldest) this.#advance()
    else if (!isFailed) this.#early.push(seqNo)
  }

  #advance(): void {
    const mask = this.#parts.length - 1
    let oldest = this.#oldest
    while (oldest < this.#next && this.#parts[oldest & mask] === 0) {
      if (this.#has(oldest, ANNOUNCED)) {
        this.#earlyAnnounced -= 1
      } else if (!this.#has(oldest, FAILED)) {
        this.#inOrderCount += 1
        this.#inOrderLast = oldest
      }
      oldest += 1
    }
    this.#oldest = oldest
  }

  #grow(): void {
    const oldMask = this.#parts.length - 1
    const parts = new Int32Array(this.#parts.length * 2)
    const flags = new Uint8Array(parts.length)
    for (let seqNo = this.#oldest; seqNo < this.#next; seqNo += 1) {
      parts[seqNo & (parts.length - 1)] = this.#parts[seqNo & oldMask] as number // Within bounds by the mask.
      flags[seqNo & (parts.length - 1)] = this.#flags[seqNo & oldMask] as number
    }
    this.#parts = parts
    this.#flags = flags
  }
}
