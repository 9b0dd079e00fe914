/**
 * Contents of the messages of which letters are to be written, where they are only on disk. Neighbours in the log come back together. Of
 * messages from all over it, as those that an exchange has delayed are, each is read by itself, some ahead of the writer: to bring back all
 * that lies around them would take a hundred times as long.
 */
import type { LogIndex, Position } from '@warren/kernel'
import type { Endings } from '@warren/queue'
import type { LocatedMessage, MessageLog } from '@warren/storage'

const AHEAD = 128
/** With so many there are enough for a while: to look for more takes time, too. */
const ENOUGH = 64
/** Octets of the log between two that come back together. */
const NEAR = 65_536

type Content = LocatedMessage | 'reading' | 'notRead'

export class DeadLetterContents {
  readonly #endings: Endings
  readonly #messageLog: MessageLog
  readonly #onArrival: () => void
  /** Of the next ones, by index. */
  readonly #apart = new Map<number, Content>()
  #isFetching = false

  /** `onArrival`: the first may be here now. */
  constructor(endings: Endings, messageLog: MessageLog, onArrival: () => void) {
    this.#endings = endings
    this.#messageLog = messageLog
    this.#onArrival = onArrival
  }

  /** Whether the first letter can be written; if not, `onArrival` comes. */
  isFirstHere(): boolean {
    const first = this.#endings.waitingAt(0)
    if (first === undefined || this.#isFetching) return false
    const position = this.#positionOf(first)
    if (position === undefined || this.#messageLog.isHere(position)) return true
    const content = this.#apart.get(first)
    if (content === 'notRead' || (content === undefined && this.#isNextNear(position))) this.#fetch(position)
    else {
      // However many are read ahead: it may have been in memory when those were chosen.
      if (content === undefined) this.#readApart(first, position)
      if (this.#apart.size >= ENOUGH) this.#forgetGone()
      if (this.#apart.size < ENOUGH) this.#readAhead()
    }
    return typeof content === 'object'
  }

  /** Of a message that `isFirstHere` has found. */
  take(index: LogIndex, position: Position): LocatedMessage {
    const content = this.#apart.get(index)
    this.#apart.delete(index)
    if (typeof content === 'object') return content
    this.#messageLog.locate(position)
    return this.#messageLog.located
  }

  #fetch(position: Position): void {
    this.#isFetching = true
    this.#messageLog.fetch(position, () => {
      this.#isFetching = false
      this.#onArrival()
    })
  }

  #readAhead(): void {
    for (let place = 0; place < AHEAD && this.#apart.size < AHEAD; place += 1) {
      const index = this.#endings.waitingAt(place)
      if (index === undefined) return
      const position = this.#apart.has(index) ? undefined : this.#positionOf(index)
      if (position !== undefined && !this.#messageLog.isHere(position)) this.#readApart(index, position)
    }
  }

  /** Those that have ended without a dead letter. */
  #forgetGone(): void {
    for (const index of [...this.#apart.keys()]) if (!this.#endings.table.has(index)) this.#apart.delete(index)
  }

  #readApart(index: number, position: Position): void {
    this.#apart.set(index, 'reading')
    const arrived = (content: LocatedMessage | undefined): void => {
      if (this.#apart.has(index)) this.#apart.set(index, content ?? 'notRead')
      if (this.#endings.waitingAt(0) === index) this.#onArrival()
    }
    // Whatever is wrong with the disk, `fetch` says so.
    this.#messageLog.readApart(position).then(arrived, () => arrived(undefined))
  }

  /** The second one lies beside the first. */
  #isNextNear(position: Position): boolean {
    const second = this.#endings.waitingAt(1)
    const next = second === undefined ? undefined : this.#positionOf(second)
    return next !== undefined && Math.abs(next - position) < NEAR
  }

  #positionOf(index: number): Position | undefined {
    const { table } = this.#endings
    return table.find(index) ? (table.takenPosition as Position) : undefined
  }
}
