/** A client's socket after its PROXY header, TLS handshake and WebSocket upgrade, on the thread that owns it. */
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { Cause } from '@warren/kernel'
import { acceptedBytesOf, acceptedSocket, descriptorOf } from '@warren/platform/client-sockets'
import { enforceSendTimeout } from '../options/send-timeout.ts'
import { TlsRecords } from '../tls/tls-records.ts'
import type { WebSocketStream } from '../web-socket/web-socket-stream.ts'
import { resetSocket } from './reset-socket.ts'
import { readInto } from './shared-read-buffer.ts'
import { wasTransferred } from './socket-internals.ts'
import { readBeforeFailure } from './unread-input.ts'

/** A chunk is valid only during the call. */
export interface SocketEvents {
  received(chunk: Buffer, bytes: number): void
  /** FINISH-1. The input that a failed socket still had. Returns whether more is wanted. */
  receivedAfterFailure(chunk: Buffer, bytes: number): boolean
  /** The node has begun to close the socket below the protocol. Further input and `closed` follow. */
  closing(cause: Cause, detail: string): void
  /** Called once. `cause` is set if the node has closed the socket below the protocol. */
  closed(error: Error | undefined, cause: Cause | undefined): void
}

/** The writer of a plain TCP socket, which may bypass the socket's queue. */
export interface DirectWriter {
  /** Negative for other sockets, and after the end of the output. */
  descriptor: number
  /** The bytes that were written to `descriptor`, which the socket's own counts leave out. */
  readonly directBytes: number
}

export interface ReadOptions {
  /** All sockets of a thread or listener read into this buffer. */
  readonly readBuffer: Buffer
  readonly sendTimeoutMs: number | undefined
}

interface Layers {
  readonly webSocket?: WebSocketStream
  readonly rest?: Buffer
  /** See `TlsClient`. */
  readonly loginEnded?: (() => void) | undefined
}

export class OpenSocket {
  /** A TCP or TLS socket. */
  readonly socket: Socket
  readonly webSocket: WebSocketStream | undefined
  readonly tlsRecords: TlsRecords | undefined
  /** The input that was read together with the PROXY header. */
  #rest: Buffer | undefined
  readonly #loginEnded: Layers['loginEnded']

  constructor(socket: Socket, layers: Layers = {}) {
    this.socket = socket
    this.webSocket = layers.webSocket
    this.tlsRecords = socket instanceof TLSSocket ? new TlsRecords(socket) : undefined
    this.#rest = layers.rest?.length ? layers.rest : undefined
    this.#loginEnded = layers.loginEnded
  }

  /** The protocol's input and output. */
  get stream(): Socket | WebSocketStream {
    return this.webSocket ?? this.socket
  }

  get isPlain(): boolean {
    return this.webSocket === undefined && this.tlsRecords === undefined
  }

  /** The node has accepted the client, or closes its connection before a login. */
  loginEnded(isLoggedIn: boolean): void {
    this.#loginEnded?.()
    if (isLoggedIn) this.webSocket?.loggedIn()
  }

  /** The output that the operating system has accepted. */
  acceptedBytes(writer: DirectWriter): number {
    return acceptedBytesOf(this.socket) + writer.directBytes
  }

  /** Closes the socket with a TCP reset. A WebSocket gets an ordinary close. */
  reset(): void {
    const { socket } = this
    const tcp = socket instanceof TLSSocket ? acceptedSocket(socket) : socket
    if (tcp === undefined || this.webSocket !== undefined) this.stream.destroy()
    else resetSocket(socket, tcp)
  }

  /** Begins to read. `events` may be called before this returns. */
  read(events: SocketEvents, writer: DirectWriter, { readBuffer, sendTimeoutMs }: ReadOptions): void {
    const { socket, webSocket, tlsRecords } = this
    const timedOut = (reason: string): void => events.closing('stalledReader', reason)
    if (sendTimeoutMs !== undefined)
      enforceSendTimeout(socket, sendTimeoutMs, () => this.acceptedBytes(writer), timedOut)

    if (webSocket !== undefined) {
      if (tlsRecords !== undefined) socket.on('data', ({ length }: Buffer) => tlsRecords.decrypted(length))
      webSocket.listen(
        (chunk) => events.received(chunk, chunk.length),
        (error, cause) => events.closed(error, cause),
      )
      return
    }

    let failure: Error | undefined
    socket.on('error', (error) => {
      failure = error
    })
    socket.on('close', () => {
      if (!wasTransferred(socket)) events.closed(failure, undefined)
    })
    this.#readBytes(events, writer, readBuffer)
  }

  #readBytes(events: SocketEvents, writer: DirectWriter, readBuffer: Buffer): void {
    const { socket, tlsRecords } = this
    const sharesBuffer = readInto(socket, readBuffer, (bytes) => {
      tlsRecords?.decrypted(bytes)
      events.received(readBuffer, bytes)
    })
    if (!sharesBuffer) socket.on('data', (chunk: Buffer) => events.received(chunk, chunk.length))
    if (this.isPlain) writer.descriptor = descriptorOf(socket)
    if (this.isPlain && sharesBuffer)
      readBeforeFailure(socket, writer, readBuffer, (bytes) => events.receivedAfterFailure(readBuffer, bytes))

    const rest = this.#rest
    this.#rest = undefined
    if (rest !== undefined && !socket.destroyed) events.received(rest, rest.length)
    socket.resume()
  }
}
