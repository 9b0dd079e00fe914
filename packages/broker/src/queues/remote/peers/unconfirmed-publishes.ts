/**
 * The unconfirmed publishes of one `ResendBuffer`: a ring of records and trackers, by sequence. Sequences have no gaps
 * and settle in any order; the head of the ring advances past settled ones. Records are stored in slabs, which return
 * to the pool when all their records have settled. The rings that get the same publish can refer to one record.
 */
import { contentStartOf, MessageRef, type RefusedMessage } from '@warren/kernel'
import type { BufferPool } from '@warren/storage'
import { type ConfirmParts, deferPart } from '../../../confirm-parts.ts'

/** One broadcast may give each of thousands of buffers a single record. */
const SLAB_BYTES_MIN = 256
const SLAB_BYTES_MAX = 262_144
/** A larger record has a slab of its own, which a lane may pin. A shared slab is overwritten once it is empty. */
const SHARED_RECORD_BYTES_MAX = SLAB_BYTES_MAX / 4
/** The most memory of the slabs that empty buffers have left for the next buffer. */
const SPARE_BYTES_MAX = 8_388_608
const SLOTS_INITIAL = 1
const IDLE_SLOTS_MAX = 1024
/** The memory that a message takes in addition to its record. */
export const SLOT_BYTES = 72

/** The numbers of a slot. They share one typed array, because each array costs 200 bytes. */
const SEQ_NO = 0
const START = 1
const LENGTH = 2
const FLAGS = 3
const FIRST_EPOCH = 4
const ORIGIN = 5
const ADDED_AT_MS = 6
const FIELDS = 7

/** The memory of one large record, or of several small ones. */
export class ResendSlab {
  readonly buffer: Buffer
  used = 0
  /** The number of unsettled messages in the slab. */
  live = 0
  /** The size of the record if several rings share it, and otherwise 0. */
  sharedBytes = 0

  constructor(buffer: Buffer) {
    this.buffer = buffer
  }
}

/** One publish to several rings. The first ring writes the record, and the others refer to it. */
export interface SharedRecord {
  slab: ResendSlab | undefined
}

/** The placeholder slab of messages that are still being read from disk. */
const PAGED_OUT = new ResendSlab(Buffer.alloc(0))

export class UnconfirmedPublishes {
  // The length stays a power of two, so that a mask replaces the modulo.
  #slabs: (ResendSlab | undefined)[] = new Array<ResendSlab | undefined>(SLOTS_INITIAL).fill(undefined)
  #trackers: (ConfirmParts | undefined)[] = new Array<ConfirmParts | undefined>(SLOTS_INITIAL).fill(undefined)
  #numbers = new Float64Array(SLOTS_INITIAL * FIELDS)
  readonly #pool: SlabPool
  /** The slab that is being filled. */
  #slab: ResendSlab | undefined = undefined
  #oldest = 1
  #next = 1
  /** The publish that `find` found. */
  readonly found = new MessageRef()
  foundFlags = 0
  foundOrigin = 0
  /** The publish that `take` removed. */
  takenTracker: ConfirmParts | undefined = undefined
  takenSeqNo = 0
  takenBytes = 0

  constructor(pool: SlabPool) {
    this.#pool = pool
  }

  /** The oldest unsettled sequence, or `next` if there is none. */
  get oldest(): number {
    return this.#oldest
  }
  /** The next sequence to be assigned. */
  get next(): number {
    return this.#next
  }
  get isEmpty(): boolean {
    return this.#oldest === this.#next
  }

  /** Hot. Stores a publish under the sequence `next`, and returns the bytes that it counts for. */
  add(message: MessageRef, flags: number, tracker: ConfirmParts | undefined, seqNo: number, nowMs: number): number {
    const slot = this.#addSlot(flags, tracker, seqNo, nowMs)
    return this.#write(slot, message) + SLOT_BYTES
  }

