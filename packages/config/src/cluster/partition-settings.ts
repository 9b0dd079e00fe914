/** Partition handling: RabbitMQ's keys and strategies, plus `auto`. */
import type { PartitionHandling } from '@warren/cluster'
import type { NodeName } from '@warren/kernel'
import type { Json } from '@warren/rpc'
import { family, optional, single, type ValuesOf } from '../values/setting.ts'
import { oneOf, type SettingType } from '../values/setting-type.ts'
import { PEER } from './formation-settings.ts'

const HANDLING = {
  auto: 'auto',
  pause_minority: 'pauseMinority',
  pause_if_all_down: 'pauseIfAllDown',
  ignore: 'ignore',
  autoheal: 'autoheal',
} as const
const RECOVER = { ignore: 'ignore', autoheal: 'autoheal' } as const

const SALVAGE = { republish: 'republish', keep: 'keep' } as const

const NODE: SettingType<NodeName> = { ...PEER, right: 'name@host' }

export const PARTITION_SETTINGS = {
  partitionHandlingKind: single({
    key: 'cluster_partition_handling',
    type: oneOf(HANDLING, 'auto'),
    default: 'auto' as const,
    text: "What a node does when it cannot reach a majority of the disc nodes. `pause_minority` refuses clients until it can. `autoheal` continues with the reachable nodes, and merges the sides when the partition ends. `ignore` serves the node's own queues and refuses metadata changes. `pause_if_all_down` pauses when none of the listed nodes is reachable. `auto` is pause_minority with three or more disc nodes. With fewer, a node continues after the other has exited, and in a partition only the tie-breaker or the node that reaches the witness does.",
  }),
  salvage: single({
    key: 'cluster_partition_handling.autoheal.salvage',
    type: oneOf(SALVAGE, 'republish'),
    default: 'republish' as const,
    text: 'What happens to messages that only the losing side of a partition held, or that a forced start discarded. `republish` publishes them again to the queues with the same names. `keep` leaves them in `kept-aside/` in the data directory.',
  }),
  pauseIfAllDownNodes: family({
    key: 'cluster_partition_handling.pause_if_all_down.nodes',
    memberName: 'number',
    type: NODE,
    text: 'The listed nodes for pause_if_all_down: `cluster_partition_handling.pause_if_all_down.nodes.1 = rabbit@node-1`. Nodes that are not cluster members are ignored.',
  }),
  pauseIfAllDownRecover: optional({
    key: 'cluster_partition_handling.pause_if_all_down.recover',
    type: oneOf(RECOVER, 'autoheal'),
    defaultText: 'none; required for pause_if_all_down',
    text: 'For pause_if_all_down: the strategy of a node that reaches a listed node but no majority.',
  }),
}

export function partitionHandlingOf(
  values: ValuesOf<typeof PARTITION_SETTINGS>,
  problems: string[],
): PartitionHandling {
  const { partitionHandlingKind: kind, pauseIfAllDownNodes: nodes, pauseIfAllDownRecover: recover } = values
  if (kind !== 'pauseIfAllDown') return Object.freeze({ kind })
  if (nodes === undefined || nodes.size === 0) {
    problems.push(
      'pause_if_all_down needs nodes: cluster_partition_handling.pause_if_all_down.nodes.1 = rabbit@node-1, and so on',
    )
  }
  if (recover === undefined) {
    problems.push('pause_if_all_down needs cluster_partition_handling.pause_if_all_down.recover = ignore or autoheal')
  }
  return Object.freeze({ kind, nodes: Object.freeze([...(nodes?.values() ?? [])]), recover: recover ?? 'ignore' })
}

/** By key, for `ctl environment`. */
export function describePartitionHandling(handling: PartitionHandling): Record<string, Json> {
  const key = 'cluster_partition_handling'
  const name = Object.entries(HANDLING).find(([, kind]) => kind === handling.kind)?.[0] ?? handling.kind
  if (handling.kind !== 'pauseIfAllDown') return { [key]: name }
  return {
    [key]: name,
    [`${key}.pause_if_all_down.nodes`]: handling.nodes,
    [`${key}.pause_if_all_down.recover`]: handling.recover,
  }
}
