/**
 * The first pass of recovery: replays the entries in append order and records the location of each queue's live
 * messages. A settle removes an earlier message, and a later message with the same index replaces it.
 */
import { EPOCH_INDEXES, PositionTable } from '@warren/kernel'
import { BLOCK_HEADER_BYTES, type BlockFile, blockSequenceAt, findLaterBlock, validBlockBytes } from '../../block.ts'
import { CorruptLogError } from '../../corrupt-log-error.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import { type Pause, STEP_BYTES } from '../../pause.ts'
import { type DamagedTarget, hasAllTargets, targetsAt } from '../damage/damaged-target.ts'
import {
  ENTRY_LAYOUT,
  type EntryLayout,
  getNumber,
  KIND_MESSAGE,
  KIND_NOTE,
  KIND_OPTIONAL_MIN,
  KIND_SETTLE,
  RANGE_BYTES,
  TARGET_BYTES,
  viewOf,
} from '../entries/entry.ts'
import { forEachRecord, type SummarizedBlocks } from '../segments/segment-summary.ts'
import { NoteTable } from '../tables/note-table.ts'
import { QueueTable } from '../tables/queue-table.ts'
import { endOfDamaged, readStretch } from './damaged-stretch.ts'
import { ScannedSettles } from './scanned-settles.ts'

/** The size of the uid, epoch and operation index in a settle or note. */
const QUEUE_BYTES = 20

/** A location encodes the segment's ordinal in the scan and the offset in its file. */
const LOCATION_SPAN = 4294967296

export function locationSegment(location: number): number {
  return Math.floor(location / LOCATION_SPAN)
}

export function locationOffset(location: number): number {
  return location >>> 0 // Ten times faster than the remainder operator.
}

/** Within an epoch, the indexes of a queue's consecutive messages differ by less than this. */
const LIKELY_SPAN = 2 ** 24

interface UnreadableStretch {
  readonly file: string
  readonly offset: number
  readonly bytes: number
}

/** A target of a damaged message whose index is implausible so far. */
interface DoubtfulTarget {
  readonly target: DamagedTarget
  readonly location: number
  /** The message's range in `unreadable`, unless another target needs the message. */
  readonly stretch: UnreadableStretch | undefined
  /** The end of the message in its file. */
  readonly end: number
}

export interface SegmentBytes extends BlockFile {
  readonly fileName: string
  readonly layout: EntryLayout
}

export interface ScannedSegment {
  /** The offset for the next block. */
  readonly end: number
  readonly blocks: number
  readonly lastBlockAt: number
}

export class RecoveryScan {
  readonly queues = new QueueTable()
  readonly notes = new NoteTable()
  /** uid -> index -> location. */
  readonly live = new Map<number, PositionTable>()
  /** The targets of damaged messages, by location. */
  readonly damaged = new Map<number, readonly DamagedTarget[]>()
  /** Damaged ranges that cannot be attributed to a message. */
  readonly unreadable: UnreadableStretch[] = []
  /** The damaged messages whose targets may be wrong or too few. An entry has only one checksum. */
  readonly unverified: UnreadableStretch[] = []
  /** By uid. */
  readonly #doubtful = new Map<number, readonly DoubtfulTarget[]>()
  readonly #settles = new ScannedSettles()
  /** Consecutive entries usually belong to the same queue. */
  #latestUid = 0
  #latestMessages: PositionTable | undefined = undefined
  #blockSequence = 0
  /** Whether damaged blocks were skipped since the last valid block. */
  #hasGap = false
  #ordinal = -1
  #segmentId = 0
  #fileName = ''
  /** The end of the previous segment's blocks, which is reported if the sequence has a gap. */
  #previous = { fileName: '', end: 0 }

  /** The sequence of the last valid block, or 0. */
  get blockSequence(): number {
    return this.#blockSequence
  }

