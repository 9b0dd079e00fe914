/** Moves the messages out of a table in O(1), as the source of a `MessageFeed`. `flags` are added to each meta. */
import type { PositionBatch } from '@warren/kernel'
import type { MessageSource } from './message-feed.ts'
import { MessageTable } from './message-table.ts'

export class TableSource implements MessageSource {
  readonly size: number
  readonly bytes: number
  readonly isAllLogged: boolean
  readonly #table = new MessageTable()
  readonly #flags: number

  constructor(from: MessageTable, flags: number) {
    this.size = from.size
    this.bytes = from.bytes
    this.isAllLogged = from.isAllLogged
    this.#flags = flags
    this.#table.swapWith(from)
  }

  get takenPosition(): number {
    return this.#table.takenPosition
  }
  get takenMeta(): number {
    return (this.#table.takenMeta | this.#flags) >>> 0
  }

  find(index: number): boolean {
    return this.#table.find(index)
  }

  forEachRun(take: (first: number, count: number) => void): void {
    this.#table.forEachRun(take)
  }

  *takeAll(): Generator<PositionBatch, void> {
    for (const batch of this.#table.takeAll()) yield { ...batch, metas: batch.metas.map((meta) => meta | this.#flags) }
  }
}
