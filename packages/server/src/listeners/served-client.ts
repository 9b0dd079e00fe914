/**
 * The main thread's part of one accepted client: its place in the listener's limits, and the way of its input through
 * the fence to its protocol. The socket may be on this thread or on an I/O thread, and a plain one can change between them.
 */
import type { Socket } from 'node:net'
import type { TransportFacts } from '@warren/broker'
import { type Cause, present } from '@warren/kernel'
import type { Account } from '@warren/resources'
import type { ProtocolConnection } from '@warren/session'
import { HeaderSwitch } from './header-switch.ts'
import type { ListenerDependencies, ListenerSpec } from './listener-spec.ts'
import { type ClientSocket, SocketTransport } from './socket-transport.ts'
import { OpenSocket, type ReadOptions } from './sockets/open-socket.ts'
import type { Endpoints } from './sockets/proxy-header.ts'
import { isTransferable, wasTransferred } from './sockets/socket-internals.ts'
import type { SocketFacts, SocketOwner } from './sockets/socket-opener.ts'
import { FramedSocket } from './threads/framed-socket.ts'
import type { IoThreads } from './threads/io-threads.ts'
import type { RingSocket } from './threads/ring-socket.ts'
import type { ThreadClient } from './threads/thread-sockets.ts'
import { allowSlowWebSocketReading } from './web-socket/slow-reading.ts'

/** A plain socket moves after this many reads on a busy node. A move costs about as much as twenty reads save. */
const READS_BEFORE_MOVE = 64

/** What the clients of one listener share. */
export interface ListenerContext {
  readonly spec: ListenerSpec
  readonly dependencies: ListenerDependencies
  readonly readOptions: ReadOptions
  /** Undefined if the listener's sockets stay on the main thread. */
  readonly io: { readonly threads: IoThreads; readonly listener: number } | undefined
  /** Reports a client at a limit on unauthenticated connections. */
  refusedAtLimit(endpoints: Endpoints): void
}

export class ServedClient implements SocketOwner, ThreadClient {
  readonly #context: ListenerContext
  readonly #fence: ListenerDependencies['fence']
  /** Ends the count as an unauthenticated connection. */
  #settled: (() => void) | undefined = undefined
  #isCounted = true
  #transport: SocketTransport | undefined = undefined
  #connection: ProtocolConnection | undefined = undefined
  /** After the handshakes, one of these two is set. */
  #ownSocket: OpenSocket | undefined = undefined
  #ringSocket: RingSocket | undefined = undefined
  #framedSocket: FramedSocket | undefined = undefined
  /** Set while the socket is one that could move to an I/O thread. */
  #threads: IoThreads | undefined = undefined
  #busyReads = 0
  /** Set by the login. It pays for the connection's data between the threads. */
  #vhostAccount: Account | undefined = undefined

  /** The client counts towards the node's sockets and its plugin's connection limit until its socket closes. */
  constructor(context: ListenerContext) {
    this.#context = context
    this.#fence = context.dependencies.fence
    this.#count(1)
  }

