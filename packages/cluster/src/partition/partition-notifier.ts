/**
 * Passes partition events to the application's listeners. An event that rules out a pending start refuses it instead.
 */

import type { NodeName } from '@warren/kernel'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'
import type { OwnStanding } from '../membership/own-standing.ts'
import type { StartUp } from '../membership/start-up.ts'
import type { Superseded } from '../protocol/partition-messages.ts'
import type { PartitionEvents } from './partition-monitor.ts'

interface PartitionNotifierOptions {
  readonly standing: OwnStanding
  readonly startUp: () => StartUp | undefined
  /** Called when nothing can be committed, to fail the pending requests. */
  readonly refusing: () => void
}

export class PartitionNotifier implements PartitionEvents {
  readonly #options: PartitionNotifierOptions
  readonly #listeners = new Set<(event: PartitionEvent) => void>()
  #isRefusing = false

  constructor(options: PartitionNotifierOptions) {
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
    standing.leaves() // The abandoned lineage needs no graceful stop.
    const starting = startUp()
    if (starting !== undefined) starting.refuse({ kind: 'superseded', ...by })
    else this.#tell({ kind: 'superseded', ...by })
  }

  outranked(knownPromotions: number): void {
    this.#tell({ kind: 'outranked', knownPromotions })
  }

  expelled(by: NodeName, isNameTaken = false): void {
    const { standing, startUp } = this.#options
    const starting = startUp()
    if (starting !== undefined) starting.refuse({ kind: 'inconsistentCluster', remote: by })
    else standing.declareDown(isNameTaken ? 'nameTaken' : 'removed')
  }

  #tell(event: PartitionEvent): void {
    for (const listener of this.#listeners) listener(event)
  }
}

/**
 * - `paused`: refuse clients, but keep everything else running.
 * - `resumed`: serve clients again.
 * - `refusing`: nothing can be committed.
 * - `outranked`: store the count, because the node must never serve in this lineage again (PROMOTE-2).
 * - `superseded`: stop, discard the Raft state and start as a member of the given lineage.
 */
export type PartitionEvent =
  | { readonly kind: 'paused' }
  | { readonly kind: 'resumed' }
  | { readonly kind: 'refusing'; readonly isRefusing: boolean }
  | { readonly kind: 'outranked'; readonly knownPromotions: number }
  | ({ readonly kind: 'superseded' } & Superseded)
