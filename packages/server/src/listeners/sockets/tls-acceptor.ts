/** Performs the TLS handshake of accepted client connections before the protocol receives them. */
import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket } from 'node:tls'
import type { TlsFacts } from '@warren/broker'
import type { CertificateName } from '@warren/config'
import type { Cause, Log } from '@warren/kernel'
import {
  acceptedSocket,
  awaitHello,
  guardedOptions,
  guardTls,
  HandshakeQueue,
  type HandshakeScheduler,
  type ListenerCertificates,
  tlsFacts,
} from '@warren/platform/client-sockets'
import type { Endpoints } from './proxy-header.ts'

export interface ListenerTls {
  readonly keeper: ListenerCertificates
  readonly handshakeMs: number
  /** The certificate field that holds the user name. */
  readonly userName: CertificateName
  /** The certificate field that holds an MQTT client identifier. */
  readonly clientId?: CertificateName | undefined
}

interface TlsDependencies {
  readonly log: Pick<Log, 'debug' | 'warn'>
  readonly scheduler: HandshakeScheduler
  /** Called for each handshake that fails. */
  readonly onFailure: (peer: string, reason: string, cause: Cause) => void
}

export interface TlsClient {
  readonly endpoints: Endpoints
  /** Set by `TlsAcceptor`. Call it when the node has accepted or refused the client's login. */
  loginEnded?: () => void
}

export class TlsAcceptor<Client extends TlsClient> {
  readonly #server: Server
  readonly #handshakeMs: number
  readonly #log: Pick<Log, 'debug' | 'warn'>
  readonly #unguard: () => void
  readonly #clients = new WeakMap<Socket, Client>()
  readonly #handshakes: HandshakeQueue

  /** `secured` is called after the handshake, once any required client certificate has been verified. */
  constructor(
    { keeper, handshakeMs, userName, clientId }: ListenerTls,
    { log, scheduler, onFailure }: TlsDependencies,
    secured: (socket: TLSSocket, client: Client, facts: TlsFacts) => void,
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
        const { peerHost, peerPort } = this.#clients.get(accepted)?.endpoints ?? {}
        return { address: `${peerHost}:${peerPort}`, headerBytes: accepted.bytesRead - accepted.readableLength }
      },
      onFailure,
    )
    this.#server.on('secureConnection', (socket) => {
      const accepted = acceptedSocket(socket)
      const client = accepted && this.#clients.get(accepted)
      if (socket.destroyed) return
      if (client === undefined) socket.destroy()
      else secured(socket, client, tlsFacts(socket, userName, clientId))
    })
  }

  /** `rest` is the input that was read together with the PROXY header. */
  accept(accepted: Socket, client: Client, rest: Buffer): void {
    this.#clients.set(accepted, client)
    // The socket has no other error listener until its handshake begins, and an unhandled error would end the process.
    accepted.on('error', () => undefined)
    const onHello = (): void => {
      client.loginEnded = this.#handshakes.addUntilLogin(accepted, client.endpoints.peerHost)
    }
    if (rest.length > 0) {
      accepted.unshift(rest)
      onHello()
      return
    }
    const onClose = (): void => {
      const { peerHost, peerPort } = client.endpoints
      this.#log.debug('connection closed before a byte was sent', { address: `${peerHost}:${peerPort}` })
    }
    awaitHello(accepted, this.#handshakeMs, { onHello, onClose })
  }

  /** Handshakes in progress still complete. */
  close(): void {
    this.#unguard()
  }
}
