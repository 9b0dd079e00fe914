/** Opens the HTTP/2 connection of a lane with Node's own client, over TCP or TLS. */
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { keepSessionAlive } from '../streams/session-keepalive.ts'

/** Measured: 1.6 to 2 times the throughput of the default 64 KiB. */
export const WINDOW_BYTES = 4 * 1024 * 1024
/**
 * Batches flow towards the dialer. This is twice a lane's own window, so that HTTP/2 does not limit a lane between two
 * sites. Measured with 80 ms of round trip: 100 MB/s, against 42 MB/s with 4 MiB.
 */
const DIALER_WINDOW_BYTES = 16 * 1024 * 1024
/** Node's limit also counts unsent data, which the lanes limit themselves. */
export const SESSION_MEGABYTES_MAX = 2048

/** Returns a session that may still be connecting. Failures are reported by its 'error' event. */
export function connectSession(
  socket: Socket,
  keepaliveMs: (() => number) | undefined,
  isSupervised?: () => boolean,
): ClientHttp2Session {
  // Some hosts are invalid in a URL (`node.1`, `fe80::1%eth0`), so only the socket and the requests name the host.
  const session = connectHttp2(`${socket instanceof TLSSocket ? 'https' : 'http'}://warren`, {
    createConnection: () => socket,
    settings: { enablePush: false, initialWindowSize: DIALER_WINDOW_BYTES },
    maxSessionMemory: SESSION_MEGABYTES_MAX,
  })
  session.once('connect', () => {
    if (!session.destroyed) session.setLocalWindowSize(DIALER_WINDOW_BYTES)
  })
  if (keepaliveMs !== undefined) keepSessionAlive(session, keepaliveMs, isSupervised)
  return session
}
