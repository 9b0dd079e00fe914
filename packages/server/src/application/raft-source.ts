/** Provides the initial Raft state: from disk, by forming a new cluster, or empty until the leader sends it. */

import { randomInt } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import {
  BLANK_RECOVERY,
  foundCluster,
  type LocalMember,
  MemoryRaftStore,
  type Peer,
  type RaftRecovery,
  type RaftStore,
} from '@warren/cluster'
import type { Config } from '@warren/config'
import type { Disk } from '@warren/kernel'
import { Metadata } from '@warren/model'
import { hashPassword, NODE_TIMERS } from '@warren/platform'
import { RaftLog } from '@warren/storage'
import { firstBootCommands } from './first-boot.ts'

export interface RaftSource {
  readonly store: RaftStore
  readonly recovery: RaftRecovery
  /** True while a write is waiting for disk space. */
  isDiskFull(): boolean
  /** Whether only the changes that the cluster needs to keep running still fit on the disk. */
  isReserveInUse(): boolean
  close(): Promise<void>
}

interface RaftSourceOptions {
  readonly config: Config
  /** The data directory. */
  readonly disk: Disk
  readonly self: LocalMember
  /** A node with contacts has joined a cluster, and so receives its state from the leader. */
  readonly contacts: readonly Peer[]
}

/** For the metadata changes while the disk is full. Each snapshot writes these bytes too. */
const SPARE_BYTES = 3 * 1024 * 1024

/** A salt for checksums, which keeps a client from forging a log block inside a message. */
export function randomSalt(): number {
  return randomInt(2 ** 32)
}

export async function openRaftSource(options: RaftSourceOptions): Promise<RaftSource> {
  const { config, self, contacts } = options
  const disk = await options.disk.subdirectory('raft')
  if (self.role === 'ram') {
    return {
      store: new MemoryRaftStore(NODE_TIMERS),
      recovery: BLANK_RECOVERY,
      isDiskFull: () => false,
      isReserveInUse: () => false,
      close: async () => undefined,
    }
  }
  const settings = { nodeId: self.id, salt: randomSalt(), pause: nextTurn, spareBytes: SPARE_BYTES }
  const recovered = await RaftLog.open(disk, crc32, settings)
  const owned = {
    isDiskFull: () => recovered.log.isDiskFull,
    isReserveInUse: () => recovered.log.isReserveInUse,
    close: () => recovered.log.close(),
  }
  const isBlank = recovered.entries.length === 0 && recovered.snapshot === undefined
  if (!isBlank || contacts.length > 0) {
    const { log: store, hardState, entries, snapshot } = recovered
    const decoded = snapshot === undefined ? {} : { metadata: await restoreInSteps(snapshot.state) }
    return { store, recovery: { hardState, entries, snapshot, ...decoded }, ...owned }
  }
  const recovery = await foundConfiguredCluster(config, self, recovered.log).catch(async (error: unknown) => {
    await owned.close()
    throw error
  })
  return { store: recovered.log, recovery, ...owned }
}

/** Writes the first log of a new cluster. Rejects if the configuration does not allow its default user. */
export function foundConfiguredCluster(config: Config, self: LocalMember, store: RaftStore): Promise<RaftRecovery> {
  const clusterName = config.clusterName ?? self.name
  const guestPasswordHash = hashPassword(config.defaultUser === 'guest' ? config.defaultPassword : 'guest')
  return new Promise<RaftRecovery>((resolve, reject) => {
    // The commands are part of the cluster's first log, so an interrupted first start skips none.
    const commands = firstBootCommands(config, hashPassword)
    const founded: { readonly recovery: RaftRecovery } = {
      recovery: foundCluster({ self, store, clusterName, guestPasswordHash, commands }, (error) => {
        if (error === undefined) setImmediate(() => resolve(founded.recovery))
        else reject(error)
      }),
    }
  })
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
