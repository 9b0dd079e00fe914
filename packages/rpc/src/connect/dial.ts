/** Makes one attempt to open a stream to a node: connection, gRPC stream and handshake. The caller retries. */
import { randomBytes } from 'node:crypto'
import type { LookupFunction, Socket } from 'node:net'
import type { DuplicateRefusal, PeerAddress, PeerIdentity } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import type { Cookie } from '../auth/cookie.ts'
import { DialerHandshake, type HandshakeError, type Purpose, streamId } from '../auth/handshake.ts'
import type { ByteStream, StreamEnd } from '../streams/byte-stream.ts'
import type { CallOptions } from '../streams/call-stream.ts'
import { LaneStream, textOf } from '../streams/lane-stream.ts'
import type { Encryption } from '../tls/cookie-tls.ts'
import type { TlsIdentity } from '../tls/tls-identity.ts'
import { status } from '../wire/grpc-status.ts'
import type { DialQueue } from './dial-queue.ts'
import { DialSecurity, type Transport } from './dial-security.ts'
import type { HostLookups } from './host-lookups.ts'
import { connectSession } from './http2-connect.ts'
import { connectTcp } from './tcp-connect.ts'

export type DialError =
  | HandshakeError
  | DuplicateRefusal
  | { readonly kind: 'unknownHost'; readonly text: string }
  | { readonly kind: 'refused'; readonly text: string }
  /** The process is listening, but its application is stopped. */
  | { readonly kind: 'notRunning'; readonly text: string }
  /** The port belongs to a server that does not implement Warren's gRPC service. */
  | { readonly kind: 'notWarren'; readonly text: string }
  | { readonly kind: 'noAnswer'; readonly text: string }
  /** The node does not have the `expectedName` of the address. */
  | { readonly kind: 'otherNode'; readonly text: string }
  /** One side uses TLS and the other does not, or a certificate was not accepted. */
  | { readonly kind: 'tlsMismatch'; readonly text: string }

interface DialedListener {
  /** Called after the handshake. The callee must set `stream.listener` before it returns. Both ends know `id`. */
  onOpen(stream: ByteStream, peer: PeerIdentity, id: string): void
  /** Never called after `onOpen`. */
  onFailed(error: DialError): void
}

/** Sees the outcome of each dial of a node's lanes. */
export interface DialCheck {
  /** Why no lane may lead to the process that has answered, or undefined if one may. */
  checkLane(peer: PeerIdentity): DialError | undefined
  onFailed(error: DialError, expectedId: NodeId | undefined): void
}

export type ReleaseRefusal = { readonly kind: 'versionMismatch'; readonly text: string }

/** Returns the reason if the peer's release may not be in this cluster. */
export type CheckRelease = (peer: PeerIdentity) => ReleaseRefusal | undefined

/** The options that all dials of one node share. */
export type NodeDialOptions = Pick<
  DialOptions,
  | 'cookie'
  | 'tls'
  | 'encryption'
  | 'self'
  | 'keepaliveMs'
  | 'isSupervised'
  | 'queue'
  | 'lookups'
  | 'check'
  | 'checkRelease'
>

export interface DialOptions {
  readonly address: PeerAddress
  readonly path: string
  readonly purpose: Purpose
  readonly cookie: Cookie
  /** Omitted if this side has no certificate. */
  readonly tls?: TlsIdentity | undefined
  /** Applies without a certificate. Default: `required`. */
  readonly encryption?: Encryption | undefined
  /** The host name that the certificate must match. Default: the host of `address`. */
  readonly tlsHost?: string | undefined
  readonly self: PeerIdentity
  readonly expectedId?: NodeId
  /** With `lookups`, it starts when the host name is resolved. */
  readonly timeoutMs: number
  readonly lookups?: HostLookups
  /** Applies to peers only; see `keepaliveOf`. */
  readonly keepaliveMs?: () => number | undefined
  /** As in `ControlListener`. */
  readonly isSupervised?: (peer: NodeId) => boolean
  /** A larger message from the other side ends the stream. */
  readonly messageBytesMax: number
  /** Spaces this attempt out with others. Without a queue it starts at once. */
  readonly queue?: DialQueue
  /** Opens the stream with grpc-js. Without it, the stream is a lane. */
  readonly openCall?: (options: CallOptions) => ByteStream
  readonly check?: DialCheck
  readonly checkRelease?: CheckRelease | undefined
  /** Called when the TCP connection of a lane is established. */
  readonly onConnect?: () => void
  /** For the purpose `watch`: called if the other side's kernel ends the connection with a FIN, and not with a reset. */
  readonly onFin?: () => void
  readonly listener: DialedListener
}

