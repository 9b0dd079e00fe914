/**
 * Writes and syncs one block at a time. Entries appended meanwhile collect in the next block, which is written once a
 * flush has been requested for it.
 *
 * SYNC-1 At most one block is between the start of its write and the end of its sync. A crash can therefore tear only
 * the last block, and a valid block after an invalid one proves corruption.
 * SYNC-2 Blocks become durable in append order.
 * SYNC-3 After a failed write or sync, nothing more is written or reported durable. The state of the file is unknown,
 * and a later successful sync would prove nothing about the failed data.
 * SYNC-4 Space is allocated before a block is written. On a full disk the block waits, and the file stays in a known
 * state. If the file system reports a full disk only at the write or sync, the whole block is written again, which
 * restores any data that the OS page cache has dropped.
 */
import { type DiskFile, DiskFullError } from '@warren/kernel'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { joinChecksum } from '../entries/checksum.ts'
import { entryChecksum, sealHugeEntry } from '../entries/entry.ts'
import { NO_ENTRIES, sealEntryBlock } from '../entries/entry-block.ts'
import type { Page } from '../segments/page.ts'
import type { Segment, SegmentFile } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import type { Block, BlockQueue } from './block-queue.ts'

/**
 * Until this share of a segment is full, the next file waits for the previous segment to be retired. Reusing that file
 * saves writing a whole segment of zeroes and removing a file, both of which delay the syncs of messages.
 */
const REUSE_WAIT_SHARE = 1 / 16

interface GroupCommitOptions {
  readonly files: SegmentFiles
  readonly blocks: BlockQueue
  /** The sequence of the last block on disk. */
  readonly blockSequence: number
  /** Called after a block is synced. Entries appended during this call are flushed with the next block. */
  onBlockDurable(block: Block): void
  /** Called after `onBlockDurable`. It must return quickly, because the next write waits for it. */
  onDurable(): void
  onFailure(error: Error): void
}

export class GroupCommit {
  /** While this is false, no file is created in advance, and a new one grows with each block. */
  preallocates = true
  /** The sequence of the last block that was synced since the log was opened, or 0. */
  syncedBlock = 0
  readonly #options: GroupCommitOptions
  readonly #files: SegmentFiles
  readonly #header = Buffer.alloc(BLOCK_HEADER_BYTES)
  #blockSequence: number
  #writing: Block | undefined = undefined
  /** The append sequence up to which a flush has been requested. */
  #askedSequence = 0
  #failed = false
  #isDiskFull = false
  /** Whether the next block waits for its file. */
  #isAllocating = false
  #isEnding = false
  /** The file for the next segment, created while the current one fills. */
  #nextFile: { readonly id: number; readonly file: Promise<SegmentFile | undefined> } | undefined = undefined
  #idleWaiters: (() => void)[] = []

  constructor(options: GroupCommitOptions) {
    this.#options = options
    this.#files = options.files
    this.#blockSequence = options.blockSequence
  }

  get isWriting(): boolean {
    return this.#writing !== undefined
  }

  get hasFailed(): boolean {
    return this.#failed
  }

  /** Whether blocks are waiting for disk space. */
  get isDiskFull(): boolean {
    return this.#isDiskFull || (this.#isAllocating && this.#files.isWaitingForSpace)
  }

  /** Starts writing the appended entries, after the current write if there is one. */
  start(): void {
    this.#askedSequence = this.#options.blocks.appendedSequence
    this.#startNext()
  }

  /** The final flush before closing. Resolves when everything is written, or when writing has failed. */
  async idle(): Promise<void> {
    this.#isEnding = true
    this.start()
    while (this.#writing !== undefined && !this.#failed) {
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    }
  }

  /** Waits for the file that was created in advance, so that the caller can close it. */
  async nextFile(): Promise<SegmentFile | undefined> {
    return this.#nextFile?.file
  }

