/**
 * Finds out which broker the addresses of a link mean, and rewrites them for the broker to which the link moves.
 *
 * An address that means the link's own broker loses its host, so that it means the same after the move. A broker can be
 * known by names that its API does not report, such as that of a load balancer. Warren therefore logs in at every
 * other address, which also proves that it can reach that broker.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import type { Place } from '@warren/operations'
import { type BrokerAddress, ClientConnection, parseBrokerAddress, shownAddress } from '@warren/shovel'
import type { LinkBroker } from './link-broker.ts'

/** How to recognise one of the two brokers of a migration. */
export interface KnownBroker {
  readonly broker: LinkBroker
  readonly clusterName: string
  /** The first host is one at which Warren reaches the broker. */
  readonly hosts: readonly string[]
  readonly ports: readonly number[]
}

export interface KnownBrokers {
  readonly place: Place
  readonly source: KnownBroker
  readonly target: KnownBroker
}

/** The source or the destination of a shovel, or an upstream. */
export interface LinkEnd {
  /** Alternative addresses of one broker. */
  readonly addresses: readonly string[]
  /** The vhost of an address that names none. */
  readonly vhost: string
  /** Warren cannot try an AMQP 1.0 login without side effects, such as taking over a container id. */
  readonly isAmqp10: boolean
}

export interface MovedEnd {
  readonly addresses: readonly string[]
  /** The end is the broker on which the link runs. */
  readonly isLocal: boolean
}

interface Identified {
  readonly broker: 'source' | 'target' | 'other'
  /** The address as the target broker needs it. */
  readonly address: string
}

const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|::1|0\.0\.0\.0)$/i
const PARTS = /^(?<scheme>[^:]*:\/\/)(?<login>[^/?#]*@)?(?<host>\[[^\]]*\]|[^:/?#]*)(?<port>:\d*)?(?<path>\/[^?#]*)?/
/** RabbitMQ lists a new connection within its statistics interval of five seconds. */
const LISTING_MS = 7_000
const POLL_MS = 500
/** An operator waits for the plan. */
const LOGIN_MS = 10_000

/** The error completes a sentence that begins with the name of the link. */
export async function moveEnd(brokers: KnownBrokers, end: LinkEnd): Promise<Result<MovedEnd, string>> {
  const results = await Promise.all(end.addresses.map((address) => identify(brokers, address, end)))
  const found = results.flatMap((result) => (result.ok ? [result.value] : []))
  const has = (broker: Identified['broker']): boolean => found.some((one) => one.broker === broker)
  const { title } = brokers.source.broker
  if (has('target')) return fail('connects RabbitMQ and Warren, which would make messages loop: delete it')
  if (has('source') && has('other')) return fail(`has addresses of both ${title} and another broker: keep one kind`)
  // An alternative address that does not respond is a node of the same broker.
  if (has('source')) return ok({ isLocal: true, addresses: [...new Set(found.map(({ address }) => address))] })
  if (!has('other')) return results.find((result) => !result.ok) ?? fail('has no address')
  const addresses = results.map((result, at) => (result.ok ? result.value.address : (end.addresses[at] ?? '')))
  return ok({ isLocal: false, addresses })
}

async function identify(brokers: KnownBrokers, given: string, end: LinkEnd): Promise<Result<Identified, string>> {
  const { source, target } = brokers
  const parsed = parseBrokerAddress(given, end.vhost)
  if (!parsed.ok) return fail(`has the invalid address ${shownAddress(given)}`)
  const { host, port } = parsed.value
  if (host === undefined) return ok({ broker: 'source', address: given })
  const isLoopback = LOOPBACK.test(host)
  const local: Identified = { broker: 'source', address: withoutHost(given, parsed.value) }
  const isAt = ({ hosts, ports }: KnownBroker): boolean =>
    ports.includes(port) && hosts.some((one) => one.toLowerCase() === host.toLowerCase())
  if (isAt(source) || (isLoopback && source.ports.includes(port))) return ok(local)

  // On RabbitMQ, the loopback address is RabbitMQ's machine.
  const isOnRabbitmq = source.broker.side === 'there'
  const address = isLoopback && isOnRabbitmq ? withHost(given, source.hosts[0] ?? host) : given
  if (end.isAmqp10) return ok({ broker: isAt(target) ? 'target' : 'other', address })
  let failure = ''
  // The converted configuration has RabbitMQ's certificates in Warren's folder.
  for (const tried of new Set([
    address,
    isOnRabbitmq ? address.replaceAll('=/etc/rabbitmq/', '=/etc/warren/') : address,
  ])) {
    try {
      const broker = await brokerAt(brokers, tried, end.vhost)
      return ok(broker === 'source' ? local : { broker, address: tried })
    } catch (error) {
      failure = errorMessage(error)
    }
  }
  return fail(`cannot be migrated, because Warren cannot log in at ${shownAddress(address)} (${failure})`)
}

/** Several brokers can have the same cluster name, so the connection must also appear in the broker's list. */
function brokerAt(brokers: KnownBrokers, address: string, vhost: string): Promise<Identified['broker']> {
  const name = `Migration address check ${randomUUID()}`
  return withConnection(brokers.place, { addresses: [address], vhost, name }, async ({ clusterName }) => {
    const candidates = (['source', 'target'] as const).filter((role) => brokers[role].clusterName === clusterName)
    for (let waitedMs = 0; candidates.length > 0 && waitedMs < LISTING_MS; waitedMs += POLL_MS) {
      for (const role of candidates) {
        const listed = await brokers[role].broker.connections()
        if (!listed.ok) throw new Error(listed.error)
        if (listed.value.some((connection) => connection.name === name)) return role
      }
      await sleep(POLL_MS)
    }
    return 'other'
  })
}

/** Connects to the first of the addresses that accepts the login. Rejects with the last failure. */
export async function withConnection<Value>(
  { app }: Place,
  { addresses, vhost, name }: Pick<LinkEnd, 'addresses' | 'vhost'> & { readonly name: string },
  work: (connection: ClientConnection) => Promise<Value>,
): Promise<Value> {
  let failure: unknown = new Error('the address is invalid')
  for (const text of addresses) {
    const address = parseBrokerAddress(text, vhost)
    if (!address.ok) continue
    const timeoutMs = Math.min(address.value.timeoutMs, LOGIN_MS)
    const connection = new ClientConnection({ ...address.value, timeoutMs }, name, app)
    try {
      await connection.open()
    } catch (error) {
      connection.close()
      failure = error
      continue
    }
    return work(connection).finally(() => connection.close())
  }
  throw failure
}

/** Keeps the login, and with it the user's permissions, except that of `guest`, whom operators delete. */
function withoutHost(text: string, { user, amqp10 }: BrokerAddress): string {
  const { login = '', path } = PARTS.exec(text)?.groups ?? {}
  // An AMQP 1.0 address can name its vhost in an option.
  const named = /[?&]hostname=/.test(text) ? /^vhost:(.*)$/s.exec(amqp10.hostname)?.[1] : undefined
  return `amqp://${user === 'guest' ? '' : login}${path ?? (named === undefined ? '' : `/${encodeURIComponent(named)}`)}`
}

function withHost(text: string, host: string): string {
  const written = host.includes(':') ? `[${host}]` : host
  return text.replace(PARTS, (_all, scheme, login = '', _host, port = '', path = '') => {
    return `${scheme}${login}${written}${port}${path}`
  })
}
