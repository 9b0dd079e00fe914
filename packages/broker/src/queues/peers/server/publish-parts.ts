/** Counts the parts of another node's publishes that have more than one (the log, each mirrored queue): one answer for each publish. */
import { NumberMap } from '@warren/kernel'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import type { LocalPublisher } from '../../local/local-publisher.ts'

export class PublishParts {
  /** Those still to come, by the publish's sequence; negative once one has failed. A publish that is not here has one. */
  readonly #left = new NumberMap()

  /** `tracker` hears of each part of the publish that `publisher` has just made, when the log and the mirrors have it. */
  await(tracker: ConfirmParts, sequence: number, publisher: LocalPublisher, parts: number): void {
    if (parts > 1) this.#left.set(sequence, parts)
    if (parts === 0) tracker.partDone(sequence)
    else publisher.awaitParts(tracker, sequence)
  }

  /** Hot. Whether that was the last part, and none has failed. */
  done(sequence: number): boolean {
    const left = this.#left.get(sequence)
    if (left === undefined) return true
    this.#setLeft(sequence, left > 0 ? left - 1 : left + 1)
    return left === 1
  }

  /** Whether it is news. */
  failed(sequence: number): boolean {
    const left = this.#left.get(sequence)
    if (left === undefined) return true
    this.#setLeft(sequence, left > 0 ? 1 - left : left + 1)
    return left > 0
  }

  #setLeft(sequence: number, left: number): void {
    if (left === 0) this.#left.delete(sequence)
    else this.#left.set(sequence, left)
  }
}
