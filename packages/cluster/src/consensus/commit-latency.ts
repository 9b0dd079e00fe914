/** Measures commit latency, from the local append to the commit, by sampling one entry at a time. */
import type { Ready } from '@warren/raft'

export class CommitLatency {
  /** The latency of the last sampled entry, or 0 before the first sample. */
  latencyMs = 0
  #index = 0
  #sinceMs = 0

  note({ entries, committed }: Pick<Ready, 'entries' | 'committed'>, nowMs: number): void {
    const done = committed.at(-1)
    if (this.#index > 0 && done !== undefined && done.index >= this.#index) {
      this.latencyMs = nowMs - this.#sinceMs
      this.#index = 0
    }
    const added = entries.at(-1)
    if (this.#index > 0 || added === undefined) return
    this.#index = added.index
    this.#sinceMs = nowMs
  }
}
