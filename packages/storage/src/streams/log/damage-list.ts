import type { LogDirectory } from '../files/log-directory.ts'
import type { Run } from '../files/segment-scan.ts'
import type { StreamDamage } from '../shared/stream-types.ts'

/** The damaged ranges that reads of one stream have found. */
export class DamageList {
  all: readonly StreamDamage[] = []
  onFound: (damage: StreamDamage) => void = () => undefined
  onRemoved: () => void = () => undefined
  readonly #directory: LogDirectory

  constructor(directory: LogDirectory) {
    this.#directory = directory
  }

  /** Returns the same object for a range that is already known. */
  report({ start, end }: Run): StreamDamage {
    const known = this.all.find((damage) => damage.firstIndex === start.index && damage.endIndex === end.index)
    if (known !== undefined) return known
    const damage = { firstIndex: start.index, endIndex: end.index, firstOffset: start.offset, endOffset: end.offset }
    this.all = [...this.all, damage]
    this.#directory.shared.log.error('stream data is damaged', {
      directory: this.#directory.name,
      firstOffset: start.offset,
      messages: end.offset - start.offset,
    })
    this.onFound(damage)
    return damage
  }

  /** Forgets the ranges that overlap the indexes from `firstIndex` to `endIndex`. */
  remove(firstIndex: number, endIndex: number): void {
    const rest = this.all.filter((damage) => damage.endIndex <= firstIndex || damage.firstIndex >= endIndex)
    if (rest.length === this.all.length) return
    this.all = rest
    this.onRemoved()
  }
}
