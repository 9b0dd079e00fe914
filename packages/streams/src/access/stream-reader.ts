/**
 * Reads a stream on any node. Each read uses the local replica if it is in sync, and otherwise fetches from the leader.
 * The reader's only lasting state is an offset, and a committed offset names the same message on every replica, so it can
 * change its source at any time, or give up its chunks and read them again. It loads or fetches a large chunk only in its
 * turn (`LargeReads`), and ahead only once its user has passed on the previous one.
 */

import type { ChunkListener, ChunkReader, CommitPoint } from '@warren/broker'
import { type ChunkCrc32, chunkBytes, chunkFirstOffset, cutChunk, type EntryCursor } from '@warren/codec'
import type { Account, CacheHolder } from '@warren/resources'
import type { ChunkBatch } from '@warren/storage'
import type { Fetched } from '../protocol/stream-messages.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import { endOfMessages, LogCursor } from '../replica/log-cursor.ts'
import type { LargeReader, LargeReads } from './large-reads.ts'
import type { LeaderLink } from './leader-link.ts'

/** A reader that has not read for this many ticks gives up its chunks, also those that it shares with the log's tail. */
const IDLE_TICKS_MAX = 5
/** The size of a read buffer. Only a chunk with a single message or sub-batch is larger. */
const BATCH_BYTES_MAX = 1_048_576

export interface ReaderSource {
  readonly link: LeaderLink
  readonly crc32: ChunkCrc32
  readonly largeReads: LargeReads
  /** The replica to read from, if there is a suitable one. */
  readableReplica(): LocalReplica | undefined
  learnCommit(point: CommitPoint): void
  readerClosed(reader: StreamChunkReader): void
}

export class StreamChunkReader implements ChunkReader, CacheHolder, LargeReader {
  readonly #source: ReaderSource
  readonly #listener: ChunkListener
  readonly #account: Account
  #nextOffset: number
  #cursor: LogCursor | undefined = undefined
  /** The chunks from `nextOffset` on, fetched ahead. */
  #fetched: Buffer | undefined = undefined
  /** The size of the chunk after `#fetched`, if the leader has reported it as large. */
  #largeBytesAfterFetched = 0
  /** The ticks until the reader gives up its chunks; 0 while it has none. */
  #ticksLeft = 0
  #hasRead = false
  /** The offsets of the unanswered fetches. After `reclaim`, the fetch ahead may wait at the leader for seconds. */
  readonly #fetching = new Set<number>()
  /** The size of the chunk at `nextOffset`, if that is known to be large. */
  #nextLargeBytes = 0
  /** The size of the last batch, if that is large and the user has not finished it. */
  #heldLargeBytes = 0
  #isWaiting = false
  #isClosed = false

  constructor(source: ReaderSource, offset: number, listener: ChunkListener, account: Account) {
    this.#account = account
    this.#source = source
    this.#nextOffset = offset
    this.#listener = listener
  }

  get nextOffset(): number {
    return this.#nextOffset
  }

  get largeBytes(): number {
    return this.#heldLargeBytes || this.#nextLargeBytes
  }

