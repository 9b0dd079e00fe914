/** Shows how a message would be routed, and what each queue would do with it. Nothing is published. */

import { type FieldTable, tableToPlain } from '@warren/codec'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { type BindingRecord, isBelowMinimum, type Json, type QueueRecord } from '@warren/model'
import { stringsIn } from '../messages/message-view.ts'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { isQueueDown, queueNumbers } from '../queues/queue-view.ts'
import { membersOf } from '../registry/run-action.ts'

interface SampleMessage {
  readonly exchange: ExchangeName
  readonly routingKey: string
  readonly headers: FieldTable
  /** The result of `routingProperties`. */
  readonly properties: FieldTable
  readonly bodyBytes: number
  /** The `expiration` property. */
  readonly ttlMs: number | undefined
}

/**
 * `drops_first`: the queue accepts the message and drops its oldest one. `expires`: the message expires unless a
 * consumer is waiting. `unsafe`: too few replicas are in sync, so the message would not be confirmed.
 */
type RouteOutcomeCode =
  | ('taken' | 'drops_first' | 'expires' | 'refused' | 'refused_dead_lettered')
  | ('unsafe' | 'down' | 'unknown')

export type FollowedRoute = {
  readonly steps: readonly {
    readonly exchange: string
    readonly binding: Json
    readonly matched: boolean
    readonly why: string
  }[]
  readonly queues: readonly { readonly name: string; readonly outcome: RouteOutcomeCode }[]
  /** True if steps or queues were omitted. */
  readonly truncated: boolean
  /** The former name of `truncated`. */
  readonly cut: boolean
}

/** Per response. */
const QUEUES_MAX = 500

/** Undefined if the exchange does not exist. */
export async function followRoute(
  place: Place,
  vhost: VhostName,
  message: SampleMessage,
): Promise<FollowedRoute | undefined> {
  const { app } = place
  const { exchange, routingKey, headers, properties } = message
  const extraKeys = ['CC', 'BCC'].flatMap((name) => stringsIn(headers, name))
  const route = app.metadata.router.explain(vhost, exchange, { routingKey, extraKeys, headers, properties })
  if (route === undefined) return undefined
  const queues = route.queues.slice(0, QUEUES_MAX)
  const members = membersOf({ app })
  const up = queues.filter((queue) => !isQueueDown(queue, members))
  const numbers = await queueNumbers(place, up, { contents: false, warnings: [] })
  const truncated = route.isCut || route.queues.length > queues.length
  return {
    steps: route.steps.map(({ exchange: from, binding, isTaken, why }) => ({
      exchange: from,
      binding: binding === undefined ? null : bindingFacts(binding),
      matched: isTaken,
      why,
    })),
    queues: queues.map((queue) => ({
      name: queue.name,
      outcome: up.includes(queue) ? outcomeAt(queue, numbers.get(queue.uid), message) : 'down',
    })),
    truncated,
    cut: truncated,
  }
}

function outcomeAt(
  queue: QueueRecord,
  numbers: StatisticsJson | undefined,
  { bodyBytes, ttlMs }: SampleMessage,
): RouteOutcomeCode {
  if (numbers === undefined) return 'unknown'
  const { messagesMax, messageBytesMax, messageTtlMs, overflow, deadLetterExchange } = queue.settings
  if (isBelowMinimum(queue)) return 'unsafe'
  const isFull =
    numbers.messagesReady >= (messagesMax ?? Number.POSITIVE_INFINITY) ||
    numbers.messageBytesReady + bodyBytes > (messageBytesMax ?? Number.POSITIVE_INFINITY)
  if (isFull && overflow === 'drop-head') return 'drops_first'
  if (isFull)
    return overflow === 'reject-publish-dlx' && deadLetterExchange !== undefined ? 'refused_dead_lettered' : 'refused'
  return messageTtlMs === 0 || ttlMs === 0 ? 'expires' : 'taken'
}

function bindingFacts({ destination, routingKey, arguments: table }: BindingRecord): Json {
  return {
    destination: destination.name,
    destination_type: destination.kind,
    routing_key: routingKey,
    arguments: tableToPlain(table) as Json, // Has no bigints.
  }
}
