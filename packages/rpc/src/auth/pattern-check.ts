/**
 * Which queues a policy is for, and what a permission allows, each node decides by itself: with another version of the library that
 * matches patterns it may decide otherwise, and the replicas part without anybody noticing. So it is told who has one.
 */
import type { PeerIdentity } from '@warren/cluster'
import type { Log } from '@warren/kernel'

const TOLD_MAX = 100

export class PatternCheck {
  readonly #own: string | undefined
  readonly #log: Log
  /** The versions that were told, by node: one line for each, not one for each connection. */
  readonly #told = new Map<string, string>()

  constructor(own: string | undefined, log: Log) {
    this.#own = own
    this.#log = log
  }

  met({ name, patterns }: PeerIdentity): void {
    if (patterns === undefined || this.#own === undefined || patterns === this.#told.get(name)) return
    this.#told.delete(name)
    if (patterns === this.#own) return
    if (this.#told.size >= TOLD_MAX) this.#told.clear()
    this.#told.set(name, patterns)
    this.#log.warn('a node matches patterns by another version of the library; install the same release on both', {
      node: name,
      there: patterns,
      here: this.#own,
    })
  }
}