  /** As `add`. The record's bytes count for the first ring that adds it, and for the last one that settles it. */
  addShared(
    shared: SharedRecord,
    message: MessageRef,
    flags: number,
    tracker: ConfirmParts | undefined,
    seqNo: number,
    nowMs: number,
  ): number {
    // A local leader can settle the publish at once, which releases the record before the next ring gets it.
    const written = shared.slab !== undefined && shared.slab.live > 0 ? shared.slab : undefined
    const slab = written ?? this.#pool.share(message)
    shared.slab = slab

    this.#place(this.#addSlot(flags, tracker, seqNo, nowMs), slab, 0, slab.sharedBytes)
    return (written === undefined ? slab.sharedBytes : 0) + SLOT_BYTES
  }

  /** As `add`, for a message of about `bytes` whose content `fill` supplies later. */
  addPagedOut(bytes: number, flags: number, tracker: ConfirmParts | undefined, seqNo: number, nowMs: number): number {
    const slot = this.#addSlot(flags, tracker, seqNo, nowMs)
    this.#slabs[slot] = PAGED_OUT
    this.#numbers[slot * FIELDS + LENGTH] = bytes
    PAGED_OUT.live += 1
    return bytes + SLOT_BYTES
  }

  /** Whether the content is still being read. No later publish may be sent until then. */
  isPagedOut(sequence: number): boolean {
    return this.#slabs[sequence & (this.#slabs.length - 1)] === PAGED_OUT
  }

  /** Supplies the content, and returns the difference from the estimated size. Returns 0 if the publish has settled. */
  fill(sequence: number, message: MessageRef): number {
    if (sequence < this.#oldest || !this.isPagedOut(sequence)) return 0
    const slot = sequence & (this.#slabs.length - 1)
    PAGED_OUT.live -= 1
    return -this.#integer(slot, LENGTH) + this.#write(slot, message)
  }

  #write(slot: number, message: MessageRef): number {
    const bytes = message.recordBytes
    const slab = bytes > SHARED_RECORD_BYTES_MAX ? this.#pool.adopt(message) : this.#slabFor(bytes)
    const at = slab.used
    message.write(slab.buffer, at)
    slab.used = at + bytes
    this.#place(slot, slab, at, bytes)
    return bytes
  }

  #place(slot: number, slab: ResendSlab, start: number, bytes: number): void {
    slab.live += 1
    this.#slabs[slot] = slab
    this.#numbers[slot * FIELDS + START] = start
    this.#numbers[slot * FIELDS + LENGTH] = bytes
  }

  #addSlot(flags: number, tracker: ConfirmParts | undefined, seqNo: number, nowMs: number): number {
    if (this.#next - this.#oldest === this.#slabs.length) this.#resize(this.#slabs.length * 2)
    const slot = this.#next & (this.#slabs.length - 1)
    this.#trackers[slot] = tracker
    this.#numbers[slot * FIELDS + SEQ_NO] = seqNo
    this.#numbers[slot * FIELDS + FLAGS] = flags
    this.#numbers[slot * FIELDS + FIRST_EPOCH] = 0
    this.#numbers[slot * FIELDS + ORIGIN] = 0
    this.#numbers[slot * FIELDS + ADDED_AT_MS] = nowMs
    this.#next += 1
    return slot
  }

