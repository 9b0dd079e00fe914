/**
 * The last block of a log may be torn, and is cut then. So something goes behind it once nothing has been appended for a while: who finds
 * it damaged later knows that it was whole, and what was confirmed is not taken for what never was.
 */
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import type { BlockQueue } from './block-queue.ts'
import type { QueueEntries } from './queue-entries.ts'

const NOTHING = new Float64Array(0)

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
