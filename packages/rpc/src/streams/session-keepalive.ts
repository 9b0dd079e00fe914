import type { Http2Session } from 'node:http2'
import { KEEPALIVE_TIMEOUT_TEXT } from '../tls/tls-texts.ts'

/**
 * Sends a PING (RFC 9113 §6.7) every `intervalMs` and closes the session if the previous one was not acknowledged. An
 * unresponsive peer is therefore detected within twice `intervalMs`.
 */
export function keepSessionAlive(session: Http2Session, intervalMs: number): void {
  let isAnswered = true
  const giveUp = () => {
    if (!isAnswered && !session.destroyed) session.destroy(new Error(KEEPALIVE_TIMEOUT_TEXT))
  }
  const timer = setInterval(() => {
    if (session.destroyed || session.connecting) return
    if (!isAnswered) {
      // The acknowledgement may have arrived while this process was blocked, so pending input is read first.
      setImmediate(giveUp)
      return
    }
    isAnswered = false
    session.ping((error) => {
      if (error === null) isAnswered = true
    })
  }, intervalMs)
  session.once('close', () => clearInterval(timer))
}
