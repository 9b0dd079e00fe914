/**
 * The leader's deduplication for a publisher whose sequence was raised by salvage. The publisher may send the salvaged
 * messages again, but it may also have continued at its own last id with new messages, which must not be discarded.
 *
 * SALVAGED-1 Above the publisher's own last id, an entry is a duplicate only if a salvaged entry had the same id and
 * checksum. Without a stored checksum the entry is stored.
 *
 * The states are written in the chunk of the entries that they describe, and are deleted when the publisher's own ids
 * have reached its sequence.
 */

import { type ChunkCrc32, EntryCursor, type TrackingEntry } from '@warren/codec'
import { INTERNAL_STREAM_STATES } from '@warren/model'
import { entryChecksum, ID_BYTES, lastId } from './publisher-ids.ts'

/** Followed by the publisher's name. The value is a `Range`. */
const RANGE_PREFIX = INTERNAL_STREAM_STATES.salvagedRange
/** Followed by a page number and the publisher's name. The value is base64 of pairs of a u64 id and a u32 checksum. */
const PAGE_PREFIX = INTERNAL_STREAM_STATES.salvagedChecksums
const RECORD_BYTES = ID_BYTES + 4
/** Each batch rewrites the last page, so pages are small. */
const PAGE_BYTES = 128 * RECORD_BYTES
/** The last 16,384 entries or so have checksums. Clients leave at most 10,000 messages unconfirmed by default. */
const PAGES_MAX = 128
/** No page is added to a stream with this many states, because each segment starts with a copy of all of them. */
const STATES_MAX = 4096

interface Range {
  /** The id after the publisher's own last one. */
  nextId: bigint
  firstPage: number
  endPage: number
}

interface States {
  readonly crc32: ChunkCrc32
  count(): number
  get(name: string): string | undefined
  track(entry: TrackingEntry): void
}

/** The entries of one batch. `sequence` is the publisher's sequence before the batch, or -1. */
export interface NamedBatch {
  readonly publisher: string
  readonly sequence: bigint
  readonly ids: Buffer
  readonly chunk: Buffer
}

export class SalvagedIds {
  readonly #states: States

  constructor(states: States) {
    this.#states = states
  }

  /** Takes a batch that salvage has sent in the publisher's name. Returns the number of duplicates at its start. */
  takeSalvaged({ publisher, sequence, ids, chunk }: NamedBatch): number {
    const duplicates = countBelow(ids, sequence + 1n)
    if (duplicates * ID_BYTES === ids.length) return duplicates
    const range = this.#range(publisher, sequence) ?? { nextId: sequence + 1n, firstPage: 0, endPage: 0 }
    const added = Buffer.alloc((ids.length / ID_BYTES) * RECORD_BYTES)
    const entry = new EntryCursor().open(chunk)
    for (let i = 0; entry.next(); i += 1) {
      ids.copy(added, i * RECORD_BYTES, i * ID_BYTES, (i + 1) * ID_BYTES)
      added.writeUInt32BE(entryChecksum(entry, this.#states.crc32), i * RECORD_BYTES + ID_BYTES)
    }
    if (this.#states.count() < STATES_MAX) this.#append(publisher, range, added.subarray(duplicates * RECORD_BYTES))
    this.#store(publisher, range)
    return duplicates
  }

  /** Takes a batch of the publisher itself. Returns the number of duplicates at its start. */
  takeOwn({ publisher, sequence, ids, chunk }: NamedBatch): number {
    const range = this.#range(publisher, sequence)
    if (range === undefined) return countBelow(ids, sequence + 1n)
    const highest = lastId(ids)
    const checksums = this.#takeChecksums(publisher, range, highest)
    const entry = new EntryCursor().open(chunk)
    let duplicates = 0
    for (; entry.next(); duplicates += 1) {
      const id = ids.readBigUInt64BE(duplicates * ID_BYTES)
      // Only the same id and checksum make a duplicate.
      if (id >= range.nextId && checksums.get(id) !== entryChecksum(entry, this.#states.crc32)) break
    }
    if (highest >= range.nextId) range.nextId = highest + 1n
    if (range.nextId > sequence) this.#delete(publisher, range)
    else this.#store(publisher, range)
    return duplicates
  }

  #range(publisher: string, sequence: bigint): Range | undefined {
    const text = this.#states.get(RANGE_PREFIX + publisher)
    if (text === undefined) return undefined
    const [nextId = '0', firstPage, endPage] = text.split(' ')
    const range = { nextId: BigInt(nextId), firstPage: Number(firstPage), endPage: Number(endPage) }
    if (range.nextId <= sequence) return range
    this.#delete(publisher, range) // The sequence was reset or forgotten.
    return undefined
  }

  #append(publisher: string, range: Range, added: Buffer): void {
    if (range.endPage > range.firstPage) range.endPage -= 1
    const records = Buffer.concat([this.#page(publisher, range.endPage), added])
    for (let at = 0; at < records.length; at += PAGE_BYTES, range.endPage += 1) {
      this.#set(pageName(publisher, range.endPage), records.toString('base64', at, at + PAGE_BYTES))
    }
    while (range.endPage - range.firstPage > PAGES_MAX) this.#deleteFirstPage(publisher, range)
  }

  /** Returns the checksums up to `highest` by id, and deletes the pages that have no later ones. */
  #takeChecksums(publisher: string, range: Range, highest: bigint): ReadonlyMap<bigint, number> {
    const checksums = new Map<bigint, number>()
    for (; range.firstPage < range.endPage; this.#deleteFirstPage(publisher, range)) {
      const page = this.#page(publisher, range.firstPage)
      for (let at = 0; at < page.length; at += RECORD_BYTES) {
        const id = page.readBigUInt64BE(at)
        if (id > highest) return checksums
        checksums.set(id, page.readUInt32BE(at + ID_BYTES))
      }
    }
    return checksums
  }

  #page(publisher: string, page: number): Buffer {
    return Buffer.from(this.#states.get(pageName(publisher, page)) ?? '', 'base64')
  }

  #deleteFirstPage(publisher: string, range: Range): void {
    this.#set(pageName(publisher, range.firstPage), undefined)
    range.firstPage += 1
  }

  #store(publisher: string, { nextId, firstPage, endPage }: Range): void {
    this.#set(RANGE_PREFIX + publisher, `${nextId} ${firstPage} ${endPage}`)
  }

  #delete(publisher: string, range: Range): void {
    while (range.firstPage < range.endPage) this.#deleteFirstPage(publisher, range)
    this.#set(RANGE_PREFIX + publisher, undefined)
  }

  #set(name: string, value: string | undefined): void {
    this.#states.track({ kind: 'state', name, value })
  }
}

function pageName(publisher: string, page: number): string {
  return `${PAGE_PREFIX}${page}.${publisher}`
}

/** The ids of a batch ascend, so its duplicates are at its start. */
function countBelow(ids: Buffer, limit: bigint): number {
  let at = 0
  while (at < ids.length && ids.readBigUInt64BE(at) < limit) at += ID_BYTES
  return at / ID_BYTES
}
