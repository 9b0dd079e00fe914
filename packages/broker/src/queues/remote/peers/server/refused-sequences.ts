import { SettleRanges } from '@warren/queue'

/** The publish sequences that have failed, by the text from `encodeFailure`, so that each text is sent once per turn. */
export class RefusedSequences {
  #byText: Map<string, SettleRanges> | undefined = undefined

  get isEmpty(): boolean {
    return this.#byText === undefined
  }

  add(sequence: number, text: string): void {
    this.#byText ??= new Map()
    const ranges = this.#byText.get(text) ?? new SettleRanges()
    this.#byText.set(text, ranges)
    ranges.add(sequence)
  }

  takeAll(): Iterable<[text: string, ranges: SettleRanges]> {
    const byText = this.#byText ?? []
    this.#byText = undefined
    return byText
  }
}
