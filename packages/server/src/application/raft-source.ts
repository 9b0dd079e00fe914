/** Provides the initial Raft state: from disk, by forming a new cluster, or empty until the leader sends it. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import {
  BLANK_RECOVERY,
  foundCluster,
  type LocalMember,
  MemoryRaftStore,
  type RaftRecovery,
  type RaftStore,
} from '@warren/cluster'
import type { Disk, Timers } from '@warren/kernel'
import { type Command, Metadata } from '@warren/model'
import { RaftLog } from '@warren/storage'

export interface RaftSource {
  readonly store: RaftStore
  readonly recovery: RaftRecovery
  /** True while a write is waiting for disk space. */
  isDiskFull(): boolean
  close(): Promise<void>
}

interface RaftSourceOptions {
  readonly disk: Disk
  readonly self: LocalMember
  /** True if the node has joined a cluster, and so receives its state from the leader. */
  readonly hasContacts: boolean
  readonly timers: Timers
  readonly salt: number
  readonly clusterName: string
  readonly guestPasswordHash: string
  /** Called only for a new cluster. The commands are part of its first log, so an interrupted first start skips none. */
  readonly firstCommands: () => readonly Command[]
}

export async function openRaftSource(options: RaftSourceOptions): Promise<RaftSource> {
  const { self, timers } = options
  if (self.role === 'ram') {
    return {
      store: new MemoryRaftStore(timers),
      recovery: BLANK_RECOVERY,
      isDiskFull: () => false,
      close: async () => undefined,
    }
  }
  const recovered = await RaftLog.open(options.disk, crc32, {
    nodeId: self.id,
    salt: options.salt,
    pause: nextTurn,
  })
  const owned = { isDiskFull: () => recovered.log.isDiskFull, close: () => recovered.log.close() }
  const isBlank = recovered.entries.length === 0 && recovered.snapshot === undefined
  if (!isBlank || options.hasContacts) {
    const { log: store, hardState, entries, snapshot } = recovered
    const decoded = snapshot === undefined ? {} : { metadata: await restoreInSteps(snapshot.state) }
    return { store, recovery: { hardState, entries, snapshot, ...decoded }, ...owned }
  }
  const { clusterName, guestPasswordHash } = options
  const recovery = await new Promise<RaftRecovery>((resolve, reject) => {
    const commands = options.firstCommands()
    const founded: { readonly recovery: RaftRecovery } = {
      recovery: foundCluster({ self, store: recovered.log, clusterName, guestPasswordHash, commands }, (error) => {
        if (error === undefined) setImmediate(() => resolve(founded.recovery))
        else reject(error)
      }),
    }
  }).catch(async (error: unknown) => {
    await owned.close()
    throw error
  })
  return { store: recovered.log, recovery, ...owned }
}

/** Yields between steps, so that ctl and other nodes are still served. */
async function restoreInSteps(state: Uint8Array): Promise<Metadata> {
  const restoring = Metadata.beginRestore(state)
  for (;;) {
    const metadata = restoring.next()
    if (metadata !== undefined) return metadata
    await nextTurn()
  }
}
