/** The ends of a shovel or a federation upstream that are on another broker. */
import { type Json, SHOVEL, UPSTREAM } from '@warren/model'
import { type BrokerAddress, parseBrokerAddress } from '../addresses/broker-address.ts'
import { isObject } from './field-rules.ts'
import { addressesOf, readShovel, type ShovelSettings } from './shovel-parameter.ts'

export type RemoteAddress = BrokerAddress & { readonly host: string }

interface End {
  /** Alternative addresses of one broker. */
  readonly addresses: readonly RemoteAddress[]
  /** Identifies the queue, exchange or AMQP 1.0 address on that broker. */
  readonly target: string
}

/** The addresses that have a host. Empty for a link within this cluster, and for any other component. */
export function remoteAddressesOf(component: string, value: Json): readonly RemoteAddress[] {
  return endsOf(component, value).flatMap(({ addresses }) => addresses)
}

export function remoteAddressesOfShovel(settings: ShovelSettings): readonly RemoteAddress[] {
  return shovelEnds(settings).flatMap(({ addresses }) => addresses)
}

/**
 * Whether the link `next` uses a queue, an exchange or a broker that `stored` does not use. Credentials, options and
 * further addresses of the same broker make no difference.
 */
export function hasNewRemoteEnd(component: string, stored: Json, next: Json): boolean {
  const storedEnds = endsOf(component, stored)
  return endsOf(component, next).some(({ addresses, target }, at) => {
    if (addresses.length === 0) return false
    const before = storedEnds[at]
    const known = new Set(before?.addresses.map(vhostKey))
    return before?.target !== target || !addresses.some((address) => known.has(vhostKey(address)))
  })
}

/** `host:port`, equal for all spellings of the host. Names are not resolved. */
export function brokerKey({ host, port }: { readonly host: string; readonly port: number }): string {
  const name = host.toLowerCase().replace(/^\[|\]$|\.$/g, '')
  return `${name.includes(':') ? `[${name}]` : name}:${port}`
}

function vhostKey(address: RemoteAddress): string {
  const { hostname } = address.amqp10 // An AMQP 1.0 address can name its virtual host here instead.
  return `${brokerKey(address)} ${hostname.startsWith('vhost:') ? hostname : `vhost:${address.vhost}`}`
}

function endsOf(component: string, value: Json): readonly End[] {
  if (!isObject(value)) return []
  if (component === SHOVEL) return shovelEnds(readShovel(value))
  if (component !== UPSTREAM) return []
  return [endOf(addressesOf(value['uri']), [value['exchange'], value['queue']])]
}

function shovelEnds({ source: { addresses, origin }, destination }: ShovelSettings): readonly End[] {
  const source = origin.kind === 'queue' ? origin.queue : origin.kind === 'exchange' ? origin.exchange : origin.address
  return [
    endOf(addresses, [origin.kind, source]),
    endOf(destination.addresses, [destination.queue, destination.exchange, destination.amqp10?.address]),
  ]
}

function endOf(texts: readonly string[], target: readonly (Json | undefined)[]): End {
  const addresses = texts.flatMap((text) => {
    const address = parseBrokerAddress(text)
    return address.ok && address.value.host !== undefined ? [{ ...address.value, host: address.value.host }] : []
  })
  return { addresses, target: JSON.stringify(target) }
}
