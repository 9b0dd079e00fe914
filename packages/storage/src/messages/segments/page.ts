/**
 * A page is a buffer of consecutive entries with a bitmap of its live messages. It is 1 MiB by default and unrelated to
 * the operating system's pages. Written bytes never change until the page is freed, because a disk write may be reading
 * them (LOG-2).
 */
import { assert } from '@warren/kernel'
import { HUGE_ENTRY_BYTES, viewOf } from '../entries/entry.ts'
import { PageLocation } from './addresses/page-location.ts'
import type { Segment } from './segment.ts'
import type { SpillFile } from './spill-file.ts'

/** Each live bit covers 32 bytes. Every message is at least that long, so no two messages begin in one granule. */
const GRANULE_SHIFT = 5
export const MESSAGE_BYTES_MIN = 1 << GRANULE_SHIFT
/** A paged-out message has one byte for its references and its live bit. */
export const PAGE_REFERENCES_MAX = 127

/** The slab from which a pooled page was cut. */
interface PageSource {
  putBack(page: Page): void
}

export class Page {
  readonly buffer: Buffer
  readonly view: DataView
  /** Unique among the pages in use (PAGENUMBER-2). 0 while the page is free. */
  number = 0
  /** The offset for the next entry. */
  used = 0
  liveMessages = 0
  liveBytes = 0
  /** The number of this page's extents that are waiting to be written or being written. */
  unsyncedExtents = 0
  /** No more entries are appended to a sealed page. */
  sealed = false
  /** The segment that stores all entries of this page. Undefined for messages that are in memory only. */
  segment: Segment | undefined = undefined
  /** The location of the written entries in the segment or spill file. */
  location = new PageLocation()
  /** Set once the page has been written to a spill file. */
  spill: SpillFile | undefined = undefined
  /** The live messages of this page have been added to the segment's summary. */
  isSummarized = false
  /** The page was accessed since the clock hand of `MemoryBudget` last passed it. */
  isTouched = true
  /** Pins a page that was read back until its reader accesses it, for at most this many periodic calls (PAGING-2). */
  awaited = 0
  /** Undefined for an unpooled page. */
  readonly slab: PageSource | undefined
  /** The page holds one record, at offset 0. */
  readonly isSingle: boolean
  readonly #liveBits: Uint32Array
  /** By granule, the result of `referencesAt`. Undefined until a message is shared, which on many nodes none is. */
  #references: Uint8Array | undefined = undefined

  constructor(buffer: Buffer, slab: PageSource | undefined, isSingle = false) {
    this.slab = slab
    this.isSingle = isSingle
    this.buffer = buffer
    this.view = viewOf(buffer)
    this.#liveBits = new Uint32Array(isSingle ? 1 : (buffer.length >>> (GRANULE_SHIFT + 5)) + 1)
  }

  /** The page is one entry whose checksum is computed in steps, just before it is written. */
  get isHuge(): boolean {
    return this.isSingle && this.buffer.length > HUGE_ENTRY_BYTES
  }

  begin(number: number, segment: Segment | undefined): void {
    this.number = number
    this.used = 0
    this.sealed = false
    this.segment = segment
    this.location = new PageLocation()
    this.spill = undefined
    this.isSummarized = false
    this.isTouched = true
    this.awaited = 0
  }

  /** Resets a page that is freed or evicted. */
  end(): void {
    this.number = 0
    this.segment = undefined
    this.spill = undefined
    if (this.liveMessages === 0) return
    this.liveMessages = 0
    this.liveBytes = 0
    this.#liveBits.fill(0)
    this.#references?.fill(0)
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
    if (this.#references !== undefined) this.#references[granule] = 0
    this.liveMessages -= 1
    this.liveBytes -= entryBytes
  }

  /** The references of a message that has had several at some time, and otherwise 0. See `ReferenceCounts`. */
  referencesAt(offset: number): number {
    return this.#references === undefined ? 0 : (this.#references[offset >>> GRANULE_SHIFT] ?? 0)
  }

  setReferences(offset: number, references: number): void {
    if (references === 0 && this.#references === undefined) return
    this.#references ??= new Uint8Array(this.#liveBits.length * 32)
    this.#references[offset >>> GRANULE_SHIFT] = references
  }

  /** Whether the message has had more than one reference at some time. */
  isShared(offset: number): boolean {
    return this.referencesAt(offset) > 0
  }
}