  fail(error: Error): void {
    if (this.#failed) return
    this.#failed = true
    this.#wakeIdle()
    this.#options.onFailure(error)
  }

  #startNext(): void {
    if (this.#writing !== undefined || this.#failed) return
    const block = this.#options.blocks.take()
    if (block === undefined) return
    this.#writing = block
    const file = block.segment.file
    const page = block.extents[0]?.page
    if (page?.isHuge === true)
      this.#writeAfter(Promise.all([this.#allocate(block), this.#sealHuge(block, page)]), block)
    else if (file?.handle !== undefined && file.bytes >= block.offset + block.bytes) this.#write(block)
    else this.#writeAfter(this.#allocate(block), block)
  }

  /** Creates the file for the next segment in the background. */
  #prepareAfter(segment: Segment): void {
    const id = segment.id + 1
    if (this.#nextFile !== undefined) {
      const mayWait = !this.#files.hasSpare && segment.end < segment.capacity * REUSE_WAIT_SHARE
      if (this.#nextFile.id >= id || mayWait) return
    }
    const file = this.#files.create(id, this.#files.segmentBytes).catch((error: unknown) => {
      // A full disk is handled when the segment is needed and its creation is retried.
      if (!(error instanceof DiskFullError)) this.fail(new Error('preparing a log segment failed', { cause: error }))
      return undefined
    })
    this.#nextFile = { id, file }
  }

  /** The huge entry is the only one in its block. */
  async #sealHuge(block: Block, { view }: Page): Promise<void> {
    await sealHugeEntry(view, block.segment.owner.seed, this.#files.pause)
    block.checksum = joinChecksum(NO_ENTRIES, entryChecksum(view, 0))
  }

  #writeAfter(prepared: Promise<unknown>, block: Block): void {
    this.#isAllocating = true
    prepared.then(
      () => {
        this.#isAllocating = false
        if (!this.#failed) this.#write(block)
      },
      (error: unknown) => this.fail(new Error('creating a log segment failed', { cause: error })),
    )
  }

  async #allocate(block: Block): Promise<void> {
    for (;;) {
      const isLastTry = this.#isEnding
      try {
        await this.#openFile(block)
        this.#isDiskFull = false
        return
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        if (isLastTry) return this.#giveUp()
        this.#isDiskFull = true
        if (!this.#isEnding) await this.#files.waitForSpace(error)
      }
    }
  }

  /** Drops the blocks that still wait for space when the log closes. They were never reported durable. */
  #giveUp(): void {
    this.#failed = true
    this.#wakeIdle()
  }

  async #openFile({ segment, offset, bytes }: Block): Promise<void> {
    const neededBytes = offset + bytes
    if (segment.file === undefined) {
      const prepared = this.#nextFile?.id === segment.id ? await this.#nextFile.file : undefined
      // After a failed preparation the header may be on disk, and two files must not hold one segment.
      if (this.#failed) return
      segment.file =
        prepared ??
        (await this.#files.createWithin(segment.id, neededBytes, this.preallocates ? segment.capacity : neededBytes))
    }
    await this.#files.grow(segment.file, neededBytes)
  }

  #write(block: Block): void {
    const handle = block.segment.file?.handle
    if (handle === undefined) {
      this.fail(new Error('the file of a log segment is closed'))
      return
    }
    this.#blockSequence += 1
    const parts: Buffer[] = []
    for (const extent of block.extents) parts.push(extent.page.buffer.subarray(extent.start, extent.end))
    sealEntryBlock(this.#header, block.bytes, this.#blockSequence, block.checksum, block.segment.owner)
    parts.unshift(this.#header)
    this.#put(handle, parts, block)
  }

  #put(handle: DiskFile, parts: readonly Buffer[], block: Block): void {
    handle.write(parts, block.offset, (writeError) => {
      if (writeError !== undefined) return this.#putAgain('writing the log failed', writeError, handle, parts, block)
      handle.sync((syncError) => {
        if (syncError !== undefined) return this.#putAgain('syncing the log failed', syncError, handle, parts, block)
        this.#isDiskFull = false
        this.#completed(block)
      })
    })
  }

  #putAgain(text: string, error: Error, handle: DiskFile, parts: readonly Buffer[], block: Block): void {
    if (!(error instanceof DiskFullError)) this.fail(new Error(text, { cause: error }))
    else if (this.#isEnding) this.#giveUp()
    else {
      this.#isDiskFull = true
      void this.#files.waitForSpace(error).then(() => {
        if (!this.#failed) this.#put(handle, parts, block)
      })
    }
  }

  #completed(block: Block): void {
    if (this.#failed) return
    const segment = block.segment
    segment.pendingBlocks -= 1
    segment.durableBlocks += 1
    segment.lastBlockAt = block.offset
    segment.lastSequence = this.#blockSequence
    this.syncedBlock = this.#blockSequence
    if (segment.firstSequence === 0) segment.firstSequence = this.#blockSequence
    this.#writing = undefined
    const { blocks } = this.#options
    const appended = blocks.appendedSequence
    this.#options.onBlockDurable(block)
    if (blocks.appendedSequence > appended) this.#askedSequence = blocks.appendedSequence
    if (segment === blocks.segment && this.preallocates) this.#prepareAfter(segment)
    // Report first, so that entries appended in response join the next block. It would otherwise be half as large.
    this.#options.onDurable()
    if (block.lastSequence < this.#askedSequence || this.#idleWaiters.length > 0) this.#startNext()
    if (this.#writing === undefined) this.#wakeIdle()
  }

  #wakeIdle(): void {
    const waiters = this.#idleWaiters
    this.#idleWaiters = []
    for (const resolve of waiters) resolve()
  }
}
