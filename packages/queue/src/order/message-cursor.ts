/** Iterates over messages in index order. The messages must not change meanwhile. For slow paths. */
import type { PositionBatch } from '@warren/kernel'
import { MESSAGE_LOGGED, metaBytes } from '../messages/message-meta.ts'
import type { MessageTable } from '../messages/message-table.ts'

export interface MessageCursor {
  /** Infinity at the end. */
  readonly index: number
  readonly position: number
  readonly meta: number
  advance(): void
  /** Advances past the current message and any consecutive ones that are cheap to skip. Returns the number passed. */
  advanceRun(): number
  /** Adds the logged messages to `sums`. Requires a cursor that has not advanced. */
  countLogged(sums: LoggedSums): void
}

/** The number of logged messages and their body bytes. */
export interface LoggedSums {
  messages: number
  bytes: number
}

export function addIfLogged(sums: LoggedSums, meta: number): void {
  if ((meta & MESSAGE_LOGGED) === 0) return
  sums.messages += 1
  sums.bytes += metaBytes(meta)
}

/** A cursor over a table. `flags` are added to each meta. */
export class TableCursor implements MessageCursor {
  index = Number.POSITIVE_INFINITY
  position = 0
  meta = 0
  readonly #table: MessageTable
  readonly #flags: number
  readonly #indexes: Float64Array
  #at = 0

  constructor(table: MessageTable, flags = 0) {
    this.#table = table
    this.#flags = flags
    this.#indexes = table.sortedIndexes()
    this.advance()
  }

  advance(): void {
    this.index = this.#indexes[this.#at] ?? Number.POSITIVE_INFINITY
    this.#at += 1
    if (!this.#table.find(this.index)) return
    this.position = this.#table.takenPosition
    this.meta = (this.#table.takenMeta | this.#flags) >>> 0
  }

  advanceRun(): number {
    const from = this.#at
    while (this.#indexes[this.#at] === this.index + this.#at - from + 1) this.#at += 1
    this.advance()
    return this.#at - from
  }

  countLogged(sums: LoggedSums): void {
    for (; this.index !== Number.POSITIVE_INFINITY; this.advance()) addIfLogged(sums, this.meta)
  }
}

/** Visits the messages of all cursors in index order. O(n) for long runs, and O(n * cursors) at worst. */
export function mergeMessages(
  cursors: readonly MessageCursor[],
  take: (index: number, position: number, meta: number) => void,
): void {
  merge(cursors, (cursor, end) => {
    for (; cursor.index < end; cursor.advance()) take(cursor.index, cursor.position, cursor.meta)
  })
}

/** Visits the indexes of all cursors as ascending runs. Consecutive runs may touch. */
export function mergeRuns(cursors: readonly MessageCursor[], take: (first: number, count: number) => void): void {
  merge(cursors, (cursor, end) => {
    while (cursor.index < end) take(cursor.index, cursor.advanceRun())
  })
}

/** Fills the batch with the next messages of all cursors, in index order. */
export function fillBatch(cursors: readonly MessageCursor[], { indexes, positions, metas }: PositionBatch): void {
  let filled = 0
  const pass = (cursor: MessageCursor, end: number): void => {
    for (; cursor.index < end && filled < indexes.length; cursor.advance()) {
      indexes[filled] = cursor.index
      positions[filled] = cursor.position
      metas[filled] = cursor.meta
      filled += 1
    }
  }
  merge(cursors, pass, () => filled === indexes.length)
}

/** `pass` must advance the lowest cursor to `end`, the index of the second lowest, unless `isDone` by then. */
function merge(
  cursors: readonly MessageCursor[],
  pass: (cursor: MessageCursor, end: number) => void,
  isDone = () => false,
): void {
  while (!isDone()) {
    let first: MessageCursor | undefined
    let end = Number.POSITIVE_INFINITY
    for (const cursor of cursors) {
      if (first === undefined || cursor.index < first.index) {
        end = first?.index ?? end
        first = cursor
      } else if (cursor.index < end) end = cursor.index
    }
    if (first === undefined || first.index === Number.POSITIVE_INFINITY) return
    pass(first, end)
  }
}

/** The first `max` indexes of several lists that are each ascending, or descending if `isBackwards`. */
export function nearest(indexLists: readonly (readonly number[])[], isBackwards: boolean, max: number): number[] {
  const sorted = indexLists.flat().sort((one, other) => (isBackwards ? other - one : one - other))
  return sorted.slice(0, max)
}
