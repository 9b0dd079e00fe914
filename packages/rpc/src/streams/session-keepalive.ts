import type { Http2Session } from 'node:http2'
import { KEEPALIVE_TIMEOUT_TEXT } from '../tls/tls-texts.ts'

/**
 * Sends a PING (RFC 9113 §6.7) every `intervalMs`, and closes the session if nothing has arrived since the previous one.
 * An unresponsive peer is therefore detected within twice `intervalMs`. Any received byte counts, because on a full link
 * the acknowledgement of a PING waits behind megabytes of data. While `isSupervised` is true, the session stays open.
 */
export function keepSessionAlive(session: Http2Session, intervalMs: () => number, isSupervised?: () => boolean): void {
  let bytesAtPing: number | undefined
  const check = () => {
    if (session.destroyed) return
    timer = checkLater() // The peer gets a whole interval, however late this check has run.
    if (session.connecting) return
    const { bytesRead } = session.socket
    if (bytesRead === bytesAtPing) {
      if (isSupervised?.() !== true) session.destroy(new Error(KEEPALIVE_TIMEOUT_TEXT))
      return
    }

    bytesAtPing = bytesRead
    session.ping(() => {
      // The acknowledgement counts as received bytes.
    })
  }
  // Bytes may have arrived while this process was blocked, so pending input is read first.
  const checkLater = (): NodeJS.Timeout => setTimeout(() => setImmediate(check), intervalMs())
  let timer = checkLater()
  session.once('close', () => clearTimeout(timer))
}
