/** Performs the TLS handshake of accepted client connections before the protocol receives them. */
import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import type { TlsFacts } from '@warren/broker'
import type { CertificateName } from '@warren/config'
import type { Cause, Log, Scheduler } from '@warren/kernel'
import type { CertificateReloader } from '@warren/platform'
import { acceptedSocket, awaitHello, guardedOptions, guardTls, HandshakeQueue, tlsFacts } from '@warren/platform'
import type { Endpoints } from './proxy-header.ts'

/** An accepted client before the protocol takes it. */
export interface AcceptedClient {
  readonly endpoints: Endpoints
  /** Called when the client has logged in or disconnected. */
  readonly settled: () => void
}

export interface ListenerTls {
  readonly keeper: CertificateReloader
  readonly handshakeMs: number
  /** The certificate field that holds the user name. */
  readonly userName: CertificateName
  /** The certificate field that holds an MQTT client identifier. */
  readonly clientId?: CertificateName | undefined
}

interface TlsDependencies {
  readonly log: Log
  readonly scheduler: Scheduler
  /** Called for each handshake that fails. */
  readonly onFailure: (peer: string, reason: string, cause: Cause) => void
}

export class TlsAcceptor {
  readonly #server: Server
  readonly #handshakeMs: number
  readonly #log: Log
  readonly #unguard: () => void
  readonly #acceptedClients = new WeakMap<Socket, AcceptedClient>()
  readonly #handshakes: HandshakeQueue

  /** `secured` is called after the handshake, once any required client certificate has been verified. */
  constructor(
    { keeper, handshakeMs, userName, clientId }: ListenerTls,
    { log, scheduler, onFailure }: TlsDependencies,
    secured: (socket: TLSSocket, acceptedClient: AcceptedClient, facts: TlsFacts) => void,
  ) {
    this.#handshakeMs = handshakeMs
    this.#log = log
    this.#server = createServer(guardedOptions(keeper, handshakeMs))
    this.#handshakes = new HandshakeQueue(scheduler, (accepted) => this.#server.emit('connection', accepted))
    this.#unguard = guardTls(
      this.#server,
      keeper,
      log,
      (accepted) => {
        const { peerHost, peerPort } = this.#acceptedClients.get(accepted)?.endpoints ?? {}
        return { address: `${peerHost}:${peerPort}`, headerBytes: accepted.bytesRead - accepted.readableLength }
      },
      onFailure,
    )
    this.#server.on('secureConnection', (socket) => {
      const accepted = acceptedSocket(socket)
      const acceptedClient = accepted && this.#acceptedClients.get(accepted)
      if (socket.destroyed) return
      if (acceptedClient === undefined) socket.destroy()
      else secured(socket, acceptedClient, tlsFacts(socket, userName, clientId))
    })
  }

  /** `rest` is the input that was read together with the PROXY header. */
  accept(accepted: Socket, acceptedClient: AcceptedClient, rest: Buffer): void {
    this.#acceptedClients.set(accepted, acceptedClient)
    // The socket has no other error listener until its handshake begins, and an unhandled error would end the process.
    accepted.on('error', () => undefined)
    if (rest.length > 0) {
      accepted.unshift(rest)
      this.#handshakes.add(accepted)
      return
    }
    const onClose = (): void => {
      const { peerHost, peerPort } = acceptedClient.endpoints
      this.#log.debug('connection closed before a byte was sent', { address: `${peerHost}:${peerPort}` })
    }
    awaitHello(accepted, this.#handshakeMs, { onHello: () => this.#handshakes.add(accepted), onClose })
  }

  /** Handshakes in progress still complete. */
  close(): void {
    this.#unguard()
  }
}
