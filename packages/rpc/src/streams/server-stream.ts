/**
 * The listener's end of a stream: gRPC directly on a Node HTTP/2 stream, with the status in trailers ("gRPC over
 * HTTP2"). The overhead of grpc-js per message would exceed the cost of the message itself (decision 14).
 */
import { constants, type ServerHttp2Stream } from 'node:http2'
import { status } from '../wire/grpc-status.ts'
import type { ByteStream, ByteStreamListener, StreamEnd } from './byte-stream.ts'
import type { MessageReader } from './message-reader.ts'
import { readMessages, writeMessage } from './message-stream.ts'
import { keepSessionAlive } from './session-keepalive.ts'

export const GRPC_CONTENT_TYPE = 'application/grpc'

/** The trailers that end a stream. A trailers-only response sends them as its headers. */
export function endHeaders({ code, text }: StreamEnd): Record<string, string | number> {
  return { 'grpc-status': code, ...(text !== '' && { 'grpc-message': encodeText(text) }) }
}

export class ServerStream implements ByteStream {
  listener: ByteStreamListener | undefined
  /** The dialer's `host:port`. */
  readonly remoteAddress: string
  readonly #stream: ServerHttp2Stream
  readonly #reader: MessageReader
  #isOver = false
  /** The status to send in the trailers. */
  #said: StreamEnd = { code: status.OK, text: '' }

  /** The caller must handle the stream's 'error' event. */
  constructor(
    stream: ServerHttp2Stream,
    options: { readonly remoteAddress: string; readonly messageBytesMax: number },
  ) {
    this.#stream = stream
    this.remoteAddress = options.remoteAddress
    stream.respond({ ':status': 200, 'content-type': GRPC_CONTENT_TYPE }, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers(endHeaders(this.#said)))
    this.#reader = readMessages(stream, {
      messageBytesMax: options.messageBytesMax,
      onMessage: (message) => {
        if (!this.#isOver) this.listener?.onMessage(message)
      },
      onBroken: ({ code, text }) => this.abort(code, text),
    })
    stream.on('end', () => {
      if (stream.aborted) return // 'close' follows.
      this.end()
      this.#over({ code: status.OK, text: 'the other side ended the stream' })
    })
    stream.on('close', () => this.#over({ code: status.CANCELLED, text: 'the other side is gone' }))
  }

  /** Raises the message size limit after the dialer has authenticated. */
  takeUpTo(messageBytesMax: number): void {
    this.#reader.messageBytesMax = messageBytesMax
  }

  /** Starts pings, which close the connection to an unresponsive dialer within twice `intervalMs`. */
  keepAlive(intervalMs: () => number, isSupervised?: () => boolean): void {
    const { session } = this.#stream
    if (session !== undefined) keepSessionAlive(session, intervalMs, isSupervised)
  }

  send(message: Uint8Array, sent?: () => void): void {
    if (this.#isOver || this.#stream.writableEnded) return
    if (!writeMessage(this.#stream, message, sent)) {
      this.#over({ code: status.RESOURCE_EXHAUSTED, text: 'the other side does not read' })
      this.#stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM) // Trailers would wait behind the unread data.
    }
  }

  end(): void {
    if (!this.#stream.writableEnded) this.#stream.end()
  }

  abort(code: number, text: string): void {
    if (this.#isOver) return
    this.#said = { code, text }
    this.end()
    this.#over(this.#said)
  }

  #over(end: StreamEnd): void {
    if (this.#isOver) return
    this.#isOver = true
    setImmediate(() => this.listener?.onEnd(end))
  }
}

/** Percent-encodes all but printable ASCII, as "gRPC over HTTP2" requires. */
function encodeText(text: string): string {
  return text.toWellFormed().replace(/[^\x20-\x24\x26-\x7e]+/gu, encodeURIComponent)
}
