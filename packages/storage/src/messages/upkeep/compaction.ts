/**
 * Moves the few live messages out of stretches that are mostly dead: one message that nobody consumes must not keep a
 * mebibyte of memory, nor all segments that were written after it.
 *
 * C1  On disk: when the segments in use are much more than the live bytes in them, messages of the oldest segment are
 *     appended again. The old segment is given up when the copies are durable (segment-retirement.ts); a crash in
 *     between finds both, and the later entry counts.
 * C2  In memory: live messages of sparse chunks are copied together. Nothing is written: the new chunk stands for the
 *     same bytes of the same segment.
 * C3  A copy names only targets that still hold the message: settles before the copy do not shadow it. A message
 *     that was never shared is held by its one target as long as it is live. Of a shared one the owner must say
 *     (`isSettled`); while it cannot, the message counts as held, which may bring an acknowledged message back.
 *     Without `isSettled` shared messages are not moved to other segments at all.
 * C4  Positions remain valid (MessageMemory.move).
 * C5  At rest the segments before the newest take at most twice the live bytes, in whatever order messages go. Those that have just filled
 *     may take more: most of what is in them is consumed within seconds, and then needs no copy.
 *
 * The work is done in small steps, after each sync and at each `maintain`. On disk so much is copied as is appended, and a rate more: so
 * clients hardly notice, and moving keeps up with them.
 */
import type { LogIndex, QueueUid } from '@warren/kernel'
import {
  ENTRY_COUNT,
  ENTRY_KIND,
  getNumber,
  KIND_MESSAGE,
  MESSAGE_TARGETS,
  sealEntry,
  TARGET_BYTES,
} from '../entries/entry.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { Segment } from '../segments/segment.ts'
import type { BlockQueue } from '../writing/block-queue.ts'

/** Segments may take this many times the live bytes: a byte appended costs at most one copied then. */
const DISK_RATIO_MAX = 2
/** Copied on disk between two calls of `maintain`, beside as much as is appended: a fraction of what any disk does. */
const DISK_BYTES_PER_CALL = 32 * 1024 * 1024
/** In one step: half a millisecond, and no more for the next sync than a few clients write. */
const DISK_BYTES_PER_STEP = 256 * 1024
/** Chunks in use may take this many times the live bytes before sparse ones are looked for. */
const MEMORY_RATIO_MAX = 2
/** A chunk is sparse when this share of it, or less, is live. */
const SPARSE_SHARE = 0.25
const PAGES_PER_STEP = 128
const MEMORY_BYTES_PER_STEP = 1024 * 1024

/** True only when it is certain that the queue no longer holds this index: its messages were settled, or it is deleted. */
export type IsSettled = (uid: QueueUid, index: LogIndex) => boolean

interface CompactionOptions {
  readonly memory: MessageMemory
  readonly blocks: BlockQueue
  /** In use, oldest first. */
  segments(): readonly Segment[]
  isSettled(): IsSettled | undefined
  /** An entry was appended. */
  appended(bytes: number): void
  /** Reads a chunk back that is to be moved; `step` is called once it has come. */
  bringBack(away: EvictedPage): void
  /** What may be wasted of each, whatever the ratio; on disk only while the oldest segment has just filled. */
  readonly diskSlackBytes: number
  readonly memorySlackBytes: number
}

export class Compaction {
  readonly #options: CompactionOptions
  readonly #memory: MessageMemory
  /** The segment that was left with messages that may not be moved. */
  #stuck: Segment | undefined = undefined
  /** Goes around all chunks, a stretch at each step. */
  #cursor: MapIterator<Page> | undefined = undefined
  /** Targets of the message being moved that remain: offsets in its entry. */
  readonly #kept: number[] = []
  /** The first of those that had not filled at the last call. */
  #freshId = 0
  /** The same one call before. */
  #calmId = 0
  /** What may be copied on disk now. */
  #allowance = 0

  constructor(options: CompactionOptions) {
    this.#options = options
    this.#memory = options.memory
  }

  /** To be called each second or so. */
  maintain(): boolean {
    this.#calmId = this.#freshId
    this.#freshId = this.#options.blocks.segment.id
    this.#allowance = DISK_BYTES_PER_CALL
    return this.step(0)
  }

