/** Performs the HTTP upgrade of accepted connections. This module and `ws` are loaded only for a WebSocket listener. */
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type Server, STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import { type Credentials, isProxied } from '@warren/auth'
import type { WebSocketConfig } from '@warren/config'
import type { TrustedProxies } from '@warren/platform/client-sockets'
import { type WebSocket, WebSocketServer } from 'ws'
import type { FrameLength } from './frame-lengths.ts'
import { WebSocketStream } from './web-socket-stream.ts'

/** Leaves room for cookies and tokens. */
const REQUEST_HEADER_BYTES_MAX = 32_768
/** The limits of `WebSocketConfig.request` raise that size up to this. */
const RAISED_HEADER_BYTES_MAX = 1024 ** 2
/** Pages on this machine. The origin `null` is not among them, because any site can obtain it with a sandboxed frame. */
const LOCAL_ORIGIN = /^(?:file:\/\/|(?:https?|wss?):\/\/(?:(?:[\w.-]+\.)?localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?)$/i

export interface WebSocketOptions extends Omit<WebSocketConfig, 'tls'> {
  /** The listener's name in lists, such as `web-mqtt`. */
  readonly name: string
  /** In order of preference. */
  readonly subprotocols: readonly string[]
  /** A client that offers none of the subprotocols is refused. */
  readonly needsSubprotocol: boolean
  /** Absent on an I/O thread, which gets its output as WebSocket messages. */
  readonly frameLength?: FrameLength
  readonly proxies?: TrustedProxies
  readonly upgradeTimeoutMs: number
  /** The limit on one WebSocket message before the login. */
  readonly loginBytesMax: number
}

interface UpgradeFacts {
  /** From the request's `Authorization: Basic` header. */
  readonly credentials: Credentials | undefined
  /** See `Transport.isRelayed`. */
  readonly isRelayed: boolean
}

interface UpgradeCallbacks {
  /** Called before a valid request is answered. The socket is closed unless the client is admitted. */
  readonly admit: (headers: IncomingHttpHeaders, done: (isAdmitted: boolean) => void) => void
  readonly upgraded: (stream: WebSocketStream, facts: UpgradeFacts) => void
  /** Called after the socket has been closed. */
  readonly refused: (reason: string) => void
}

export class WebSocketAcceptor {
  readonly #options: WebSocketOptions
  /** Parses the requests. It does not listen itself. */
  readonly #http: Server
  readonly #server: WebSocketServer
  readonly #waiting = new WeakMap<object, UpgradeCallbacks>()

  constructor(options: WebSocketOptions) {
    this.#options = options
    this.#server = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      autoPong: false,
      maxPayload: options.messageBytesMax,
      handleProtocols: (offered) => options.subprotocols.find((name) => offered.has(name)) ?? false,
    })
    const { transportPolicy } = options
    if (transportPolicy)
      this.#server.on('headers', (lines) => lines.push(`Strict-Transport-Security: ${transportPolicy}`))

    const { lineBytesMax = 0, valueBytesMax = 0 } = options.request
    const maxHeaderSize = Math.min(REQUEST_HEADER_BYTES_MAX + lineBytesMax + valueBytesMax, RAISED_HEADER_BYTES_MAX)
    this.#http = createServer({ maxHeaderSize })
    this.#http.on('request', (request) =>
      this.#refuse(request, this.#refusalOfPath(request) ?? [426, 'this endpoint only accepts WebSocket connections']),
    )
    this.#http.on('upgrade', (request, _socket, head) => this.#upgrade(request, head))
  }

  /** `rest` is the input that was read together with the PROXY header. */
  accept(socket: Socket, rest: Buffer, { admit, upgraded, refused }: UpgradeCallbacks): void {
    const timer = setTimeout(() => {
      socket.destroy()
      refused('WebSocket upgrade timed out')
    }, this.#options.upgradeTimeoutMs)
    socket.once('close', () => clearTimeout(timer))
    socket.on('error', () => undefined) // 'close' follows.
    this.#waiting.set(socket, {
      admit,
      refused,
      upgraded: (stream, facts) => {
        clearTimeout(timer)
        upgraded(stream, facts)
      },
    })
    this.#http.emit('connection', socket)
    if (rest.length > 0) socket.unshift(rest)
    socket.resume()
  }

  #upgrade(request: IncomingMessage, head: Buffer): void {
    const { socket } = request
    const refusal = this.#refusalOfSize(request) ?? this.#refusalOfPath(request) ?? this.#refusalOfHeaders(request)
    const callbacks = this.#waiting.get(socket)
    if (refusal !== undefined) {
      this.#refuse(request, refusal)
      return
    }
    if (callbacks === undefined) return
    const upgraded = (webSocket: WebSocket): void => {
      this.#waiting.delete(socket)
      const facts = { credentials: basicCredentials(request), isRelayed: this.#isRelayed(request) }
      callbacks.upgraded(new WebSocketStream(webSocket, socket, this.#options), facts)
    }
    callbacks.admit(request.headers, (isAdmitted) => {
      if (isAdmitted) this.#server.handleUpgrade(request, socket, head, upgraded)
      else socket.destroy()
    })
  }

  /** If the operator has listed origins, the request's origin is one of them, and is trusted. */
  #isRelayed({ headers }: IncomingMessage): boolean {
    const { origin } = headers
    const isForeign = origin !== undefined && this.#options.origins === undefined && !LOCAL_ORIGIN.test(origin)
    return isForeign || isProxied(headers)
  }

  /** The parser has read the request as Latin-1, so a character is a byte. */
  #refusalOfSize({ method, url, httpVersion, rawHeaders }: IncomingMessage): Refusal | undefined {
    const { lineBytesMax, headersMax, nameBytesMax, valueBytesMax } = this.#options.request
    const exceeds = (size: number, max: number | undefined): boolean => max !== undefined && size > max
    if (exceeds(`${method} ${url} HTTP/${httpVersion}`.length, lineBytesMax))
      return [414, 'the request line is too long']
    if (exceeds(rawHeaders.length / 2, headersMax)) return [431, 'the request has too many headers']
    const isTooLong = rawHeaders.some(({ length }, i) => exceeds(length, i % 2 === 0 ? nameBytesMax : valueBytesMax))
    return isTooLong ? [431, 'a request header is too long'] : undefined
  }

  #refusalOfPath({ url = '' }: IncomingMessage): Refusal | undefined {
    const { path } = this.#options
    const [asked] = url.split('?')
    // As in RabbitMQ, one trailing slash is ignored.
    return asked === path || asked === `${path}/` ? undefined : [404, `the WebSocket path is ${path}`]
  }

  #refusalOfHeaders({ headers }: IncomingMessage): Refusal | undefined {
    const { origins, needsOrigin, subprotocols, needsSubprotocol } = this.#options
    const { origin } = headers
    if (origin !== undefined && origins?.includes(origin.toLowerCase()) === false) return [403, 'origin not allowed']
    if (origin === undefined && origins !== undefined && needsOrigin === true) return [403, 'origin missing']
    const offered = (headers['sec-websocket-protocol'] ?? '').split(',').map((name) => name.trim())
    if (!needsSubprotocol || subprotocols.some((name) => offered.includes(name))) return undefined
    return [400, `the WebSocket subprotocol must be ${subprotocols.join(' or ')}`]
  }

  /** Only the first request of a connection is answered. */
  #refuse({ socket }: IncomingMessage, [status, reason]: Refusal): void {
    const callbacks = this.#waiting.get(socket)
    if (callbacks === undefined) return
    this.#waiting.delete(socket)
    const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\nContent-Type: text/plain`
    socket.end(`${head}\r\nContent-Length: ${Buffer.byteLength(reason)}\r\n\r\n${reason}`, () => socket.destroy())
    callbacks.refused(reason)
  }
}

type Refusal = readonly [status: number, reason: string]

function basicCredentials({ headers }: IncomingMessage): Credentials | undefined {
  const [, encoded] = /^Basic +(\S+)$/i.exec(headers.authorization ?? '') ?? []
  if (encoded === undefined) return undefined
  const [user = '', ...password] = Buffer.from(encoded, 'base64').toString().split(':')
  return { user, password: password.join(':') }
}
