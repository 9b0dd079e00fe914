/**
 * Collects the messages that leave a queue during a turn, and writes them to the log as ranges. A settle record is
 * never written before its message. A crash may lose the record, and the message is then redelivered.
 */

import type { LogIndex } from '@warren/kernel'
import { type IndexRuns, SettleRanges } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { PumpedQueue } from './pumped-queue.ts'

/** A settle record counts its ranges in 16 bits. At this many, they are written before the end of the turn. */
const RANGES_MAX = 8192

export class SettleJournal {
  readonly #queue: PumpedQueue
  readonly #messageLog: MessageLog
  readonly #turn: Turn
  readonly #ranges = new SettleRanges()

  constructor(queue: PumpedQueue, messageLog: MessageLog, turn: Turn) {
    this.#queue = queue
    this.#messageLog = messageLog
    this.#turn = turn
  }

  get isEmpty(): boolean {
    return this.#ranges.size === 0
  }

  /** Hot. */
  add(index: LogIndex): void {
    this.#ranges.add(index)
    if (this.#ranges.size === RANGES_MAX) this.write()
  }

  /** Writes the collected settlements, and then these. */
  writeAll({ firsts, counts }: IndexRuns): void {
    this.write()
    for (const [run, first] of firsts.entries()) {
      this.#ranges.addRun(first, counts[run] as number) // Both arrays have the same length.
      if (this.#ranges.size === RANGES_MAX) this.write()
    }
    this.write()
  }

  write(): void {
    const { firsts, counts, size } = this.#ranges
    if (size === 0) return
    const { uid, epoch, lastIndex } = this.#queue
    this.#messageLog.appendSettle(uid, epoch, lastIndex, firsts, counts, size)
    this.#ranges.clear()
    this.#turn.logLater() // No confirm waits for a settlement.
  }
}
