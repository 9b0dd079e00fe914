/**
 * The inter-node port: accepts connections, authenticates their streams with the cookie, and dispatches them by
 * purpose.
 *
 * ENCRYPT-2 With `required`, no unencrypted connection from another machine reaches HTTP/2.
 */
import { randomBytes } from 'node:crypto'
import { createServer, type Server as NetServer, type Socket } from 'node:net'
import type { DuplicateRefusal, PeerIdentity, ProcessGuard } from '@warren/cluster'
import type { Log } from '@warren/kernel'
import type { Cookie } from '../auth/cookie.ts'
import {
  type HandshakeError,
  HELLO_BYTES_MAX,
  ListenerHandshake,
  type ListenerStep,
  type Purpose,
  withRefusal,
} from '../auth/handshake.ts'
import { type ByteStream, CONTROL_PATH, DATA_PATH, EXECUTE_PATH, MESSAGE_BYTES_MAX } from '../streams/byte-stream.ts'
import type { ServerStream } from '../streams/server-stream.ts'
import type { Encryption } from '../tls/cookie-tls.ts'
import { PeerTlsAcceptor } from '../tls/peer-tls-acceptor.ts'
import { isSameMachine } from '../tls/same-machine.ts'
import type { TlsIdentity } from '../tls/tls-identity.ts'
import { ENDED_HANDSHAKE_TEXT, NO_TLS_TEXT } from '../tls/tls-texts.ts'
import { status } from '../wire/grpc-status.ts'
import { ConnectionGate } from './connection-gate.ts'
import { type CheckRelease, IDLE_PROBE_MS, keepaliveOf, statusOf } from './dial.ts'
import { GrpcServer } from './grpc-server.ts'

export interface OpenedStream {
  readonly stream: ByteStream
  readonly peer: PeerIdentity
  readonly purpose: Purpose
  /** Chosen by the dialer and known to both ends. */
  readonly id: string
}

interface PeerListenerOptions {
  /** Undefined listens on every interface. */
  readonly host: string | undefined
  /** With 0, the system chooses a port. */
  readonly port: number
  readonly cookie: Cookie
  /** In the mode `require`, only dialers with a certificate are accepted. */
  readonly tls?: TlsIdentity | undefined
  /** Applies to dialers without a certificate. */
  readonly encryption: Encryption
  readonly identity: () => PeerIdentity
  readonly log: Log
  /** Why an authenticated stream is refused (the application is stopped), or undefined to accept it. */
  readonly refusal: (purpose: Purpose) => string | undefined
  /** Decides about each authenticated stream, except those of ctl. */
  readonly guard: Pick<ProcessGuard, 'admit' | 'probedBy'>
  readonly checkRelease?: CheckRelease | undefined
  /** Applies to peers only; see `keepaliveOf`. */
  readonly keepaliveMs?: () => number | undefined
  /** As in `ControlListener`. */
  readonly isSupervised?: (peer: PeerIdentity['id']) => boolean
  /** Sets `stream.listener` before it returns. */
  readonly onOpen: (opened: OpenedStream) => void
}

const HANDSHAKE_MS = 5000
/**
 * Node reads nothing from an HTTP/2 connection during a write, which takes many seconds on a full link. So the receivers
 * of batches detect an unresponsive peer for both streams (DATALINK-2), and this time only frees abandoned connections.
 */
const BATCH_SENDER_KEEPALIVE_MS = 300_000
const UNPROVEN_MAX = 64 // Applies separately to unauthenticated connections and streams.
const STREAMS_PER_CONNECTION_MAX = 16
const REJECTED_NAMES_MAX = 100
const TEXT_LENGTH_MAX = 300
const REJECTED_AGAIN_MS = 600_000 // A peer that keeps trying is logged again after this time.

export class PeerListener {
  readonly #options: PeerListenerOptions
  readonly #net: NetServer
  readonly #server: GrpcServer
  readonly #acceptor: PeerTlsAcceptor
  readonly #gate = new ConnectionGate({ unprovenMax: UNPROVEN_MAX, unprovenMs: HANDSHAKE_MS })
  #unprovenStreams = 0
  /**
   * Peers that were refused for their cookie or release, and have opened no stream since. Each change is logged, not each retry.
   */
  readonly #rejected = new Set<string>()
  /** When a refused connection was last logged, by address and reason. */
  readonly #loggedAtMs = new Map<string, number>()

