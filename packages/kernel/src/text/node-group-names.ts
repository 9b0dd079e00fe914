/** The names of the additional nodes of a node group, and of their folder (decision 0079). */
import type { NodeName } from '../ids.ts'

/** In the data directory. It has a folder for each additional node, named by its number. */
export const GROUP_FOLDER = 'node-group'

/** The first node has the number 1. */
export function additionalNodeName(firstNode: NodeName, number: number): NodeName {
  return firstNode.replace('@', `-${number}@`) as NodeName // `nodeGroupProblems` checks the length.
}

export function additionalNodeNumber(name: NodeName): number {
  return Number(/-(\d+)@/.exec(name)?.[1])
}
