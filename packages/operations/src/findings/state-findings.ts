/** Derives from the metadata whether a queue is available or paused, lacks replicas, or has a policy that is a risk. */
import { tableLookup } from '@warren/codec'
import {
  initialMajority,
  isBelowMinimum,
  keyExcludingClassic,
  type Metadata,
  nodeGroupCount,
  type PolicyRecord,
  type QueueRecord,
  replicaCount,
  replicasMin,
  replicasWanted,
  roleOf,
  valuesOf,
} from '@warren/model'
import { isInMinority, isQueueDown, type Members, synchronisedMirrors } from '../queues/queue-view.ts'
import { type Finding, findingOf, worstFirst } from './finding.ts'

/** Adds the missing replicas of all queues, and synchronises them. */
const REPAIR = 'ctl rebalance all --repair'
/** The smallest cluster in which a quorum queue survives a failure. */
const TOLERANT_MEMBERS = 3
const NONE: readonly Finding[] = []

export const QUEUE_STATES = ['running', 'minority', 'down'] as const

export function availabilityOf(record: QueueRecord, members: Members): (typeof QUEUE_STATES)[number] {
  if (isQueueDown(record, members)) return 'down'
  return isInMinority(record, members) ? 'minority' : 'running'
}

/** Includes the leader. The sync set of a queue that is down lists nodes that are not running. */
export function replicasInSync(record: QueueRecord): number {
  return record.state === 'down' ? 0 : record.syncSet.length
}

/**
 * True if an available queue lacks replicas, and one more failure would stop it. That includes a cluster of two nodes,
 * which is what remains after a lost node of three is removed. A queue that was declared that way is not at risk.
 */
export function isAtRisk(record: QueueRecord, members: Members): boolean {
  const inSync = replicasInSync(record)
  const size = nodeGroupCount(members.values())
  if (size === 1 || inSync >= replicasWanted(record, Math.max(size, TOLERANT_MEMBERS))) return false
  return inSync === Math.max(1, replicasMin(record))
}

/** Allocates nothing for a healthy queue, because every scrape checks every queue. */
export function stateFindings(record: QueueRecord, members: Members): readonly Finding[] {
  const wanted = replicasWanted(record, nodeGroupCount(members.values()))
  const isComplete = replicasInSync(record) >= Math.max(wanted, 1 + record.mirrors.length) && !isBelowMinimum(record)
  const found = isComplete ? NONE : shortfalls(record, members, wanted)
  const { vhost, name, pausedAtMs } = record
  if (pausedAtMs === undefined) return found
  return worstFirst([findingOf('paused', { kind: 'queue', vhost, name }, {}, pausedAtMs), ...found])
}

function shortfalls(record: QueueRecord, members: Members, wanted: number): readonly Finding[] {
  const { vhost, name, leader, mirrors, settings } = record
  const object = { kind: 'queue', vhost, name } as const
  const nameOf = (node: QueueRecord['leader']): string => members.get(node)?.name ?? node
  const missing = [leader, ...mirrors].filter((node) => members.get(node)?.running !== true).map(nameOf)
  if (record.state === 'down') {
    return [
      findingOf('queue_unavailable', object, {
        state: 'down',
        leader: nameOf(leader),
        missing,
        durable: record.durable,
        ...(record.isRestoring === true && { restoring: true }),
      }),
    ]
  }
  if (isInMinority(record, members)) {
    const needed = record.isForming ? initialMajority(record) : replicasMin(record)
    const { length } = record.syncSet
    // `in_step` and `mirrors_in_step` are former names, which programs may still read.
    const facts = { state: 'minority', in_sync: length, in_step: length, needed, missing }
    return [findingOf('queue_unavailable', object, facts)]
  }
  const found: Finding[] = []
  const isGroup = settings.mirroring?.mode === 'group'
  // A group that is too small has its own finding.
  const replicas = isGroup ? replicaCount(record) : wanted
  const inSync = synchronisedMirrors(record).length
  if (inSync < replicas - 1) {
    const facts = {
      mirrors_in_sync: inSync,
      mirrors_in_step: inSync,
      mirrors_wanted: replicas - 1,
      missing,
      at_risk: isAtRisk(record, members),
    }
    found.push(findingOf('replicas_out_of_sync', object, missing.length === 0 ? { ...facts, repair: REPAIR } : facts))
  }
  if (replicas < wanted) {
    const facts = { replicas, replicas_wanted: wanted, at_risk: isAtRisk(record, members), repair: REPAIR }
    found.push(findingOf('under_replicated', object, facts))
  }
  return found
}

