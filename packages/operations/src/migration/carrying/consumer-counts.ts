/** How many consumers of clients a queue has on each side of a migration. */

import { ok, type Result } from '@warren/kernel'
import { gatherRows, type Place } from '../../peers/gather.ts'
import { keyOf } from '../name-key.ts'
import type { OldBroker } from '../rabbitmq/old-broker.ts'
import { isOwnConsumer, isOwnRow } from './carried-queue.ts'

export interface ConsumerCounts {
  readonly here: number
  readonly there: number
}

export async function countConsumers(
  place: Place,
  old: OldBroker,
): Promise<Result<(vhost: string, queue: string) => ConsumerCounts, string>> {
  const there = await old.consumers()
  if (!there.ok) return there
  const here = await consumersHere(place)
  const counts = new Map<string, { here: number; there: number }>()
  const add = (vhost: string, queue: string, side: keyof ConsumerCounts): void => {
    const key = keyOf(vhost, queue)
    const known = counts.get(key) ?? { here: 0, there: 0 }
    known[side] += 1
    counts.set(key, known)
  }
  for (const { vhost, queue, arguments: given } of there.value)
    if (!isOwnConsumer(given['x-priority'])) add(vhost, queue, 'there')
  for (const { vhost, queue } of here) add(vhost, queue, 'here')
  return ok((vhost, queue) => counts.get(keyOf(vhost, queue)) ?? { here: 0, there: 0 })
}

/** The queue of each. */
export async function consumersHere(
  place: Place,
): Promise<readonly { readonly vhost: string; readonly queue: string }[]> {
  const columns = ['vhost', 'queue_name', 'arguments']
  const { rows } = await gatherRows(place, { kind: 'list', what: 'consumers', columns })
  return rows
    .filter((row) => !isOwnRow(row['arguments']))
    .map((row) => ({ vhost: String(row['vhost']), queue: String(row['queue_name']) }))
}
