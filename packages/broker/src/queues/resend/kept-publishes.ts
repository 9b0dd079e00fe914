/**
 * Publishes that may have to be sent again: records and who waits, by sequence, in a ring. Sequences are dense and settle in any order;
 * the ring's head moves over what has settled. Records lie in slabs, which go back to the pool when all in them has settled.
 */
import { MessageRef } from '@warren/kernel'
import type { ConfirmParts } from '../../confirm-parts.ts'

const SLOTS_INITIAL = 16
const SLOTS_AT_REST_MAX = 1024
/** What a message takes beside its record. */
const SLOT_BYTES = 72

/** Memory for what is kept, used again: fresh memory costs more than the copy into it. */
export class Slab {
  readonly buffer: Buffer
  used = 0
  /** How many messages in it are kept. */
  live = 0

  constructor(bytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(bytes)
  }
}

/** Stands for the memory of those that are yet to come from the disk. */
const TO_COME = new Slab(0)

export class KeptPublishes {
  // The length stays a power of two, so that a mask replaces the modulo.
  #slabs: (Slab | undefined)[] = new Array<Slab | undefined>(SLOTS_INITIAL).fill(undefined)
  #trackers: (ConfirmParts | undefined)[] = new Array<ConfirmParts | undefined>(SLOTS_INITIAL).fill(undefined)
  #seqNos = new Float64Array(SLOTS_INITIAL)
  #starts = new Uint32Array(SLOTS_INITIAL)
  #lengths = new Uint32Array(SLOTS_INITIAL)
  #flags = new Uint8Array(SLOTS_INITIAL)
  #firstEpochs = new Uint32Array(SLOTS_INITIAL)
  #origins = new Float64Array(SLOTS_INITIAL)
  #keptAtMs = new Float64Array(SLOTS_INITIAL)
  readonly #pool: SlabPool
  /** The one that is being filled. */
  #slab: Slab | undefined = undefined
  #oldest = 1
  #next = 1
  /** The publish that `find` found. */
  readonly found = new MessageRef()
  foundFlags = 0
  foundOrigin = 0
  /** Of the publish that `take` took. */
  takenTracker: ConfirmParts | undefined = undefined
  takenSeqNo = 0
  takenBytes = 0

  constructor(pool: SlabPool) {
    this.#pool = pool
  }

  /** The oldest that is kept; `next` when there is none. */
  get oldest(): number {
    return this.#oldest
  }
  /** The next to be given out. */
  get next(): number {
    return this.#next
  }
  get isEmpty(): boolean {
    return this.#oldest === this.#next
  }

  /** Hot. What it counts for, in bytes; its sequence is what `next` was. */
  add(message: MessageRef, flags: number, tracker: ConfirmParts | undefined, seqNo: number, nowMs: number): number {
    const slot = this.#addSlot(flags, tracker, seqNo, nowMs)
    return this.#write(slot, message) + SLOT_BYTES
  }

  /** As `add`, of a message of about so many octets that `fill` brings later. */
  addToCome(bytes: number, flags: number, tracker: ConfirmParts | undefined, seqNo: number, nowMs: number): number {
    const slot = this.#addSlot(flags, tracker, seqNo, nowMs)
    this.#slabs[slot] = TO_COME
    this.#lengths[slot] = bytes
    TO_COME.live += 1
    return bytes + SLOT_BYTES
  }

  /** Whether it is yet to come: until then nothing behind it may be sent. */
  isToCome(sequence: number): boolean {
    return this.#slabs[sequence & (this.#slabs.length - 1)] === TO_COME
  }

