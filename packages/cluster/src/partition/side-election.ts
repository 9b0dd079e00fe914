/**
 * Chooses the disc node that starts a new lineage for a minority side: the one with the most recent log, then the
 * lowest name. All reachable disc nodes must report that they are cut off too. If their views differ, two nodes may
 * each start a lineage; those are merged later.
 */

import { type Lineage, type NodeId, type NodeName, ok } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import { POSITION, type PositionAnswer } from '../protocol/partition-messages.ts'
import { answerPeers } from '../protocol/request-type.ts'

const ASK_AGAIN_MS = 500

type Candidate = PositionAnswer & { readonly name: NodeName }

export class SideElection {
  readonly #host: ClusterHost
  readonly #isCutOff: () => boolean
  readonly #onElected: () => void
  #askAtMs = Number.NEGATIVE_INFINITY

  constructor(host: ClusterHost, isCutOff: () => boolean, onElected: () => void) {
    this.#host = host
    this.#isCutOff = isCutOff
    this.#onElected = onElected
    answerPeers(host.requests, POSITION, (_question, answer) => answer(ok(this.position())))
  }

  position(): PositionAnswer {
    const { node, lineage } = this.#host
    // A node that cannot store its log cannot start a lineage, and a forced start would lose its newest entries.
    const index = node.isWriteBehind ? 0 : node.lastIndex
    const voters = node.configuration.voters as readonly NodeId[]
    return { lineage, isCutOff: this.#isCutOff(), term: node.termAt(index) ?? 0, index, voters }
  }

  /** Called at each tick while the policy allows this node to continue alone. */
  tick(nowMs: number): void {
    if (nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_AGAIN_MS
    const host = this.#host
    const others: { readonly id: NodeId; readonly name: NodeName }[] = []
    for (const { id, name, role } of host.metadata.members()) {
      if (role === 'disc' && id !== host.self.id && host.canReach(id)) others.push({ id, name })
    }
    if (others.length === 0) {
      this.#onElected()
      return
    }
    this.#ask(others)
  }

  #ask(others: readonly { readonly id: NodeId; readonly name: NodeName }[]): void {
    const { self, lineage, node } = this.#host
    const own: Candidate = { ...this.position(), name: self.name }
    const { term } = node
    let missing = others.length
    let isBest = true
    for (const { id, name } of others) {
      this.#host.query(id, POSITION, undefined, (position) => {
        missing -= 1
        if (position === undefined || !isBehind({ ...position, name }, own, lineage)) isBest = false
        if (missing === 0 && isBest && this.#host.lineage === lineage && node.term === term) this.#onElected()
      })
    }
  }
}

/** Whether `other` is cut off too and `own` is the better candidate. */
function isBehind(other: Candidate, own: Candidate, lineage: Lineage): boolean {
  if (!other.isCutOff || other.lineage !== lineage) return false
  return hasShorterLog(other, own)
}

/** Compares the logs as a Raft election does. Of two equal logs, the one of the lower name counts as longer. */
export function hasShorterLog(other: Candidate, own: Candidate): boolean {
  if (other.term !== own.term) return other.term < own.term
  if (other.index !== own.index) return other.index < own.index
  return other.name > own.name
}
