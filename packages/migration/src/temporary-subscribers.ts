/**
 * Finds the subscribers with exclusive or auto-delete queues. Such a queue lives on one broker, and receives only the
 * publishes of that broker, so the order in which its clients move matters.
 */
import { ok, type Result } from '@warren/kernel'
import { gatherRows, type Place } from '@warren/operations'
import { addressesOf, parseBrokerAddress } from '@warren/shovel'
import type { RabbitmqApi, RabbitmqQueue } from './rabbitmq/rabbitmq-api.ts'
import { keyOf } from './state/migration-exchanges.ts'
import { BROKER_OF, type BrokerName, type MigratedLink, type Side } from './state/migration-record.ts'

/** The temporary queues that are bound to one exchange on one broker. */
export type TemporarySubscribers = {
  readonly broker: BrokerName
  readonly vhost: string
  readonly exchange: string
  readonly queues: number
  /** The users and hosts of the consumers, or the names of queues whose consumers are not listed yet. */
  readonly clients: readonly string[]
}

interface Subscription {
  readonly vhost: string
  readonly exchange: string
  readonly routingKey: string
  readonly queue: string
  readonly client: string | undefined
}

const CLIENTS_MAX = 10

export async function temporarySubscribers(
  place: Place,
  rabbitmq: RabbitmqApi,
  { queues, links }: { readonly queues: readonly RabbitmqQueue[]; readonly links: readonly MigratedLink[] },
): Promise<Result<readonly TemporarySubscribers[], string>> {
  const there = await subscriptionsOnRabbitmq(rabbitmq, queues)
  if (!there.ok) return there
  const here = await subscriptionsOnWarren(place)
  return ok([...byExchange('there', withoutShovels(there.value, links)), ...byExchange('here', here)])
}

function byExchange(side: Side, subscriptions: readonly Subscription[]): readonly TemporarySubscribers[] {
  const groups = Map.groupBy(subscriptions, ({ vhost, exchange }) => keyOf(vhost, exchange))
  return [...groups.values()].flatMap((group) => {
    const clients = new Set(group.map(({ client, queue }) => client ?? `queue ${queue}`))
    const counts = {
      queues: new Set(group.map(({ queue }) => queue)).size,
      clients: [...clients].slice(0, CLIENTS_MAX),
    }
    return group.slice(0, 1).map(({ vhost, exchange }) => ({ broker: BROKER_OF[side], vhost, exchange, ...counts }))
  })
}

/** Each of RabbitMQ's shovels from an exchange has a server-named queue, and its copy serves the other broker. */
function withoutShovels(all: readonly Subscription[], links: readonly MigratedLink[]): readonly Subscription[] {
  // A shovel's consumer within RabbitMQ has no host, which tells it from a client with the same binding.
  const left = all.toSorted((one, other) => Number(one.client !== undefined) - Number(other.client !== undefined))
  for (const { there: shovel } of links.filter(({ runsOn }) => runsOn === 'both')) {
    const address = parseBrokerAddress(addressesOf(shovel['src-uri'])[0] ?? '')
    const binding = keyOf(address.ok ? address.value.vhost : '', shovel['src-exchange'], shovel['src-exchange-key'])
    const at = left.findIndex(
      ({ vhost, exchange, routingKey, queue }) =>
        queue.startsWith('amq.') && keyOf(vhost, exchange, routingKey) === binding,
    )
    if (at >= 0) left.splice(at, 1)
  }
  return left
}

async function subscriptionsOnRabbitmq(
  rabbitmq: RabbitmqApi,
  queues: readonly RabbitmqQueue[],
): Promise<Result<readonly Subscription[], string>> {
  const temporary = new Set(queues.filter((one) => one.isTemporary).map(({ vhost, name }) => keyOf(vhost, name)))
  if (temporary.size === 0) return ok([])
  const bindings = await rabbitmq.objectsAt('bindings')
  if (!bindings.ok) return bindings
  const consumers = await rabbitmq.consumers()
  if (!consumers.ok) return consumers
  const remote = consumers.value.filter(({ host }) => host !== '')
  const clients = new Map(remote.map(({ vhost, queue, user, host }) => [keyOf(vhost, queue), `${user} from ${host}`]))
  return ok(
    (bindings.value ?? []).flatMap(
      ({ vhost, source, destination, destination_type: type, routing_key: routingKey }) => {
        const key = keyOf(vhost, destination)
        if (source === '' || type !== 'queue' || !temporary.has(key)) return []
        const names = { vhost: String(vhost), exchange: String(source), queue: String(destination) }
        return { ...names, routingKey: String(routingKey), client: clients.get(key) }
      },
    ),
  )
}

/** An auto-delete queue without consumers is a copy of RabbitMQ's definition, so it has no subscriber. */
async function subscriptionsOnWarren(place: Place): Promise<readonly Subscription[]> {
  const { metadata } = place.app
  const bindings = [...metadata.vhosts()]
    .flatMap(({ name }) => [...metadata.bindings(name)])
    .filter(({ vhost, source, destination }) => {
      const queue = source !== '' && destination.kind === 'queue' ? metadata.queue(vhost, destination.name) : undefined
      return queue !== undefined && (queue.autoDelete || queue.exclusiveOwner !== undefined)
    })
  if (bindings.length === 0) return []
  const channels = await gatherRows(place, { what: 'channels', columns: ['pid', 'user'] })
  const consumers = await gatherRows(place, { what: 'consumers', columns: ['vhost', 'queue_name', 'channel_pid'] })
  const users = new Map(channels.rows.map(({ pid, user }) => [pid, String(user)]))
  const clients = new Map(
    consumers.rows.map(({ vhost, queue_name: queue, channel_pid: pid }) => [keyOf(vhost, queue), users.get(pid)]),
  )
  return bindings.flatMap(({ vhost, source: exchange, routingKey, destination: { name: queue } }) => {
    const key = keyOf(vhost, queue)
    return clients.has(key) ? { vhost, exchange, routingKey, queue, client: clients.get(key) } : []
  })
}
