/**
 * The local certificate and the trusted CAs. Both sides of a connection present a certificate from a trusted CA, and
 * the dialer also checks the host name. The cookie handshake still runs inside TLS.
 *
 * The lanes, the listener and the probes of a node share one identity, so a renewal applies to all their new connections.
 */
import { constants } from 'node:crypto'
import { isIP, type Socket } from 'node:net'
import {
  checkServerIdentity,
  createSecureContext,
  createServer,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls'
import { hostMismatchText, refusedDialerText } from './tls-texts.ts'

export const HANDSHAKE_MS = 5000 // The same as the listener's handshake timeout.
const LOOPBACK = /^(?:127\.|::1$)/

/**
 * The steps by which a cluster switches TLS on: none, `allow`, `prefer`, `require`. Neighbouring steps work together, and no
 * failed handshake makes a node fall back to an unencrypted connection.
 */
export type TlsMode = 'allow' | 'prefer' | 'require'

interface TlsIdentityParts {
  readonly mode: TlsMode
  /** The certificates and the key are PEM text. */
  readonly authorities: readonly string[]
  readonly chain: string
  readonly key: string
  readonly subject: string
  readonly expiresAtMs: number
  readonly checksHost: boolean
  /** A node on the loopback address is on this machine, so its certificate may match this host instead. */
  readonly ownHost: string | undefined
}

export interface TlsDialOptions {
  readonly secureContext: SecureContext
  readonly checkServerIdentity: typeof checkServerIdentity
  readonly servername?: string
}

interface TlsAcceptor {
  /** Takes over an accepted connection that has not been read from, or whose bytes were put back. */
  accept(socket: Socket): void
}

/** Exactly one of these is called for each accepted connection. */
interface TlsAcceptorListener {
  /** The dialer has a valid certificate. */
  onSecure(socket: TLSSocket): void
  onRefused(address: string, reason: string): void
  /** The connection closed during the handshake, without a TLS error. */
  onAbandoned(address: string): void
}

export class TlsIdentity {
  #parts: TlsIdentityParts
  #dialContext: SecureContext

  constructor(parts: TlsIdentityParts) {
    this.#parts = parts
    this.#dialContext = createSecureContext(contextOptions(parts))
  }

  get mode(): TlsMode {
    return this.#parts.mode
  }

  get subject(): string {
    return this.#parts.subject
  }

  get expiresAtMs(): number {
    return this.#parts.expiresAtMs
  }

  /** Takes over the certificate and the CAs of `renewed`. The previous CAs are no longer trusted. */
  renew(renewed: TlsIdentity): void {
    this.#parts = renewed.#parts
    this.#dialContext = renewed.#dialContext
  }

  /** Options for a connection to `host`, which is a name or an address without brackets. */
  dialOptions(host: string): TlsDialOptions {
    return {
      secureContext: this.#dialContext,
      checkServerIdentity: this.#checkerOf(host),
      ...(isIP(host) === 0 && { servername: host }), // RFC 6066 §3 forbids an address in SNI.
    }
  }

  acceptor({ onSecure, onRefused, onAbandoned }: TlsAcceptorListener): TlsAcceptor {
    let served = this.#parts
    /** For each unfinished handshake, the TLS error to report when its connection closes, if there was one. */
    const handshaking = new Map<string, string | undefined>()
    // `rejectUnauthorized` is off so that the reason can be logged. Unauthorised sockets are destroyed below.
    const server = createServer({
      ...contextOptions(served),
      ALPNProtocols: ['h2'],
      requestCert: true,
      rejectUnauthorized: false,
    })
    server.on('secureConnection', (socket) => {
      const address = addressOf(socket)
      handshaking.delete(address)
      socket.on('error', () => {
        // 'close' follows and notifies the connection's streams.
      })
      if (isAuthorized(socket) && socket.alpnProtocol === 'h2') return onSecure(socket)
      onRefused(address, refusedDialerText(socket))
      socket.destroy()
    })
    server.on('tlsClientError', (error, socket) => {
      const address = addressOf(socket)
      if (handshaking.has(address) && isTlsError(error)) handshaking.set(address, error.message)
      socket.destroy()
    })
    return {
      accept: (socket) => {
        if (served !== this.#parts) {
          served = this.#parts
          server.setSecureContext(contextOptions(served))
        }
        const address = addressOf(socket)
        handshaking.set(address, undefined)
        socket.once('close', () => {
          const reason = handshaking.get(address)
          const wasHandshaking = handshaking.delete(address)
          if (!wasHandshaking) return
          if (reason === undefined) onAbandoned(address)
          else onRefused(address, reason)
        })
        server.emit('connection', socket)
      },
    }
  }

  #checkerOf(host: string): (announced: string, certificate: PeerCertificate) => Error | undefined {
    const { checksHost, ownHost } = this.#parts
    const hosts = ownHost !== undefined && LOOPBACK.test(host) ? [host, ownHost] : [host]
    return (_announced, certificate) => {
      const isFitting = hosts.some((name) => checkServerIdentity(name, certificate) === undefined)
      return isFitting || !checksHost ? undefined : new Error(mismatchText(host, certificate))
    }
  }
}

/** `setSecureContext` resets every option that it is not given. */
function contextOptions({ authorities, chain, key }: TlsIdentityParts): SecureContextOptions {
  return { ca: [...authorities], cert: chain, key, secureOptions: constants.SSL_OP_NO_TICKET }
}

/**
 * Resumed sessions are refused, because Node treats one as authorised without a certificate (VerifyPeerCertificate).
 */
function isAuthorized(socket: TLSSocket): boolean {
  return socket.authorized && socket.getPeerX509Certificate() !== undefined && !socket.isSessionReused()
}

/** False for the errors of the connection itself, such as a reset. */
function isTlsError({ code }: NodeJS.ErrnoException): boolean {
  return code?.startsWith('ERR_SSL_') === true
}

function addressOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}

function mismatchText(host: string, { subjectaltname, subject }: PeerCertificate): string {
  return hostMismatchText(host, subjectaltname ?? `CN=${String(subject.CN)}`)
}
