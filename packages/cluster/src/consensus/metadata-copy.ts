/**
 * The applied metadata and its lineage. Notifies listeners of each change in apply order (METADATA-4 in
 * metadata-service.ts).
 */
import { assert, type Lineage, type Log } from '@warren/kernel'
import { type Applied, decodeProposal, FOUNDING_LINEAGE, Metadata, type Proposal } from '@warren/model'
import type { Entry, RaftNode, Snapshot } from '@warren/raft'
import type { EventsListener } from '../interfaces/metadata-access.ts'
import type { RaftRecovery } from '../interfaces/raft-store.ts'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'
import type { RestoreSteps } from './raft-driver.ts'
import { isBlank, lineagesOf } from './recovered-node.ts'

interface MetadataCopyOptions {
  readonly node: RaftNode
  readonly recovery: RaftRecovery
  /** The lineage that a blank node follows. */
  readonly lineage: Lineage
  /** Feature flags of this node's software; undefined: all. */
  readonly supported: readonly string[] | undefined
  readonly log: Log
}

interface AppliedProposal {
  readonly proposal: Proposal
  readonly applied: Applied
}

export class MetadataCopy {
  readonly #node: RaftNode
  readonly #log: Log
  readonly #supported: readonly string[] | undefined
  readonly #eventListeners = new Set<EventsListener>()
  readonly #restoredListeners = new Set<(metadata: Metadata) => void>()
  #metadata: Metadata
  /** The latest slice of the metadata's unfinished command. */
  #begun: AppliedProposal | undefined = undefined
  #lineage: Lineage
  /** The lineage that the node followed at startup. */
  readonly #followed: Lineage
  #isWhole: boolean
  #appliedIndex: number

  constructor({ node, recovery, lineage, supported, log }: MetadataCopyOptions) {
    const { snapshot } = recovery
    this.#node = node
    this.#log = log
    this.#supported = supported
    this.#metadata = recovery.metadata ?? (snapshot === undefined ? new Metadata() : Metadata.restore(snapshot.state))
    this.#appliedIndex = snapshot?.index ?? 0
    const begun = lineagesOf(recovery, this.#metadata)
    this.#isWhole = begun.includes(lineage)
    // After a crash, the log may end before the entry that starts the lineage to follow.
    this.#lineage = this.#isWhole && !isBlank(recovery) ? (begun.at(-1) ?? lineage) : lineage
    this.#followed = this.#lineage
    node.setPassive(!this.#isWhole)
  }

  get metadata(): Metadata {
    return this.#metadata
  }

  /** The lineage of the newest log entry, applied or not. */
  get lineage(): Lineage {
    return this.#lineage
  }

  /**
   * The lineage of the applied state, or the followed lineage while the applied state is still one of its ancestors.
   */
  get appliedLineage(): Lineage {
    return this.#hasApplied(this.#followed) ? this.#metadata.lineage : this.#followed
  }

  /**
   * Whether the log reaches the entry that started this lineage. Earlier entries describe an obsolete set of voters.
   */
  get isWhole(): boolean {
    return this.#isWhole
  }

  get appliedIndex(): number {
    // A command counts as applied only after its last slice.
    return this.#metadata.unfinished === undefined ? this.#appliedIndex : this.#metadata.appliedIndex
  }

  onEvents(listener: EventsListener, onNoEvents?: () => void): Unsubscribe {
    return subscribe(this.#eventListeners, (events, index, proposal) =>
      events.length > 0 ? listener(events, index, proposal) : onNoEvents?.(),
    )
  }

  onRestored(listener: (metadata: Metadata) => void): Unsubscribe {
    return subscribe(this.#restoredListeners, listener)
  }

  /** Records that this node starts a new lineage with its next log entry. */
  begins(lineage: Lineage): void {
    this.#lineage = lineage
  }

  /** Records that this node follows a lineage whose first entry it has yet to receive. */
  follows(lineage: Lineage): void {
    this.#lineage = lineage
    this.#isWhole = false
    this.#node.setPassive(true)
  }

  /**
   * Undefined if the entry changes nothing: a new leader's first entry, a change of voters, or a malformed entry. While
   * the metadata has an unfinished command, the caller passes the same entry again, and gets the next slice's events.
   */
  apply(entry: Entry, sliceQueues: number): AppliedProposal | undefined {
    const made = this.#begun === undefined ? this.#begin(entry, sliceQueues) : this.#continue(this.#begun, sliceQueues)
    if (made === undefined) return undefined

    this.#begun = this.#metadata.unfinished && made
    for (const listener of this.#eventListeners) listener(made.applied.events, entry.index, made.proposal)
    this.#becomeWhole()
    return made
  }

  #continue({ proposal, applied }: AppliedProposal, sliceQueues: number): AppliedProposal {
    return { proposal, applied: { ...applied, events: this.#metadata.applySlice(sliceQueues) } }
  }

  #begin(entry: Entry, sliceQueues: number): AppliedProposal | undefined {
    this.#appliedIndex = entry.index
    if (entry.data.length === 0) return undefined
    const proposal = decodeProposal(entry.data, this.#supported)
    if (!proposal.ok) {
      // Newer members would apply such a command, so skipping it would make this replica diverge. Feature flags keep it
      // out of the log. A malformed entry is malformed for every member, and all of them skip it.
      assert(proposal.error.kind === 'malformed', 'a committed command needs a newer version of Warren')
      this.#log.error('metadata change skipped: the committed entry cannot be decoded', {
        index: entry.index,
        reason: proposal.error.text,
      })
      return undefined
    }
    return { proposal: proposal.value, applied: this.#metadata.apply(entry.index, proposal.value, sliceQueues) }
  }

  /** Restores a snapshot in steps. The last step notifies the listeners and then calls `done`. */
  beginRestore({ state, index }: Snapshot, done: () => void): RestoreSteps {
    const restoring = Metadata.beginRestore(state)
    return {
      step: () => {
        const metadata = restoring.next()
        if (metadata === undefined) return false
        this.#metadata = metadata
        this.#appliedIndex = index
        this.#becomeWhole()
        for (const listener of this.#restoredListeners) listener(metadata)
        done()
        return true
      },
    }
  }

  #hasApplied(lineage: Lineage): boolean {
    return lineage === FOUNDING_LINEAGE || this.#metadata.lineages.some((record) => record.lineage === lineage)
  }

  #becomeWhole(): void {
    if (this.#isWhole || !this.#hasApplied(this.#lineage)) return
    this.#isWhole = true
    this.#node.setPassive(false)
  }
}
