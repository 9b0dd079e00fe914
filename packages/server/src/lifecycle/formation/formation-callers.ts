/** Collects the nodes that have probed this one (SEPARATE-3). Each of them has proved that it has the cookie. */
import { type NodeName, parseNodeName } from '@warren/kernel'

/** One member of a former cluster is enough, and further callers are noted after the next `take`. */
const CALLERS_MAX = 100

export class FormationCallers {
  readonly #names = new Set<NodeName>()

  /** `caller` includes the port. */
  note(caller: string): void {
    const name = parseNodeName(caller)
    if (name.ok && this.#names.size < CALLERS_MAX) this.#names.add(name.value)
  }

  take(): readonly NodeName[] {
    const names = [...this.#names]
    this.#names.clear()
    return names
  }
}
