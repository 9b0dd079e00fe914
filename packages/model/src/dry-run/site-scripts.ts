/** The commands by which the primary site changes, until the queues run in the new site. Dry runs apply them. */
import type { Incarnation, Lineage, NodeId } from '@warren/kernel'
import { isMemberAbsent } from '../recovery/member-state.ts'
import type { Command } from '../schema/command.ts'
import { promotedReplicasOf } from '../standby/standby-replicas.ts'
import type { MetadataState } from '../state/state.ts'

/** A forced promotion of the node's site, whose `unreachable` members stay down. */
export function* promotion(copy: MetadataState, node: NodeId, unreachable: readonly NodeId[]): Iterable<Command> {
  const lineage = (copy.lineage === 1 ? 2 : 1) as Lineage // Any other lineage has the same effects.
  yield { kind: 'startLineage', lineage, node, forgotten: [], promotesSite: true, unreachable }
  yield* startsOfPrimaryNodes(copy, unreachable)

  for (const queue of copy.queuesWhere(({ known }) => known.restoreCause?.kind === 'promotion')) {
    const hasSources = promotedReplicasOf(queue).every((source) => copy.isRunning(source))
    if (hasSources) yield { kind: 'finishRestore', uid: queue.uid, epoch: queue.epoch }
  }
}

export function* switchover(copy: MetadataState): Iterable<Command> {
  yield { kind: 'beginSwitchover' }
  const begunAt = copy.sites.switchover?.begunAt ?? 0
  yield { kind: 'advanceSwitchover', begunAt, step: 'pause' }

  // The leader of an auto-delete queue may propose this when the pause has disconnected the last consumer.
  for (const { vhost, name, epoch, state } of copy.queuesWhere(({ known }) => known.autoDelete && known.durable)) {
    if (state === 'running') yield { kind: 'deleteQueue', vhost, name, epoch, force: false }
  }

  yield { kind: 'advanceSwitchover', begunAt, step: 'finish' }
  yield* startsOfPrimaryNodes(copy)
}

function* startsOfPrimaryNodes(copy: MetadataState, absent: readonly NodeId[] = []): Iterable<Command> {
  const featureFlags = [...copy.featureFlags]
  for (const member of [...copy.members.values()]) {
    if (!isMemberAbsent(member) || absent.includes(member.id)) continue
    const { id: node, host, clusterPort, amqpPort, version } = member
    const incarnation = (member.incarnation + 1) as Incarnation
    yield { kind: 'nodeUp', node, incarnation, host, clusterPort, amqpPort, version, featureFlags, reachableNodes: [] }
  }
}
