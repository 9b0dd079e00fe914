/** Gives each Raft term a random id, and describes a log by its terms (decision 0077). */
import type { Incarnation, NodeId, Random } from '@warren/kernel'
import {
  decodeProposal,
  encodeProposal,
  MARKER_PROPOSER,
  type Proposal,
  type TermStart,
  termStartsAfter,
} from '@warren/model'
import type { RaftNode } from '@warren/raft'
import type { LogHistory } from '@warren/recovery'

const TERM_IDS = 2 ** 32

/** The data of an elected leader's first entry. */
export function electedTermData(node: RaftNode, random: Random, term = node.term): Uint8Array {
  const termStart = { term, index: node.lastIndex + 1, id: random.below(TERM_IDS) }
  return encodeProposal({ ...skippedProposal(node), termStart })
}

/** The data of a marker. Every version keeps the highest floor of a proposer, which is `Metadata.markedIndex` here. */
export function markerData(node: RaftNode, storedIndex: number, markedNodes: readonly NodeId[]): Uint8Array {
  return encodeProposal({ ...skippedProposal(node), floor: storedIndex, markedNodes })
}

/** Every version skips this entry's command, because sequences start at 1. */
function skippedProposal({ id }: RaftNode): Proposal {
  const command = { kind: 'nodeDown', node: id as NodeId, incarnation: 0 as Incarnation } as const
  return { proposer: MARKER_PROPOSER, sequence: 0, floor: 0, command }
}

/** For the term that `forceConfiguration` is about to begin after the entry `lastKept`. */
export function forcedTermStart({ term, commitIndex }: RaftNode, lastKept: number, random: Random): TermStart {
  return { term: term + 1, index: lastKept + 1, id: random.below(TERM_IDS), forkedAfter: commitIndex }
}

interface AppliedLog {
  readonly metadata: { readonly termStarts: readonly TermStart[] }
  readonly appliedIndex: number
  readonly isWhole: boolean
}

/** Undefined while a received snapshot is being restored. */
export function logHistoryOf(node: RaftNode, { metadata, appliedIndex, isWhole }: AppliedLog): LogHistory | undefined {
  if (appliedIndex < node.firstIndex - 1) return undefined

  let starts = metadata.termStarts
  for (const { data } of node.firstEntriesAfter(appliedIndex)) {
    const proposal = data.length === 0 ? undefined : decodeProposal(data)
    if (proposal?.ok === true) starts = termStartsAfter(starts, proposal.value)
  }
  const { commitIndex, lastIndex, term } = node
  return { starts, commitIndex, lastIndex, term, isLeader: node.role === 'leader', isWhole }
}
