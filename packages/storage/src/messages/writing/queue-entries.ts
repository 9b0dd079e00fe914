/** Appends the entries other than messages: settles, last indexes and notes. */
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import {
  KIND_NOTE,
  KIND_SETTLE,
  QUEUE_ENTRY_BYTES,
  RANGE_BYTES,
  sealEntry,
  setNumber,
  writePrefix,
  writeQueue,
} from '../entries/entry.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { NoteTable } from '../tables/note-table.ts'
import type { QueueTable } from '../tables/queue-table.ts'
import type { BlockQueue } from './block-queue.ts'

/** A settle with more ranges is split into several entries. */
const RANGES_MAX = 4096
const NO_RANGES = new Float64Array(0)

interface QueueEntriesOptions {
  readonly memory: MessageMemory
  readonly blocks: BlockQueue
  readonly queues: QueueTable
  readonly notes: NoteTable
  /** Called with the size of each appended entry. */
  appended(bytes: number): void
}

export class QueueEntries {
  readonly #options: QueueEntriesOptions

  constructor(options: QueueEntriesOptions) {
    this.#options = options
  }

  /** See `MessageLog.appendSettle`. */
  settle(
    uid: QueueUid,
    epoch: Epoch,
    operationIndex: LogIndex,
    firsts: Float64Array,
    counts: Float64Array,
    ranges: number,
  ): number {
    let from = 0
    while (ranges - from > RANGES_MAX) {
      // The operation is incomplete until its last part is on disk, so earlier parts must not claim its index.
      const before = Math.max(0, operationIndex - 1) as LogIndex
      this.#settlePart(uid, epoch, before, firsts, counts, from, from + RANGES_MAX)
      from += RANGES_MAX
    }
    return this.#settlePart(uid, epoch, operationIndex, firsts, counts, from, ranges)
  }

  /** See `MessageLog.appendNote`. */
  note(uid: QueueUid, epoch: Epoch, operationIndex: LogIndex, key: string, value: string): number {
    const keyBytes = Buffer.byteLength(key)
    const entryBytes = QUEUE_ENTRY_BYTES + keyBytes + Buffer.byteLength(value)
    const page = this.#begin(KIND_NOTE, entryBytes, keyBytes, uid, epoch, operationIndex)
    const at = page.used + QUEUE_ENTRY_BYTES
    page.buffer.write(key, at)
    page.buffer.write(value, at + keyBytes)
    this.#options.notes.set(uid, key, value, this.#options.blocks.segment.id)
    return this.#end(page, entryBytes)
  }

  /** Appends again the last indexes and notes that no segment after `segmentId` records. Yields after each entry. */
  *repeatQueueState(segmentId: number): Iterator<undefined> {
    const { queues, notes } = this.#options
    for (const uid of queues.uidsRecordedUpTo(segmentId)) {
      if (queues.lastIndex(uid) === 0) continue // The queue has been forgotten meanwhile.
      this.#settlePart(uid, queues.lastEpoch(uid), queues.lastIndex(uid), NO_RANGES, NO_RANGES, 0, 0)
      yield
    }

    for (const [uid, key, value] of notes.recordedUpTo(segmentId)) {
      this.note(uid as QueueUid, 0 as Epoch, 0 as LogIndex, key, value)
      yield
    }
  }

  #settlePart(
    uid: QueueUid,
    epoch: Epoch,
    operationIndex: LogIndex,
    firsts: Float64Array,
    counts: Float64Array,
    from: number,
    to: number,
  ): number {
    const entryBytes = QUEUE_ENTRY_BYTES + (to - from) * RANGE_BYTES
    const page = this.#begin(KIND_SETTLE, entryBytes, to - from, uid, epoch, operationIndex)
    const view = page.view
    let at = page.used + QUEUE_ENTRY_BYTES
    for (let i = from; i < to; i += 1) {
      setNumber(view, at, firsts[i] as number) // In bounds: the caller filled them.
      view.setUint32(at + 8, counts[i] as number)
      at += RANGE_BYTES
    }
    return this.#end(page, entryBytes)
  }

  /** Writes the start of an entry at `used` of the returned page. */
  #begin(kind: number, entryBytes: number, count: number, uid: QueueUid, epoch: Epoch, operationIndex: LogIndex): Page {
    const { memory, blocks, queues } = this.#options
    const page = memory.pageFor(blocks.reserve(entryBytes), entryBytes)
    writePrefix(page.view, page.used, entryBytes, kind, 0, count)
    writeQueue(page.view, page.used, uid, epoch, operationIndex)
    if (uid > 0) queues.recordEntry(uid, epoch, operationIndex, blocks.segment.id) // Uid 0 is the log itself.
    return page
  }

  #end(page: Page, entryBytes: number): number {
    const { blocks } = this.#options
    const start = page.used
    const end = start + entryBytes
    page.used = end
    sealEntry(page.view, start, end, blocks.segment.owner.seed)
    blocks.segment.summary?.addEntry(page.view, start, end, blocks.nextOffset)
    this.#options.appended(entryBytes)
    return blocks.append(page, start, end)
  }
}
