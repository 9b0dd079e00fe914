/** Decides the destination of one message, and records the move in its headers. */

import { type MoveTarget, mayAccess, type PeekedMessage, publishRefusal } from '@warren/broker'
import {
  contentRoutingKey,
  type FieldTable,
  type FieldValue,
  longstr,
  readAcceptedHeaders,
  readContentHeaders,
  tableLookup,
} from '@warren/codec'
import type { ExchangeName, QueueName, UserName, VhostName } from '@warren/kernel'
import {
  delayQueueName,
  deliverAtProblem,
  headersAfterDelay,
  isDelayQueue,
  type Metadata,
  type QueueRecord,
  routedHeaders,
} from '@warren/model'
import { stringsIn } from '../messages/message-properties.ts'
import type { MoveDestination, MoveObstacle } from '../node/jobs.ts'
import type { MoveOrder } from './move-order.ts'

/** This header lists the moves of a message, newest first. */
const MOVES = 'x-moved'
const MOVES_MAX = 10
const DEFAULT_EXCHANGE = '' as ExchangeName

export interface MovePlan {
  readonly target: MoveTarget | 'nowhere'
  /** The queues that the message is routed to. */
  readonly queues: readonly string[]
}

export function planMove(
  metadata: Metadata,
  from: QueueRecord,
  order: Pick<MoveOrder, 'to' | 'user' | 'isLimited'>,
  message: PeekedMessage,
  nowMs: number,
): MovePlan | MoveObstacle {
  if (order.to.kind === 'nowhere') return { target: 'nowhere', queues: [] }
  const { source, contentStart: start } = message
  const read = readContentHeaders(source, start, readAcceptedHeaders)
  const headers = read.ok ? read.value : []
  const route = routeOf(order.to, headers, contentRoutingKey(source, start))
  if (route === undefined) return 'no_origin'
  const { vhost } = from
  // Only looked up.
  if (order.to.kind !== 'exchange' && metadata.queue(vhost, route.routingKey as QueueName) === undefined) return 'gone'
  if (!mayWrite(metadata, vhost, order, route)) return 'refused'
  // A scheduled message that is moved to its own exchange loses its delay. Otherwise it would only be scheduled again.
  const isDue = order.to.kind === 'exchange' && from.name === delayQueueName(route.exchange)
  const newHeaders = withMove(isDue ? routedHeaders(headersAfterDelay(headers)) : headers, from.name, order.user, nowMs)
  const reached: QueueRecord[] = []
  metadata.router.routeInternally(vhost, route.exchange, route.routingKey, () => newHeaders, reached, route.extraKeys)
  if (reached.length === 0) return 'unroutable'
  if (reached.some(({ name }) => isDelayQueue(name)) && deliverAtProblem(newHeaders) !== undefined)
    return 'invalid_deliver_at'
  return { target: { ...route, headers: newHeaders }, queues: reached.map(({ name }) => name) }
}

function routeOf(
  to: Exclude<MoveDestination, { kind: 'nowhere' }>,
  headers: FieldTable,
  ownKey: string,
): Omit<MoveTarget, 'headers'> | undefined {
  switch (to.kind) {
    case 'queue':
      return { exchange: DEFAULT_EXCHANGE, routingKey: to.name, extraKeys: [] }
    case 'exchange': {
      const routingKey = to.routingKey ?? ownKey
      const address = { exchange: to.name, routingKey }
      const extraKeys = to.routingKey === undefined ? stringsIn(headers, 'CC') : []
      return { exchange: to.name as ExchangeName, routingKey, extraKeys, address }
    }
    case 'origin': {
      const deaths = tableLookup(headers, 'x-death')
      const newest = deaths?.type === 'array' ? deaths.value[0] : undefined
      const death = newest?.type === 'table' ? newest.value : []
      const [queue, exchange] = [textOf(death, 'queue'), textOf(death, 'exchange')]
      if (queue === undefined) return undefined
      const [key = queue] = stringsIn(death, 'routing-keys')
      const address = exchange === undefined ? {} : { address: { exchange, routingKey: key } }
      return { exchange: DEFAULT_EXCHANGE, routingKey: queue, extraKeys: [], ...address }
    }
  }
}

/** The permissions of a publish. A move to a queue also requires the write permission on that queue. */
function mayWrite(
  metadata: Metadata,
  vhost: VhostName,
  { to, user, isLimited }: Pick<MoveOrder, 'to' | 'user' | 'isLimited'>,
  { exchange, routingKey, extraKeys }: Omit<MoveTarget, 'headers'>,
): boolean {
  if (user === undefined || !isLimited) return true
  const principal = { name: user as UserName, tags: [] } // Only looked up.
  const isRefused = (key: string) => publishRefusal(metadata, principal, { vhost, name: exchange }, key) !== undefined
  if (isRefused(routingKey) || extraKeys.some(isRefused)) return false
  return to.kind === 'exchange' || mayAccess(metadata, principal, { vhost, kind: 'queue', name: routingKey }, 'write')
}

function withMove(headers: FieldTable, queue: string, user: string | undefined, nowMs: number): FieldTable {
  const known = tableLookup(headers, MOVES)
  const before = known?.type === 'array' ? known.value : []
  const move: FieldValue = {
    type: 'table',
    value: [
      { name: 'queue', value: longstr(queue) },
      { name: 'by', value: longstr(user ?? 'ctl') },
      { name: 'time', value: { type: 'timestamp', value: Math.floor(nowMs / 1000) } },
    ],
  }
  const moves: FieldValue = { type: 'array', value: [move, ...before].slice(0, MOVES_MAX) }
  return [{ name: MOVES, value: moves }, ...headers.filter(({ name }) => name !== MOVES)]
}

function textOf(table: FieldTable, name: string): string | undefined {
  const value = tableLookup(table, name)
  return value?.type === 'longstr' ? value.value : undefined
}
