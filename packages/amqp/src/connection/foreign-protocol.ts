/** Recognises clients of other protocols, for the log. */

const TLS_HANDSHAKE = 0x16
const TLS_MAJOR = 3
const HTTP_METHOD = /^(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|CONNECT|TRACE|PRI) /
const AMQP = 'AMQP'

/** Names the protocol from the first eight bytes of a connection. */
export function foreignProtocol(bytes: Buffer): string {
  if (bytes[0] === TLS_HANDSHAKE && bytes[1] === TLS_MAJOR) return 'TLS'
  const text = bytes.toString('latin1')
  if (HTTP_METHOD.test(text)) return 'HTTP'
  if (!text.startsWith(AMQP)) return `unknown, begins with ${bytes.toString('hex')}`
  // "AMQP" is followed by a protocol id, then major, minor and revision. Before 0-9-1, id and class came first (AMQP
  // 1.0 part 2 §2.2, AMQP 0-8 §4.2.2).
  const [id, major, minor, revision] = bytes.subarray(AMQP.length)
  return major === 1 && minor === 0 ? 'AMQP 1.0' : `AMQP with version bytes ${id} ${major} ${minor} ${revision}`
}
