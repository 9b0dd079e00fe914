import type { ClusterHost } from '../host/cluster-host.ts'
import type { Peer } from '../interfaces/control.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import { nonMemberQuestion } from '../protocol/request-type.ts'

const ASK_AGAIN_MS = 2000

/**
 * Detects that this node was removed (forget_cluster_node) while it could not reach the leader. A removed node never
 * receives the entry that removes it. After losing the leader, the node therefore asks its peers until one of them
 * confirms or denies its membership.
 */
export class MembershipCheck {
  readonly #host: ClusterHost
  readonly #onRemoved: () => void
  /** Stays set when the leader is reachable again, because a removed learner still regards it as its leader. */
  #isUnconfirmed = false
  #askAtMs = 0

  constructor(host: ClusterHost, onRemoved: () => void) {
    this.#host = host
    this.#onRemoved = onRemoved
  }

  tick(nowMs: number): void {
    // A leader applies its own removal, so it need not ask.
    if (this.#host.node.role === 'leader') this.#isUnconfirmed = false
    if (!this.#isUnconfirmed) {
      if (this.#host.hasLeader()) return
      this.#isUnconfirmed = true
      this.#askAtMs = nowMs + ASK_AGAIN_MS // Most elections are over by then.
    }
    if (nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_AGAIN_MS
    for (const peer of this.#host.peers()) this.#ask(peer)
  }

  #ask(peer: Peer): void {
    const { self, lanes } = this.#host
    const question = nonMemberQuestion(MEMBERSHIP, { id: self.id })
    lanes.ask(peer, question, (response) => {
      // A different node at the member's address cannot speak for this cluster.
      if (!this.#isUnconfirmed || !response.ok || response.value.from.id !== peer.id) return
      const answer = MEMBERSHIP.answer.decode(response.value.payload)
      if (!answer.ok || answer.value.kind === 'unknown') return
      this.#host.promotions.learn(answer.value)
      // Between lineages with unequal promotions, only the promotions decide.
      if (this.#host.promotions.leadOf(answer.value) !== 0) return
      if (this.#host.isInOtherCluster(peer.id)) return
      // Between two sides that have leaders, `PartitionMerge` decides whether the removed side stops.
      if (this.#host.hasLeader() && this.#host.isInOtherLineage(peer.id)) return
      this.#isUnconfirmed = false
      if (answer.value.kind === 'stranger') this.#onRemoved()
    })
  }
}
