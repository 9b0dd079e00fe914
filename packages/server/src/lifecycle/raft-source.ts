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
import { nextTurn } from './timing/waits.ts'

export interface RaftSource {
  readonly store: RaftStore
  readonly recovery: RaftRecovery
  /** Empties `recovery`, which is as large as the metadata, and which only the start of the metadata service needs. */
  releaseRecovery(): void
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
  // An additional node of a node group has no vote either, but stores the log. Like the single node that the group stands
  // for, it must know its own history after a restart, to salvage its messages.
  if (self.role === 'ram' && self.firstNode === undefined) {
    return {
      store: new MemoryRaftStore(timers),
      recovery: BLANK_RECOVERY,
      releaseRecovery: () => undefined,
      isDiskFull: () => false,
      isReserveInUse: () => false,
      close: async () => undefined,
    }
  }
  const settings = { nodeId: self.id, salt: options.drawSalt(), pause: () => nextTurn(timers), ...options.raftLog }
  const { log, hardState, entries, snapshot } = await RaftLog.open(disk, crc32, settings)
  const isBlank = entries.length === 0 && snapshot === undefined
  if (!isBlank || contacts.length > 0) {
    const decoded = snapshot === undefined ? {} : { metadata: await restoreInSteps(snapshot.state, timers) }
    return storedSource(log, { hardState, entries, snapshot, ...decoded })
  }
  const recovery = await options.found(log).catch(async (error: unknown) => {
    await log.close()
    throw error
  })
  return storedSource(log, { ...recovery })
}

function storedSource(log: RaftLog, recovery: RaftRecovery): RaftSource {
  return {
    store: log,
    recovery,
    // The object is emptied in place, because the options of several components refer to it.
    releaseRecovery: () => void Object.assign(recovery, { entries: [], snapshot: undefined, metadata: undefined }),
    isDiskFull: () => log.isDiskFull,
    isReserveInUse: () => log.isReserveInUse,
    close: () => log.close(),
  }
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
