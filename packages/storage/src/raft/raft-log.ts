/**
 * Stores Raft's persistent state in one file, `raft.log`: term, vote, entries and the latest snapshot.
 *
 * RAFTLOG-1 The first block holds the whole state at the time the file was created. Each later block holds the changes
 * from one or more `persist` calls. A compaction or a snapshot from the leader atomically replaces the file with one of
 * the next generation.
 * RAFTLOG-2 Blocks are written and synced one at a time, in call order. A crash can therefore tear only the last block,
 * which was never reported durable and is discarded. An invalid block before a valid one is corruption.
 * RAFTLOG-3 `done` without an error means that everything in the call is durable. After a failed write or sync, every
 * `done` receives the error.
 * RAFTLOG-4 The file has reserved space, so that votes, terms and node status can still be stored on a full disk. A
 * compaction that does not fit is skipped, because the old file holds the same state. Other writes wait for space.
 * RAFTLOG-5 Before the reserve, the file has spare space, so that a full disk does not stop changes at once. Once
 * `isReserveInUse`, a cluster that needs this node for its majority must refuse other than essential entries.
 * RAFTLOG-6 The file is replaced only to store a new snapshot, so a stored snapshot is not kept in memory.
 */
import { type Disk, type DiskDone, type DiskFile, DiskFullError } from '@warren/kernel'
import { BLOCK_HEADER_BYTES, type BlockOwner, type Crc32, sealBlock } from '../block.ts'
import { type FileHeader, ownerOf } from '../file-header.ts'
import { NO_PAUSE, type Pause } from '../pause.ts'
import { encodeFile, FILE_NAME, lengthOf, type Recovered, recover } from './raft-file.ts'
import {
  asBuffer,
  encodeEntry,
  encodeHardState,
  type RaftEntry,
  type RaftHardState,
  type RaftSnapshot,
} from './raft-record.ts'
import { StoredRaftState } from './raft-state.ts'

/**
 * The minimum reserve after the last block, enough for about ten thousand elections. The file grows by at least this
 * much at a time, so most syncs have no file metadata to write.
 */
const RESERVE_BYTES = 1024 * 1024

interface RaftLogOptions {
  /** Written into the file header and checked during recovery. */
  readonly nodeId?: string
  /** A random number below 2^32, different for each run. */
  readonly salt?: number
  /** Awaited regularly during recovery and compaction, so that the process stays responsive. */
  readonly pause?: Pause
  /** The space reserved in the file for a full disk. Default 1 MiB. */
  readonly reserveBytes?: number
  /** See RAFTLOG-5. Default 0. */
  readonly spareBytes?: number
}

interface RecoveredRaft {
  readonly log: RaftLog
  readonly hardState: RaftHardState
  /** Contiguous, starting after the snapshot, or at index 1 without one. */
  readonly entries: readonly RaftEntry[]
  readonly snapshot: RaftSnapshot | undefined
}

/** The state that one `Ready` needs persisted. The parts are applied in this order. */
export interface RaftPersist {
  /** A snapshot from the leader. It replaces the stored snapshot and all entries. */
  readonly snapshot?: RaftSnapshot | undefined
  /** These replace the stored entries from the first one's index on. */
  readonly entries?: readonly RaftEntry[] | undefined
  readonly hardState?: RaftHardState | undefined
  /** False if only the commit index changed, which may wait for the next write. Default true. */
  readonly mustSync?: boolean
}

