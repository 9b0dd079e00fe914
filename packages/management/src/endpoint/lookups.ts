/** Looks up the objects that a path names. The API's read barrier has made the metadata current. */
import type { QueueName, UserName, VhostName } from '@warren/kernel'
import { CONSUMER_TIMEOUT, type ExchangeRecord, type QueueRecord, type UserRecord } from '@warren/model'
import {
  exchangeName,
  isJsonObject,
  isQueueDown,
  type JsonObject,
  observedMembers,
  type QueueNumbers,
  type QueueView,
  queueNumbers,
} from '@warren/operations'
import { maySee } from '../access/caller.ts'
import { existing } from '../http/http-error.ts'
import { type Call, parameter } from './call.ts'

/** The vhost in the path, or all vhosts that the caller may see. */
export function vhostsOf({ app, caller, vhost }: Call): readonly VhostName[] {
  if (vhost !== '') return [vhost]
  return [...app.metadata.vhosts()].map(({ name }) => name).filter((name) => maySee(app, caller, name))
}

export function queueOf(call: Call): QueueRecord {
  return existing(call.app.metadata.queue(call.vhost, parameter(call, 'name') as QueueName)) // Looked up only.
}

export function exchangeOf(call: Call, name = 'name'): ExchangeRecord {
  return existing(call.app.metadata.exchange(call.vhost, exchangeName(parameter(call, name))))
}

export function userOf(call: Call): UserRecord {
  return existing(call.app.metadata.user(parameter(call, 'user') as UserName)) // Looked up only.
}

/** Gathers the statistics of the queues that are not down from their leaders. */
export function statisticsOf(call: Call, queues: readonly QueueRecord[], contents = false): Promise<QueueNumbers> {
  const members = observedMembers(call)
  const up = queues.filter((queue) => !isQueueDown(queue, members))
  return queueNumbers(call, up, { contents, warnings: [] })
}

/** Includes the statistics from the queue leaders, unless `statistics` is false. */
export async function queueViews(
  call: Call,
  records: readonly QueueRecord[],
  { statistics = true, contents = false }: { readonly statistics?: boolean; readonly contents?: boolean } = {},
): Promise<(record: QueueRecord) => QueueView> {
  const members = observedMembers(call)
  const numbers = await statisticsOf(call, statistics ? records : [], contents)
  return (record) => ({
    record,
    members,
    isDown: isQueueDown(record, members),
    statistics: numbers.get(record.uid),
    definition: call.app.metadata.policyDefinitionOf(record),
  })
}

/** Adds the acknowledgement timeout in milliseconds to the JSON of a consumer; 0 if there is none. */
export function consumerTimeouts({
  node,
}: Pick<Call, 'node'>): <Shown extends JsonObject>(
  consumer: Shown,
  queue: QueueRecord | undefined,
) => Shown & { readonly consumer_timeout: number } {
  const ofNode = Number(node.environment()['consumer_timeout']) || 0
  return (consumer, queue) => {
    const given = consumer['arguments']
    const own = isJsonObject(given) ? given[CONSUMER_TIMEOUT.argument] : undefined
    const timeoutMs = own === undefined ? (queue?.settings.consumerTimeoutMs ?? ofNode) : Number(own)
    return { ...consumer, consumer_timeout: timeoutMs }
  }
}