  private constructor(options: PeerListenerOptions) {
    this.#options = options
    this.#server = new GrpcServer({
      messageBytesMax: HELLO_BYTES_MAX,
      streamsPerConnectionMax: STREAMS_PER_CONNECTION_MAX,
      methods: {
        [CONTROL_PATH]: (stream) => this.#accept(stream, ['control', 'ask', 'watch']),
        [DATA_PATH]: (stream) => this.#accept(stream, ['data']),
        [EXECUTE_PATH]: (stream) => this.#accept(stream, ['ctl']),
      },
    })
    const { tls, cookie, log } = options
    // TLS is terminated before HTTP/2, so that the log can say who was refused and why.
    this.#acceptor = new PeerTlsAcceptor({
      tls,
      cookie: tls?.mode === 'require' ? undefined : cookie,
      onSecure: (socket) => this.#server.take(socket),
      onRefused: (address, reason) => this.#refused(address, reason),
      onAbandoned: (address) => this.#abandoned(address),
    })
    if (tls !== undefined && tls.mode !== 'require')
      log.warn('the inter-node port also accepts connections without a certificate', {
        'cluster.ssl_options.mode': tls.mode,
      })
    this.#net = createServer({ noDelay: true }, (socket: Socket) => {
      if (!this.#gate.admit(socket)) return
      // A connection that was reset while this process was blocked has no address, but may still have data.
      if (socket.remoteAddress === undefined) socket.destroy()
      else socket.once('data', (bytes: Buffer) => this.#dispatch(socket, bytes))
    })
  }

  /** Rejects when the port cannot be opened. */
  static async open(options: PeerListenerOptions): Promise<PeerListener> {
    const listener = new PeerListener(options)
    const net = listener.#net
    await new Promise<void>((resolve, reject) => {
      net.once('error', reject)
      net.listen({ host: options.host, port: options.port }, () => {
        net.off('error', reject)
        net.on('error', (error) => options.log.error('inter-node port failed', { reason: error.message }))
        resolve()
      })
    })
    return listener
  }

  get port(): number {
    const address = this.#net.address()
    return typeof address === 'object' && address !== null ? address.port : 0
  }

  get connections(): number {
    return this.#gate.connections
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#net.close(() => resolve()))
    this.#gate.closeAll()
    await closed
  }

  /** Tells TLS from unencrypted connections by the first byte, and passes the socket on as if nothing had been read. */
  #dispatch(socket: Socket, firstBytes: Buffer): void {
    const { tls, encryption } = this.#options
    const address = `${socket.remoteAddress}:${socket.remotePort}`
    const isTls = firstBytes[0] === TLS_HANDSHAKE
    const isExposed = !isTls && !isSameMachine(socket)
    const isRefused = !isTls && (tls?.mode === 'require' || (isExposed && encryption === 'required'))
    if (isRefused) {
      this.#refused(address, NO_TLS_TEXT)
      socket.on('data', () => undefined) // Unread bytes would make the system send a reset, and the refusal be lost.
      socket.end(HTTP2_REFUSAL)
      return
    }

    socket.pause().unshift(firstBytes)
    if (isTls) this.#acceptor.accept(socket)
    else this.#server.take(socket)
  }

  #accept(stream: ServerStream, purposes: readonly Purpose[]): void {
    const { cookie, identity } = this.#options
    if (this.#unprovenStreams >= UNPROVEN_MAX) {
      stream.abort(status.RESOURCE_EXHAUSTED, 'too many unauthenticated streams')
      return
    }
    this.#unprovenStreams += 1
    const handshake = new ListenerHandshake({ cookie, self: identity(), nonce: randomBytes(32) })
    let isOver = false
    const finish = () => {
      if (isOver) return
      isOver = true
      clearTimeout(timer)
      this.#unprovenStreams -= 1
    }
    const timer = setTimeout(() => {
      finish()
      stream.abort(status.DEADLINE_EXCEEDED, 'the handshake took too long')
    }, HANDSHAKE_MS)
    stream.listener = {
      onEnd: finish,
      onMessage: (message) => {
        if (isOver) return
        const step = handshake.step(message)
        if (!step.ok) {
          finish()
          this.#reject(stream, step.error, handshake.claimedName)
          return
        }
        if (step.value.kind === 'send') {
          stream.send(step.value.message)
          return
        }
        finish()
        this.#opened(stream, step.value, purposes)
      },
    }
  }

  #opened(stream: ServerStream, opened: ListenerStep & { readonly kind: 'open' }, purposes: readonly Purpose[]): void {
    const { peer, purpose } = opened
    if (!purposes.includes(purpose)) {
      stream.abort(status.INVALID_ARGUMENT, `wrong gRPC method for a ${purpose} stream`)
      return
    }
    this.#gate.proven(stream.remoteAddress)
    stream.takeUpTo(MESSAGE_BYTES_MAX)
    const { keepaliveMs, isSupervised } = this.#options
    const intervalMs = (): number =>
      purpose === 'data' ? BATCH_SENDER_KEEPALIVE_MS : keepaliveOf(purpose, keepaliveMs)
    if (purpose === 'watch') this.#gate.probeWhenIdle(stream.remoteAddress, IDLE_PROBE_MS)
    else stream.keepAlive(intervalMs, () => isSupervised?.(peer.id) === true)
    const source = stream.remoteAddress.replace(/^::ffff:|:\d+$/g, '')
    if (purpose === 'ctl') this.#options.guard.probedBy({ peer, source })
    if (purpose === 'ctl' || this.#options.refusal(purpose) !== undefined) {
      this.#respond(stream, opened, undefined)
      return
    }

    const { guard, checkRelease } = this.#options
    const refusal = checkRelease?.(peer)
    if (refusal !== undefined) {
      this.#reject(stream, refusal, peer.name)
      return
    }

    let isWaiting = true
    stream.listener = {
      onMessage: () => stream.abort(status.INVALID_ARGUMENT, 'a message before the welcome'),
      onEnd: () => {
        isWaiting = false
      },
    }
    const caller = { peer, source, isWaiting: () => isWaiting }
    guard.admit(caller, (duplicate) => this.#respond(stream, opened, duplicate))
  }

  #respond(
    stream: ServerStream,
    opened: ListenerStep & { readonly kind: 'open' },
    duplicate: DuplicateRefusal | undefined,
  ): void {
    const { peer, purpose, id, message } = opened
    if (duplicate !== undefined) {
      stream.send(withRefusal(message, duplicate))
      stream.abort(status.ABORTED, duplicate.text)
      return
    }
    const refusal = this.#options.refusal(purpose) // The application may have stopped during the guard's probe.
    if (refusal !== undefined) {
      stream.abort(status.UNAVAILABLE, refusal) // Sent instead of the welcome, so the stream never opens.
      return
    }
    if (purpose !== 'ctl') this.#rejected.delete(peer.name)
    stream.send(message)
    this.#options.onOpen({ stream, peer, purpose, id })
  }

  #refused(address: string, reason: string): void {
    if (!this.#isDueForLog(address, reason)) return
    this.#options.log.error('inter-node connection rejected', { address, reason: printable(reason) })
  }

  /** When a link heals, the attempts that the peers gave up during the outage still arrive. They are no error. */
  #abandoned(address: string): void {
    const reason = ENDED_HANDSHAKE_TEXT
    if (!this.#isDueForLog(address, reason)) return
    this.#options.log.info('inter-node connection closed during the TLS handshake', { address, reason })
  }

  /** True at most once in ten minutes for each host and reason. The caller must then log the event. */
  #isDueForLog(address: string, reason: string): boolean {
    const key = failureKey(address, reason)
    const beforeMs = this.#loggedAtMs.get(key)
    if (beforeMs !== undefined && performance.now() - beforeMs < REJECTED_AGAIN_MS) return false

    if (this.#loggedAtMs.size >= REJECTED_NAMES_MAX) this.#loggedAtMs.clear()
    this.#loggedAtMs.set(key, performance.now())
    return true
  }

  #reject(stream: ServerStream, error: HandshakeError, claimedName: string | undefined): void {
    const name = printable(claimedName ?? 'unknown')
    const { log } = this.#options
    const fields = { address: stream.remoteAddress }
    if (error.kind === 'cookieMismatch' || error.kind === 'versionMismatch') {
      if (this.#rejected.size >= REJECTED_NAMES_MAX) this.#rejected.clear()
      if (!this.#rejected.has(name)) log.error(`connection from node ${name} rejected: ${error.text}`, fields)
      this.#rejected.add(name)
    } else {
      log.debug('inter-node handshake failed', { ...fields, node: name, reason: error.text })
    }
    stream.abort(statusOf(error), error.text)
  }
}

/** Omits the port and the details of the reason, which differ between the attempts of one peer. */
function failureKey(address: string, reason: string): string {
  return `${address.replace(/:\d+$/, '')} ${reason.replace(/ \(.*/, '')}`
}

/** Makes text from an unauthenticated peer safe to log: no control characters, and a limited length. */
function printable(text: string): string {
  return text.replace(/[^\x20-\x7e]/g, '?').slice(0, TEXT_LENGTH_MAX)
}

const TLS_HANDSHAKE = 0x16 // RFC 8446 §5.1: the content type of a ClientHello's record. HTTP/2 begins with a P.

/** Empty SETTINGS, then GOAWAY with INADEQUATE_SECURITY (RFC 9113 §6.5, §6.8, §7). */
const HTTP2_REFUSAL = Buffer.concat([
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
  Buffer.from([0, 0, 8, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x0c]),
])
