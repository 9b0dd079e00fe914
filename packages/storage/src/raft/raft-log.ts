/**
 * What Raft must not forget: term and vote, entries, the last snapshot. One file, `raft.log`.
 *
 * R1  The file begins with one block that holds the whole state as of the file's making (snapshot, hard state,
 *     entries); each later block holds what one or more `persist` calls added. A compaction or a snapshot from the
 *     leader makes a new file with the next generation and replaces the old one atomically.
 * R2  One block is written and synced at a time, in the order of the calls. So a torn block can only be the last one,
 *     which nobody was told about: it is cut. A bad block before a good one is corruption, and refused.
 * R3  `done` without an error: all of the call is durable. After a failed write or sync every `done` has the error.
 * R4  On a full disk there is room in the file for what a cluster needs to live: votes, terms, who is up. A snapshot of the node's own
 *     finds none beside the old file, which then stays: it says the same in more words. What has to have room waits for it.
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
import { RaftState } from './raft-state.ts'

/**
 * The file has at least so much room behind the last block, as long as the disk gives it: some ten thousand elections. Made as much again
 * at a time, so that most syncs find no metadata of the file to write.
 */
const ROOM_BYTES = 1024 * 1024

interface RaftLogOptions {
  /** Whose log this is; checked when it is opened. */
  readonly nodeId?: string
  /** A random number below 2^32, another one each time. */
  readonly salt?: number
  /** Waited for now and then while the log is opened, so that the process does other things too. */
  readonly pause?: Pause
  /** 1 MiB: kept free in the file for a full disk. */
  readonly roomBytes?: number
}

interface RecoveredRaft {
  readonly log: RaftLog
  readonly hardState: RaftHardState
  /** Contiguous, from the one after the snapshot (from 1 without) on. */
  readonly entries: readonly RaftEntry[]
  readonly snapshot: RaftSnapshot | undefined
}

/** What one Ready asks to be on disk; in this order. */
export interface RaftPersist {
  /** From the leader: takes the place of everything stored. */
  readonly snapshot?: RaftSnapshot | undefined
  /** Take the place of what is stored from the first one's index on. */
  readonly entries?: readonly RaftEntry[] | undefined
  readonly hardState?: RaftHardState | undefined
  /** False when only the commit index moved: that may wait for the next call. Default true. */
  readonly mustSync?: boolean
}

export class RaftLog {
  readonly #disk: Disk
  readonly #crc32: Crc32
  /** Of this run; a file of an earlier one keeps its own salt. */
  readonly #salt: number
  readonly #roomBytes: number
  readonly #state: RaftState
  #file: DiskFile
  #fileBytes: number
  #header: FileHeader
  #owner: BlockOwner
  /** Where the next block goes. */
  #end: number
  #blockSequence: number
  /** Encoded entries of the next block. */
  #records: Buffer[] = []
  /** The next block ends with the hard state. */
  #hasNewHardState = false
  /** The next write makes a new file instead; for the leader's snapshot it has to. */
  #rewrites: 'no' | 'ifThereIsRoom' | 'always' = 'no'
  #lacksRoom = false
  /** Whether there is more room is to be seen later, or now. */
  #roomCheck: 'none' | 'later' | 'due' = 'none'
  #waiting: DiskDone[] = []
  #isBusy = false
  #isClosing = false
  #failure: Error | undefined = undefined
  #idleWaiters: (() => void)[] = []

  /** Makes the file when there is none. Rejects with a `CorruptLogError` when it cannot be what was written. */
  static async open(disk: Disk, crc32: Crc32, options: RaftLogOptions = {}): Promise<RecoveredRaft> {
    const nodeId = options.nodeId ?? ''
    const salt = options.salt ?? 0
    let contents = await disk.readFile(FILE_NAME)
    if (contents === undefined) {
      const header = { id: 1, nodeId, salt }
      contents = Buffer.concat(encodeFile(header, new RaftState(), crc32))
      await disk.replaceFile(FILE_NAME, contents)
    }
    const bytes = asBuffer(contents)
    const recovered = await recover(bytes, nodeId, crc32, options.pause ?? NO_PAUSE)
    const file = await disk.open(FILE_NAME, 'existing')
    // From here on it counts as durable, but the last block may be in the page cache only. A sync is not enough: Linux takes the
    // pages of a write that failed for clean. The first block was synced before the file got its name.
    if (recovered.blockSequence > 1) {
      await writeAndSync(file, [bytes.subarray(recovered.lastBlockAt, recovered.end)], recovered.lastBlockAt)
    }
    const roomBytes = options.roomBytes ?? ROOM_BYTES
    const log = new RaftLog({ disk, crc32, salt, roomBytes, file, fileBytes: bytes.length, recovered })
    const { hardState, entries, snapshot } = recovered.state
    return { log, hardState, entries: [...entries], snapshot }
  }

  private constructor(options: OpenFile) {
    const { recovered } = options
    this.#disk = options.disk
    this.#crc32 = options.crc32
    this.#salt = options.salt
    this.#roomBytes = options.roomBytes
    this.#file = options.file
    this.#fileBytes = options.fileBytes
    this.#state = recovered.state
    this.#header = recovered.header
    this.#owner = ownerOf('raft', recovered.header, options.crc32)
    this.#end = recovered.end
    this.#blockSequence = recovered.blockSequence
  }

  /** The first entry after the snapshot, stored or not. */
  get firstIndex(): number {
    return this.#state.firstIndex
  }

  /** Of the last entry, durable or on its way. */
  get lastIndex(): number {
    return this.#state.lastIndex
  }

