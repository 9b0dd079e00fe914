/**
 * What has gone from a queue, collected over a turn and written to the log as ranges. A settle record may be lost in a crash (then the
 * message comes again, marked redelivered); it is never written before the message it settles.
 */

import type { LogIndex } from '@warren/kernel'
import { SettleRanges } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { Turn } from '../../../turn.ts'
import type { PumpedQueue } from './pumped-queue.ts'

/** A settle record counts its ranges in 16 bits; at this many they are written without waiting for the turn's end. */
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

  write(): void {
    const { firsts, counts, size } = this.#ranges
    if (size === 0) return
    const { uid, epoch, lastIndex } = this.#queue
    this.#messageLog.appendSettle(uid, epoch, lastIndex, firsts, counts, size)
    this.#ranges.clear()
    this.#turn.logLater() // After a crash what it settles comes again, as it may anyway.
  }
}
