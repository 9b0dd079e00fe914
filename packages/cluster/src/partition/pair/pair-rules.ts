/**
 * Decides which node continues in a cluster with one or two disc nodes, so that at most one side serves (decision 0145).
 * A disc node continues by starting a lineage in which it is the only voter. Raft stores that, so it also restarts alone.
 * The other disc node returns as a learner, and has none of these rights until it has caught up and votes again.
 *
 * PAIR-1 Each of two voters serves only under a lease, except the tie-breaker. Neither continues in silence before all
 * leases have ended.
 * PAIR-2 A voter continues only if the other one has exited (EXIT-1 to EXIT-3), an operator says that it is off, or the
 * arbiter agrees. A tie-breaker agrees only with itself. A node that is starting never continues.
 * PAIR-3 A voter needs the recorded arbiter, and each one that an unapplied entry of its log names. The last committed
 * arbiter is therefore among those of both voters.
 * PAIR-4 A witness agrees with one voter only, until the other has committed an entry that the first did not have then.
 * That entry makes the earlier grant void. A witness that has restarted has forgotten its grants, and abstains until its
 * `nodeUp` has been committed, which is such an entry.
 * PAIR-5 After an exit, a voter continues as soon as the ram nodes have given up their leases, or those have ended.
 * PAIR-6 A ram node serves without a lease only after all disc nodes that were running have exited.
 */
import type { Lineage, NodeId } from '@warren/kernel'
import type { ClaimQuestion } from '../../protocol/partition-messages.ts'

/**
 * What a node that is cut off does with its clients. With `wait` they stay connected, but their input is held, because
 * this side may be about to continue.
 */
export type Stance = 'serve' | 'wait' | 'pause'

/** `nobody` stands for the other voter too, and for a missing record. A witness that has refused counts as unreachable. */
export type Arbiter =
  | { readonly kind: 'self' | 'nobody' }
  | { readonly kind: 'witness'; readonly node: NodeId; readonly isReachable: boolean }

/** The view of one of two voters. */
export interface VoterView {
  /** Whether both nodes receive each other's heartbeats. */
  readonly isLinked: boolean
  /** Whether the other node is reachable, and has continued without this one. */
  readonly isSuperseded: boolean
  /** Whether the other node has exited, or an operator says that it is off. */
  readonly isOtherOff: boolean
  /** PAIR-3. There is at least one. */
  readonly arbiters: readonly Arbiter[]
  readonly haveLeasesEnded: boolean
}

export type VoterStep =
  | { readonly kind: 'stay' }
  /** Continue, once the ram nodes have given up their leases. */
  | { readonly kind: 'release' }
  /** Continue, once these witnesses have agreed. There may be none. */
  | { readonly kind: 'continue'; readonly witnesses: readonly NodeId[] }

export function voterStep(view: VoterView): VoterStep {
  if (view.isLinked || view.isSuperseded) return { kind: 'stay' }
  if (view.isOtherOff) return view.haveLeasesEnded ? { kind: 'continue', witnesses: [] } : { kind: 'release' }
  if (!view.haveLeasesEnded || view.arbiters.some(({ kind }) => kind === 'nobody')) return { kind: 'stay' }

  const witnesses = view.arbiters.flatMap((arbiter) => (arbiter.kind === 'witness' ? arbiter.node : []))
  return { kind: 'continue', witnesses }
}

export function voterStance({ isSuperseded, isOtherOff, arbiters }: VoterView): Stance {
  // A node that has only stalled follows the other one in a moment, and keeps its clients (LINEAGE-2).
  if (isSuperseded) return 'wait'
  if (arbiters.every(({ kind }) => kind === 'self')) return 'serve'
  const mayAgree = (arbiter: Arbiter): boolean =>
    arbiter.kind === 'witness' ? arbiter.isReachable : arbiter.kind === 'self'
  return isOtherOff || arbiters.every(mayAgree) ? 'wait' : 'pause'
}

/** A disc node as a ram node sees it. `isActive`: it votes, or is recorded as running. */
export interface DiscView {
  readonly isActive: boolean
  readonly isUp: boolean
  readonly hasExited: boolean
}

/** PAIR-6. A reachable disc node may be about to continue, or to end its start. */
export function ramStance(discNodes: readonly DiscView[]): Stance {
  if (discNodes.some(({ isUp }) => isUp)) return 'wait'
  return discNodes.every(({ isActive, hasExited }) => hasExited || !isActive) ? 'serve' : 'pause'
}

/** The latest agreement of a witness. */
export interface Grant {
  readonly lineage: Lineage
  readonly winner: NodeId
  readonly lastIndex: number
}

/** PAIR-4. Returns the grant to remember, or undefined to refuse. The claim must be of the witness's own lineage. */
export function decideClaim(last: Grant | undefined, claimant: NodeId, claim: ClaimQuestion): Grant | undefined {
  const grant = { lineage: claim.lineage, winner: claimant, lastIndex: claim.lastIndex }
  if (last === undefined || last.lineage !== claim.lineage) return grant
  // A delayed claim must not lower the index.
  if (last.winner === claimant) return { ...grant, lastIndex: Math.max(last.lastIndex, claim.lastIndex) }
  return claim.commitIndex > last.lastIndex ? grant : undefined
}
