/**
 * Ensures that a proposal that is retried after a lost reply is applied only once. Each proposer has a floor, up to
 * which it never resends, and the set of applied sequences above it. This is replicated state, so every node agrees.
 * Markers in the Raft log use the floors of reserved sessions for their indexes (MARKER-1).
 */
import type { Incarnation, NodeId } from '@warren/kernel'

/**
 * Beyond this many applied but unsettled proposals, the floor is raised. A retry below it then counts as a duplicate,
 * which is safe: its outcome is reported as unknown, and it is never applied twice.
 */
const UNSETTLED_MAX = 65_536
const SEPARATOR = '#'

/** The proposer of the entries whose command every node skips. */
export const MARKER_PROPOSER = ''

export interface ProposerSession {
  floor: number
  /** In the order of application. */
  readonly applied: Set<number>
}

/** Each incarnation of a node is a proposer of its own, whose sequences start at 1. */
export function proposerName(node: NodeId, incarnation: Incarnation): string {
  return `${node}${SEPARATOR}${incarnation}`
}

/** The floor of this session is the last index that a marker has named for the member. It is removed only with the member. */
export function markerSessionOf(node: NodeId): string {
  return proposerName(node, Number.MAX_SAFE_INTEGER as Incarnation)
}

/** Returns undefined for a proposer that is not a node, as in tests and tools. */
export function parseProposer(proposer: string): { node: NodeId; incarnation: number } | undefined {
  const at = proposer.lastIndexOf(SEPARATOR)
  const incarnation = Number(proposer.slice(at + 1))
  if (at < 0 || !Number.isSafeInteger(incarnation)) return undefined
  return { node: proposer.slice(0, at) as NodeId, incarnation } // Only compared with ids of members.
}

/** True for a proposer whose incarnation has ended. Its session is gone, and no caller waits for the outcome. */
export function hasProposerEnded(proposer: string, members: ReadonlyMap<NodeId, { incarnation: number }>): boolean {
  const parsed = parseProposer(proposer)
  const member = parsed === undefined ? undefined : members.get(parsed.node)
  return member !== undefined && parsed !== undefined && parsed.incarnation < member.incarnation
}

export class ProposerSessions {
  readonly #sessions = new Map<string, ProposerSession>()

  entries(): Iterable<readonly [string, ProposerSession]> {
    return this.#sessions
  }

  floorOf(proposer: string): number {
    return this.#sessions.get(proposer)?.floor ?? 0
  }

  restore(proposer: string, session: ProposerSession): void {
    this.#sessions.set(proposer, session)
  }

  /** Records the proposal. Returns false if it was applied before. */
  accept(proposer: string, sequence: number, floor: number): boolean {
    let session = this.#sessions.get(proposer)
    if (session === undefined) {
      session = { floor: 0, applied: new Set() }
      this.#sessions.set(proposer, session)
    }
    const isNew = sequence > session.floor && !session.applied.has(sequence)
    if (isNew) session.applied.add(sequence)
    if (floor > session.floor) this.#raise(session, floor)
    if (session.applied.size > UNSETTLED_MAX) this.#raise(session, smallest(session.applied))
    return isNew
  }

  /** Removes the sessions of the node's incarnations before `incarnation`. Their proposals are refused from now on. */
  forget(node: NodeId, incarnation: number): void {
    for (const proposer of this.#sessions.keys()) {
      const parsed = parseProposer(proposer)
      if (parsed !== undefined && parsed.node === node && parsed.incarnation < incarnation)
        this.#sessions.delete(proposer)
    }
  }

  #raise(session: ProposerSession, floor: number): void {
    session.floor = floor
    for (const sequence of session.applied) if (sequence <= floor) session.applied.delete(sequence)
  }
}

function smallest(sequences: ReadonlySet<number>): number {
  let smallestYet = Number.POSITIVE_INFINITY
  for (const sequence of sequences) if (sequence < smallestYet) smallestYet = sequence
  return smallestYet
}
