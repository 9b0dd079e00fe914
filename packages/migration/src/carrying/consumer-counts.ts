/** Counts a queue's consumers on each broker, excluding the migration's shovels. */
import { ok, type Result } from '@warren/kernel'
import { gatherRows, isOwnConsumer, type Place } from '@warren/operations'
import type { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { keyOf } from '../state/name-key.ts'
import { isOwnRow } from './carried-queue.ts'

export type ConsumerCounts = (vhost: string, queue: string) => { readonly here: number; readonly there: number }

/** The consumer counts of one broker, by `keyOf` vhost and queue. */
export type SideConsumers = ReadonlyMap<string, number>

export async function countConsumers(place: Place, rabbitmq: RabbitmqApi): Promise<Result<ConsumerCounts, string>> {
  const there = await consumersOnRabbitmq(rabbitmq)
  return there.ok ? ok(bothSides({ here: await consumersOnWarren(place), there: there.value })) : there
}

export function bothSides(sides: { readonly here: SideConsumers; readonly there: SideConsumers }): ConsumerCounts {
  return (vhost, queue) => {
    const key = keyOf(vhost, queue)
    return { here: sides.here.get(key) ?? 0, there: sides.there.get(key) ?? 0 }
  }
}

export async function consumersOnWarren(place: Place): Promise<SideConsumers> {
  const columns = ['vhost', 'queue_name', 'arguments']
  const { rows } = await gatherRows(place, { what: 'consumers', columns })
  const clients = rows.filter((row) => !isOwnRow(row['arguments']))
  return counted(clients.map((row) => keyOf(row['vhost'], row['queue_name'])))
}

export async function consumersOnRabbitmq(rabbitmq: RabbitmqApi): Promise<Result<SideConsumers, string>> {
  const all = await rabbitmq.consumers()
  if (!all.ok) return all
  const clients = all.value.filter((consumer) => !isOwnConsumer(consumer.arguments['x-priority']))
  return ok(counted(clients.map(({ vhost, queue }) => keyOf(vhost, queue))))
}

function counted(keys: readonly string[]): SideConsumers {
  const counts = new Map<string, number>()
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1)
  return counts
}
