/**
 * Reads the paged-out messages that are about to be dead-lettered. Neighbours in the log are paged in together.
 * Scattered messages, such as those of a delayed exchange, are read individually and ahead of the writer, because
 * paging in the neighbouring messages would take a hundred times as long.
 */

import type { LogIndex, Position } from '@warren/kernel'
import { type Endings, metaBytes } from '@warren/queue'
import type { Account, GateWaiter, Lease } from '@warren/resources'
import type { LocatedMessage, MessageLog } from '@warren/storage'
import { BodyCopy } from '../publishing/body-copy.ts'

const AHEAD = 128
/** Reading ahead also stops after this many body bytes, because the log's memory budget does not cover these reads. */
const AHEAD_BYTES = 8 * 1024 * 1024
/** No more reads are started while this many are stored, because searching for candidates takes time too. */
const ENOUGH = 64
/** Messages that are closer than this many bytes in the log are paged in together. */
const NEAR = 65_536

type Content = LocatedMessage | 'reading' | 'notRead'

export class DeadLetterContents implements GateWaiter {
  readonly #endings: Endings
  readonly #messageLog: MessageLog
  readonly #account: Account
  readonly #onArrival: () => void
  /** The individually read messages, by index. */
  readonly #apart = new Map<number, Content>()
  /** Pays for the entries of `#apart`, whose sizes are in `#apartBytes`. */
  readonly #lease: Lease
  readonly #apartBytes = new Map<number, number>()
  #isFetching = false
  /** For the first waiting message, if it is large. */
  #bodyCopy: { readonly index: number; readonly copy: BodyCopy } | undefined = undefined

  /** `onArrival` is called when the first message may be available. */
  constructor(endings: Endings, messageLog: MessageLog, account: Account, onArrival: () => void) {
    this.#endings = endings
    this.#messageLog = messageLog
    this.#account = account
    this.#lease = account.lease('copies')
    this.#onArrival = onArrival
  }

  /** Whether the first waiting message is available. If not, it is read or copied and `onArrival` is called. */
  ensureFirstLoaded(): boolean {
    const first = this.#endings.waitingAt(0)
    if (first === undefined || this.#isFetching) return false
    const position = this.#positionOf(first)
    if (position === undefined) return true
    if (this.#messageLog.isInMemory(position)) return this.#copyBody(first, position)
    const content = this.#apart.get(first)
    // Paging in is within the log's own memory budget.
    const isPagedIn = content === undefined && (this.#isNextNear(position) || this.#account.isFull('copies'))
    if (content === 'notRead' || isPagedIn) this.#fetch(position)
    else {
      // Even if enough are read ahead: this message may have been in memory when they were chosen.
      if (content === undefined) this.#readSingle(first, position)
      if (this.#apart.size >= ENOUGH) this.#forgetGone()
      if (this.#apart.size < ENOUGH) this.#readAhead()
    }
    return typeof content === 'object' && this.#copyBody(first, position)
  }

  /** Returns the content of the message for which `ensureFirstLoaded` returned true. */
  take(index: LogIndex, position: Position): LocatedMessage {
    const content = this.#locate(index, position)
    this.#forget(index)
    return content
  }

  /** Returns the copy of that message's body, if the message is large. The caller must release it. */
  takeBodyCopy(index: LogIndex): BodyCopy | undefined {
    if (this.#bodyCopy?.index !== index) this.#dropBodyCopy()
    const taken = this.#bodyCopy
    this.#bodyCopy = undefined
    return taken?.copy
  }

  /** The writer will not take a message for some time, so the memory of all copies goes to other queues. */
  dropCopies(): void {
    this.#dropBodyCopy()
    if (this.#apart.size > 0) for (const index of [...this.#apart.keys()]) this.#forget(index)
  }

  #dropBodyCopy(): void {
    this.#bodyCopy?.copy.release()
    this.#bodyCopy = undefined
  }

  gateOpened(): void {
    this.#onArrival()
  }

  close(): void {
    this.dropCopies()
    this.#lease.release()
    this.#account.node.shares.copies.gate.forget(this)
  }

  #locate(index: number, position: Position): LocatedMessage {
    const content = this.#apart.get(index)
    if (typeof content === 'object') return content
    this.#messageLog.locate(position)
    return this.#messageLog.located
  }

  /** Returns false while a part of a large body is left for the next turn, or the copy waits for memory. */
  #copyBody(index: number, position: Position): boolean {
    const content = this.#locate(index, position)
    if (!BodyCopy.isWorthwhile(content)) return true

    if (this.#bodyCopy?.index !== index) {
      this.#dropBodyCopy()
      // A queue that has read ahead must not wait, because only its own progress frees that memory.
      const gate = this.#apart.size === 0 ? this.#account.gateIfFull('copies') : undefined
      gate?.wait(this)
      if (gate !== undefined) return false
      this.#bodyCopy = { index, copy: new BodyCopy(this.#messageLog.buffers, this.#account, content) }
    }

    if (this.#bodyCopy.copy.advance(content)) return true
    this.#onArrival()
    return false
  }

  #fetch(position: Position): void {
    this.#isFetching = true
    this.#messageLog.fetch(position, () => {
      this.#isFetching = false
      this.#onArrival()
    })
  }

  #readAhead(): void {
    let bytes = 0
    for (let offset = 0; offset < AHEAD && this.#apart.size < AHEAD && bytes < AHEAD_BYTES; offset += 1) {
      const index = this.#endings.waitingAt(offset)
      if (index === undefined || this.#account.isFull('copies')) return
      const position = this.#positionOf(index)
      if (position === undefined) continue
      bytes += metaBytes(this.#endings.table.takenMeta)
      if (!this.#apart.has(index) && !this.#messageLog.isInMemory(position)) this.#readSingle(index, position)
    }
  }

  /** Forgets the messages that have left the queue without being dead-lettered. */
  #forgetGone(): void {
    for (const index of [...this.#apart.keys()]) if (!this.#endings.table.has(index)) this.#forget(index)
  }

  #forget(index: number): void {
    if (!this.#apart.delete(index)) return
    this.#lease.shrink(this.#apartBytes.get(index) ?? 0)
    this.#apartBytes.delete(index)
  }

  #readSingle(index: number, position: Position): void {
    const { table } = this.#endings
    const bytes = table.find(index) ? metaBytes(table.takenMeta) : 0
    this.#lease.grow(bytes)
    this.#apartBytes.set(index, bytes)
    this.#apart.set(index, 'reading')

    const arrived = (content: LocatedMessage | undefined): void => {
      if (this.#apart.has(index)) this.#apart.set(index, content ?? 'notRead')
      if (this.#endings.waitingAt(0) === index) this.#onArrival()
    }
    // After a failed read, `fetch` is used, which reports the disk error.
    this.#messageLog.readSingle(position).then(arrived, () => arrived(undefined))
  }

  /** Whether the second waiting message is near the first one in the log. */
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
