/** The step `handover` of a migration. It can be repeated. */

import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { fail, ok, type Result } from '@warren/kernel'
import { isDelayQueue } from '@warren/model'
import type { Place } from '@warren/operations'
import { downstreamQueues } from './carrying/downstream-bindings.ts'
import { setShovels } from './carrying/migration-shovels.ts'
import { linkBrokers, linkKey, linkTitle } from './links/link-broker.ts'
import { handOverLink } from './links/link-handover.ts'
import { downstreamLinks } from './links/link-status.ts'
import { startMigration } from './migrate.ts'
import { clientsOfSource, type MigratedQueue, migrationAt, migrationStatus, someOf } from './migration-status.ts'
import { STATISTICS_MS } from './rabbitmq/rabbitmq-api.ts'
import { isFederationQueue } from './state/migration-exchanges.ts'
import {
  BROKER_OF,
  type Direction,
  directionOf,
  type MigrationRecord,
  migrationOf,
  NO_MIGRATION,
  NO_QUORUM,
  otherSide,
  storeMigration,
} from './state/migration-record.ts'
import type { MigrationRequest } from './state/migration-request.ts'

type HandedOver = Direction & {
  /** The shovels and upstreams that this step has moved. */
  readonly handed_over: readonly string[]
  /** The next step for the federation links of downstream brokers; null if there are none. */
  readonly downstream: string | null
}

/** Each link's handover keeps a connection to the other broker open. */
const HANDOVERS_AT_ONCE = 16

/**
 * Moves the links that read from other brokers. Once only federation links are connected to the source broker, it also
 * keeps the messages for downstream brokers on the destination, because a downstream RabbitMQ deletes its queue with
 * all messages when its upstream is changed.
 */
export async function handOverLinks(
  place: Place,
  caller: Pick<MigrationRequest, 'user' | 'refusalOf' | 'refusalOfResult'>,
): Promise<Result<HandedOver, string>> {
  const { app } = place
  const goal = migrationOf(app.metadata)?.goal
  if (goal === undefined) return fail(NO_MIGRATION)
  // The links need the bindings and policies that were added since the last step.
  const started = await startMigration(place, { ...caller, api: undefined, amqp: [], goal })
  if (!started.ok) return started
  const { obstacles, cluster } = started.value.plan
  if (obstacles.length > 0) return fail(['no link was handed over:', ...obstacles].join('\n'))
  const migration = migrationAt(place)
  if (!migration.ok) return migration
  const { record, rabbitmq } = migration.value
  // A link's connections stay in RabbitMQ's list for some seconds after its handover.
  const clients = await clientsOfSource(place, rabbitmq, record)
  if (!clients.ok) return clients

  const brokers = linkBrokers(place, rabbitmq, goal)
  const handover = { ...brokers, place, sourceClusterName: goal === 'here' ? cluster : app.metadata.clusterName }
  const pending = record.links?.filter(({ runsOn }) => runsOn === brokers.source.side) ?? []
  const results: Result<void, string>[] = []
  for (let at = 0; at < pending.length; at += HANDOVERS_AT_ONCE) {
    const batch = pending.slice(at, at + HANDOVERS_AT_ONCE)
    results.push(...(await Promise.all(batch.map((link) => handOverLink(handover, link)))))
  }
  const moved = pending.filter((_link, at) => results[at]?.ok)
  const failures = results.flatMap((result) => (result.ok ? [] : result.error))

  const others = Object.keys(clients.value).filter((client) => !client.startsWith('Federation link '))
  const hasDownstream = downstreamQueues(app.metadata).length > 0
  const mayHold = hasDownstream && others.length === 0 && failures.length === 0
  const sources = mayHold ? await pendingSources(place, record) : ok([])
  if (!sources.ok) failures.push(sources.error)
  const holdsDownstream = mayHold && sources.ok && sources.value.length === 0
  const current = migrationOf(app.metadata)
  if (current?.goal !== goal) return fail('the migration has ended or changed its direction during the handover')
  const keys = new Set(moved.map(linkKey))
  const links = current.links?.map((link) => (keys.has(linkKey(link)) ? { ...link, runsOn: goal } : link)) ?? []
  const next = { ...current, links, holdsDownstream }
  if (!(await storeMigration(app, next)).ok) return fail(`${NO_QUORUM}; run handover again`)
  const turned = await setShovels(place, { record: next, rabbitmq }, downstreamQueues(app.metadata))
  if (!turned.ok) return turned
  // The status must count the last messages that were moved to RabbitMQ.
  if (holdsDownstream && current.holdsDownstream !== true) await sleep(STATISTICS_MS)
  const draining = hasDownstream ? await storeDrained(place, next) : ok([])
  if (failures.length > 0) return fail([...failures, 'fix that, and run handover again'].join('\n'))
  if (!draining.ok) return fail(`${draining.error}; run handover again`)

  const { source, target } = brokers
  const notYet = 'Do not change the upstreams of downstream brokers yet. Run handover again when'
  let downstream = `Messages for downstream brokers now wait on ${target.title}. Point each one's upstream at ${target.title} when ctl migrate status says so.`
  if (others.length > 0) downstream = `${notYet} these clients have left ${source.title}: ${someOf(others)}`
  else if (sources.ok && sources.value.length > 0)
    downstream = `${notYet} these have no messages left on ${source.title}: ${someOf(sources.value)}`
  else if (draining.value.length > 0)
    downstream = `${notYet} these have received their last messages from ${source.title}: ${someOf(draining.value)}`
  return ok({ ...directionOf(goal), handed_over: moved.map(linkTitle), downstream: hasDownstream ? downstream : null })
}

