/**
 * The log's background work: compaction, paging out, writing segment summaries and freeing unused memory. It runs in
 * small steps, some after each block and some once a second.
 */

import type { Epoch, LogIndex, Position, QueueUid } from '@warren/kernel'
import type { LogVerification } from '../../log-verification.ts'
import type { MessageLogOptions } from '../../message-log-options.ts'
import type { DamagedMessages } from '../damage/damaged-messages.ts'
import type { Paging } from '../paging/paging.ts'
import type { OpenedLog } from '../recovery/log-recovery.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { BlockQueue } from '../writing/block-queue.ts'
import type { GroupCommit } from '../writing/group-commit.ts'
import type { QueueEntries } from '../writing/queue-entries.ts'
import { Compaction, type IsSettled, type Target } from './compaction.ts'
import { MessageVerification } from './message-verification.ts'
import type { SegmentRetirement } from './segment-retirement.ts'
import { Summaries } from './summaries.ts'

interface UpkeepOptions {
  readonly sizes: Pick<MessageLogOptions, 'diskSlackBytes' | 'memorySlackBytes'>
  readonly opened: OpenedLog
  readonly memory: MessageMemory
  readonly blocks: BlockQueue
  readonly entries: QueueEntries
  readonly commit: GroupCommit
  readonly retirement: SegmentRetirement
  readonly paging: Paging
  readonly damage: DamagedMessages
  isSettled(): IsSettled | undefined
  durableSequence(): number
  /** Called with the number of bytes that were appended for the disk. */
  appended(bytes: number): void
  /** Called when a page has been read back, so that compaction can continue. */
  movable(): void
}

export class Upkeep {
  readonly #options: UpkeepOptions
  readonly #compaction: Compaction
  readonly #summaries: Summaries
  readonly #lastBlock: LastBlock
  /** The verifications, and `freeSegments`, while they wait for a write. */
  readonly #awaitingStep: (() => void)[] = []

  constructor(options: UpkeepOptions) {
    const { sizes, opened, memory, blocks, entries, commit, retirement, paging } = options
    const { files, queues, pages } = opened
    const segments = () => retirement.segmentsInUse
    this.#options = options
    this.#compaction = new Compaction({
      memory,
      blocks,
      segments,
      repeatedBytes: () => retirement.repeatedBytes,
      isSettled: options.isSettled,
      appended: options.appended,
      requestPageIn: (evicted) => paging.requestPageIn(evicted, options.movable),
      diskSlackBytes: sizes.diskSlackBytes ?? 8 * files.segmentBytes,
      memorySlackBytes: sizes.memorySlackBytes ?? 64 * pages.pageBytes,
    })
    this.#summaries = new Summaries({
      pages: opened.pages,
      files,
      queues,
      segments,
      durableSequence: options.durableSequence,
      appendedSequence: () => blocks.appendedSequence,
      onFailure: (error) => commit.fail(error),
    })
    this.#lastBlock = new LastBlock(blocks, entries, opened.blockSequence === 0)
  }

  /** Call after each sync, with the size of the block. */
  step(blockBytes: number): void {
    this.#compaction.step(blockBytes)
    this.#options.paging.step()
    this.#summaries.step()
    this.#options.retirement.step()
    this.#resumeVerifications()
  }

  /** Runs one more compaction step and returns whether it appended anything. */
  compactMore(): boolean {
    return this.#compaction.step(0)
  }

  addTarget(position: Position, target: Target): boolean {
    return this.#compaction.addTarget(position, target)
  }

  /**
   * Returns the space of the segments up to this id to the file system, one at a time, after appending their live messages
   * again. It is for a node that has yet to open its queues. The newest segment stays, and so do all from the first one
   * with a damaged message.
   */
  async freeSegments(lastId: number, flush: () => void): Promise<void> {
    const { retirement, blocks, paging, opened, durableSequence } = this.#options
    const sync = async (): Promise<void> => {
      for (flush(); durableSequence() < blocks.appendedSequence; flush()) {
        await new Promise<void>((resolve) => this.#awaitingStep.push(resolve))
      }
    }
    const retire = async (): Promise<void> => {
      await sync()
      await retirement.idle()
      await opened.files.removeSpares()
    }

    await retire()
    for (const segment of retirement.segmentsInUse.filter((each) => each.id <= lastId && each !== blocks.segment)) {
      this.#compaction.evacuate(segment)
      for (const evicted of opened.pages.pagesOf(segment).evicted) {
        if (evicted.isDamaged) return
        await paging.readBack(evicted)
        this.#compaction.evacuate(segment)
        await sync()
      }
      await retire()
    }
  }

  pauseCompaction(): () => void {
    return this.#compaction.pause()
  }

  verification(): LogVerification {
    const { memory, paging, blocks, entries, retirement } = this.#options
    return new MessageVerification({
      memory,
      paging,
      blocks,
      entries,
      retirement,
      compaction: this.#compaction,
      nextStep: () => new Promise((resolve) => this.#awaitingStep.push(resolve)),
    })
  }

  /** See `MessageLog.maintain`. */
  maintain(): void {
    const { opened, memory, commit, paging, damage } = this.#options
    if (!commit.isDiskFull) this.#compaction.maintain()
    paging.maintain()
    damage.reportAll()
    this.#summaries.maintain()
    memory.releaseUnused()
    this.#lastBlock.maintain()
    opened.files.maintain((error) => commit.fail(error))
    this.#resumeVerifications()
  }

  #resumeVerifications(): void {
    if (this.#awaitingStep.length === 0) return
    for (const resume of this.#awaitingStep.splice(0)) resume()
  }
}

const NOTHING = new Float64Array(0)

/**
 * Appends an empty entry once the log has been idle for a while. Recovery treats a damaged last block as torn and cuts
 * it. With another block behind it, damage to confirmed messages is recognised as damage.
 */
class LastBlock {
  readonly #blocks: BlockQueue
  readonly #entries: QueueEntries
  /** The append sequence at the previous call. */
  #appended = 0
  /** The append sequence of the last empty entry. */
  #ended: number

  /** `isEmpty`: the log has no block yet. */
  constructor(blocks: BlockQueue, entries: QueueEntries, isEmpty: boolean) {
    this.#blocks = blocks
    this.#entries = entries
    this.#ended = isEmpty ? 0 : -1
  }

  /** Call about once a second. */
  maintain(): void {
    const { appendedSequence } = this.#blocks
    const isIdle = appendedSequence === this.#appended && appendedSequence !== this.#ended
    if (isIdle) this.#ended = this.#entries.settle(0 as QueueUid, 0 as Epoch, 0 as LogIndex, NOTHING, NOTHING, 0)
    this.#appended = isIdle ? this.#ended : appendedSequence
  }
}
