/** A message log that only counts the references to each position. */
export class CountingLog {
  readonly damage = new Set<number>()
  readonly located = {}
  readonly recordOffset = 0
  recordBuffer = Buffer.alloc(0)
  readonly #references = new Map<number, number>()

  /** The positions that still have a reference. */
  get held(): number[] {
    return [...this.#references].filter(([, count]) => count > 0).map(([position]) => position)
  }

  beginMessage(_isPersistent = false, _targets = 0, bytes = 0): number {
    const position = this.#references.size + 1
    this.recordBuffer = Buffer.alloc(bytes)
    this.#references.set(position, 1)
    return position
  }

  endMessage(): void {}

  positionOfLocated(): number | undefined {
    return undefined
  }

  retain(position: number, count: number): void {
    const references = this.#references.get(position) ?? 0
    if (references === 0) throw new Error(`the position ${position} has no reference`)
    this.#references.set(position, references + count)
  }

  release(position: number): void {
    this.retain(position, -1)
  }
}
