/**
 * The log of one node's messages: in memory while they are live, on disk while they must survive.
 *
 * An entry is written once into a chunk of memory, where it is read from as long as it lives; the same bytes go to disk
 * in blocks (block.ts), one write and sync at a time (group-commit.ts), into segments (segment-files.ts). Settles
 * (acknowledged, rejected, purged) are entries of the same log. The README draws the format.
 *
 * L1  An entry lies in one chunk, one block and one segment. The entries of a chunk are all of one segment, or in
 *     memory only.
 * L2  Bytes of a chunk do not change from `endMessage` on until the chunk is freed: no live message, sealed, and no
 *     write of it under way.
 * L3  `onDurable(upTo)`: every entry with an append sequence up to `upTo` survives a power loss.
 * L4  On recovery a message is there if it was durable and no durable settle after it names its index. What was not
 *     durable may be there or not, but a suffix only: entries are lost from the newest on.
 * L5  Segments go from the oldest on, when nothing in them is live (segment-retirement.ts).
 * L6  As long as a queue is not released, its last index is on disk: repeated before the segment goes that said so.
 * L7  After a failed write or sync nothing is reported durable; `onFailure` is called once. A full disk is no failure: what is
 *     appended waits for room.
 *
 * Hot: beginMessage, setTarget, endMessage, retain, appendSettle, locate, release. They allocate nothing but a chunk
 * when one is full and an extent when the chunk or block changes.
 */
import { assert, type Epoch, type LogIndex, type Position, type QueueUid } from '@warren/kernel'
import { BLOCK_HEADER_BYTES } from '../block.ts'
import type { MessageLogOptions } from '../message-log-options.ts'
import { DamagedMessages } from './damage/damaged-messages.ts'
import {
  FLAG_NUMBERED,
  KIND_MESSAGE,
  MESSAGE_TARGETS,
  sealEntry,
  TARGET_BYTES,
  TARGETS_MAX,
  writePrefix,
  writeTarget,
} from './entries/entry.ts'
import { Paging } from './paging/paging.ts'
import { LOG_UID, type OpenedLog, openLog } from './recovery/log-recovery.ts'
import type { RecoveredQueue, RecoveredQueues } from './recovery/recovered-queues.ts'
import type { HeadFacts } from './segments/away-messages.ts'
import { type LocatedMessage, MessageMemory } from './segments/message-memory.ts'
import { MESSAGE_BYTES_MIN, Page } from './segments/page.ts'
import type { SegmentFiles } from './segments/segment-files.ts'
import type { NoteTable } from './tables/note-table.ts'
import type { QueueTable } from './tables/queue-table.ts'
import type { IsSettled } from './upkeep/compaction.ts'
import { SegmentRetirement } from './upkeep/segment-retirement.ts'
import { Upkeep } from './upkeep/upkeep.ts'
import { type Block, BlockQueue } from './writing/block-queue.ts'
import { GroupCommit } from './writing/group-commit.ts'
import { QueueEntries } from './writing/queue-entries.ts'

export class MessageLog {
  /** Where the record of the message just begun goes: `recordBytes` from `recordOffset`. It stays there until the turn's end. */
  recordBuffer: Buffer
  recordOffset = 0
  /** Valid until the message is released, but overwritten by the next `locate`. */
  readonly located: LocatedMessage
  /** What `readHead` has found. */
  readonly head: HeadFacts
  /** Called once per sync with the append sequence up to which everything is durable. Set by the owner. */
  onDurable: (upTo: number) => void = () => {}
  /**
   * Whether a queue certainly no longer holds an index. Asked now and then for messages of several queues, to keep
   * segments few; without it one such message can keep all segments after it. Set by the owner.
   */
  isSettled: IsSettled | undefined = undefined

