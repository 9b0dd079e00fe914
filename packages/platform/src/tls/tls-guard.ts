/**
 * The behaviour of every TLS port: checks client certificates, logs why a handshake failed, and picks up renewed
 * certificates.
 */
import type { Socket } from 'node:net'
import type { TLSSocket, TlsOptions, Server as TlsServer } from 'node:tls'
import type { TlsConfig } from '@warren/config'
import type { Cause, Log } from '@warren/kernel'
import { nameLine } from '@warren/rpc'
import { RepeatedLines } from '../repeated-lines.ts'
import type { CertificateReloader } from './certificate-reloader.ts'
import { intermediateCount } from './trust.ts'

/** For the constructor of the server that `guardTls` is given. */
export function guardedOptions({ current, config, hosts }: CertificateReloader, handshakeMs: number): TlsOptions {
  const { asksCertificate, needsCertificate } = config
  // With `rejectUnauthorized`, a client without a certificate gets the specific TLS alert for that.
  const asked = { requestCert: asksCertificate, rejectUnauthorized: needsCertificate }
  const byHost = hosts.size === 0 ? {} : { SNICallback: hosts.choose }
  return { ...current.options, ...asked, ...byHost, handshakeTimeout: handshakeMs }
}

/** The details of an accepted connection. */
interface Accepted {
  /** Includes the port. */
  readonly address: string
  /** Read before TLS began. */
  readonly headerBytes: number
}

/**
 * `secureConnection` listeners that are added later see the sockets of refused clients as destroyed. Returns a function
 * that stops it.
 */
export function guardTls(
  server: TlsServer,
  reloader: CertificateReloader,
  log: Log,
  factsOf: (accepted: Socket) => Accepted = factsOfSocket,
  onFailure?: (peer: string, reason: string, cause: Cause) => void,
): () => void {
  const lines = new RepeatedLines(log)
  const facts = new WeakMap<object, Accepted>()
  const addressOf = (socket: TLSSocket): string => facts.get(acceptedSocket(socket) ?? socket)?.address ?? 'unknown'
  const failed = (socket: TLSSocket, reason: string, cause: Cause): void => {
    lines.warn('TLS handshake failed', addressOf(socket), reason)
    onFailure?.(addressOf(socket), reason, cause)
    socket.destroy()
  }
  server.prependListener('connection', (accepted: Socket) => {
    facts.set(accepted, factsOf(accepted))
  })
  server.prependListener('secureConnection', (socket) => {
    try {
      const refusal = clientRefusal(socket, reloader.config)
      if (refusal !== undefined) failed(socket, refusal, 'authenticationFailed')
    } catch (error) {
      // Node parses the certificate only now, and any client can send a malformed one.
      failed(socket, `the client's certificate cannot be read (${String(error)})`, 'authenticationFailed')
    }
  })
  server.on('tlsClientError', (error, socket) => {
    const accepted = acceptedSocket(socket)
    const headerBytes = accepted && facts.get(accepted)?.headerBytes
    if (accepted === undefined || accepted.bytesRead !== headerBytes) {
      failed(socket, brokenHandshakeText(error, socket), causeOfBrokenHandshake(error, socket))
      return
    }
    // The client sent nothing, like a load balancer's health check.
    log.debug('connection closed before a byte was sent', { address: addressOf(socket) })
    socket.destroy()
  })
  return reloader.onRenewed(({ options }) => server.setSecureContext(options))
}

function factsOfSocket({ remoteAddress, remotePort }: Socket): Accepted {
  return { address: `${remoteAddress}:${remotePort}`, headerBytes: 0 }
}

/**
 * The TCP socket below TLS, from an internal field of Node. The TLS socket has lost its address by the time it is
 * closed.
 */
export function acceptedSocket(socket: TLSSocket): Socket | undefined {
  const parent: unknown = Reflect.get(socket, '_parent')
  return typeof parent === 'object' && parent !== null ? (parent as Socket) : undefined
}

/** The first pattern that matches Node's error code applies. */
const FAILURES: readonly (readonly [RegExp, string])[] = [
  [/HTTP_REQUEST/, 'the client sent plain HTTP'],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH|RECORD/, 'the client is not using TLS'],
  [/ALERT_UNKNOWN_CA/, 'the client does not trust the CA of the server certificate'],
  [/ALERT_CERTIFICATE_EXPIRED/, 'the client reports that the server certificate has expired'],
  [/ALERT_(?:BAD_|UNSUPPORTED_)?CERTIFICATE/, 'the client rejected the server certificate'],
  [/UNSUPPORTED_PROTOCOL|VERSION_TOO_LOW|ALERT_PROTOCOL_VERSION/, 'no TLS version in common'],
  [/NO_SHARED_CIPHER|NO_SUITABLE|ALERT_HANDSHAKE_FAILURE/, 'no cipher suite in common'],
  [
    /DID_NOT_RETURN_A_CERTIFICATE/,
    'the client sent no certificate, which verify_peer requires unless fail_if_no_peer_cert = false',
  ],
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

/** Explains why the TLS handshake with a client failed, based on the error codes of OpenSSL and Node. */
function brokenHandshakeText(error: NodeJS.ErrnoException, socket: TLSSocket): string {
  const verificationCode: unknown = socket.authorizationError // Node sets an error code, although the declared type is Error.
  if (typeof verificationCode === 'string') return certificateText(verificationCode)
  const code = error.code ?? error.message
  return `${FAILURES.find(([pattern]) => pattern.test(code))?.[1] ?? 'the handshake failed'} (${code})`
}

function causeOfBrokenHandshake({ code = '' }: NodeJS.ErrnoException, socket: TLSSocket): Cause {
  const isCertificateRefused =
    typeof socket.authorizationError === 'string' || code.includes('DID_NOT_RETURN_A_CERTIFICATE')
  if (isCertificateRefused) return 'authenticationFailed'
  return code.includes('HANDSHAKE_TIMEOUT') ? 'handshakeTimeout' : 'protocolError'
}

/** Checks the client's certificate after the handshake. Returns the reason for rejecting it, if there is one. */
function clientRefusal(socket: TLSSocket, config: TlsConfig): string | undefined {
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
