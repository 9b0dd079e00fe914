/**
 * The address that Open and Metadata report. Every node serves every stream, so a node only ever names itself. Unless an
 * address is configured, it names the one that this client has just reached: the TLS server name, the destination in a
 * PROXY header, or the local address of the socket.
 */
import type { Transport } from '@warren/session'
import type { StreamProtocolConfig } from '../config.ts'

export interface AdvertisedAddress {
  readonly host: string
  readonly port: number
}

export function advertisedAddress(config: StreamProtocolConfig, facts: Transport['facts']): AdvertisedAddress {
  const { host, port, tls } = facts
  if (tls === undefined) return { host: config.advertisedHost ?? host, port: config.advertisedPort ?? port }
  return {
    host: config.advertisedTlsHost ?? config.advertisedHost ?? tls.serverName ?? host,
    port: config.advertisedTlsPort ?? port,
  }
}