  /** Called for each segment, oldest first. */
  async scan(segment: SegmentBytes, pause: Pause): Promise<ScannedSegment> {
    this.#ordinal += 1
    this.#segmentId = segment.owner.id
    this.#fileName = segment.fileName
    const { bytes, owner } = segment
    const view = viewOf(bytes)
    let offset = FILE_HEADER_BYTES
    let blocks = 0
    let lastBlockAt = 0
    let pausesAt = STEP_BYTES
    for (;;) {
      const blockBytes = validBlockBytes(bytes, offset, bytes.length, owner)
      if (blockBytes === 0) {
        const later = segment.layout === ENTRY_LAYOUT ? await findLaterBlock(segment, offset, pause) : -1
        if (later < 0) break
        this.scanDamaged(segment, offset, later)
        offset = later
        continue
      }
      this.#checkSequence(blockSequenceAt(bytes, offset), offset)
      for (let at = offset + BLOCK_HEADER_BYTES; at < offset + blockBytes;) {
        at = this.#scanEntries(view, at, offset + blockBytes, segment.layout)
        if (this.#settles.hasWaiting) await this.#settles.finish(pause)
      }
      lastBlockAt = offset
      offset += blockBytes
      blocks += 1
      if (offset < pausesAt) continue
      pausesAt = offset + STEP_BYTES
      await pause()
    }
    if (blocks > 0) this.#previous = { fileName: segment.fileName, end: offset }
    return { end: offset, blocks, lastBlockAt }
  }

  /** Applies the intact entries of the damaged range from `from` to `to` in the segment that was scanned last. */
  scanDamaged({ bytes, owner, fileName }: SegmentBytes, from: number, to: number): void {
    const view = viewOf(bytes)
    this.#hasGap = true
    readStretch(
      { bytes, owner, from, to },
      (at) => {
        this.#scanEntry(view, at, ENTRY_LAYOUT, at)
        this.#settles.finishNow()
      },
      (at, end) => {
        const location = this.#ordinal * LOCATION_SPAN + at
        const targets = targetsAt(view, at, end)
        const likely = targets.filter((target) => this.#isLikely(target))
        const isVerified = hasAllTargets(view, at, end, targets) && targets.every((target) => this.#isNext(target))
        const isNeeded = this.#scanDamagedMessage(location, likely)
        const messageEnd = targets.length > 0 ? endOfDamaged(view, at, end, owner.seed) : at
        const offset = isNeeded ? messageEnd : at
        const stretch = { file: fileName, offset, bytes: end - offset }
        if (offset < end) this.unreadable.push(stretch)
        if (targets.length > 0 && !isVerified)
          this.unverified.push({ file: fileName, offset: at, bytes: messageEnd - at })

        for (const target of targets.filter((each) => !likely.includes(each))) {
          const doubtful = { target, location, stretch: isNeeded ? undefined : stretch, end: messageEnd }
          this.#doubtful.set(target.uid, [...(this.#doubtful.get(target.uid) ?? []), doubtful])
        }
      },
    )
  }

  /** Like `scan`, but reads the segment's summary. */
  async scanSummary(
    { fileName, id }: { readonly fileName: string; readonly id: number },
    summary: Buffer,
    { end, blocks, lastBlockAt, firstSequence, lastSequence }: SummarizedBlocks,
    pause: Pause,
  ): Promise<ScannedSegment> {
    this.#ordinal += 1
    this.#segmentId = id
    this.#fileName = fileName
    this.#checkSequence(firstSequence, FILE_HEADER_BYTES)
    this.#blockSequence = lastSequence
    const view = viewOf(summary)
    const take = (offset: number, at: number): void => this.#scanEntry(view, at, ENTRY_LAYOUT, offset)
    const mustStop = (): boolean => this.#settles.hasWaiting
    for (let at: number | undefined; at !== summary.length; await pause()) {
      at = forEachRecord(summary, take, at, Math.min(summary.length, (at ?? 0) + STEP_BYTES), mustStop)
      if (this.#settles.hasWaiting) await this.#settles.finish(pause)
    }
    this.#previous = { fileName, end }
    return { end, blocks, lastBlockAt }
  }

  #checkSequence(sequence: number, offset: number): void {
    const expected = this.#blockSequence + 1
    this.#blockSequence = sequence
    const isExplained = this.#hasGap && sequence > expected
    this.#hasGap = false
    if (expected === 1 || sequence === expected || isExplained) return
    if (offset > FILE_HEADER_BYTES) {
      throw new CorruptLogError(this.#fileName, offset, `block ${expected} is missing: found block ${sequence}`)
    }
    const { fileName, end } = this.#previous
    throw new CorruptLogError(
      fileName,
      end,
      `block ${expected} is unreadable, but ${this.#fileName} has block ${sequence}`,
    )
  }

  /** Returns the offset at which it stopped, which is before `to` if settles are waiting. */
  #scanEntries(view: DataView, from: number, to: number, layout: EntryLayout): number {
    const { prefixBytes } = layout
    let at = from
    while (at < to && !this.#settles.hasWaiting) {
      const bytes = at + prefixBytes <= to ? view.getUint32(at) : 0
      if (bytes < prefixBytes || at + bytes > to) this.#malformed(at)
      this.#scanEntry(view, at, layout, at)
      at += bytes
    }
    return at
  }

  /** Applies the entry at `at` in `view`. `offset` is its offset in the segment file. */
  #scanEntry(view: DataView, at: number, layout: EntryLayout, offset: number): void {
    const end = at + view.getUint32(at)
    const counted = view.getUint16(at + layout.count)
    const content = at + layout.queue + QUEUE_BYTES
    switch (view.getUint8(at + layout.kind)) {
      case KIND_MESSAGE:
        if (at + layout.targets + counted * TARGET_BYTES > end) this.#malformed(offset)
        this.#scanMessage(view, offset, at + layout.targets, counted)
        break
      case KIND_SETTLE:
        if (content + counted * RANGE_BYTES > end) this.#malformed(offset)
        this.#scanSettle(view, at + layout.queue, counted)
        break
      case KIND_NOTE:
        if (content + counted > end) this.#malformed(offset)
        this.#scanNote(view, at + layout.queue, counted, end)
        break
      default:
        if (view.getUint8(at + layout.kind) < KIND_OPTIONAL_MIN) this.#malformed(offset)
    }
  }

  #scanMessage(view: DataView, offset: number, firstTarget: number, targets: number): void {
    const location = this.#ordinal * LOCATION_SPAN + offset
    for (let i = 0; i < targets; i += 1) {
      const target = firstTarget + i * TARGET_BYTES
      const uid = getNumber(view, target)
      const index = getNumber(view, target + 12)
      // An intact message with the same index suggests that the damaged one had another.
      if (this.#doubtful.size > 0) this.#acceptDoubtful(uid, index - 1)
      this.queues.recordEntry(uid, view.getUint32(target + 8), index, this.#segmentId)
      const messages = this.#messagesOf(uid)
      messages.take(index)
      messages.set(index, location, 0)
    }
  }

  /** An earlier copy takes precedence over a damaged one. Returns false if no target needs the damaged message. */
  #scanDamagedMessage(location: number, targets: readonly DamagedTarget[]): boolean {
    for (const { uid, index, epoch } of targets) {
      const messages = this.#messagesOf(uid)
      if (messages.has(index)) continue
      messages.set(index, location, 0)
      this.damaged.set(location, targets)
      // A damaged epoch that is too high would hide the queue's later indexes.
      this.queues.recordEntry(uid, Math.min(epoch, this.queues.lastEpoch(uid) || epoch), index, this.#segmentId)
    }
    return this.damaged.has(location)
  }

  /** Damage to a target hardly ever yields the index that follows the last one of a queue. */
  #isNext({ uid, index }: DamagedTarget): boolean {
    return index === this.queues.lastIndex(uid) + 1
  }

  /** The targets of a damaged message may themselves be damaged. */
  #isLikely({ uid, index, epoch }: DamagedTarget): boolean {
    const lastIndex = this.queues.lastIndex(uid)

    // An index is in the range of its epoch, plus the extra ranges that the queue has reserved (decision 0080). A leader
    // reserves the next range in the middle of its last one.
    const extraRanges = Math.max(0, Math.round(lastIndex / EPOCH_INDEXES) - this.queues.lastEpoch(uid))
    if (index / EPOCH_INDEXES >= epoch + extraRanges + 1) return false

    // Compaction and the synchronisation of a replica write old messages again, so any earlier index can follow.
    return lastIndex === 0 || index - lastIndex < LIKELY_SPAN || index % EPOCH_INDEXES < LIKELY_SPAN
  }

  /**
   * An intact entry shows that the queue has reached `lastIndex`. A log has gaps in the indexes where its segments were
   * deleted, or where a replica was absent, so a damaged message up to that index was the first after such a gap.
   */
  #acceptDoubtful(uid: number, lastIndex: number): void {
    const doubtful = this.#doubtful.get(uid)
    if (doubtful === undefined) return
    const remaining = doubtful.filter(({ target }) => target.index > lastIndex)
    if (remaining.length === 0) this.#doubtful.delete(uid)
    else this.#doubtful.set(uid, remaining)

    for (const { target, location, stretch, end } of doubtful) {
      if (target.index > lastIndex || this.#messagesOf(uid).has(target.index)) continue
      this.#messagesOf(uid).set(target.index, location, 0)
      this.damaged.set(location, [...(this.damaged.get(location) ?? []), target])
      if (stretch !== undefined) this.#shorten(stretch, end)
    }
  }

  /** The part of the range before `offset` is a known message after all. */
  #shorten(stretch: UnreadableStretch, offset: number): void {
    const at = this.unreadable.indexOf(stretch)
    const bytes = stretch.offset + stretch.bytes - offset
    if (at >= 0) this.unreadable.splice(at, 1, ...(bytes > 0 ? [{ file: stretch.file, offset, bytes }] : []))
  }

