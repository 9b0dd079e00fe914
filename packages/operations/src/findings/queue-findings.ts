/** Derives the findings of one queue from its messages and its recent rates. The first finding is the main cause. */

import { BURST_FACTOR, type QueueTrend, SERIES_PAUSE_MS, type StreamDamageFacts } from '@warren/broker'
import { COMMIT_QUEUE, type QueueRecord, retainedFrom, roleOf, servedResource } from '@warren/model'
import { isBacklogName } from '@warren/shovel'
import type { LeaderQueueState } from '../node/node-reports.ts'
import { messagesIn } from '../queues/queue-view.ts'
import { type Finding, type FindingType, findingOf } from './finding.ts'
import { isDeviceQueue, isOneTimeSubscription, type QueueTest } from './queue-purpose.ts'

const STUCK_MS = 60_000
/** A mean rate is significant only after the queue has been sampled for this long. */
const WATCHED_MS = 30_000
const SLOW_GROWTH = 0.1
/** The log names every range. */
const DAMAGED_RANGES_MAX = 20
const BLOCKING_QUEUES_MAX = 10
/** A shovel's queue is reported from this part of its limit on, so that the warning comes before the first nack. */
const FULL_PART = 0.8
/** Fewer dead-lettered messages in a series are single failures, which a dead-letter queue exists to keep. */
export const DEAD_LETTER_GROWTH_MIN = 10

export interface QueueContext {
  readonly wallMs: number
  readonly isDeadLetterTarget: QueueTest
  /** Whether the queue's dead-letter exchange may route to another queue. */
  readonly leadsToQueue: QueueTest
  /** Whether the first ready message has a TTL of its own. */
  readonly hasExpiringHead: QueueTest
  /** For a queue of dropped messages: false if its source has no dead-letter exchange, and retains them on request. */
  readonly holdsUnroutable: QueueTest
}

/** `offsets` has the first and last offset of each range. `reason` is set if the whole log cannot be opened. */
export function streamDamageFinding({ record, ranges, failure }: StreamDamageFacts, node: string): Finding {
  const lost = ranges.filter(({ firstOffset, endOffset }) => endOffset > firstOffset)
  // A range can include the offsets that a promotion has skipped, but those have no indexes.
  const counts = lost.map((range) => Math.min(range.endOffset - range.firstOffset, range.endIndex - range.firstIndex))
  const messages = counts.reduce((sum, count) => sum + count, 0)
  const offsets = lost.slice(0, DAMAGED_RANGES_MAX).map(({ firstOffset, endOffset }) => [firstOffset, endOffset - 1])
  return finding(record, 'damaged', { messages, nodes: [node], offsets, reason: failure ?? null })
}

/** `steady` is returned only if the queue has no problem. */
export function flowFindings(state: LeaderQueueState, context: QueueContext): readonly Finding[] {
  const found = flowProblems(state, context)
  return found.length > 0 ? found : [steady(state)]
}

/** Ordered by how much each finding explains. */
export function flowProblems(state: LeaderQueueState, context: QueueContext): readonly Finding[] {
  const found: Finding[] = []
  for (const check of MESSAGE_CHECKS) {
    const problem = check(state, context)
    if (problem !== undefined) found.push(problem)
  }
  if (state.record.pausedAtMs !== undefined) return found // The finding `paused` explains the backlog.
  for (const check of CONSUMER_CHECKS) {
    const problem = check(state, context)
    if (problem === undefined) continue
    // In any fleet, some devices are asleep, slow or out of reach. Their sessions exist for that.
    found.push(isDeviceQueue(state.record) ? asExpected(problem, 'mqtt_session') : problem)
  }
  return found
}

/** `reason` becomes a fact. */
function asExpected({ type, object, since, facts }: Finding, reason: string): Finding {
  return { type, severity: 'info', object, since, facts: { ...facts, [reason]: true } }
}

/** `blocked_by` names the first queues, and `blocked_by_count` counts them all. */
function blockingFacts(names: readonly string[] = []): Finding['facts'] {
  return { blocked_by: names.toSorted().slice(0, BLOCKING_QUEUES_MAX), blocked_by_count: names.length }
}

type Check = (state: LeaderQueueState, context: QueueContext) => Finding | undefined

