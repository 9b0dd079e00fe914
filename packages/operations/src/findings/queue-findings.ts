/** Derives the findings of one queue from its replicas and its recent rates. The first finding is the main cause. */

import { BURST_FACTOR, type QueueTrend, type StreamDamageFacts } from '@warren/broker'
import {
  hasLabels,
  isBelowMinimum,
  isStream,
  type QueueRecord,
  replicasMin,
  roleOf,
  servedResource,
} from '@warren/model'
import type { LeaderQueueState } from '../node/node-reports.ts'
import { type Members, messagesIn, synchronisedMirrors } from '../queues/queue-view.ts'
import type { Finding, QueueFindingCode, Severity } from './finding.ts'

const STUCK_MS = 60_000
/** A mean rate is significant only after the queue has been sampled for this long. */
const WATCHED_MS = 30_000
const SLOW_GROWTH = 0.1
/** The log names every range. */
const DAMAGED_RANGES_MAX = 20
/** A stream without a size starts on all nodes. It need not follow a growing cluster, but should survive a failure. */
const STREAM_REPLICAS_MIN = 3

/** Reports from the metadata that a queue is unavailable, or lacks replicas or in-sync mirrors. */
export function replicaFindings(record: QueueRecord, members: Members): readonly Finding[] {
  const name = (node: QueueRecord['leader']): string => members.get(node)?.name ?? node
  const replicas = [record.leader, ...record.mirrors]
  const missing = replicas.filter((node) => members.get(node)?.running !== true).map(name)
  if (record.state === 'down') {
    const facts = { state: 'down', leader: name(record.leader), missing, durable: record.durable }
    return [finding(record, 'not_served', 'error', facts)]
  }
  if (isBelowMinimum(record)) {
    const facts = { state: 'minority', in_step: record.syncSet.length, needed: replicasMin(record), missing }
    return [finding(record, 'not_served', 'error', facts)]
  }
  const inSync = synchronisedMirrors(record).length
  const wanted = wantedMirrors(record, members)
  const facts = { mirrors_in_step: inSync, mirrors_wanted: wanted, missing }
  const lagging = inSync >= wanted ? [] : [finding(record, 'lacks_replicas', 'warning', facts)]
  return [...lagging, ...groupSizeFindings(record, members)]
}

/**
 * Reports a quorum queue or stream with fewer replicas than it was declared with, although nodes are available. Quorum
 * queues are checked only once a node has a zone or machine, so that an upgrade alone raises no warning.
 */
function groupSizeFindings(record: QueueRecord, members: Members): readonly Finding[] {
  const { mirroring } = record.settings
  if (mirroring?.mode !== 'group') return []
  const declared = mirroring.size === Number.MAX_SAFE_INTEGER ? STREAM_REPLICAS_MIN : mirroring.size
  const wanted = Math.min(Math.max(declared, mirroring.target), members.size)
  const replicas = 1 + wantedMirrors(record, members)
  if (replicas >= wanted || !(isStream(record) || hasLabels(members.values()))) return []
  return [finding(record, 'under_replicated', 'warning', { replicas, replicas_wanted: wanted })]
}

/** `offsets` has the first and last offset of each range. `reason` is set if the whole log cannot be opened. */
export function streamDamageFinding({ record, ranges, failure }: StreamDamageFacts, node: string): Finding {
  const lost = ranges.filter(({ firstOffset, endOffset }) => endOffset > firstOffset)
  const messages = lost.reduce((sum, { firstOffset, endOffset }) => sum + endOffset - firstOffset, 0)
  const offsets = lost.slice(0, DAMAGED_RANGES_MAX).map(({ firstOffset, endOffset }) => [firstOffset, endOffset - 1])
  return finding(record, 'damaged', 'error', { messages, nodes: [node], offsets, reason: failure ?? null })
}

function wantedMirrors({ mirrors, move, settings }: QueueRecord, members: Members): number {
  const { mirroring } = settings
  if (mirroring === undefined) return 0
  if (mirroring.mode === 'exactly') return Math.min(mirroring.count, members.size) - 1
  return mirrors.length - (move === undefined ? 0 : 1) // A replica that is moving counts once.
}

/** Ordered by how much each finding explains. `steady` is returned only if no other check matches. */
export function flowFindings(
  state: LeaderQueueState,
  wallMs: number,
  isDeadLetterTarget: QueueTest,
): readonly Finding[] {
  const found = CHECKS.flatMap((check) => check(state, wallMs, isDeadLetterTarget) ?? [])
  return found.length > 0 ? found : [steady(state)]
}

type QueueTest = (queue: QueueRecord) => boolean
type Check = (state: LeaderQueueState, wallMs: number, isDeadLetterTarget: QueueTest) => Finding | undefined

