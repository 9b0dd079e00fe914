/** The queues of the standby workload, and the routes on which its work passes through them. */
import { EMPTY_TABLE, type PlainTable, plainToTable } from '@warren/codec'
import type { NodeId, PolicyName, QueueName, RoutingKey, UserName, VhostName } from '@warren/kernel'
import type { ClusterMetadata } from '../../cluster/cluster-metadata.ts'
import { DELAYED_EXCHANGE, VHOST } from '../../combined/queue-plan.ts'
import type { World } from '../../world/world.ts'

/** The standby site of some seeds does not copy this vhost. */
const OTHER_VHOST = 'other' as VhostName
/** Longer than any run. */
const FOREVER_MS = 7 * 86_400_000
const DELAY_MS_MAX = 600

/**
 * How a queue is consumed. A `worker` publishes a result and acknowledges. A `rejecter` has the broker dead-letter the
 * message instead. A stream is read by a consumer `group`, or by a `reader` that stores its own offset. A `sink` holds
 * final results, and is consumed only by an audit. A `crowd` is several workers whose commits form groups.
 */
export type Consumption = 'worker' | 'rejecter' | 'group' | 'reader' | 'sink' | 'crowd'

export interface WorkQueue {
  readonly vhost: VhostName
  readonly name: string
  readonly consumption: Consumption
  readonly arguments: PlainTable
}

const STREAM = { 'x-queue-type': 'stream' }
/** Without a delivery limit, no message is dropped however often its consumers crash. */
const QUORUM = { 'x-queue-type': 'quorum', 'x-delivery-limit': -1 }

function queue(name: string, consumption: Consumption, table: PlainTable = {}, vhost = VHOST): WorkQueue {
  return { vhost, name, consumption, arguments: table }
}

const DEAD_LETTERS = queue('mirrored-dead', 'worker')
const REJECTED = queue('rejected', 'rejecter', {
  'x-dead-letter-exchange': '',
  'x-dead-letter-routing-key': DEAD_LETTERS.name,
})
export const DEDUPLICATED = queue('mirrored-unique', 'worker', {
  'x-message-deduplication': true,
  'x-cache-ttl': FOREVER_MS,
})
export const STREAMS = [queue('grouped', 'group', STREAM), queue('tracked', 'reader', STREAM)]
const STEPS = [queue('classic', 'worker'), queue('quorum', 'worker', QUORUM), REJECTED, DEDUPLICATED, ...STREAMS]
/** These keep transient messages too, which a quorum queue would store like persistent ones. */
const CLASSIC_SINKS = [queue('results', 'sink'), queue('mirrored-results', 'sink')]
const SINKS = [...CLASSIC_SINKS, queue('quorum-results', 'sink', QUORUM)]
const OTHER_STEP = queue('other-inbox', 'worker', {}, OTHER_VHOST)
const OTHER_SINK = queue('other-results', 'sink', {}, OTHER_VHOST)
const CROWDED = queue('mirrored-crowded', 'crowd')
export const WORK_QUEUES = [...STEPS, CROWDED, DEAD_LETTERS, ...SINKS, OTHER_STEP, OTHER_SINK]
/** The queue of the persistent MQTT session, which the broker declares. */
export const MQTT_SESSION = queue('mqtt-session', 'sink')

export interface Hop {
  readonly queue: WorkQueue
  /** If set, the message reaches the queue through the delayed exchange. */
  readonly delayMs?: number | undefined
}

/** The queues that one piece of work passes, each once. The last one is a sink. */
export type Route = readonly Hop[]

export function drawRoute(world: World): Route {
  if (world.chance(0.08)) return [{ queue: OTHER_STEP }, { queue: OTHER_SINK }]

  const queues = new Set<WorkQueue>()
  for (let left = 1 + world.random.below(2); left > 0; left -= 1) queues.add(world.pick(STEPS) ?? REJECTED)
  queues.add(world.pick(SINKS) ?? REJECTED)

  return [...queues].flatMap((each) => {
    // The confirm of a delayed message does not show that the queue knows its deduplication id.
    const isDelayed = each !== DEDUPLICATED && world.chance(0.08)
    const hop = { queue: each, delayMs: isDelayed ? 1 + world.random.below(DELAY_MS_MAX) : undefined }
    return each === REJECTED ? [hop, { queue: DEAD_LETTERS }] : [hop]
  })
}

/** Commits form a group only if they have the same queues, so all roots of a burst take this route. */
export function drawCrowdRoute(world: World): Route {
  return [{ queue: CROWDED }, { queue: world.pick(SINKS) ?? OTHER_SINK }]
}

/** A route for a transient message, which stays in its queue until an audit. */
export function drawTransientRoute(world: World): Route {
  return [{ queue: world.pick([...CLASSIC_SINKS, OTHER_SINK]) ?? OTHER_SINK }]
}

export function declareQueues(world: World, metadata: ClusterMetadata, leaders: readonly NodeId[]): void {
  const everything = { configure: '.*', write: '.*', read: '.*' }
  metadata.propose({ kind: 'addVhost', name: OTHER_VHOST, description: '', tags: [] })
  metadata.propose({ kind: 'setPermissions', user: 'guest' as UserName, vhost: OTHER_VHOST, ...everything })

  const mirroring = world.chance(0.5) ? { 'ha-mode': 'all' } : { 'ha-mode': 'exactly', 'ha-params': 2 }
  const definition = JSON.stringify({ ...mirroring, 'ha-sync-mode': 'automatic' })
  const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored', applyTo: 'queues', priority: 0 } as const
  metadata.propose({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })

  const delayed = { type: 'x-delayed-message', arguments: plainToTable({ 'x-delayed-type': 'direct' }) }
  const flags = { durable: true, autoDelete: false, internal: false }
  metadata.propose({ kind: 'declareExchange', vhost: VHOST, name: DELAYED_EXCHANGE, ...flags, ...delayed })

  for (const { vhost, name: text, arguments: table } of WORK_QUEUES) {
    const name = text as QueueName
    const leader = world.pick(leaders) as NodeId // A site has nodes.
    metadata.declareQueue({ vhost, name, durable: true, arguments: plainToTable(table), leader })
    if (vhost !== VHOST) continue
    const binding = { source: DELAYED_EXCHANGE, routingKey: text as RoutingKey, arguments: EMPTY_TABLE }
    metadata.propose({ kind: 'bind', vhost, ...binding, destination: { kind: 'queue', name } })
  }
}
