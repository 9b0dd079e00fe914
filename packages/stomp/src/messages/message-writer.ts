/** Writes the deliveries of one subscription as MESSAGE frames. */
import {
  bytesEqual,
  contentBitsOffset,
  contentBodyBytes,
  contentBodyOffset,
  contentExchange,
  contentHeaderOffset,
  contentRoutingKey,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  readContentProperties,
  readU32,
} from '@warren/codec'
import { STABLE_CONTENT_BYTES_MIN } from '@warren/session'
import { escapeValue, headerLine } from '../frames/frame.ts'
import { FRAME_END, type StompFrameWriter } from '../frames/frame-writer.ts'
import { destinationOf } from './destination.ts'
import { propertyLines } from './message-properties.ts'

/** Separates the consumer tag, the session and the delivery tag in a message id. */
export const ID_SEPARATOR = '@@'

interface MessageWriterOptions {
  /** The `id` of the SUBSCRIBE frame, which STOMP 1.0 does not require. */
  readonly id: string | undefined
  readonly consumerTag: string
  readonly sessionId: string
  readonly needsAck: boolean
  readonly topicExchange: string
  /** Replaces the address with which a message was published. */
  readonly destination?: string | undefined
}

export class MessageWriter {
  readonly #frames: StompFrameWriter
  readonly #topicExchange: string
  readonly #start: string
  /** A message id without its delivery tag. */
  readonly #idPrefix: string
  readonly #hasAckHeader: boolean
  /** The exchange and routing key of the last message, and its `destination` line. */
  #lastAddress: Buffer = Buffer.alloc(0)
  #destinationLine: string
  readonly #hasFixedDestination: boolean

  constructor(frames: StompFrameWriter, options: MessageWriterOptions) {
    const { id, consumerTag, sessionId, needsAck, topicExchange, destination } = options
    const { version } = frames
    this.#frames = frames
    this.#topicExchange = topicExchange
    this.#start = `MESSAGE\n${headerLine('subscription', id, version)}`
    this.#idPrefix = escapeValue(consumerTag + ID_SEPARATOR + sessionId + ID_SEPARATOR, version)
    this.#hasAckHeader = needsAck && version === '1.2'
    this.#hasFixedDestination = destination !== undefined
    this.#destinationLine = headerLine('destination', destination, version)
  }

  /** Hot path. */
  write(tag: number, redelivered: boolean, source: Buffer, start: number): void {
    const frames = this.#frames
    const properties = readContentProperties(source, start)
    const bodyBytes = contentBodyBytes(source, start)
    const id = this.#idPrefix + tag
    const head =
      `${this.#start}${this.#destination(source, start)}message-id:${id}\nredelivered:${redelivered}\n` +
      (this.#hasAckHeader ? `ack:${id}\n` : '') +
      // An AMQP 0-9-1 publisher can store a header table that cannot be decoded. The body is delivered regardless.
      (properties.ok ? propertyLines(properties.value, frames.version) : '') +
      (bodyBytes === 0 ? '\n' : `content-length:${bodyBytes}\n\n`)
    const isLarge = bodyBytes >= STABLE_CONTENT_BYTES_MIN
    frames.text(head, (isLarge ? 0 : bodyBytes) + FRAME_END.length)
    const { outbox } = frames
    let frame = contentBodyOffset(source, contentHeaderOffset(source, start))
    for (let left = bodyBytes; left > 0;) {
      const bytes = readU32(source, frame + 3)
      const payload = frame + FRAME_HEAD_BYTES
      if (isLarge) outbox.appendView(source.subarray(payload, payload + bytes))
      else outbox.advance(source.copy(outbox.buffer, outbox.offset, payload, payload + bytes))
      left -= bytes
      frame += FRAME_OVERHEAD_BYTES + bytes
    }
    outbox.reserve(FRAME_END.length)
    outbox.buffer[outbox.offset] = FRAME_END.charCodeAt(0)
    outbox.buffer[outbox.offset + 1] = FRAME_END.charCodeAt(1)
    outbox.advance(FRAME_END.length)
  }

  /** The frame with which ActiveMQ ends the messages of a browser. */
  endBrowsing(tag: number): void {
    const id = this.#idPrefix + tag
    const headers = `${this.#destinationLine}message-id:${id}\n${this.#hasAckHeader ? `ack:${id}\n` : ''}browser:end\n`
    this.#frames.text(`${this.#start}${headers}\n${FRAME_END}`, 0)
  }

  #destination(source: Buffer, start: number): string {
    if (this.#hasFixedDestination) return this.#destinationLine
    const end = contentBitsOffset(source, start)
    if (end - start !== this.#lastAddress.length || !bytesEqual(source, start, end, this.#lastAddress, 0)) {
      const text = destinationOf(contentExchange(source, start), contentRoutingKey(source, start), this.#topicExchange)
      this.#lastAddress = Buffer.from(source.subarray(start, end))
      this.#destinationLine = headerLine('destination', text, this.#frames.version)
    }
    return this.#destinationLine
  }
}
