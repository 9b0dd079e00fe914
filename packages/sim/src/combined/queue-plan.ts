/**
 * The queues of one run, each with a random combination of features.
 *
 * A queue that can drop a message either dead-letters it to a later queue of the list or retains it. There is no dead-letter
 * cycle and no silent drop, so every confirmed message must reach a consumer.
 */
import type { PlainTable } from '@warren/codec'
import type { ExchangeName, QueueName, VhostName } from '@warren/kernel'
import { isUpgradeRun } from '../cluster/upgrade/cluster-upgrade.ts'
import type { World } from '../world/world.ts'

export const VHOST = '/' as VhostName
/** A delayed-message exchange, bound to each queue by the queue's name. */
export const DELAYED_EXCHANGE = 'delayed' as ExchangeName
export const GROUP_HEADER = 'group'
/** Byte limits are above this size, because a dead-lettered message that can never fit its target is dropped. */
export const BODY_BYTES_MAX = 3_000
/** Longer than any run. */
const FOREVER_MS = 7 * 86_400_000

export const WORK_QUEUE_NAME = 'jobs' as QueueName
const FAILING_RUN_INTERVAL = 3
/** The features with which SIM-ORDER-11 applies. Few queues draw all of them. */
const WORK_QUEUE = {
  type: 'quorum',
  ordering: 'none',
  priorityMax: undefined,
  limits: {},
  deliveryLimit: undefined,
  retryDelayMs: undefined,
  hasSelectors: false,
} as const

/** `spread` starts with a single active consumer; the operator switches it to message groups and back. */
export type Ordering = 'none' | 'singleActive' | 'groups' | 'spread'

export interface DeadLetterRoute {
  readonly target: QueuePlan
  /** Dead-lettered messages pass through the delayed exchange. */
  readonly isDelayed: boolean
}

export interface QueuePlan {
  readonly name: QueueName
  /** The type at declaration; the operator may change it. */
  readonly type: 'classic' | 'quorum'
  readonly ordering: Ordering
  readonly priorityMax: number | undefined
  /** Applies while the queue is a quorum queue without groups. */
  readonly quorumPriorities: 2 | 32
  readonly ttlMs: number | undefined
  /** `x-max-length` or `x-max-length-bytes`, with `x-overflow`. */
  readonly limits: PlainTable
  readonly deliveryLimit: number | undefined
  readonly retryDelayMs: number | undefined
  /** `whileQueued` forgets an id with its message; `cached` remembers it for the whole run. */
  readonly deduplication: 'whileQueued' | 'cached' | undefined
  readonly deadLetter: DeadLetterRoute | undefined
  readonly retainsDropped: boolean
  /** The dropped messages are retained by default, because their dead-letter exchange does not exist. */
  readonly lacksExchange: boolean
  /** False for a wait queue, which gets its first consumer when the run drains the queues. */
  readonly hasConsumers: boolean
  /** Most of its consumers have a selector, so its messages are delivered and settled out of order. */
  readonly hasSelectors: boolean
}

export function drawQueuePlans(world: World): readonly QueuePlan[] {
  const plans: QueuePlan[] = []
  for (let number = world.random.below(4); number >= 0; number -= 1) {
    plans.unshift(drawQueuePlan(world, `q${number}` as QueueName, plans))
  }
  if (hasFailingMessages(world)) plans.push({ ...drawQueuePlan(world, WORK_QUEUE_NAME, []), ...WORK_QUEUE })
  return plans
}

/** True if consumers requeue some messages until those have been at the back of their queue a few times. */
export function hasFailingMessages(world: World): boolean {
  return world.seed % FAILING_RUN_INTERVAL === 0
}

