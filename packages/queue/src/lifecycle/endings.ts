/**
 * Removes messages from a queue. A message that must be dead-lettered stays in the `leaving` state until its dead
 * letter is confirmed, so no failure can lose it on the way. Dead letters are published in the order in which the
 * messages ended.
 *
 * ENDINGS-1 Between `beginRun` and `endRun`, acknowledged messages are reported to the host together. The host still
 * learns of all messages in the order in which they left, and of the last one before `endRun` returns.
 */
import { type LogIndex, NumberRing } from '@warren/kernel'
import { MessageRun } from '../messages/message-run.ts'
import { MessageTable } from '../messages/message-table.ts'
import type { GroupOrder } from '../order/group-order.ts'
import type { ExemptMessages } from './exempt-messages.ts'
import type { ReturnableMessages } from './returnable-messages.ts'
import type { Returns } from './returns.ts'

/** The reason why a message left its queue. `damaged` means that its contents can no longer be read. */
export type Ending = DeadEnding | 'acknowledged' | 'purged' | 'deleted' | 'damaged'

/** The endings that cause dead-lettering. */
export type DeadEnding = 'rejected' | 'expired' | 'overflow' | 'deliveryLimit'

export interface EndingHost {
  /**
   * Reports that the messages have left for good and their storage can be released. Those with `MESSAGE_LOGGED` need a
   * settle record. The run is valid during the call only.
   */
  gone(run: MessageRun, ending: Ending): void
}

const DEAD_ENDINGS: readonly Ending[] = ['rejected', 'expired', 'overflow', 'deliveryLimit'] satisfies DeadEnding[]

export function isDeadEnding(ending: Ending): ending is DeadEnding {
  return DEAD_ENDINGS.includes(ending)
}

/** A message that is being dead-lettered. */
export interface DeadMessage {
  readonly index: LogIndex
  readonly ending: DeadEnding
  /** The message's position in the order of dead-lettering, from 1. */
  readonly turn: number
}

/** The messages that were waiting under an earlier leader, until `finishRestoring`. */
class RestoredEndings {
  readonly indexes = new NumberRing()
  readonly endings = new NumberRing()
  /** The restored messages that had already ended again under this leader. */
  readonly repeated = new Set<number>()
}

export class Endings {
  readonly table = new MessageTable()
  isDeadLettering = false
  /** A dead-lettered message has no target. That can last indefinitely, so `table` counts towards the length limits. */
  lacksTarget = false
  /** QUEUE-14. The host sets it, and adds each message that it adopts. */
  exempt: ExemptMessages | undefined = undefined
  /** The leaving messages of `QueueMachine.expireBacklog`, which can become ready again. Allocated with the first. */
  revocable: ReturnableMessages | undefined = undefined
  readonly #host: EndingHost
  readonly #returns: Returns
  /** Undefined if the queue has no message groups. */
  groups: GroupOrder | undefined
  /** The indexes that wait for dead-lettering and, in parallel, their reasons as positions in `DEAD_ENDINGS`. */
  #waiting = new NumberRing()
  #waitingEndings = new NumberRing()
  /** Messages to be published again, ascending by `turn`. They go before all that are in `#waiting`. */
  readonly #retries: DeadMessage[] = []
  #restored: RestoredEndings | undefined = undefined
  #lastTurn = 0
  /** The messages that have left, and that the host has yet to learn of (ENDINGS-1). */
  #run: MessageRun | undefined = undefined
  #isInRun = false
  /** The message that `next` selected. */
  nextIndex = 0 as LogIndex
  nextEnding: DeadEnding = 'rejected'
  /** The message's position in the order of dead-lettering, for `again`. */
  nextTurn = 0

  constructor(host: EndingHost, returns: Returns, groups: GroupOrder | undefined) {
    this.#host = host
    this.#returns = returns
    this.groups = groups
  }

  /** The number of dead letters that have yet to be published. */
  get waitingCount(): number {
    return this.#waiting.size + this.#retries.length
  }

  isRevocable(index: number): boolean {
    return this.revocable?.table.has(index) === true
  }

  end(index: number, position: number, meta: number, ending: Ending): void {
    this.groups?.ended(index)
    this.exempt?.remove(index, meta)
    const endingCode = this.isDeadLettering ? DEAD_ENDINGS.indexOf(ending) : -1
    if (endingCode < 0) {
      this.#gone(index, position, meta, ending)
      return
    }
    this.table.set(index, position, meta)
    this.#waiting.push(index)
    this.#waitingEndings.push(endingCode)
  }

  /** Hot. Until `endRun`, acknowledged messages are reported to the host together. */
  beginRun(): void {
    this.#isInRun = true
  }

  /** Hot. Reports the acknowledged messages of the run. */
  endRun(): void {
    this.#isInRun = false
    this.#reportRun('acknowledged')
  }

  /** Reports a message of a deleted queue, which needs no settle record. */
  deleted(index: number, position: number): void {
    this.#report(index, position, 0, 'deleted')
  }

  /** Adds a message that was waiting under an earlier leader. `next` must not be called before `finishRestoring`. */
  restore(index: number, position: number, meta: number, ending: DeadEnding): void {
    this.#restored ??= new RestoredEndings()
    this.#restored.indexes.push(index)
    this.#restored.endings.push(DEAD_ENDINGS.indexOf(ending))
    if (this.table.has(index)) {
      this.#restored.repeated.add(index)
      return
    }
    this.groups?.ended(index)
    this.exempt?.remove(index, meta)
    this.table.set(index, position, meta)
  }

