/**
 * Whoever published what the queue has had already, and waits until all that the queue has is safe. If another node leads first, it is told no:
 * the message that it repeats may yet be refused there.
 */
import type { ConfirmParts } from '../../confirm-parts.ts'

export class RepeatedPublish implements ConfirmParts {
  readonly #tracker: ConfirmParts

  constructor(tracker: ConfirmParts) {
    this.#tracker = tracker
  }

  expect(): void {}

  partDone(seqNo: number): void {
    this.#tracker.partDone(seqNo)
  }

  partFailed(seqNo: number): void {
    this.#tracker.partFailed(seqNo)
  }
}
