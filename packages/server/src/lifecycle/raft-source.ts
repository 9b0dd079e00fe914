/** Provides the initial Raft state: from disk, by forming a new cluster, or empty until the leader sends it. */

import {
  BLANK_RECOVERY,
  type LocalMember,
  MemoryRaftStore,
  type Peer,
  type RaftRecovery,
  type RaftStore,
} from '@warren/cluster'
import type { Disk, Timers } from '@warren/kernel'
import { Metadata } from '@warren/model'
import { type Crc32, RaftLog } from '@warren/storage'
import { nextTurn } from './waits.ts'

export interface RaftSource {
  readonly store: RaftStore
  readonly recovery: RaftRecovery
  /** True while a write is waiting for disk space. */
  isDiskFull(): boolean
  /** Whether only the changes that the cluster needs to keep running still fit on the disk. */
  isReserveInUse(): boolean
  close(): Promise<void>
}

export interface RaftSourceOptions {
  /** The data directory. */
  readonly disk: Disk
  readonly self: LocalMember
  /** A node with contacts has joined a cluster, and so receives its state from the leader. */
  readonly contacts: readonly Peer[]
  readonly timers: Timers
  readonly crc32: Crc32
  /** Draws a salt for checksums, which keeps a client from forging a log block inside a message. */
  readonly drawSalt: () => number
  readonly raftLog: { readonly spareBytes: number; readonly reserveBytes?: number }
  /** Writes the first log of a new cluster. */
  readonly found: (store: RaftStore) => Promise<RaftRecovery>
}

export async function openRaftSource(options: RaftSourceOptions): Promise<RaftSource> {
  const { self, contacts, timers, crc32 } = options
  const disk = await options.disk.subdirectory('raft')
  if (self.role === 'ram') {
    return {
      store: new MemoryRaftStore(timers),
      recovery: BLANK_RECOVERY,
      isDiskFull: () => false,
      isReserveInUse: () => false,
      close: async () => undefined,
    }
  }
  const settings = { nodeId: self.id, salt: options.drawSalt(), pause: () => nextTurn(timers), ...options.raftLog }
  const recovered = await RaftLog.open(disk, crc32, settings)
  const owned = {
    isDiskFull: () => recovered.log.isDiskFull,
    isReserveInUse: () => recovered.log.isReserveInUse,
    close: () => recovered.log.close(),
  }
  const isBlank = recovered.entries.length === 0 && recovered.snapshot === undefined
  if (!isBlank || contacts.length > 0) {
    const { log: store, hardState, entries, snapshot } = recovered
    const decoded = snapshot === undefined ? {} : { metadata: await restoreInSteps(snapshot.state, timers) }
    return { store, recovery: { hardState, entries, snapshot, ...decoded }, ...owned }
  }
  const recovery = await options.found(recovered.log).catch(async (error: unknown) => {
    await owned.close()
    throw error
  })
  return { store: recovered.log, recovery, ...owned }
}

/** Yields between steps, so that ctl and other nodes are still served. */
async function restoreInSteps(state: Uint8Array, timers: Timers): Promise<Metadata> {
  const restoring = Metadata.beginRestore(state)
  for (;;) {
    const metadata = restoring.next()
    if (metadata !== undefined) return metadata
    await nextTurn(timers)
  }
}
