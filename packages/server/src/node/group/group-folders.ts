/** Lists the folders of the additional nodes synchronously, for the decisions at the start of the process. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Config } from '@warren/config'
import { GROUP_FOLDER } from '@warren/kernel'
import { nodeNumbersOf, VACATED_SUFFIX } from '../../lifecycle/removal/group-disks.ts'

/** Whether additional nodes are configured, or remain from a higher count. */
export function hasGroup({ nodesPerMachine, dataDirectory }: Config): boolean {
  return (
    nodesPerMachine > 1 || ['', VACATED_SUFFIX].some((suffix) => groupFolderNumbers(dataDirectory, suffix).length > 0)
  )
}

/** The numbers of the nodes whose folder's name has this suffix, in ascending order. */
export function groupFolderNumbers(dataDirectory: string, suffix = ''): readonly number[] {
  try {
    return nodeNumbersOf(readdirSync(join(dataDirectory, GROUP_FOLDER)), suffix)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
}
