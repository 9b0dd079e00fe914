/** What every port with TLS does alike: judges clients' certificates, says why a handshake failed, takes a renewed certificate. */
import type { Socket } from 'node:net'
import type { TLSSocket, TlsOptions, Server as TlsServer } from 'node:tls'
import type { Log } from '@warren/kernel'
import { RepeatedLines } from '../logging/repeated-lines.ts'
import type { CertificateKeeper } from './certificate-keeper.ts'
import { brokenHandshakeText, clientRefusal } from './handshake-texts.ts'

/** For the constructor of the server that `guardTls` is given. */
export function guardedOptions({ current, config, hosts }: CertificateKeeper, handshakeMs: number): TlsOptions {
  const { asksCertificate, needsCertificate } = config
  // With `rejectUnauthorized` a client without a certificate is told so, by the alert of its own.
  const asked = { requestCert: asksCertificate, rejectUnauthorized: needsCertificate }
  const byHost = hosts.size === 0 ? {} : { SNICallback: hosts.choose }
  return { ...current.options, ...asked, ...byHost, handshakeTimeout: handshakeMs }
}

/** Of a connection that was accepted. */
export interface Accepted {
  /** With its port. */
  readonly address: string
  /** Read before TLS began. */
  readonly headerBytes: number
}

/** Whoever listens to `secureConnection` after this finds sockets of refused clients destroyed. Returns how to end it. */
export function guardTls(
  server: TlsServer,
  keeper: CertificateKeeper,
  log: Log,
  factsOf: (accepted: Socket) => Accepted = factsOfSocket,
): () => void {
  const lines = new RepeatedLines(log)
  const facts = new WeakMap<object, Accepted>()
  const addressOf = (socket: TLSSocket): string => facts.get(acceptedSocket(socket) ?? socket)?.address ?? 'unknown'
  const failed = (socket: TLSSocket, reason: string): void => {
    lines.warn('TLS handshake failed', addressOf(socket), reason)
    socket.destroy()
  }
  server.prependListener('connection', (accepted: Socket) => {
    facts.set(accepted, factsOf(accepted))
  })
  server.prependListener('secureConnection', (socket) => {
    try {
      const refusal = clientRefusal(socket, keeper.config)
      if (refusal !== undefined) failed(socket, refusal)
    } catch (error) {
      // Node parses the certificate only now, and any client can send a malformed one.
      failed(socket, `the client's certificate cannot be read (${String(error)})`)
    }
  })
  server.on('tlsClientError', (error, socket) => {
    const accepted = acceptedSocket(socket)
    const headerBytes = accepted && facts.get(accepted)?.headerBytes
    if (accepted === undefined || accepted.bytesRead !== headerBytes) {
      failed(socket, brokenHandshakeText(error, socket))
      return
    }
    // Nothing was said: a load balancer that looks whether the port is open.
    log.debug('connection closed before a byte was sent', { address: addressOf(socket) })
    socket.destroy()
  })
  return keeper.onRenewed(({ options }) => server.setSecureContext(options))
}

function factsOfSocket({ remoteAddress, remotePort }: Socket): Accepted {
  return { address: `${remoteAddress}:${remotePort}`, headerBytes: 0 }
}

/** The connection below TLS. By a name of Node's own: the socket above it has forgotten its address by the time that it is closed. */
export function acceptedSocket(socket: TLSSocket): Socket | undefined {
  const parent: unknown = Reflect.get(socket, '_parent')
  return typeof parent === 'object' && parent !== null ? (parent as Socket) : undefined
}
