/** The folders of the additional nodes in the data directory. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Config, GROUP_FOLDER } from '@warren/config'
import type { Disk } from '@warren/kernel'

/** Ends the name of a folder whose node holds nothing any more, but may still be a member (NODE-GROUP-5). */
export const VACATED_SUFFIX = '.vacated'

/** Whether additional nodes are configured, or remain from a higher count. */
export function hasGroup({ nodesPerMachine, dataDirectory }: Config): boolean {
  return (
    nodesPerMachine > 1 || ['', VACATED_SUFFIX].some((suffix) => groupFolderNumbers(dataDirectory, suffix).length > 0)
  )
}

/** The numbers of the nodes whose folder's name has this suffix, in ascending order. */
export function groupFolderNumbers(dataDirectory: string, suffix = ''): readonly number[] {
  try {
    return readdirSync(join(dataDirectory, GROUP_FOLDER))
      .filter((name) => name === `${Number.parseInt(name, 10)}${suffix}`)
      .map((name) => Number.parseInt(name, 10))
      .filter((number) => number > 1)
      .sort((one, other) => one - other)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}

export async function openGroupFolder(disk: Disk, number: number): Promise<Disk> {
  return (await disk.subdirectory(GROUP_FOLDER)).subdirectory(String(number))
}

/** Only while the additional nodes are stopped. */
export function openGroupFolders(disk: Disk, dataDirectory: string): Promise<readonly Disk[]> {
  return Promise.all(groupFolderNumbers(dataDirectory).map((number) => openGroupFolder(disk, number)))
}