/** The release whose rules a policy without an origin is compared with. */
const RABBITMQ = { rabbitmqVersion: '4.2' }

/**
 * Reports a queue whose policy lets it discard messages that RabbitMQ would keep. Allocates nothing for a queue that
 * discards no messages.
 */
export function policyFindings(queue: QueueRecord, metadata: Metadata): readonly Finding[] {
  const { vhost, name, policy, operatorPolicy } = queue
  if ((policy ?? operatorPolicy) === undefined || !mayDiscard(queue) || roleOf(name).isInternal) return NONE
  const policies = [
    policy && metadata.policy(vhost, policy),
    operatorPolicy && metadata.operatorPolicy(vhost, operatorPolicy),
  ]
  for (const [at, record] of policies.entries()) {
    if (!record) continue
    const { rabbitmqVersion, keepsClassicQueues = false } = record.origin ?? {}
    const isClassic = queue.settings.type === 'classic'
    const hasRabbitmqMeaning = rabbitmqVersion !== undefined && !(isClassic && keepsClassicQueues)
    if (hasRabbitmqMeaning) continue
    const key = isClassic ? keyOnlyWarrenApplies(queue, record) : ignoredOverflow(queue, record)
    if (key === undefined) continue
    const facts = { [at === 0 ? 'policy' : 'operator_policy']: record.name, key, queue_type: queue.settings.type }
    return [findingOf('policy_discards_messages', { kind: 'queue', vhost, name }, facts)]
  }
  return NONE
}

function mayDiscard(queue: QueueRecord): boolean {
  const { deliveryLimit, messageTtlMs, messagesMax, messageBytesMax, stream } = queue.settings
  const isLimited = (deliveryLimit ?? messageTtlMs ?? messagesMax ?? messageBytesMax) !== undefined
  return stream === undefined && (expiresWithMessages(queue) || (isLimited && !keepsDropped(queue)))
}

function keepsDropped({ settings }: QueueRecord): boolean {
  return settings.deadLetterExchange !== undefined || settings.keepDropped !== undefined
}

function expiresWithMessages({ settings }: QueueRecord): boolean {
  return settings.expiresMs !== undefined && (valuesOf(settings).expiresStrategy ?? 'drop') === 'drop'
}

/** The first key that discards messages, of a policy that RabbitMQ would not apply to a classic queue. */
function keyOnlyWarrenApplies(queue: QueueRecord, policy: PolicyRecord): string | undefined {
  if (keyExcludingClassic({ ...policy, origin: RABBITMQ }) === undefined) return undefined
  const lengthKeys = queue.settings.overflow === 'drop-head' ? ['max-length', 'max-length-bytes'] : []
  // A delivery limit discards only if the user has asked for that (CLASSICLIMIT-1).
  const keys = [
    ...(keepsDropped(queue) ? [] : ['message-ttl', ...lengthKeys]),
    ...(expiresWithMessages(queue) ? ['expires'] : []),
  ]
  return keys.find((key) => policy.definition[key] !== undefined)
}

/** In RabbitMQ, the policy of a quorum queue takes precedence over its `x-overflow`. */
function ignoredOverflow(queue: QueueRecord, { definition }: PolicyRecord): string | undefined {
  const { overflow, messagesMax, messageBytesMax } = queue.settings
  const dropsHead = overflow === 'drop-head' && (messagesMax ?? messageBytesMax) !== undefined && !keepsDropped(queue)
  const isOverridden =
    definition.overflow === 'reject-publish' && tableLookup(queue.arguments, 'x-overflow') !== undefined
  return dropsHead && isOverridden ? 'overflow' : undefined
}
