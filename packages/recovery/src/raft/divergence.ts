/**
 * Detects that two Raft logs have different committed entries (decision 0077). That happens when a majority of the voters
 * is restored from older copies: it uses terms and indexes again, so Raft takes different entries for the same.
 *
 * DIVERGENCE-1 Two logs have diverged if only one has the start of a term, at an index that both have committed. A leader
 * counts as having committed everything, unless the other node has a later term (Raft §5.4).
 * DIVERGENCE-2 Logs of different lineages are compared only up to their fork.
 * DIVERGENCE-3 A diverged peer counts as unreachable, and only heartbeats pass between the two nodes. Neither changes the
 * other's metadata or messages, because the same uid may name different queues.
 */
import type { TermStart } from '@warren/model'

/** Identifies a node's Raft log. Each heartbeat has one. */
export interface LogHistory {
  /** The latest terms of the log, committed or not, oldest first. */
  readonly starts: readonly TermStart[]
  readonly commitIndex: number
  readonly term: number
  readonly isLeader: boolean
  /** Whether the log reaches the entry that started the node's lineage. */
  readonly isWhole: boolean
  readonly lastIndex: number
}

/** False if the known terms do not prove a divergence. */
export function haveDiverged(own: LogHistory, theirs: LogHistory, isSameLineage: boolean): boolean {
  if (own.starts.length === 0 || theirs.starts.length === 0) return false
  const { shared, unshared, differAt } = compareTerms(own, theirs)

  if (!isSameLineage) {
    // DIVERGENCE-2. The fork is known only if both lists reach from before it to after it.
    if (shared === undefined || !own.isWhole || !theirs.isWhole) return false
    const forks = unshared.flatMap(({ forkedAfter }) => forkedAfter ?? [])
    return differAt <= Math.min(own.commitIndex, theirs.commitIndex, ...forks)
  }

  // A term has one leader (RAFT-1), and Raft would not replace the uncommitted entries of a second one.
  const hasRepeatedTerm = new Set(unshared.map(({ term }) => term)).size < unshared.length
  return hasRepeatedTerm || differAt <= Math.max(committedInBoth(own, theirs), committedInBoth(theirs, own))
}

/** Logs that share the start of a term are equal up to it. A list says nothing about the terms before its first. */
export function compareTerms(own: LogHistory, theirs: LogHistory) {
  const shared = own.starts.findLast((start) => theirs.starts.findLast((other) => isSame(start, other)))
  const from =
    shared === undefined ? Math.max(own.starts[0]?.index ?? 0, theirs.starts[0]?.index ?? 0) : shared.index + 1
  const unshared = [...own.starts, ...theirs.starts].filter(({ index }) => index >= from)
  return { shared, unshared, differAt: Math.min(...unshared.map(({ index }) => index)) }
}

function isSame(one: TermStart, other: TermStart): boolean {
  return one.id === other.id && one.index === other.index
}

/** DIVERGENCE-1. The index up to which `other` must have the committed entries of `one`. */
function committedInBoth(one: LogHistory, other: LogHistory): number {
  return other.isLeader && other.term >= one.term ? one.commitIndex : Math.min(one.commitIndex, other.commitIndex)
}
