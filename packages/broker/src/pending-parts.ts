/**
 * Publishes that wait for a log sync or for mirrors: (sequence, tracker, tracker's number), in sequence order.
 *
 * The oldest part has fields of its own. Most queues have only one, and a ring would cost each of them cache misses.
 */
import { asSmallInteger, NumberRing, present } from '@warren/kernel'
import type { ConfirmParts, PartFailure } from './confirm-parts.ts'

const SLOTS_INITIAL = 4

/** A ring of the parts behind the oldest. */
class LaterParts {
  readonly sequences = new NumberRing()
  readonly seqNos = new NumberRing()
  // The length stays a power of two, so that a mask replaces the modulo.
  #trackers: (ConfirmParts | undefined)[] = []
  #head = 0

  push(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    const size = this.sequences.size
    if (size === this.#trackers.length) this.#grow()
    this.#trackers[(this.#head + size) & (this.#trackers.length - 1)] = tracker
    this.sequences.push(sequence)
    this.seqNos.push(seqNo)
  }

  trackerAt(offset: number): ConfirmParts | undefined {
    return this.#trackers[(this.#head + offset) & (this.#trackers.length - 1)]
  }

  /** The caller shifts `sequences` and `seqNos` too. */
  shiftTracker(): ConfirmParts {
    const slot = this.#head
    const tracker = present(this.#trackers[slot], 'each pending part has a tracker')
    this.#trackers[slot] = undefined
    this.#head = (slot + 1) & (this.#trackers.length - 1)
    return tracker
  }

  #grow(): void {
    const old = this.#trackers
    const grown = new Array<ConfirmParts | undefined>(Math.max(SLOTS_INITIAL, old.length * 2)).fill(undefined)
    for (let i = 0; i < old.length; i += 1) grown[i] = old[(this.#head + i) & (old.length - 1)]
    this.#trackers = grown
    this.#head = 0
  }
}

export class PendingParts {
  #size = 0
  #oldestSequence = 0
  /** Undefined while no part waits. */
  #oldestTracker: ConfirmParts | undefined = undefined
  #oldestSeqNo = 0
  #later: LaterParts | undefined = undefined

  get size(): number {
    return this.#size
  }

  /** `sequence` must not be below that of the previous call. */
  add(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    if (this.#size === 0) {
      this.#oldestSequence = sequence
      this.#oldestTracker = tracker
      this.#oldestSeqNo = seqNo
    } else {
      this.#later ??= new LaterParts()
      this.#later.push(sequence, tracker, seqNo)
    }
    this.#size += 1
  }

  /** As `add`, but the part replaces the last one if that has the same sequence and tracker. */
  addCumulative(sequence: number, tracker: ConfirmParts, seqNo: number): void {
    const later = this.#size > 1 ? this.#later : undefined
    const last = this.#size - 2
    const lastTracker = later === undefined ? this.#oldestTracker : later.trackerAt(last)
    const lastSequence = later === undefined ? this.#oldestSequence : later.sequences.at(last)
    const replacesLast = lastTracker === tracker && lastSequence === sequence

    if (!replacesLast) this.add(sequence, tracker, seqNo)
    else if (later === undefined) this.#oldestSeqNo = seqNo
    else later.seqNos.set(last, seqNo)
  }

  /** Confirms the parts up to the sequence `upTo`. */
  settle(upTo: number): void {
    while (this.#oldestTracker !== undefined && this.#oldestSequence <= upTo) {
      const tracker = this.#oldestTracker
      const seqNo = this.#oldestSeqNo
      this.#dropOldest()
      tracker.partDone(seqNo)
    }
  }

  /** Fails all parts, because their outcome will never be known. */
  failAll(failure: PartFailure): void {
    this.takeAll((_sequence, tracker, seqNo) => tracker.partFailed(seqNo, failure))
  }

  /** Hands all parts to the caller, which must answer them. */
  takeAll(take: (sequence: number, tracker: ConfirmParts, seqNo: number) => void): void {
    while (this.#oldestTracker !== undefined) {
      const sequence = this.#oldestSequence
      const tracker = this.#oldestTracker
      const seqNo = this.#oldestSeqNo
      this.#dropOldest()
      take(sequence, tracker, seqNo)
    }
  }

  #dropOldest(): void {
    this.#size -= 1
    if (this.#size === 0) {
      this.#oldestTracker = undefined
      return
    }

    const later = present(this.#later, 'every part behind the oldest is stored')
    this.#oldestSequence = later.sequences.shift()
    this.#oldestTracker = later.shiftTracker()
    this.#oldestSeqNo = asSmallInteger(later.seqNos.shift())
  }
}

/** The index up to which a set of replicas has everything, and the trackers that wait for a higher one. */
export class SafeIndex {
  readonly #pending = new PendingParts()
  #value = 0

  get value(): number {
    return this.#value
  }

  get hasWaiting(): boolean {
    return this.#pending.size > 0
  }

  /** Reports to `tracker` once everything up to `index` is safe. */
  await(index: number, tracker: ConfirmParts, seqNo: number): void {
    if (index <= this.#value) tracker.partDone(seqNo)
    else this.#pending.add(index, tracker, seqNo)
  }

  advance(index: number): void {
    this.#value = index
    this.#pending.settle(index)
  }

  /** Hands the waiting trackers to the caller, which must answer them. */
  takeWaiting(take: (index: number, tracker: ConfirmParts, seqNo: number) => void): void {
    this.#pending.takeAll(take)
  }

  /** Answers all waiting trackers: as done without a `failure`. */
  close(failure: PartFailure | undefined): void {
    if (failure === undefined) this.#pending.settle(Number.POSITIVE_INFINITY)
    else this.#pending.failAll(failure)
  }
}
