/**
 * Writes the first log of a new cluster: the founding node as the only voter and member, then the bootstrap state. One
 * sync covers all entries, so after a crash the node is either blank or a complete cluster of one.
 */
import type { DiskDone, Incarnation } from '@warren/kernel'
import { type Command, DEFAULT_SITE, encodeProposal, FEATURE_FLAG_NAMES, proposerName } from '@warren/model'
import type { Entry } from '@warren/raft'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import type { RaftRecovery, RaftStore } from '../interfaces/raft-store.ts'

/** Incarnations of running nodes begin at 1, so no later proposal has this proposer. */
const FOUNDING = 0 as Incarnation

/** Returns the recovery state for `MetadataService`. It is valid once `done` has been called without an error. */
export function foundCluster(
  options: {
    readonly self: LocalMember
    readonly store: RaftStore
    readonly clusterName: string
    readonly guestPasswordHash: string
    /** Further commands that make up the initial state. */
    readonly commands?: readonly Command[]
  },
  done: DiskDone,
): RaftRecovery {
  const { self, store, clusterName, guestPasswordHash, commands = [] } = options
  const proposer = proposerName(self.id, FOUNDING)
  const { id, name, role, host, clusterPort, site = DEFAULT_SITE, featureFlags = FEATURE_FLAG_NAMES } = self
  const named = site === DEFAULT_SITE ? {} : { site }
  const entries: readonly Entry[] = [
    {
      index: 1,
      term: 1,
      kind: 'configuration',
      configuration: { voters: [id], learners: [] },
      data: encodeProposal({
        proposer,
        sequence: 1,
        floor: 0,
        command: { kind: 'addMember', id, name, role, host, clusterPort, featureFlags, ...named },
      }),
    },
    {
      index: 2,
      term: 1,
      kind: 'command',
      data: encodeProposal({
        proposer,
        sequence: 2,
        floor: 1,
        command: { kind: 'bootstrap', clusterName, guestPasswordHash, featureFlags },
      }),
    },
    ...commands.map((command, at): Entry => {
      const index = 3 + at
      const data = encodeProposal({ proposer, sequence: index, floor: index - 1, command })
      return { index, term: 1, kind: 'command', data }
    }),
  ]
  const hardState = { term: 1, votedFor: id, commitIndex: 0 }
  store.persist({ hardState, entries }, done)
  return { hardState, entries, snapshot: undefined }
}
