/** A WebSocket as a byte stream. Message boundaries mean nothing: a protocol's frames may be split or joined. */
import { isUtf8 } from 'node:buffer'
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'

const NORMAL_CLOSURE = 1000
const UNSUPPORTED_DATA = 1003
const TEXT = { binary: false }
const BINARY = { binary: true }

interface StreamOptions {
  readonly sendsText: boolean
  /** A protocol that requires a subprotocol is binary, and refuses text messages (MQTT 5.0 §6). */
  readonly needsSubprotocol: boolean
  readonly loginBytesMax: number
}

export class WebSocketStream {
  readonly #webSocket: WebSocket
  readonly #socket: Socket
  readonly #options: StreamOptions
  #failure: Error | undefined = undefined
  /** The bytes read since the last complete message, counted until the login. */
  #pendingBytes = 0
  #isPongPending = false

  constructor(webSocket: WebSocket, socket: Socket, options: StreamOptions) {
    this.#webSocket = webSocket
    this.#socket = socket
    this.#options = options
    socket.prependListener('data', this.#countBeforeLogin)
    webSocket.on('error', (error) => {
      this.#failure ??= error
    })
    webSocket.on('ping', (data) => this.#pong(data))
  }

  get destroyed(): boolean {
    return this.#socket.destroyed
  }

  listen(received: (chunk: Buffer) => void, closed: (error: Error | undefined) => void): void {
    this.#webSocket.on('message', (data: Buffer, isBinary) => {
      this.#pendingBytes = 0
      if (this.#failure !== undefined) return
      if (isBinary || !this.#options.needsSubprotocol) received(data)
      else {
        this.#failure = new Error('WebSocket text message on a binary protocol')
        this.#webSocket.close(UNSUPPORTED_DATA)
      }
    })
    this.#webSocket.on('close', () => closed(this.#failure))
  }

  /** Lifts the size limit for unauthenticated clients. */
  loggedIn(): void {
    this.#socket.off('data', this.#countBeforeLogin)
  }

  /** A client closes the connection when it receives a text message that is not valid UTF-8. */
  write(buffer: Buffer, done: () => void): void {
    this.#webSocket.send(buffer, this.#options.sendsText && isUtf8(buffer) ? TEXT : BINARY, done)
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
      this.#failure ??= new Error(`WebSocket message of more than ${this.#options.loginBytesMax} bytes before login`)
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
