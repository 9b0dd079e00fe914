/**
 * The ends of a queue's messages. One of which a dead letter is to tell stays until that letter is where it must be, so that none is lost on
 * its way, whatever fails: it is *leaving*, in the order of the ends.
 */
import { type LogIndex, NumberRing, type Position } from '@warren/kernel'
import { MESSAGE_LOGGED } from '../messages/message-meta.ts'
import { MessageTable } from '../messages/message-table.ts'
import type { GroupOrder } from '../order/group-order.ts'
import type { Returns } from './returns.ts'

/** Why a message is no longer in its queue. `damaged`: its contents cannot be read any more. */
export type Ending = DeadEnding | 'acknowledged' | 'purged' | 'deleted' | 'damaged'

/** Those of which a dead letter tells. `overflow`: the queue was full; `deliveryLimit`: it has come back too often. */
export type DeadEnding = 'rejected' | 'expired' | 'overflow' | 'deliveryLimit'

export interface EndingHost {
  /** The message is out of the queue for good: its place may be released. `logged`: the log is owed a settle record. */
  gone(index: LogIndex, position: Position, logged: boolean, ending: Ending): void
}

const DEAD_ENDINGS: readonly Ending[] = ['rejected', 'expired', 'overflow', 'deliveryLimit'] satisfies DeadEnding[]

interface Retry {
  readonly index: LogIndex
  readonly ending: DeadEnding
  readonly turn: number
}

export class Endings {
  readonly table = new MessageTable()
  /** Whether dead letters are written. */
  isDeadLettering = false
  readonly #host: EndingHost
  readonly #returns: Returns
  /** Of a queue that has them. */
  groups: GroupOrder | undefined
  /** Those whose letter is to be written; and why they have ended, as a place in `DEAD_ENDINGS`. */
  readonly #waiting = new NumberRing()
  readonly #waitingEndings = new NumberRing()
  /** Messages to be published again, ascending by `turn`. They go before all that are in `#waiting`. */
  readonly #retries: Retry[] = []
  #lastTurn = 0
  /** Of the message that `next` has found. */
  nextIndex = 0 as LogIndex
  nextEnding: DeadEnding = 'rejected'
  /** Its place in the order of dead-lettering, for `again`. */
  nextTurn = 0

  constructor(host: EndingHost, returns: Returns, groups: GroupOrder | undefined) {
    this.#host = host
    this.#returns = returns
    this.groups = groups
  }

  /** Letters to be written. */
  get waitingCount(): number {
    return this.#waiting.size + this.#retries.length
  }

  end(index: number, position: number, meta: number, ending: Ending): void {
    this.groups?.ended(index)
    const place = this.isDeadLettering ? DEAD_ENDINGS.indexOf(ending) : -1
    if (place < 0) {
      this.#gone(index, position, meta, ending)
      return
    }
    this.table.set(index, position, meta)
    this.#waiting.push(index)
    this.#waitingEndings.push(place)
  }

  /** The message of which the dead letter behind `place` others is to tell; undefined when there is none. */
  waitingAt(place: number): number | undefined {
    const behind = place - this.#retries.length
    if (behind < 0) return this.#retries[place]?.index
    return behind < this.#waiting.size ? this.#waiting.at(behind) : undefined
  }

  /** The first letter that is to be written, in the `next` fields: whoever asks does it. False when there is none. */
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
    this.nextEnding = DEAD_ENDINGS[this.#waitingEndings.shift()] as DeadEnding // `end` has put it there.
    return true
  }

  /** The message must be published again. It returns to its place, which `nextTurn` gave. */
  again(index: LogIndex, ending: DeadEnding, turn: number): void {
    if (!this.table.has(index)) return
    const place = this.#retries.findLastIndex((retry) => retry.turn < turn) + 1
    this.#retries.splice(place, 0, { index, ending, turn })
  }

  /** The letter is where it must be, or none is wanted any more. */
  leave(index: LogIndex, ending: DeadEnding): void {
    if (!this.table.take(index)) return
    const { takenPosition, takenMeta } = this.table
    this.#gone(index, takenPosition, takenMeta, ending)
  }

  /** How often it has come back is known until then: if this host fails before the dead letter is safe, the next one has the message again. */
  #gone(index: number, position: number, meta: number, ending: Ending): void {
    this.#returns.forget(index)
    this.#host.gone(index as LogIndex, position as Position, (meta & MESSAGE_LOGGED) !== 0, ending)
  }
}
