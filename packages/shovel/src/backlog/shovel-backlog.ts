/**
 * Names the place in which the messages of an exchange or a topic wait for their shovel: its *backlog*.
 *
 * SHOVEL-17 A backlog has the same name in every run, on every node, so it keeps its messages while the shovel is down.
 * Only another source gives it a new name: the exchange, key or address, the virtual host, or a move between this cluster
 * and another broker. Hosts, credentials and the destination do not.
 * SHOVEL-18 No two shovels share a backlog, because each would get only a part of the messages. Several clusters may have
 * the same definitions and the same cluster name, so the name of a remote backlog includes a random id of its shovel.
 */
import { subscriptionQueueName } from '@warren/amqp10'
import { cutText } from '@warren/codec'
import { parseTrustedJson } from '@warren/kernel'
import { type Metadata, type ParameterRecord, SHOVEL_ID, stripLineBreaks } from '@warren/model'
import { isInnerAddress, parseBrokerAddress } from '../addresses/broker-address.ts'
import { isObject, type JsonObject } from '../parameters/field-rules.ts'
import { hash } from '../parameters/hash.ts'
import { readShovel, type ShovelSettings } from '../parameters/shovel-parameter.ts'

/** Leaves room for the rest of a queue name. The hash covers the whole name. */
const NAME_BYTES_MAX = 200
const TOPIC_PREFIX = 'topic://'

export interface ShovelIdentity {
  readonly vhost: string
  readonly name: string
}

export interface Backlog {
  readonly addresses: readonly string[]
  /** Set if the source is this cluster. */
  readonly localVhost: string | undefined
  /** The name of the queue. For a subscription, that is its name if the source is Warren. */
  readonly queue: string
  /** Set for an AMQP 1.0 source. With the name of the link, the container id identifies a durable subscription. */
  readonly subscription?: { readonly address: string; readonly containerId: string }
}

/** The name of a shovel's connections, and the start of the names of its links. */
export function connectionNameOf({ name }: ShovelIdentity): string {
  return `Shovel ${name}`
}

/** False for a source that is a queue, and for a subscription whose container id the user has chosen. */
export function needsBacklog({ source: { origin, addresses } }: ShovelSettings): boolean {
  if (origin.kind !== 'address') return origin.kind === 'exchange' && !origin.isTemporary
  const hasOwnId = addresses.some((text) => {
    const address = parseBrokerAddress(text)
    return address.ok && address.value.amqp10.containerId !== undefined
  })
  // Other brokers may have topics without a prefix.
  const mayBeTopic = !addresses.every(isInnerAddress) && !/^(?:\/|queue:\/\/)/.test(origin.address)
  return !hasOwnId && (isTopicAddress(origin.address) || mayBeTopic)
}

export function isTopicAddress(address: string): boolean {
  return address.startsWith(TOPIC_PREFIX)
}

/** `id` distinguishes the shovel from those of the same name in other clusters, or from a static one's on other nodes. */
export function backlogOf(identity: ShovelIdentity, settings: ShovelSettings, id: string): Backlog | undefined {
  const { origin, addresses } = settings.source
  const first = parseBrokerAddress(addresses[0] ?? '')
  if (origin.kind === 'queue' || !needsBacklog(settings) || !first.ok) return undefined

  const { vhost } = first.value
  const localVhost = addresses.every(isInnerAddress) ? vhost : undefined
  const source = origin.kind === 'exchange' ? [origin.exchange, origin.routingKey] : [origin.address]
  const text = JSON.stringify([identity.vhost, identity.name, id, localVhost === undefined, vhost, ...source])
  const suffix = [hash(text), hash(`${text}.`)].map((half) => half.toString(16).padStart(8, '0')).join('')
  if (origin.kind === 'exchange')
    return {
      addresses,
      localVhost,
      queue: `shovel.${cutText(stripLineBreaks(identity.name), NAME_BYTES_MAX)}.${suffix}`,
    }

  const name = connectionNameOf(identity)
  const containerId = `${name} ${suffix}`
  const queue = subscriptionQueueName('subscription', containerId, `${name} receiver 1`)
  return { addresses, localVhost, queue, subscription: { address: origin.address, containerId } }
}

/** Whether a queue is the backlog of a shovel, of this cluster or another. */
export function isBacklogName(queue: string): boolean {
  return /^shovel\..*\.[\da-f]{16}$|^jms\.subscription\.Shovel [^.]* [\da-f]{16}\.Shovel /.test(queue)
}

/** Whether a dynamic shovel cannot name its backlog before it has stored an id (SHOVEL-18). */
export function lacksId(metadata: Metadata, shovel: ParameterRecord, settings: ShovelSettings): boolean {
  const isRemote = !settings.source.addresses.every(isInnerAddress)
  return isRemote && needsBacklog(settings) && storedIdOf(metadata, shovel) === undefined
}

export function storedIdOf(metadata: Metadata, { vhost, name }: ParameterRecord): string | undefined {
  return metadata.parameter({ component: SHOVEL_ID, vhost, name })?.value
}

/** The backlog of a dynamic shovel. Undefined if it has none, or none yet. */
export function storedBacklogOf(
  metadata: Metadata,
  shovel: ParameterRecord,
  id: string | undefined = storedIdOf(metadata, shovel),
): Backlog | undefined {
  const value = parseTrustedJson(shovel.value) as JsonObject // Checked below.
  if (!isObject(value)) return undefined
  const settings = readShovel(value)
  if (settings.source.addresses.every(isInnerAddress)) return backlogOf(shovel, settings, '')
  return id === undefined ? undefined : backlogOf(shovel, settings, id)
}
