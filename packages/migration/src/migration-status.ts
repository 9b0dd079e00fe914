/** The progress of a migration: queue by queue, and what remains on the source broker. */

import { fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import { isDelayQueue, isStream } from '@warren/model'
import { listShovels, messagesIn, type Place, queueNumbers } from '@warren/operations'
import {
  type ConsumerCounts,
  carriedQueues,
  countConsumers,
  isWaitQueue,
  shovelName,
} from './carrying/carried-queue.ts'
import { linkBrokers } from './links/link-broker.ts'
import { isLinkConnection, type LinkProgress, linkProgress, remainingLinks } from './links/link-status.ts'
import { RabbitmqApi, type RabbitmqQueue } from './rabbitmq/rabbitmq-api.ts'
import { isMigrationObject, keyOf, type NamedQueue, UNROUTED } from './state/migration-exchanges.ts'
import {
  BROKER_OF,
  type BrokerName,
  type Direction,
  directionOf,
  type MigrationRecord,
  migrationOf,
  NO_MIGRATION,
  type Side,
} from './state/migration-record.ts'
import { exclusionBy } from './state/migration-request.ts'
import { type MigratedStream, newStreams, visitStreams } from './streams/migrated-streams.ts'
import { type TemporarySubscribers, temporarySubscribers } from './temporary-subscribers.ts'

/** The former names of fields, which responses have too. */
const FORMER_NAMES = {
  messages_on_warren: 'messages_here',
  messages_delayed_on_warren: 'messages_delayed_here',
  messages_on_rabbitmq: 'messages_there',
  consumers_on_warren: 'consumers_here',
  consumers_on_rabbitmq: 'consumers_there',
  publish_rate_on_rabbitmq: 'published_there',
  moved_to_warren: 'carried_here',
  moved_to_rabbitmq: 'carried_there',
  in_flight: 'under_way',
  duplicates: 'twice',
  sampled: 'sought',
} as const

export type WithFormerNames<Fields> = Fields & {
  readonly [Name in keyof Fields & keyof typeof FORMER_NAMES as (typeof FORMER_NAMES)[Name]]: number
}

export function withFormerNames<Fields extends object>(fields: Fields): WithFormerNames<Fields> {
  const present = Object.entries(FORMER_NAMES).filter(([name]) => name in fields)
  const former = present.map(([name, formerName]) => [formerName, fields[name as keyof Fields]])
  return { ...fields, ...Object.fromEntries(former) }
}

/** The fields that end in _here (Warren) and _there (RabbitMQ) are the former names of others. */
export type MigratedQueue = NamedQueue & WithFormerNames<QueueProgress>

type QueueProgress = {
  /** The broker to which the queue's shovel moves messages; null when the queue has no shovel. */
  readonly moves_to: BrokerName | null
  /** The former form of `moves_to`. */
  readonly to: Side | null
  readonly excluded: boolean
  /** The queue's messages stay until they expire and are dead-lettered. */
  readonly wait_queue: boolean
  readonly messages_on_warren: number
  /** The part of `messages_on_warren` that is in retry delay. */
  readonly messages_delayed_on_warren: number
  readonly messages_on_rabbitmq: number
  readonly consumers_on_warren: number
  readonly consumers_on_rabbitmq: number
  /** Messages per second published to the queue on RabbitMQ. */
  readonly publish_rate_on_rabbitmq: number
  /** Why the shovel is not running; null when it is. */
  readonly problem: string | null
}

export type MigrationStatus = Direction & {
  readonly from: string
  readonly since: number
  readonly queues: readonly MigratedQueue[]
  readonly streams: readonly MigratedStream[]
  readonly links: readonly LinkProgress[]
  readonly temporary_subscribers: readonly TemporarySubscribers[]
  /** Exchanges of RabbitMQ's delayed-message plugin that still hold messages. */
  readonly delayed_exchanges: readonly { readonly vhost: string; readonly name: string; readonly messages: number }[]
  /** Clients of the source broker, with the number of their connections. */
  readonly clients: { readonly [client: string]: number }
  readonly left: readonly string[]
  readonly warnings: readonly string[]
}

const NAMES_SHOWN = 5
const SHOVEL_CLIENT = `Shovel ${shovelName('')}`
/** The operator has to delete or move these clients, so they are listed by their names. */
const LINK_CLIENT = /^(?:Shovel|Federation link) /

/** The migration in progress. */
export function migrationAt({
  app,
}: Place): Result<{ readonly record: MigrationRecord; readonly rabbitmq: RabbitmqApi }, string> {
  const record = migrationOf(app.metadata)
  if (record === undefined) return fail(NO_MIGRATION)
  const rabbitmq = RabbitmqApi.at(record.api)
  return rabbitmq.ok ? ok({ record, rabbitmq: rabbitmq.value }) : rabbitmq
}

export async function migrationStatus(place: Place): Promise<Result<MigrationStatus, string>> {
  const migration = migrationAt(place)
  if (!migration.ok) return migration
  const { record, rabbitmq } = migration.value
  const { goal } = record
  // Before the queues: a message that becomes due between the two requests is then counted at least once.
  const delayed = goal === 'here' ? await rabbitmq.delayedExchanges() : ok([])
  if (!delayed.ok) return delayed
  const theirs = await rabbitmq.queues()
  if (!theirs.ok) return theirs
  const consumers = await countConsumers(place, rabbitmq)
  if (!consumers.ok) return consumers
  const clients = await clientsOfSource(place, rabbitmq, record)
  if (!clients.ok) return clients
  const links = await linkProgress(place, rabbitmq, record)
  if (!links.ok) return links
  const subscribers = await temporarySubscribers(place, rabbitmq, { queues: theirs.value, links: record.links ?? [] })
  if (!subscribers.ok) return subscribers
  const warnings: string[] = []
  const uncounted = theirs.value.filter(
    ({ isCounted, name, type }) => !isCounted && !isMigrationObject({ name }) && type !== 'stream',
  )
  if (goal === 'here' && uncounted.length > 0)
    warnings.push(
      `RabbitMQ reports no message count for these queues (is their node down, or rabbitmq_management_agent disabled?): ${namesOf(uncounted)}`,
    )
  const status = {
    from: rabbitmq.address.shown,
    ...directionOf(goal),
    since: record.sinceMs,
    queues: await queueRows(place, record, { theirs: theirs.value, consumers: consumers.value, warnings }),
    streams: [...(await visitStreams({ place, record, rabbitmq })), ...newStreams(record, theirs.value)],
    links: links.value,
    temporary_subscribers: subscribers.value,
    delayed_exchanges: delayed.value
      .filter(({ messages }) => messages > 0)
      .map(({ vhost, name, messages }) => ({ vhost, name, messages })),
    clients: clients.value,
    warnings,
  }
  return ok({ ...status, left: [...remainingWork(status), ...remainingLinks(record, links.value, status.queues)] })
}

/** Adds to `warnings` for each node of Warren that does not respond, and for source queues without a count. */
async function queueRows(
  place: Place,
  record: MigrationRecord,
  { theirs, consumers, warnings }: { theirs: readonly RabbitmqQueue[]; consumers: ConsumerCounts; warnings: string[] },
): Promise<readonly MigratedQueue[]> {
  const { metadata } = place.app
  const records = [...metadata.queues()].filter((queue) => !isStream(queue))
  const numbers = await queueNumbers(place, records, { contents: false, warnings })
  const uncounted = records.filter(({ uid }) => !numbers.has(uid))
  if (record.goal === 'there' && uncounted.length > 0)
    warnings.push(`Warren has no message count for these queues (is their leader changing?): ${namesOf(uncounted)}`)
  const carried = new Map(carriedQueues(metadata).map(({ vhost, name, to }) => [keyOf(vhost, name), to]))
  const problems = new Map((await listShovels(place)).map(({ vhost, name, reason }) => [keyOf(vhost, name), reason]))
  const isExcluded = exclusionBy(record.rules)
  const row = (vhost: string, name: string, queue: RabbitmqQueue | undefined): MigratedQueue => {
    const { here, there } = consumers(vhost, name)
    const own = metadata.queue(vhost as VhostName, name as QueueName) // The casts are only for a lookup.
    const counts = own && numbers.get(own.uid)
    const to = carried.get(keyOf(vhost, name)) ?? null
    return withFormerNames({
      vhost,
      name,
      moves_to: to && BROKER_OF[to],
      to,
      excluded: isExcluded(name),
      wait_queue: own !== undefined && isWaitQueue(own) && here + there === 0 && record.restartsTtl !== true,
      messages_on_warren: counts === undefined ? 0 : messagesIn(counts),
      messages_delayed_on_warren: counts?.messagesDelayed ?? 0,
      messages_on_rabbitmq: queue?.messages ?? 0,
      consumers_on_warren: here,
      consumers_on_rabbitmq: there,
      publish_rate_on_rabbitmq: queue?.published ?? 0,
      problem: problems.get(keyOf(vhost, shovelName(name))) ?? null,
    })
  }
  const known = new Set(theirs.map(({ vhost, name }) => keyOf(vhost, name)))
  const onlyHere = records.filter(({ vhost, name }) => !known.has(keyOf(vhost, name)))
  return [
    ...theirs.filter(({ type }) => type !== 'stream').map((queue) => row(queue.vhost, queue.name, queue)),
    ...(record.goal === 'here' ? [] : onlyHere.map(({ vhost, name }) => row(vhost, name, undefined))),
  ].filter(
    (queue) => !isMigrationObject({ name: queue.name }) || queue.messages_on_warren + queue.messages_on_rabbitmq > 0,
  )
}

/** One sentence for each reason why the migration cannot be finished yet. */
function remainingWork(status: Omit<MigrationStatus, 'left'>): readonly string[] {
  const { queues, clients, goal, warnings } = status
  const [source, side] =
    goal === 'here' ? (['RabbitMQ', 'messages_on_rabbitmq'] as const) : (['Warren', 'messages_on_warren'] as const)
  const left = [...warnings, ...remainingOfStreams(status.streams)]
  const report = <Item extends NamedQueue>(
    items: readonly Item[],
    countOf: (item: Item) => number,
    text: string,
  ): void => {
    const found = items.filter((item) => countOf(item) > 0)
    const count = found.reduce((sum, item) => sum + countOf(item), 0)
    if (count > 0) left.push(`${count} ${count === 1 ? 'message' : 'messages'} ${text}: ${namesOf(found)}`)
  }
  const inRetryDelay = (queue: MigratedQueue): number => (goal === 'here' ? 0 : queue.messages_delayed_on_warren)
  const byReason = Map.groupBy(
    queues.filter(({ name }) => name !== UNROUTED),
    (queue) => whyNotMoved(queue, goal),
  )
  for (const [reason, some] of byReason)
    report(some, (queue) => queue[side] - inRetryDelay(queue), `still on ${source}, ${reason}`)
  report(queues, inRetryDelay, 'still on Warren, in retry delay (ctl end_retry_delays QUEUE ends it)')
  report(
    status.delayed_exchanges,
    ({ messages }) => messages,
    'still on RabbitMQ, not yet due in delayed-message exchanges',
  )
  const names = Object.entries(clients).map(([client, count]) => `${client}${count === 1 ? '' : ` (${count})`}`)
  if (names.length > 0) left.push(`clients still connected to ${source}: ${someOf(names)}`)
  const unrouted = queues.filter(({ name }) => name === UNROUTED)
  report(
    unrouted,
    (queue) => queue.messages_on_warren + queue.messages_on_rabbitmq,
    'saved after the destination queue was deleted',
  )
  return left
}

function remainingOfStreams(streams: readonly MigratedStream[]): readonly string[] {
  const reasonOf = ({ problem, remaining, pending_offsets: pending }: MigratedStream): string => {
    if (problem !== null) return `streams that cannot be copied completely (${problem})`
    if (remaining > 0) return 'streams with messages that are not copied yet'
    return pending.length > 0 ? 'streams with stored offsets that are not translated yet' : ''
  }
  return [...Map.groupBy(streams, reasonOf)].flatMap(([reason, some]) =>
    reason === '' ? [] : `${reason}: ${namesOf(some)}`,
  )
}

function whyNotMoved({ name, to, excluded, wait_queue }: MigratedQueue, goal: Side): string {
  const step = goal === 'here' ? 'start' : 'back'
  if (isDelayQueue(name)) return 'not yet due in delayed-message exchanges'
  if (excluded) return `in excluded queues (${step} --include moves them)`
  if (to === null) return `in queues that are not migrated (run ${step} again if they are new)`
  return wait_queue ? `in wait queues until the TTL expires (${step} --restart-ttl moves them)` : 'not moved yet'
}

export function namesOf(queues: readonly NamedQueue[]): string {
  return someOf(queues.map(({ vhost, name }) => (vhost === '/' ? name : `${name} (${vhost})`)))
}

export function someOf(names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
  return `${names.slice(0, NAMES_SHOWN).join(', ')}${more}`
}

/** The clients of the source broker, without the migration's shovels and the links that it moves. */
export async function clientsOfSource(
  place: Place,
  rabbitmq: RabbitmqApi,
  record: MigrationRecord,
): Promise<Result<MigrationStatus['clients'], string>> {
  const found = await linkBrokers(place, rabbitmq, record.goal).source.connections()
  if (!found.ok) return found
  const counts: Record<string, number> = {}
  for (const connection of found.value) {
    const { user, host, vhost, name } = connection
    // A connection without a vhost may be a health probe, or one of the migration's own that has no name yet.
    if (vhost === '' || name.startsWith(SHOVEL_CLIENT) || isLinkConnection(record, connection)) continue
    const who = LINK_CLIENT.test(name) ? name : user
    const client = host === '' ? who : `${who} from ${host}`
    counts[client] = (counts[client] ?? 0) + 1
  }
  return ok(counts)
}