const MESSAGE_CHECKS: readonly Check[] = [
  ({ record, lost }) => {
    if (lost.length === 0) return undefined
    const messages = lost.reduce((sum, { count }) => sum + count, 0)
    const nodes = [...new Set(lost.map(({ node }) => node))]
    return finding(record, 'damaged', { messages, nodes }, Math.min(...lost.map(({ foundMs }) => foundMs)))
  },
  ({ record, numbers: { messagesDeadLettered: messages = 0 }, blockingQueues }) => {
    if (messages === 0) return undefined
    const { deadLetterExchange: exchange = null, deadLetterRoutingKey: key = null } = record.settings
    const facts = { messages, exchange, routing_key: key, ...blockingFacts(blockingQueues) }
    return finding(record, 'dead_letters_blocked', facts)
  },
  ({ record, numbers }, { holdsUnroutable }) => {
    const source = retainedFrom(record.name)
    if (source === undefined || messagesIn(numbers) === 0 || !holdsUnroutable(record)) return undefined
    return finding(record, 'unroutable_retained', { messages: messagesIn(numbers), source })
  },
  ({ record, transactions, blockingQueues }) => {
    if (transactions?.isBlocked !== true) return undefined
    const facts = { exchange: servedResource(record.name)?.name ?? null, messages: transactions.backlog }
    return finding(record, 'commits_blocked', { ...facts, ...blockingFacts(blockingQueues) })
  },
  ({ record, transactions }) => {
    if (transactions?.isOverdue !== true || record.name === COMMIT_QUEUE) return undefined
    const facts = { exchange: servedResource(record.name)?.name ?? null, pending: transactions.pending }
    return finding(record, 'old_transaction', facts, transactions.oldestSinceMs ?? null)
  },
  ({ record, numbers: { messageBytesReady: bytes } }) => {
    const { messageBytesMax: limit } = record.settings
    if (limit === undefined || bytes === 0 || bytes < FULL_PART * limit || !isBacklogName(record.name)) return undefined
    return finding(record, 'shovel_queue_full', { bytes, limit_bytes: limit })
  },
]

/** Dead-lettered messages collect in a queue that is neither consumed nor part of a retry or a delay. */
const deadLettersGrowing: Check = ({ record, numbers, deadLetterArrivals: arrivals }, { wallMs, leadsToQueue }) => {
  if (arrivals === undefined || wallMs - arrivals.lastAtMs > SERIES_PAUSE_MS) return undefined
  if (numbers.consumers > 0 || roleOf(record.name).isInternal) return undefined
  const growth = Math.min(arrivals.count, numbers.messagesReady - arrivals.lowestReady)
  if (growth < DEAD_LETTER_GROWTH_MIN) return undefined

  const { deadLetterExchange, messageTtlMs } = record.settings
  const passesOn = leadsToQueue(record)
  if (passesOn && messageTtlMs !== undefined) return undefined // The wait queue of a retry loop.
  // Expired messages are also what a delay queue sends to a work queue. They count if they come from a work queue
  // (`checkExpirySources`), or at the end of a dead-letter route, which a policy for all queues marks by giving the
  // dead-letter queue its own exchange.
  const isEndOfRoute = deadLetterExchange !== undefined && !passesOn
  if (!arrivals.hasFailure && !isEndOfRoute) return undefined

  const facts = { messages_ready: numbers.messagesReady, received: arrivals.count, last_received_at: arrivals.lastAtMs }
  return finding(record, 'dead_letters_growing', facts, arrivals.firstAtMs)
}

