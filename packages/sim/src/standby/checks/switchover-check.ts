/** SIM-LOSS-2 for the queues and exchanges that a switchover deletes. Only without faults is it the sole cause. */
import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import { type ExchangeName, present, type QueueName, type RoutingKey } from '@warren/kernel'
import type { Command, Metadata } from '@warren/model'
import type { SwitchoverPlan } from '@warren/standby'
import { RecoveringClient } from '../../clients/recovering-client.ts'
import type { SimCluster } from '../../cluster/sim-cluster.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { LOSS_VHOST as vhost } from '../../losses/probe-queues.ts'
import type { World } from '../../world/world.ts'

const SET_UP_MS_MAX = 5_000
const TRANSIENT_QUEUE = 'transient' as QueueName

/**
 * Adds objects that depend on their clients or their node, and takes the dry run. Call the returned function when the
 * switchover has ended.
 */
export async function startSwitchoverCheck(
  world: World,
  cluster: SimCluster,
  primary: readonly SimNode[],
  dryRun: () => Promise<SwitchoverPlan | undefined>,
): Promise<() => void> {
  const client = new RecoveringClient(world, present(world.pick(primary), 'a site has nodes'), {
    vhost,
    user: 'guest',
    setUp: (own) => {
      own.declare('exclusive', { exclusive: true })
      own.declare(TRANSIENT_QUEUE, {})
      own.declare('auto-delete', { durable: true, autoDelete: true })
      own.consume('auto-delete', {})
    },
  })
  await cluster.until('the client has declared its queues', SET_UP_MS_MAX, () => client.isReady)
  await cluster.commit(exchangeCommands())

  const before = namesIn(cluster.newestMetadata)
  const plan = present(await dryRun(), 'a node without faults responds')
  const samples = [plan.exclusiveQueues, plan.nonDurableQueues, plan.durableQueues, plan.exchanges]
  const named = samples.flatMap(({ examples }) => examples.map(({ name }) => name))
  return () => {
    const after = namesIn(cluster.newestMetadata)
    const lost = before.filter((name) => !after.includes(name) && !named.includes(name))
    if (lost.length > 0)
      world.fail(`SIM-LOSS-2: the switchover has deleted [${lost}], but its dry run named [${named}]`)
    client.stop()
  }
}

/** A non-durable exchange with a durable internal queue, and a durable exchange that goes with the transient queue. */
function exchangeCommands(): readonly Command[] {
  const exchange = { kind: 'declareExchange', vhost, internal: false } as const
  const delayed = { type: 'x-delayed-message', arguments: plainToTable({ 'x-delayed-type': 'direct' }) }
  const source = 'dependent' as ExchangeName
  const destination = { kind: 'queue', name: TRANSIENT_QUEUE } as const
  return [
    { ...exchange, name: 'later' as ExchangeName, durable: false, autoDelete: false, ...delayed },
    { ...exchange, name: source, durable: true, autoDelete: true, type: 'fanout', arguments: EMPTY_TABLE },
    { kind: 'bind', vhost, source, destination, routingKey: '' as RoutingKey, arguments: EMPTY_TABLE },
  ]
}

function namesIn(metadata: Metadata): readonly string[] {
  return [...metadata.queues(vhost), ...metadata.exchanges(vhost)].map(({ name }) => name)
}
