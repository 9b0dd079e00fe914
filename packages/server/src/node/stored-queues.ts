/** The entry point for `ctl forget_cluster_node --offline`, which reads the data directory of a stopped process. */
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SILENT_LOG } from '@warren/kernel'
import { type OfflineRemoval, offlineRemoval } from '@warren/operations'
import { NodeDisk } from '@warren/platform'
import { IDENTITY_FILE, readAnyIdentity } from '../lifecycle/identity-file.ts'
import { readStoredMetadata } from '../lifecycle/removal/stored-metadata.ts'
import { readPorts } from './read-ports.ts'

/**
 * The losses of the removal of the named member. Undefined if the metadata is unreadable. It reads a copy,
 * because opening a Raft log writes to it, and ctl neither locks the directory nor has to run as the node's user.
 */
export async function storedRemoval(directory: string, name: string): Promise<OfflineRemoval | undefined> {
  let copy: string | undefined
  try {
    copy = await mkdtemp(join(tmpdir(), 'warren-metadata-'))
    for (const entry of [IDENTITY_FILE, 'raft'])
      await cp(join(directory, entry), join(copy, entry), { recursive: true, dereference: true })
    const disk = await NodeDisk.open(copy)
    const identity = await readAnyIdentity(disk)
    const metadata = identity && (await readStoredMetadata(disk, identity.id, readPorts(SILENT_LOG)))
    const member = [...(metadata?.allMembers() ?? [])].find((one) => one.name === name)
    return metadata && member && (await offlineRemoval(metadata, member))
  } catch {
    return undefined // The caller reports that only the next start can name the queues.
  } finally {
    if (copy !== undefined) await rm(copy, { recursive: true, force: true })
  }
}