function drawQueuePlan(world: World, name: QueueName, later: readonly QueuePlan[]): QueuePlan {
  const maybe = <Value>(chance: number, value: Value): Value | undefined => (world.chance(chance) ? value : undefined)
  const target = maybe(0.8, world.chance(0.7) ? later[0] : world.pick(later))
  const retainsDropped = target === undefined && world.chance(0.4)
  const mayDrop = target !== undefined || retainsDropped
  const isWaitQueue = target !== undefined && world.chance(0.35)
  const type = world.chance(0.45) ? 'quorum' : 'classic'
  const ordering = world.pick<Ordering>(['none', 'none', 'singleActive', 'groups', 'spread']) ?? 'none'
  const mayHavePriorities = type === 'classic' && (ordering === 'none' || ordering === 'singleActive')
  return {
    name,
    type,
    ordering,
    priorityMax: maybe(mayHavePriorities ? 0.4 : 0, world.pick([1, 3, 3, 9, 255])),
    quorumPriorities: later.length % 2 === 0 ? 32 : 2,
    ttlMs: maybe(isWaitQueue ? 0.9 : mayDrop ? 0.3 : 0, 30 + world.random.below(600)),
    limits: maybe(0.35, drawLimits(world, mayDrop, type)) ?? {},
    deliveryLimit: maybe(mayDrop ? 0.3 : 0, world.random.below(4)),
    retryDelayMs: maybe(0.3, 150 + world.random.below(450)),
    deduplication: maybe(0.4, world.chance(0.7) ? 'cached' : 'whileQueued'),
    deadLetter: target && { target, isDelayed: world.chance(0.25) },
    retainsDropped,
    lacksExchange: retainsDropped && !isUpgradeRun(world.seed) && (world.seed + later.length) % 2 === 0,
    hasConsumers: !isWaitQueue,
    hasSelectors: ordering !== 'spread' && world.chance(0.5),
  }
}

function drawLimits(world: World, mayDrop: boolean, type: QueuePlan['type']): PlainTable {
  const overflows = ['reject-publish']
  if (mayDrop) overflows.push('drop-head')
  if (mayDrop && type === 'classic') overflows.push('reject-publish-dlx')
  const overflow = { 'x-overflow': world.pick(overflows) ?? 'reject-publish' }
  return world.chance(0.7)
    ? { ...overflow, 'x-max-length': 10 + world.random.below(40) }
    : { ...overflow, 'x-max-length-bytes': BODY_BYTES_MAX + 1_000 + world.random.below(6_000) }
}

/** The arguments of the queue's declaration, or of a later change in place. */
export function queueArguments(plan: QueuePlan, type: QueuePlan['type'], isSpread: boolean): PlainTable {
  const { ordering, deadLetter, retryDelayMs, deduplication } = plan
  const hasGroups = ordering === 'groups' || (ordering === 'spread' && isSpread)
  const optional = {
    'x-queue-type': type,
    'x-single-active-consumer': ordering !== 'none' && !hasGroups ? true : undefined,
    'x-message-group-key': hasGroups ? GROUP_HEADER : undefined,
    'x-max-priority': plan.priorityMax,
    'x-quorum-priorities': type === 'quorum' && plan.quorumPriorities === 2 ? 2 : undefined,
    'x-message-ttl': plan.ttlMs,
    'x-delivery-limit': plan.deliveryLimit,
    'x-delayed-retry-type': retryDelayMs === undefined ? undefined : 'all',
    'x-delayed-retry-min': retryDelayMs,
    'x-message-deduplication': deduplication === undefined ? undefined : true,
    'x-cache-ttl': deduplication === 'cached' ? FOREVER_MS : undefined,
    'x-dead-letter-exchange': plan.lacksExchange
      ? 'missing'
      : deadLetter && (deadLetter.isDelayed ? DELAYED_EXCHANGE : ''),
    'x-dead-letter-routing-key': deadLetter?.target.name,
    'x-retain-dropped': plan.retainsDropped && !plan.lacksExchange ? FOREVER_MS : undefined,
  }
  const given = Object.entries(optional).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value] as const],
  )
  return { ...Object.fromEntries(given), ...plan.limits }
}
