/** The last lines of the log, for operators who ask a node for them: standard output is read by somebody else. */

const LINES_MAX = 2_000
/** Characters of a line that are kept. */
const LENGTH_MAX = 4_096

export class RecentLines {
  readonly #lines: string[] = []
  /** Of the next line, once all places are taken. */
  #at = 0
  readonly #listeners = new Set<(line: string) => void>()

  /** `line` as it is written, with its end. */
  add(line: string): void {
    const kept = line.trimEnd().slice(0, LENGTH_MAX)
    this.#lines[this.#at] = kept
    this.#at = (this.#at + 1) % LINES_MAX
    for (const listener of this.#listeners) listener(kept)
  }

  /** The newest, oldest first. */
  last(count: number): readonly string[] {
    const inOrder = [...this.#lines.slice(this.#at), ...this.#lines.slice(0, this.#at)]
    return count === 0 ? [] : inOrder.slice(-count)
  }

  /** Returns what ends it. */
  listen(listener: (line: string) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
}
