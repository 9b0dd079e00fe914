/**
 * Counts the parts (the log, each mirrored queue) of another node's publishes, so that each publish is answered once.
 */
import { NumberMap } from '@warren/kernel'
import type { ConfirmParts } from '../../../../confirm-parts.ts'
import type { LocalParts } from '../../../leader/local-parts.ts'

export class PublishParts {
  /** The outstanding parts by sequence, negative once a part has failed. A publish with one part has no entry. */
  readonly #left = new NumberMap()

  /** Has each part reported to `tracker` once it is safe. The caller reports `otherCount` further parts. */
  await(tracker: ConfirmParts, sequence: number, parts: LocalParts, otherCount = 0): void {
    const count = parts.count + otherCount
    if (count > 1) this.#left.set(sequence, count)
    if (count === 0) tracker.partDone(sequence)
    else if (count > otherCount) parts.reportTo(tracker, sequence)
  }

  /** Hot. Returns true if this was the last part and none has failed. */
  done(sequence: number): boolean {
    const left = this.#left.get(sequence)
    if (left === undefined) return true
    this.#setLeft(sequence, left > 0 ? left - 1 : left + 1)
    return left === 1
  }

  /** Returns true if this is the first part to fail. */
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
