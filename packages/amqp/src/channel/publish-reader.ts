/**
 * Reads the frames of basic.publish on one channel. A publish that is complete within one chunk is passed to the
 * session in place, which may read the publishes behind it too. Any other publish is assembled first.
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
import type { CacheHolder, Lease, Publisher, Session } from '@warren/session'
import { toAmqpError } from '@warren/session'

export class PublishReader implements CacheHolder {
  readonly #session: Session
  readonly #publisher: Publisher
  readonly #buffers: ContentBuffers
  readonly #assembler: ContentAssembler
  /** Pays for the incomplete message. */
  readonly #lease: Lease
  #cachedBytes = 0

  constructor(session: Session, publisher: Publisher, buffers: ContentBuffers) {
    this.#buffers = buffers
    this.#assembler = new ContentAssembler(buffers)
    this.#session = session
    this.#lease = session.lease('input')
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
      const following = scanner.isPublishRepeated ? scanner : undefined
      this.#publisher.publish(buffer, start, bits, scanner.contentEnd, undefined, false, following)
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
    if (!assembler.isComplete) {
      this.#chargeIncomplete()
      return
    }
    const { buffer, length } = assembler
    const isBorrowed = assembler.handOver()
    this.#releaseIncomplete()
    this.#publisher.publish(buffer, 0, contentBitsOffset(buffer, 0), length)
    if (isBorrowed) this.#buffers.unpin(buffer)
  }

  /** Discards an incomplete publish and frees the assembly buffer. */
  abandon(): void {
    this.#assembler.abandon()
    this.#releaseIncomplete()
  }

  /** The node is short of memory for caches. */
  reclaim(): void {
    this.#cachedBytes = 0
    if (!this.awaitsContent) this.#assembler.abandon()
  }

  #chargeIncomplete(): void {
    const { length } = this.#assembler
    const error = this.#session.holdMessage(this.#lease, length - this.#lease.bytes)
    if (error !== undefined) throw toAmqpError(error)
  }

  /** The assembler keeps a small buffer for the next message. */
  #releaseIncomplete(): void {
    this.#lease.resize(0)
    const { length } = this.#assembler.buffer
    if (length !== this.#cachedBytes) this.#session.account.hold(this, length)
    this.#cachedBytes = length
  }
}