  /** By how much more it counts than was said; 0 if it has settled meanwhile. */
  fill(sequence: number, message: MessageRef): number {
    if (sequence < this.#oldest || !this.isToCome(sequence)) return 0
    const slot = sequence & (this.#slabs.length - 1)
    TO_COME.live -= 1
    return -(this.#lengths[slot] as number) + this.#write(slot, message)
  }

  #write(slot: number, message: MessageRef): number {
    const bytes = message.recordBytes
    const slab = this.#slabFor(bytes)
    const at = slab.used
    message.write(slab.buffer, at)
    slab.used = at + bytes
    slab.live += 1
    this.#slabs[slot] = slab
    this.#starts[slot] = at
    this.#lengths[slot] = bytes
    return bytes
  }

  #addSlot(flags: number, tracker: ConfirmParts | undefined, seqNo: number, nowMs: number): number {
    if (this.#next - this.#oldest === this.#slabs.length) this.#resize(this.#slabs.length * 2)
    const slot = this.#next & (this.#slabs.length - 1)
    this.#trackers[slot] = tracker
    this.#seqNos[slot] = seqNo
    this.#flags[slot] = flags
    this.#firstEpochs[slot] = 0
    this.#origins[slot] = 0
    this.#keptAtMs[slot] = nowMs
    this.#next += 1
    return slot
  }

  /** Of the one added last: this node led the queue in `epoch`, and has had it under the index `origin`. */
  hadAs(origin: number, epoch: number): void {
    const slot = (this.#next - 1) & (this.#slabs.length - 1)
    this.#origins[slot] = origin
    this.#firstEpochs[slot] = epoch
  }

  /** Takes it in hand, in the `found` fields; false for one that has settled. */
  find(sequence: number, nowMs: number): boolean {
    const slot = sequence & (this.#slabs.length - 1)
    const slab = this.#slabs[slot]
    if (slab === undefined || sequence < this.#oldest || sequence >= this.#next) return false
    const start = this.#starts[slot] as number // Within bounds by the mask.
    this.found.read(slab.buffer, start, start + (this.#lengths[slot] as number))
    this.found.waited(nowMs - (this.#keptAtMs[slot] as number))
    this.foundFlags = this.#flags[slot] as number
    this.foundOrigin = this.#origins[slot] as number
    return true
  }

  /** It is sent to the leader of `epoch`. The epoch in which it was sent first. */
  sent(sequence: number, epoch: number): number {
    const slot = sequence & (this.#slabs.length - 1)
    const first = this.#firstEpochs[slot] as number // Within bounds by the mask.
    if (first > 0) return first
    this.#firstEpochs[slot] = epoch
    return epoch
  }

  /** It has settled: who waits is in the `taken` fields. False when it had already. */
  take(sequence: number): boolean {
    if (sequence < this.#oldest || sequence >= this.#next) return false
    const mask = this.#slabs.length - 1
    const slot = sequence & mask
    const slab = this.#slabs[slot]
    if (slab === undefined) return false
    this.takenTracker = this.#trackers[slot]
    this.takenSeqNo = this.#seqNos[slot] as number // Within bounds by the mask.
    this.takenBytes = (this.#lengths[slot] as number) + SLOT_BYTES
    this.#slabs[slot] = undefined
    slab.live -= 1
    if (slab.live === 0 && slab !== TO_COME) this.#release(slab)
    this.#trackers[slot] = undefined
    while (this.#oldest < this.#next && this.#slabs[this.#oldest & mask] === undefined) this.#oldest += 1
    if (this.isEmpty) this.#rest()
    return true
  }

  /** Of thousands of queues each was busy once. */
  #rest(): void {
    if (this.#slabs.length <= SLOTS_AT_REST_MAX) return
    if (this.#slab !== undefined) this.#pool.give(this.#slab)
    this.#slab = undefined
    this.#resize(SLOTS_INITIAL)
  }

  #slabFor(bytes: number): Slab {
    const current = this.#slab
    if (current !== undefined && current.used + bytes <= current.buffer.length) return current
    const slab = this.#pool.take(bytes, current)
    if (slab.buffer.length === bytes) return slab // A large one, by itself.
    if (current?.live === 0) this.#pool.give(current)
    this.#slab = slab
    return slab
  }

  #release(slab: Slab): void {
    if (slab === this.#slab) slab.used = 0
    else this.#pool.give(slab)
  }

  #resize(length: number): void {
    const oldMask = this.#slabs.length - 1
    const { slabs, trackers, seqNos, starts, lengths, flags, firstEpochs, origins, keptAtMs } = this.#slots()
    this.#slabs = new Array<Slab | undefined>(length).fill(undefined)
    this.#trackers = new Array<ConfirmParts | undefined>(length).fill(undefined)
    this.#seqNos = new Float64Array(length)
    this.#starts = new Uint32Array(length)
    this.#lengths = new Uint32Array(length)
    this.#flags = new Uint8Array(length)
    this.#firstEpochs = new Uint32Array(length)
    this.#origins = new Float64Array(length)
    this.#keptAtMs = new Float64Array(length)
    for (let sequence = this.#oldest; sequence < this.#next; sequence += 1) {
      const [from, to] = [sequence & oldMask, sequence & (length - 1)]
      this.#slabs[to] = slabs[from]
      this.#trackers[to] = trackers[from]
      this.#seqNos[to] = seqNos[from] as number // Within bounds by the mask; so are the others.
      this.#starts[to] = starts[from] as number
      this.#lengths[to] = lengths[from] as number
      this.#flags[to] = flags[from] as number
      this.#firstEpochs[to] = firstEpochs[from] as number
      this.#origins[to] = origins[from] as number
      this.#keptAtMs[to] = keptAtMs[from] as number
    }
  }

  #slots() {
    return {
      slabs: this.#slabs,
      trackers: this.#trackers,
      seqNos: this.#seqNos,
      starts: this.#starts,
      lengths: this.#lengths,
      flags: this.#flags,
      firstEpochs: this.#firstEpochs,
      origins: this.#origins,
      keptAtMs: this.#keptAtMs,
    }
  }
}

const SLAB_BYTES_MIN = 4096
const SLAB_BYTES_MAX = 262_144
/** 8 MiB: what is under way at full speed. More is given back. */
const SPARE_MAX = 32

export class SlabPool {
  readonly #spare: Slab[] = []

  /** Room for `bytes`, and for more if it is to follow on `last`, which was filled. */
  take(bytes: number, last: Slab | undefined): Slab {
    if (bytes > SLAB_BYTES_MAX / 4) return new Slab(bytes)
    const length = last === undefined ? SLAB_BYTES_MIN : Math.min(SLAB_BYTES_MAX, last.buffer.length * 2)
    if (length < SLAB_BYTES_MAX) return new Slab(Math.max(length, bytes * 4))
    return this.#spare.pop() ?? new Slab(SLAB_BYTES_MAX)
  }

  /** Nothing in it is kept any more. */
  give(slab: Slab): void {
    slab.used = 0
    if (slab.buffer.length === SLAB_BYTES_MAX && this.#spare.length < SPARE_MAX) this.#spare.push(slab)
  }
}