  /** Records that the last added message had the index `origin` while this node led the queue in `epoch`. */
  setOrigin(origin: number, epoch: number): void {
    const slot = (this.#next - 1) & (this.#slabs.length - 1)
    this.#numbers[slot * FIELDS + ORIGIN] = origin
    this.#numbers[slot * FIELDS + FIRST_EPOCH] = epoch
  }

  /** Loads the publish into the `found` fields. Returns false if it has settled. */
  find(sequence: number, nowMs: number): boolean {
    const slot = sequence & (this.#slabs.length - 1)
    const slab = this.#slabs[slot]
    if (slab === undefined || sequence < this.#oldest || sequence >= this.#next) return false
    const start = this.#integer(slot, START)
    this.found.read(slab.buffer, start, start + this.#integer(slot, LENGTH))
    this.found.waited(nowMs - (this.#numbers[slot * FIELDS + ADDED_AT_MS] as number))
    this.foundFlags = this.#integer(slot, FLAGS)
    this.foundOrigin = this.#numbers[slot * FIELDS + ORIGIN] as number
    return true
  }

  /** The content of an unsettled publish that is in memory. After `take`, it is valid until any ring adds a publish. */
  contentOf(sequence: number): RefusedMessage | undefined {
    const slot = sequence & (this.#slabs.length - 1)
    const slab = this.#slabs[slot]
    if (slab === undefined || slab === PAGED_OUT || sequence < this.#oldest || sequence >= this.#next) return undefined
    return { source: slab.buffer, contentStart: contentStartOf(slab.buffer, this.#integer(slot, START)) }
  }

  /** The epoch of the first send of an unsettled publish, or 0. */
  firstEpochOf(sequence: number): number {
    return this.#integer(sequence & (this.#slabs.length - 1), FIRST_EPOCH)
  }

  /** Records a send to the leader of `epoch`. Returns the epoch of the first send. */
  sent(sequence: number, epoch: number): number {
    const slot = sequence & (this.#slabs.length - 1)
    const first = this.#integer(slot, FIRST_EPOCH)
    if (first > 0) return first
    this.#numbers[slot * FIELDS + FIRST_EPOCH] = epoch
    return epoch
  }

  /**
   * Removes a settled publish, and leaves its tracker in the `taken` fields. Returns false if it had settled before.
   */
  take(sequence: number): boolean {
    if (sequence < this.#oldest || sequence >= this.#next) return false
    const mask = this.#slabs.length - 1
    const slot = sequence & mask
    const slab = this.#slabs[slot]
    if (slab === undefined) return false
    this.takenTracker = this.#trackers[slot]
    this.takenSeqNo = this.#numbers[slot * FIELDS + SEQ_NO] as number // Within bounds by the mask.
    const staysForOthers = slab.sharedBytes > 0 && slab.live > 1
    this.takenBytes = (staysForOthers ? 0 : this.#integer(slot, LENGTH)) + SLOT_BYTES
    this.#slabs[slot] = undefined
    slab.live -= 1
    if (slab.live === 0 && slab !== PAGED_OUT) this.#release(slab)
    this.#trackers[slot] = undefined
    while (this.#oldest < this.#next && this.#slabs[this.#oldest & mask] === undefined) this.#oldest += 1
    if (this.isEmpty) this.#shrink()
    return true
  }

  /** Applies `deferPart` to the tracker of an unsettled publish, which stays in the ring. */
  deferTracker(sequence: number): void {
    const deferred = deferPart(this.takeTracker(sequence), this.takenSeqNo)
    this.#trackers[sequence & (this.#slabs.length - 1)] = deferred
  }

  hasTracker(sequence: number): boolean {
    return this.#trackers[sequence & (this.#slabs.length - 1)] !== undefined
  }

  /** Removes only the tracker of an unsettled publish, and leaves its number in `takenSeqNo`. */
  takeTracker(sequence: number): ConfirmParts | undefined {
    const slot = sequence & (this.#slabs.length - 1)
    const tracker = this.#trackers[slot]
    this.#trackers[slot] = undefined
    this.takenSeqNo = this.#numbers[slot * FIELDS + SEQ_NO] as number // Within bounds by the mask.
    return tracker
  }

  /** The flags of an unsettled publish, or 0. */
  flagsOf(sequence: number): number {
    const slot = sequence & (this.#slabs.length - 1)
    return this.#slabs[slot] === undefined ? 0 : this.#integer(slot, FLAGS)
  }

  /** Returns the slots of a past burst, if the ring is empty. */
  trim(): void {
    if (this.isEmpty) this.#resize(SLOTS_INITIAL)
  }

  /** The conversion keeps V8 from treating offsets and flags as doubles in the code that they are passed to. */
  #integer(slot: number, field: number): number {
    return (this.#numbers[slot * FIELDS + field] as number) >>> 0 // Within bounds by the mask.
  }

  /** An empty ring keeps no slab and few slots, because a node may have one for each of a million queues. */
  #shrink(): void {
    if (this.#slab !== undefined) this.#pool.keepSpare(this.#slab)
    this.#slab = undefined
    this.found.dropSource()
    if (this.#slabs.length > IDLE_SLOTS_MAX) this.#resize(SLOTS_INITIAL)
  }

  #slabFor(bytes: number): ResendSlab {
    const current = this.#slab
    if (current !== undefined && current.used + bytes <= current.buffer.length) return current
    const slab = this.#pool.take(bytes, current)
    if (current?.live === 0) this.#pool.give(current)
    this.#slab = slab
    return slab
  }

  #release(slab: ResendSlab): void {
    if (slab === this.#slab) slab.used = 0
    else this.#pool.give(slab)
  }

  #resize(length: number): void {
    if (length > SLOTS_INITIAL) this.#pool.grownRings.add(this)
    else this.#pool.grownRings.delete(this)

    const [slabs, trackers, numbers] = [this.#slabs, this.#trackers, this.#numbers]
    this.#slabs = new Array<ResendSlab | undefined>(length).fill(undefined)
    this.#trackers = new Array<ConfirmParts | undefined>(length).fill(undefined)
    this.#numbers = new Float64Array(length * FIELDS)
    for (let sequence = this.#oldest; sequence < this.#next; sequence += 1) {
      const [from, to] = [sequence & (slabs.length - 1), sequence & (length - 1)]
      this.#slabs[to] = slabs[from]
      this.#trackers[to] = trackers[from]
      // Within bounds by the mask.
      for (let i = 0; i < FIELDS; i += 1) this.#numbers[to * FIELDS + i] = numbers[from * FIELDS + i] as number
    }
  }
}

export class SlabPool {
  /** The rings that have more than their initial slots. */
  readonly grownRings = new Set<UnconfirmedPublishes>()
  readonly #buffers: BufferPool
  /** The latest is reused first, so a busy queue usually gets its own slab back. */
  readonly #spares: ResendSlab[] = []
  #spareBytes = 0

  constructor(buffers: BufferPool) {
    this.#buffers = buffers
  }

  /**
   * Returns a shared slab for at least `bytes`. Each slab is twice as large as the full one before it (`last`), up to the
   * limit.
   */
  take(bytes: number, last: ResendSlab | undefined): ResendSlab {
    const spare = last === undefined ? this.#takeSpare(bytes) : undefined
    if (spare !== undefined) return spare

    const length = last === undefined ? SLAB_BYTES_MIN : Math.min(SLAB_BYTES_MAX, last.buffer.length * 2)
    if (length < SLAB_BYTES_MAX) return new ResendSlab(Buffer.allocUnsafeSlow(Math.max(length, bytes * 4)))
    return new ResendSlab(this.#buffers.take(SLAB_BYTES_MAX))
  }

  /** Returns a slab for the record of this message alone. */
  adopt({ source, contentEnd, recordBytes }: MessageRef): ResendSlab {
    return new ResendSlab(this.#buffers.adopt(source, contentEnd, recordBytes))
  }

  /** Returns a slab with the record of this message alone, for several rings. */
  share(message: MessageRef): ResendSlab {
    const bytes = message.recordBytes
    const slab = bytes > SHARED_RECORD_BYTES_MAX ? this.adopt(message) : new ResendSlab(Buffer.allocUnsafeSlow(bytes))
    message.write(slab.buffer, 0)
    slab.sharedBytes = bytes
    return slab
  }

  /** Takes back a slab that has no unsettled message. */
  give(slab: ResendSlab): void {
    this.#buffers.unpin(slab.buffer)
  }

  /** Hot. As `give`, for the last shared slab of a buffer that has become empty. */
  keepSpare(slab: ResendSlab): void {
    if (this.#spareBytes + slab.buffer.length > SPARE_BYTES_MAX) {
      this.give(slab)
      return
    }
    this.#spares.push(slab)
    this.#spareBytes += slab.buffer.length
  }

  /** Called periodically, and not whenever a ring becomes empty, because a busy queue would allocate it each time. */
  trimRings(): void {
    for (const ring of this.grownRings) ring.trim()
  }

  /** A spare that is too small is dropped, so that the spares follow the size of the messages. */
  #takeSpare(bytes: number): ResendSlab | undefined {
    const spare = this.#spares.pop()
    if (spare === undefined) return undefined
    this.#spareBytes -= spare.buffer.length
    return bytes <= spare.buffer.length ? spare : undefined
  }
}
