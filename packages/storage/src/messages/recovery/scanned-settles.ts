/**
 * Applies the settles that the scan finds. A few bytes of the log can settle millions of messages, as after a purge, so
 * those beyond one step's work wait. The scan must then call `finish` before it reads the next entry.
 */
import type { PositionTable } from '@warren/kernel'
import type { Pause } from '../../pause.ts'

/** The work between two pauses: a few milliseconds. */
const STEP_MESSAGES = 100_000

interface Range {
  readonly messages: PositionTable
  readonly first: number
  readonly count: number
}

export class ScannedSettles {
  readonly #waiting: Range[] = []
  #messagesAtPause = 0

  get hasWaiting(): boolean {
    return this.#waiting.length > 0
  }

  /** Removes `count` indexes from `first` on, now or in `finish`. */
  add(messages: PositionTable, first: number, count: number): void {
    if (count <= messages.size) {
      this.#addPresent(messages, first, count)
      return
    }
    const runs: Range[] = []
    messages.forEachRun((start, length) => {
      const from = Math.max(start, first)
      const end = Math.min(start + length, first + count)
      if (from < end) runs.push({ messages, first: from, count: end - from })
    })
    for (const run of runs) this.#addPresent(messages, run.first, run.count)
  }

  async finish(pause: Pause): Promise<void> {
    for (const { messages, first, count } of this.#waiting.splice(0)) {
      for (let done = 0; done < count; done += STEP_MESSAGES) {
        const slice = Math.min(STEP_MESSAGES, count - done)
        if (this.#messagesAtPause + slice > STEP_MESSAGES) {
          this.#messagesAtPause = 0
          await pause()
        }
        this.#take(messages, first + done, slice)
      }
    }
  }

  /** For a caller that cannot pause. */
  finishNow(): void {
    for (const { messages, first, count } of this.#waiting.splice(0)) this.#take(messages, first, count)
  }

  /** The range is no longer than the table. */
  #addPresent(messages: PositionTable, first: number, count: number): void {
    if (this.#messagesAtPause + count > STEP_MESSAGES) this.#waiting.push({ messages, first, count })
    else this.#take(messages, first, count)
  }

  #take(messages: PositionTable, first: number, count: number): void {
    for (let index = first; index < first + count; index += 1) messages.take(index)
    this.#messagesAtPause += count
  }
}