  /** Bytes in use of the file: grows with each call, until a compaction. */
  get usedBytes(): number {
    return this.#end
  }

  /** The disk is full: what is left is for what a cluster cannot do without. */
  get lacksRoom(): boolean {
    return this.#lacksRoom
  }

  /** `done` once all of it is durable. Calls may overlap. `done` is never called before this returns. */
  persist(parts: RaftPersist, done: DiskDone): void {
    if (this.#failure === undefined) this.#add(parts)
    const isNeeded = parts.mustSync !== false || parts.snapshot !== undefined || (parts.entries?.length ?? 0) > 0
    if (isNeeded) this.#enqueue(done)
    else later(() => done(this.#failure))
  }

  /** Stores the node's own snapshot, and drops the entries up to its index. */
  compact(snapshot: RaftSnapshot, done: DiskDone): void {
    if (this.#failure === undefined) {
      this.#state.compact(snapshot)
      if (this.#rewrites === 'no') this.#rewrites = 'ifThereIsRoom'
    }
    this.#enqueue(done)
  }

  /** Writes what waits, then closes the file. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.#start()
    while (this.#isBusy) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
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
    if (this.#isBusy || this.#failure !== undefined) return
    // Without anyone waiting, and before a close, a new hard state may wait.
    if (this.#waiting.length === 0 && !(this.#isClosing && this.#hasNewHardState) && this.#roomCheck !== 'due') return
    this.#isBusy = true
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
    await this.#makeRoom(this.#end + blockBytes)
    if (blockBytes === 0) return
    const header = Buffer.alloc(BLOCK_HEADER_BYTES)
    this.#blockSequence += 1
    sealBlock(header, records, blockBytes, this.#blockSequence, this.#owner)
    const offset = this.#end
    this.#end += blockBytes
    await this.#write([header, ...records], offset)
  }

  /** Some file systems find out only now that there is no room; the whole block is written again then. */
  async #write(block: readonly Buffer[], offset: number): Promise<void> {
    for (;;) {
      try {
        await writeAndSync(this.#file, block, offset)
        this.#lacksRoom &&= this.#end + this.#roomBytes > this.#fileBytes
        return
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        this.#lacksRoom = true
        await this.#roomLater(error)
      }
    }
  }

  /** So that blocks can go up to `end`, with some room behind it if there is any. */
  async #makeRoom(end: number): Promise<void> {
    const isCheckedLater = this.#roomCheck === 'later'
    if (!isCheckedLater) this.#roomCheck = 'none'
    if (end + (isCheckedLater ? 0 : this.#roomBytes) <= this.#fileBytes) return
    for (;;) {
      try {
        const bytes = end + 2 * this.#roomBytes
        await this.#file.preallocate(bytes)
        this.#fileBytes = bytes
        this.#lacksRoom = false
        return
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        this.#lacksRoom = true
        if (end <= this.#fileBytes) return this.#checkRoomLater(error)
        await this.#roomLater(error)
      }
    }
  }

  #checkRoomLater(missing: DiskFullError): void {
    this.#roomCheck = 'later'
    void this.#disk.roomLater(missing).then(() => {
      if (this.#isClosing || this.#roomCheck !== 'later') return
      this.#roomCheck = 'due'
      this.#start()
    })
  }

  /** Nobody waits for room at the end. */
  #roomLater(missing: DiskFullError): Promise<void> {
    return this.#isClosing ? Promise.reject(missing) : this.#disk.roomLater(missing)
  }

  async #rewrite(): Promise<void> {
    for (;;) {
      const isNeeded = this.#rewrites === 'always'
      const [records, hasNewHardState] = [this.#records, this.#hasNewHardState]
      this.#rewrites = 'no'
      this.#records = [] // The state has their effect.
      this.#hasNewHardState = false
      try {
        return await this.#replaceFile()
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        this.#records = [...records, ...this.#records]
        this.#hasNewHardState ||= hasNewHardState
        // What follows a leader's snapshot that came meanwhile does not fit the old file.
        if (!isNeeded && !this.#hasSnapshotToKeep()) return this.#append()
        this.#rewrites = 'always'
        this.#lacksRoom = true
        await this.#roomLater(error)
      }
    }
  }

  #hasSnapshotToKeep(): boolean {
    return this.#rewrites === 'always'
  }

  /** By one with the state as it is now. */
  async #replaceFile(): Promise<void> {
    const header = { id: this.#header.id + 1, nodeId: this.#header.nodeId, salt: this.#salt }
    const parts = encodeFile(header, this.#state, this.#crc32)
    const end = lengthOf(parts)
    const room = Buffer.alloc(2 * this.#roomBytes)
    const old = this.#file
    await this.#disk.replaceFile(FILE_NAME, ...parts, room)
    this.#file = await this.#disk.open(FILE_NAME, 'existing')
    this.#header = header
    this.#owner = ownerOf('raft', header, this.#crc32)
    this.#end = end
    this.#fileBytes = end + room.length
    this.#blockSequence = 1
    this.#lacksRoom = false
    await old.close()
  }

  #completed(waiting: readonly DiskDone[]): void {
    this.#isBusy = false
    this.#start()
    if (!this.#isBusy) this.#wakeIdle()
    for (const done of waiting) done(undefined)
  }

  #failed(waiting: readonly DiskDone[], error: Error): void {
    this.#isBusy = false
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
  readonly roomBytes: number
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

/** After the caller's turn: a callback that comes before its call returns surprises. */
function later(call: () => void): void {
  void Promise.resolve().then(call)
}