  /** `appendedBytes`: since the last step. Returns whether something was appended now. */
  step(appendedBytes: number): boolean {
    this.#compactMemory()
    // Half of it may have been copied: as much again keeps up with the other half.
    this.#allowance = Math.min(DISK_BYTES_PER_CALL, this.#allowance + appendedBytes / 2)
    if (this.#allowance <= 0) return false
    const moved = this.#compactDisk(Math.max(DISK_BYTES_PER_STEP, appendedBytes / 2))
    this.#allowance -= moved
    return moved > 0
  }

  /** Bytes appended. */
  #compactDisk(budget: number): number {
    const oldest = this.#options.segments()[0]
    if (oldest === undefined || oldest === this.#options.blocks.segment) return 0
    if (oldest === this.#stuck && this.#options.isSettled() === undefined) return 0
    if (oldest.liveMessages === 0 || oldest.pendingBlocks > 0 || !this.#isWasteful(oldest)) return 0
    let moved = 0
    for (const page of oldest.pages) {
      if (moved >= budget) return moved
      moved += this.#reappend(page, budget - moved)
    }
    if (moved > 0) return moved // Some may be left in a chunk.
    for (const away of oldest.evictedPages) {
      if (away.isDamaged) continue // It leaves once its queue has let go of it.
      this.#options.bringBack(away)
      return 0
    }
    if (oldest.liveMessages > 0) this.#stuck = oldest
    return 0
  }

  /** C5 */
  #isWasteful(oldest: Segment): boolean {
    let usedBytes = 0
    let liveBytes = 0
    for (const segment of this.#options.segments()) {
      if (segment !== this.#options.blocks.segment) usedBytes += segment.capacity
      liveBytes += segment.liveBytes
    }
    const slackBytes = oldest.id < this.#calmId ? 0 : this.#options.diskSlackBytes
    return usedBytes > liveBytes * DISK_RATIO_MAX + slackBytes
  }

  /** Appends the live messages of a chunk again, until these are about so many bytes; bytes appended. */
  #reappend(page: Page, budget: number): number {
    const { view, used } = page
    let moved = 0
    for (let at = 0; at < used && page.liveMessages > 0 && moved < budget; at += view.getUint32(at)) {
      if (view.getUint8(at + ENTRY_KIND) !== KIND_MESSAGE || !page.isLive(at)) continue
      if (page.isShared(at) && this.#options.isSettled() === undefined) continue
      moved += this.#reappendMessage(page, at)
    }
    this.#memory.pages.freeIfDone(page)
    return moved
  }

  #reappendMessage(page: Page, at: number): number {
    const { blocks } = this.#options
    const kept = this.#keptTargets(page, at)
    const targets = page.view.getUint16(at + ENTRY_COUNT)
    const bytes = page.view.getUint32(at) - (targets - kept.length) * TARGET_BYTES
    const segment = kept.length > 0 ? blocks.reserve(bytes) : undefined
    const to = this.#memory.pageFor(segment, bytes)
    const start = to.used
    this.#copy(page, at, to, kept)
    this.#memory.move(page, at, to, start, bytes)
    if (segment === undefined) return 0
    sealEntry(to.view, start, start + bytes, segment.owner.seed)
    blocks.append(to, start, start + bytes)
    this.#options.appended(bytes)
    return bytes
  }

  /** Offsets, from the entry's beginning, of the targets that hold the message. One array, overwritten by each call. */
  #keptTargets(page: Page, at: number): readonly number[] {
    const { view } = page
    const isSettled = page.isShared(at) ? this.#options.isSettled() : undefined
    this.#kept.length = 0
    for (let i = view.getUint16(at + ENTRY_COUNT); i > 0; i -= 1) {
      const target = MESSAGE_TARGETS + (i - 1) * TARGET_BYTES
      const uid = getNumber(view, at + target) as QueueUid
      const index = getNumber(view, at + target + 12) as LogIndex
      if (isSettled === undefined || !isSettled(uid, index)) this.#kept.unshift(target)
    }
    return this.#kept
  }

  /** Writes the entry to `to.used` with these targets only, and moves `used` behind it. */
  #copy(page: Page, at: number, to: Page, targets: readonly number[]): void {
    const start = to.used
    const end = at + page.view.getUint32(at)
    const content = at + MESSAGE_TARGETS + page.view.getUint16(at + ENTRY_COUNT) * TARGET_BYTES
    page.buffer.copy(to.buffer, start, at, at + MESSAGE_TARGETS)
    let into = start + MESSAGE_TARGETS
    for (const target of targets) {
      page.buffer.copy(to.buffer, into, at + target, at + target + TARGET_BYTES)
      into += TARGET_BYTES
    }
    page.buffer.copy(to.buffer, into, content, end)
    to.used = into + end - content
    to.view.setUint32(start, to.used - start)
    to.view.setUint16(start + ENTRY_COUNT, targets.length)
  }

  #compactMemory(): void {
    const { pages, liveBytes } = this.#memory
    if (pages.usedBytes <= (liveBytes - pages.awayLiveBytes) * MEMORY_RATIO_MAX + this.#options.memorySlackBytes) {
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

  /** Copies the live messages of these chunks into one that has just room for them. */
  #gather(segment: Segment | undefined, group: readonly Page[]): void {
    let bytes = 0
    for (const page of group) bytes += page.liveBytes
    const to = this.#memory.pages.takeExact(bytes, segment, 'exact')
    to.sealed = true
    for (const page of group) {
      for (let at = 0; at < page.used && page.liveMessages > 0; at += page.view.getUint32(at)) {
        if (!page.isLive(at) || page.view.getUint8(at + ENTRY_KIND) !== KIND_MESSAGE) continue
        const start = to.used
        const end = at + page.view.getUint32(at)
        page.buffer.copy(to.buffer, start, at, end)
        if (!page.place.isEmpty && page.passing === undefined) to.place.add(start, page.place.offsetOf(at))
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