  readonly paging: Paging
  /** What is not as it was written. Whoever waits for a message asks there whether it will ever come. */
  readonly damage: DamagedMessages
  readonly #files: SegmentFiles
  readonly #memory: MessageMemory
  readonly #queues: QueueTable
  readonly #notes: NoteTable
  readonly #blocks: BlockQueue
  readonly #entries: QueueEntries
  readonly #commit: GroupCommit
  readonly #retirement: SegmentRetirement
  readonly #upkeep: Upkeep
  #durableSequence = 0
  #unsyncedBytes = 0
  #isClosing = false
  // The message between `beginMessage` and `endMessage`; `#openEnd` is 0 when there is none.
  #openPage: Page
  #openStart = 0
  #openEnd = 0
  #openTargets = 0

  /**
   * Recovers what is on disk. Rejects with a `CorruptLogError` when that cannot be what was written.
   * Cost: reads the log once, and its segments with live messages a second time.
   */
  static async open(options: MessageLogOptions): Promise<{ log: MessageLog; recovered: RecoveredQueues }> {
    const opened = await openLog(options)
    return { log: new MessageLog(options, opened), recovered: opened.recovered }
  }

  private constructor(options: MessageLogOptions, opened: OpenedLog) {
    this.#files = opened.files
    this.#queues = opened.queues
    this.#notes = opened.notes
    this.#memory = new MessageMemory(opened)
    this.damage = new DamagedMessages(this.#memory, opened.damaged)
    this.located = this.#memory.located
    this.head = this.#memory.head
    this.#openPage = new Page(Buffer.alloc(MESSAGE_BYTES_MIN), undefined, true) // Stands for "none": never in the store.
    this.recordBuffer = this.#openPage.buffer
    this.#blocks = new BlockQueue(opened.files, opened.appendSegment, (segment) => this.#retirement.add(segment))
    this.#commit = new GroupCommit({
      files: opened.files,
      blocks: this.#blocks,
      blockSequence: opened.blockSequence,
      onBlockDurable: (block) => this.#blockDurable(block),
      onDurable: () => this.onDurable(this.#durableSequence),
      onFailure: (error) => options.onFailure(error),
    })
    this.#retirement = new SegmentRetirement({
      files: opened.files,
      segments: opened.segments,
      repeatLastWords: (segmentId) => this.#entries.repeatLastWords(segmentId),
      repeatedBytes: () => this.#notes.size,
      appendedSequence: () => this.#blocks.appendedSequence,
      durableSequence: () => this.#durableSequence,
      onFailure: (error) => this.#commit.fail(error),
    })
    const appended = (bytes: number): void => {
      this.#unsyncedBytes += bytes
    }
    const { queues, notes } = opened
    this.#entries = new QueueEntries({ memory: this.#memory, blocks: this.#blocks, queues, notes, appended })
    this.paging = new Paging({
      files: opened.files,
      memory: this.#memory,
      damage: this.damage,
      log: options.log,
      memoryBytes: options.memoryBytes ?? Number.POSITIVE_INFINITY,
      onFailure: (error) => this.#commit.fail(error),
    })
    this.#upkeep = new Upkeep({
      sizes: options,
      opened,
      memory: this.#memory,
      blocks: this.#blocks,
      entries: this.#entries,
      appended,
      commit: this.#commit,
      retirement: this.#retirement,
      paging: this.paging,
      damage: this.damage,
      isSettled: () => this.isSettled,
      durableSequence: () => this.#durableSequence,
      movable: () => this.#compactMore(),
    })
    for (const [key, value] of opened.newNotes) {
      this.#entries.note(LOG_UID, 0 as Epoch, 0 as LogIndex, key, value)
    }
  }

  /** Of the newest entry that goes to disk; entries count from 1 in each run. */
  get appendedSequence(): number {
    return this.#blocks.appendedSequence
  }

  get durableSequence(): number {
    return this.#durableSequence
  }

  /** Appended for the disk and not yet durable. */
  get unsyncedBytes(): number {
    return this.#unsyncedBytes
  }

  /** The disk is full: what is appended waits in memory until there is room. */
  get lacksRoom(): boolean {
    return this.#commit.lacksRoom
  }

  /** Of the entries of messages that have references. */
  get liveBytes(): number {
    return this.#memory.liveBytes
  }

  get liveMessages(): number {
    return this.#memory.liveMessages
  }

  /** Of the chunks in use: what `memoryBytes` of the options bounds. */
  get contentBytes(): number {
    return this.#memory.pages.usedBytes
  }

  /** Of the chunks in memory, in use and pooled: what the log really takes. */
  get memoryBytes(): number {
    return this.#memory.pages.bytes
  }

  /** Of the log's files, spare ones included. */
  get diskBytes(): number {
    return this.#files.bytes
  }

  /**
   * Makes room for a message with one reference. The caller then writes its record (head and content) to `recordBuffer` at
   * `recordOffset`, calls `setTarget` for each target, and `endMessage`; no other append may come between.
   * Targets are queues that must find the message after a restart; `toDisk` false means none. `isNumbered` is what `isNumbered` tells.
   */
  beginMessage(toDisk: boolean, targetCount: number, recordBytes: number, isNumbered: boolean): Position {
    assert(this.#openEnd === 0, 'the message before this one was not ended')
    assert(targetCount <= TARGETS_MAX && (toDisk || targetCount === 0), 'targets do not fit the message')
    const recordStart = MESSAGE_TARGETS + targetCount * TARGET_BYTES
    const entryBytes = recordStart + recordBytes
    // A head and an AMQP content have 40 bytes at least; a copy may lose all targets, and must still fill a granule of live bits.
    assert(MESSAGE_TARGETS + recordBytes >= MESSAGE_BYTES_MIN, 'a message without content')
    const page = this.#memory.pageFor(toDisk ? this.#blocks.reserve(entryBytes) : undefined, entryBytes)
    const start = page.used
    writePrefix(page.view, start, entryBytes, KIND_MESSAGE, isNumbered ? FLAG_NUMBERED : 0, targetCount)
    this.#openPage = page
    this.#openStart = start
    this.#openEnd = start + entryBytes
    this.#openTargets = targetCount
    this.recordBuffer = page.buffer
    this.recordOffset = start + recordStart
    return this.#memory.positionOf(page, start)
  }

  /** Of the message just begun: target `i` of `targetCount`. */
  setTarget(i: number, uid: QueueUid, epoch: Epoch, index: LogIndex): void {
    assert(i < this.#openTargets, 'more targets than announced')
    const at = this.#openStart + MESSAGE_TARGETS + i * TARGET_BYTES
    writeTarget(this.#openPage.view, at, uid, epoch, index)
    this.#queues.mention(uid, epoch, index, this.#blocks.segment.id)
  }

  /** The append sequence to wait for in `onDurable`; 0 when the message does not go to disk. */
  endMessage(): number {
    const page = this.#openPage
    const start = this.#openStart
    const end = this.#openEnd
    assert(end > 0, 'no message was begun')
    this.#openEnd = 0
    this.#memory.add(page, start, end)
    if (page.segment === undefined) return 0
    sealEntry(page.view, start, end, page.segment.owner.seed)
    this.#unsyncedBytes += end - start
    return this.#blocks.append(page, start, end)
  }

  /** Adds references to a message, which begins with one: a message in n queues needs n-1 extra ones. */
  retain(position: Position, extraReferences: number): void {
    this.#memory.retain(position, extraReferences)
  }

  /**
   * The messages of a queue with these indexes are gone: `counts[i]` of them from `firsts[i]` on, for `ranges` of
   * them. `operationIndex` is the place of this operation itself among the queue's operations, 0 if it takes none.
   * Their positions must be released as well. Returns the append sequence.
   */
  appendSettle(
    uid: QueueUid,
    epoch: Epoch,
    operationIndex: LogIndex,
    firsts: Float64Array,
    counts: Float64Array,
    ranges: number,
  ): number {
    assert(this.#openEnd === 0, 'the message before this settle was not ended')
    return this.#entries.settle(uid, epoch, operationIndex, firsts, counts, ranges)
  }

  /**
   * A small fact of a queue, which `RecoveredQueue.notes` tells as long as the queue is not released; of each key the last value counts,
   * an empty one forgets it. It survives if anything does that was appended later. `operationIndex` as of a settle. Returns the append sequence.
   */
  appendNote(uid: QueueUid, epoch: Epoch, operationIndex: LogIndex, key: string, value: string): number {
    assert(this.#openEnd === 0, 'the message before this note was not ended')
    return this.#entries.note(uid, epoch, operationIndex, key, value)
  }

  /** Fills `head`, of a message that has a reference, wherever its contents are. */
  readHead(position: Position): void {
    this.#memory.readHead(position)
  }

  /** Hot. Whether there are messages whose contents are not here. */
  get hasPagedOut(): boolean {
    return this.#memory.pages.hasPagedOut
  }

  /** Hot. Whether `locate` may be called now: else the contents are only on disk, and `fetch` brings them. */
  isHere(position: Position): boolean {
    return this.#memory.isHere(position)
  }

  /**
   * Reads back what is not here. `arrived` is called once, not at once: when it has come or nobody needs it any more, and never if the log
   * is closed before. It stays until the end of that turn at least.
   */
  fetch(position: Position, arrived: () => void): void {
    this.paging.fetch(position, arrived)
  }

  /**
   * Reads a single message that is not here, for whoever wants few of those around it: they stay away, and so does it. Undefined when that
   * cannot be: `fetch` it then.
   */
  readApart(position: Position): Promise<LocatedMessage | undefined> {
    return this.paging.readApart(position)
  }

  /** Fills `located`. The message must have a reference, and be here (`isHere`). */
  locate(position: Position): void {
    this.#memory.locate(position)
  }

  /** Whether its producer keeps the message, and sends it again where it is in doubt. */
  isNumbered(position: Position): boolean {
    return this.#memory.isNumbered(position)
  }

  /** One reference less. With the last one the message is gone, and its memory once its chunk holds no other. */
  release(position: Position): void {
    this.#memory.release(position)
  }

  /**
   * The queue is gone for good: its last index need not be remembered. `unclaimed`, its recovered messages that nobody
   * took over, are released as well.
   */
  releaseQueue(uid: QueueUid, unclaimed?: RecoveredQueue): void {
    this.#queues.forget(uid)
    this.#notes.forget(uid)
    if (unclaimed === undefined) return
    for (const position of unclaimed.positions) this.release(position as Position)
  }

  /** Begins to write what was appended; when a write is under way, once that is done. Not once it closes. */
  flush(): void {
    if (this.#commit.hasFailed || this.#isClosing) return
    if (!this.#commit.isWriting) this.#retirement.step()
    this.#commit.start()
  }

  /**
   * To be called now and then, each second or so: moves live messages out of memory and segments that are mostly dead,
   * which also happens after each sync, but a log without persistent messages has none; and gives back free memory.
   * About a millisecond; some more while there is much to give back.
   */
  maintain(): void {
    assert(this.#openEnd === 0, 'the message before this was not ended')
    if (this.#commit.hasFailed || this.#isClosing) return
    this.#upkeep.maintain()
    this.flush() // Gives up segments, too, that have emptied since the last write.
  }

  /** Writes and syncs what was appended, then closes the files. After a failure it only closes. */
  async close(): Promise<void> {
    assert(!this.#isClosing, 'the log is closed twice')
    this.#isClosing = true
    await this.#commit.idle()
    await this.#retirement.idle()
    await this.paging.close()
    for (const { summarizing } of this.#retirement.segments) await summarizing
    const next = await this.#commit.nextFile()
    if (next !== undefined) await this.#files.closeFile(next)
    for (const segment of this.#retirement.segments) {
      if (segment.file !== undefined) await this.#files.closeFile(segment.file)
    }
    await this.#files.close()
  }

  #blockDurable(block: Block): void {
    this.#durableSequence = block.lastSequence
    let offset = block.offset + BLOCK_HEADER_BYTES
    for (const { page, start, end } of block.extents) {
      this.#unsyncedBytes -= end - start
      page.place.add(start, offset)
      offset += end - start
      this.#memory.written(page)
    }
    this.#retirement.closeIfComplete(block.segment)
    if (!this.#isClosing) this.#upkeep.step(block.bytes)
  }

  #compactMore(): void {
    if (this.#commit.hasFailed || this.#isClosing || this.lacksRoom) return
    if (this.#upkeep.compactMore()) this.flush()
  }
}
