/** Translates the TLS errors of OpenSSL and gRPC into messages for operators. */
import type { TLSSocket } from 'node:tls'
import { errorMessage } from '@warren/kernel'
import { status } from '../wire/grpc-status.ts'

/** A dialer that has timed out and one that rejects this node's certificate both just close the connection. */
export const ENDED_HANDSHAKE_TEXT =
  'the attempt was abandoned or timed out, as after a network outage; if this repeats, check the log of the other side'
export const NO_TLS_TEXT = 'the other side does not use TLS, and this node requires it'
export const NO_CERTIFICATE_TEXT = 'the other side has no certificate, and this node requires one'
export const NO_COOKIE_KEY_TEXT = 'the other side may expect a certificate, and this node has none'
export const CERTIFICATE_REQUIRED_TEXT = 'the node requires a certificate, and this side has none'
export const CANNOT_ENCRYPT_TEXT =
  'the node runs an old release of Warren, which cannot encrypt with the cookie. Upgrade it, or use the ctl of its release'

const CERTIFICATE_ERRORS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'its certificate has expired',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet',
  INVALID_PURPOSE: 'the extendedKeyUsage of its certificate does not fit',
  CERT_UNTRUSTED: 'its certificate is not trusted',
}

/** Explains why a dialer is refused after its TLS handshake. */
export function refusedDialerText(socket: TLSSocket): string {
  if (socket.alpnProtocol !== 'h2') return 'the other side does not ask for HTTP/2'
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return 'the other side sent no certificate'
  const error: unknown = socket.authorizationError // Despite its type, this is an error code.
  const code = errorMessage(error)
  const subject = nameLine(certificate.subject)
  return `${CERTIFICATE_ERRORS[code] ?? 'its certificate is not from a trusted CA'} (${subject}; ${code})`
}

export function hostMismatchText(host: string, names: string): string {
  return `the certificate is for ${names}, not for ${host}`
}

/** Maps the dialer's errors from OpenSSL and Node to messages. The first match wins. */
const DIAL_TEXTS: readonly (readonly [RegExp, (said: string) => string])[] = [
  [/wrong version number|alert protocol version/, () => 'the node does not use TLS, and this side requires it'],
  [/alert handshake failure/, () => 'the node has no certificate, and this side requires one'],
  [/certificate has expired/, () => "the node's certificate has expired"],
  [/certificate is not yet valid/, () => "the node's certificate is not valid yet"],
  [/unsuitable certificate purpose/, () => "the extendedKeyUsage of the node's certificate does not fit"],
  [/the certificate is for .*?, not for \S*[^\s.]/, (said) => said.replace(/^the/, "the node's")],
  [
    /self-signed certificate(?: in certificate chain)?|unable to (?:verify|get)[^.]*/,
    (said) => `the node's certificate is not from a trusted CA (${said})`,
  ],
  [/(?:ssl\/tls|sslv3|tlsv1|tlsv13) alert [a-z ]+/, (said) => `the node refused the TLS handshake (${said})`],
]

/** Explains a dial with the certificate `own` that failed because of TLS, or returns undefined. */
export function certificateDialText(
  { code, text }: { readonly code: number; readonly text: string },
  own: { readonly expiresAtMs: number },
): string | undefined {
  if (code !== status.UNAVAILABLE) return undefined
  for (const [pattern, meaning] of DIAL_TEXTS) {
    const said = pattern.exec(text)?.[0]
    if (said !== undefined) return meaning(said)
  }
  if (!text.includes('Failed to connect') && !text.includes(UNANSWERED_TEXT)) return undefined
  const isTimeout = text.includes(KEEPALIVE_TIMEOUT_TEXT) || text.includes('ETIMEDOUT')
  if (isTimeout) return undefined

  // In TLS 1.3 the dialer finishes its handshake first, so a rejected certificate appears only as a closed connection.
  if (own.expiresAtMs < Date.now())
    return `this side's certificate expired on ${new Date(own.expiresAtMs).toISOString()}`
  return "the node ended the connection after the TLS handshake; it may not accept this side's certificate: check its log"
}

/** Joins the lines of a subject or issuer. Older versions of Node report an empty name as undefined. */
export function nameLine(name: string | undefined): string {
  return (name ?? '').trim().replaceAll('\n', ', ')
}

/** Marks a connection that was established but closed before any response. */
export const UNANSWERED_TEXT = 'the connection ended without an answer'
/** Marks a connection that this side has closed, because a PING was not acknowledged. */
export const KEEPALIVE_TIMEOUT_TEXT = 'the other side does not answer'
