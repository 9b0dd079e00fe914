/** Sets the shovels of a migration so that the messages of each queue go to where its consumers are, and clears them. */
import { fail, ok, type QueueName, type Result } from '@warren/kernel'
import { SHOVEL } from '@warren/shovel'
import type { AppControl } from '../../node/node-control.ts'
import { componentCommand } from '../../parameters/components.ts'
import type { Place } from '../../peers/gather.ts'
import { type MigrationRecord, migrationOf } from '../migration-record.ts'
import { keyOf } from '../name-key.ts'
import type { OldBroker } from '../rabbitmq/old-broker.ts'
import { backlogShares, backlogsFor } from './backlog-shares.ts'
import { type CarriedQueue, carriedQueues, directionOf, shovelName, shovelOf } from './carried-queue.ts'
import { type ConsumerCounts, countConsumers } from './consumer-counts.ts'

const CHANGES_AT_ONCE = 64

/** For all of `queues`, also those that have one: the addresses may be others now. One that is as it should be runs on. */
export async function setShovels(
  place: Place,
  { record, old }: { readonly record: MigrationRecord; readonly old: OldBroker },
  queues: readonly Omit<CarriedQueue, 'to'>[],
): Promise<Result<void, string>> {
  const backlogs = await backlogsFor(place, old, record.goal)
  if (!backlogs.ok) return backlogs
  const consumers = await countConsumers(place, old)
  if (!consumers.ok) return consumers
  const idle = new Map<string, number>()
  const ways = queues.map(({ vhost, name }) => {
    const [key, counts] = [keyOf(vhost, name), consumers.value(vhost, name)]
    if (counts.here + counts.there === 0) idle.set(key, backlogs.value.get(key) ?? 0)
    return { vhost, name, to: directionOf(counts, record.goal) }
  })
  return setAll(place.app, ways, { amqp: record.amqp, shares: backlogShares(idle) })
}

/** Of those that there are now. Returns how many have another way. */
export async function turnShovels(app: AppControl, consumers: ConsumerCounts): Promise<Result<number, string>> {
  const record = migrationOf(app.metadata)
  if (record === undefined) return ok(0)
  const turns = carriedQueues(app.metadata).flatMap(({ vhost, name, to: now }) => {
    const to = directionOf(consumers(vhost, name), record.goal)
    return to === now || app.metadata.queue(vhost, name as QueueName) === undefined ? [] : [{ vhost, name, to }] // Looked up.
  })
  const set = await setAll(app, turns, { amqp: record.amqp, shares: new Map() })
  return set.ok ? ok(turns.length) : set
}

/** False when the cluster takes no changes. */
export async function clearShovels(app: AppControl): Promise<boolean> {
  for (const { vhost, name } of carriedQueues(app.metadata)) {
    const cleared = await app.propose({ kind: 'clearParameter', component: SHOVEL, vhost, name: shovelName(name) })
    if (!cleared.ok && cleared.error.kind === 'unavailable') return false
  }
  return true
}

async function setAll(
  app: AppControl,
  ways: readonly CarriedQueue[],
  { amqp, shares }: Pick<MigrationRecord, 'amqp'> & { readonly shares: ReadonlyMap<string, number> },
): Promise<Result<void, string>> {
  const set = async ({ vhost, name, to }: CarriedQueue): Promise<string | undefined> => {
    const queue = app.metadata.queue(vhost, name as QueueName) // Looked up.
    if (queue === undefined) return undefined
    const value = shovelOf(queue, to, { amqp, prefetch: shares.get(keyOf(vhost, name)) })
    const command = componentCommand(app.metadata, { component: SHOVEL, vhost, name: shovelName(name), value })
    if (!command.ok) return command.error
    const outcome = await app.propose(command.value)
    return outcome.ok ? undefined : `the shovel of queue "${name}" cannot be set: ${outcome.error.kind}`
  }
  for (let at = 0; at < ways.length; at += CHANGES_AT_ONCE) {
    const outcomes = await Promise.all(ways.slice(at, at + CHANGES_AT_ONCE).map(set))
    const problem = outcomes.find((outcome) => outcome !== undefined)
    if (problem !== undefined) return fail(problem)
  }
  return ok(undefined)
}