  /** Counts the client as unauthenticated under `address`, in place of an earlier count. Reports a refusal. */
  isReadmitted(endpoints: Endpoints, address: string | undefined): boolean {
    if (!this.#isCounted) return false
    this.#settle()
    this.#settled = this.#context.dependencies.preLoginLimiter.admit(address)
    if (this.#settled === undefined) this.#context.refusedAtLimit(endpoints)
    return this.#settled !== undefined
  }

  readmit(endpoints: Endpoints, address: string | undefined, done: (isAdmitted: boolean) => void): void {
    done(this.isReadmitted(endpoints, address))
  }

  /** `tcp` is the client's socket on this thread, below any TLS. */
  watch(tcp: Socket): void {
    tcp.once('close', () => {
      if (!wasTransferred(tcp)) this.#leaveLimits()
    })
  }

  opened(socket: OpenSocket, facts: SocketFacts): void {
    const transport = this.#createTransport(socket.stream, facts)
    this.#useOwnSocket(socket, transport)
    this.#startProtocol(transport)
    socket.read(this, transport, this.#context.readOptions)
  }

  openedOnThread(socket: RingSocket, facts: SocketFacts): void {
    const { webSocket } = this.#context.spec
    this.#framedSocket =
      webSocket && new FramedSocket(socket, { ...webSocket, frameLength: present(webSocket.frameLength) })
    const transport = this.#createTransport(this.#framedSocket ?? socket, facts)
    this.#useRingSocket(socket, transport)
    this.#startProtocol(transport)
  }

  get canChangeSocket(): boolean {
    return this.#transport?.isIdle === true
  }

  returned(tcp: Socket): void {
    const transport = present(this.#transport)
    const socket = new OpenSocket(tcp)
    tcp.allowHalfOpen = false // The I/O thread has left the client's end to this thread.
    transport.replaceSocket(tcp)
    this.watch(tcp)
    this.#useOwnSocket(socket, transport)
    socket.read(this, transport, this.#context.readOptions)
  }

  /** Hot path. */
  received(chunk: Buffer, bytes: number): void {
    if (this.#threads?.takesPlainSockets === true) this.#countBusyRead(this.#threads)
    // A WebSocket on this thread keeps its input before it is parsed.
    const isKept = this.#ownSocket?.webSocket === undefined && this.#transport?.keepsInput(chunk, bytes) === true
    if (!isKept) this.#deliver(chunk, bytes)
  }

  receivedAfterFailure(chunk: Buffer, bytes: number): boolean {
    const transport = present(this.#transport)
    const { input, waitingInput } = this.#context.dependencies.broker.memory.shares
    // The socket's remaining input joins the kept input, for as long as the two shares have memory for it.
    const hasMemory = input.bytes + waitingInput.bytes < input.limitBytes + waitingInput.limitBytes
    if (hasMemory && transport.hasKeptInput) return transport.keepsInput(chunk, bytes)

    transport.deliverKeptInput()
    // A failed socket does not wait for the fence.
    if (!transport.isLoggedIn || this.#fence.holdsInput || transport.hasHeldInput) return false
    this.#connection?.receive(chunk, bytes)
    return input.bytes < input.limitBytes
  }

  closing(cause: Cause, detail: string): void {
    this.#transport?.recordClose(cause, detail)
  }

  closed(error: Error | undefined, cause: Cause | undefined): void {
    this.#leaveLimits()
    this.#framedSocket?.closed()
    if (cause !== undefined) this.#transport?.recordClose(cause, error?.message)
    this.#transport?.socketClosed(error, () => this.#connection?.transportClosed(error))
  }

  #settle(): void {
    this.#settled?.()
    this.#settled = undefined
  }

  #leaveLimits(): void {
    this.#settle()
    if (this.#isCounted) this.#count(-1)
    this.#isCounted = false
  }

  #count(change: 1 | -1): void {
    const { spec, dependencies } = this.#context
    if (spec.connections !== undefined) spec.connections.open += change
    if (dependencies.clientSockets !== undefined) dependencies.clientSockets.open += change
  }

  #createTransport(socket: ClientSocket, facts: SocketFacts): SocketTransport {
    const { spec, dependencies } = this.#context
    const transport = new SocketTransport(socket, dependencies, this.#transportFacts(facts), (vhostAccount) => {
      this.#settle()
      this.#vhostAccount = vhostAccount
      this.#ringSocket?.chargeTo(vhostAccount)
      this.#loginEnded(true)
      if (spec.resets === true) transport.reset = () => this.#reset()
    })
    transport.refused = () => this.#loginEnded(false)
    transport.httpCredentials = facts.credentials
    transport.isRelayed = facts.isRelayed === true
    transport.outputProgress = () => this.#ownSocket?.acceptedBytes(transport) ?? this.#ringSocket?.outputProgress ?? 0
    this.#transport = transport
    return transport
  }

  #transportFacts({ endpoints, tls }: SocketFacts): TransportFacts {
    const { plugin, webSocket } = this.#context.spec
    const { hostNames } = this.#context.dependencies
    return Object.freeze({
      ...endpoints,
      ...(hostNames && { peerHostName: hostNames.of(endpoints.peerHost), hostName: hostNames.of(endpoints.host) }),
      ...(tls === undefined ? {} : { tls }),
      ...(plugin === undefined ? {} : { plugin }),
      ...(webSocket === undefined ? {} : { isWebSocket: true as const }),
    })
  }

  #loginEnded(isLoggedIn: boolean): void {
    this.#ownSocket?.loginEnded(isLoggedIn)
    this.#ringSocket?.loginEnded(isLoggedIn)
  }

  #reset(): void {
    this.#ownSocket?.reset()
    this.#ringSocket?.destroy(true)
  }

  #useOwnSocket(own: OpenSocket, transport: SocketTransport): void {
    this.#ownSocket = own
    this.#ringSocket = undefined
    this.#threads = own.isPlain ? this.#context.io?.threads : undefined
    transport.tlsRecords = own.tlsRecords
    if (own.webSocket === undefined)
      transport.allowSlowReading(own.socket, (chunk, bytes) => this.#deliver(chunk, bytes))
    else allowSlowWebSocketReading(transport, own.socket)
  }

  #useRingSocket(socket: RingSocket, transport: SocketTransport): void {
    this.#ownSocket = undefined
    this.#ringSocket = socket
    this.#threads = undefined
    if (this.#vhostAccount !== undefined) socket.chargeTo(this.#vhostAccount)
    transport.allowSlowReading(socket, (chunk, bytes) => this.#deliver(chunk, bytes))
  }

  /** A socket cannot move during its own read. */
  #countBusyRead(threads: IoThreads): void {
    this.#busyReads += 1
    if (this.#busyReads < READS_BEFORE_MOVE && !threads.movesAll) return
    this.#threads = undefined
    setImmediate(() => {
      this.#threads = threads
      if (threads.takesPlainSockets) this.#move()
    })
  }

  /** A socket with unsent output or waiting input stays, until a later read finds it without. */
  #move(): void {
    const { socket } = present(this.#ownSocket)
    const transport = present(this.#transport)
    if (!transport.isIdle || !isTransferable(socket)) return
    const { threads, listener } = present(this.#context.io)
    const ringSocket = threads.move(listener, socket, this)
    if (ringSocket === undefined) return
    this.#busyReads = 0
    transport.replaceSocket(ringSocket)
    this.#useRingSocket(ringSocket, transport)
  }

  #startProtocol(transport: SocketTransport): void {
    const { broker } = this.#context.dependencies
    const { protocol, amqp10 } = this.#context.spec
    this.#connection = protocol.accept(transport, broker)
    if (amqp10 === undefined) return
    const startOther = (): ProtocolConnection => {
      // The AMQP 0-9-1 connection that this one replaces is not counted.
      broker.counters.connectionsOpened -= 1
      broker.counters.connectionsClosed -= 1
      return amqp10.accept(transport, broker)
    }
    this.#connection = new HeaderSwitch(this.#connection, startOther, (connection) => {
      this.#connection = connection
    })
  }

  /** Hot path. */
  #deliver(chunk: Buffer, bytes: number): void {
    const fence = this.#fence
    const connection = this.#connection
    const transport = this.#transport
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
