/**
 * What the log does without being asked: it moves messages from among dead ones, lets contents leave memory, sums up segments and gives
 * back what nobody needs. All of it in small steps, some after each block and some each second.
 */

import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import type { MessageLogOptions } from '../../message-log-options.ts'
import type { DamagedMessages } from '../damage/damaged-messages.ts'
import type { Paging } from '../paging/paging.ts'
import type { OpenedLog } from '../recovery/log-recovery.ts'
import type { MessageMemory } from '../segments/message-memory.ts'
import type { BlockQueue } from '../writing/block-queue.ts'
import type { GroupCommit } from '../writing/group-commit.ts'
import type { QueueEntries } from '../writing/queue-entries.ts'
import { Compaction, type IsSettled } from './compaction.ts'
import type { SegmentRetirement } from './segment-retirement.ts'
import { Summaries } from './summaries.ts'

export interface UpkeepOptions {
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
  /** So many octets were appended for the disk. */
  appended(bytes: number): void
  /** More of a chunk that had to be read back can be moved now. */
  movable(): void
}

export class Upkeep {
  readonly #options: UpkeepOptions
  readonly #compaction: Compaction
  readonly #summaries: Summaries
  readonly #lastBlock: LastBlock

  constructor(options: UpkeepOptions) {
    const { sizes, opened, memory, blocks, entries, commit, retirement, paging } = options
    const { files, queues, pages } = opened
    const segments = () => retirement.segmentsInUse
    this.#options = options
    this.#compaction = new Compaction({
      memory,
      blocks,
      segments,
      isSettled: options.isSettled,
      appended: options.appended,
      bringBack: (away) => paging.bringBack(away, options.movable),
      diskSlackBytes: sizes.diskSlackBytes ?? 8 * files.segmentBytes,
      memorySlackBytes: sizes.memorySlackBytes ?? 64 * pages.pageBytes,
    })
    this.#summaries = new Summaries({
      files,
      queues,
      segments,
      durableSequence: options.durableSequence,
      appendedSequence: () => blocks.appendedSequence,
      onFailure: (error) => commit.fail(error),
    })
    this.#lastBlock = new LastBlock(blocks, entries, opened.blockSequence === 0)
  }

  /** To be called after each sync, of a block of so many octets. */
  step(blockBytes: number): void {
    this.#compaction.step(blockBytes)
    this.#options.paging.step()
    this.#summaries.step()
    this.#options.retirement.step()
  }

  /** Whether anything was appended for the disk. */
  compactMore(): boolean {
    return this.#compaction.step(0)
  }

  /** As `MessageLog.maintain`. */
  maintain(): void {
    const { opened, commit, paging, damage } = this.#options
    if (!commit.lacksRoom) this.#compaction.maintain()
    paging.maintain()
    damage.tellAll()
    this.#summaries.maintain()
    opened.pages.letGo()
    this.#lastBlock.maintain()
    opened.files.maintain((error) => commit.fail(error))
  }
}

const NOTHING = new Float64Array(0)

/**
 * The last block of a log may be torn, and is cut then. So something goes behind it once nothing has been appended for a while: who finds
 * it damaged later knows that it was whole, and what was confirmed is not taken for what never was.
 */
export class LastBlock {
  readonly #blocks: BlockQueue
  readonly #entries: QueueEntries
  /** What had been appended at the last call. */
  #appended = 0
  /** Of the last entry that says nothing. */
  #ended: number

  /** `isEmpty`: the log has no block yet. */
  constructor(blocks: BlockQueue, entries: QueueEntries, isEmpty: boolean) {
    this.#blocks = blocks
    this.#entries = entries
    this.#ended = isEmpty ? 0 : -1
  }

  /** To be called each second or so. */
  maintain(): void {
    const { appendedSequence } = this.#blocks
    const isCalm = appendedSequence === this.#appended && appendedSequence !== this.#ended
    if (isCalm) this.#ended = this.#entries.settle(0 as QueueUid, 0 as Epoch, 0 as LogIndex, NOTHING, NOTHING, 0)
    this.#appended = isCalm ? this.#ended : appendedSequence
  }
}
