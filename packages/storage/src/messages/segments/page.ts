/**
 * A stretch of memory that holds entries one behind the other, and which of its messages are live.
 * Bytes once written never change until the chunk is freed: a write to disk may be reading them.
 */
import { assert } from '@warren/kernel'
import { viewOf } from '../entries/entry.ts'
import { PageLocation } from './page-location.ts'
import type { PassingFile } from './passing-files.ts'
import type { Segment } from './segment.ts'
import type { Slab } from './slab.ts'

/** A live bit covers this many bytes; no two messages begin within one granule (a prefix, a head and a content are more). */
const GRANULE_SHIFT = 5
export const MESSAGE_BYTES_MIN = 1 << GRANULE_SHIFT

export class Page {
  readonly buffer: Buffer
  readonly view: DataView
  /** Given out once and never again; 0 while the chunk is free. */
  number = 0
  /** Where the next entry goes. */
  used = 0
  /** Messages with references, and the bytes of their entries. */
  liveMessages = 0
  liveBytes = 0
  /** Extents of this chunk that are waiting for, or in, a write. */
  unsyncedExtents = 0
  /** Nothing more is appended. */
  sealed = false
  /** Where all of its entries are on disk; undefined for messages in memory only. */
  segment: Segment | undefined = undefined
  /** Where its entries lie there, or in `passing`: of all of them once they are written. */
  place = new PageLocation()
  /** A file that nobody recovers, once it was written there for want of memory. */
  passing: PassingFile | undefined = undefined
  /** The summary of its segment has what was live in it. */
  isSummarized = false
  /** Somebody has looked at it since the last round for chunks that may leave memory. */
  isTouched = true
  /** It was read back for somebody who has yet to look at it: so many calls of `MemoryBudget.rest` wait for that. */
  awaited = 0
  /** Where it goes back to when it is free; undefined for one that has its memory to itself. */
  readonly slab: Slab | undefined
  /** For one record, which begins at 0. */
  readonly isSingle: boolean
  readonly #liveBits: Uint32Array
  /** Messages that had more than one reference at some time; most chunks have none. */
  #sharedBits: Uint32Array | undefined = undefined

  constructor(buffer: Buffer, slab: Slab | undefined, isSingle = false) {
    this.slab = slab
    this.isSingle = isSingle
    this.buffer = buffer
    this.view = viewOf(buffer)
    this.#liveBits = new Uint32Array(isSingle ? 1 : (buffer.length >>> (GRANULE_SHIFT + 5)) + 1)
  }

  /** For entries of `segment`, or in memory only. */
  begin(number: number, segment: Segment | undefined): void {
    this.number = number
    this.used = 0
    this.sealed = false
    this.segment = segment
    this.place = new PageLocation()
    this.passing = undefined
    this.isSummarized = false
    this.isTouched = true
    this.awaited = 0
  }

  /** Nothing in it is live any more, or it is looked after elsewhere. */
  end(): void {
    this.number = 0
    this.segment = undefined
    this.passing = undefined
    if (this.liveMessages === 0) return
    this.liveMessages = 0
    this.liveBytes = 0
    this.#liveBits.fill(0)
    this.#sharedBits?.fill(0)
  }

  markLive(offset: number, entryBytes: number): void {
    const granule = offset >>> GRANULE_SHIFT
    const bits = this.#liveBits[granule >>> 5] as number // In bounds: offset < bytes.
    this.#liveBits[granule >>> 5] = bits | (1 << (granule & 31))
    this.liveMessages += 1
    this.liveBytes += entryBytes
  }

  isLive(offset: number): boolean {
    const granule = offset >>> GRANULE_SHIFT
    return ((this.#liveBits[granule >>> 5] ?? 0) & (1 << (granule & 31))) !== 0
  }

  markDead(offset: number, entryBytes: number): void {
    const granule = offset >>> GRANULE_SHIFT
    const word = granule >>> 5
    const bit = 1 << (granule & 31)
    const bits = this.#liveBits[word] as number // In bounds: offset < bytes.
    assert((bits & bit) !== 0, 'a message is released more often than retained')
    this.#liveBits[word] = bits & ~bit
    if (this.#sharedBits !== undefined) this.#sharedBits[word] = (this.#sharedBits[word] ?? 0) & ~bit
    this.liveMessages -= 1
    this.liveBytes -= entryBytes
  }

  markShared(offset: number): void {
    const granule = offset >>> GRANULE_SHIFT
    this.#sharedBits ??= new Uint32Array(this.#liveBits.length)
    this.#sharedBits[granule >>> 5] = (this.#sharedBits[granule >>> 5] ?? 0) | (1 << (granule & 31))
  }

  isShared(offset: number): boolean {
    if (this.#sharedBits === undefined) return false
    const granule = offset >>> GRANULE_SHIFT
    return ((this.#sharedBits[granule >>> 5] ?? 0) & (1 << (granule & 31))) !== 0
  }
}
