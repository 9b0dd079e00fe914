/**
 * Tracks the progress of republishing one file. Records are sent in order, and answered in any order. Every record
 * before `offset` is confirmed or skipped, so the work can resume there after a crash. Pure.
 */
import type { ConfirmParts } from '../confirm-parts.ts'

interface Sent {
  readonly nextOffset: number
  readonly bytes: number
  partsLeft: number
  isFailed: boolean
  isDone: boolean
}

export class SalvageWindow implements ConfirmParts {
  /** The sent or skipped records that `offset` has not passed, by their offset. */
  readonly #records = new Map<number, Sent>()
  /** Called when a sent record is answered. */
  onAnswer: () => void = () => {}
  #offset: number
  #passed = 0
  #pending = 0
  #pendingBytes = 0
  #failed = 0

  constructor(offset: number) {
    this.#offset = offset
  }

  get offset(): number {
    return this.#offset
  }

  /** The number of records that `offset` has passed. */
  get passed(): number {
    return this.#passed
  }

  /** The number of sent records without an answer. */
  get pending(): number {
    return this.#pending
  }

  get pendingBytes(): number {
    return this.#pendingBytes
  }

  /** The number of sent or skipped records that `offset` has not passed. */
  get size(): number {
    return this.#records.size
  }

  /** The number of records that were refused or have an unknown outcome. They must be sent again. */
  get failed(): number {
    return this.#failed
  }

  /** Whether an earlier attempt has already had the record at `offset` confirmed. */
  isDone(offset: number): boolean {
    return this.#records.get(offset)?.isDone === true
  }

  /** The record's `offset` also serves as its publish sequence number. */
  send(offset: number, nextOffset: number): void {
    const bytes = nextOffset - offset
    this.#records.set(offset, { nextOffset, bytes, partsLeft: 1, isFailed: false, isDone: false })
    this.#pending += 1
    this.#pendingBytes += bytes
  }

  /** The queue has the message already. */
  skip(offset: number, nextOffset: number): void {
    this.#records.set(offset, { nextOffset, bytes: 0, partsLeft: 0, isFailed: false, isDone: true })
    this.#advance()
  }

  /** Returns the window for the next attempt. It remembers the confirmed records; all others are sent again. */
  beginAgain(): SalvageWindow {
    const next = new SalvageWindow(this.#offset)
    for (const [offset, record] of this.#records) if (record.isDone) next.#records.set(offset, record)
    return next
  }

  expect(offset: number, parts: number): void {
    const record = this.#records.get(offset)
    if (record === undefined) return
    record.partsLeft = parts
    if (parts === 0) this.#answered(record)
  }

  partDone(offset: number): void {
    this.#part(offset, false)
  }

  partFailed(offset: number): void {
    this.#part(offset, true)
  }

  #part(offset: number, isFailed: boolean): void {
    const record = this.#records.get(offset)
    if (record === undefined || record.isDone || record.partsLeft === 0) return
    if (isFailed) record.isFailed = true
    record.partsLeft -= 1
    if (record.partsLeft === 0) this.#answered(record)
  }

  #answered(record: Sent): void {
    this.#pending -= 1
    this.#pendingBytes -= record.bytes
    if (record.isFailed) this.#failed += 1
    else record.isDone = true
    this.#advance()
    this.onAnswer()
  }

  #advance(): void {
    for (;;) {
      const record = this.#records.get(this.#offset)
      if (record?.isDone !== true) return
      this.#records.delete(this.#offset)
      this.#offset = record.nextOffset
      this.#passed += 1
    }
  }
}
