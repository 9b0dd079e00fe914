import type { Clock, Disk, Log } from '@warren/kernel'
import type { Crc32 } from '../../block.ts'
import { ChunkBuffers } from './chunk-buffers.ts'
import { DiskPacer } from './disk-pacer.ts'
import { Limiter } from './limiter.ts'
import { OpenFiles } from './open-files.ts'
import { ReadBuffers } from './read-buffers.ts'
import type { StreamStoreOptions } from './stream-types.ts'
import { TailCache } from './tail-cache.ts'

const MIB = 1024 * 1024
/** The size of libuv's pool unless UV_THREADPOOL_SIZE is set. */
const THREADS = 4
/** While queues are active, streams read at most this fast. */
const READ_BYTES_PER_MS = 250_000

/** Everything that the streams of one node share, and that is therefore bounded however many there are. */
export class SharedResources {
  readonly disk: Disk
  readonly crc32: Crc32
  readonly clock: Clock
  readonly log: Log
  readonly indexIntervalBytes: number
  readonly compactionKeyBytes: number
  /** A job that holds a write slot may wait for a read slot, but not the other way round. */
  readonly writes: Limiter
  readonly reads: Limiter
  readonly compactions = new Limiter(1)
  readonly repairs = new Limiter(1)
  readonly files = new OpenFiles()
  readonly buffers: ReadBuffers
  readonly chunkBuffers = new ChunkBuffers()
  readonly cache: TailCache
  unsyncedBytes = 0
  /** The number of jobs that wait for disk space. */
  waitingForSpace = 0
  hasFailed = false
  readonly #readPacer: DiskPacer
  readonly #onFailure: (error: Error) => void

  constructor(options: StreamStoreOptions) {
    this.disk = options.disk
    this.crc32 = options.crc32
    this.clock = options.clock
    this.log = options.log
    this.indexIntervalBytes = options.indexIntervalBytes ?? 64 * 1024
    this.compactionKeyBytes = options.compactionKeyBytes ?? 32 * MIB
    const threads = options.threads ?? THREADS
    this.writes = new Limiter(Math.max(1, Math.floor(threads / 2)))
    this.reads = new Limiter(Math.max(1, Math.floor(threads / 4)))
    this.buffers = new ReadBuffers(options.readBytes ?? MIB)
    this.cache = new TailCache(options.cacheBytes ?? 16 * MIB)
    this.#readPacer = new DiskPacer(options.clock, options.sharing)
    this.#onFailure = options.onFailure
  }

  paceRead(bytes: number): Promise<void> | undefined {
    return this.#readPacer.reserveTime(bytes / READ_BYTES_PER_MS)
  }

  fail(error: unknown): void {
    if (this.hasFailed) return
    this.hasFailed = true
    this.#onFailure(Error.isError(error) ? error : new Error(String(error)))
  }
}
