// Compares the messages that each queue delivers after a promotion with the number that it had before.
import { BODY_BYTES } from './sites.ts'

export class BacklogCount {
  readonly total: number
  readonly #expected: ReadonlyMap<string, number>
  readonly #received = new Map<string, number>()

  constructor(expected: ReadonlyMap<string, number>) {
    this.#expected = expected
    this.total = [...expected.values()].reduce((sum, count) => sum + count, 0)
  }

  /** The benchmark's own probes are shorter than the messages of the backlog, and do not count. */
  received(queue: string, body: Buffer): void {
    if (body.length === BODY_BYTES) this.#received.set(queue, (this.#received.get(queue) ?? 0) + 1)
  }

  /** Describes each queue that has delivered too few or too many messages. */
  differences(): readonly string[] {
    return [...this.#expected].flatMap(([queue, expected]) => {
      const received = this.#received.get(queue) ?? 0
      return received === expected ? [] : `${queue}: ${received} of ${expected} messages`
    })
  }
}
