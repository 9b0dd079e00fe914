/**
 * Waits until the local replica has everything that was committed before the start, and checks that this node is still
 * a member. A node that was removed while stopped would never catch up, so it also asks its peers.
 *
 * A standby member needs only the entries that its own log records as committed (LEARNER-2). A primary node does not
 * wait for the answer of a standby member (LEARNER-4).
 *
 * STARTUP-1 A node with another id at a peer's address is that peer after a reset only if it has the peer's name. Any other
 * node has merely been given the address, as happens to pods, and cannot deny the membership.
 * PROMOTE-7 A primary node waits briefly for the standby members' heartbeats, because their site may have been promoted.
 */

import { fail, type NodeId, type NodeName, ok, type Result, type Timer } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Answer, Peer } from '../interfaces/control.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import type { Superseded } from '../protocol/partition-messages.ts'
import { nonMemberQuestion } from '../protocol/request-type.ts'
import type { RequiredFlags } from './required-flags.ts'

export type StartRefusal =
  /** `remote` reports that this node is not a member of its cluster. The node must be reset and join again. */
  | { readonly kind: 'inconsistentCluster'; readonly remote: NodeName }
  /** Another node has replaced this one, which may ask `members` to accept it again (WIPED-5). */
  | { readonly kind: 'replaced'; readonly members: readonly Peer[] }
  /** The log of the Raft leader `remote` has diverged from this node's (DIVERGENCE-4). */
  | { readonly kind: 'diverged'; readonly remote: NodeName }
  /** No majority of the disc nodes responded in time. `tried` lists the members that were dialled. */
  | { readonly kind: 'timeout'; readonly tried: readonly NodeName[] }
  | { readonly kind: 'stopped' }
  /** The cluster continued in another lineage. The node must discard its Raft state and start in that lineage. */
  | ({ readonly kind: 'superseded' } & Superseded)

/** Delays the requests until the lanes have been dialled, because the first streams take milliseconds each to open. */
const ASK_MS = 10
const ASK_AGAIN_MS = 2000

interface StartUpOptions {
  /** Contacts that the local log has never listed, as after update_cluster_nodes. They may deny the membership too. */
  readonly newContacts: ReadonlySet<string>
  readonly timeoutMs: number
  /** Whether even a standby member must catch up with a leader. */
  readonly needsLeader: boolean
}

export class StartUp {
  readonly #host: ClusterHost
  readonly #requiredFlags: RequiredFlags
  readonly #done: (started: Result<undefined, StartRefusal>) => void
  readonly #options: StartUpOptions
  readonly #deadline: Timer
  #askAgain: Timer | undefined = undefined
  /** Peers whose address now belongs to a node of their name that does not know this one, usually after a reset. */
  readonly #replaced = new Set<NodeId>()
  /** The last such node that may speak for this cluster once all peers have been replaced. */
  #replacement: NodeName | undefined = undefined
  /**
   * Peers that may still deny the membership. The start waits for them, because a sole voter catches up at once. The
   * first confirmation clears the set.
   */
  readonly #unanswered = new Set<NodeId>()
  #isCaughtUp = false
  #isOver = false