const CONSUMER_CHECKS: readonly Check[] = [
  deadLettersGrowing,
  ({ record, numbers: { messagesReady }, trend, isRateLimited }) => {
    const limit = record.settings.deliveryRate
    if (limit === undefined || isRateLimited !== true) return undefined
    const published = trend?.published
    const netPerSecond = limit.perSecond - (published ?? 0)
    return finding(record, 'rate_limited', {
      limit_per_second: limit.perSecond,
      burst: limit.burst,
      messages_ready: messagesReady,
      published_per_second: published === undefined ? null : rate(published),
      empty_in_seconds: netPerSecond > 0 ? Math.ceil(messagesReady / netPerSecond) : null,
    })
  },
  ({ record, numbers, trend, isRateLimited }, { wallMs, isDeadLetterTarget, hasExpiringHead }) => {
    if (isRateLimited === true) return undefined // Clients poll the queue with basic.get.
    if (numbers.consumers > 0 || numbers.messagesReady === 0 || roleOf(record.name).isInternal) return undefined
    const last = trend?.deserted
    const since = last === undefined ? null : Math.round(wallMs - last.forMs)
    const who = last === undefined ? null : { channel: last.channelName, user: last.user }
    const found = finding(record, 'no_consumers', { messages_ready: numbers.messagesReady, last_consumer: who }, since)
    if (isOneTimeSubscription(record)) return { ...found, facts: { ...found.facts, abandoned_by_shovel: true } }
    if (last !== undefined || isDeviceQueue(record)) return found
    // A work queue in a retry loop also receives dead-lettered messages, but it has a dead letter exchange of its own.
    if (record.settings.deadLetterExchange === undefined)
      return isDeadLetterTarget(record) ? asExpected(found, 'dead_letter_queue') : found
    const isWaitQueue = record.settings.messageTtlMs !== undefined || hasExpiringHead(record)
    return isWaitQueue ? asExpected(found, 'wait_queue') : found
  },
  ({ record, numbers, trend }, { wallMs }) => {
    if (trend === undefined || trend.stuckMs < STUCK_MS) return undefined
    const facts = { messages_unacknowledged: numbers.messagesUnacknowledged, messages_ready: numbers.messagesReady }
    return finding(record, 'stuck', facts, Math.round(wallMs - trend.stuckMs))
  },
  ({ record, trend }) => {
    if (trend?.latest === undefined || !isLooping(trend) || !isLooping(trend.latest)) return undefined
    const { delivered, redelivered } = trend.latest
    const facts = { delivered_per_second: rate(delivered), redelivered_per_second: rate(redelivered) }
    return finding(record, 'redelivery_loop', facts)
  },
  ({ record, numbers, isOneServed }) => {
    if (!isOneServed || numbers.consumers < 2 || numbers.messagesReady === 0) return undefined
    return finding(record, 'single_active_consumer', {
      waiting: numbers.consumers - 1,
      messages_ready: numbers.messagesReady,
    })
  },
  ({ record, trend }, { wallMs }) => {
    if (
      !isGrowing(trend) ||
      Math.min(trend.published, trend.latest.published) < Math.max(1, trend.publishedHourly * BURST_FACTOR)
    )
      return undefined
    // The hourly rate is no baseline until the queue has been sampled for ten minutes.
    if (trend.watchedMs < 10 * STUCK_MS) return undefined
    const facts = { published_per_second: rate(trend.latest.published), usual_per_second: rate(trend.publishedHourly) }
    return finding(record, 'burst', facts, trend.burstMs === undefined ? null : Math.round(wallMs - trend.burstMs))
  },
  ({ record, numbers, trend, lacksConsumerCredit, isOneServed, isRateLimited }) => {
    if (isRateLimited === true) return undefined // More consumers would not help.
    if (!isGrowing(trend) || !lacksConsumerCredit || numbers.consumers === 0) return undefined
    const { published, acknowledged } = trend.latest
    // Consumers on standby take no messages.
    const consumers = isOneServed ? 1 : numbers.consumers
    // The consumers have no credit left, so the unacknowledged count equals their total prefetch.
    const { messagesUnacknowledged: unacknowledged } = numbers
    const isPrefetchOne = unacknowledged === consumers
    return finding(record, 'slow_consumers', {
      published_per_second: rate(published),
      acknowledged_per_second: rate(acknowledged),
      consumers,
      consumers_needed: acknowledged > 0 ? Math.ceil((consumers * published) / acknowledged) : null,
      // The time between two acknowledgements of one consumer, which may work on several messages at once.
      ms_per_message: acknowledged > 0 ? Math.round((1000 * consumers) / acknowledged) : null,
      messages_unacknowledged: unacknowledged,
      // The mean time from a delivery to its acknowledgement, by Little's law.
      ms_until_ack: acknowledged > 0 && unacknowledged > 0 ? Math.round((1000 * unacknowledged) / acknowledged) : null,
      prefetch_is_one: isPrefetchOne,
      one_at_a_time: isPrefetchOne,
    })
  },
]

type LatestRates = NonNullable<QueueTrend['latest']>

function isLooping({ delivered, redelivered }: LatestRates): boolean {
  return delivered >= SLOW_GROWTH && redelivered >= delivered / 2
}

/**
 * The one-minute mean rules out a blip, and the latest interval rules out a problem that is over. Findings report the
 * latest rates, so that they agree with the queue's current figures.
 */
function isGrowing(trend: QueueTrend | undefined): trend is QueueTrend & { readonly latest: LatestRates } {
  if (trend?.latest === undefined || trend.watchedMs < WATCHED_MS) return false
  return trend.growth > SLOW_GROWTH && trend.latest.growth > 0
}

/** Estimates when the queue will be empty, or reach its length limit, at the current rate. */
function steady({ record, numbers, trend }: LeaderQueueState): Finding {
  const messages = messagesIn(numbers)
  const latest = trend?.latest?.growth ?? 0
  // A short spike in a queue that is otherwise level is not growth.
  const growth = latest > 0 && (trend?.growth ?? 0) <= SLOW_GROWTH ? 0 : latest
  const { messagesMax } = record.settings
  const emptyInSeconds = growth < -SLOW_GROWTH && messages > 0 ? Math.ceil(messages / -growth) : null
  const isFilling = growth > SLOW_GROWTH && messagesMax !== undefined
  const fullInSeconds = isFilling ? Math.max(0, Math.ceil((messagesMax - messages) / growth)) : null
  const facts = { messages, growth_per_second: rate(growth) }
  return finding(record, 'steady', {
    ...facts,
    empty_in_seconds: emptyInSeconds,
    full_in_seconds: fullInSeconds,
    measured: trend?.latest !== undefined,
  })
}

function finding(
  { vhost, name }: QueueRecord,
  type: FindingType,
  facts: Finding['facts'],
  since: number | null = null,
): Finding {
  return findingOf(type, { kind: 'queue', vhost, name }, facts, since)
}

function rate(perSecond: number): number {
  return Math.round(perSecond * 100) / 100
}
