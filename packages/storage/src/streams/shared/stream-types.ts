/** The public interface of the stream log. The codec's `chunk.ts` defines chunks, offsets and indexes. */
import type { ChunkBuilder, EntryCursor } from '@warren/codec'
import type { Clock, Disk, Log, Timers } from '@warren/kernel'
import type { Crc32 } from '../../block.ts'
import type { LogVerification } from '../../log-verification.ts'

export interface StreamStoreOptions {
  /** The directory that holds one subdirectory per stream. */
  readonly disk: Disk
  readonly crc32: Crc32
  readonly clock: Clock
  readonly log: Log
  /** The size of the thread pool that performs disk I/O. Streams leave a quarter of it free. The default is 4. */
  readonly threads?: number
  /** Without it, streams use the disk as fast as they can. */
  readonly sharing?: DiskSharing
  /** The size of the cache of recent chunks, for all streams together. The default is 16 MiB. */
  readonly cacheBytes?: number
  /** The distance between index entries. The default is 64 KiB. */
  readonly indexIntervalBytes?: number
  /** The most that one disk read fetches, unless a chunk is larger. The default is 1 MiB. */
  readonly readBytes?: number
  /** The memory for the keys of one compaction pass. The default is 32 MiB. */
  readonly compactionKeyBytes?: number
  /** Called at most once, after a failed write or sync. Nothing becomes durable afterwards, so the node must stop. */
  onFailure(error: Error): void
}

/** Lets the streams leave disk and CPU time to the queues. */
export interface DiskSharing {
  readonly timers: Timers
  /** A number that changes whenever queues have synced messages. */
  queueWrites(): number
}

export interface StreamSettings {
  readonly segmentBytes: number
  readonly maxBytes?: number | undefined
  readonly maxAgeMs?: number | undefined
  readonly compaction?: StreamCompaction | undefined
}

export interface StreamCompaction {
  /** Returns the key of a simple entry, or undefined to keep the entry. It must not throw, whatever the entry holds. */
  keyOf(entry: EntryCursor): { readonly key: string; readonly isDeletion: boolean } | undefined
  /** How long a deletion stays in the stream. The default is one day. */
  readonly deletionMs?: number
  /** The shortest time between automatic passes. The default is one minute. */
  readonly intervalMs?: number
}

export interface EpochStart {
  /** Identifies one leadership. Epochs are compared only for equality. */
  readonly epoch: number
  readonly firstIndex: number
}

/** The last value of each tracking entry, including those that are not committed yet. */
export interface StreamTracking {
  readonly sequences: ReadonlyMap<string, bigint>
  readonly offsets: ReadonlyMap<string, bigint>
  readonly states: ReadonlyMap<string, string>
}

/** Chunks that cannot be read. The ends are exclusive. */
export interface StreamDamage {
  readonly firstIndex: number
  readonly endIndex: number
  readonly firstOffset: number
  readonly endOffset: number
}

/** One or more whole, verified chunks, back to back. */
export interface ChunkBatch {
  /** Must not be modified. */
  readonly bytes: Buffer
  /** Allows the memory to be reused; call it once nothing refers to `bytes`. It is optional, but makes replay faster. */
  release(): void
}

/**
 * A reader from an offset gets the chunk that contains it, and skips the earlier messages itself. It jumps over
 * removed messages, except inside a sub-batch. A reader from an index is for replication: it gets the stored
 * chunks unchanged, and stops if retention overtakes it, which shows as `nextIndex < log.firstIndex`.
 */
export type ReadFrom = { readonly offset: number } | { readonly index: number }

export interface StreamReader {
  /** The end of the last chunk that was returned. For a reader from an index, it is initially that index. */
  readonly nextIndex: number
  /** Set while the reader is stopped at damaged chunks. It continues after a repair or `skipDamage`. */
  readonly damage: StreamDamage | undefined
  /**
   * Returns the next chunks that end at or before `limitIndex`: at most `bytesMax`, but at least one chunk. They include
   * chunks without messages. Returns undefined if there are none, or if they are being read from disk; in that case the
   * reader's callback follows. Appends and commits do not call back.
   */
  read(limitIndex: number, bytesMax?: number): ChunkBatch | undefined
  /** The size of the next chunk, if it is known to be larger than a read buffer and to need a disk read. Otherwise 0. */
  nextLargeBytes(limitIndex: number): number
  /** Starts to load the chunk that `nextLargeBytes` has reported. The reader's callback follows. */
  loadAhead(): void
  /** Whether a `read` waits for the disk, so that the callback will follow. */
  readonly isLoading: boolean
  /** The memory of the chunks that the reader has read from disk. */
  readonly bufferedBytes: number
  skipDamage(): void
  close(): void
}

