/** A `LocalQueue` as the commit of a client's transaction changes it. */

import type { LogIndex } from '@warren/kernel'
import { Admission, type AdmittedDemand, type Demand, type Reservation } from '../admission.ts'
import { markNextRedelivered } from '../inheritance.ts'
import type { LocalQueue } from '../local-queue.ts'
import type { DeliveryHold } from '../pump/delivery-notes.ts'

export class CommitView {
  readonly #queue: LocalQueue

  constructor(queue: LocalQueue) {
    this.#queue = queue
  }

  /** Runs `write` for the admitted messages of a commit. The length limits do not apply again. */
  static writeAdmitted(demands: readonly AdmittedDemand[], write: () => void): void {
    Admission.writeAdmitted(demands, write)
  }

  /** False while the queue of a transactional exchange loads its transactions. */
  get isReady(): boolean {
    return this.#queue.admission.isReady
  }

  /** See `TransactionJudge.whenReleased`. */
  whenReleased(id: string, done: (isReleased: boolean) => void): void {
    const { judge } = this.#queue.admission
    if (judge === undefined) done(false)
    else judge.whenReleased(id, done)
  }

  /** As `LocalQueue.admit`, for all messages of a commit. */
  admitAll(demand: Demand): ReturnType<Admission['askAll']> {
    return this.#queue.admission.askAll(demand, this.#queue.mirrors?.awaitsFormerLeader !== true)
  }

  /** Reserves the space and the decisions of an admitted demand. */
  reserve(demand: Demand): Reservation {
    return this.#queue.admission.reserve(demand)
  }

  /** Whether a commit can acknowledge or reject the message: nothing else has removed it, or is about to. */
  isRemovable(index: LogIndex): boolean {
    return this.#queue.holds(index) && !this.#queue.machine.endings.table.has(index)
  }

  /** Keeps a ready or unacknowledged message from being delivered or settled until `unlock`. */
  lock(index: LogIndex): void {
    this.#queue.consumerRegistry.lock(index)
  }

  isLocked(index: LogIndex): boolean {
    return this.#queue.consumerRegistry.isLocked(index)
  }

  /** Without `committed`, the message continues as if it had never been locked. */
  unlock(index: LogIndex, committed?: 'ack' | 'discard'): void {
    this.#queue.consumerRegistry.unlock(index, committed)
  }

  /** Takes the next index without a message. */
  skipIndex(): LogIndex {
    return this.#queue.machine.skipIndex()
  }

  markNextRedelivered(): void {
    markNextRedelivered(this.#queue)
  }

  /** No message from this index on is delivered until the hold is released. */
  withholdFrom(index: number): DeliveryHold {
    return this.#queue.pump.notes.withholdFrom(index)
  }

  /** The messages up to this index are synced. */
  safeUpTo(index: number): void {
    this.#queue.pump.notes.safeUpTo(index)
  }

  /** Writes the settlements to the log and the mirrors. */
  writeSettlements(): void {
    this.#queue.pump.writeSettlements()
  }

  /** As `writeSettlements`, after the deliveries and the notes of the dead letters that are due. */
  flush(): void {
    this.#queue.pump.flush()
  }
}
