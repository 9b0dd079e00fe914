/**
 * Writes blocks, one write and one sync at a time; what is appended meanwhile gathers into the next block, which is written
 * once somebody has asked for it.
 *
 * G1  At most one block is between its write and the end of its sync. So only the last block of a log can be torn, and
 *     a valid block behind an invalid one proves corruption.
 * G2  Blocks become durable in append order.
 * G3  After a write or a sync failed nothing is written and nothing is reported durable: the state of the file is
 *     unknown, and a later sync that succeeds would say nothing about it.
 * G4  Room is made before a block is written. Where there is none the block waits for it, and nothing is in doubt. On file systems
 *     that find out later it is written again, whole: whatever they have given up of it is in their cache anew.
 */
import { type DiskFile, DiskFullError } from '@warren/kernel'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { sealEntryBlock } from '../entries/entry-block.ts'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFile, SegmentFiles } from '../segments/segment-files.ts'
import type { Block, BlockQueue } from './block-queue.ts'

interface GroupCommitOptions {
  readonly files: SegmentFiles
  readonly blocks: BlockQueue
  /** The sequence of the last block on disk. */
  readonly blockSequence: number
  /** The block is synced. What is appended in this call is asked for by that, and joins what the next call appends. */
  onBlockDurable(block: Block): void
  /** The next write begins right after this, if it was asked for: a short while. */
  onDurable(): void
  onFailure(error: Error): void
}

export class GroupCommit {
  readonly #options: GroupCommitOptions
  readonly #files: SegmentFiles
  readonly #header = Buffer.alloc(BLOCK_HEADER_BYTES)
  #blockSequence: number
  #writing: Block | undefined = undefined
  /** The append sequence up to which writing was asked for. */
  #askedSequence = 0
  #failed = false
  #lacksRoom = false
  #isEnding = false
  /** The file of the segment that will follow, made while the one before it fills. */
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

  /** The disk is full, and blocks wait. */
  get lacksRoom(): boolean {
    return this.#lacksRoom
  }

  /** Begins to write what has gathered; when a write is under way, once that is done. */
  start(): void {
    this.#askedSequence = this.#options.blocks.appendedSequence
    this.#startNext()
  }

  /** The last thing that is asked for. Resolves when nothing is being written nor waiting, or cannot be written. */
  async idle(): Promise<void> {
    this.#isEnding = true
    this.start()
    while (this.#writing !== undefined && !this.#failed) {
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    }
  }

  /** Waits for the file made ahead, so that it can be closed. */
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
    if (file?.handle !== undefined && file.bytes >= block.offset + block.bytes) this.#write(block)
    else this.#openThenWrite(block)
  }

  /** Makes the file of the segment after `segment` in the background. */
  #prepareAfter(segment: Segment): void {
    const id = segment.id + 1
    if (this.#nextFile !== undefined && this.#nextFile.id >= id) return
    const file = this.#files.create(id, this.#files.segmentBytes).catch((error: unknown) => {
      // A full disk counts when the segment is needed, which tries again.
      if (!(error instanceof DiskFullError)) this.fail(new Error('preparing a log segment failed', { cause: error }))
      return undefined
    })
    this.#nextFile = { id, file }
  }

  #openThenWrite(block: Block): void {
    this.#makeRoom(block).then(
      () => {
        if (!this.#failed) this.#write(block)
      },
      (error: unknown) => this.fail(new Error('a log segment cannot be created', { cause: error })),
    )
  }

  async #makeRoom(block: Block): Promise<void> {
    for (;;) {
      const isLastTry = this.#isEnding
      try {
        await this.#openFile(block)
        this.#lacksRoom = false
        return
      } catch (error) {
        if (!(error instanceof DiskFullError)) throw error
        if (isLastTry) return this.#giveUp()
        this.#lacksRoom = true
        if (!this.#isEnding) await this.#files.roomLater(error)
      }
    }
  }

  /** What waits for room when the log is closed was never reported durable. */
  #giveUp(): void {
    this.#failed = true
    this.#wakeIdle()
  }

  async #openFile({ segment, offset, bytes }: Block): Promise<void> {
    const neededBytes = offset + bytes
    if (segment.file === undefined) {
      const prepared = this.#nextFile?.id === segment.id ? await this.#nextFile.file : undefined
      // The header of that file may be on disk, and two files must not hold one segment.
      if (this.#failed) return
      segment.file = prepared ?? (await this.#files.createWithin(segment.id, neededBytes, segment.capacity))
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
        this.#lacksRoom = false
        this.#completed(block)
      })
    })
  }

  #putAgain(text: string, error: Error, handle: DiskFile, parts: readonly Buffer[], block: Block): void {
    if (!(error instanceof DiskFullError)) this.fail(new Error(text, { cause: error }))
    else if (this.#isEnding) this.#giveUp()
    else {
      this.#lacksRoom = true
      void this.#files.roomLater(error).then(() => {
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
    if (segment.firstSequence === 0) segment.firstSequence = this.#blockSequence
    this.#writing = undefined
    const { blocks } = this.#options
    const appended = blocks.appendedSequence
    this.#options.onBlockDurable(block)
    if (blocks.appendedSequence > appended) this.#askedSequence = blocks.appendedSequence
    if (segment === blocks.segment) this.#prepareAfter(segment)
    // Telling first lets what is appended in answer join the next block, which would be half as large otherwise.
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
