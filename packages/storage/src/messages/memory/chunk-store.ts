/**
 * All chunks by number, in memory or away on disk, and the free ones. A chunk number is never given out twice, so a position that outlives
 * its message is found out.
 */
import { assert, type Position } from '@warren/kernel'
import { AwayChunk } from '../paging/away-chunk.ts'
import type { Segment } from '../segments/segment.ts'
import { Chunk } from './chunk.ts'
import { SLAB_CHUNKS, Slab } from './slab.ts'

/** Offsets take the low 22 bits of a position: chunks are at most 4 MiB, but for those of a single record. */
const CHUNK_SPAN = 4194304
/** A record above this has a chunk of its own, so that it does not leave the rest of a common one unused. */
export const POOLED_RECORD_BYTES_MAX = 65536
/** Free chunks that are kept at least: fresh pages cost more than the copy into them. */
const KEPT_CHUNKS_MIN = 32
/** Calls of `letGo` in a row that found some to spare before it does anything: a backlog comes and goes within seconds. */
const CALM_CALLS = 5
/** Let go at a time: each takes 1 to 2 ms. */
const LET_GO_SLABS_MAX = 8

export class ChunkStore {
  readonly #chunkBytes: number
  readonly #chunks = new Map<number, Chunk>()
  readonly #away = new Map<number, AwayChunk>()
  #awayLiveBytes = 0
  /** Oldest first. The older ones are filled first, so that the others become free. */
  #slabs: readonly Slab[] = []
  #freeChunks = 0
  /** So many were free all the time since the last `letGo`. */
  #spareChunks = 0
  #calmCalls = 0
  #nextNumber = 1
  #bytes = 0
  /** Consecutive look-ups mostly fall into one chunk. */
  #latest: Chunk | undefined = undefined

  constructor(chunkBytes: number) {
    assert(chunkBytes <= CHUNK_SPAN, 'a chunk is at most 4 MiB')
    this.#chunkBytes = chunkBytes
  }

  /** Bytes of the chunks in use and of the free ones. */
  get bytes(): number {
    return this.#bytes
  }

  /** Bytes of the chunks in use. */
  get usedBytes(): number {
    return this.#bytes - this.#freeChunks * this.#chunkBytes
  }

  /** Whether any is away. */
  get hasAway(): boolean {
    return this.#away.size > 0
  }

  /** Of the messages in those that are away. */
  get awayLiveBytes(): number {
    return this.#awayLiveBytes
  }

  /** Chunks in memory. */
  get size(): number {
    return this.#chunks.size
  }

  get chunkBytes(): number {
    return this.#chunkBytes
  }

  /** What goes back to the system in one piece. */
  get slabBytes(): number {
    return this.#chunkBytes * SLAB_CHUNKS
  }

