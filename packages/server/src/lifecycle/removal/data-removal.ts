/** Removes files from the data directory after a reset, or when the node follows another lineage. */

import { type Disk, GROUP_FOLDER } from '@warren/kernel'
import { DATA_FILES, DATA_FOLDERS } from '../data-entries.ts'
import type { IdentityFiles } from '../identity-store.ts'

/** Each removal is synced before it resolves, because the identity file then records it as done. */
export function removals(disk: Disk): Pick<IdentityFiles, 'wipe' | 'forgetRaft'> {
  const remove = async (folders: readonly string[], files: readonly string[]): Promise<void> => {
    for (const name of folders) await disk.removeDirectory(name)
    for (const name of await disk.list()) if (files.includes(name)) await disk.remove(name)
    await disk.syncDirectory()
  }
  return {
    wipe: () => remove([...DATA_FOLDERS, GROUP_FOLDER], DATA_FILES),
    forgetRaft: () => remove(['raft'], []),
  }
}
