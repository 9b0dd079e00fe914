/**
 * Checks that a restart would recover the live messages and the notes. It pages each page out and in again, so
 * `PageReader` finds the damage. That empties the memory, and so suits only a node without consumers.
 *
 * READBACK-1 A page in memory is read from disk too, including the page that is being filled. A restart has only the disk.
 * READBACK-2 The notes and last indexes are appended again instead of being read, because memory has them all.
 * READBACK-3 Sparse pages are not merged during a pass. The merged page would keep the unread bytes on disk, under a number
 * that the pass does not visit.
 * READBACK-5 A damaged segment header is written again. Reading a page does not need it, but recovery can take a file whose
 * header was zeroed for an unused one.
 */
import type { Position } from '@warren/kernel'
import type { LogVerification } from '../../log-verification.ts'
import type { Paging } from '../paging/paging.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { Page } from '../segments/page.ts'
import type { BlockQueue } from '../writing/block-queue.ts'
import type { QueueEntries } from '../writing/queue-entries.ts'
import type { Compaction } from './compaction.ts'
import type { SegmentRetirement } from './segment-retirement.ts'

/** Appending this many entries takes about a millisecond. A node may have a note for each of a million queues. */
const REPEATED_PER_SLICE = 1_024

interface MessageVerificationOptions {
  readonly memory: MessageMemory
  readonly paging: Paging
  readonly blocks: BlockQueue
  readonly entries: QueueEntries
  readonly compaction: Compaction
  readonly retirement: SegmentRetirement
  /** Resolves after the next sync, or within about a second. */
  nextStep(): Promise<void>
}

export class MessageVerification implements LogVerification {
  readonly #options: MessageVerificationOptions
  /** The pages up to this serial have been read. Page numbers wrap around, but serials do not. */
  #verifiedSerial = 0
  /** The headers of the segments up to this id have been read. */
  #verifiedSegmentId = 0
  #hasRepeatedNotes = false

  constructor(options: MessageVerificationOptions) {
    this.#options = options
  }

  async *pass(): AsyncGenerator<number, boolean> {
    const { memory, paging, compaction } = this.#options
    // Memory has all notes, so they are appended again instead of being read.
    if (!this.#hasRepeatedNotes) yield* this.#repeatNotes()

    // A merged page would keep unread bytes under a number that the pass does not visit.
    const resumeMerging = compaction.pauseMerging()
    try {
      memory.sealDiskPage() // A restart has only the disk, so pages in memory are read from it too.
      const { serials, numbers } = memory.pages.pagesAfter(this.#verifiedSerial)
      for (const [i, number] of numbers.entries()) {
        const position = memory.pages.positionOf({ number }, 0)
        await this.#pageOut(position)

        const evicted = memory.pages.findEvicted(position)
        const isRead = evicted?.segment !== undefined && !evicted.isDamaged
        if (isRead) await paging.readBack(evicted)
        this.#verifiedSerial = serials[i] as number // Each number has a serial.
        yield isRead ? evicted.used : 0

        // The page has stayed until the end of its turn, as another reader of it may expect.
        const page = memory.pages.find(position)
        if (page !== undefined) paging.pageOutIfOnDisk(page)
      }
      return yield* this.#repairHeaders() // Recovery can take a file with a zeroed header for an unused one.
    } finally {
      resumeMerging()
    }
  }

  /** Includes the notes of the segments that are being retired, which may not have been appended again yet. */
  *#repeatNotes(): Generator<number> {
    const { entries, blocks } = this.#options
    const repeating = entries.repeatQueueState(blocks.segment.id)
    for (let count = 1; repeating.next().done !== true; count += 1) {
      if (count % REPEATED_PER_SLICE === 0) yield 0
    }
    this.#hasRepeatedNotes = true
  }

  async *#repairHeaders(): AsyncGenerator<number, boolean> {
    const { retirement } = this.#options
    const unread = retirement.segmentsInUse.filter(({ id, file }) => id > this.#verifiedSegmentId && file !== undefined)
    for (const segment of unread) {
      const isDone = await retirement.repairHeader(segment)
      if (!isDone) return false
      this.#verifiedSegmentId = segment.id
      yield 0
    }
    return true
  }

  async #pageOut(position: Position): Promise<void> {
    const { memory, paging, nextStep } = this.#options
    let page = memory.pages.peek(position)
    while (page !== undefined && isInUse(page)) {
      await nextStep()
      page = memory.pages.peek(position)
    }
    if (page !== undefined) paging.pageOutIfOnDisk(page)
  }
}

function isInUse(page: Page): boolean {
  return page.unsyncedExtents > 0 || page.awaited > 0
}