  /** The largest record that shares a chunk with others. */
  get sharedRecordBytesMax(): number {
    return Math.min(POOLED_RECORD_BYTES_MAX, this.#chunkBytes)
  }

  take(segment: Segment | undefined): Chunk {
    return this.#add(this.#common(), this.newNumber(), segment)
  }

  /** A chunk of exactly `bytes`; `single` when one record will fill it. Never used again. */
  takeExact(bytes: number, segment: Segment | undefined, use: 'exact' | 'single'): Chunk {
    return this.#add(this.#exact(bytes, use === 'single'), this.newNumber(), segment)
  }

  /** Memory for what is read back; `return` or `comeBack` follows. */
  lend({ used, isSingle }: AwayChunk): Chunk {
    return isSingle || used > this.#chunkBytes || used * 2 < this.#chunkBytes
      ? this.#exact(used, isSingle)
      : this.#common()
  }

  /** Nobody needs any more what was to be read into it. */
  return(chunk: Chunk): void {
    this.#free(chunk)
  }

  /** Its contents are in `chunk` now, up to `used`. */
  comeBack(away: AwayChunk, chunk: Chunk): void {
    const { used } = chunk
    this.#away.delete(away.number)
    this.#awayLiveBytes -= away.liveBytes
    away.segment?.awayChunks.delete(away)
    this.#add(chunk, away.number, away.segment)
    chunk.used = used
    chunk.sealed = true
    chunk.place = away.place
    chunk.passing = away.passing
    chunk.isSummarized = away.isSummarized
  }

  /** For a chunk; never given out twice. */
  newNumber(): number {
    this.#nextNumber += 1
    return this.#nextNumber - 1
  }

  /** Its contents, which are on disk, leave memory. */
  leave(chunk: Chunk): void {
    if (!chunk.isSummarized) chunk.isSummarized = chunk.segment?.summary?.addChunk(chunk) === true
    this.addAway(AwayChunk.of(chunk))
    this.#remove(chunk)
  }

  /** One that is only on disk, under a number that `newNumber` gave. */
  addAway(away: AwayChunk): void {
    this.#away.set(away.number, away)
    this.#awayLiveBytes += away.liveBytes
    away.segment?.awayChunks.add(away)
  }

  /** As `AwayChunk.setApart`. */
  setApart(away: AwayChunk, offsets: readonly number[]): AwayChunk {
    const apart = away.setApart(this.newNumber(), offsets)
    this.#awayLiveBytes -= apart.liveBytes // They are only counted elsewhere.
    this.addAway(apart)
    if (apart.passing !== undefined) apart.passing.chunks += 1
    return apart
  }

  countAwayMessages(): number {
    let messages = 0
    for (const away of this.#away.values()) messages += away.liveMessages
    return messages
  }

  findAway(position: Position): AwayChunk | undefined {
    return this.#away.get(Math.floor(position / CHUNK_SPAN))
  }

  /** A message in it was released, which counted for so many octets. */
  releasedAway(away: AwayChunk, bytes: number): void {
    this.#awayLiveBytes -= bytes
    if (away.liveMessages > 0) return
    this.#away.delete(away.number)
    away.segment?.awayChunks.delete(away)
    away.passing?.release()
  }

  /** Undefined when the chunk is gone: the message there was released, or moved. */
  find(position: Position): Chunk | undefined {
    const number = Math.floor(position / CHUNK_SPAN)
    const latest = this.#latest
    if (latest !== undefined && latest.number === number) return latest
    const chunk = this.#chunks.get(number)
    if (chunk !== undefined) {
      this.#latest = chunk
      chunk.isTouched = true
      chunk.awaited = 0
    }
    return chunk
  }

  /** In the order in which they were taken; may be iterated while chunks come and go. */
  all(): MapIterator<Chunk> {
    return this.#chunks.values()
  }

  /** The offset in the chunk that `find` gave for this position. */
  offsetIn(chunk: { readonly number: number }, position: Position): number {
    return position - chunk.number * CHUNK_SPAN
  }

  positionOf(chunk: { readonly number: number }, offset: number): Position {
    return (chunk.number * CHUNK_SPAN + offset) as Position
  }

  /** Called whenever a chunk might have become useless. */
  freeIfDone(chunk: Chunk): void {
    if (chunk.liveMessages > 0 || !chunk.sealed || chunk.unsyncedExtents > 0 || chunk.number === 0) return
    chunk.passing?.release()
    this.#remove(chunk)
  }

  /** To be called each second or so: gives back to the system what nobody has needed for some calls. */
  letGo(): void {
    const spare = this.#spareChunks - KEPT_CHUNKS_MIN
    this.#calmCalls = spare > 0 ? this.#calmCalls + 1 : 0
    if (this.#calmCalls >= CALM_CALLS) this.#releaseSlabs(spare)
    this.#spareChunks = this.#freeChunks
  }

  #releaseSlabs(chunksMax: number): void {
    let left = chunksMax
    const gone = new Set<Slab>()
    for (const slab of this.#slabs) {
      if (gone.size === LET_GO_SLABS_MAX) break
      if (slab.freeChunks < slab.cutChunks || slab.cutChunks > left) continue
      left -= slab.cutChunks
      this.#freeChunks -= slab.cutChunks
      this.#bytes -= slab.cutChunks * this.#chunkBytes
      slab.release()
      gone.add(slab)
    }
    this.#slabs = this.#slabs.filter((slab) => !gone.has(slab))
  }

  #addSlab(): Slab {
    const slab = new Slab(this.#chunkBytes)
    this.#slabs = [...this.#slabs, slab]
    return slab
  }

  #common(): Chunk {
    const slab = this.#slabs.find(({ hasRoom }) => hasRoom) ?? this.#addSlab()
    if (slab.freeChunks > 0) {
      this.#freeChunks -= 1
      this.#spareChunks = Math.min(this.#spareChunks, this.#freeChunks)
    } else this.#bytes += this.#chunkBytes
    return slab.take()
  }

  #exact(bytes: number, isSingle: boolean): Chunk {
    this.#bytes += bytes
    return new Chunk(Buffer.allocUnsafeSlow(bytes), undefined, isSingle)
  }

  #add(chunk: Chunk, number: number, segment: Segment | undefined): Chunk {
    chunk.begin(number, segment)
    this.#chunks.set(number, chunk)
    segment?.chunks.add(chunk)
    return chunk
  }

  #remove(chunk: Chunk): void {
    this.#chunks.delete(chunk.number)
    chunk.segment?.chunks.delete(chunk)
    if (this.#latest === chunk) this.#latest = undefined
    this.#free(chunk)
  }

  #free(chunk: Chunk): void {
    chunk.end()
    if (chunk.slab === undefined) this.#bytes -= chunk.buffer.length
    else {
      chunk.slab.putBack(chunk)
      this.#freeChunks += 1
    }
  }
}
