/**
 * Moves live messages out of pages and segments that are mostly dead. Otherwise one unconsumed message would retain a
 * whole page of memory, and its segment and all later ones on disk.
 *
 * COMPACT-1 On disk: when the segments are much larger than their live bytes, the messages of the oldest segment are
 * appended again. That segment is retired once the copies are durable (segment-retirement.ts). After a crash in
 * between, recovery finds both entries and the later one wins.
 * COMPACT-2 In memory: the live messages of sparse pages are copied into one page. Nothing is written, because the new
 * page refers to the same bytes of the same segment.
 * COMPACT-3 A copy names only the targets that still hold the message, because earlier settles do not apply to the
 * copy. A live message that was never shared is held by its only target. For a shared message, `isSettled` decides. If
 * it is not certain, the target is kept, so an acknowledged message may be redelivered after a restart. Without
 * `isSettled`, shared messages are not moved on disk.
 * COMPACT-4 Positions remain valid (`MessageMemory.move`).
 * COMPACT-5 When the log is idle, the segments before the newest take at most twice the live bytes, whatever the order
 * of consumption. Recently filled segments may take more, because most of their messages are consumed within seconds
 * and then need no copy.
 * COMPACT-6 Nothing is copied on disk while settled messages are still live (`pause`), because the copy would follow
 * their settle entry and recovery would find them again.
 * COMPACT-7 The queues' notes and last indexes take up to three times their size on top of COMPACT-5. They are no waste, and
 * neither are the oldest segments, which stay without a live message until enough are empty (segment-retirement.ts).
 *
 * The work is done in small steps, after each sync and in `maintain`. Disk compaction copies as many bytes as clients
 * append, plus a fixed rate, so it keeps up with them without delaying them noticeably.
 */
import { assert, type Epoch, type LogIndex, type Position, type QueueUid } from '@warren/kernel'
import {
  ENTRY_COUNT,
  ENTRY_KIND,
  getNumber,
  KIND_MESSAGE,
  MESSAGE_TARGETS,
  sealEntry,
  TARGET_BYTES,
  writeTarget,
} from '../entries/entry.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { Segment } from '../segments/segment.ts'
import type { BlockQueue } from '../writing/block-queue.ts'

/** The allowed ratio of segment size to live bytes. At 2, each appended byte causes at most one copied byte. */
const DISK_RATIO_MAX = 2
/** The fixed rate: bytes copied per call of `maintain`. This is a fraction of any disk's throughput. */
const DISK_BYTES_PER_CALL = 32 * 1024 * 1024
/** Limits a step to half a millisecond, and adds no more to the next sync than a few clients would. */
const DISK_BYTES_PER_STEP = 256 * 1024
/** The allowed ratio of pages in use to live bytes. */
const MEMORY_RATIO_MAX = 2
/** A page is sparse if at most this share of it is live. */
const SPARSE_SHARE = 0.25
const PAGES_PER_STEP = 128
const MEMORY_BYTES_PER_STEP = 1024 * 1024

/**
 * True only if the queue certainly no longer holds the message at `position`: the message was settled, the queue was
 * deleted, or it has another message under this index, which the copy would replace in a recovery.
 */
export type IsSettled = (uid: QueueUid, index: LogIndex, position: Position) => boolean

/** A queue that must recover a message after a restart, and the message's index in it. */
export interface Target {
  readonly uid: QueueUid
  readonly epoch: Epoch
  readonly index: LogIndex
}

interface CompactionOptions {
  readonly memory: MessageMemory
  readonly blocks: BlockQueue
  /** The segments in use, oldest first. */
  segments(): readonly Segment[]
  /** COMPACT-7. The size of the notes and last indexes. */
  repeatedBytes(): number
  isSettled(): IsSettled | undefined
  /** Called with the size of each appended copy. */
  appended(bytes: number): void
  /** Reads a paged-out page back and calls `step` when it has arrived. */
  requestPageIn(evicted: EvictedPage): void
  /** The waste allowed on top of the ratios. The disk slack applies only if the oldest segment filled recently. */
  readonly diskSlackBytes: number
  readonly memorySlackBytes: number
}

export class Compaction {
  readonly #options: CompactionOptions
  readonly #memory: MessageMemory
  /** A segment whose remaining messages could not be moved. */
  #stuck: Segment | undefined = undefined
  /** Iterates over all pages, continuing at each step. */
  #cursor: MapIterator<Page> | undefined = undefined
  /** The entry offsets of the targets that the current copy keeps. */
  readonly #liveTargets: number[] = []
  /** The id of the append segment at the last call of `maintain`. */
  #freshId = 0
  /** The id of the append segment one call earlier. Older segments get no slack. */
  #agedId = 0
  /** The number of bytes that may still be copied on disk. */
  #allowance = 0
  #pauses = 0
  #mergingPauses = 0

  constructor(options: CompactionOptions) {
    this.#options = options
    this.#memory = options.memory
  }

