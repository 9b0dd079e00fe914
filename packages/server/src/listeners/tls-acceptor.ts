/** The TLS side of a port for AMQP clients: between a connection that was accepted and one that the broker may hear of. */
import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import type { TlsFacts } from '@warren/broker'
import type { CertificateName } from '@warren/config'
import type { Log } from '@warren/kernel'
import type { CertificateKeeper } from '@warren/platform'
import { acceptedSocket, awaitHello, guardedOptions, guardTls, HandshakeQueue, tlsFacts } from '@warren/platform'
import type { Newcomer } from './tcp-listener.ts'

export interface ListenerTls {
  readonly keeper: CertificateKeeper
  readonly handshakeMs: number
  /** Whose name a client's certificate has. */
  readonly userName: CertificateName
}

export class TlsAcceptor {
  readonly #server: Server
  readonly #handshakeMs: number
  readonly #log: Log
  readonly #unguard: () => void
  readonly #newcomers = new WeakMap<Socket, Newcomer>()
  readonly #handshakes = new HandshakeQueue((accepted: Socket) => {
    if (!accepted.destroyed) this.#server.emit('connection', accepted)
  })

  /** `secured` is called when the handshake is done and the client's certificate, if one is asked for, is good. */
  constructor(
    { keeper, handshakeMs, userName }: ListenerTls,
    log: Log,
    secured: (socket: TLSSocket, newcomer: Newcomer, facts: TlsFacts) => void,
  ) {
    this.#handshakeMs = handshakeMs
    this.#log = log
    this.#server = createServer(guardedOptions(keeper, handshakeMs))
    this.#unguard = guardTls(this.#server, keeper, log, (accepted) => {
      const { peerHost, peerPort } = this.#newcomers.get(accepted)?.endpoints ?? {}
      return { address: `${peerHost}:${peerPort}`, headerBytes: accepted.bytesRead - accepted.readableLength }
    })
    this.#server.on('secureConnection', (socket) => {
      const accepted = acceptedSocket(socket)
      const newcomer = accepted && this.#newcomers.get(accepted)
      if (socket.destroyed) return
      if (newcomer === undefined) socket.destroy()
      else secured(socket, newcomer, tlsFacts(socket, userName))
    })
  }

  /** `rest`: what has been read of it. */
  accept(accepted: Socket, newcomer: Newcomer, rest: Buffer): void {
    this.#newcomers.set(accepted, newcomer)
    // Nobody else listens until its handshake begins, and an error without a listener would end the process. 'close' follows.
    accepted.on('error', () => undefined)
    if (rest.length > 0) {
      accepted.unshift(rest)
      this.#handshakes.add(accepted)
      return
    }
    const silent = (): void => {
      const { peerHost, peerPort } = newcomer.endpoints
      this.#log.debug('connection closed before a byte was sent', { address: `${peerHost}:${peerPort}` })
    }
    awaitHello(accepted, this.#handshakeMs, { spoken: () => this.#handshakes.add(accepted), silent })
  }

  /** Handshakes under way are finished. */
  close(): void {
    this.#unguard()
  }
}
