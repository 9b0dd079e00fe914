/**
 * Finds the client of an HTTP request that has passed through trusted proxies. Each proxy appends the address of its own
 * peer to one header. The start of that header is whatever the client sent, so it is read from the end, and only as
 * far as the first address that is not trusted.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { BlockList, isIPv6 } from 'node:net'
import type { Config } from '@warren/config'
import { normalAddress } from '../sockets/normal-address.ts'

/** Far above any real chain of proxies. It bounds the work for one request. */
const HOPS_MAX = 32
/** RFC 7239 §4: `name=token` or `name="quoted string"`, separated by semicolons. */
const PAIR = /[\s;]*([^\s;="]+)=(?:"((?:[^"\\]|\\.)*)"|([^;"]*))/gy
/** `[2001:db8::1]`, `[2001:db8::1]:4711` or `192.0.2.1:4711`. */
const WITH_PORT = /^(?:\[([^\]]+)\](?::[\w.-]+)?|([\d.]+):[\w.-]+)$/

export class TrustedProxies {
  /** The constructor's argument as plain data, for another thread. */
  readonly settings: Pick<Config, 'trustedProxies' | 'trustedProxyHeader'>
  /** Undefined if no proxy is trusted. */
  readonly #subnets: BlockList | undefined
  readonly #header: Config['trustedProxyHeader']

  constructor({ trustedProxies, trustedProxyHeader }: Pick<Config, 'trustedProxies' | 'trustedProxyHeader'>) {
    this.settings = { trustedProxies, trustedProxyHeader }
    this.#header = trustedProxyHeader
    this.#subnets = trustedProxies && new BlockList()
    for (const { address, prefixBits } of trustedProxies?.values() ?? [])
      this.#subnets?.addSubnet(address, prefixBits, familyOf(address))
  }

  includes(address: string): boolean {
    return this.#subnets?.check(address, familyOf(address)) === true
  }

  /** `peer` is the address of the connection. If a proxy names no valid address, that proxy counts as the client. */
  clientOf(peer: string, headers: IncomingHttpHeaders): string {
    if (!this.includes(peer)) return peer
    let client = peer
    for (const element of elementsFromEnd(String(headers[this.#header] ?? '')).take(HOPS_MAX)) {
      const address = addressOf(this.#header === 'forwarded' ? forParameter(element) : element)
      if (address === undefined) break
      client = address
      if (!this.includes(client)) break
    }
    return client
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4'
}

/**
 * Splits at the commas outside quotes. A client can put a comma into the `host` that a proxy quotes, and could hide the
 * proxy's element from a parser that starts at the front by leaving a quote open.
 */
function* elementsFromEnd(header: string): Generator<string> {
  let end = header.length
  let isQuoted = false
  for (let at = end - 1; at >= 0; at -= 1) {
    // An opening quote follows `=`, so a quote after a backslash is still inside the string.
    if (header[at] === '"') isQuoted = !isQuoted || header[at - 1] === '\\'
    if (header[at] !== ',' || isQuoted) continue
    yield header.slice(at + 1, end)
    end = at
  }
  yield header.slice(0, end)
}

/** Empty unless the element has exactly one `for`. */
function forParameter(element: string): string {
  const [pair, another] = element.matchAll(PAIR).filter(([, name]) => name?.toLowerCase() === 'for')
  return another === undefined ? (pair?.[2] ?? pair?.[3] ?? '') : ''
}

function addressOf(node: string): string | undefined {
  const text = node.trim()
  const [, ipv6, ipv4] = WITH_PORT.exec(text) ?? []
  const address = normalAddress(ipv6 ?? ipv4 ?? text)
  // The copy keeps a connection or a login limit from retaining the whole header.
  return address && Buffer.from(address).toString()
}