  /** Records the last index from a settle or note and returns its uid. `at` is the offset of the uid. */
  #mention(view: DataView, at: number): number {
    const uid = getNumber(view, at)
    if (this.#doubtful.size > 0) this.#acceptDoubtful(uid, getNumber(view, at + 12))
    if (uid > 0) this.queues.recordEntry(uid, view.getUint32(at + 8), getNumber(view, at + 12), this.#segmentId)
    return uid // Uid 0 is the log itself.
  }

  #scanSettle(view: DataView, at: number, ranges: number): void {
    const messages = this.live.get(this.#mention(view, at))
    if (messages === undefined) return
    for (let i = 0; i < ranges; i += 1) {
      const range = at + QUEUE_BYTES + i * RANGE_BYTES
      this.#settles.add(messages, getNumber(view, range), view.getUint32(range + 8))
    }
  }

  #scanNote(view: DataView, at: number, keyBytes: number, end: number): void {
    const uid = this.#mention(view, at)
    const key = at + QUEUE_BYTES
    const text = Buffer.from(view.buffer, view.byteOffset + key, end - key)
    this.notes.set(uid, text.toString('utf8', 0, keyBytes), text.toString('utf8', keyBytes), this.#segmentId)
  }

  #messagesOf(uid: number): PositionTable {
    if (this.#latestUid === uid && this.#latestMessages !== undefined) return this.#latestMessages
    const messages = this.live.get(uid) ?? new PositionTable()
    this.live.set(uid, messages)
    this.#latestUid = uid
    this.#latestMessages = messages
    return messages
  }

  #malformed(at: number): never {
    throw new CorruptLogError(this.#fileName, at, 'an entry of a valid block is malformed')
  }
}

/** Throws if a valid block follows `end`, because the bytes in between were then synced and have changed (SYNC-1). */
export async function assertNoLaterBlock(segment: SegmentBytes, end: number, pause: Pause): Promise<void> {
  const later = await findLaterBlock(segment, end, pause)
  if (later < 0) return
  const sequence = blockSequenceAt(segment.bytes, later)
  throw new CorruptLogError(segment.fileName, end, `invalid block before valid block ${sequence} at byte ${later}`)
}
