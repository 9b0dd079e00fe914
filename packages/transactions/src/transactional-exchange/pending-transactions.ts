/**
 * The undecided transactions of one exchange. Until its first check, a transaction is only a map entry and two numbers,
 * which takes half the memory of an object. First checks follow the order of arrival, so every transaction that has
 * been asked about is older than all others.
 */
import { type LogIndex, NumberRing } from '@warren/kernel'
import type { TransactionSettings } from '@warren/model'

/** Up to this many numbers stay allocated while none is in use. */
const IDLE_NUMBERS_MAX = 4_096

export interface PendingTransaction {
  readonly id: string
  readonly first: LogIndex
  /** The other messages. Most transactions have none. */
  more: LogIndex[] | undefined
  /** When the first message arrived, in milliseconds since 1970. */
  readonly sinceMs: number
  /** The checks that the check queue has accepted from this leader. */
  checks: number
  /** When the last check was attempted; 0 before the first. */
  askedMs: number
}

export class PendingTransactions {
  /** Both maps are in the order of arrival. This one has the slot of `first` in `#numbers`; `sinceMs` follows it. */
  readonly #unasked = new Map<string, number>()
  readonly #asked = new Map<string, PendingTransaction>()
  /** The values of `#asked`, in the order in which their next checks are due. */
  readonly #schedule = new Set<PendingTransaction>()
  readonly #numbers = new NumberRing()
  readonly #freeSlots = new NumberRing()
  /** The further messages of the transactions in `#unasked`. */
  readonly #more = new Map<string, LogIndex[]>()
  /** No transaction has a later time. */
  #latestMs = 0

  get size(): number {
    return this.#asked.size + this.#unasked.size
  }

  has(id: string): boolean {
    return this.#unasked.has(id) || this.#asked.has(id)
  }

  /** The result may be a copy. */
  get(id: string): Readonly<PendingTransaction> | undefined {
    const slot = this.#unasked.get(id)
    return slot === undefined ? this.#asked.get(id) : this.#unpack(id, slot)
  }

  /** In the order of their arrival. */
  *values(): Generator<Readonly<PendingTransaction>, undefined> {
    yield* this.#asked.values()
    for (const [id, slot] of this.#unasked) yield this.#unpack(id, slot)
  }

  /** Adds a message, which begins its transaction if that is not pending. */
  add(id: string, index: LogIndex, atMs: number): void {
    this.#latestMs = Math.max(this.#latestMs, atMs)
    const asked = this.#asked.get(id)
    if (asked !== undefined) {
      asked.more ??= []
      asked.more.push(index)
    } else if (this.#unasked.has(id)) {
      const more = this.#more.get(id) ?? []
      more.push(index)
      this.#more.set(id, more)
    } else this.#unasked.set(id, this.#pack(index, atMs))
  }

  /** Removes the transaction and returns it. */
  take(id: string): PendingTransaction | undefined {
    const slot = this.#unasked.get(id)
    if (slot !== undefined) return this.#takeUnasked(id, slot)
    const asked = this.#asked.get(id)
    this.#asked.delete(id)
    if (asked !== undefined) this.#schedule.delete(asked)
    return asked
  }

  /** Returns up to `max` transactions whose check is due, and schedules their next one. */
  takeDue(wallMs: number, max: number, settings: TransactionSettings): readonly PendingTransaction[] {
    if (wallMs < this.#latestMs) this.#clockSetBack(wallMs)
    this.#latestMs = wallMs

    const due: PendingTransaction[] = []
    for (const [id, slot] of this.#unasked) {
      if (due.length >= max / 2 || this.#numbers.at(slot + 1) + settings.checkAfterMs > wallMs) break
      const transaction = this.#takeUnasked(id, slot)
      this.#asked.set(id, transaction)
      due.push(transaction)
    }
    for (const transaction of this.#schedule) {
      if (due.length >= max || transaction.askedMs + settings.checkIntervalMs > wallMs) break
      due.push(transaction)
    }
    for (const transaction of due) {
      transaction.askedMs = wallMs
      this.#schedule.delete(transaction)
      this.#schedule.add(transaction)
    }
    return due
  }

  /** Checks are made in order, so a time in the future would block those of all later transactions. */
  #clockSetBack(wallMs: number): void {
    for (const slot of this.#unasked.values()) this.#numbers.set(slot + 1, Math.min(this.#numbers.at(slot + 1), wallMs))
    for (const transaction of this.#schedule) transaction.askedMs = Math.min(transaction.askedMs, wallMs)
  }

  #takeUnasked(id: string, slot: number): PendingTransaction {
    const transaction = this.#unpack(id, slot)
    this.#unasked.delete(id)
    this.#more.delete(id)
    this.#freeSlots.push(slot)
    if (this.#unasked.size === 0 && this.#numbers.size > IDLE_NUMBERS_MAX) {
      this.#numbers.clear()
      this.#freeSlots.clear()
    }
    return transaction
  }

  #pack(first: LogIndex, sinceMs: number): number {
    if (this.#freeSlots.size === 0) {
      this.#numbers.push(first)
      this.#numbers.push(sinceMs)
      return this.#numbers.size - 2
    }
    const slot = this.#freeSlots.shift()
    this.#numbers.set(slot, first)
    this.#numbers.set(slot + 1, sinceMs)
    return slot
  }

  #unpack(id: string, slot: number): PendingTransaction {
    const first = this.#numbers.at(slot) as LogIndex // As `#pack` stored it.
    return { id, first, more: this.#more.get(id), sinceMs: this.#numbers.at(slot + 1), checks: 0, askedMs: 0 }
  }
}
