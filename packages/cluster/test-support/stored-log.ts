/** Builds the contents of a Raft store. All entries have the term 1. */

import { fake } from '@warren/fakes'
import { present } from '@warren/kernel'
import { type Command, encodeProposal, Metadata } from '@warren/model'
import type { Entry } from '@warren/raft'
import { foundCluster } from '../src/consensus/found-cluster.ts'
import { endOfHistory } from '../src/consensus/recovered-node.ts'
import { peerOf } from './scripted-node.ts'

export const SELF = { ...peerOf('a'), role: 'disc' as const, incarnation: 1, amqpPort: 5672, version: '1' }

/** The committed log of a cluster that `a` has founded. `commands` begin at index 3. */
export function foundedLog({ voters = 'a', commands = [], self = SELF } = {}) {
  const options = { self, commands, store: { persist() {} }, clusterName: 'test', guestPasswordHash: 'hash' }
  const { entries } = foundCluster(fake(options), () => {})
  Object.assign(present(entries[0]), { configuration: { voters: [...voters], learners: [] } })
  return { entries, hardState: { term: 1, votedFor: undefined, commitIndex: entries.length }, snapshot: undefined }
}

export function entryOf(index: number, command: Command) {
  return {
    index,
    term: 1,
    kind: 'command',
    data: encodeProposal({ proposer: 'other', sequence: index, floor: 0, command }),
  }
}

export function snapshotOf(entries: readonly Entry[]) {
  const parts = endOfHistory(new Metadata(), 0, fake({ entries })).beginSnapshot()
  const pieces = []
  for (let piece = parts.next(); piece !== undefined; piece = parts.next()) pieces.push(piece)
  return { index: entries.length, term: 1, configuration: entries[0]?.configuration, state: Buffer.concat(pieces) }
}
