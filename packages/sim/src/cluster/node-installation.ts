/** How a simulated node gets its identity, how it founds a cluster, and how it removes its data. */
import { foundCluster, type LocalMember, type Peer, type RaftRecovery, type RaftStore } from '@warren/cluster'
import type { Disk, Incarnation, NodeId, NodeName } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import { DATA_FILES, DATA_FOLDERS, type Identity, type IdentityFiles } from '@warren/server/lifecycle'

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
  return {
    disk,
    forgetRaft: () => {
      onRaftRemoved()
      return disk.removeDirectory('raft')
    },
    wipe: async () => {
      onRaftRemoved()
      for (const name of await disk.listDirectories()) if (DATA_FOLDERS.includes(name)) await disk.removeDirectory(name)
      for (const name of await disk.list()) if (DATA_FILES.includes(name)) await disk.remove(name)
      await disk.syncDirectory()
    },
  }
}
