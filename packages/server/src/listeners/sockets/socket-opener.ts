/**
 * Takes a listener's accepted sockets through the PROXY header, the TLS handshake and the WebSocket upgrade. It runs on
 * the main thread or on an I/O thread, so it leaves the node's limits to each socket's `SocketOwner`.
 */
import type { Socket } from 'node:net'
import type { Credentials } from '@warren/auth'
import type { TlsFacts } from '@warren/broker'
import type { Cause, Log } from '@warren/kernel'
import type { HandshakeScheduler } from '@warren/platform/client-sockets'
import { encryptInSlices } from '../tls/sliced-encryption.ts'
import type { WebSocketAcceptor, WebSocketOptions } from '../web-socket/web-socket-acceptor.ts'
import { OpenSocket } from './open-socket.ts'
import type { Endpoints } from './proxy-header.ts'
import { takeProxyHeader } from './proxy-reader.ts'
import { type ListenerTls, TlsAcceptor, type TlsClient } from './tls-acceptor.ts'

const NO_BYTES = Buffer.alloc(0)

export interface OpenerSettings {
  /** The time limit for the PROXY header; undefined if the PROXY protocol is off. */
  readonly proxyTimeoutMs: number | undefined
  readonly tls: ListenerTls | undefined
  readonly webSocket: WebSocketOptions | undefined
}

/** A client that was closed before it had a connection in the broker. */
export interface Refusal {
  readonly event: 'connection refused' | 'TLS handshake failed'
  readonly peer: string
  readonly reason: string
  readonly cause: Cause
}

export interface OpenerDependencies {
  readonly log: Pick<Log, 'debug' | 'warn'>
  readonly scheduler: HandshakeScheduler
  readonly refused: (refusal: Refusal) => void
}

/** What the steps have found out about a client. Plain data, which `postMessage` can copy. */
export interface SocketFacts {
  readonly endpoints: Endpoints
  readonly tls?: TlsFacts | undefined
  /** From the `Authorization` header of a WebSocket's upgrade request. */
  readonly credentials?: Credentials | undefined
  /** See `Transport.isRelayed`. */
  readonly isRelayed?: boolean
}

export interface SocketOwner {
  /** A header has named the client. `address` is the one to count it under, unless a further header will replace it. */
  readmit(endpoints: Endpoints, address: string | undefined, done: (isAdmitted: boolean) => void): void
  opened(socket: OpenSocket, facts: SocketFacts): void
}

type Opening = TlsClient & { readonly owner: SocketOwner }

/** The address under which a client counts as unauthenticated. A trusted proxy names its client only in the upgrade. */
export function countedAddress({ peerHost }: Endpoints, webSocket: WebSocketOptions | undefined): string | undefined {
  return webSocket?.proxies?.includes(peerHost) === true ? undefined : peerHost
}

export class SocketOpener {
  readonly #settings: OpenerSettings
  readonly #dependencies: OpenerDependencies
  readonly #tls: TlsAcceptor<Opening> | undefined
  readonly #webSocket: WebSocketAcceptor | undefined

  private constructor(settings: OpenerSettings, dependencies: OpenerDependencies, webSocket?: WebSocketAcceptor) {
    const { log, scheduler, refused } = dependencies
    const onFailure = (peer: string, reason: string, cause: Cause): void =>
      refused({ event: 'TLS handshake failed', peer, reason, cause })
    this.#settings = settings
    this.#dependencies = dependencies
    this.#webSocket = webSocket
    this.#tls =
      settings.tls &&
      new TlsAcceptor(settings.tls, { log, scheduler, onFailure }, (socket, opening, tls) => {
        encryptInSlices(socket)
        this.#finish(socket, opening, NO_BYTES, tls)
      })
  }

  static async create(settings: OpenerSettings, dependencies: OpenerDependencies): Promise<SocketOpener> {
    const webSocket =
      settings.webSocket &&
      new (await import('../web-socket/web-socket-acceptor.ts')).WebSocketAcceptor(settings.webSocket)
    return new SocketOpener(settings, dependencies, webSocket)
  }

  /** `accepted` has not been read. It is closed if a step fails. */
  open(accepted: Socket, own: Endpoints, owner: SocketOwner): void {
    const { proxyTimeoutMs, webSocket } = this.#settings
    if (proxyTimeoutMs === undefined) {
      this.#secure(accepted, { endpoints: own, owner }, NO_BYTES)
      return
    }
    takeProxyHeader(accepted, proxyTimeoutMs, {
      taken: (endpoints = own, rest) =>
        owner.readmit(endpoints, countedAddress(endpoints, webSocket), (isAdmitted) => {
          if (isAdmitted && !accepted.destroyed) this.#secure(accepted, { endpoints, owner }, rest)
          else accepted.destroy()
        }),
      refused: (reason) => this.#refused(own, reason),
    })
  }

  /** Handshakes in progress still complete. */
  close(): void {
    this.#tls?.close()
  }

  /** `rest` is the input that was read together with the PROXY header. */
  #secure(accepted: Socket, opening: Opening, rest: Buffer): void {
    if (this.#tls === undefined) this.#finish(accepted, opening, rest, undefined)
    else this.#tls.accept(accepted, opening, rest)
  }

  #finish(socket: Socket, opening: Opening, rest: Buffer, tls: TlsFacts | undefined): void {
    const { endpoints: peer, owner, loginEnded } = opening
    if (this.#webSocket === undefined) {
      owner.opened(new OpenSocket(socket, { rest, loginEnded }), { endpoints: peer, tls })
      return
    }
    const proxies = this.#settings.webSocket?.proxies
    let endpoints = peer
    this.#webSocket.accept(socket, rest, {
      refused: (reason) => this.#refused(peer, reason),
      admit: (headers, done) => {
        if (proxies?.includes(peer.peerHost) !== true) return done(true)
        // The port stays the proxy's, which tells the connections of one client apart.
        endpoints = { ...peer, peerHost: proxies.clientOf(peer.peerHost, headers) }
        owner.readmit(endpoints, endpoints.peerHost, done)
      },
      upgraded: (webSocket, facts) =>
        owner.opened(new OpenSocket(socket, { webSocket, loginEnded }), { endpoints, tls, ...facts }),
    })
  }

  #refused({ peerHost, peerPort }: Endpoints, reason: string): void {
    const peer = `${peerHost}:${peerPort}`
    this.#dependencies.refused({ event: 'connection refused', peer, reason, cause: 'protocolError' })
  }
}
