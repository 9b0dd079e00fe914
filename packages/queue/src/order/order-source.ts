/** The ready messages of a closed queue as the source of a `MessageFeed`. The order itself is left unchanged. */
import type { PositionBatch } from '@warren/kernel'
import type { MessageSource } from '../messages/message-feed.ts'
import { fillBatch, mergeRuns } from './message-cursor.ts'
import type { ReadyOrder } from './ready-order.ts'

const BATCH_MESSAGES = 4096

export class OrderSource implements MessageSource {
  readonly size: number
  readonly bytes: number
  readonly #order: ReadyOrder

  constructor(order: ReadyOrder) {
    this.size = order.size
    this.bytes = order.bytes
    this.#order = order
  }

  get takenPosition(): number {
    return this.#order.takenPosition
  }
  get takenMeta(): number {
    return this.#order.takenMeta
  }

  find(index: number): boolean {
    return this.#order.find(index)
  }

  forEachRun(take: (first: number, count: number) => void): void {
    mergeRuns(this.#order.cursors(), take)
  }

  *takeAll(): Generator<PositionBatch, void> {
    const cursors = this.#order.cursors()
    for (let left = this.size; left > 0; left -= BATCH_MESSAGES) {
      const size = Math.min(left, BATCH_MESSAGES)
      const batch = { indexes: new Float64Array(size), positions: new Float64Array(size), metas: new Uint32Array(size) }
      fillBatch(cursors, batch)
      yield batch
    }
  }
}
