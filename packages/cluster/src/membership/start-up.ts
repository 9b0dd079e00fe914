/**
 * From started to usable: the local replica holds all that was committed when the start began, and the cluster still
 * knows this node. A node that was forgotten while it was away never gets there: the others say so when asked.
 */
import { fail, type NodeId, type NodeName, ok, type Result, type Timer } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Answer, Peer } from '../interfaces/control.ts'
import { decodeMembershipAnswer, encodeJson, MEMBERSHIP } from '../protocol/membership-messages.ts'
import type { Superseded } from '../protocol/partition-messages.ts'

export type StartRefusal =
  /** `remote` says that this node is not (or no longer) a member of its cluster: reset it, then join again. */
  | { readonly kind: 'inconsistentCluster'; readonly remote: NodeName }
  /** No majority of the disc nodes in time; `tried` are the members that were dialled. */
  | { readonly kind: 'timeout'; readonly tried: readonly NodeName[] }
  | { readonly kind: 'stopped' }
  /** The cluster went on without this node, in another history: forget the Raft state, start as a member of that one. */
  | ({ readonly kind: 'superseded' } & Superseded)

/** So that these streams are not opened in the same turn as those to be kept: the first ones cost milliseconds each. */
const ASK_MS = 10
const ASK_AGAIN_MS = 2000
const ASK_TIMEOUT_MS = 5000

export class StartUp {
  readonly #host: ClusterHost
  readonly #done: (started: Result<undefined, StartRefusal>) => void
  readonly #deadline: Timer
  #askAgain: Timer | undefined = undefined
  /** Peers at whose address another node answers now, one that does not know us: reset since, and on its own. */
  readonly #replaced = new Set<NodeId>()
  /** Who may yet say that we are forgotten, until one says that we are not: the last one to run is caught up at once by itself. */
  readonly #unheard = new Set<NodeId>()
  #isCaughtUp = false
  #isOver = false

  constructor(host: ClusterHost, timeoutMs: number, done: (started: Result<undefined, StartRefusal>) => void) {
    this.#host = host
    this.#done = done
    this.#deadline = host.timers.after(timeoutMs, () => {
      this.#finish(fail({ kind: 'timeout', tried: host.peers().map((peer) => peer.name) }))
    })
    for (const { id } of host.peers()) this.#unheard.add(id)
    this.#askAgain = host.timers.after(ASK_MS, () => this.#ask())
    this.#awaitBarrier()
  }

  stop(): void {
    this.refuse({ kind: 'stopped' })
  }

  refuse(refusal: StartRefusal): void {
    this.#finish(fail(refusal))
  }

  #awaitBarrier(): void {
    this.#host.barrier((error) => {
      if (this.#isOver) return
      if (error === undefined && this.#host.isMember()) {
        this.#isCaughtUp = true
        return this.#finishWhenHeard()
      }
      // A barrier waits for its own deadline, so this is no busy loop; a barrier that passed too early is rare.
      this.#host.timers.soon(() => {
        if (!this.#isOver) this.#awaitBarrier()
      })
    })
  }

  #ask(): void {
    const { self, lanes, timers, peers } = this.#host
    const payload = encodeJson({ id: self.id })
    for (const peer of peers()) {
      lanes.ask(peer, { name: MEMBERSHIP, payload, timeoutMs: ASK_TIMEOUT_MS }, (response) => {
        if (this.#isOver) return
        if (response.ok) this.#heard(peer, response.value) // Else not there (yet); the barrier tells when enough of them are.
        this.#unheard.delete(peer.id)
        this.#finishWhenHeard()
      })
    }
    this.#askAgain = timers.after(ASK_AGAIN_MS, () => {
      this.#unheard.clear()
      this.#finishWhenHeard()
      if (!this.#isOver) this.#ask()
    })
  }

  #heard(peer: Peer, { from, payload }: Answer): void {
    const answer = decodeMembershipAnswer(payload)
    if (!answer.ok) return
    if (answer.value.kind === 'member') {
      this.#unheard.clear()
      this.#host.learned(answer.value.members)
    }
    if (answer.value.kind !== 'stranger') return
    // Only the member itself can speak for our cluster, unless there is none left that could.
    if (from.id !== peer.id) this.#replaced.add(peer.id)
    const isLast = this.#host.peers().every(({ id }) => this.#replaced.has(id))
    if (from.id === peer.id || isLast) this.#finish(fail({ kind: 'inconsistentCluster', remote: from.name }))
  }

  #finishWhenHeard(): void {
    if (this.#isCaughtUp && this.#unheard.size === 0) this.#finish(ok(undefined))
  }

  #finish(started: Result<undefined, StartRefusal>): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#deadline.cancel()
    this.#askAgain?.cancel()
    this.#done(started)
  }
}
