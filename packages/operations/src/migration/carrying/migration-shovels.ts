/** Sets the shovels of a migration so that the messages of each queue go to where its consumers are, and clears them. */
import { fail, ok, type QueueName, type Result } from '@warren/kernel'
import { SHOVEL } from '@warren/shovel'
import type { AppControl } from '../../node/node-control.ts'
import { componentCommand } from '../../parameters/components.ts'
import { type MigrationRecord, migrationOf } from '../migration-record.ts'
import { type CarriedQueue, carriedQueues, directionOf, shovelName, shovelOf } from './carried-queue.ts'
import type { ConsumerCounts } from './consumer-counts.ts'

const CHANGES_AT_ONCE = 64

/** For all of `queues`, also those that have one: the addresses may be others now. One that is as it should be runs on. */
export function setShovels(
  app: AppControl,
  { record, consumers }: { readonly record: MigrationRecord; readonly consumers: ConsumerCounts },
  queues: readonly Omit<CarriedQueue, 'to'>[],
): Promise<Result<void, string>> {
  const ways = queues.map(({ vhost, name }) => ({ vhost, name, to: directionOf(consumers(vhost, name), record.goal) }))
  return setAll(app, ways, { ...record, queues: queues.length })
}

/** Of those that there are now. Returns how many have another way. */
export async function turnShovels(app: AppControl, consumers: ConsumerCounts): Promise<Result<number, string>> {
  const record = migrationOf(app.metadata)
  if (record === undefined) return ok(0)
  const carried = carriedQueues(app.metadata)
  const turns = carried.flatMap(({ vhost, name, to: now }) => {
    const to = directionOf(consumers(vhost, name), record.goal)
    return to === now || app.metadata.queue(vhost, name as QueueName) === undefined ? [] : [{ vhost, name, to }] // Looked up.
  })
  const set = await setAll(app, turns, { ...record, queues: carried.length })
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
  all: Parameters<typeof shovelOf>[2],
): Promise<Result<void, string>> {
  const set = async ({ vhost, name, to }: CarriedQueue): Promise<string | undefined> => {
    const queue = app.metadata.queue(vhost, name as QueueName) // Looked up.
    if (queue === undefined) return undefined
    const parameter = { component: SHOVEL, vhost, name: shovelName(name), value: shovelOf(queue, to, all) }
    const command = componentCommand(app.metadata, parameter)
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
