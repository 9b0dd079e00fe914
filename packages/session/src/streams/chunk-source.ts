/** Reads a stream chunk by chunk. With a filter, it cuts each chunk into the runs of entries that match. */
import type { ChunkListener, ChunkReader, Stream } from '@warren/broker'
import {
  type ChunkCrc32,
  chunkBytes,
  chunkFilterBytes,
  chunkFirstOffset,
  chunkRecords,
  cutChunk,
  EntryCursor,
} from '@warren/codec'
import type { ChunkBatch } from '@warren/storage'

export interface ChunkFilter {
  readonly values: ReadonlySet<string>
  /** Whether an entry without a filter value matches. */
  readonly matchesUnfiltered: boolean
}

export interface ChunkMemory {
  /** Keeps the chunk's bytes unchanged until the returned function is called. */
  retain(): () => void
}

/** Releases a batch when the reader and all writes have finished with it. */
class SharedBatch implements ChunkMemory {
  readonly bytes: Buffer
  readonly release: () => void
  #users = 1

  constructor(batch: ChunkBatch) {
    this.bytes = batch.bytes
    this.release = () => {
      this.#users -= 1
      if (this.#users === 0) batch.release()
    }
  }

  retain(): () => void {
    this.#users += 1
    return this.release
  }
}

const NO_BYTES = Buffer.alloc(0)

export class ChunkSource {
  /** The position of the current chunk, which is valid until the next call. */
  buffer: Buffer = NO_BYTES
  at = 0
  memory = new SharedBatch({ bytes: NO_BYTES, release: () => {} })
  readonly #reader: ChunkReader
  readonly #filter: ChunkFilter | undefined
  readonly #crc32: ChunkCrc32
  #nextAt = 0
  /** The remaining pieces of a chunk that was cut, last first. */
  #pieces: Buffer[] = []

  constructor(
    stream: Stream,
    offset: number,
    filter: ChunkFilter | undefined,
    listener: ChunkListener,
    crc32: ChunkCrc32,
  ) {
    this.#reader = stream.openReader(offset, listener)
    this.#filter = filter
    this.#crc32 = crc32
  }

  /** The offset of the first message that has been neither returned nor skipped. */
  get nextOffset(): number {
    const piece = this.#pieces.at(-1)
    if (piece !== undefined) return chunkFirstOffset(piece)
    const { bytes } = this.memory
    return this.#nextAt < bytes.length ? chunkFirstOffset(bytes, this.#nextAt) : this.#reader.nextOffset
  }

  /** Moves to the next chunk that has messages. After false, the listener is called when there may be more. */
  next(): boolean {
    for (;;) {
      const piece = this.#pieces.pop()
      if (piece !== undefined) {
        this.buffer = piece
        this.at = 0
        return true
      }
      if (this.#nextAt === this.memory.bytes.length && !this.#read()) return false
      this.buffer = this.memory.bytes
      this.at = this.#nextAt
      this.#nextAt += chunkBytes(this.buffer, this.at)
      if (chunkRecords(this.buffer, this.at) > 0 && this.#matchesWholly()) return true
    }
  }

  /** As in `ChunkListener`. */
  releaseBatch(): number {
    const { nextOffset } = this
    this.#pieces = []
    this.#replace(undefined)
    return nextOffset
  }

  close(): void {
    this.#replace(undefined)
    this.#reader.close()
  }

  #read(): boolean {
    const batch = this.#reader.read()
    this.#replace(batch)
    return batch !== undefined
  }

  #replace(batch: ChunkBatch | undefined): void {
    this.memory.release()
    this.memory = new SharedBatch(batch ?? { bytes: NO_BYTES, release: () => {} })
    this.buffer = NO_BYTES
    this.#nextAt = 0
  }

  /** If only some entries match, their runs become the pieces. */
  #matchesWholly(): boolean {
    const filter = this.#filter
    if (filter === undefined) return true
    const { buffer, at } = this
    if (chunkFilterBytes(buffer, at) === 0) return filter.matchesUnfiltered
    const keeps = (entry: EntryCursor): boolean => {
      const value = entry.filterValue()
      return value === undefined ? filter.matchesUnfiltered : filter.values.has(value)
    }
    for (const entry = new EntryCursor().open(buffer, at); entry.next(); ) {
      if (keeps(entry)) continue
      this.#pieces = cutChunk(buffer, at, { keeps }, this.#crc32).reverse()
      return false
    }
    return true
  }
}
