/** Removes files from the data directory after a reset, or when the node follows another lineage. */
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { PLUGINS_FILE } from '@warren/config'
import { LOCK_FILE } from '@warren/node-files'
import { type NodeDisk, START_RESERVE_FILE } from '@warren/platform'
import { IDENTITY_FILE } from '../lifecycle/identity-file.ts'
import type { IdentityFiles } from '../lifecycle/identity-store.ts'
import { STATIC_PROGRESS_FILE } from '../links/static-progress.ts'

/** In the data directory. A detached node has no terminal to log to. */
export const DETACHED_LOG_FILE = 'warren.log'
const PRESERVED_FILES: readonly string[] = [
  IDENTITY_FILE,
  DETACHED_LOG_FILE,
  PLUGINS_FILE,
  START_RESERVE_FILE,
  STATIC_PROGRESS_FILE,
]

/** Each removal is synced before it resolves, because the identity file then records it as done. */
export function removals(
  directory: string,
  disk: NodeDisk,
  pidFile?: string,
): Pick<IdentityFiles, 'wipe' | 'forgetRaft'> {
  const isPreserved = (name: string): boolean =>
    name.startsWith(LOCK_FILE) || PRESERVED_FILES.includes(name) || join(directory, name) === pidFile
  const remove = async (names: readonly string[]): Promise<void> => {
    for (const name of names) await rm(join(directory, name), { recursive: true, force: true })
    await disk.syncDirectory()
  }
  return {
    wipe: async () => remove((await readdir(directory)).filter((name) => !isPreserved(name))),
    forgetRaft: () => remove(['raft']),
  }
}
