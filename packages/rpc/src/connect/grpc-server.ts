/**
 * A gRPC server for bidirectional byte streams. It takes over accepted connections and dispatches their streams by
 * path.
 */
import { createServer, type Http2Server, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { endHeaders, GRPC_CONTENT_TYPE, ServerStream } from '../streams/server-stream.ts'
import { status } from '../wire/grpc-status.ts'
import { SESSION_MEGABYTES_MAX, WINDOW_BYTES } from './http2-connect.ts'

interface GrpcServerOptions {
  readonly messageBytesMax: number
  readonly streamsPerConnectionMax: number
  /** The handlers by path. Each must set `stream.listener` before it returns. */
  readonly methods: Readonly<Record<string, (stream: ServerStream) => void>>
}

const HTTP_UNSUPPORTED_MEDIA_TYPE = 415

export class GrpcServer {
  readonly #options: GrpcServerOptions
  readonly #http2: Http2Server

  constructor(options: GrpcServerOptions) {
    this.#options = options
    this.#http2 = createServer({
      settings: { initialWindowSize: WINDOW_BYTES, maxConcurrentStreams: options.streamsPerConnectionMax },
      maxSessionMemory: SESSION_MEGABYTES_MAX,
    })
    this.#http2.on('session', (session) => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES)
    })
    this.#http2.on('sessionError', () => {
      // The session's streams are closed, which notifies their listeners.
    })
    this.#http2.on('stream', (stream, headers) => this.#opened(stream as ServerHttp2Stream, headers))
  }

  /** Takes over a connection that has not been read from, or whose bytes were put back. */
  take(socket: Socket): void {
    this.#http2.emit('connection', socket)
  }

  #opened(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
    stream.on('error', () => {
      // 'close' follows and notifies the stream's listener.
    })
    if (stream.destroyed || stream.closed) return // The dialer gave up while this process was blocked.
    const method = Object.hasOwn(this.#options.methods, headers[':path'] ?? '')
      ? this.#options.methods[headers[':path'] ?? '']
      : undefined
    if (!headers['content-type']?.startsWith(GRPC_CONTENT_TYPE)) {
      refuse(stream, { ':status': HTTP_UNSUPPORTED_MEDIA_TYPE })
    } else if (method === undefined) {
      const end = endHeaders({ code: status.UNIMPLEMENTED, text: 'no such method' })
      refuse(stream, { ':status': 200, 'content-type': GRPC_CONTENT_TYPE, ...end })
    } else {
      const { remoteAddress, remotePort } = stream.session?.socket ?? {}
      method(
        new ServerStream(stream, {
          remoteAddress: `${remoteAddress}:${remotePort}`,
          messageBytesMax: this.#options.messageBytesMax,
        }),
      )
    }
  }
}

function refuse(stream: ServerHttp2Stream, headers: Record<string, string | number>): void {
  stream.respond(headers, { endStream: true })
  stream.resume()
}
