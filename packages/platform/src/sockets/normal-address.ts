/**
 * The form that a direct connection from a client would have (RFC 5952; IPv4 for a mapped address), so that
 * `loopback_users`, per-address limits and authentication backends see one spelling of an address that a proxy reports.
 */
import { isIP, SocketAddress } from 'node:net'

/** Returns undefined if the text is not an IP address, or has a zone ID (`%eth0`). */
export function normalAddress(text: string): string | undefined {
  const version = text.includes('%') ? 0 : isIP(text)
  if (version === 0) return undefined
  return version === 4 ? text : normalIpv6(text)
}

export function normalIpv6(address: string): string {
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '')
}
