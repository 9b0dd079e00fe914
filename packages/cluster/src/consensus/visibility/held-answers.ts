/** Answers that wait until the change they are about is seen everywhere, in the order of the changes. */
import type { Unavailable } from '../../interfaces/metadata-access.ts'

/** Called once: without an error when the change is seen. */
export type SeenDone = (error?: Unavailable) => void

type Held = { readonly index: number; readonly deadlineMs: number; readonly done: SeenDone }

export class HeldAnswers {
  #held: Held[] = []

  /** The lowest index that is waited for, and the highest; 0 without any. */
  get from(): number {
    return this.#held[0]?.index ?? 0
  }

  get to(): number {
    return this.#held.at(-1)?.index ?? 0
  }

  /** `index` is the newest that is applied here. */
  add(index: number, deadlineMs: number, done: SeenDone): void {
    this.#held.push({ index, deadlineMs, done })
  }

  seen(index: number): void {
    if (this.from === 0 || this.from > index) return
    const first = this.#held.findIndex((held) => held.index > index)
    const seen = this.#held
    this.#held = first < 0 ? [] : seen.splice(first)
    for (const { done } of seen) done() // Whoever is told may come right back.
  }

  tick(nowMs: number): void {
    const late = this.#held.filter(({ deadlineMs }) => deadlineMs <= nowMs)
    if (late.length === 0) return
    this.#held = this.#held.filter(({ deadlineMs }) => deadlineMs > nowMs)
    fail(late, 'the change was made, but not every node is known to show it')
  }

  failAll(text: string): void {
    const held = this.#held
    this.#held = []
    fail(held, text)
  }
}

function fail(held: readonly Held[], text: string): void {
  for (const { done } of held) done({ kind: 'unavailable', text })
}
