/** The brokers that a finished migration has replaced. A link that still connects to one moves messages out of reach. */
import { parseTrustedJson } from '@warren/kernel'
import { type Command, type Json, type Metadata, type ParameterRecord, RETIRED_BROKER } from '@warren/model'
import { brokerKey, remoteAddressesOf } from '@warren/shovel'

/** A host name or IP address, and an AMQP port. */
interface Broker {
  readonly host: string
  readonly port: number
}

export function retireCommands(brokers: readonly Broker[]): readonly Command[] {
  return placesOf(brokers).map((place) => ({ kind: 'setParameter', ...place, value: 'true' }))
}

export function unretireCommands(brokers: readonly Broker[]): readonly Command[] {
  return placesOf(brokers).map((place) => ({ kind: 'clearParameter', ...place }))
}

/** The first of the brokers, each as `host:port`, that is retired. */
export function firstRetired(metadata: Metadata, keys: readonly string[]): string | undefined {
  return keys.find((name) => metadata.parameter({ component: RETIRED_BROKER, vhost: '', name }) !== undefined)
}

/** The retired broker to which a shovel or an upstream connects, as `host:port`. */
export function retiredBrokerOf(
  metadata: Metadata,
  link: Pick<ParameterRecord, 'component' | 'value'>,
): string | undefined {
  return firstRetired(metadata, brokersOf(link))
}

/** The other brokers to which a shovel or an upstream connects, as `host:port`. */
export function brokersOf({ component, value }: Pick<ParameterRecord, 'component' | 'value'>): readonly string[] {
  const addresses = remoteAddressesOf(component, parseTrustedJson(value) as Json) // Validated when it was set.
  // The host of an address with an ambiguous password may be a part of that password.
  return [...new Set(addresses.filter(({ shown, uri }) => shown === uri).map(brokerKey))]
}

function placesOf(brokers: readonly Broker[]) {
  return [...new Set(brokers.map(brokerKey))].map((name) => ({ component: RETIRED_BROKER, vhost: '', name }) as const)
}
