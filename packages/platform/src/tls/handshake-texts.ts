/** Explains why the TLS handshake with a client failed, based on the error codes of OpenSSL and Node. */
import type { TLSSocket } from 'node:tls'
import type { TlsConfig } from '@warren/config'
import { nameLine } from './server-certificate.ts'
import { intermediateCount } from './trust.ts'

/** The first pattern that matches Node's error code applies. */
const FAILURES: readonly (readonly [RegExp, string])[] = [
  [/HTTP_REQUEST/, 'the client sent plain HTTP'],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH|RECORD/, 'the client is not using TLS'],
  [/ALERT_UNKNOWN_CA/, 'the client does not trust the CA of the server certificate'],
  [/ALERT_CERTIFICATE_EXPIRED/, 'the client reports that the server certificate has expired'],
  [/ALERT_(?:BAD_|UNSUPPORTED_)?CERTIFICATE/, 'the client rejected the server certificate'],
  [/UNSUPPORTED_PROTOCOL|VERSION_TOO_LOW|ALERT_PROTOCOL_VERSION/, 'no TLS version in common'],
  [/NO_SHARED_CIPHER|NO_SUITABLE|ALERT_HANDSHAKE_FAILURE/, 'no cipher suite in common'],
  [/DID_NOT_RETURN_A_CERTIFICATE/, 'the client sent no certificate, but fail_if_no_peer_cert is set'],
  [/HANDSHAKE_TIMEOUT/, 'the handshake timed out'],
  [/ECONNRESET|EPIPE/, 'the client aborted the handshake; it may not trust the server certificate or its host name'],
]

const CERTIFICATE_FAILURES: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: "the client's certificate has expired",
  CERT_REVOKED: "the client's certificate has been revoked",
  UNABLE_TO_GET_CRL: "crl_sources has no revocation list for a CA of the client's certificate",
  CRL_HAS_EXPIRED: 'the revocation list of a CA has expired: install a current one',
  CERT_NOT_YET_VALID: "the client's certificate is not valid yet",
  INVALID_PURPOSE: "the extendedKeyUsage of the client's certificate does not allow clientAuth",
}

export function brokenHandshakeText(error: NodeJS.ErrnoException, socket: TLSSocket): string {
  const judged: unknown = socket.authorizationError // A code, whatever the type says.
  if (typeof judged === 'string') return certificateText(judged)
  const code = error.code ?? error.message
  return `${FAILURES.find(([pattern]) => pattern.test(code))?.[1] ?? 'the handshake failed'} (${code})`
}

/** Checks the client's certificate after the handshake. Returns the reason for rejecting it, if there is one. */
export function clientRefusal(socket: TLSSocket, config: TlsConfig): string | undefined {
  if (!config.asksCertificate) return undefined
  const certificate = socket.getPeerX509Certificate()
  // A resumed session counts as authorized even if its first connection sent no certificate.
  if (certificate === undefined) return config.needsCertificate ? 'the client sent no certificate' : undefined
  const subject = nameLine(certificate.subject)
  if (!socket.authorized) return `${certificateText(String(socket.authorizationError))}: ${subject}`
  const between = intermediateCount(socket.getPeerCertificate(true))
  if (between <= config.depth) return undefined
  return `the client's certificate chain has ${between} intermediate CAs, but depth is ${config.depth}: ${subject}`
}

function certificateText(code: string): string {
  return `${CERTIFICATE_FAILURES[code] ?? "the client's certificate was not issued by a CA in cacertfile"} (${code})`
}
