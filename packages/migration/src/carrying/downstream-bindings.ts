/**
 * Routes the publishes of both brokers to the federation links of downstream brokers.
 *
 * Such a link consumes a durable queue, which is migrated like any other. It binds that queue through an internal
 * exchange, on the one broker to which it is connected, and deletes both when its upstream is changed.
 *
 * RELINK-4 Each binding of a link also leads to the queue's migration exchange, on both brokers, until `finish`. A
 * message that takes both routes reaches the queue once.
 */
import { tableToPlain } from '@warren/codec'
import {
  type ExchangeName,
  errorMessage,
  fail,
  type Log,
  ok,
  type QueueName,
  type Result,
  type VhostName,
} from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { importDefinitions, isJsonObject, type JsonObject, type Place } from '@warren/operations'
import { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { isFederationQueue, migrationExchange, type NamedQueue, waysInto } from '../state/migration-exchanges.ts'
import type { MigrationRecord } from '../state/migration-record.ts'
import { type CarriedQueue, carriedQueues } from './carried-queue.ts'

/** A binding as in a definitions file. */
type Binding = Readonly<Record<'vhost' | 'source' | 'destination' | 'destination_type' | 'routing_key', string>> & {
  readonly arguments: JsonObject
}

const POLL_MS = 2_000
/** The pause after a round is at least this many times its duration. */
const PAUSE_FACTOR = 10

/** The migrated queues that federation links of downstream brokers consume. */
export function downstreamQueues(metadata: Metadata): readonly CarriedQueue[] {
  return carriedQueues(metadata).filter(({ name }) => isFederationQueue(name))
}

/** Follows the links, which add a binding whenever a subscriber on their broker does. */
export class BindingCopier {
  readonly #log: Log
  #nextMs = 0
  #problem: string | undefined

  constructor(log: Log) {
    this.#log = log
  }

  /** Never rejects. Does nothing while a round runs or is recent. */
  async poll(place: Place, record: MigrationRecord): Promise<void> {
    const startedMs = performance.now()
    if (startedMs < this.#nextMs) return
    this.#nextMs = Number.POSITIVE_INFINITY
    const queues = downstreamQueues(place.app.metadata)
    const rabbitmq = queues.length === 0 ? undefined : RabbitmqApi.at(record.api)
    const copied = rabbitmq?.ok
      ? await copyBindings(place, rabbitmq.value, queues).catch((error: unknown) => fail(errorMessage(error)))
      : rabbitmq
    const problem = copied?.ok === false ? copied.error : undefined
    if (problem !== undefined && problem !== this.#problem)
      this.#log.warn('migration cannot copy the bindings of downstream brokers: new ones miss messages', {
        reason: problem,
      })
    this.#problem = problem
    const endedMs = performance.now()
    this.#nextMs = endedMs + Math.max(POLL_MS, (endedMs - startedMs) * PAUSE_FACTOR)
  }
}

/** Adds the bindings that RELINK-4 needs, and restores those of a queue that its link has deleted. */
export async function copyBindings(
  place: Place,
  rabbitmq: RabbitmqApi,
  queues: readonly NamedQueue[],
): Promise<Result<void, string>> {
  for (const queue of queues) {
    const { vhost, name } = queue
    const exchange = migrationExchange(name)
    if (exchange === undefined) continue
    // A link alternates between two internal exchanges.
    const exchanges = [exchange, `${name} A`, `${name} B`]
    const there = await bindingsOnRabbitmq(rabbitmq, queue, exchanges)
    if (!there.ok) return there
    const { metadata } = place.app
    const here = bindingsOnWarren(metadata, queue, exchanges)
    const ofLink = [...there.value, ...here].filter(({ destination_type: type }) => type === 'exchange')
    const wanted = [
      ...waysInto(queue).map(({ exchange: source }) => {
        return { vhost, source, destination: name, destination_type: 'queue', routing_key: '', arguments: {} }
      }),
      ...ofLink.map((binding) => ({ ...binding, destination: exchange })),
    ]
    const bindings = lacking(wanted, here).filter((binding) => hasEnds(metadata, binding))
    const imported = bindings.length === 0 ? undefined : await importDefinitions(place, { bindings }, { isCopy: true })
    if (imported?.ok === false) return fail(imported.error.text)
    for (const { source, destination, destination_type: type, ...fields } of lacking(wanted, there.value)) {
      // RabbitMQ responds with 404 if it lacks an end, and nothing can be published there then.
      const path = ['bindings', vhost, 'e', source, type === 'queue' ? 'q' : 'e', destination]
      const bound = await rabbitmq.request('POST', path, {
        routing_key: fields.routing_key,
        arguments: fields.arguments,
      })
      if (!bound.ok) return bound
    }
  }
  return ok(undefined)
}

function lacking(wanted: readonly Binding[], present: readonly Binding[]): readonly Binding[] {
  const known = new Set(present.map(identityOf))
  return [...new Map(wanted.map((one) => [identityOf(one), one]))].flatMap(([key, one]) =>
    known.has(key) ? [] : [one],
  )
}

/** The argument x-bound-from differs with each reconnect of the link, and does not affect routing. */
function identityOf({ source, destination, routing_key: key, arguments: given }: Binding): string {
  const entries = Object.entries(given).filter(([name]) => name !== 'x-bound-from')
  return JSON.stringify([source, destination, key, entries.map((entry) => entry.map(String)).toSorted()])
}

async function bindingsOnRabbitmq(
  rabbitmq: RabbitmqApi,
  { vhost, name }: NamedQueue,
  exchanges: readonly string[],
): Promise<Result<readonly Binding[], string>> {
  const paths = [
    ['queues', vhost, name, 'bindings'],
    ...exchanges.map((one) => ['exchanges', vhost, one, 'bindings', 'destination']),
  ]
  const found: Binding[] = []
  for (const path of paths) {
    const listed = await rabbitmq.objectsAt(...path)
    if (!listed.ok) return listed
    for (const { source, destination, destination_type: type, routing_key: key, arguments: given } of listed.value ??
      []) {
      const ends = { source: String(source), destination: String(destination), destination_type: String(type) }
      found.push({ vhost, ...ends, routing_key: String(key), arguments: isJsonObject(given) ? given : {} })
    }
  }
  return ok(found)
}

function bindingsOnWarren(metadata: Metadata, { vhost, name }: NamedQueue, exchanges: readonly string[]): Binding[] {
  return [...metadata.bindings(vhost as VhostName)] // The casts here and below are only for lookups.
    .filter(({ destination: to }) => (to.kind === 'queue' ? to.name === name : exchanges.includes(to.name)))
    .map(({ source, destination, routingKey, arguments: given }) => ({
      vhost,
      source,
      destination: destination.name,
      destination_type: destination.kind,
      routing_key: routingKey,
      arguments: tableToPlain(given) as JsonObject, // Integers beyond 2^53 become plain numbers.
    }))
}

function hasEnds(metadata: Metadata, { vhost, source, destination, destination_type: type }: Binding): boolean {
  const exchange = (name: string) => metadata.exchange(vhost as VhostName, name as ExchangeName)
  const target = type === 'queue' ? metadata.queue(vhost as VhostName, destination as QueueName) : exchange(destination)
  return exchange(source) !== undefined && target !== undefined
}
