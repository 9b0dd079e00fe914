/** A WebSocket as a byte stream. A client may split or join frames; the node sends one frame in each message. */
import type { Socket } from 'node:net'
import type { Cause } from '@warren/kernel'
import type { WebSocket } from 'ws'
import { type FramingOptions, MessageFramer } from './message-framer.ts'

const NORMAL_CLOSURE = 1000
const UNSUPPORTED_DATA = 1003
/** Of a client's ping or pong, with its mask. */
const CONTROL_HEADER_BYTES = 6
const NO_BYTES = Buffer.alloc(0)

interface StreamOptions extends FramingOptions {
  /** A protocol that requires a subprotocol is binary, and refuses text messages (MQTT 5.0 §6). */
  readonly needsSubprotocol: boolean
  readonly loginBytesMax: number
  readonly idleMs: number
}

export class WebSocketStream {
  readonly #webSocket: WebSocket
  readonly #socket: Socket
  readonly #options: StreamOptions
  readonly #framer: MessageFramer
  /** Why the node ends the WebSocket. */
  #failure: { readonly error: Error; readonly cause: Cause } | undefined = undefined
  /** The bytes read since the last complete message, counted until the login. */
  #pendingBytes = 0
  #isPongPending = false
  /** The bytes of the incomplete message that `ws` buffers, apart from those in the read that began it. */
  pendingInputBytes = 0

  constructor(webSocket: WebSocket, socket: Socket, options: StreamOptions) {
    this.#webSocket = webSocket
    this.#socket = socket
    this.#options = options
    this.#framer = new MessageFramer(socket, options)
    socket.once('close', () => this.#framer.discard())
    socket.setTimeout(options.idleMs, () => {
      this.#failure ??= { error: new Error(`no WebSocket traffic for ${options.idleMs} ms`), cause: 'missedHeartbeats' }
      this.destroy()
    })
    socket.prependListener('data', this.#countBeforeLogin)
    webSocket.on('error', (error: NodeJS.ErrnoException) => {
      const isTooLarge = error.code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH'
      this.#failure ??= { error, cause: isTooLarge ? 'messageTooLarge' : 'protocolError' }
    })
    webSocket.on('ping', (data) => this.#pong(data))
  }

  get destroyed(): boolean {
    return this.#socket.destroyed
  }

  /** Only an internal field of `ws` shows a frame that began in the same read as the end of a message. */
  get hasIncompleteInput(): boolean {
    const receiver: { readonly _bufferedBytes?: number; readonly _state?: number } | null = Reflect.get(
      this.#webSocket,
      '_receiver',
    )
    return this.pendingInputBytes > 0 || (receiver?._bufferedBytes ?? 0) > 0 || (receiver?._state ?? 0) > 0
  }

  /** Input that completes no message, such as a ping, is passed on as an empty chunk: any traffic is a heartbeat. */
  listen(received: (chunk: Buffer) => void, closed: (error: Error | undefined, cause?: Cause) => void): void {
    let hasMessage = false
    const skipControlFrame = ({ length }: Buffer): void => {
      this.pendingInputBytes -= CONTROL_HEADER_BYTES + length
    }
    this.#webSocket.on('ping', skipControlFrame).on('pong', skipControlFrame)
    this.#socket.on('data', ({ length }: Buffer) => {
      this.pendingInputBytes = hasMessage ? 0 : Math.max(0, this.pendingInputBytes + length)
      if (!hasMessage && this.#webSocket.readyState === this.#webSocket.OPEN) received(NO_BYTES)
      hasMessage = false
    })
    this.#webSocket.on('message', (data: Buffer, isBinary) => {
      this.#pendingBytes = 0
      this.pendingInputBytes = 0
      hasMessage = true
      if (this.#failure !== undefined) return
      if (isBinary || !this.#options.needsSubprotocol) received(data)
      else {
        this.#failure = { error: new Error('WebSocket text message on a binary protocol'), cause: 'protocolError' }
        this.#webSocket.close(UNSUPPORTED_DATA)
      }
    })
    // `ws` does not report the errors of its socket.
    this.#webSocket.on('close', () =>
      closed(this.#failure?.error ?? this.#socket.errored ?? undefined, this.#failure?.cause),
    )
  }

  /** Lifts the size limit for unauthenticated clients. */
  loggedIn(): void {
    this.#socket.off('data', this.#countBeforeLogin)
  }

  get isMidFrame(): boolean {
    return this.#framer.isMidFrame
  }

  /** `ws` writes its own control frames at once, so they never fall inside a message. */
  write(buffer: Buffer, done: () => void): void {
    if (this.#webSocket.readyState === this.#webSocket.OPEN) this.#framer.write(buffer, done)
    else this.#framer.discard(done)
  }

  cork(): void {
    this.#socket.cork()
  }

  uncork(): void {
    this.#socket.uncork()
  }

  pause(): void {
    this.#webSocket.pause()
  }

  resume(): void {
    this.#webSocket.resume()
  }

  end(): void {
    this.#webSocket.close(NORMAL_CLOSURE)
  }

  destroy(): void {
    this.#webSocket.terminate()
  }

  /** `ws` buffers a message until it is complete, so the protocol's own limit would come too late. */
  readonly #countBeforeLogin = (chunk: Buffer): void => {
    if (this.#pendingBytes > this.#options.loginBytesMax) {
      const error = new Error(`WebSocket message of more than ${this.#options.loginBytesMax} bytes before login`)
      this.#failure ??= { error, cause: 'messageTooLarge' }
      this.destroy()
    }
    this.#pendingBytes += chunk.length
  }

  /** At most one pong is unsent, so that a client that pings without reading uses no memory (RFC 6455 §5.5.3). */
  #pong(data: Buffer): void {
    if (this.#isPongPending) return
    this.#isPongPending = true
    this.#webSocket.pong(data, false, () => {
      this.#isPongPending = false
    })
  }
}
