/**
 * Sends the TLS alert that tells a client why its certificate is refused (RFC 8446 §6.2). Node.js lets OpenSSL complete
 * every handshake, checks the certificate afterwards, and has no call that sends an alert. The alert is therefore written
 * to the TCP socket, ahead of the records that OpenSSL has not sent yet, and the connection is closed in the same turn.
 *
 * No decision depends on this module: if an alert is missing or wrong, the client only gets a less helpful error.
 */
import { type CipherGCMTypes, createCipheriv, createHmac } from 'node:crypto'
import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { descriptorOf } from '../sockets/socket-handles.ts'

export const ALERTS = {
  badCertificate: 42,
  unsupportedCertificate: 43,
  certificateRevoked: 44,
  certificateExpired: 45,
  certificateUnknown: 46,
  unknownCa: 48,
  certificateRequired: 116,
} as const
export type Alert = keyof typeof ALERTS

const FATAL = 2
const ALERT_RECORD = 21
const ENCRYPTED_RECORD = 23
const TAG_BYTES = 16
const NONCE_BYTES = 12

/** The TLS 1.3 suites that Node.js enables. */
const SUITES: Readonly<Record<string, { readonly cipher: string; readonly keyBytes: number; readonly hash: string }>> =
  {
    TLS_AES_128_GCM_SHA256: { cipher: 'aes-128-gcm', keyBytes: 16, hash: 'sha256' },
    TLS_AES_256_GCM_SHA384: { cipher: 'aes-256-gcm', keyBytes: 32, hash: 'sha384' },
    TLS_CHACHA20_POLY1305_SHA256: { cipher: 'chacha20-poly1305', keyBytes: 32, hash: 'sha256' },
  }

/** Returns the server's TLS 1.3 traffic secret if this line of a `keylog` event has it. */
export function trafficSecretOf(line: Buffer): Buffer | undefined {
  const [label, , secret = ''] = line.toString('latin1').trim().split(' ')
  return label === 'SERVER_TRAFFIC_SECRET_0' ? Buffer.from(secret, 'hex') : undefined
}

/** Must be called in the `secure` event of `socket`. `tcp` is the socket below it. Returns false if nothing was sent. */
export function sendAlert(socket: TLSSocket, tcp: Socket, alert: Alert, secret: Buffer | undefined): boolean {
  const record = alertRecord(socket, alert, secret)
  const descriptor = descriptorOf(tcp)
  if (record === undefined || descriptor < 0) return false
  try {
    // A write through the stream could complete later, and would then be reported to the TLS layer as its own.
    return writeSync(descriptor, record) === record.length
  } catch {
    return false // The client has disconnected, or does not read.
  }
}

function alertRecord(socket: TLSSocket, alert: Alert, secret: Buffer | undefined): Buffer | undefined {
  const content = Buffer.of(FATAL, ALERTS[alert])
  if (socket.getProtocol() !== 'TLSv1.3') {
    // In a full TLS 1.2 handshake the server switches to encryption last, so the client still expects a clear record.
    return socket.isSessionReused() ? undefined : Buffer.concat([header(ALERT_RECORD, content.length), content])
  }
  const suite = SUITES[socket.getCipher().standardName]
  if (suite === undefined || secret === undefined) return undefined

  // RFC 8446 §5.2 and §5.3. This is the first record under the secret, so its nonce is the IV itself.
  const key = expandLabel(suite.hash, secret, 'key', suite.keyBytes)
  const nonce = expandLabel(suite.hash, secret, 'iv', NONCE_BYTES)
  const inner = Buffer.of(...content, ALERT_RECORD)
  const head = header(ENCRYPTED_RECORD, inner.length + TAG_BYTES)
  const cipher = createCipheriv(suite.cipher as CipherGCMTypes, key, nonce).setAAD(head) // ChaCha20 has the same methods.
  return Buffer.concat([head, cipher.update(inner), cipher.final(), cipher.getAuthTag()])
}

function header(type: number, length: number): Buffer {
  return Buffer.of(type, 3, 3, 0, length) // Both versions have the record version of TLS 1.2.
}

/** HKDF-Expand-Label with an empty context (RFC 8446 §7.1), for at most one block of output. */
function expandLabel(hash: string, secret: Buffer, label: string, bytes: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`)
  const info = Buffer.of(0, bytes, name.length, ...name, 0)
  return createHmac(hash, secret).update(info).update(Buffer.of(1)).digest().subarray(0, bytes)
}
