/** What partitions ask of the application: whoever listens is told, but for a start under way, which is refused. */

import type { LocalMember } from '../interfaces/metadata-access.ts'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'
import type { OwnStanding } from '../membership/own-standing.ts'
import type { StartUp } from '../membership/start-up.ts'
import type { Superseded } from '../protocol/partition-messages.ts'
import type { PartitionEvents } from './partition-monitor.ts'

interface PartitionNewsOptions {
  readonly self: LocalMember
  readonly standing: OwnStanding
  readonly startUp: () => StartUp | undefined
  /** Nothing can be committed: what waits has no hope. */
  readonly refusing: () => void
}

export class PartitionNews implements PartitionEvents {
  readonly #options: PartitionNewsOptions
  readonly #listeners = new Set<(event: PartitionEvent) => void>()
  #isRefusing = false

  constructor(options: PartitionNewsOptions) {
    this.#options = options
  }

  get isRefusing(): boolean {
    return this.#isRefusing
  }

  listen(listener: (event: PartitionEvent) => void): Unsubscribe {
    return subscribe(this.#listeners, listener)
  }

  paused(): void {
    this.#tell({ kind: 'paused' })
  }

  resumed(): void {
    this.#tell({ kind: 'resumed' })
  }

  refusing(isRefusing: boolean): void {
    this.#isRefusing = isRefusing
    if (isRefusing) this.#options.refusing()
    this.#tell({ kind: 'refusing', isRefusing })
  }

  superseded(by: Superseded): void {
    const { standing, startUp } = this.#options
    standing.leaves() // Nobody there waits for its farewell.
    const starting = startUp()
    if (starting !== undefined) starting.refuse({ kind: 'superseded', ...by })
    else this.#tell({ kind: 'superseded', ...by })
  }

  expelled(): void {
    const { self, standing, startUp } = this.#options
    const starting = startUp()
    if (starting !== undefined) starting.refuse({ kind: 'inconsistentCluster', remote: self.name })
    else standing.declareDown('removed')
  }

  #tell(event: PartitionEvent): void {
    for (const listener of this.#listeners) listener(event)
  }
}

/**
 * paused: turn clients away, keep everything else; resumed: serve them again. refusing: nothing can be committed. superseded:
 * the cluster goes on in another history; stop, forget the Raft state and start as a member of that one.
 */
export type PartitionEvent =
  | { readonly kind: 'paused' }
  | { readonly kind: 'resumed' }
  | { readonly kind: 'refusing'; readonly isRefusing: boolean }
  | ({ readonly kind: 'superseded' } & Superseded)
