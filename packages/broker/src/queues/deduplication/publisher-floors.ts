/**
 * Forgets the ids of messages that can no longer be repeated (`PublishId` in codec). So a queue remembers about
 * as many ids as its publishers have in flight, however many messages it has received.
 */
import type { RememberedIds } from './remembered-ids.ts'

const SWEEP_GAP_MIN = 16

export class PublisherFloors {
  /** By connection, since the last sweep. */
  readonly #floors = new Map<string, number>()
  #untilSweep = SWEEP_GAP_MIN

  /** Called for each message that has a `PublishId`. Amortised O(1). */
  raise(id: string, floor: number, ids: RememberedIds): void {
    if (floor > 0) this.#floors.set(connectionOf(id), floor)
    this.#untilSweep -= 1
    if (this.#untilSweep > 0) return
    ids.recycleIf((each) => Number(each.slice(each.lastIndexOf(':') + 1)) < (this.#floors.get(connectionOf(each)) ?? 0))
    this.#floors.clear()
    this.#untilSweep = Math.max(SWEEP_GAP_MIN, ids.size)
  }
}

function connectionOf(id: string): string {
  return id.slice(0, id.lastIndexOf(':') + 1)
}
