/**
 * The dialer's end of a lane: gRPC directly on a Node HTTP/2 stream. It has a connection of its own, which closes with
 * it. The commands of ctl use grpc-js instead (call-stream.ts).
 */
import { type ClientHttp2Session, type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2'
import { UNANSWERED_TEXT } from '../tls/tls-texts.ts'
import { status } from '../wire/grpc-status.ts'
import type { ByteStream, ByteStreamListener, StreamEnd } from './byte-stream.ts'
import { readMessages, writeMessage } from './message-stream.ts'
import { GRPC_CONTENT_TYPE } from './server-stream.ts'

export class LaneStream implements ByteStream {
  listener: ByteStreamListener | undefined
  readonly #session: ClientHttp2Session
  readonly #stream: ClientHttp2Stream
  #isGathering = false
  /** `answered`: the server has sent its headers. */
  #state: 'connecting' | 'connected' | 'answered' | 'closed' = 'connecting'
  #end: StreamEnd | undefined = undefined

  constructor(
    session: ClientHttp2Session,
    options: {
      readonly host: string
      readonly path: string
      readonly messageBytesMax: number
      /** See `MessageReaderOptions`. */
      readonly isBorrowed: boolean
    },
  ) {
    this.#session = session
    session.once('connect', () => {
      if (this.#state === 'connecting') this.#state = 'connected'
    })
    session.on('error', (error) => this.#broke(textOf(error)))
    session.on('goaway', (code) => {
      if (code === constants.NGHTTP2_INADEQUATE_SECURITY) {
        this.#ended({ code: status.PERMISSION_DENIED, text: 'the connection is not secure enough' })
      }
    })
    const stream = session.request({
      ':method': 'POST',
      ':path': options.path,
      ':authority': options.host,
      te: 'trailers',
      'content-type': GRPC_CONTENT_TYPE,
    })
    this.#stream = stream
    stream.on('response', (headers) => this.#readHeaders(headers))
    stream.on('trailers', (headers) => this.#readHeaders(headers))
    readMessages(stream, {
      messageBytesMax: options.messageBytesMax,
      isBorrowed: options.isBorrowed,
      onMessage: (message) => {
        if (this.#state !== 'closed') this.listener?.onMessage(message)
      },
      onBroken: (end) => {
        this.#ended(end)
        this.abort()
      },
    })
    stream.on('end', () => session.destroy()) // The server has sent everything.
    stream.on('error', (error) => this.#broke(textOf(error)))
    stream.on('close', () => {
      const end = this.#end ?? this.#broke('the other side is gone')
      this.#state = 'closed'
      this.listener?.onEnd(end)
      session.destroy()
    })
  }

  /** The messages of one turn are written together, so that the receiver wakes up only once. */
  send(message: Uint8Array, sent?: () => void): void {
    if (this.#state === 'closed' || this.#stream.writableEnded) return
    this.#gather()
    if (!writeMessage(this.#stream, message, sent)) this.abort()
  }

  end(): void {
    if (this.#state !== 'closed') this.#stream.end()
  }

  abort(): void {
    this.#ended({ code: status.CANCELLED, text: 'cancelled' })
    this.#session.destroy() // The stream's 'close' event follows.
  }

  #gather(): void {
    if (this.#isGathering) return
    this.#isGathering = true
    this.#stream.cork()
    process.nextTick(() => {
      this.#isGathering = false
      this.#stream.uncork()
    })
  }

  #readHeaders(headers: IncomingHttpHeaders & { readonly ':status'?: number | undefined }): void {
    if (this.#state !== 'closed') this.#state = 'answered'
    const httpStatus = headers[':status'] ?? 200
    const code = headers['grpc-status']
    if (httpStatus !== 200) this.#ended({ code: status.INTERNAL, text: `HTTP status ${httpStatus}` })
    else if (code !== undefined) this.#ended({ code: Number(code), text: decodeText(headers['grpc-message']) })
  }

  #broke(text: string): StreamEnd {
    const isUnanswered = this.#state === 'connected'
    return this.#ended({ code: status.UNAVAILABLE, text: isUnanswered ? `${UNANSWERED_TEXT}: ${text}` : text })
  }

  /** Records why the stream ended. The first reason wins. */
  #ended(end: StreamEnd): StreamEnd {
    this.#end ??= end
    return this.#end
  }
}

/** Returns the text of the root cause. The error for a host with several addresses has a code but no message. */
export function textOf(error: Error & { readonly code?: string }): string {
  if (Error.isError(error.cause)) return textOf(error.cause)
  return error.message || error.code || error.name
}

function decodeText(encoded: string | string[] | undefined): string {
  const text = Array.isArray(encoded) ? encoded.join(', ') : (encoded ?? '')
  try {
    return decodeURIComponent(text)
  } catch {
    return text // Invalid percent-encoding is reported as received.
  }
}
