/** Sends the messages of each queue to where its consumers are. */

import { fail, ok, type QueueName, type Result } from '@warren/kernel'
import { SHOVEL } from '@warren/shovel'
import { componentCommand } from '../../parameters/components.ts'
import type { Place } from '../../peers/gather.ts'
import type { MigrationRecord } from '../migration-record.ts'
import { keyOf } from '../name-key.ts'
import { parseApiAddress } from '../rabbitmq/api-address.ts'
import { OldBroker } from '../rabbitmq/old-broker.ts'
import { type CarriedQueue, carriedQueues, directionOf, shovelName, shovelOf } from './carried-queue.ts'
import { countConsumers } from './consumer-counts.ts'

const CHANGES_AT_ONCE = 64

/** `to` of a queue: where its messages go as long as nobody consumes it. Returns how many have another way now. */
export async function redirect(
  place: Place,
  record: MigrationRecord,
  queues: readonly CarriedQueue[],
): Promise<Result<number, string>> {
  const address = parseApiAddress(record.api)
  if (!address.ok) return address
  const consumers = await countConsumers(place, new OldBroker(address.value))
  if (!consumers.ok) return consumers
  const { app } = place
  const present = new Map(carriedQueues(app.metadata).map(({ vhost, name, to }) => [keyOf(vhost, name), to]))
  const turns = queues.flatMap(({ vhost, name, to: now }) => {
    const queue = app.metadata.queue(vhost, name as QueueName) // Looked up.
    if (queue === undefined) return []
    const to = directionOf(consumers.value(vhost, name), now, record.goal)
    return present.get(keyOf(vhost, name)) === to ? [] : [{ queue, to }]
  })
  for (let at = 0; at < turns.length; at += CHANGES_AT_ONCE) {
    const outcomes = await Promise.all(
      turns.slice(at, at + CHANGES_AT_ONCE).map(async ({ queue, to }) => {
        const where = { component: SHOVEL, vhost: queue.vhost, name: shovelName(queue.name) }
        const command = componentCommand(app.metadata, {
          ...where,
          value: shovelOf(queue, to, { ...record, queues: queues.length }),
        })
        if (!command.ok) return command.error
        const set = await app.propose(command.value)
        return set.ok ? undefined : `the shovel of queue "${queue.name}" cannot be set: ${set.error.kind}`
      }),
    )
    const problem = outcomes.find((outcome) => outcome !== undefined)
    if (problem !== undefined) return fail(problem)
  }
  return ok(turns.length)
}
