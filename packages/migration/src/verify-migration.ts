/**
 * Verifies that a migration has lost no message while clients keep running. Queue lengths change all the time, so they
 * are not compared between the brokers. These invariants hold at any moment instead:
 *
 * VERIFY-1 A broker's own publish count, read later and once it has caught up, covers all that it confirmed to the
 * shovels.
 * VERIFY-2 A queue from which nothing has been consumed contains every message that the shovels sampled.
 * VERIFY-3 A message that was in a source queue is still there, was moved, or left it in a way that the queue explains:
 * through a client or a TTL. Each shovel checks this against exact queue lengths whenever it is idle.
 */

import { ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import { type Place, queueNumbers } from '@warren/operations'
import { unverifiedLinks } from './links/link-status.ts'
import {
  type MigratedQueue,
  type MigrationStatus,
  migrationAt,
  migrationStatus,
  type WithFormerNames,
  withFormerNames,
} from './migration-status.ts'
import type { RabbitmqApi } from './rabbitmq/rabbitmq-api.ts'
import { isFallback, isFederationQueue, keyOf } from './state/migration-exchanges.ts'
import { directionOf, type MigrationRecord, otherSide, type Side, TITLE_OF } from './state/migration-record.ts'
import { type Arrivals, arrivalsOf, type CarriedSum, carriedSums } from './verifying/carried-sums.ts'
import { type SoughtSamples, soughtSamples } from './verifying/find-bodies.ts'

/** `under_way`, `twice`, `sought` and the fields that end in _here and _there are the former names of others. */
type VerifiedQueue = WithFormerNames<QueueCounts>

type QueueCounts = Pick<MigratedQueue, 'vhost' | 'name' | 'messages_on_warren' | 'messages_on_rabbitmq'> & {
  /** Messages that the receiving broker has confirmed to the shovels. */
  readonly moved_to_warren: number
  readonly moved_to_rabbitmq: number
  /** Messages that are in flight now. */
  readonly in_flight: number
  /** An upper bound on the number of duplicates. */
  readonly duplicates: number
  /** Messages that left the source queue through its clients, and by a TTL. Both are lower bounds. */
  readonly consumed_on_source: number
  readonly expired_on_source: number
  readonly missing: number
  /** Sampled messages that were searched for in Warren. Those not found may have been consumed. */
  readonly sampled: number
  readonly found: number
}

const NUMBERS = [
  'messages_on_warren',
  'messages_on_rabbitmq',
  'moved_to_warren',
  'moved_to_rabbitmq',
  'in_flight',
  'duplicates',
  'consumed_on_source',
  'expired_on_source',
  'missing',
  'sampled',
  'found',
] as const

type Totals = { readonly [name in (typeof NUMBERS)[number]]: number }

export type MigrationProof = Pick<MigrationStatus, 'from' | 'target' | 'goal' | 'left'> & {
  /** Messages moved before this time are not counted. */
  readonly since: number
  readonly queues: readonly VerifiedQueue[]
  readonly totals: WithFormerNames<Totals>
  /** Messages that are still on the source broker, delayed ones included. They are not missing. */
  readonly not_moved: number
  readonly missing: readonly string[]
  /** The checks that could not be made, with the reasons. */
  readonly unknown: readonly string[]
  /** The entries of `unknown` that are about the delayed-message plugin. */
  readonly uncounted_delayed: readonly string[]
}

const DELAYED_MESSAGES = 'messages in delayed-message exchanges'
const NO_SAMPLES: SoughtSamples = { sought: 0, found: 0, missing: 0 }

export async function verifyMigration(place: Place): Promise<Result<MigrationProof, string>> {
  const migration = migrationAt(place)
  if (!migration.ok) return migration
  const { rabbitmq, record } = migration.value
  const carried = await carriedSums(place, record)
  const arrivals = await arrivalsOf(place, rabbitmq, carried)
  // A federation link deletes its queue when it moves, and the messages of a fallback queue arrive in that one.
  const samples = await soughtSamples(
    place,
    carried.sums.filter(({ queue }) => !isFallback(queue) && !isFederationQueue(queue)),
  )
  const status = await migrationStatus(place)
  if (!status.ok) return status
  const { from, goal, left, queues: rows } = status.value
  const sums = new Map(carried.sums.map((sum) => [keyOf(sum.vhost, sum.queue, sum.to), sum]))
  const fetched = await fetchedByClients(place, migration.value, carried.sums)
  if (!fetched.ok) return fetched
  const missing: string[] = []
  const queues = rows.map((row) => verifiedQueue(row, { sums, samples, arrivals, fetched: fetched.value }, missing))
  const total = (name: (typeof NUMBERS)[number]): number => queues.reduce((sum, queue) => sum + queue[name], 0)
  const uncounted = goal === 'here' ? await uncountedDelays(rabbitmq) : []
  return ok({
    from,
    ...directionOf(goal),
    left,
    since: carried.sinceMs,
    queues,
    missing,
    not_moved: status.value.delayed_exchanges.reduce(
      (sum, { messages }) => sum + messages,
      total(goal === 'here' ? 'messages_on_rabbitmq' : 'messages_on_warren'),
    ),
    // `NUMBERS` lists every key.
    totals: withFormerNames(Object.fromEntries(NUMBERS.map((name) => [name, total(name)])) as Totals),
    unknown: [
      ...carried.missing.map((node) => `messages moved by node ${node}: the node does not respond`),
      ...Object.entries(arrivals.problems).map(
        ([side, problem]) => `messages moved to ${TITLE_OF[side as Side]}: ${problem}`,
      ),
      // Only a running shovel notices that its last messages were dropped.
      ...rows
        .filter(
          (row) =>
            row.problem !== null && row[row.to === 'there' ? 'messages_on_warren' : 'messages_on_rabbitmq'] === 0,
        )
        .map(
          ({ vhost, name, problem }) =>
            `messages of queue "${name}" in vhost "${vhost}": its shovel has failed: ${problem}`,
        ),
      ...unverifiedLinks(record, rows),
      ...uncounted,
    ],
    uncounted_delayed: uncounted,
  })
}

interface Evidence {
  /** By `keyOf` vhost, queue and side. */
  readonly sums: ReadonlyMap<string, CarriedSum>
  readonly samples: ReadonlyMap<string, SoughtSamples>
  readonly arrivals: Arrivals
  readonly fetched: ReadonlyMap<CarriedSum, number>
}

/** Adds a sentence to `missing` for each invariant that the queue violates. */
function verifiedQueue(
  row: MigratedQueue,
  { sums, samples, arrivals, fetched }: Evidence,
  missing: string[],
): VerifiedQueue {
  const { vhost, name, messages_on_warren, messages_on_rabbitmq } = row
  const [here, there] = (['here', 'there'] as const).map((to) => sums.get(keyOf(vhost, name, to)))
  const content = samples.get(keyOf(vhost, name)) ?? NO_SAMPLES
  const lacks = [here, there].flatMap((sum) => lackOf(sum, arrivals))
  for (const { to, count, confirmed } of lacks)
    missing.push(
      `queue "${name}" in vhost "${vhost}": ${count} of ${confirmed} messages that ${TITLE_OF[to]} confirmed are not in its publish count`,
    )
  if (content.missing > 0)
    missing.push(
      `queue "${name}" in vhost "${vhost}": ${content.missing} messages that Warren confirmed are not in the queue, although no client consumed from it`,
    )
  const both = [here, there].flatMap((sum) => sum ?? [])
  const polled = (sum: CarriedSum): number => Math.min(sum.vanished, fetched.get(sum) ?? 0)
  const lost = (sum: CarriedSum): number => sum.vanished - polled(sum)
  const added = (count: (sum: CarriedSum) => number): number => both.reduce((all, sum) => all + count(sum), 0)
  for (const sum of both.filter((one) => lost(one) > 0))
    missing.push(
      `queue "${name}" in vhost "${vhost}": ${lost(sum)} messages left the queue on ${TITLE_OF[otherSide(sum.to)]} without being moved or consumed (dropped at the delivery limit, purged, or lost in a restart)`,
    )
  return withFormerNames({
    vhost,
    name,
    messages_on_warren,
    messages_on_rabbitmq,
    moved_to_warren: here?.confirmed ?? 0,
    moved_to_rabbitmq: there?.confirmed ?? 0,
    in_flight: (here?.open ?? 0) + (there?.open ?? 0),
    duplicates: (here?.doubtful ?? 0) + (there?.doubtful ?? 0),
    consumed_on_source: added((sum) => sum.consumed + polled(sum)),
    expired_on_source: added((sum) => sum.expired),
    missing:
      added(lost) +
      Math.max(
        content.missing,
        lacks.reduce((sum, { count }) => sum + count, 0),
      ),
    sampled: content.sought,
    found: content.found,
  })
}

/** For each sum with vanished messages, how many clients have fetched with basic.get, which a shovel cannot see. */
async function fetchedByClients(
  place: Place,
  { rabbitmq, record }: { readonly rabbitmq: RabbitmqApi; readonly record: MigrationRecord },
  all: readonly CarriedSum[],
): Promise<Result<ReadonlyMap<CarriedSum, number>, string>> {
  const sums = all.filter(({ vanished }) => vanished > 0)
  const theirs = sums.some(({ to }) => to === 'here') ? await rabbitmq.queues() : ok([])
  if (!theirs.ok) return theirs
  // A shovel that may inspect messages uses basic.get itself, but a polling client also finds the queue empty.
  const mayInspect = record.amqp10 !== undefined && record.amqp10.choice !== 'never'
  const polled = theirs.value.filter(({ wasPolledEmpty }) => !mayInspect || wasPolledEmpty === true)
  const fetched = new Map(polled.map((queue) => [keyOf(queue.vhost, queue.name), queue.fetched ?? 0]))
  // The casts are only for a lookup.
  const recordOf = ({ vhost, queue }: CarriedSum) => place.app.metadata.queue(vhost as VhostName, queue as QueueName)
  const numbers = await queueNumbers(
    place,
    sums.flatMap((sum) => recordOf(sum) ?? []),
    { contents: false, warnings: [] },
  )
  const countOf = (sum: CarriedSum): number => {
    const own = recordOf(sum)
    if (sum.to === 'there') return (own && numbers.get(own.uid)?.got) ?? 0
    const byShovel = record.amqp10?.inspects === true ? sum.confirmed + sum.doubtful : 0
    return Math.max(0, (fetched.get(keyOf(sum.vhost, sum.queue)) ?? 0) - byShovel)
  }
  return ok(new Map(sums.map((sum) => [sum, countOf(sum)])))
}

/** The delayed-message plugin stores messages per node, and the HTTP API counts only those of the node that answers. */
async function uncountedDelays(rabbitmq: RabbitmqApi): Promise<readonly string[]> {
  const exchanges = await rabbitmq.delayedExchanges()
  if (exchanges.ok && exchanges.value.length === 0) return []
  const nodes = exchanges.ok ? await rabbitmq.nodeCount() : exchanges
  if (!nodes.ok) return [`${DELAYED_MESSAGES}: ${nodes.error}`]
  if (nodes.value <= 1) return []
  return [
    `${DELAYED_MESSAGES} on the other nodes of RabbitMQ: check messages_delayed in /api/exchanges on each of its ${nodes.value} nodes`,
  ]
}

function lackOf(
  sum: CarriedSum | undefined,
  arrivals: Arrivals,
): readonly { readonly to: Side; readonly count: number; readonly confirmed: number }[] {
  const arrived = sum && arrivals.of(sum)
  if (sum === undefined || arrived === undefined || arrived >= sum.counted) return []
  return [{ to: sum.to, count: sum.counted - arrived, confirmed: sum.confirmed }]
}