/** `cancel` has no effect once the attempt has succeeded or failed. */
export interface Dialing {
  cancel(): void
}

/** Nodes of all versions compare this text, so it must not change. */
export const NOT_RUNNING_TEXT = 'the application is not running on this node'

/** With its default settings, the system gives up on three name servers after this time. */
const LOOKUP_MS_MAX = 30_000
const KEEPALIVE_MS = 1000
/** ctl blocks while its terminal accepts no output, for example on a slow link or after Ctrl-S. */
const CTL_KEEPALIVE_MS = 60_000

/**
 * A `watch` stream has no pings, because a process that exits with unread bytes resets the connection. TCP keepalive at
 * this interval keeps it in the tables of firewalls instead.
 */
export const IDLE_PROBE_MS = 15_000

/** An unresponsive end is detected within twice the returned time. */
export function keepaliveOf(purpose: Purpose, peersMs: DialOptions['keepaliveMs']): number {
  return purpose === 'ctl' ? CTL_KEEPALIVE_MS : (peersMs?.() ?? KEEPALIVE_MS)
}

export function dial(options: DialOptions): Dialing {
  if (options.queue === undefined) return dialNow(options)
  let dialing: Dialing | undefined
  let isCancelled = false
  options.queue.add(() => {
    if (!isCancelled) dialing = dialNow(options)
  })
  return {
    cancel() {
      isCancelled = true
      dialing?.cancel()
    },
  }
}

function dialNow(options: DialOptions): Dialing {
  const { purpose, cookie, self, expectedId, timeoutMs, lookups, listener } = options
  const nonce = randomBytes(32)
  const handshake = new DialerHandshake({ cookie, purpose, self, nonce, ...(expectedId && { expectedId }) })
  let isOver = false
  const fail = (error: DialError) => {
    if (isOver) return
    isOver = true
    clearTimeout(timer)
    connection.cancel()
    options.check?.onFailed(error, expectedId)
    listener.onFailed(error)
  }
  let timer: NodeJS.Timeout | undefined
  const failAfter = (delayMs: number, error: DialError) => {
    clearTimeout(timer)
    if (!isOver) timer = setTimeout(() => fail(error), delayMs)
  }
  const awaitAnswer = () => failAfter(timeoutMs, { kind: 'noAnswer', text: `no answer within ${timeoutMs} ms` })
  const lookup: LookupFunction = (host, lookupOptions, done) => {
    failAfter(LOOKUP_MS_MAX, { kind: 'unknownHost', text: `name resolution took more than ${LOOKUP_MS_MAX} ms` })
    lookups?.lookup(host, lookupOptions, (...answer) => {
      awaitAnswer()
      done(...answer)
    })
  }

  // The release is checked before the proof, so that a refused peer never takes the stream for open (VERSIONS-1).
  const prove = (stream: ByteStream, claimed: PeerIdentity, proof: Buffer): void => {
    const refusal = options.checkRelease?.(claimed)
    if (refusal === undefined) stream.send(proof)
    else fail(refusal)
  }

  const onMessage: Opening['onMessage'] = (stream, message) => {
    if (isOver) return
    const step = handshake.step(message)
    if (!step.ok) return fail(step.error)
    if (step.value.kind === 'send') return prove(stream, step.value.claimed, step.value.message)
    if (step.value.kind === 'duplicate') return fail(step.value)
    const { peer } = step.value
    if (!isExpected(peer.name, options.address))
      return fail({ kind: 'otherNode', text: `a different node is listening at that address: ${peer.name}` })
    const refusal = purpose === 'ask' ? undefined : options.check?.checkLane(peer)
    if (refusal !== undefined) return fail(refusal)
    isOver = true
    clearTimeout(timer)
    listener.onOpen(stream, peer, streamId(nonce))
  }

  const connection = open(options, { lookup: lookups && lookup, hello: handshake.hello, onMessage, onFailed: fail })
  if (timer === undefined) awaitAnswer() // No lookup is under way.
  return {
    cancel() {
      if (isOver) return
      isOver = true
      clearTimeout(timer)
      connection.cancel()
    },
  }
}

/** The port may be only a guess, and nodes of different clusters can share a cookie. */
function isExpected(name: string, { expectedName = name }: PeerAddress): boolean {
  return expectedName.endsWith('@') ? name.startsWith(expectedName) : name === expectedName
}

interface Opening {
  readonly lookup: LookupFunction | undefined
  readonly hello: Buffer
  readonly onMessage: (stream: ByteStream, message: Buffer) => void
  readonly onFailed: (error: DialError) => void
}