  constructor(
    host: ClusterHost,
    requiredFlags: RequiredFlags,
    options: StartUpOptions,
    done: (started: Result<undefined, StartRefusal>) => void,
  ) {
    this.#host = host
    this.#requiredFlags = requiredFlags
    this.#options = options
    this.#done = done
    this.#deadline = host.timers.after(options.timeoutMs, () => {
      this.#finish(fail({ kind: 'timeout', tried: host.peers().map((peer) => peer.name) }))
    })
    for (const { id } of host.peers()) this.#unanswered.add(id)
    this.#askAgain = host.timers.after(ASK_MS, () => this.#ask())
    this.#awaitBarrier()
  }

  stop(): void {
    this.refuse({ kind: 'stopped' })
  }

  refuse(refusal: StartRefusal): void {
    this.#finish(fail(refusal))
  }

  /** Called at each tick, because the replay of the local log causes no other call. */
  tick(): void {
    this.#finishWhenAnswered()
  }

  #awaitBarrier(): void {
    this.#host.barrier((error) => {
      if (this.#isOver) return
      if (error === undefined && this.#host.isMember()) {
        this.#isCaughtUp = true
        return this.#finishWhenAnswered()
      }
      // This is not a busy loop: a barrier fails only at its deadline, and rarely passes before the node is a member.
      this.#host.timers.soon(() => {
        if (!this.#isOver) this.#awaitBarrier()
      })
    })
  }

  #ask(): void {
    const { self, lanes, timers, peers } = this.#host
    const question = nonMemberQuestion(MEMBERSHIP, { id: self.id })
    for (const peer of peers()) {
      lanes.ask(peer, question, (response) => {
        if (this.#isOver) return
        if (response.ok) this.#handleAnswer(peer, response.value)
        this.#unanswered.delete(peer.id)
        this.#finishWhenAnswered()
      })
    }
    this.#askAgain = timers.after(ASK_AGAIN_MS, () => {
      this.#unanswered.clear()
      this.#finishWhenAnswered()
      if (!this.#isOver) this.#ask()
    })
  }

  #handleAnswer(peer: Peer, { from, payload }: Answer): void {
    const answer = MEMBERSHIP.answer.decode(payload)
    if (!answer.ok) return
    // Only this cluster knows the id, so any node may report this, unless its site has lost to a promotion (PROMOTE-6).
    if (answer.value.wasReplaced === true && this.#host.promotions.leadOf(answer.value) >= 0) {
      this.#finish(fail({ kind: 'replaced', members: answer.value.members }))
      return
    }
    if (from.id === peer.id) {
      // Between lineages with different promotions, `PartitionMerge` decides (PROMOTE-6).
      this.#host.promotions.learn(answer.value)
      if (this.#host.promotions.leadOf(answer.value) !== 0) return
    }

    if (answer.value.kind === 'member') {
      this.#unanswered.clear()
      this.#host.learned(answer.value.members)
    }
    // Another node may have been given the peer's address, as happens to pods.
    const isUnrelated = from.id !== peer.id && from.name !== peer.name
    if (answer.value.kind !== 'stranger' || isUnrelated) return
    // Only the member itself can speak for this cluster, unless all peers have been replaced.
    if (from.id !== peer.id) this.#replaced.add(peer.id)
    if (this.#host.isInOtherCluster(peer.id) && !this.#options.newContacts.has(peer.id)) return
    if (from.id === peer.id) this.#finish(fail({ kind: 'inconsistentCluster', remote: from.name }))
    else this.#replacement = from.name
  }

  #finishWhenAnswered(): void {
    const { self, isStandby, isReplaying, isWhole } = this.#host
    const remote = this.#replacement
    if (remote !== undefined && this.#isAbandoned()) {
      this.#finish(fail({ kind: 'inconsistentCluster', remote }))
      return
    }

    const startsAlone = isStandby(self.id) && !this.#options.needsLeader && isWhole() && !isReplaying()
    const isAnswered = [...this.#unanswered].every(isStandby)
    if (!(this.#isCaughtUp || startsAlone) || !isAnswered || this.#mayBeOutranked() || this.#isOver) return

    if (this.#requiredFlags.ensureEnabled()) this.#finish(ok(undefined))
    else this.#deadline.cancel() // The deadline is for a majority, whereas the flags may need an operator.
  }

  /** PROMOTE-1, PROMOTE-7. A standby member serves no client, so it need not wait. */
  #mayBeOutranked(): boolean {
    const { self, metadata, promotions, isStandby, awaitsHeartbeats } = this.#host
    return !isStandby(self.id) && (promotions.isOutranked || awaitsHeartbeats(metadata.standbyMembers()))
  }

  /**
   * Whether all other primary nodes have been replaced. A standby member starts nevertheless, because it may have the
   * only copy of the data. The log must be replayed first, to tell the two sites apart.
   */
  #isAbandoned(): boolean {
    const { self, isStandby, peers, isReplaying, metadata } = this.#host
    if (isReplaying() || this.#host.isApplyingMembers() || isStandby(self.id)) return false
    const primaries = peers().filter(({ id }) => !isStandby(id) && metadata.member(id)?.firstNode === undefined)
    return primaries.length > 0 && primaries.every(({ id }) => this.#replaced.has(id))
  }

  #finish(started: Result<undefined, StartRefusal>): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#deadline.cancel()
    this.#askAgain?.cancel()
    this.#done(started)
  }
}
