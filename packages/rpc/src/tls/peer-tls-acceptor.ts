/** Terminates TLS on the inter-node port, for dialers with a certificate and for those with the cookie's key. */
import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import { COOKIE_MISMATCH_TEXT, type Cookie } from '../auth/cookie.ts'
import { COOKIE_CONTEXT, isCookieIdentity, listenerKey } from './cookie-tls.ts'
import type { TlsIdentity } from './tls-identity.ts'
import { NO_CERTIFICATE_TEXT, NO_COOKIE_KEY_TEXT, refusedDialerText } from './tls-texts.ts'

interface PeerTlsAcceptorOptions {
  /** Undefined if the node has no certificate. */
  readonly tls: TlsIdentity | undefined
  /** Undefined if every dialer needs a certificate. */
  readonly cookie: Cookie | undefined
  /** The dialer has a valid certificate or the cookie. Exactly one of these three is called for each connection. */
  readonly onSecure: (socket: TLSSocket) => void
  readonly onRefused: (address: string, reason: string) => void
  /** The connection closed during the handshake, without a TLS error. */
  readonly onAbandoned: (address: string) => void
}

interface Handshake {
  /** The reason to report if the connection closes before the handshake ends. */
  failure: string | undefined
  hasCookieKey: boolean
}

export class PeerTlsAcceptor {
  readonly #options: PeerTlsAcceptorOptions
  /** The unfinished handshakes, by the dialer's address. */
  readonly #handshakes = new Map<string, Handshake>()
  /** Created for the first connection, and again after each renewal of the certificate. */
  #current: { readonly context: object; readonly server: Server } | undefined = undefined

  constructor(options: PeerTlsAcceptorOptions) {
    this.#options = options
  }

  /** Takes over an accepted connection that has not been read from, or whose bytes were put back. */
  accept(socket: Socket): void {
    const address = addressOf(socket)
    const handshake: Handshake = { failure: undefined, hasCookieKey: false }
    this.#handshakes.set(address, handshake)
    socket.once('close', () => {
      if (!this.#handshakes.delete(address)) return
      if (handshake.failure === undefined) this.#options.onAbandoned(address)
      else this.#options.onRefused(address, handshake.failure)
    })
    this.#server().emit('connection', socket)
  }

  #server(): Server {
    const { tls } = this.#options
    const context = tls?.contextOptions ?? COOKIE_CONTEXT
    if (this.#current?.context === context) return this.#current.server

    // `rejectUnauthorized` is off so that the reason can be logged. `#secured` destroys unauthorised sockets.
    const server = createServer({
      ...context,
      ALPNProtocols: ['h2'],
      requestCert: tls !== undefined,
      rejectUnauthorized: false,
      pskCallback: (socket, identity) => this.#keyFor(socket, identity),
    })
    server.on('secureConnection', (socket) => this.#secured(socket))
    server.on('tlsClientError', (error, socket) => {
      const handshake = this.#handshakes.get(addressOf(socket))
      if (handshake !== undefined && isTlsError(error))
        handshake.failure ??= tls === undefined ? `${NO_COOKIE_KEY_TEXT} (${error.message.trim()})` : error.message
      socket.destroy()
    })
    this.#current = { context, server }
    return server
  }

  #keyFor(socket: TLSSocket, identity: string): Uint8Array | null {
    const { cookie } = this.#options
    const handshake = this.#handshakes.get(addressOf(socket))
    if (handshake === undefined || !isCookieIdentity(identity)) return null
    if (cookie === undefined) {
      handshake.failure = NO_CERTIFICATE_TEXT // The dialer learns this from the certificate that it now receives.
      return null
    }

    const { key, isKnown } = listenerKey(cookie, identity)
    handshake.hasCookieKey = isKnown
    if (!isKnown) handshake.failure = COOKIE_MISMATCH_TEXT
    return key
  }

  #secured(socket: TLSSocket): void {
    const address = addressOf(socket)
    const hasCookieKey = this.#handshakes.get(address)?.hasCookieKey === true
    this.#handshakes.delete(address)
    socket.on('error', () => {
      // 'close' follows and notifies the connection's streams.
    })

    // OpenSSL reports the use of a pre-shared key as a resumed session. Any other resumed session has no certificate.
    const isAuthorized = socket.isSessionReused()
      ? hasCookieKey
      : socket.authorized && socket.getPeerX509Certificate() !== undefined
    if (isAuthorized && socket.alpnProtocol === 'h2') {
      this.#options.onSecure(socket)
      return
    }
    this.#options.onRefused(address, refusedDialerText(socket))
    socket.destroy()
  }
}

/** False for the errors of the connection itself, such as a reset. */
function isTlsError({ code }: NodeJS.ErrnoException): boolean {
  return code?.startsWith('ERR_SSL_') === true
}

function addressOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}
