/** How far a migration has come: queue by queue, and what is left on the side that is given up. */

import { fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Row } from '../lists/columns.ts'
import { gatherRows, type Place } from '../peers/gather.ts'
import { queueNumbers } from '../queues/queue-numbers.ts'
import { listShovels } from '../shovels/cluster-shovels.ts'
import { carriedQueues, shovelName } from './carrying/carried-queue.ts'
import { countConsumers } from './carrying/consumer-counts.ts'
import { type NamedQueue, UNROUTED } from './carrying/way-exchanges.ts'
import { type MigrationRecord, migrationOf, type Side } from './migration-record.ts'
import { keyOf } from './name-key.ts'
import { OldBroker, type OldQueue } from './rabbitmq/old-broker.ts'

export type MigratedQueue = {
  readonly vhost: string
  readonly name: string
  /** Where its messages are carried now; null: there is no such queue on the other side. */
  readonly to: Side | null
  readonly messages_here: number
  readonly messages_there: number
  readonly consumers_here: number
  readonly consumers_there: number
  /** Messages a second from publishers that are still there. */
  readonly published_there: number
  /** Why nothing is carried; null when all is well. */
  readonly problem: string | null
}

export type MigrationStatus = {
  readonly from: string
  readonly goal: Side
  readonly since: number
  readonly queues: readonly MigratedQueue[]
  /** Clients on the side that is given up, with the number of their connections. */
  readonly clients: { readonly [client: string]: number }
  readonly left: readonly string[]
  readonly warnings: readonly string[]
}

const NAMES_SHOWN = 5
const SHOVEL_CLIENT = `Shovel ${shovelName('')}`

/** The one that is under way. */
export function migrationAt({
  app,
}: Place): Result<{ readonly record: MigrationRecord; readonly old: OldBroker }, string> {
  const record = migrationOf(app.metadata)
  if (record === undefined) return fail('no migration is under way')
  const old = OldBroker.at(record.api)
  return old.ok ? ok({ record, old: old.value }) : old
}

export async function migrationStatus(place: Place): Promise<Result<MigrationStatus, string>> {
  const { metadata } = place.app
  const migration = migrationAt(place)
  if (!migration.ok) return migration
  const { record, old } = migration.value
  const theirs = await old.queues()
  if (!theirs.ok) return theirs
  const consumers = await countConsumers(place, old)
  if (!consumers.ok) return consumers
  const clients = await clientsOn(record.goal === 'here' ? 'there' : 'here', place, old)
  if (!clients.ok) return clients
  const warnings: string[] = []
  const uncounted = theirs.value.filter(
    ({ isCounted, name, type }) => !isCounted && name !== UNROUTED && type !== 'stream',
  )
  if (record.goal === 'here' && uncounted.length > 0)
    warnings.push(
      `the RabbitMQ does not say what these hold (is their node down, or without rabbitmq_management_agent?): ${namesOf(uncounted)}`,
    )
  const records = [...metadata.queues()]
  const numbers = await queueNumbers(place, records, { contents: false, warnings })
  const messagesOf = (queue: QueueRecord | undefined): number => {
    const known = queue && numbers.get(queue.uid)
    return known === undefined ? 0 : known.messagesReady + known.messagesUnacknowledged
  }
  const carried = new Map(carriedQueues(metadata).map(({ vhost, name, to }) => [keyOf(vhost, name), to]))
  const problems = new Map((await listShovels(place)).map(({ vhost, name, reason }) => [keyOf(vhost, name), reason]))
  const row = (vhost: string, name: string, queue: OldQueue | undefined): MigratedQueue => {
    const { here, there } = consumers.value(vhost, name)
    return {
      ...{ vhost, name, to: carried.get(keyOf(vhost, name)) ?? null },
      messages_here: messagesOf(metadata.queue(vhost as VhostName, name as QueueName)), // Looked up.
      ...{ messages_there: queue?.messages ?? 0, consumers_here: here, consumers_there: there },
      published_there: queue?.published ?? 0,
      problem: problems.get(keyOf(vhost, shovelName(name))) ?? null,
    }
  }
  const known = new Set(theirs.value.map(({ vhost, name }) => keyOf(vhost, name)))
  const onlyHere = records.filter(({ vhost, name }) => !known.has(keyOf(vhost, name)))
  const queues = [
    ...theirs.value.filter(({ type }) => type !== 'stream').map((queue) => row(queue.vhost, queue.name, queue)),
    ...(record.goal === 'here' ? [] : onlyHere.map(({ vhost, name }) => row(vhost, name, undefined))),
  ].filter((queue) => queue.name !== UNROUTED || queue.messages_here + queue.messages_there > 0)
  const status = {
    ...{
      from: old.address.shown,
      goal: record.goal,
      since: record.sinceMs,
      queues,
      clients: clients.value,
      warnings,
    },
  }
  return ok({ ...status, left: leftOf(status) })
}

