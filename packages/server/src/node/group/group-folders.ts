/** The folders of the additional nodes in the data directory. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { additionalNodeNumber, type Config, GROUP_FOLDER } from '@warren/config'
import type { Disk, Log } from '@warren/kernel'
import type { Metadata } from '@warren/model'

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

/** A machine can return with an empty disk and a lower count. Its former nodes then stay members, and their queues down. */
export function logNodesWithoutFolder(config: Config, metadata: Metadata, log: Log): void {
  for (const { name, firstNode } of metadata.allMembers()) {
    if (firstNode !== config.nodeName) continue
    const number = additionalNodeNumber(name)
    if (groupFolderNumbers(config.dataDirectory).includes(number)) continue
    const help = `start once with nodes_per_machine = ${number} to keep its queues without their messages, or run forget_cluster_node ${name}`
    log.error('node group: a member of this group has no folder: its unreplicated queues are down', {
      node: name,
      help,
    })
  }
}