  /** COMPACT-6. Returns the function that ends the pause. */
  pause(): () => void {
    this.#pauses += 1
    return () => {
      this.#pauses -= 1
    }
  }

  /** Suspends COMPACT-2. Returns the function that ends the pause. */
  pauseMerging(): () => void {
    this.#mergingPauses += 1
    return () => {
      this.#mergingPauses -= 1
    }
  }

  /** Call about once a second. */
  maintain(): boolean {
    this.#agedId = this.#freshId
    this.#freshId = this.#options.blocks.segment.id
    this.#allowance = DISK_BYTES_PER_CALL
    return this.step(0)
  }

  /** `appendedBytes` were appended since the last step. Returns whether this step appended any copies. */
  step(appendedBytes: number): boolean {
    if (this.#mergingPauses === 0) this.#compactMemory()
    // Up to half of the appended bytes are copies. Copying as much again keeps up with the other half.
    this.#allowance = Math.min(DISK_BYTES_PER_CALL, this.#allowance + appendedBytes / 2)
    if (this.#allowance <= 0 || this.#pauses > 0) return false
    const moved = this.#compactDisk(Math.max(DISK_BYTES_PER_STEP, appendedBytes / 2))
    this.#allowance -= moved
    return moved > 0
  }

  /** See `MessageLog.addTarget`. */
  addTarget(position: Position, target: Target): boolean {
    const { page, at } = this.#memory.entryOf(position)
    const targets = page.view.getUint16(at + ENTRY_COUNT)
    for (let i = 0; i < targets; i += 1)
      if (getNumber(page.view, at + MESSAGE_TARGETS + i * TARGET_BYTES) === target.uid) return true
    // The copy would follow its settle entry, and recovery would find it again.
    if (targets > 0 && this.#pauses > 0) return false

    this.#reappendMessage(page, at, target)
    this.#memory.pages.freeIfDone(page)
    return true
  }

  /** Appends all live messages of the segment again that are in memory, whatever it wastes. */
  evacuate(segment: Segment): void {
    assert(this.#pauses === 0, 'COMPACT-6: no settled message is live')
    for (const page of this.#memory.pages.pagesOf(segment).inMemory) this.#reappend(page, Number.POSITIVE_INFINITY)
  }

  /** Returns the number of bytes appended. */
  #compactDisk(budget: number): number {
    const oldest = this.#options.segments().find(({ liveMessages }) => liveMessages > 0)
    if (oldest === undefined || oldest === this.#options.blocks.segment) return 0
    if (oldest === this.#stuck && this.#options.isSettled() === undefined) return 0
    if (oldest.pendingBlocks > 0 || !this.#isWasteful(oldest)) return 0
    let moved = 0
    for (const page of this.#memory.pages.pagesOf(oldest).inMemory) {
      if (moved >= budget) return moved
      moved += this.#reappend(page, budget - moved)
    }
    if (moved > 0) return moved // A page may still have messages to move.
    for (const evicted of this.#memory.pages.pagesOf(oldest).evicted) {
      if (evicted.isDamaged) continue // A damaged page disappears when its queues release the messages.
      this.#options.requestPageIn(evicted)
      return 0
    }
    if (oldest.liveMessages > 0) this.#stuck = oldest
    return 0
  }

  /** Implements COMPACT-5. */
  #isWasteful(oldest: Segment): boolean {
    let usedBytes = 0
    let liveBytes = 0
    for (const segment of this.#options.segments()) {
      if (segment.id < oldest.id) continue
      if (segment !== this.#options.blocks.segment) usedBytes += segment.capacity
      liveBytes += segment.liveBytes
    }
    const slackBytes = oldest.id < this.#agedId ? 0 : this.#options.diskSlackBytes
    return usedBytes > liveBytes * DISK_RATIO_MAX + this.#options.repeatedBytes() + slackBytes
  }

  /** Appends the live messages of a page again, up to about `budget` bytes. Returns the number of bytes appended. */
  #reappend(page: Page, budget: number): number {
    const { view, used } = page
    let moved = 0
    for (let at = 0; at < used && page.liveMessages > 0 && moved < budget; at += view.getUint32(at)) {
      if (view.getUint8(at + ENTRY_KIND) !== KIND_MESSAGE || !page.isLive(at)) continue
      if (page.isHuge && page.unsyncedExtents > 0) continue // A write reads the checksum that the copy would change.
      if (page.isShared(at) && this.#options.isSettled() === undefined) continue
      moved += this.#reappendMessage(page, at)
    }
    this.#memory.pages.freeIfDone(page)
    return moved
  }

  #reappendMessage(page: Page, at: number, added?: Target): number {
    const { blocks } = this.#options
    const liveTargets = this.#unsettledTargets(page, at)
    const targets = page.view.getUint16(at + ENTRY_COUNT)
    const newTargets = liveTargets.length + (added === undefined ? 0 : 1)
    const bytes = page.view.getUint32(at) - (targets - newTargets) * TARGET_BYTES
    const segment = newTargets > 0 ? blocks.reserve(bytes) : undefined
    // A huge entry that keeps its targets stays in the same memory, where only its checksum changes.
    const isInPlace = page.isHuge && added === undefined && newTargets === targets
    const to = isInPlace ? this.#memory.pages.takeSameMemory(page, segment) : this.#memory.pageFor(segment, bytes)
    const start = to.used
    this.#copy(page, at, to, liveTargets, added)
    this.#memory.move(page, at, to, start, bytes)
    if (segment === undefined) return 0
    if (!to.isHuge) sealEntry(to.view, start, start + bytes, segment.owner.seed)
    blocks.append(to, start, start + bytes)
    this.#options.appended(bytes)
    return bytes
  }

  /** Returns the entry offsets of the targets that still hold the message. Each call overwrites the same array. */
  #unsettledTargets(page: Page, at: number): readonly number[] {
    const { view } = page
    const isSettled = page.isShared(at) ? this.#options.isSettled() : undefined
    const position = this.#memory.firstPositionOf(page, at)
    this.#liveTargets.length = 0
    for (let i = view.getUint16(at + ENTRY_COUNT); i > 0; i -= 1) {
      const target = MESSAGE_TARGETS + (i - 1) * TARGET_BYTES
      const uid = getNumber(view, at + target) as QueueUid
      const index = getNumber(view, at + target + 12) as LogIndex
      if (isSettled === undefined || !isSettled(uid, index, position)) this.#liveTargets.unshift(target)
    }
    return this.#liveTargets
  }

  /** Copies the entry to `to.used` with only these targets and `added`, and advances `to.used`. */
  #copy(page: Page, at: number, to: Page, targets: readonly number[], added: Target | undefined): void {
    const start = to.used
    const end = at + page.view.getUint32(at)
    const content = at + MESSAGE_TARGETS + page.view.getUint16(at + ENTRY_COUNT) * TARGET_BYTES
    page.buffer.copy(to.buffer, start, at, at + MESSAGE_TARGETS)
    let into = start + MESSAGE_TARGETS
    for (const target of targets) {
      page.buffer.copy(to.buffer, into, at + target, at + target + TARGET_BYTES)
      into += TARGET_BYTES
    }
    if (added !== undefined) {
      writeTarget(to.view, into, added.uid, added.epoch, added.index)
      into += TARGET_BYTES
    }
    page.buffer.copy(to.buffer, into, content, end)
    to.used = into + end - content
    to.view.setUint32(start, to.used - start)
    to.view.setUint16(start + ENTRY_COUNT, (into - start - MESSAGE_TARGETS) / TARGET_BYTES)
  }

  #compactMemory(): void {
    const { pages, liveBytes } = this.#memory
    if (pages.usedBytes <= (liveBytes - pages.evictedLiveBytes) * MEMORY_RATIO_MAX + this.#options.memorySlackBytes) {
      this.#cursor = undefined
      return
    }
    this.#cursor ??= pages.all()
    const groups = new Map<Segment | undefined, Page[]>()
    let found = 0
    for (let i = 0; i < PAGES_PER_STEP && found < MEMORY_BYTES_PER_STEP; i += 1) {
      const next = this.#cursor.next()
      if (next.done === true) {
        this.#cursor = undefined
        break
      }
      const page = next.value
      if (!isSparse(page)) continue
      found += page.liveBytes
      const group = groups.get(page.segment)
      if (group === undefined) groups.set(page.segment, [page])
      else group.push(page)
    }
    for (const [segment, group] of groups) this.#gather(segment, group)
  }

  /** Copies the live messages of these pages into one page of exactly the required size. */
  #gather(segment: Segment | undefined, group: readonly Page[]): void {
    let bytes = 0
    for (const page of group) bytes += page.liveBytes
    const to = this.#memory.pages.takeExact(bytes, segment)
    to.sealed = true
    for (const page of group) {
      for (let at = 0; at < page.used && page.liveMessages > 0; at += page.view.getUint32(at)) {
        if (!page.isLive(at) || page.view.getUint8(at + ENTRY_KIND) !== KIND_MESSAGE) continue
        const start = to.used
        const end = at + page.view.getUint32(at)
        page.buffer.copy(to.buffer, start, at, end)
        if (!page.location.isEmpty && page.spill === undefined) to.location.add(start, page.location.offsetOf(at))
        to.used = start + end - at
        this.#memory.move(page, at, to, start, end - at)
      }
      this.#memory.pages.freeIfDone(page)
    }
  }
}

function isSparse(page: Page): boolean {
  if (!page.sealed || page.unsyncedExtents > 0 || page.liveMessages === 0) return false
  return page.liveBytes <= page.buffer.length * SPARSE_SHARE
}