/** In sentences: what stands against an end. */
function leftOf({ queues, clients, goal, warnings }: Omit<MigrationStatus, 'left'>): readonly string[] {
  const [where, side] = goal === 'here' ? (['there', 'messages_there'] as const) : (['here', 'messages_here'] as const)
  const left: string[] = [...warnings]
  const say = (found: readonly MigratedQueue[], text: string): void => {
    if (found.length > 0) left.push(`${text}: ${namesOf(found)}`)
  }
  const full = queues.filter((queue) => queue[side] > 0 && queue.name !== UNROUTED)
  const carried = full.filter(({ to }) => to !== null)
  const messages = carried.reduce((sum, queue) => sum + queue[side], 0)
  say(
    carried,
    `${messages} messages are still ${where}, in ${carried.length} ${carried.length === 1 ? 'queue' : 'queues'}`,
  )
  say(
    full.filter(({ to }) => to === null),
    `messages are still ${where} in queues that are not carried (start it again if they are new)`,
  )
  const names = Object.entries(clients).map(([client, count]) => `${client}${count === 1 ? '' : ` (${count})`}`)
  if (names.length > 0) left.push(`clients are still ${where}: ${someOf(names)}`)
  const lost = queues.filter(
    ({ name, messages_here: here, messages_there: there }) => name === UNROUTED && here + there > 0,
  )
  say(lost, 'messages whose queue was deleted while they were carried are kept in')
  return left
}

function namesOf(queues: readonly NamedQueue[]): string {
  return someOf(queues.map(({ vhost, name }) => (vhost === '/' ? name : `${name} (${vhost})`)))
}

function someOf(names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
  return `${names.slice(0, NAMES_SHOWN).join(', ')}${more}`
}

async function clientsOn(
  side: Side,
  place: Place,
  old: OldBroker,
): Promise<Result<MigrationStatus['clients'], string>> {
  const found = side === 'there' ? await old.connections() : ok(await connectionsHere(place))
  if (!found.ok) return found
  const counts: Record<string, number> = {}
  for (const { client, name } of found.value)
    if (!name.startsWith(SHOVEL_CLIENT)) counts[client] = (counts[client] ?? 0) + 1
  return ok(counts)
}

async function connectionsHere(place: Place): Promise<readonly { readonly client: string; readonly name: string }[]> {
  const columns = ['user', 'peer_host', 'client_properties']
  const { rows } = await gatherRows(place, { kind: 'list', what: 'connections', columns })
  return rows.map((row) => ({ client: `${row['user']} from ${row['peer_host']}`, name: connectionName(row) }))
}

function connectionName({ client_properties: properties }: Row): string {
  const entries = Array.isArray(properties) ? properties : []
  const entry = entries.find((one) => Array.isArray(one) && one[0] === 'connection_name')
  return Array.isArray(entry) ? String(entry[2]) : ''
}
