/**
 * A `LocalQueue` as a backup reads it, and as a restore writes it. The queue may fall asleep between two steps, so a
 * caller must not keep `queue` across a wait.
 */

import type { Clock, LogIndex } from '@warren/kernel'
import { type DeadEnding, MESSAGE_REDELIVERED } from '@warren/queue'
import type { ScopedId } from '../../deduplication/deduplication.ts'
import type { RememberedId } from '../../deduplication/remembered-ids.ts'
import { returnsNote, returnsText } from '../../records/notes/return-notes.ts'
import { markNextRedelivered, notePriority } from '../inheritance.ts'
import type { LocalHandle, OpenQueue } from '../local-handle.ts'
import type { AdmittedMessage, LocalQueue } from '../local-queue.ts'
import type { DeliveryHold } from '../pump/delivery-notes.ts'
import type { NotingQueue } from './noting-queue.ts'

/** Reads a queue for a backup. */
export class SnapshotSource {
  readonly #handle: LocalHandle

  constructor(queue: OpenQueue) {
    this.#handle = queue.handle
  }

  get #local(): LocalQueue {
    return this.#handle.awake()
  }

  get queue(): NotingQueue & Pick<LocalQueue, 'lastIndex' | 'ttlEras' | 'positionOf' | 'departures'> {
    return this.#local
  }

  /** The ready, unacknowledged and delayed messages, and those under EXPIRY-8. */
  get liveCount(): number {
    return liveCountOf(this.#local) + this.#revocableCount
  }

  /** The body bytes of the messages in `liveCount`. */
  get liveBytes(): number {
    return this.#local.storedBytes + (this.#local.machine.endings.revocable?.table.bytes ?? 0)
  }

  get deadLetterCount(): number {
    return this.#local.machine.endings.table.size - this.#revocableCount
  }

  /** A damaged message stays in `revocable` until its next attempt. */
  get #revocableCount(): number {
    const { revocable, table } = this.#local.machine.endings
    return revocable?.table.sortedIndexes().filter((index) => table.has(index)).length ?? 0
  }

  /** Up to `max` indexes of stored messages, ascending from `from`. */
  indexesFrom(from: number, max: number): readonly number[] {
    return this.#local.machine.stored.near(from, false, max)
  }

  /** Whether the queue still has the message, and it is not marked as redelivered. */
  isUndelivered(index: LogIndex): boolean {
    const { stored } = this.#local.machine
    return stored.find(index) && (stored.foundMeta & MESSAGE_REDELIVERED) === 0
  }

  /** Visits each pending dead letter as `unknown`, and again with its reason unless it is being published. */
  forEachDeadLetter(visit: (index: number, ending: DeadEnding | 'unknown') => void): void {
    const { endings } = this.#local.machine
    const take: typeof visit = (index, ending) => {
      // A message that has expired only with its queue is ready in a backup.
      if (!endings.isRevocable(index)) visit(index, ending)
    }

    for (const index of endings.table.sortedIndexes()) take(index, 'unknown')
    endings.forEachWaiting((index, ending) => take(index, ending))
    for (const { index, ending } of this.#local.pump.deadLetters?.blockedMessages() ?? [])
      if (endings.table.has(index)) take(index, ending)
  }

  /** False while a transaction queue loads its transactions. */
  get isReady(): boolean {
    return this.#local.admission.isReady
  }

  /** For a transaction queue: the messages whose transactions are undecided. */
  pendingIndexes(): readonly LogIndex[] {
    return this.#local.admission.transactions?.pendingIndexes() ?? []
  }

  standingIds(): Iterable<ScopedId> {
    return this.#local.admission.standingIds()
  }
}

/** What had happened to a message in its queue when it was backed up. */
interface MessageHistory {
  readonly returns?: number | undefined
  readonly delay?: { readonly ms: number; readonly group: number } | undefined
  readonly ending?: DeadEnding | 'unknown' | undefined
}

/** Writes the entries of a backup to a queue. */
export class RestoreSink {
  readonly #handle: LocalHandle
  readonly #clock: Clock

  constructor(queue: OpenQueue, clock: Clock) {
    this.#handle = queue.handle
    this.#clock = clock
  }

  get #local(): LocalQueue {
    return this.#handle.awake()
  }

  get queue(): NotingQueue & Pick<LocalQueue, 'nextIndex' | 'storedBytes' | 'annotate'> {
    return this.#local
  }

  /** All messages, including pending dead letters. */
  get messageCount(): number {
    return liveCountOf(this.#local) + this.#local.machine.endings.table.size
  }

  /** Starts the `x-expires` period again. */
  renewLease(): void {
    this.#local.consumerRegistry.renewLease()
  }

  withholdBatch(): DeliveryHold {
    return this.#local.pump.notes.withholdUntilMirrored()
  }

  restoreId(exchange: string, id: RememberedId): void {
    this.#local.admission.restoreId(exchange, id)
  }

  skipIndex(): void {
    this.#local.machine.skipIndex()
  }

  /** For `QueueDirectory.enqueueRestored`. */
  admit(priority: number, isRedelivered: boolean): AdmittedMessage {
    notePriority(this.#local, priority)
    if (isRedelivered) markNextRedelivered(this.#local)
    return this.#local.admission.waive()
  }

  /** Follows the enqueue of the message. */
  restoreHistory(index: LogIndex, { returns = 0, delay, ending }: MessageHistory): void {
    const queue = this.#local
    const { machine } = queue
    const clock = this.#clock
    const delayMs = Math.min(delay?.ms ?? 0, machine.returns.longestMs)
    if (returns > 0) {
      machine.returns.recall(index, returns)
      queue.note(returnsNote(index), returnsText(returns, delayMs && clock.wallMs() + delayMs, delay?.group ?? 0))
    }
    // Without a dead-letter target the message would be dropped, so it stays ready.
    if (ending !== undefined && machine.endings.isDeadLettering) {
      const reason = ending === 'unknown' ? this.#likelyEnding(index, returns) : ending
      if (machine.stored.takeOut(index))
        machine.endings.end(index, machine.stored.foundPosition, machine.stored.foundMeta, reason)
      queue.pump.scheduleFlush()
    } else if (delayMs > 0) machine.restoreDelay(index, clock.nowMs() + delayMs, delay?.group ?? 0)
  }

  #likelyEnding(index: LogIndex, returns: number): DeadEnding {
    const { machine } = this.#local
    if (returns > (machine.returns.max ?? returns)) return 'deliveryLimit'
    const deadlineMs = machine.stored.peek(index)?.deadlineMs ?? Number.POSITIVE_INFINITY
    return deadlineMs <= this.#clock.nowMs() ? 'expired' : 'rejected'
  }
}

function liveCountOf({ machine }: LocalQueue): number {
  return machine.readyCount + machine.unackedCount + machine.delayed.size
}
