/** Which commands a full disk prevents. */
import type { Command } from './schema/command.ts'

/** Commands that add or set something. The others keep the cluster running, or free space. */
const GROWING_COMMANDS: ReadonlySet<Command['kind']> = new Set<Command['kind']>([
  'declareExchange',
  'declareQueue',
  'bind',
  'changeBindings',
  'addVhost',
  'addUser',
  'setPermissions',
  'setTopicPermissions',
  'setPolicy',
  'setOperatorPolicy',
  'setParameter',
  'recordChanges',
])

/** Whether the command makes the metadata grow, so that a node with a full disk refuses it. */
export function needsDiskSpace({ kind }: Command): boolean {
  return GROWING_COMMANDS.has(kind)
}
