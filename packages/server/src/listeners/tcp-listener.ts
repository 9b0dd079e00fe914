/** Accepts the connections of a TCP port or a Unix domain socket, and passes them to a protocol. */
import type { IncomingHttpHeaders } from 'node:http'
import { createServer, type ListenOptions, type Server, type Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { TlsFacts, TransportFacts } from '@warren/broker'
import type { Address, SocketOptions } from '@warren/config'
import type { Cause, Log } from '@warren/kernel'
import type { ListenerSnapshot } from '@warren/operations'
import { acceptedSocket, RepeatedLines } from '@warren/platform'
import type { Broker, Protocol, ProtocolConnection } from '@warren/session'
import { HeaderSwitch } from './header-switch.ts'
import type { HostNames } from './options/host-names.ts'
import { acceptedBytesOf, enforceSendTimeout } from './options/send-timeout.ts'
import type { PreLoginLimiter } from './pre-login-limiter.ts'
import type { Endpoints } from './sockets/proxy-header.ts'
import { takeProxyHeader } from './sockets/proxy-reader.ts'
import { resetSocket } from './sockets/reset-socket.ts'
import { readInto } from './sockets/shared-read-buffer.ts'
import { SocketTransport, type TransportDependencies } from './socket-transport.ts'
import { encryptInSlices } from './tls/sliced-encryption.ts'
import { TlsRecords } from './tls/tls-records.ts'
import { type AcceptedClient, type ListenerTls, TlsAcceptor } from './sockets/tls-acceptor.ts'
import { readBeforeFailure } from './sockets/unread-input.ts'
import { allowSlowWebSocketReading } from './web-socket/slow-reading.ts'
import type { WebSocketAcceptor, WebSocketOptions } from './web-socket/web-socket-acceptor.ts'

const READ_BYTES = 262_144
/** The system caps the accept backlog at `net.core.somaxconn`. */
const BACKLOG = 65_535
const NO_BYTES = Buffer.alloc(0)

/** The dependencies that the listeners of all protocols share. */
export interface ListenerDependencies extends TransportDependencies {
  readonly broker: Broker
  readonly log: Log
  readonly preLoginLimiter: PreLoginLimiter
  /** The other nodes of the group listen on the same ports, and the kernel spreads the connections. */
  readonly sharesPorts?: boolean
  /** Absent without `reverse_dns_lookups`. */
  readonly hostNames?: HostNames | undefined
  /** The time limit for the PROXY header; undefined if the PROXY protocol is off. */
  readonly proxyTimeoutMs: number | undefined
}

/** One row of the node's listener table. */
export interface ListenerSpec extends SocketOptions {
  readonly protocol: Protocol
  readonly address: Address
  /** For a Unix domain socket. `address` then only describes both ends of its connections. */
  readonly path?: string | undefined
  /** Every user may connect to the Unix domain socket, whatever the umask. */
  readonly isOpenToAll?: boolean
  /** Undefined for plain TCP. */
  readonly tls?: ListenerTls | undefined
  /** The setting that chooses the port, for the error about a port in use. */
  readonly setting: string
  /** Serves the clients whose protocol header asks for AMQP 1.0. */
  readonly amqp10?: Protocol | undefined
  readonly webSocket?: WebSocketOptions | undefined
  /** The plugin that the listener belongs to. */
  readonly plugin?: string
  /** If present, it replaces the value in `ListenerDependencies`. */
  readonly proxyTimeoutMs?: number | undefined
  readonly connections?: ConnectionCount | undefined
}

/** A connection limit that several listeners share. */
export interface ConnectionCount {
  readonly max: number
  open: number
}

/** The socket's callbacks exist before the connection does. */
type Client = { connection: ProtocolConnection | undefined; transport: SocketTransport | undefined }

export class TcpListener {
  readonly spec: ListenerSpec
  readonly #server: Server
  readonly #dependencies: ListenerDependencies
  readonly #refusals: RepeatedLines
  readonly #readBuffer = Buffer.allocUnsafeSlow(READ_BYTES)
  readonly #tls: TlsAcceptor | undefined
  readonly #webSocket: WebSocketAcceptor | undefined

  private constructor(
    spec: ListenerSpec,
    dependencies: ListenerDependencies,
    webSocket: WebSocketAcceptor | undefined,
  ) {
    const { log } = dependencies
    const { tls } = spec
    this.spec = spec
    this.#dependencies = { ...dependencies, ...spec }
    this.#webSocket = webSocket
    this.#refusals = new RepeatedLines(log)
    this.#server = createServer({
      pauseOnConnect: true,
      noDelay: spec.delaysWrites !== true,
      allowHalfOpen: false,
      keepAlive: spec.keepsAlive,
    })
    this.#server.on('connection', (accepted) => this.#arrive(accepted))
    this.#server.on('drop', (facts) => log.warn('connection dropped at the listener', { peer: facts?.remoteAddress }))
    this.#tls =
      tls &&
      new TlsAcceptor(
        tls,
        {
          log,
          scheduler: dependencies.broker.turn.scheduler,
          onFailure: (peer, reason, cause) => this.#recordRefusal(peer, reason, cause),
        },
        (socket, acceptedClient, facts) => this.#begin(socket, acceptedClient, facts),
      )
  }

  /** Resolves once the port accepts; rejects with the system's error (EADDRINUSE, EACCES, ...). */
  static async listen(spec: ListenerSpec, dependencies: ListenerDependencies): Promise<TcpListener> {
    const webSocket =
      spec.webSocket && new (await import('./web-socket/web-socket-acceptor.ts')).WebSocketAcceptor(spec.webSocket)
    const listener = new TcpListener(spec, dependencies, webSocket)
    await new Promise<void>((resolve, reject) => {
      listener.#server.once('error', reject)
      listener.#server.listen({ ...listenOptions(spec, dependencies.sharesPorts), backlog: BACKLOG }, () => {
        listener.#server.off('error', reject)
        // A later error is one failed accept, for example without a free file descriptor. The listener continues.
        listener.#server.on('error', (error) => dependencies.log.error('accept failed', { reason: error.message }))
        resolve()
      })
    })

    // On a dual-stack socket, Node.js sets only the traffic class of IPv6.
    if (spec.typeOfService && (spec.address.host ?? '::') === '::')
      dependencies.log.warn('socket option tos needs a listener address such as 0.0.0.0 for IPv4 clients', {
        port: listener.port,
      })
    return listener
  }

  get port(): number {
    const address = this.#server.address()
    return typeof address === 'object' && address !== null ? address.port : 0
  }

  /** The entry for `status`, health checks and the HTTP API. */
  snapshot(): ListenerSnapshot {
    const { protocol, address, tls, webSocket } = this.spec
    const place = { interface: address.host ?? '[::]', port: this.port }
    const purpose = webSocket === undefined ? protocol.title : `${protocol.title} over WebSockets`
    if (tls === undefined)
      return { ...place, protocol: webSocket === undefined ? protocol.name : `http/${webSocket.name}`, purpose }
    const { expiry } = tls.keeper
    if (webSocket === undefined)
      return { ...place, protocol: `${protocol.name}/ssl`, purpose: `${purpose} over TLS`, ...expiry }
    return { ...place, protocol: `https/${webSocket.name}`, purpose: `${purpose} with TLS`, ...expiry }
  }

  /** Stops accepting. Existing connections stay open. */
  close(): void {
    this.#server.close()
    this.#tls?.close()
  }

  #arrive(accepted: Socket): void {
    const { broker, proxyTimeoutMs, preLoginLimiter } = this.#dependencies
    const {
      path,
      address: { host = '' },
    } = this.spec
    const own = path === undefined ? endpointsOf(accepted) : { peerHost: host, peerPort: 0, host, port: 0 }
    if (own === undefined) {
      accepted.destroy() // The client has already disconnected.
      return
    }
    if (!this.#count(accepted)) {
      this.#refuse(accepted, own, `max_connections of ${this.spec.plugin} reached`)
      return
    }
    if (this.spec.typeOfService) this.#setTypeOfService(accepted, own, this.spec.typeOfService)
    // Accepting faster than clients log in would exceed the limits for unauthenticated connections.
    if (preLoginLimiter.isFarBelowLimits) broker.turn.scheduler.turnEnd.extend()

    if (proxyTimeoutMs === undefined) {
      this.#enter(accepted, own, NO_BYTES)
      return
    }
    const settled = preLoginLimiter.admit(undefined)
    if (settled === undefined) {
      this.#refuse(accepted, own)
      return
    }
    accepted.once('close', settled)
    takeProxyHeader(accepted, proxyTimeoutMs, {
      taken: (endpoints, rest) => {
        settled()
        this.#enter(accepted, endpoints ?? own, rest)
      },
      refused: (reason) => this.#refused(`${own.peerHost}:${own.peerPort}`, reason, 'protocolError'),
    })
  }

  #setTypeOfService(
    socket: Socket & { setTypeOfService?(value: number): unknown },
    own: Endpoints,
    value: number,
  ): void {
    try {
      socket.setTypeOfService?.(value)
    } catch (error) {
      this.#refusals.warn('socket option tos not applied', `${own.peerHost}:${own.peerPort}`, String(error))
    }
  }

  /** Returns false at the plugin's connection limit. */
  #count(accepted: Socket): boolean {
    const { connections } = this.spec
    if (connections === undefined) return true
    if (connections.open >= connections.max) return false
    connections.open += 1
    accepted.once('close', () => {
      connections.open -= 1
    })
    return true
  }

  /** `rest` is the input that was read together with the PROXY header. */
  #enter(accepted: Socket, endpoints: Endpoints, rest: Buffer): void {
    // The client of a trusted proxy is not known before its upgrade request.
    const isProxy = this.spec.webSocket?.proxies?.includes(endpoints.peerHost) === true
    const settled = this.#dependencies.preLoginLimiter.admit(isProxy ? undefined : endpoints.peerHost)
    if (settled === undefined) {
      this.#refuse(accepted, endpoints)
      return
    }
    accepted.on('close', settled)
    const acceptedClient = { endpoints, settled }
    if (this.#tls !== undefined) this.#tls.accept(accepted, acceptedClient, rest)
    else if (this.#webSocket !== undefined) this.#upgrade(accepted, acceptedClient, rest, undefined)
    else this.#accept(accepted, acceptedClient, rest)
  }

  #refuse(accepted: Socket, { peerHost, peerPort }: Endpoints, reason = 'too many unauthenticated connections'): void {
    accepted.destroy()
    this.#refused(`${peerHost}:${peerPort}`, reason, 'countLimit')
  }

  /** The client was refused before it had a connection in the broker. */
  #refused(peer: string, reason: string, cause: Cause): void {
    this.#refusals.warn('connection refused', peer, reason)
    this.#recordRefusal(peer, reason, cause)
  }

  #recordRefusal(peer: string, reason: string, cause: Cause): void {
    const client = { connection: peer, name: '', protocol: this.spec.protocol.metricsLabel, vhost: '', user: '' }
    this.#dependencies.broker.refusals.record({ cause, outcome: 'close', client, detail: reason })
  }

  #accept(socket: Socket, acceptedClient: AcceptedClient, rest: Buffer): void {
    const client: Client = { connection: undefined, transport: undefined }
    const sharesBuffer = readInto(socket, this.#readBuffer, this.#onRead(client))
    this.#connect(socket, socket, client, acceptedClient, undefined)
    if (client.transport !== undefined) client.transport.descriptor = descriptorOf(socket)
    if (rest.length > 0 && !socket.destroyed) this.#received(client, rest, rest.length)
    if (sharesBuffer) this.#readBeforeFailure(socket, client)
    else this.#listenTo(socket, client)
    socket.resume()
  }

  #readBeforeFailure(socket: Socket, client: Client): void {
    const { transport } = client
    if (transport === undefined) return
    readBeforeFailure(socket, transport, this.#readBuffer, (bytes) => {
      const { fence, broker } = this.#dependencies
      const { input, waitingInput } = broker.memory.shares
      // The socket's remaining input joins the kept input, for as long as the two shares have memory for it.
      const hasMemory = input.bytes + waitingInput.bytes < input.limitBytes + waitingInput.limitBytes
      if (hasMemory && transport.hasKeptInput) return transport.keepsInput(this.#readBuffer, bytes)

      transport.deliverKeptInput()
      // A failed socket does not wait for the fence.
      if (!transport.isLoggedIn || fence.holdsInput || transport.hasHeldInput) return false
      client.connection?.receive(this.#readBuffer, bytes)
      return input.bytes < input.limitBytes
    })
  }

  /** Starts a connection after its TLS handshake. */
  #begin(socket: TLSSocket, acceptedClient: AcceptedClient, tls: TlsFacts): void {
    encryptInSlices(socket)
    if (this.#webSocket !== undefined) {
      this.#upgrade(socket, acceptedClient, NO_BYTES, tls)
      return
    }
    const client: Client = { connection: undefined, transport: undefined }
    this.#connect(socket, acceptedSocket(socket), client, acceptedClient, tls)
    const records = new TlsRecords(socket)
    if (client.transport !== undefined) client.transport.tlsRecords = records
    const onRead = (bytes: number): void => {
      records.decrypted(bytes)
      this.#received(client, this.#readBuffer, bytes)
    }
    if (!readInto(socket, this.#readBuffer, onRead)) this.#listenTo(socket, client)
    socket.resume()
  }

  /** `tcp` is `socket`, or the socket below it with TLS. */
  #connect(
    socket: Socket,
    tcp: Socket | undefined,
    client: Client,
    { endpoints, settled }: AcceptedClient,
    tls: TlsFacts | undefined,
  ): void {
    socket.setNoDelay(this.spec.delaysWrites !== true)
    let failure: Error | undefined
    socket.on('error', (error) => {
      failure = error
    })
    const transport = new SocketTransport(socket, this.#dependencies, this.#facts(endpoints, tls), () => {
      settled()
      if (this.spec.resets === true && tcp !== undefined) transport.reset = () => resetSocket(socket, tcp)
    })
    transport.allowSlowReading(socket, (chunk, bytes) => this.#deliver(client, chunk, bytes))
    socket.on('close', () => transport.socketClosed(failure, () => client.connection?.transportClosed(failure)))
    this.#serve(client, transport, socket)
  }

  /** The client counts as unauthenticated during the HTTP upgrade too. */
  #upgrade(socket: Socket, peer: AcceptedClient, rest: Buffer, tls: TlsFacts | undefined): void {
    let admitted: AcceptedClient | undefined
    this.#webSocket?.accept(socket, rest, {
      refused: (reason) =>
        this.#refused(`${peer.endpoints.peerHost}:${peer.endpoints.peerPort}`, reason, 'protocolError'),
      admit: (headers) => {
        admitted = this.#admitForwarded(socket, peer, headers)
        return admitted !== undefined
      },
      upgraded: (stream, { credentials, isRelayed }) => {
        const { endpoints, settled } = admitted ?? peer
        const client: Client = { connection: undefined, transport: undefined }
        const transport = new SocketTransport(stream, this.#dependencies, this.#facts(endpoints, tls), () => {
          settled()
          stream.loggedIn()
        })
        transport.httpCredentials = credentials
        transport.isRelayed = isRelayed
        if (socket instanceof TLSSocket) {
          const records = new TlsRecords(socket)
          transport.tlsRecords = records
          socket.on('data', ({ length }: Buffer) => records.decrypted(length))
        }
        allowSlowWebSocketReading(transport, socket)
        stream.listen(
          (chunk) => this.#deliver(client, chunk, chunk.length),
          (error, cause) => {
            if (cause !== undefined) transport.recordClose(cause, error?.message)
            transport.socketClosed(error, () => client.connection?.transportClosed(error))
          },
        )
        this.#serve(client, transport, socket)
      },
    })
  }

  /** Replaces a trusted proxy by its client. Closes the socket and returns undefined if the client is at its limit. */
  #admitForwarded(socket: Socket, peer: AcceptedClient, headers: IncomingHttpHeaders): AcceptedClient | undefined {
    const proxies = this.spec.webSocket?.proxies
    if (proxies?.includes(peer.endpoints.peerHost) !== true) return peer
    // The port stays the proxy's, which tells the connections of one client apart.
    const endpoints = { ...peer.endpoints, peerHost: proxies.clientOf(peer.endpoints.peerHost, headers) }
    peer.settled()
    const settled = this.#dependencies.preLoginLimiter.admit(endpoints.peerHost)
    if (settled === undefined) {
      this.#refuse(socket, endpoints)
      return undefined
    }
    socket.once('close', settled)
    return { endpoints, settled }
  }

  #facts(endpoints: Endpoints, tls: TlsFacts | undefined): TransportFacts {
    const { plugin, webSocket } = this.spec
    const { hostNames } = this.#dependencies
    return Object.freeze({
      ...endpoints,
      ...(hostNames && { peerHostName: hostNames.of(endpoints.peerHost), hostName: hostNames.of(endpoints.host) }),
      ...(tls === undefined ? {} : { tls }),
      ...(plugin === undefined ? {} : { plugin }),
      ...(webSocket === undefined ? {} : { isWebSocket: true as const }),
    })
  }

  #serve(client: Client, transport: SocketTransport, socket: Socket): void {
    const { broker } = this.#dependencies
    const { protocol, amqp10, sendTimeoutMs } = this.spec
    transport.outputProgress = () => acceptedBytesOf(socket) + transport.directBytes
    if (sendTimeoutMs !== undefined)
      enforceSendTimeout(socket, sendTimeoutMs, transport.outputProgress, (reason) =>
        transport.recordClose('stalledReader', reason),
      )
    client.transport = transport
    client.connection = protocol.accept(transport, broker)
    if (amqp10 === undefined) return
    const startOther = (): ProtocolConnection => {
      // The AMQP 0-9-1 connection that this one replaces is not counted.
      broker.counters.connectionsOpened -= 1
      broker.counters.connectionsClosed -= 1
      return amqp10.accept(transport, broker)
    }
    client.connection = new HeaderSwitch(client.connection, startOther, (connection) => {
      client.connection = connection
    })
  }

  #onRead(client: Client): (bytes: number) => void {
    return (bytes) => this.#received(client, this.#readBuffer, bytes)
  }

  #listenTo(socket: Socket, client: Client): void {
    socket.on('data', (chunk: Buffer) => this.#received(client, chunk, chunk.length))
  }

  #received(client: Client, chunk: Buffer, bytes: number): void {
    if (client.transport?.keepsInput(chunk, bytes) !== true) this.#deliver(client, chunk, bytes)
  }

  #deliver({ connection, transport }: Client, chunk: Buffer, bytes: number): void {
    const { fence } = this.#dependencies
    // FENCE-2: a chunk that was in flight must not overtake the connection's held input.
    if (!fence.holdsInput && transport?.hasHeldInput !== true) {
      connection?.receive(chunk, bytes)
      return
    }
    const copy = Buffer.from(chunk.subarray(0, bytes)) // The shared buffer is filled again after this call.
    transport?.holdReading()
    const goOn = () => transport?.releaseReading()
    fence.waitWithInput(() => {
      connection?.receive(copy, copy.length)
      goOn()
    }, goOn)
  }
}

export function listenOptions(
  { path, isOpenToAll = false, address: { host, port } }: ListenerSpec,
  reusePort = false,
): ListenOptions {
  if (path !== undefined) return { path, readableAll: isOpenToAll, writableAll: isOpenToAll }
  return { port, reusePort, ...(host === undefined ? {} : { host }) }
}

/** Negative on Windows, and in runtimes that hide the handle. */
function descriptorOf(socket: Socket): number {
  const handle: { readonly fd?: unknown } | null | undefined = Reflect.get(socket, '_handle')
  return typeof handle?.fd === 'number' ? handle.fd : -1
}

/** Undefined if the client has already disconnected. */
function endpointsOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): Endpoints | undefined {
  if (remoteAddress === undefined) return undefined
  return {
    peerHost: plainAddress(remoteAddress),
    peerPort: remotePort ?? 0,
    host: plainAddress(localAddress ?? 'unknown'),
    port: localPort ?? 0,
  }
}

/** `::ffff:127.0.0.1` is an IPv4 client on a dual-stack socket. */
function plainAddress(address: string): string {
  return address.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address
}