export interface StreamLog {
  /** The first stored index. A replica that ends before it must start over from `base()`. */
  readonly firstIndex: number
  /** The first offset that retention and head truncation have left. */
  readonly firstOffset: number
  /** The index and offset that the next chunk gets. */
  readonly endIndex: number
  readonly endOffset: number
  /** Everything below these is durable. */
  readonly syncedIndex: number
  readonly syncedOffset: number
  /** The highest value passed to `commit` since the log was opened. */
  readonly commitIndex: number
  /** The time of the last chunk, or 0. An earlier chunk can have a later time (CHUNKTIME-1). */
  readonly lastTimeMs: number
  /** How far the latest time of any stored chunk is ahead of the clock, or 0. O(segments). */
  readonly futureMs: number
  /** The time for the next chunk, if it is written at `timeMs`. A small step back repeats the last time. */
  nextTimeMs(timeMs: number): number
  /** The first offset of the last chunk that has messages, or -1. */
  readonly lastChunkOffset: number
  readonly epochs: readonly EpochStart[]
  readonly tracking: StreamTracking
  /** The damage found so far that has been neither repaired nor removed. */
  readonly damaged: readonly StreamDamage[]
  /** Whether `epochs` and `tracking` were computed without damaged chunks, and may lack entries until a repair. */
  readonly isStateIncomplete: boolean
  /**
   * Whether the log may have lost chunks that it had synced, because recovery has cut off its end, or because it was
   * reset or declared unverified. It stays set, also across restarts, until `markVerified`. It is also set while the
   * log has no segment, because a new log cannot be told from a lost one; call `markUnverified` for such a log before
   * copying chunks into it.
   */
  readonly isUnverified: boolean
  /** Whether the log is unverified only because recovery has removed what may have been a torn write. */
  readonly isOnlyCut: boolean
  /**
   * Whether the log is compacted and ends so long ago that other replicas may have removed later deletions. If it also
   * lacks committed chunks, it must start over, or it would keep the deleted keys.
   */
  readonly mayMissDeletions: boolean
  /** The memory of the publisher sequences, offsets and states. */
  readonly trackedBytes: number
  readonly diskBytes: number
  readonly oldestSegmentBytes: number
  readonly segmentCount: number
  readonly unsyncedBytes: number
  /** Called after `syncedIndex` has advanced. */
  onSynced: () => void
  /** Called once for each range that a read finds damaged. Damage found while opening is only in `damaged`. */
  onDamage: (damage: StreamDamage) => void

  configure(settings: StreamSettings): void
  /** A buffer to build the next chunk in, if reuse pays at this size. Only readers may use that chunk after `append`. */
  bufferFor(bytes: number): Buffer | undefined
  /** On the leader: seals the builder's content as the next chunk, and returns the chunk. */
  append(builder: ChunkBuilder, epoch: number): Buffer
  /**
   * On a replica: appends chunks from the leader's log, and keeps `chunks`, which must not change afterwards. The part
   * below `endIndex` is ignored, and gaps are accepted, because compaction leaves them. Returns false and appends
   * nothing if a chunk is invalid.
   */
  appendChunks(chunks: Buffer): boolean
  /** Starts to write and sync the appended chunks. Call it once per turn. */
  flush(): void
  /** Declares that the log below `index` will never be truncated. Retention and compaction stay below it. */
  commit(index: number): void
  /** Durably sets `isUnverified`. With `cut`, the missing end of the log may never have been confirmed (`isOnlyCut`). */
  markUnverified(file?: 'cut'): Promise<void>
  /** Durably clears `isUnverified`, unless it is set again meanwhile. An empty log gets its first segment. */
  markVerified(): Promise<void>
  /** The index up to which this log equals another log of the same stream. */
  commonIndex(epochs: readonly EpochStart[], endIndex: number): number
  /** Durably removes the chunks that end after `index`. Nothing may be appended until the promise resolves. */
  truncate(index: number): Promise<void>
  /** The tracking values after the synced chunks that end at or before `index`, or at `firstIndex` if that is later. */
  trackingAt(index: number): Promise<StreamTracking>
  /** Makes compaction keep the tracking entries that `trackingAt(index)` needs, until the next call. */
  keepTrackingAt(index: number): void
  /** The location, epochs and tracking state at `firstIndex`, encoded for another replica's `reset`. */
  base(): Promise<{ readonly index: number; readonly bytes: Buffer }>
  /**
   * Durably removes everything, and continues from another log's base, or from index 0. Nothing may be appended until
   * the promise resolves. Resolves to false, and changes nothing, if the base is invalid.
   */
  reset(base?: Buffer): Promise<boolean>
  /** `onReadable` is called when a `read` that returned undefined is worth repeating. */
  /**
   * `mayLoad` is asked during `read`, before a chunk that is larger than a read buffer is loaded from disk. If it returns
   * false, so that `read` returns undefined, no callback follows.
   */
  reader(from: ReadFrom, onReadable: () => void, mayLoad?: (bytes: number) => boolean): StreamReader
  /** The first offset of the first chunk written at or after `timeMs`, from `firstOffset` to `endOffset`. */
  offsetAt(timeMs: number): Promise<number>
  /** The time of the first message at or after `offset`, if there is one. */
  timeAt(offset: number): Promise<number | undefined>
  /**
   * Replaces damaged chunks with all chunks that another replica has in that range. Resolves to false if they are not
   * suitable. Rejects if the repair may succeed later, for example when the disk is full. `fromIndex` is the start of the
   * other replica's log, if its retention has removed the start of the range.
   */
  repair(damage: StreamDamage, chunks: Buffer, fromIndex?: number): Promise<boolean>
  /** Its passes read the synced chunks, and report damage through `onDamage`. */
  verification(): LogVerification
  /** Compacts the committed messages now, if compaction is configured. */
  compact(): Promise<void>
}