export class RaftLog {
  readonly #disk: Disk
  readonly #crc32: Crc32
  /** The salt for new files. A file from an earlier run keeps its own. */
  readonly #salt: number
  readonly #pause: Pause
  readonly #reserveBytes: number
  readonly #spareBytes: number
  readonly #state: StoredRaftState
  #file: DiskFile
  #fileBytes: number
  #header: FileHeader
  #owner: BlockOwner
  /** The offset for the next block. */
  #end: number
  #blockSequence: number
  /** The encoded entries for the next block. */
  #records: Buffer[] = []
  /** Whether the next block must end with the hard state. */
  #hasNewHardState = false
  /** Whether the next write replaces the file. A snapshot from the leader requires it. */
  #rewrites: 'no' | 'ifThereIsRoom' | 'always' = 'no'
  #isDiskFull = false
  /** The state of the retry that restores the reserve after the disk was full. */
  #spaceCheck: 'none' | 'later' | 'due' = 'none'
  #waiting: DiskDone[] = []
  /** `blocked`: the write in progress has had to wait for space. */
  #writeState: 'none' | 'running' | 'blocked' = 'none'
  #isClosing = false
  #failure: Error | undefined = undefined
  #idleWaiters: (() => void)[] = []

  /** Creates the file if it does not exist. Rejects with a `CorruptLogError` if it is corrupt. */
  static async open(disk: Disk, crc32: Crc32, options: RaftLogOptions = {}): Promise<RecoveredRaft> {
    const nodeId = options.nodeId ?? ''
    const salt = options.salt ?? 0
    const pause = options.pause ?? NO_PAUSE
    let contents = await disk.readFile(FILE_NAME)
    if (contents === undefined) {
      const header = { id: 1, nodeId, salt }
      contents = Buffer.concat(await encodeFile(header, new StoredRaftState(), crc32, pause))
      await disk.replaceFile(FILE_NAME, contents)
    }
    const bytes = asBuffer(contents)
    const recovered = await recover(bytes, nodeId, crc32, pause)
    const file = await disk.open(FILE_NAME, 'existing')
    // The last block counts as durable from now on, but may be only in the OS page cache. A sync is not enough, because
    // Linux marks OS pages clean after a failed write. The first block was synced before the file's rename.
    if (recovered.blockSequence > 1) {
      await writeAndSync(file, [bytes.subarray(recovered.lastBlockAt, recovered.end)], recovered.lastBlockAt)
    }
    const { reserveBytes = RESERVE_BYTES, spareBytes = 0 } = options
    const log = new RaftLog({
      disk,
      crc32,
      salt,
      pause,
      reserveBytes,
      spareBytes,
      file,
      fileBytes: bytes.length,
      recovered,
    })
    const { hardState, entries, snapshot } = recovered.state
    recovered.state.releaseSnapshot(snapshot)
    return { log, hardState, entries: [...entries], snapshot }
  }

  private constructor(options: OpenFile) {
    const { recovered } = options
    this.#disk = options.disk
    this.#crc32 = options.crc32
    this.#salt = options.salt
    this.#pause = options.pause
    this.#reserveBytes = options.reserveBytes
    this.#spareBytes = options.spareBytes
    this.#file = options.file
    this.#fileBytes = options.fileBytes
    this.#state = recovered.state
    this.#header = recovered.header
    this.#owner = ownerOf('raft', recovered.header, options.crc32)
    this.#end = recovered.end
    this.#blockSequence = recovered.blockSequence
  }

  /** The index after the snapshot, whether or not that entry exists. */
  get firstIndex(): number {
    return this.#state.firstIndex
  }

  /** Includes entries that are not yet durable. */
  get lastIndex(): number {
    return this.#state.lastIndex
  }

  /** The used part of the file, which grows until the next compaction. */
  get usedBytes(): number {
    return this.#end
  }

  /** Whether the file cannot grow. */
  get isDiskFull(): boolean {
    return this.#isDiskFull || this.#disk.isWaitingForSpace === true
  }

  /** Whether a write waits for space. Later writes queue behind it. */
  get isBlocked(): boolean {
    // The replacement of the file waits inside the disk if the sync of the directory finds no space.
    return this.#writeState === 'blocked' || this.#disk.isWaitingForSpace === true
  }

