/** Names each queue whose clients will notice the migration, with the consequence and the remedy. */
import { gatherRows, isOwnConsumer, type Place, queueNumbers } from '@warren/operations'
import { isOwnRow, isWaitQueue } from './carrying/carried-queue.ts'
import type { RabbitmqConsumer, RabbitmqQueue } from './rabbitmq/rabbitmq-api.ts'
import { keyOf, type NamedQueue } from './state/migration-exchanges.ts'

export type ClientWarning = NamedQueue & {
  readonly kind: string
  readonly means: string
}

/** How clients use one queue on one broker. */
interface QueueUse {
  readonly hasConsumers: boolean
  readonly hasExclusiveConsumer: boolean
  readonly isSingleActive: boolean
  readonly isPolled: boolean
  readonly hasDeadLetterExchange: boolean
  readonly isWaitQueue: boolean
}

/** By `keyOf` vhost and queue. */
type QueueUses = ReadonlyMap<string, QueueUse>

const REMEDY = 'Exclude the queue (--exclude) until its clients have moved.'
const TEXTS = {
  exclusive: `has an exclusive consumer. If that consumer reconnects while the shovel is moving messages, it gets 403 ACCESS_REFUSED and must retry. ${REMEDY}`,
  single: `has a single active consumer. Each broker activates one, so two are active while consumers are connected to both, and order is not guaranteed. ${REMEDY}`,
  polled: `is polled with basic.get. A polling client is not a consumer, so the messages are moved away from it and it receives none. ${REMEDY}`,
  waiting:
    'is a wait queue (message TTL and dead-letter exchange, no consumers). Its messages stay until they expire, which keeps their due time and x-death count; finish waits for them. --restart-ttl moves them instead.',
  restarted: 'is a wait queue, and --restart-ttl moves its messages: their TTL restarts, and their x-death count may.',
  expiring: `has a dead-letter exchange and no consumers. If it delays retries by per-message expiration, moving a message restarts its TTL and its x-death count, so that a retry limit may never be reached. ${REMEDY}`,
} as const

export function clientWarnings(
  queues: readonly NamedQueue[],
  sides: readonly QueueUses[],
  restartsTtl: boolean,
): readonly ClientWarning[] {
  return queues.flatMap(({ vhost, name }) => {
    const has = (trait: keyof QueueUse): boolean => sides.some((side) => side.get(keyOf(vhost, name))?.[trait] === true)
    const texts: string[] = []
    if (has('hasExclusiveConsumer')) texts.push(TEXTS.exclusive)
    if (has('isSingleActive')) texts.push(TEXTS.single)
    if (has('isPolled')) texts.push(TEXTS.polled)
    if (!has('hasConsumers') && has('isWaitQueue')) texts.push(restartsTtl ? TEXTS.restarted : TEXTS.waiting)
    else if (!has('hasConsumers') && has('hasDeadLetterExchange')) texts.push(TEXTS.expiring)
    return texts.map((means) => ({ kind: 'queue', vhost, name, means }))
  })
}

/** Shovels that inspect messages use basic.get themselves, so only an empty result then shows a polling client. */
export function usesOnRabbitmq(
  queues: readonly RabbitmqQueue[],
  consumers: readonly RabbitmqConsumer[],
  isInspected: boolean,
): QueueUses {
  const clients = consumers.filter((consumer) => !isOwnConsumer(consumer.arguments['x-priority']))
  const keys = (some: readonly RabbitmqConsumer[]): ReadonlySet<string> =>
    new Set(some.map(({ vhost, queue }) => keyOf(vhost, queue)))
  const consumed = keys(clients)
  const exclusive = keys(clients.filter(({ isExclusive }) => isExclusive))
  return new Map(
    queues.map(({ vhost, name, settings = {}, isPolled = false, wasPolledEmpty = false }) => {
      const key = keyOf(vhost, name)
      const hasDeadLetterExchange = settings['dead-letter-exchange'] !== undefined
      const use = {
        hasConsumers: consumed.has(key),
        hasExclusiveConsumer: exclusive.has(key),
        isSingleActive: settings['single-active-consumer'] === true,
        isPolled: isInspected ? wasPolledEmpty : isPolled,
        hasDeadLetterExchange,
        isWaitQueue: hasDeadLetterExchange && settings['message-ttl'] !== undefined,
      }
      return [key, use]
    }),
  )
}

export async function usesOnWarren(place: Place): Promise<QueueUses> {
  const columns = ['vhost', 'queue_name', 'arguments', 'exclusive']
  const { rows } = await gatherRows(place, { what: 'consumers', columns })
  const clients = rows.filter((row) => !isOwnRow(row['arguments']))
  const keys = (some: typeof rows): ReadonlySet<string> =>
    new Set(some.map((row) => keyOf(row['vhost'], row['queue_name'])))
  const consumed = keys(clients)
  const exclusive = keys(clients.filter((row) => row['exclusive'] === true))
  const records = [...place.app.metadata.queues()]
  const numbers = await queueNumbers(place, records, { contents: false, warnings: [] })
  return new Map(
    records.map((queue) => {
      const key = keyOf(queue.vhost, queue.name)
      const use = {
        hasConsumers: consumed.has(key),
        hasExclusiveConsumer: exclusive.has(key),
        isSingleActive: queue.settings.singleActiveConsumer,
        isPolled: (numbers.get(queue.uid)?.got ?? 0) > 0,
        hasDeadLetterExchange: queue.settings.deadLetterExchange !== undefined,
        isWaitQueue: isWaitQueue(queue),
      }
      return [key, use]
    }),
  )
}
