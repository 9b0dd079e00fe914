/**
 * This node's message counts for each shovel and direction. They are kept as long as the shovel is defined, even while
 * it is stopped or runs on another node.
 */
import { isInnerAddress } from '../addresses/broker-address.ts'
import type { BodySample } from '../carrying/tally.ts'
import { Tally } from '../carrying/tally.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'
import type { ShovelIdentity } from './shovel-run.ts'

type CarriedCounts = {
  readonly vhost: string
  readonly name: string
  /** Whether the destination is the local cluster. */
  readonly isInward: boolean
  /** See `Tally`. */
  readonly confirmed: number
  readonly again: number
  readonly uncertain: number
  readonly open: number
  readonly samples: readonly BodySample[]
}

/** The report is JSON, because other nodes request it. */
export type CarriedReport = {
  /** When counting started, in milliseconds since 1970. */
  readonly sinceMs: number
  readonly links: readonly CarriedCounts[]
}

interface Kept extends ShovelIdentity {
  readonly isInward: boolean
  readonly tally: Tally
}

export class Tallies {
  readonly #sinceMs: number
  readonly #kept = new Map<string, Kept>()

  constructor(nowMs: number) {
    this.#sinceMs = nowMs
  }

  of({ vhost, name }: ShovelIdentity, { destination }: ShovelSettings): Tally {
    const isInward = destination.addresses.every(isInnerAddress)
    const key = `${vhost}\0${name}\0${isInward}`
    const kept = this.#kept.get(key) ?? { vhost, name, isInward, tally: new Tally() }
    this.#kept.set(key, kept)
    return kept.tally
  }

  /** Drops the counts of shovels that are no longer defined. */
  keep(isDefined: (vhost: string, name: string) => boolean): void {
    for (const [key, { vhost, name }] of this.#kept) if (!isDefined(vhost, name)) this.#kept.delete(key)
  }

  report(): CarriedReport {
    const links = Array.from(this.#kept.values(), ({ vhost, name, isInward, tally }) => {
      const { confirmed, again, uncertain, open, samples } = tally
      return { vhost, name, isInward, confirmed, again, uncertain, open, samples: samples.list() }
    })
    return { sinceMs: this.#sinceMs, links }
  }
}