  /** Whether the disk is full and the spare space is used up (RAFTLOG-5). */
  get isReserveInUse(): boolean {
    return this.isBlocked || (this.#isDiskFull && this.#end + this.#reserveBytes > this.#fileBytes)
  }

  /** Calls `done` asynchronously once all parts are durable. Calls may overlap. */
  persist(parts: RaftPersist, done: DiskDone): void {
    if (this.#failure === undefined) this.#add(parts)
    const isNeeded = parts.mustSync !== false || parts.snapshot !== undefined || (parts.entries?.length ?? 0) > 0
    if (isNeeded) this.#enqueue(done)
    else later(() => done(this.#failure))
  }

  /** Stores the node's own snapshot, and drops the entries up to its index. */
  compact(snapshot: RaftSnapshot, done: DiskDone): void {
    if (this.#failure === undefined) {
      const isNew = this.#state.compact(snapshot)
      if (isNew && this.#rewrites === 'no') this.#rewrites = 'ifThereIsRoom'
    }
    this.#enqueue(done)
  }

  /** Finishes the pending writes, then closes the file. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.#start()
    while (this.#writeState !== 'none') await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    await this.#file.close()
  }

  #add(parts: RaftPersist): void {
    if (parts.snapshot !== undefined) {
      this.#state.install(parts.snapshot)
      this.#rewrites = 'always'
    }
    for (const entry of parts.entries ?? []) {
      this.#state.put(entry)
      this.#records.push(encodeEntry(entry))
    }
    if (parts.hardState !== undefined) {
      this.#state.hardState = parts.hardState
      this.#hasNewHardState = true
    }
  }

  #enqueue(done: DiskDone): void {
    const failure = this.#failure
    if (failure !== undefined) {
      later(() => done(failure))
      return
    }
    this.#waiting.push(done)
    this.#start()
  }

  #start(): void {
    if (this.#writeState !== 'none' || this.#failure !== undefined) return
    // A hard state that no caller waits for is written with the next block, or at close.
    if (this.#waiting.length === 0 && !(this.#isClosing && this.#hasNewHardState) && this.#spaceCheck !== 'due') return
    this.#writeState = 'running'
    const waiting = this.#waiting
    this.#waiting = []
    const write = this.#rewrites === 'no' ? this.#append() : this.#rewrite()
    write.then(
      () => this.#completed(waiting),
      (error: unknown) => this.#failed(waiting, new Error('writing the Raft log failed', { cause: error })),
    )
  }

  async #append(): Promise<void> {
    const records = this.#records
    this.#records = []
    if (this.#hasNewHardState) records.push(encodeHardState(this.#state.hardState))
    this.#hasNewHardState = false
    const blockBytes = records.length === 0 ? 0 : BLOCK_HEADER_BYTES + lengthOf(records)
    await this.#allocate(this.#end + blockBytes)
    if (blockBytes === 0) return
    const header = Buffer.alloc(BLOCK_HEADER_BYTES)
    this.#blockSequence += 1
    sealBlock(header, records, blockBytes, this.#blockSequence, this.#owner)
    const offset = this.#end
    this.#end += blockBytes
    await this.#write([header, ...records], offset)
  }

  /** Some file systems report a full disk only at the write or sync. The whole block is then written again. */
  async #write(block: readonly Buffer[], offset: number): Promise<void> {
    for (;;) {
      try {
        await writeAndSync(this.#file, block, offset)
        this.#isDiskFull &&= this.#end + this.#spareBytes + this.#reserveBytes > this.#fileBytes
        return
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        this.#isDiskFull = true
        await this.#waitForSpace(error)
      }
    }
  }

  /** Preallocates the file up to `end`, plus the reserve if the disk has space for it. */
  async #allocate(end: number): Promise<void> {
    const isCheckedLater = this.#spaceCheck === 'later'
    if (!isCheckedLater) this.#spaceCheck = 'none'
    if (end + (isCheckedLater ? 0 : this.#spareBytes + this.#reserveBytes) <= this.#fileBytes) return
    for (;;) {
      try {
        const bytes = end + this.#spareBytes + 2 * this.#reserveBytes
        await this.#file.preallocate(bytes)
        this.#fileBytes = bytes
        this.#isDiskFull = false
        return
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        this.#isDiskFull = true
        if (end <= this.#fileBytes) return this.#checkSpaceLater(error)
        await this.#waitForSpace(error)
      }
    }
  }

  #checkSpaceLater(missing: DiskFullError): void {
    this.#spaceCheck = 'later'
    void this.#disk.waitForSpace(missing).then(() => {
      if (this.#isClosing || this.#spaceCheck !== 'later') return
      this.#spaceCheck = 'due'
      this.#start()
    })
  }

  /** Rejects instead of waiting once the log is closing. */
  #waitForSpace(missing: DiskFullError): Promise<void> {
    this.#writeState = 'blocked'
    return this.#isClosing ? Promise.reject(missing) : this.#disk.waitForSpace(missing)
  }

  async #rewrite(): Promise<void> {
    for (;;) {
      const isNeeded = this.#rewrites === 'always'
      const [records, hasNewHardState] = [this.#records, this.#hasNewHardState]
      this.#rewrites = 'no'
      this.#records = [] // `#state` already includes these records.
      this.#hasNewHardState = false
      try {
        return await this.#replaceFile()
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        this.#records = [...records, ...this.#records]
        this.#hasNewHardState ||= hasNewHardState
        // If a snapshot from the leader arrived meanwhile, the entries after it cannot be appended to the old file.
        if (!isNeeded && !this.#hasSnapshotToKeep()) return this.#append()
        this.#rewrites = 'always'
        this.#isDiskFull = true
        await this.#waitForSpace(error)
      }
    }
  }

  #hasSnapshotToKeep(): boolean {
    return this.#rewrites === 'always'
  }

  /** Replaces the file with one that holds the current state. */
  async #replaceFile(): Promise<void> {
    const header = { id: this.#header.id + 1, nodeId: this.#header.nodeId, salt: this.#salt }
    const { snapshot } = this.#state
    const parts = await encodeFile(header, this.#state, this.#crc32, this.#pause)
    const end = lengthOf(parts)
    const buffer = Buffer.alloc(this.#spareBytes + 2 * this.#reserveBytes)
    const old = this.#file
    await this.#disk.replaceFile(FILE_NAME, ...parts, buffer)
    this.#file = await this.#disk.open(FILE_NAME, 'existing')
    this.#header = header
    this.#owner = ownerOf('raft', header, this.#crc32)
    this.#end = end
    this.#fileBytes = end + buffer.length
    this.#blockSequence = 1
    this.#state.releaseSnapshot(snapshot)
    this.#isDiskFull = false
    await old.close()
  }

  #completed(waiting: readonly DiskDone[]): void {
    this.#writeState = 'none'
    this.#start()
    if (this.#writeState === 'none') this.#wakeIdle()
    for (const done of waiting) done(undefined)
  }

  #failed(waiting: readonly DiskDone[], error: Error): void {
    this.#writeState = 'none'
    this.#failure = error
    const all = [...waiting, ...this.#waiting]
    this.#waiting = []
    this.#wakeIdle()
    for (const done of all) done(error)
  }

  #wakeIdle(): void {
    const waiters = this.#idleWaiters
    this.#idleWaiters = []
    for (const resolve of waiters) resolve()
  }
}

interface OpenFile {
  readonly disk: Disk
  readonly crc32: Crc32
  readonly salt: number
  readonly pause: Pause
  readonly reserveBytes: number
  readonly spareBytes: number
  readonly file: DiskFile
  readonly fileBytes: number
  readonly recovered: Recovered
}

function writeAndSync(file: DiskFile, buffers: readonly Buffer[], offset: number): Promise<void> {
  return new Promise((resolve, reject) => {
    file.write(buffers, offset, (writeError) => {
      if (writeError !== undefined) reject(writeError)
      else file.sync((syncError) => (syncError === undefined ? resolve() : reject(syncError)))
    })
  })
}

/** Defers a callback, so that it never runs before the call that registered it has returned. */
function later(call: () => void): void {
  void Promise.resolve().then(call)
}