/**
 * The queues and exchanges from which the source broker will still publish by itself, perhaps to a downstream link's
 * queue: by dead-lettering, after a delay, or through a shovel that works off its backlog.
 */
async function pendingSources(place: Place, { goal }: MigrationRecord): Promise<Result<readonly string[], string>> {
  const status = await migrationStatus(place)
  if (!status.ok) return status
  // A queue without a count may have messages.
  if (status.value.warnings.length > 0) return fail(status.value.warnings.join('\n'))
  const source = BROKER_OF[otherSide(goal)]
  // The migration keeps refilling a queue whose only consumers are on the source, such as a federated queue.
  const isWorkedOff = (queue: MigratedQueue): boolean =>
    queue[`consumers_on_${source}`] > 0 && queue.moves_to !== source
  const queues = status.value.queues.filter(
    (queue) =>
      !isFederationQueue(queue.name) &&
      queue[`messages_on_${source}`] > 0 &&
      (queue.wait_queue || isDelayQueue(queue.name) || isWorkedOff(queue)),
  )
  const exchanges = source === 'rabbitmq' ? status.value.delayed_exchanges : []
  return ok([...queues, ...exchanges].map(({ vhost, name }) => `"${name}" in vhost "${vhost}"`))
}

/**
 * RELINK-5 A downstream link counts as verified only if it has emptied its queue on the source broker before it moved.
 * Records those links, and resolves to the titles of the links that still have messages there.
 */
async function storeDrained(place: Place, record: MigrationRecord): Promise<Result<readonly string[], string>> {
  const status = await migrationStatus(place)
  if (!status.ok) return status
  const links = downstreamLinks(record, status.value.queues)
  const drained = links.filter(({ isOnSource, hasBacklog, isDrained }) =>
    isOnSource ? record.holdsDownstream === true && !hasBacklog : isDrained,
  )
  if (!isDeepStrictEqual(migrationOf(place.app.metadata), record)) return fail('another step has changed the migration')
  const stored = await storeMigration(place.app, { ...record, drainedDownstream: drained.map(({ key }) => key) })
  if (!stored.ok) return fail(NO_QUORUM)
  return ok(links.filter(({ isOnSource, hasBacklog }) => isOnSource && hasBacklog).map(({ title }) => title))
}
