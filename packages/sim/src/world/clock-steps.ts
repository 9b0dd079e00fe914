/** The steps of all clocks in a run. A check of a deadline excuses only the steps during the life of its message. */
export class ClockSteps {
  readonly #steps: { readonly atMs: number; readonly sizeMs: number }[] = []

  record(atMs: number, stepMs: number): void {
    this.#steps.push({ atMs, sizeMs: Math.abs(stepMs) })
  }

  /** The total size of the steps from this true time on, in either direction. */
  since(fromMs: number): number {
    return this.#steps.reduce((sum, { atMs, sizeMs }) => (atMs >= fromMs ? sum + sizeMs : sum), 0)
  }
}
