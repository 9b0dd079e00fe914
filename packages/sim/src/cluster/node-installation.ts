/** How a simulated node gets its identity, how it founds a cluster, and how it removes its data. */
import { foundCluster, type LocalMember, type Peer, type RaftRecovery, type RaftStore } from '@warren/cluster'
import type { Disk, Incarnation, Log, NodeId, NodeName } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type { Identity, IdentityFiles, IdentityStore } from '@warren/server/lifecycle'
import { OwnData, removals } from '@warren/server/removal'
import type { SimDisk } from '../disk/sim-disk.ts'
import type { SimProcess } from '../process/sim-process.ts'
import { checksum } from './checksum.ts'

/** Returns a member that a new node may ask to join, if one runs. */
export type Seed = () => Peer | undefined

export function blankIdentity(id: NodeId, host: string, role: MemberRole): Identity {
  const name = `rabbit@${host}` as NodeName
  return { id, name, role, incarnation: 0 as Incarnation, contacts: [], isOnlyDisc: true }
}

export const FOUNDING_STATE = { clusterName: 'sim', guestPasswordHash: 'none' }

export function found(self: LocalMember, store: RaftStore, state = FOUNDING_STATE): Promise<RaftRecovery> {
  return new Promise((resolve, reject) => {
    const founder = { self, store, ...state }
    const recovery = foundCluster(founder, (error) => (error === undefined ? resolve(recovery) : reject(error)))
  })
}

/** The removals take one file at a time, so that a crash can interrupt them. */
export function identityFiles(disk: Disk, onRaftRemoved: () => void): IdentityFiles {
  const { forgetRaft, wipe } = removals(disk)
  return {
    disk,
    forgetRaft: () => {
      onRaftRemoved()
      return forgetRaft()
    },
    wipe: () => {
      onRaftRemoved()
      return wipe()
    },
  }
}

/** The export of definitions is above the simulator's layer, so the queues stand for all definitions. */
export function openOwnData(disk: SimDisk, process: SimProcess, identity: IdentityStore, log: Log): OwnData {
  return new OwnData({
    disk,
    identity,
    log,
    clock: process,
    crc32: checksum,
    drawSalt: () => disk.random.below(2 ** 32),
    pause: () => new Promise((resolve) => process.soon(resolve)),
    whyNotConfigured: async () => undefined,
    hasOnlyDefaults: ({ queueCount }) => queueCount === 0,
    hashOf: (metadata) => JSON.stringify([...metadata.queues()].flatMap(({ durable, name }) => (durable ? name : []))),
  })
}
