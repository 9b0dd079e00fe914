/** Queues that exchanges have for themselves, replicated as any quorum queue is. They come and go with their exchange. */
import { type FieldTable, fieldInteger, longstr, tableLookup } from '@warren/codec'
import type { ExchangeName, NodeId, QueueName } from '@warren/kernel'
import type { DeclareQueue } from '../../schema/command.ts'
import type { ExchangeRecord, ExchangeType } from '../../schema/record.ts'
import type { MetadataState } from '../../state/state.ts'

/** What an exchange of type `x-recent-history` has kept for bindings to come. */
const HISTORY = 'amq.recent-history.'
/** What an exchange of type `x-delayed-message` has yet to send. */
const DELAYED = 'amq.delayed.'
/** What a queue has dropped (retention-queue.ts). */
export const RETENTION = 'amq.dropped.'
const PREFIXES: { readonly [type in ExchangeType]?: string } = {
  'x-recent-history': HISTORY,
  'x-delayed-message': DELAYED,
}
/** RabbitMQ's. */
const HISTORY_LENGTH = 20

export function historyQueueName(exchange: ExchangeName): QueueName {
  return `${HISTORY}${exchange}` as QueueName // No client declares it.
}

export function delayQueueName(exchange: ExchangeName): QueueName {
  return `${DELAYED}${exchange}` as QueueName // As above.
}

export function isHistoryQueue(name: string): boolean {
  return name.startsWith(HISTORY)
}

export function isDelayQueue(name: string): boolean {
  return name.startsWith(DELAYED)
}

/** Of an exchange, or one that keeps what another queue has dropped: it is made when it is needed. */
export function isOwnQueue(name: string): boolean {
  return isHistoryQueue(name) || isDelayQueue(name) || name.startsWith(RETENTION)
}

/** The exchange or queue that an internal queue serves, and whose permissions it takes. Undefined for other queues. */
export function servedResource(
  name: string,
): { readonly kind: 'queue' | 'exchange'; readonly name: string } | undefined {
  if (name.startsWith(RETENTION)) return { kind: 'queue', name: name.slice(RETENTION.length) }
  if (isDelayQueue(name)) return { kind: 'exchange', name: name.slice(DELAYED.length) }
  return isHistoryQueue(name) ? { kind: 'exchange', name: name.slice(HISTORY.length) } : undefined
}

/** Undefined for an exchange of a type that has none. */
export function ownQueueName({ type, name }: Pick<ExchangeRecord, 'type' | 'name'>): QueueName | undefined {
  const prefix = PREFIXES[type]
  return prefix === undefined ? undefined : (`${prefix}${name}` as QueueName) // As above.
}

/** Undefined where there is none to declare, or no node runs that could lead it. */
export function declareOwnQueue(state: MetadataState, exchange: ExchangeRecord): DeclareQueue | undefined {
  const name = ownQueueName(exchange)
  const leader = name === undefined ? undefined : leastLoaded(state)
  if (name === undefined || leader === undefined) return undefined
  return {
    kind: 'declareQueue',
    vhost: exchange.vhost,
    name,
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: true,
    leader,
    mirrors: [],
    arguments: [{ name: 'x-queue-type', value: longstr('quorum') }, ...argumentsOf(exchange)],
  }
}

function argumentsOf({ type, name, arguments: declared }: ExchangeRecord): FieldTable {
  return type === 'x-recent-history'
    ? [{ name: 'x-max-length', value: { type: 'long', value: historyLength(declared) } }]
    : [{ name: 'x-dead-letter-exchange', value: longstr(name) }] // A message whose time has come goes there again.
}

function historyLength(declared: FieldTable): number {
  const value = tableLookup(declared, 'x-recent-history-length')
  return value === undefined ? HISTORY_LENGTH : Number(fieldInteger(value) ?? HISTORY_LENGTH)
}

/** One that takes no replicas, because it is drained, only where there is no other. */
function leastLoaded(state: MetadataState): NodeId | undefined {
  let found: NodeId | undefined
  for (const id of state.members.keys()) {
    if (!state.takesReplicas(id)) continue
    if (found === undefined || state.replicaCount(id) < state.replicaCount(found)) found = id
  }
  return found ?? [...state.members.keys()].find((id) => state.isRunning(id))
}
