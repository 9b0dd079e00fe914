/** Founds a cluster whose Raft log has already been compacted at a high index. */
import { foundCluster, type RaftRecovery, type RaftStore } from '@warren/cluster'
import { assert, present } from '@warren/kernel'
import { decodeProposal, Metadata } from '@warren/model'

type Founder = Parameters<typeof foundCluster>[0]

/**
 * Stores a snapshot that ends with the founding entries at `lastIndex`. `observer` applies the same entries, because no
 * node ever does. A `currentTerm` is reached as if by elections without a winner.
 */
export function foundOld(
  founder: Founder,
  lastIndex: number,
  observer: Metadata | undefined,
  currentTerm?: number,
): Promise<RaftRecovery> {
  const unused: RaftStore = { persist: () => {}, compact: () => {} }
  const young = foundCluster({ ...founder, store: unused }, () => {})
  const metadata = new Metadata()
  for (const { index, data } of young.entries) {
    const proposal = decodeProposal(data)
    assert(proposal.ok, 'a founding entry is valid')
    const oldIndex = lastIndex - young.entries.length + index
    metadata.apply(oldIndex, proposal.value)
    if (observer !== undefined && observer.appliedIndex < oldIndex) observer.apply(oldIndex, proposal.value)
  }

  const { term, configuration } = present(young.entries[0])
  const snapshot = { index: lastIndex, term, configuration: present(configuration), state: metadata.snapshot() }
  const hardState = { ...young.hardState, term: currentTerm ?? term, commitIndex: lastIndex }
  return new Promise((resolve, reject) =>
    founder.store.persist({ hardState, snapshot }, (error) =>
      error === undefined ? resolve({ hardState, snapshot, entries: [] }) : reject(error),
    ),
  )
}
