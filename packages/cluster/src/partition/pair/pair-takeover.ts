/** Carries out pair-rules.ts: as a disc node that may continue alone, and as a ram node that such a node asks. */
import { type NodeId, ok } from '@warren/kernel'
import { drawLineage, type MemberRecord } from '@warren/model'
import type { ClusterHost } from '../../host/cluster-host.ts'
import { CLAIM, type ClaimQuestion, RELEASE } from '../../protocol/partition-messages.ts'
import { answerPeers, askPeer } from '../../protocol/request-type.ts'
import {
  decideClaim,
  type Grant,
  ramStance,
  type Stance,
  type VoterView,
  voterStance,
  voterStep,
} from './pair-rules.ts'
import { discViews, otherVoter, voterView } from './pair-views.ts'

const ASK_AGAIN_MS = 250

export class PairTakeover {
  readonly #host: ClusterHost
  /** Whether this node is running and cut off, and these rules apply. */
  readonly #isDue: () => boolean
  #askAtMs = Number.NEGATIVE_INFINITY
  #isDeclaredOff = false
  #hasRefused = false
  /** The log position of this node's latest claim, until a later entry has made it void. */
  #claim: ClaimQuestion | undefined = undefined
  /** As a witness. */
  #grant: Grant | undefined = undefined

  constructor(host: ClusterHost, isDue: () => boolean) {
    this.#host = host
    this.#isDue = isDue
    answerPeers(host.requests, CLAIM, (claim, answer, from) => answer(ok({ isGranted: this.#grants(from, claim) })))
    answerPeers(host.requests, RELEASE, (_question, answer) => {
      host.leases.release()
      answer(ok(undefined))
    })
  }

  /** For a node that is cut off. */
  stance(): Stance {
    const { self, node } = this.#host
    if (self.role === 'ram') return ramStance(discViews(this.#host))
    const { voters } = node.configuration
    if (voters.length === 1 && voters[0] === self.id) return 'serve'
    const other = otherVoter(this.#host)
    if (other !== undefined) return voterStance(this.#view(other))
    return discViews(this.#host).some(({ isUp }) => isUp) ? 'wait' : 'pause'
  }

  /** Whether a witness may hold a grant for this node that would make it refuse the other voter (PAIR-4). */
  get hasOpenClaim(): boolean {
    const { lineage, node } = this.#host
    return this.#claim?.lineage === lineage && node.lastIndex <= this.#claim.lastIndex
  }

  /** An operator states that the other voter is off. Returns false if this node cannot continue with its present log. */
  declareOtherOff(): boolean {
    const other = otherVoter(this.#host)
    if (!this.#isDue() || other === undefined || this.#host.vitals(other.id) !== undefined) return false
    this.#isDeclaredOff = true
    this.tick(this.#host.clock.nowMs())
    return true
  }

  tick(nowMs: number): void {
    const other = this.#isDue() ? otherVoter(this.#host) : undefined
    if (other === undefined) {
      this.#isDeclaredOff = false
      this.#hasRefused = false
      return
    }

    const step = voterStep(this.#view(other))
    if (step.kind === 'stay' || nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_AGAIN_MS
    if (step.kind === 'release') this.#release(other)
    else this.#askWitnesses(step.witnesses)
  }

  #view(other: MemberRecord): VoterView {
    return voterView(this.#host, other, { isDeclaredOff: this.#isDeclaredOff, hasRefused: this.#hasRefused })
  }

  /** PAIR-5. The group of the other node has ended with it, and this node's group follows at once (LINEAGE-3). */
  #release(other: MemberRecord): void {
    const { self, metadata } = this.#host
    const holders = metadata
      .members()
      .filter(
        ({ role, running, firstNode }) =>
          role === 'ram' && running && firstNode !== self.name && firstNode !== other.name,
      )
    this.#continueIfAll(
      holders.map(({ id }) => id),
      (node, done) => askPeer(this.#host.requests, node, RELEASE, undefined, (answer) => done(answer.ok)),
      (view) => view.isOtherOff,
    )
  }

  #askWitnesses(witnesses: readonly NodeId[]): void {
    const { lineage, node } = this.#host
    const claim = { lineage, lastIndex: node.lastIndex, commitIndex: node.commitIndex }
    if (witnesses.length > 0) this.#claim = claim
    const ask = (witness: NodeId, done: (agrees: boolean) => void): void =>
      this.#host.query(witness, CLAIM, claim, (answer) => {
        if (answer !== undefined) this.#hasRefused = !answer.isGranted
        done(answer?.isGranted === true)
      })
    this.#continueIfAll(witnesses, ask, (view) => voterStep(view).kind === 'continue')
  }

  /** Continues if all `nodes` agree, and this node's log and its reason to continue are unchanged by then. */
  #continueIfAll(
    nodes: readonly NodeId[],
    ask: (node: NodeId, done: (agrees: boolean) => void) => void,
    stillHolds: (view: VoterView) => boolean,
  ): void {
    const host = this.#host
    const { lineage } = host
    const { lastIndex } = host.node
    const lastTerm = host.node.termAt(lastIndex)
    const agreed = (): void => {
      const isSameLog =
        host.lineage === lineage && host.node.lastIndex === lastIndex && host.node.termAt(lastIndex) === lastTerm
      const other = isSameLog && this.#isDue() ? otherVoter(host) : undefined
      if (other === undefined) return
      const view = this.#view(other)
      if (voterStep(view).kind !== 'stay' && stillHolds(view)) this.#continue(other, view)
    }

    let missing = nodes.length
    if (missing === 0) agreed()
    for (const node of nodes) {
      ask(node, (agrees) => {
        if (agrees) missing -= 1
        if (agrees && missing === 0) agreed()
      })
    }
  }

  #continue({ id, name, incarnation, running }: MemberRecord, view: VoterView): void {
    const host = this.#host
    const lineage = drawLineage(host.random, host.metadata.lineages)
    const hasExited = view.isOtherOff && !this.#isDeclaredOff
    const reason = reasonOf(view, this.#isDeclaredOff)
    host.log.warn('continuing without the other disc node', { node: name, reason, from: host.lineage, to: lineage })
    // A node with `autoheal` does not follow these rules, and may continue too (MIXED-4).
    const isExclusive = hasExited || !host.mayPeerStartLineage()
    // A node that has not exited may only be stalled, and then returns with its transient queues.
    host.startOwnLineage(lineage, {
      ...(isExclusive && { isExclusive }),
      apart: running && !hasExited ? [{ node: id, incarnation }] : [],
    })
  }

  #grants(claimant: NodeId, claim: ClaimQuestion): boolean {
    const host = this.#host
    if (!host.ownVitals().isRunning || claim.lineage !== host.lineage) return false
    const grant = decideClaim(this.#grant, claimant, claim)
    if (grant === undefined) return false
    this.#grant = grant
    return true
  }
}

function reasonOf({ isOtherOff, arbiters }: VoterView, isDeclaredOff: boolean): string {
  if (isOtherOff) return isDeclaredOff ? 'force_boot' : 'it has exited'
  return arbiters.some(({ kind }) => kind === 'witness') ? 'the witness agrees' : 'this node is the tie-breaker'
}
