/** Opens the HTTP/2 connection of a lane with Node's own client, over TCP or TLS. */
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import { connect as connectTcp, type LookupFunction } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { PeerAddress } from '@warren/cluster'
import { keepSessionAlive } from '../streams/session-keepalive.ts'
import type { TlsIdentity } from '../tls/tls-identity.ts'

/** Measured: 1.6 to 2 times the throughput of the default 64 KiB. */
export const WINDOW_BYTES = 4 * 1024 * 1024
/**
 * Batches flow towards the dialer. This is twice a lane's own window, so that HTTP/2 does not limit a lane between two
 * sites. Measured with 80 ms of round trip: 100 MB/s, against 42 MB/s with 4 MiB.
 */
const DIALER_WINDOW_BYTES = 16 * 1024 * 1024
/** Node's limit also counts unsent data, which the lanes limit themselves. */
export const SESSION_MEGABYTES_MAX = 2048

interface ConnectOptions {
  readonly address: PeerAddress
  readonly tls?: TlsIdentity | undefined
  readonly tlsHost?: string | undefined
  readonly keepaliveMs: number
  readonly isSupervised?: (() => boolean) | undefined
  readonly onConnect?: (() => void) | undefined
  readonly lookup?: LookupFunction | undefined
}

/** Returns a session that is still connecting. Failures are reported by its 'error' event. */
export function connectSession({
  address,
  tls,
  tlsHost,
  keepaliveMs,
  isSupervised,
  lookup,
  onConnect,
}: ConnectOptions): ClientHttp2Session {
  const { host, clusterPort: port } = address
  const socket =
    tls === undefined
      ? connectTcp({ host, port, lookup, noDelay: true })
      : connectTls({ ...tls.dialOptions(tlsHost ?? host), host, port, lookup, ALPNProtocols: ['h2'] })
  if (onConnect !== undefined) socket.once('connect', onConnect)
  if (tls !== undefined) socket.setNoDelay(true)
  // Some hosts are invalid in a URL (`node.1`, `fe80::1%eth0`), so only the socket and the requests name the host.
  const session = connectHttp2(`${tls === undefined ? 'http' : 'https'}://warren`, {
    createConnection: () => socket,
    settings: { enablePush: false, initialWindowSize: DIALER_WINDOW_BYTES },
    maxSessionMemory: SESSION_MEGABYTES_MAX,
  })
  session.once('connect', () => {
    if (!session.destroyed) session.setLocalWindowSize(DIALER_WINDOW_BYTES)
  })
  keepSessionAlive(session, keepaliveMs, isSupervised)
  return session
}