  get isLoading(): boolean {
    if (this.#heldLargeBytes > 0) return false // A fetch ahead is not part of the turn.
    return this.#cursor?.isLoading ?? (this.#fetching.has(this.#nextOffset) && this.#source.link.isConnected)
  }

  read(bytesMax?: number): ChunkBatch | undefined {
    if (this.#isClosed) return undefined
    this.finishBatch()
    const offset = this.#nextOffset
    const replica = this.#source.readableReplica()
    const batch = replica === undefined ? this.#readFetched() : this.#readLocal(replica, bytesMax)
    this.#isWaiting = batch === undefined
    if (batch === undefined) {
      this.#forget()
      return undefined
    }
    const { length } = batch.bytes
    if (this.#nextLargeBytes > 0 || length > BATCH_BYTES_MAX) this.#heldLargeBytes = length
    // A turn covers one chunk, so the next large one is not fetched before `finishBatch`.
    this.#nextLargeBytes = replica === undefined && this.#heldLargeBytes > 0 ? this.#largeBytesAfterFetched : 0
    if (replica === undefined && this.#nextLargeBytes === 0) this.#fetch()
    // A fetched batch is followed by another of about its size.
    this.#hold(this.#heldLargeBytes || (this.#cursor?.bufferedBytes ?? 2 * length))
    const isRepeated = this.#hasRead && chunkFirstOffset(batch.bytes) < offset
    this.#hasRead = true
    return isRepeated ? this.#from(offset, batch) : batch
  }

  finishBatch(): void {
    if (this.#heldLargeBytes === 0) return
    this.#heldLargeBytes = 0
    this.#source.largeReads.release(this)
    this.#hold(this.#cursor?.bufferedBytes ?? this.#fetched?.length ?? 0)
    this.#readAhead()
  }

  /** LARGEREAD-4. Leaves the reader in the same state as a `read` that has to wait for its large chunk. */
  #readAhead(): void {
    if (this.#isClosed || this.#fetched !== undefined) return
    const cursor = this.#cursor
    const bytes = cursor?.nextLargeBytes ?? this.#nextLargeBytes
    if (bytes === 0 || !this.#source.largeReads.takeAhead(this, bytes)) return

    this.#nextLargeBytes = bytes
    this.#isWaiting = true
    this.#forget()
    if (cursor === undefined) this.#fetch()
    else cursor.loadAhead()
  }

  /** Lets a waiting user try again, because there are new messages or the source may have changed. */
  readonly wake = (): void => {
    if (!this.#isWaiting || this.#isClosed) return
    this.#isWaiting = false
    const loadedBytes = this.#cursor?.bufferedBytes ?? this.#fetched?.length ?? 0
    if (loadedBytes > 0) this.#hold(loadedBytes)
    this.#listener.readable()
  }

  reclaim(): void {
    this.#forget()
    const { nextOffset } = this
    this.#nextOffset = this.#listener.releaseBatch?.() ?? nextOffset
    if (this.#nextOffset < nextOffset) this.#nextLargeBytes = this.#heldLargeBytes
    this.#heldLargeBytes = 0
    this.#source.largeReads.release(this)
    this.#fetched = undefined
    this.#closeCursor()
  }

  deleted(): void {
    this.close()
    this.#listener.deleted()
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#forget()
    this.#closeCursor()
    this.#source.largeReads.release(this)
    this.#source.readerClosed(this)
  }

  /** The user has had the start of the first chunk: before `reclaim`, or as pieces that compaction had made. */
  #from(offset: number, batch: ChunkBatch): ChunkBatch {
    const keeps = (entry: EntryCursor): boolean => entry.offset + entry.records > offset
    const pieces = cutChunk(batch.bytes, 0, { keeps }, this.#source.crc32)
    const bytes = Buffer.concat([...pieces, batch.bytes.subarray(chunkBytes(batch.bytes))])
    batch.release()
    return { bytes, release() {} }
  }

  #readLocal(replica: LocalReplica, bytesMax: number | undefined): ChunkBatch | undefined {
    this.#fetched = undefined
    if (this.#cursor?.replica !== replica) this.#closeCursor()
    this.#cursor ??= new LogCursor(replica, this.#nextOffset, this.wake, this.#mayLoad)
    const batch = this.#cursor.read(bytesMax)
    this.#nextOffset = this.#cursor.nextOffset
    return batch
  }

  readonly #mayLoad = (bytes: number): boolean => {
    this.#nextLargeBytes = bytes
    return this.#source.largeReads.take(this, bytes)
  }

  #readFetched(): ChunkBatch | undefined {
    const bytes = this.#fetched
    this.#closeCursor()
    this.#fetched = undefined
    if (bytes === undefined) this.#fetch()
    else this.#nextOffset = endOfMessages(bytes)
    return bytes && { bytes, release() {} }
  }

  #fetch(): void {
    const offset = this.#nextOffset
    if (this.#fetching.has(offset)) return
    if (this.#nextLargeBytes > 0 && !this.#mayLoad(this.#nextLargeBytes)) return
    this.#fetching.add(offset)
    const bytesMax = Math.max(BATCH_BYTES_MAX, this.#nextLargeBytes)
    this.#source.link.ask<Fetched>({ kind: 'fetch', offset, bytesMax }, (result, chunks) => {
      this.#fetching.delete(offset)
      if (!result.ok) return // The next tick wakes the reader.
      this.#source.learnCommit(result.value)
      if (offset === this.#nextOffset) this.#takeAnswer(result.value, chunks)
      this.wake()
    })
  }

  #takeAnswer({ largeBytes = 0 }: Fetched, chunks: Buffer | undefined): void {
    if (chunks !== undefined && chunks.length > 0) {
      this.#fetched = chunks
      this.#largeBytesAfterFetched = largeBytes
      return
    }

    // Retention or a purge may have removed the large chunk. A reader at the end of its stream must not keep a turn.
    if (this.#nextLargeBytes > 0 && this.#heldLargeBytes === 0) this.#source.largeReads.release(this)
    this.#nextLargeBytes = largeBytes
  }

  tick(): void {
    if (this.#ticksLeft === 1) this.reclaim()
    else if (this.#ticksLeft > 1) this.#ticksLeft -= 1
    const isFetching = this.#fetching.has(this.#nextOffset)
    if (this.#cursor === undefined ? !isFetching : this.#source.readableReplica() === undefined) this.wake()
  }

  #hold(bytes: number): void {
    this.#ticksLeft = IDLE_TICKS_MAX + 1
    this.#account.hold(this, bytes)
  }

  #forget(): void {
    this.#ticksLeft = 0
    this.#account.hold(this, 0)
  }

  #closeCursor(): void {
    this.#cursor?.close()
    this.#cursor = undefined
  }
}
