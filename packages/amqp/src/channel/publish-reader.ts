/**
 * Reads the frames of basic.publish on one channel. A publish that is complete within one chunk is passed to the
 * session in place; any other is assembled first.
 */
import {
  AmqpError,
  ContentAssembler,
  type ContentBuffers,
  contentBitsOffset,
  expectedContentBody,
  expectedContentHeader,
  FRAME_BODY,
  FRAME_HEADER,
  type FrameScanner,
  PUBLISH_IMMEDIATE,
  publishBitsOffset,
  publishExchangeOffset,
  ReplyCode,
  undecodableMethod,
} from '@warren/codec'
import type { Publisher, Session } from '@warren/session'
import { toAmqpError } from '@warren/session'

/** Every channel may keep an assembly buffer of this size between messages. */
const CHANNEL_CACHED_BYTES_MAX = 65_536
/** Larger buffers are kept while all channels of the connection together stay below this. */
const CONNECTION_CACHED_BYTES_MAX = 4_194_304

export class PublishReader {
  readonly #session: Session
  readonly #publisher: Publisher
  readonly #buffers: ContentBuffers
  readonly #assembler: ContentAssembler
  /** Assembly memory above `CHANNEL_CACHED_BYTES_MAX`, as reported to the session. */
  #bufferedBytes = 0

  constructor(session: Session, publisher: Publisher, buffers: ContentBuffers) {
    this.#buffers = buffers
    this.#assembler = new ContentAssembler(buffers)
    this.#session = session
    this.#publisher = publisher
  }

  /** True while the header or body frames of a publish are outstanding. */
  get awaitsContent(): boolean {
    return this.#assembler.awaits !== 'method'
  }

  /** The current frame is a basic.publish. */
  begin(scanner: FrameScanner): void {
    const buffer = scanner.buffer
    const bits = publishBitsOffset(buffer, scanner.payloadStart, scanner.payloadEnd)
    if (bits < 0) throw undecodableMethod({ kind: 'truncated' }, buffer, scanner.payloadStart, scanner.payloadEnd)
    if (((buffer[bits] as number) & PUBLISH_IMMEDIATE) !== 0) {
      throw new AmqpError(ReplyCode.notImplemented, 'immediate=true')
    }
    const start = publishExchangeOffset(scanner.payloadStart)
    if (scanner.takeContent()) {
      this.#publisher.publish(buffer, start, bits, scanner.contentEnd)
      return
    }
    this.#session.holdsPublishes() // During an alarm the rest of the message is not read.
    this.#assembler.begin(buffer, start, bits)
  }

  /** The current frame must be the header or a body frame of the incomplete publish. */
  content(scanner: FrameScanner): void {
    const assembler = this.#assembler
    this.#session.holdsPublishes()
    if (assembler.awaits === 'header') {
      if (scanner.type !== FRAME_HEADER) throw expectedContentHeader()
      const error = assembler.header(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
      if (error !== undefined) throw error
      if (!this.#publisher.admitBody(assembler.bodyBytes)) return
    } else {
      if (scanner.type !== FRAME_BODY) throw expectedContentBody()
      const error = assembler.body(scanner.buffer, scanner.payloadStart, scanner.payloadEnd)
      if (error !== undefined) throw error
    }
    this.#accountForAssembly()
    if (!assembler.isComplete) return
    const { buffer, length } = assembler
    const isBorrowed = assembler.handOver()
    if (isBorrowed) this.#accountForAssembly()
    this.#publisher.publish(buffer, 0, contentBitsOffset(buffer, 0), length)
    if (isBorrowed) this.#buffers.unpin(buffer)
    else if (buffer.length > CHANNEL_CACHED_BYTES_MAX && this.#session.bufferedBytes > CONNECTION_CACHED_BYTES_MAX)
      this.abandon()
  }

  /** Discards an incomplete publish and frees the assembly buffer. */
  abandon(): void {
    this.#assembler.abandon()
    this.#accountForAssembly()
  }

  #accountForAssembly(): void {
    const excessBytes = Math.max(0, this.#assembler.buffer.length - CHANNEL_CACHED_BYTES_MAX)
    if (excessBytes === this.#bufferedBytes) return
    const error = this.#session.holdBytes(excessBytes - this.#bufferedBytes)
    this.#bufferedBytes = excessBytes
    if (error !== undefined) throw toAmqpError(error)
  }
}
