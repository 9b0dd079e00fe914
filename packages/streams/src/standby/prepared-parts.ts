/** The parts of two-phase commits that are prepared in a stream. A mark waits for them (STANDBY-STREAM-5). */
import type { TrackingEntry } from '@warren/codec'
import { INTERNAL_STREAM_STATES } from '@warren/model'

const PREFIX = INTERNAL_STREAM_STATES.preparedCommit

export class PreparedParts {
  /** The names of the parts' states. */
  readonly #names = new Set<string>()
  #waiter: { readonly names: Set<string>; readonly ended: () => void } | undefined = undefined

  constructor(inheritedStates: Iterable<string>) {
    for (const name of inheritedStates) if (name.startsWith(PREFIX)) this.#names.add(name)
  }

  get isEmpty(): boolean {
    return this.#names.size === 0
  }

  /** A part counts from its commit, because no commit is decided before all of its parts have reported that. */
  committed(entries: readonly TrackingEntry[]): void {
    for (const entry of entries) {
      if (!isPart(entry)) continue
      if (entry.value === undefined) this.#end(entry.name)
      else this.#names.add(entry.name)
    }
  }

  /** Calls `ended`, possibly at once, when the parts that are prepared now have ended. It replaces an earlier call. */
  whenEnded(ended: () => void): void {
    this.#waiter = this.isEmpty ? undefined : { names: new Set(this.#names), ended }
    if (this.isEmpty) ended()
  }

  #end(name: string): void {
    const waiter = this.#waiter
    this.#names.delete(name)
    waiter?.names.delete(name)
    if (waiter?.names.size !== 0) return

    this.#waiter = undefined
    waiter.ended()
  }
}

function isPart({ kind, name }: TrackingEntry): boolean {
  return kind === 'state' && name.startsWith(PREFIX)
}
