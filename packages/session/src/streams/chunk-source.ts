/**
 * Reads a stream chunk by chunk. A filter skips the chunks without a matching entry. The others are delivered whole, as in
 * RabbitMQ: a chunk cannot have gaps, each piece would cost a credit, and clients filter the messages again anyway.
 */
import type { ChunkListener, ChunkReader, Stream } from '@warren/broker'
import { chunkBytes, chunkFilterBytes, chunkFirstOffset, chunkRecords, EntryCursor } from '@warren/codec'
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
  #nextAt = 0

  constructor(stream: Stream, offset: number, filter: ChunkFilter | undefined, listener: ChunkListener) {
    this.#reader = stream.openReader(offset, listener)
    this.#filter = filter
  }

  /** The offset of the first message that has been neither returned nor skipped. */
  get nextOffset(): number {
    const { bytes } = this.memory
    return this.#nextAt < bytes.length ? chunkFirstOffset(bytes, this.#nextAt) : this.#reader.nextOffset
  }

  /** Moves to the next chunk that has messages. After false, the listener is called when there may be more. */
  next(): boolean {
    for (;;) {
      if (this.#nextAt === this.memory.bytes.length && !this.#read()) return false
      this.buffer = this.memory.bytes
      this.at = this.#nextAt
      this.#nextAt += chunkBytes(this.buffer, this.at)
      if (chunkRecords(this.buffer, this.at) > 0 && this.#hasMatch()) return true
    }
  }

  /** A chunk that is sent keeps its whole batch in memory. It may read the next batch, unless that is large. */
  estimateNextBytes(): number {
    if (this.#nextAt === this.memory.bytes.length && this.#reader.largeBytes === 0) this.#read()
    return Math.max(this.memory.bytes.length, this.#reader.largeBytes)
  }

  /** Call it after each delivery. A large chunk then counts only as output, and the next reader gets its turn. */
  delivered(): void {
    if (this.#reader.largeBytes === 0 || this.#nextAt < this.memory.bytes.length) return
    this.#replace(undefined)
    this.#reader.finishBatch()
  }

  /** As in `ChunkListener`. */
  releaseBatch(): number {
    const { nextOffset } = this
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

  #hasMatch(): boolean {
    const filter = this.#filter
    if (filter === undefined) return true
    const { buffer, at } = this
    if (chunkFilterBytes(buffer, at) === 0) return filter.matchesUnfiltered
    for (const entry = new EntryCursor().open(buffer, at); entry.next();) {
      const value = entry.filterValue()
      if (value === undefined ? filter.matchesUnfiltered : filter.values.has(value)) return true
    }
    return false
  }
}
