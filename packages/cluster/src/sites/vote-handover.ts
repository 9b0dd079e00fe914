/**
 * Moves the Raft votes to the new primary site after a switchover, which leaves them with standby members. The leader
 * promotes each disc node of the new site as it starts, like any other (membership/leader-duties.ts). It then transfers
 * the leadership to one of them, which makes the old voters learners. Every step follows from the log and the metadata,
 * so the next leader continues after a crash.
 *
 * VOTES-1 A standby voter becomes a learner only while a majority of the remaining voters is reachable.
 * VOTES-2 While a standby member votes, the group gains no voter that is stopped, and no node starts a lineage by itself.
 * The old voters restart at different times, which would look like a partition.
 * VOTES-3 Raft changes one voter at a time, so a single voter cannot hand over without a phase of two, which tolerates no
 * failure either. A forced start of the new site then loses no message, because the old site still has its replicas.
 */
import type { NodeId } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'

/** A transfer refuses proposals for up to an election timeout, so a failed one is not repeated at once. */
const TRANSFER_AGAIN_MS = 2000

export class VoteHandover {
  readonly #host: ClusterHost
  #transferAtMs = 0

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** Called at each tick of the leader while a standby member votes. */
  tick(): void {
    const { node, self, isStandby } = this.#host
    if (node.commitIndex < node.configurationIndex) return
    if (isStandby(self.id)) this.#transferLeadership()
    else this.#dropVoter()
  }

  #transferLeadership(): void {
    const { node, clock, log, metadata } = this.#host
    const successor = this.#host.successor()
    if (successor === undefined || clock.nowMs() < this.#transferAtMs) return

    this.#transferAtMs = clock.nowMs() + TRANSFER_AGAIN_MS
    log.info('switchover: transferring raft leadership to the primary site', { to: metadata.member(successor)?.name })
    node.transferLeadership(successor)
    this.#host.wake()
  }

  #dropVoter(): void {
    const { node, self, log, metadata, canReach, isStoreBehind } = this.#host
    const isUsable = (id: NodeId): boolean => (id === self.id || canReach(id)) && !isStoreBehind(id)
    const peer = voterToDrop(node.configuration.voters as readonly NodeId[], this.#host.standbyVoters(), isUsable)
    if (peer === undefined || !this.#host.changeVoters({ kind: 'makeLearner', peer })) return
    log.info('switchover: standby node is no longer a voter', { node: metadata.member(peer)?.name })
  }
}

/** VOTES-1. An unusable voter goes first, because its loss costs the majority nothing. */
export function voterToDrop(
  voters: readonly NodeId[],
  standbyVoters: readonly NodeId[],
  isUsable: (node: NodeId) => boolean,
): NodeId | undefined {
  const next = standbyVoters.find((id) => !isUsable(id)) ?? standbyVoters[0]
  const remaining = voters.filter((id) => id !== next)
  return remaining.filter(isUsable).length * 2 > remaining.length ? next : undefined
}
