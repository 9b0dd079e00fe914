/**
 * The commands for a node that cannot reach its cluster. If the node's process is down, ctl writes the request to its
 * data directory instead.
 */
import { assertNever, type NodeName, parseNodeName, withoutPort } from '@warren/kernel'
import type { ForceRefusal } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type CommandContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
} from '../../adapter/command.ts'
import {
  clusterWithItself,
  type Failure,
  notClusterNode,
  refused,
  refusedTerm,
  unsupportedName,
} from '../../adapter/failures.ts'

export const RECOVERY_COMMANDS: ControlCommandTable = {
  update_cluster_nodes: { needs: 'stopped', run: updateClusterNodes },
  // This includes a node whose start is waiting for the other members.
  force_boot: { needs: 'notRunning', arguments: 0, run: forceBoot },
  rename_cluster_node: { needs: 'noProcess' },
}

async function updateClusterNodes({ node, request }: CommandContext): Promise<ControlReply> {
  const seed = parseNodeName(exactArguments(request, 1)[0] ?? '')
  if (!seed.ok) throw new CommandRefusal(unsupportedName(seed.error.kind))
  if (withoutPort(seed.value) === node.name) return clusterWithItself(node.name)
  const outcome = await node.updateContacts(seed.value)
  if (outcome.ok) return DONE
  switch (outcome.error.kind) {
    case 'notMember':
      return refusedTerm('inconsistent_cluster', 'The nodes provided do not have this node as part of the cluster.')
    case 'seedNotRunning':
      return refusedTerm('cannot_discover_cluster', 'The nodes provided are either offline or not running')
    case 'unreachable': {
      // ctl builds its diagnostics from these fields.
      const { host, port, reason } = outcome.error
      return done({ outcome: 'unreachable', node: withoutPort(seed.value), host, port, reason })
    }
    default:
      return assertNever(outcome.error)
  }
}

async function forceBoot({ node, log }: CommandContext): Promise<ControlReply> {
  log.warn('force_boot requested by ctl')
  const outcome = await node.forceBoot()
  return outcome.ok ? DONE : forceRefused(outcome.error)
}

/** `forget_cluster_node` on a node whose application is not running, which requires `--offline`. */
export async function forgetFromOffline({ node, log, request }: CommandContext, name: NodeName): Promise<ControlReply> {
  if (!node.otherMembers.includes(name)) return notClusterNode()
  if (!flagOption(request, 'offline')) {
    return refusedTerm(
      'offline_node_no_offline_flag',
      'You are trying to remove a node from an offline node. That is dangerous, but can be done with the --offline flag. Please consult the manual for rabbitmqctl for more information.',
    )
  }
  log.warn('forget_cluster_node --offline requested by ctl', { forget: name })
  const outcome = await node.forceBoot(name)
  return outcome.ok ? DONE : forceRefused(outcome.error)
}

export function onlineWithOfflineFlag(): Failure {
  return refusedTerm(
    'online_node_offline_flag',
    'You set the --offline flag, which is used to remove nodes remotely from offline nodes, but this node is online.',
  )
}

function forceRefused(refusal: ForceRefusal): Failure {
  switch (refusal.kind) {
    case 'noMetadata':
      return refused(
        'this node has no cluster metadata to start from; run force_boot on a disc node that has run in the cluster',
      )
    case 'notMember':
      return notClusterNode()
    case 'ramNodeOrOthersRun':
      return refusedTerm(
        'removing_node_from_offline_node',
        'To remove a node remotely from an offline node, the node you are removing from must be a disc node and all the other nodes must be offline.',
      )
    default:
      return assertNever(refusal)
  }
}
