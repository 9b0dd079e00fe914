/** Shows how a message would be routed, and what each queue would do with it. Nothing is published. */

import { type FieldTable, plainToTable, tableToPlain } from '@warren/codec'
import { ok } from '@warren/kernel'
import { admittanceOf, type BindingRecord, isBelowMinimum, type Json, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { observedMembers } from '../cluster/availability.ts'
import { headerFilter } from '../messages/message-options.ts'
import { stringsIn } from '../messages/message-view.ts'
import type { Place } from '../node/node-control.ts'
import type { StatisticsJson } from '../node/node-reports.ts'
import { isQueueDown, queueNumbers } from '../queues/queue-view.ts'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { EXCHANGE, exchangeName, VHOST } from '../registry/fields.ts'

const TABLE = z.custom<FieldTable>().default([])
const SAMPLE_MESSAGE = z.object({
  vhost: VHOST,
  exchange: EXCHANGE,
  routingKey: z.string(),
  headers: TABLE,
  /** The result of `routingProperties`. */
  properties: TABLE,
  bodyBytes: z.number().default(0),
  /** The `expiration` property. */
  expiration: z.string().optional(),
})
type SampleMessage = z.output<typeof SAMPLE_MESSAGE>

/**
 * `drops_first`: the queue accepts the message and drops its oldest one. `dropped`: the message alone exceeds the
 * length limit. `expires`: the message expires unless a consumer is waiting.
 * `unsafe`: too few replicas are in sync, so the message would not be confirmed.
 */
type RouteOutcomeCode =
  | ('taken' | 'drops_first' | 'dropped' | 'expires' | 'refused' | 'refused_dead_lettered')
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

export const followRoute = defineAction({
  name: 'followRoute',
  summary: 'Show how a message would be routed, without publishing it',
  input: SAMPLE_MESSAGE,
  destroys: false,
  permission: { tag: 'management' },
  run: followed,
  commands: [
    {
      name: 'route',
      section: 'Queues',
      summary: 'Shows how a message would be routed, without publishing it',
      arguments: [
        {
          name: 'exchange',
          text: 'Name of the exchange; amq.default is the default exchange',
          parse: (text) => ok(exchangeName(text)),
        },
        { name: 'routing key', text: 'Routing key of the message', field: 'routingKey' },
      ],
      options: [
        {
          flags: '--header <name=value>',
          text: 'a header of the message',
          field: 'headers',
          parse: (text) => ok(text.includes('=') ? plainToTable(headerFilter(text)) : []),
        },
        {
          flags: '--payload-bytes <bytes>',
          text: 'payload size, for queues with a length limit in bytes',
          field: 'bodyBytes',
          isNumber: true,
        },
      ],
      banner: "Tracing routing key '<routing key>' from exchange '<exchange>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
      catchesUp: true,
    },
  ],
})

async function followed(place: Place, message: SampleMessage): Promise<Outcome<FollowedRoute>> {
  const { app } = place
  const { vhost, exchange, routingKey, headers, properties } = message
  const extraKeys = ['CC', 'BCC'].flatMap((name) => stringsIn(headers, name))
  const route = app.metadata.router.explain(vhost, exchange, { routingKey, extraKeys, headers, properties })
  if (route === undefined) return refusal('missing', 'Exchange not found')
  const queues = route.queues.slice(0, QUEUES_MAX)
  const members = observedMembers({ app })
  const up = queues.filter((queue) => !isQueueDown(queue, members))
  const numbers = await queueNumbers(place, up, { contents: false, warnings: [] })
  const truncated = route.isCut || route.queues.length > queues.length
  return ok({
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
  })
}

function outcomeAt(
  queue: QueueRecord,
  numbers: StatisticsJson | undefined,
  { bodyBytes, expiration }: SampleMessage,
): RouteOutcomeCode {
  if (numbers === undefined) return 'unknown'
  if (isBelowMinimum(queue)) return 'unsafe'

  const admittance = admittanceOf(queue.settings, numbers.messagesReady, numbers.messageBytesReady, { bodyBytes })
  if (admittance === 'dropsHead')
    return admittanceOf(queue.settings, 0, 0, { bodyBytes }) === 'dropsHead' ? 'dropped' : 'drops_first'
  if (admittance === 'refusedAndDeadLettered') return 'refused_dead_lettered'
  if (admittance === 'refused') return 'refused'
  return queue.settings.messageTtlMs === 0 || Number(expiration) === 0 ? 'expires' : 'taken'
}

function bindingFacts({ destination, routingKey, arguments: table }: BindingRecord): Json {
  return {
    destination: destination.name,
    destination_type: destination.kind,
    routing_key: routingKey,
    arguments: tableToPlain(table) as Json, // Has no bigints.
  }
}