const CHECKS: readonly Check[] = [
  ({ record, lost }) => {
    if (lost.length === 0) return undefined
    const messages = lost.reduce((sum, { count }) => sum + count, 0)
    const nodes = [...new Set(lost.map(({ node }) => node))]
    return finding(record, 'damaged', 'error', { messages, nodes }, Math.min(...lost.map(({ foundMs }) => foundMs)))
  },
  ({ record, numbers: { messagesDeadLettered: messages = 0 } }) => {
    if (messages === 0) return undefined
    const { deadLetterExchange: exchange = null, deadLetterRoutingKey: key = null } = record.settings
    return finding(record, 'dead_letters_blocked', 'warning', { messages, exchange, routing_key: key })
  },
  ({ record, transactions }) => {
    if (transactions?.isBlocked !== true) return undefined
    const facts = { exchange: servedResource(record.name)?.name ?? null, messages: transactions.backlog }
    return finding(record, 'commits_blocked', 'warning', facts)
  },
  ({ record, transactions }) => {
    if (transactions?.isOverdue !== true) return undefined
    const facts = { exchange: servedResource(record.name)?.name ?? null, pending: transactions.pending }
    return finding(record, 'old_transaction', 'warning', facts, transactions.oldestSinceMs ?? null)
  },
  ({ record, numbers, trend }, wallMs, isDeadLetterTarget) => {
    if (numbers.consumers > 0 || numbers.messagesReady === 0 || roleOf(record.name).isInternal) return undefined
    const last = trend?.deserted
    const since = last === undefined ? null : Math.round(wallMs - last.forMs)
    const who = last === undefined ? null : { channel: last.channelName, user: last.user }
    const facts = { messages_ready: numbers.messagesReady, last_consumer: who }
    // A dead-letter queue is meant to hold messages. A work queue in a retry loop also receives dead-lettered messages,
    // but it has a dead letter exchange of its own, or has had a consumer.
    if (last === undefined && record.settings.deadLetterExchange === undefined && isDeadLetterTarget(record))
      return finding(record, 'no_consumers', 'info', { ...facts, dead_letter_queue: true })
    return finding(record, 'no_consumers', 'warning', facts, since)
  },
  ({ record, numbers, trend }, wallMs) => {
    if (trend === undefined || trend.stuckMs < STUCK_MS) return undefined
    const facts = { messages_unacknowledged: numbers.messagesUnacknowledged, messages_ready: numbers.messagesReady }
    return finding(record, 'stuck', 'error', facts, Math.round(wallMs - trend.stuckMs))
  },
  ({ record, trend }) => {
    if (trend?.latest === undefined || !isLooping(trend) || !isLooping(trend.latest)) return undefined
    const { delivered, redelivered } = trend.latest
    const facts = { delivered_per_second: rate(delivered), redelivered_per_second: rate(redelivered) }
    return finding(record, 'in_circles', 'warning', facts)
  },
  ({ record, numbers, isOneServed }) => {
    if (!isOneServed || numbers.consumers < 2 || numbers.messagesReady === 0) return undefined
    return finding(record, 'one_works', 'info', {
      waiting: numbers.consumers - 1,
      messages_ready: numbers.messagesReady,
    })
  },
  ({ record, trend }, wallMs) => {
    if (
      !isGrowing(trend) ||
      Math.min(trend.published, trend.latest.published) < Math.max(1, trend.publishedHourly * BURST_FACTOR)
    )
      return undefined
    // The hourly rate is no baseline until the queue has been sampled for ten minutes.
    if (trend.watchedMs < 10 * STUCK_MS) return undefined
    const facts = { published_per_second: rate(trend.latest.published), usual_per_second: rate(trend.publishedHourly) }
    return finding(
      record,
      'burst',
      'info',
      facts,
      trend.burstMs === undefined ? null : Math.round(wallMs - trend.burstMs),
    )
  },
  ({ record, numbers, trend, lacksConsumerCredit, isOneServed }) => {
    if (!isGrowing(trend) || !lacksConsumerCredit || numbers.consumers === 0) return undefined
    const { published, acknowledged } = trend.latest
    // Consumers on standby take no messages.
    const consumers = isOneServed ? 1 : numbers.consumers
    return finding(record, 'too_slow', 'warning', {
      published_per_second: rate(published),
      acknowledged_per_second: rate(acknowledged),
      consumers,
      consumers_needed: acknowledged > 0 ? Math.ceil((consumers * published) / acknowledged) : null,
      ms_per_message: acknowledged > 0 ? Math.round((1000 * consumers) / acknowledged) : null,
      // The consumers have no credit left, so the unacknowledged count equals their total prefetch.
      one_at_a_time: numbers.messagesUnacknowledged === consumers,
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
  return finding(record, 'steady', 'info', {
    ...facts,
    empty_in_seconds: emptyInSeconds,
    full_in_seconds: fullInSeconds,
    measured: trend?.latest !== undefined,
  })
}

function finding(
  { vhost, name }: QueueRecord,
  code: QueueFindingCode,
  severity: Severity,
  facts: Finding['facts'],
  since: number | null = null,
): Finding {
  return { code, severity, object: { kind: 'queue', vhost, name }, since, facts }
}

function rate(perSecond: number): number {
  return Math.round(perSecond * 100) / 100
}
