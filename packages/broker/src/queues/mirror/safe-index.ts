/** Up to which index certain replicas have everything, and who waits for more. */
import type { ConfirmParts } from '../../confirm-parts.ts'
import { PendingParts } from '../../pending-parts.ts'

export class SafeIndex {
  readonly #pending = new PendingParts()
  #value = 0

  get value(): number {
    return this.#value
  }

  /** Tells `tracker` once everything up to `index` is safe. */
  await(index: number, tracker: ConfirmParts, seqNo: number): void {
    if (index <= this.#value) tracker.partDone(seqNo)
    else this.#pending.add(index, tracker, seqNo)
  }

  advance(index: number): void {
    this.#value = index
    this.#pending.settle(index)
  }

  /** Those that wait: somebody else sees to it that they hear. */
  takeWaiting(take: (index: number, tracker: ConfirmParts, seqNo: number) => void): void {
    this.#pending.takeAll(take)
  }

  /** Nobody will know any more. `isDone`: it does not matter. */
  close(isDone: boolean): void {
    if (isDone) this.#pending.settle(Number.POSITIVE_INFINITY)
    else this.#pending.failAll()
  }
}
