import { SettleRanges } from '@warren/queue'

/** The publish sequences that limits have refused, by the text of the limit, so that each text is sent once per turn. */
export class RefusedSequences {
  #byLimit: Map<string, SettleRanges> | undefined = undefined

  get isEmpty(): boolean {
    return this.#byLimit === undefined
  }

  add(sequence: number, limit: string): void {
    this.#byLimit ??= new Map()
    const ranges = this.#byLimit.get(limit) ?? new SettleRanges()
    this.#byLimit.set(limit, ranges)
    ranges.add(sequence)
  }

  takeAll(): Iterable<[limit: string, ranges: SettleRanges]> {
    const byLimit = this.#byLimit ?? []
    this.#byLimit = undefined
    return byLimit
  }
}
