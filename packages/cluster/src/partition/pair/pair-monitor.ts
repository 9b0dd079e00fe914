/**
 * The part of partition handling for one or two disc nodes (pair-rules.ts). On the Raft leader it keeps the roles in
 * the metadata current.
 */
import type { NodeId } from '@warren/kernel'
import { arbiterOf, arbiterRecord, type Command, dueArbiter, unreachedRamNodes, unreachedRecord } from '@warren/model'
import type { ClusterHost } from '../../host/cluster-host.ts'
import type { ProposeDone } from '../../interfaces/metadata-access.ts'
import { PairTakeover } from './pair-takeover.ts'
import { UnreachedRamNodes } from './unreached-ram-nodes.ts'

interface PairConditions {
  readonly isAuto: boolean
  readonly applies: () => boolean
  /** True only for a node that has announced itself. */
  readonly isCutOff: () => boolean
}

export class PairMonitor {
  readonly takeover: PairTakeover
  readonly #host: ClusterHost
  readonly #isAuto: boolean
  readonly #applies: () => boolean
  readonly #unreached: UnreachedRamNodes
  #isProposing = false

  constructor(host: ClusterHost, { isAuto, applies, isCutOff }: PairConditions) {
    this.#isAuto = isAuto
    this.#host = host
    this.#applies = applies
    this.#unreached = new UnreachedRamNodes(host)
    const isDue = (): boolean =>
      isCutOff() && this.applies && host.ownVitals().isRunning && !host.promotions.isOutranked
    this.takeover = new PairTakeover(host, isDue)
  }

  get applies(): boolean {
    return this.#applies()
  }

  /** Whether these rules apply, and the node is one of the disc nodes. */
  includes(node: NodeId): boolean {
    return this.applies && this.#host.metadata.member(node)?.role === 'disc'
  }

  /**
   * False while this node has not finished becoming one of two voters, and would pause if the other one exited: it needs
   * its committed vote, the idle connection (EXIT-1) and a lease (EXIT-2).
   */
  get isReady(): boolean {
    const { self, node, lanes, leases, clock, canReach } = this.#host
    const voters = node.configuration.voters as readonly NodeId[]
    const other = voters.length === 2 && voters.includes(self.id) ? voters.find((id) => id !== self.id) : undefined
    if (!this.applies || other === undefined || !canReach(other)) return true

    const isVoteCommitted = node.configurationAt(node.commitIndex).voters.includes(self.id)
    return isVoteCommitted && lanes.isWatching(other) && leases.isCurrent(clock.nowMs())
  }

  /** PAIR-1. A recorded arbiter counts with any setting of this node, because the other node may have `auto`. */
  get mayBeLeftBehind(): boolean {
    const { self, metadata, isPartitioned } = this.#host
    const arbiter = arbiterOf(metadata)
    // An operator may have let the other node continue without the tie-breaker.
    return arbiter === undefined ? this.applies : arbiter !== self.id || isPartitioned()
  }

  /** The nodes of which a majority can continue without this one. */
  deciders(): readonly NodeId[] {
    const voters = this.#host.node.configuration.voters as readonly NodeId[]
    const arbiter = voters.length === 2 ? arbiterOf(this.#host.metadata) : undefined
    if (arbiter === undefined) return voters
    return voters.includes(arbiter) ? [arbiter] : [...voters, arbiter]
  }

  /** Returns a callback that withholds the success of a revocation while a ram node may serve alone (PAIR-7). */
  guardRevocation(command: Command, done: ProposeDone): ProposeDone {
    const guarded = this.#unreached.guard(command, done)
    return guarded === done || this.applies ? guarded : done
  }

  tick(): void {
    const { node, metadata } = this.#host
    const { applies } = this
    // With `auto`, the rules apply as soon as a third disc node leaves.
    if (this.#isAuto) this.#unreached.tick()
    const unreached = this.#unreached.list().map(({ id }) => id)
    // PAIR-4. If the voters meet again in the same term, no election adds the entry that makes a claim void.
    if (this.takeover.hasOpenClaim && this.#host.hasLeader())
      this.#propose(unreachedRecord(unreachedRamNodes(metadata)))
    // Until it has applied an entry of its own term, a leader may lack changes of the members.
    const isCaughtUp =
      node.role === 'leader' && node.termAt(node.commitIndex) === node.term && !this.#host.isReplaying()
    if (!isCaughtUp) return

    const arbiter = applies ? dueArbiter(metadata) : undefined
    if (arbiter !== arbiterOf(metadata)) this.#propose(arbiterRecord(arbiter))
    else if (applies && unreached.join() !== unreachedRamNodes(metadata).join())
      this.#propose(unreachedRecord(unreached))
  }

  #propose(command: Command): void {
    if (this.#isProposing) return
    this.#isProposing = true
    this.#host.propose(command, () => {
      this.#isProposing = false
    })
  }
}
