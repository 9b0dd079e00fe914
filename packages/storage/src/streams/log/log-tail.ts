import { type Boundary, firstPast, type IsPast, seekPointAfter } from '../files/seek-point.ts'
import type { SharedResources } from '../shared/shared-resources.ts'
import { type CachedTail, CHUNK_OVERHEAD_BYTES } from '../shared/tail-cache.ts'

/** The newest chunks of a stream: all that are not synced yet, and before them those that the cache has room for. */
export class LogTail implements CachedTail {
  /** The boundary before the first chunk. */
  start: Boundary
  unsyncedBytes = 0
  readonly #shared: SharedResources
  /** The cached chunks are those from `#first` to `#firstUnsynced`. */
  #chunks: (Buffer | undefined)[] = []
  #first = 0
  #firstUnsynced = 0

  constructor(shared: SharedResources, start: Boundary) {
    this.#shared = shared
    this.start = start
  }

  unsynced(): Buffer[] {
    return this.#chunks.slice(this.#firstUnsynced) as Buffer[]
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#addUnsynced(chunk.length)
  }

  /** Records that the oldest unsynced chunk is durable. Without readers there is no reason to cache it. */
  synced(chunk: Buffer, hasReaders: boolean): void {
    this.#firstUnsynced += 1
    this.#addUnsynced(-chunk.length)
    this.#shared.cache.bytes += chunk.length + CHUNK_OVERHEAD_BYTES
    if (hasReaders) this.#shared.cache.added(this)
    else this.dropCached()
  }

  dropOldest(): void {
    const chunk = this.#chunks[this.#first]
    if (chunk === undefined || this.#first === this.#firstUnsynced) return
    this.#shared.cache.bytes -= chunk.length + CHUNK_OVERHEAD_BYTES
    this.start = seekPointAfter(chunk, 0, 0)
    this.#shared.chunkBuffers.release(chunk)
    this.#chunks[this.#first] = undefined
    this.#first += 1
    if (this.#first * 2 < this.#chunks.length) return
    this.#chunks = this.#chunks.slice(this.#first)
    this.#firstUnsynced -= this.#first
    this.#first = 0
  }

  dropCached(): void {
    while (this.#first < this.#firstUnsynced) this.dropOldest()
  }

  /** Drops every chunk. */
  restart(start: Boundary): void {
    this.dropCached()
    this.#addUnsynced(-this.unsyncedBytes)
    this.#chunks = []
    this.#first = 0
    this.#firstUnsynced = 0
    this.start = start
  }

  /** The first chunk whose end is past, and the boundary before it. The caller has checked that `start` is not past. */
  find(isPast: IsPast): { readonly start: Boundary; readonly chunk: Buffer | undefined } {
    const chunks = this.#chunks
    const found = firstPast(this.#first, chunks.length, (n) => isPast(seekPointAfter(chunks[n] as Buffer, 0, 0)))
    const previous = chunks[found - 1]
    return { start: previous === undefined ? this.start : seekPointAfter(previous, 0, 0), chunk: chunks[found] }
  }

  #addUnsynced(bytes: number): void {
    this.unsyncedBytes += bytes
    this.#shared.unsyncedBytes += bytes
  }
}
