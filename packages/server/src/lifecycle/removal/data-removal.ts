/** Removes files from the data directory after a reset, or when the node follows another lineage. */

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { GROUP_FOLDER } from '@warren/config'
import type { NodeDisk } from '@warren/platform'
import { DATA_FILES, DATA_FOLDERS } from '../data-entries.ts'
import type { IdentityFiles } from '../identity-store.ts'

/** Each removal is synced before it resolves, because the identity file then records it as done. */
export function removals(directory: string, disk: NodeDisk): Pick<IdentityFiles, 'wipe' | 'forgetRaft'> {
  const remove = async (names: readonly string[]): Promise<void> => {
    for (const name of names) await rm(join(directory, name), { recursive: true, force: true })
    await disk.syncDirectory()
  }
  return {
    wipe: () => remove([...DATA_FOLDERS, ...DATA_FILES, GROUP_FOLDER]),
    forgetRaft: () => remove(['raft']),
  }
}