/** Connects and sends the hello. If the other side refuses the connection's security, it may do both once more. */
function open(options: DialOptions, { lookup, hello, onMessage, onFailed }: Opening): Dialing {
  const { cookie, tls, tlsHost: host = options.address.host, encryption = 'required' } = options
  let isCancelled = false
  const attempt = (alternative?: Transport): Dialing => {
    const security = new DialSecurity({ cookie, tls, host, encryption, alternative })
    const onEnd = (end: StreamEnd): void => {
      if (isCancelled) return
      const next = security.alternativeAfter(end)
      if (next === undefined) onFailed(security.errorOf(end) ?? dialErrorOf(end))
      else current = attempt(next)
    }
    const onStream = (stream: ByteStream): void => {
      stream.listener = { onMessage: (message) => onMessage(stream, message), onEnd }
      stream.send(hello)
    }
    return connect(options, { security, lookup, onStream, onUnconnected: onEnd })
  }

  let current = attempt()
  return {
    cancel() {
      isCancelled = true
      current.cancel()
    },
  }
}

interface Connecting {
  readonly security: DialSecurity
  readonly lookup: LookupFunction | undefined
  readonly onStream: (stream: ByteStream) => void
  /** The TCP connection has failed, and no stream follows. */
  readonly onUnconnected: (end: StreamEnd) => void
}

/** Opens one connection with one stream. Its security depends on the address that TCP has connected to. */
function connect(options: DialOptions, { security, lookup, onStream, onUnconnected }: Connecting): Dialing {
  const { address, path, purpose, messageBytesMax, expectedId } = options
  const keepaliveMs = (): number => keepaliveOf(purpose, options.keepaliveMs)
  if (options.openCall !== undefined) {
    const secure = (tcp: Socket): Socket => security.secure(tcp)
    const call = options.openCall({ address, path, messageBytesMax, keepaliveMs: keepaliveMs(), secure })
    onStream(call)
    return { cancel: () => call.abort(status.CANCELLED, 'given up') }
  }

  let lane: LaneStream | undefined
  const target = { host: address.host, port: address.clusterPort }
  const connected = (socket: Socket): void => {
    options.lookups?.connected(target, socket.remoteAddress)
    const isBorrowed = purpose === 'data' // Listeners never retain a batch (`DataLaneListener`).
    const isSupervised = () => expectedId !== undefined && options.isSupervised?.(expectedId) === true
    const isIdle = purpose === 'watch'
    if (isIdle) socket.setKeepAlive(true, IDLE_PROBE_MS)
    const secured = security.secure(socket)
    if (options.onFin !== undefined) secured.once('end', options.onFin)
    const session = connectSession(secured, isIdle ? undefined : keepaliveMs, isSupervised)
    lane = new LaneStream(session, { host: address.host, path, messageBytesMax, isBorrowed })
    options.onConnect?.()
    onStream(lane)
  }
  const failed = (error: Error): void => onUnconnected({ code: status.UNAVAILABLE, text: textOf(error) })
  const lastAddress = options.lookups?.lastAddressOf(target)
  const cancel = connectTcp({ ...target, lookup, lastAddress }, { connected, failed })
  return { cancel: () => (lane === undefined ? cancel() : lane.abort()) }
}

function dialErrorOf({ code, text }: StreamEnd): DialError {
  switch (code) {
    case status.UNAUTHENTICATED:
      return { kind: 'cookieMismatch', text }
    case status.FAILED_PRECONDITION:
      return { kind: 'versionMismatch', text }
    case status.NOT_FOUND:
      return { kind: 'wrongNode', text }
    case status.UNIMPLEMENTED:
    case status.INTERNAL:
      return { kind: 'notWarren', text }
    case status.UNAVAILABLE:
      return { kind: causeInGrpcText(text), text }
    default:
      return { kind: 'noAnswer', text }
  }
}

/** gRPC has one status for all of these causes. grpc-js and nodes name the cause only in its text. */
function causeInGrpcText(text: string): 'notRunning' | 'refused' | 'unknownHost' | 'noAnswer' {
  if (text === NOT_RUNNING_TEXT) return 'notRunning'
  if (text.includes('ECONNREFUSED')) return 'refused'
  return /name resolution failed|ENOTFOUND|EAI_AGAIN/i.test(text) ? 'unknownHost' : 'noAnswer'
}

/** The gRPC status for a failed handshake. `dialErrorOf` is the inverse. */
export function statusOf(error: HandshakeError): number {
  switch (error.kind) {
    case 'cookieMismatch':
      return status.UNAUTHENTICATED
    case 'versionMismatch':
      return status.FAILED_PRECONDITION
    case 'wrongNode':
      return status.NOT_FOUND
    case 'malformed':
      return status.INVALID_ARGUMENT
  }
}
