/** Finds and opens the data directories of the additional nodes, which are within that of the first node. */
import { type Disk, GROUP_FOLDER } from '@warren/kernel'

/** Ends the name of a folder whose node holds nothing any more, but may still be a member (NODE-GROUP-5). */
export const VACATED_SUFFIX = '.vacated'

/** The numbers of the nodes whose folder's name has this suffix, in ascending order. */
export function nodeNumbersOf(folders: readonly string[], suffix = ''): readonly number[] {
  return folders
    .filter((name) => name === `${Number.parseInt(name, 10)}${suffix}`)
    .map((name) => Number.parseInt(name, 10))
    .filter((number) => number > 1)
    .sort((one, other) => one - other)
}

/** Creates nothing on a machine without a group. */
export async function listGroupFolders(disk: Disk): Promise<readonly string[]> {
  if (!(await disk.listDirectories()).includes(GROUP_FOLDER)) return []
  return (await disk.subdirectory(GROUP_FOLDER)).listDirectories()
}

export async function openGroupFolder(disk: Disk, number: number): Promise<Disk> {
  return (await disk.subdirectory(GROUP_FOLDER)).subdirectory(String(number))
}

/** Only while the additional nodes are stopped. */
export async function openGroupFolders(disk: Disk): Promise<readonly Disk[]> {
  return Promise.all(nodeNumbersOf(await listGroupFolders(disk)).map((number) => openGroupFolder(disk, number)))
}
