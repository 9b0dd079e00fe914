/** Chooses the node that leads a new queue (RabbitMQ: Queue Leader Location). */
import { type QueueDeclare, tableLookup } from '@warren/codec'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import { type Metadata, queueTypeOf } from '@warren/model'
import type { BrokerContext } from '../node/broker-context.ts'

type PlacementContext = Pick<BrokerContext, 'nodeId' | 'config' | 'random'> & {
  readonly metadata: Pick<BrokerContext['metadata'], 'current'>
}

/** RabbitMQ's words for the node that leads the fewest queues. */
const FEWEST: ReadonlySet<unknown> = new Set(['balanced', 'min-masters', 'least-leaders'])

/**
 * The locator comes from x-queue-leader-locator or x-queue-master-locator, else from a policy, else from the
 * configuration. An exclusive queue is on its connection's node.
 */
export function placeQueue(
  broker: PlacementContext,
  declare: Pick<QueueDeclare, 'exclusive' | 'arguments'>,
  vhost: VhostName,
  name: QueueName,
): NodeId {
  if (declare.exclusive) return broker.nodeId
  const argument =
    tableLookup(declare.arguments, 'x-queue-leader-locator') ?? tableLookup(declare.arguments, 'x-queue-master-locator')
  const { current: metadata } = broker.metadata
  const policy = metadata.matchPolicy(vhost, `new ${queueTypeOf(declare.arguments)}`, name)?.definition
  const byPolicy = policy?.['queue-leader-locator'] ?? policy?.['queue-master-locator']
  const locator = argument?.type === 'longstr' ? argument.value : (byPolicy ?? broker.config.queueMasterLocator)
  if (FEWEST.has(locator)) return fewestQueues(metadata, broker.nodeId, queueTypeOf(declare.arguments) === 'stream')
  if (locator !== 'random') return broker.nodeId
  const open = openNodes(metadata)
  if (open.length === 0) return broker.nodeId
  return open[broker.random.below(open.length)] ?? broker.nodeId
}

/** Drained nodes get no new queues. */
function openNodes(metadata: Metadata): NodeId[] {
  return Array.from(metadata.members())
    .filter((member) => member.running && !member.isDraining)
    .map((member) => member.id)
}

/** For a stream only streams count, so that the partitions of a super stream spread however the queues are placed. */
function fewestQueues(metadata: Metadata, self: NodeId, countsOnlyStreams: boolean): NodeId {
  const counts = new Map<NodeId, number>()
  const streams = countsOnlyStreams ? [...metadata.streams()] : undefined
  for (const node of openNodes(metadata)) {
    counts.set(node, streams?.filter(({ leader }) => leader === node).length ?? metadata.leaderCount(node))
  }

  let fewest = self
  for (const [node, count] of counts) if (count < (counts.get(fewest) ?? Number.POSITIVE_INFINITY)) fewest = node
  return fewest
}
