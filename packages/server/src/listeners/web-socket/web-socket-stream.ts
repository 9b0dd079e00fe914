/** A WebSocket as a byte stream. A client may split or join frames; the node sends one frame in each message. */
import type { Socket } from 'node:net'
import type { Cause } from '@warren/kernel'
import type { WebSocket } from 'ws'
import { type FramingOptions, MessageFramer } from './message-framer.ts'
import { PartialMessage } from './partial-message.ts'

const NORMAL_CLOSURE = 1000
const UNSUPPORTED_DATA = 1003
/** Of a client's ping or pong, with its mask. */
const CONTROL_HEADER_BYTES = 6
/** After the node's close, a client's answer is awaited only behind an incomplete message of at most this size. */
const CLOSING_INPUT_BYTES_MAX = 65_536
const NO_BYTES = Buffer.alloc(0)

interface StreamOptions extends Omit<FramingOptions, 'frameLength'> {
  /** Without it, the caller writes WebSocket messages, and calls `setWithinMessage`. */
  readonly frameLength?: FramingOptions['frameLength']
  /** A protocol that requires a subprotocol is binary, and refuses text messages (MQTT 5.0 §6). */
  readonly needsSubprotocol: boolean
  readonly loginBytesMax: number
  readonly idleMs: number
}

type Failure = { readonly error: Error; readonly cause: Cause }

export class WebSocketStream {
  readonly #webSocket: WebSocket
  readonly #socket: Socket
  readonly #options: StreamOptions
  readonly #framer: MessageFramer | undefined
  readonly #partial: PartialMessage
  #failure: Failure | undefined = undefined
  /** After the node's close, no further message is processed. See `#limitClosingInput`. */
  #input: 'open' | 'closing' | 'discarded' = 'open'
  /** The bytes read since the last complete message, counted until the login. */
  #pendingBytes = 0
  #isPongPending = false
  #isWithinMessage = false
  /** The data of a ping that arrived within an outgoing message. */
  #unansweredPing: Buffer | undefined = undefined
  /** Set by `deferEnd`. */
  #finishEnd: (() => void) | undefined = undefined
  /** The close with which `ws` has answered the client's close or error, after `deferEnd`. Further input is discarded. */
  #deferredClose: Parameters<WebSocket['close']> | undefined = undefined
  /** The bytes of the incomplete message that `ws` buffers, apart from those in the read that began it. */
  pendingInputBytes = 0

  constructor(webSocket: WebSocket, socket: Socket, options: StreamOptions) {
    this.#webSocket = webSocket
    this.#socket = socket
    this.#options = options
    this.#partial = new PartialMessage(webSocket)
    const { frameLength, sendsText } = options
    this.#framer = frameLength && new MessageFramer(socket, { frameLength, sendsText })
    socket.once('close', () => this.#framer?.discard())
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

  /** Why the node ends the WebSocket, if it does. */
  get failure(): Failure | undefined {
    return this.#failure
  }

  get hasIncompleteInput(): boolean {
    return this.pendingInputBytes > 0 || this.#partial.hasInput
  }

  /** Input that completes no message, such as a ping, is passed on as an empty chunk: any traffic is a heartbeat. */
  listen(received: (chunk: Buffer) => void, closed: (error: Error | undefined, cause?: Cause) => void): void {
    let hasMessage = false
    const skipControlFrame = ({ length }: Buffer): void => {
      this.pendingInputBytes -= CONTROL_HEADER_BYTES + length
    }
    this.#webSocket.on('ping', skipControlFrame).on('pong', skipControlFrame)
    this.#socket.on('data', ({ length }: Buffer) => {
      if (this.#deferredClose !== undefined || this.#input === 'discarded') return
      this.pendingInputBytes = hasMessage ? 0 : Math.max(0, this.pendingInputBytes + length)
      this.#partial.grown(this.pendingInputBytes)
      if (!hasMessage && this.#webSocket.readyState === this.#webSocket.OPEN) received(NO_BYTES)
      hasMessage = false
      if (this.#input === 'closing') this.#limitClosingInput()
    })
    this.#webSocket.on('message', (data: Buffer, isBinary) => {
      this.#pendingBytes = 0
      this.pendingInputBytes = 0
      hasMessage = true
      this.#partial.completed()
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
    return this.#framer?.isMidFrame === true
  }

  /** Control frames wait while the output so far may end within a message. */
  setWithinMessage(isWithin: boolean): void {
    const ping = this.#unansweredPing
    this.#isWithinMessage = isWithin
    if (isWithin || ping === undefined) return
    this.#unansweredPing = undefined
    this.#pong(ping)
  }

  /**
   * Reports the client's close frame, its end of the socket or its protocol error to `ended`, and answers it only in `end`.
   * The protocol can thus process the earlier input first. `ws` would answer in its `close` and in an `end` listener.
   */
  deferEnd(ended: () => void): void {
    const socket = this.#socket
    const close = this.#webSocket.close.bind(this.#webSocket)
    const endListeners = socket.listeners('end')
    const passEnd = (): void => {
      for (const listener of endListeners) Reflect.apply(listener, socket, [])
    }
    let isDeferring = true
    socket.removeAllListeners('end').on('end', () => (isDeferring ? ended() : passEnd()))
    this.#webSocket.close = (...values) => {
      if (!isDeferring) return close(...values)
      this.#deferredClose ??= values
      ended()
    }
    this.#finishEnd = () => {
      isDeferring = false
      if (this.#isWithinMessage) return this.destroy()
      if (this.#deferredClose !== undefined) close(...this.#deferredClose)
      else if (!socket.readableEnded) close(NORMAL_CLOSURE)
      if (socket.readableEnded) passEnd()
    }
  }

  /** `ws` writes its own control frames at once, so they never fall inside a message. */
  write(buffer: Buffer, done: () => void): void {
    if (this.#webSocket.readyState === this.#webSocket.OPEN) (this.#framer ?? this.#socket).write(buffer, done)
    else if (this.#framer === undefined) process.nextTick(done)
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
    if (this.#finishEnd === undefined) this.#webSocket.close(NORMAL_CLOSURE)
    else this.#finishEnd()
    if (this.#input === 'open') this.#input = 'closing'
    this.#limitClosingInput()
  }

  /**
   * `ws` would buffer the rest of a large message only to find the client's close behind it, and no memory share slows
   * a closing connection. So the input is discarded unparsed until the client closes its side, as after a protocol error.
   */
  #limitClosingInput(): void {
    if (this.pendingInputBytes <= CLOSING_INPUT_BYTES_MAX) return
    this.#input = 'discarded'
    this.pendingInputBytes = 0
    this.#partial.discard()
    this.#socket.end()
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
    if (this.#isWithinMessage) this.#unansweredPing = Buffer.from(data)
    if (this.#isPongPending || this.#isWithinMessage) return
    this.#isPongPending = true
    this.#webSocket.pong(data, false, () => {
      this.#isPongPending = false
    })
  }
}