  /** Puts the restored messages ahead of those that have ended under this leader. O(n) in the latter. */
  finishRestoring(): void {
    if (this.#restored === undefined) return
    const { indexes, endings, repeated } = this.#restored
    for (let at = 0; at < this.#waiting.size; at += 1) {
      if (repeated.has(this.#waiting.at(at))) continue
      indexes.push(this.#waiting.at(at))
      endings.push(this.#waitingEndings.at(at))
    }
    this.#waiting = indexes
    this.#waitingEndings = endings
    this.#restored = undefined
  }

  /**
   * Returns the first `max` leaving messages after `turn`, in order. `published` lists those that `next` has selected and
   * that have not left yet, and may list one several times.
   */
  after(turn: number, max: number, published: () => readonly DeadMessage[]): readonly DeadMessage[] {
    const selected = turn < this.#lastTurn ? [...this.#retries, ...published()] : []
    const sorted = selected.filter((message) => message.turn > turn).sort((a, b) => a.turn - b.turn)
    const found = sorted.filter((message, at) => message.turn !== sorted[at - 1]?.turn)
    for (let at = Math.max(0, turn - this.#lastTurn); at < this.#waiting.size && found.length < max; at += 1) {
      const ending = DEAD_ENDINGS[this.#waitingEndings.at(at)] as DeadEnding // As `end` stored it.
      found.push({ index: this.#waiting.at(at) as LogIndex, ending, turn: this.#lastTurn + 1 + at })
    }
    return found.slice(0, max)
  }

  /** Visits the messages that wait for dead-lettering. Those that have been published are left out. */
  forEachWaiting(take: (index: number, ending: DeadEnding) => void): void {
    for (const { index, ending } of this.#retries) take(index, ending)
    for (let at = 0; at < this.#waiting.size; at += 1) {
      take(this.#waiting.at(at), DEAD_ENDINGS[this.#waitingEndings.at(at)] as DeadEnding) // As `end` stored it.
    }
  }

  /** Returns the index of the message at this offset in the dead-lettering order, or undefined past the end. */
  waitingAt(offset: number): number | undefined {
    const behind = offset - this.#retries.length
    if (behind < 0) return this.#retries[offset]?.index
    return behind < this.#waiting.size ? this.#waiting.at(behind) : undefined
  }

  /**
   * Removes the first waiting dead letter and describes it in the `next` fields. The caller must publish it. Returns
   * false if none is waiting.
   */
  next(): boolean {
    const retry = this.#retries.shift()
    if (retry !== undefined) {
      this.nextIndex = retry.index
      this.nextEnding = retry.ending
      this.nextTurn = retry.turn
      return true
    }
    if (this.#waiting.size === 0) return false
    this.#lastTurn += 1
    this.nextTurn = this.#lastTurn
    this.nextIndex = this.#waiting.shift() as LogIndex
    this.nextEnding = DEAD_ENDINGS[this.#waitingEndings.shift()] as DeadEnding
    return true
  }

  /** Removes and returns the waiting dead letters that match. Beyond the retries, it examines only `max`. */
  withdraw(max: number, isWithdrawn: (index: LogIndex) => boolean): readonly DeadMessage[] {
    const first = this.#retries.splice(0)
    let count = Math.min(max, this.#waiting.size)
    while (count > 0 && !isWithdrawn(this.#waiting.at(count - 1) as LogIndex)) count -= 1

    // The messages in between become retries, so that they keep their turns.
    for (; count > 0; count -= 1) {
      this.next()
      first.push({ index: this.nextIndex, ending: this.nextEnding, turn: this.nextTurn })
    }
    for (const message of first) if (!isWithdrawn(message.index)) this.#retries.push(message)
    return first.filter(({ index }) => isWithdrawn(index))
  }

  /** Schedules another attempt, at the message's original position (`nextTurn`). Returns false if it is gone. */
  scheduleRetry(index: LogIndex, ending: DeadEnding, turn: number): boolean {
    if (!this.table.has(index)) return false
    this.retry({ index, ending, turn })
    return true
  }

  /** As `scheduleRetry`, but `next` selects the message even if it is gone. */
  retry(message: DeadMessage): void {
    const offset = this.#retries.findLastIndex((retry) => retry.turn < message.turn) + 1
    this.#retries.splice(offset, 0, message)
  }

  /** Removes the message after its dead letter was confirmed or is no longer needed. */
  leave(index: LogIndex, ending: DeadEnding): void {
    this.revocable?.take(index)
    if (!this.table.take(index)) return
    const { takenPosition, takenMeta } = this.table
    this.#gone(index, takenPosition, takenMeta, ending)
  }

  /**
   * The delivery count is only cleared here: if this node fails before the dead letter is safe, the next leader still
   * has the message.
   */
  #gone(index: number, position: number, meta: number, ending: Ending): void {
    this.#returns.forget(index)
    this.#report(index, position, meta, ending)
  }

  #report(index: number, position: number, meta: number, ending: Ending): void {
    const isAcknowledged = ending === 'acknowledged'
    // The host learns of all messages in the order in which they left.
    if (!isAcknowledged) this.#reportRun('acknowledged')
    this.#run ??= MessageRun.borrow()
    this.#run.push(index, position, meta)
    if (!isAcknowledged || !this.#isInRun || this.#run.isFull) this.#reportRun(ending)
  }

  #reportRun(ending: Ending): void {
    const run = this.#run
    if (run === undefined) return
    this.#run = undefined
    this.#host.gone(run, ending)
    run.release()
  }
}
