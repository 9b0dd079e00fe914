/**
 * Turns frames into events. A delivery is reported as positions in a buffer: its address (the exchange and routing key
 * as short strings), and its header and body frames, whose channel numbers are arbitrary. They are valid only during
 * the call.
 */
import {
  BASIC_ACK,
  BASIC_DELIVER,
  BASIC_GET_OK,
  BASIC_NACK,
  BASIC_RETURN,
  ContentAssembler,
  contentBitsOffset,
  contentHeaderOffset,
  decodeMethod,
  FRAME_BODY,
  FRAME_HEADER,
  FRAME_METHOD,
  FrameScanner,
  type Method,
  readMethodId,
  readU64,
  repairHeaders,
  SETTLEMENT_MULTIPLE,
  settlementBits,
  settlementTag,
} from '@warren/codec'

/** Receives the events of a connection. */
export interface ConnectionOwner {
  /** See `ClientFrameReader`. */
  delivered(tag: number, source: Buffer, addressStart: number, addressEnd: number, header: number, end: number): void
  /** A basic.get found no message. One that it finds is `delivered`. */
  foundEmpty?(): void
  /** A publisher confirm: basic.ack or basic.nack. */
  settled(tag: number, multiple: boolean, positive: boolean): void
  /** A mandatory message was returned as unroutable. */
  returned(): void
  /** The broker has blocked or unblocked the connection. */
  blocked(isBlocked: boolean): void
  /** Called after all events of one read. */
  turnEnded(): void
  drained(): void
  /** Called once if the connection, the message channel or the consumer ends unexpectedly. */
  lost(reason: string): void
}

/** The delivery tag and the redelivered flag, which follow the consumer tag. */
const TAG_BYTES = 9
/** The message count at the end of basic.get-ok. */
const COUNT_BYTES = 4
/**
 * A header frame cannot be split, so brokers send it whole even if it exceeds the negotiated frame_max: after dead-lettering
 * has added headers, or when the publisher negotiated a larger limit.
 */
const FRAME_BYTES_MAX = 16 * 1024 ** 2
/** The largest `max_message_size` that RabbitMQ and Warren accept. */
const BODY_BYTES_MAX = 512 * 1024 ** 2
/** An idle link keeps no larger buffer for its next message. */
export const CACHED_BYTES_MAX = 262_144

export class ClientFrameReader {
  owner: ConnectionOwner | undefined = undefined
  /** Applies to the current `delivered` call. */
  isRedelivered = false
  readonly #scanner = new FrameScanner(FRAME_BYTES_MAX)
  readonly #onMethod: (channel: number, method: Method) => void
  /** Reassembles a message that spans several reads. */
  readonly #assembler = new ContentAssembler()
  #tag = 0
  /** Whether the next content belongs to a basic.return and is skipped. */
  #isReturn = false

  constructor(onMethod: (channel: number, method: Method) => void) {
    this.#onMethod = onMethod
  }

  /** The memory of a message that has arrived in part. */
  get heldBytes(): number {
    return this.#assembler.awaits === 'method' ? 0 : this.#assembler.buffer.length
  }

  /** Returns a protocol error, or undefined. */
  receive(buffer: Buffer, bytes: number): string | undefined {
    const scanner = this.#scanner
    scanner.feed(buffer, bytes)
    for (let type = scanner.next(); type !== 0; type = scanner.next()) {
      let problem: string | undefined
      if (type === FRAME_METHOD) problem = this.#method()
      else if (!this.#isReturn && (type === FRAME_HEADER || type === FRAME_BODY)) problem = this.#content(type)
      if (problem !== undefined) return `protocol error from the broker: ${problem}`
    }
    return scanner.error?.amqpError.text
  }

  #method(): string | undefined {
    const { buffer, payloadStart, payloadEnd, channel } = this.#scanner
    const id = readMethodId(buffer, payloadStart, payloadEnd)
    // The consumer tag is within the payload of a method.
    if (id === BASIC_DELIVER)
      return this.#deliver(buffer, payloadStart + 5 + (buffer[payloadStart + 4] as number), payloadEnd)
    if (id === BASIC_GET_OK) return this.#deliver(buffer, payloadStart + 4, payloadEnd - COUNT_BYTES)
    if (id === BASIC_ACK || id === BASIC_NACK) {
      const multiple = (settlementBits(buffer, payloadStart) & SETTLEMENT_MULTIPLE) !== 0
      this.owner?.settled(settlementTag(buffer, payloadStart), multiple, id === BASIC_ACK)
      return undefined
    }
    const decoded = decodeMethod(buffer, payloadStart, payloadEnd)
    if (!decoded.ok) return decoded.error.kind
    if (id === BASIC_RETURN) {
      this.#isReturn = true
      this.owner?.returned()
    } else this.#onMethod(channel, decoded.value)
    return undefined
  }

  #deliver(buffer: Buffer, tagStart: number, addressEnd: number): string | undefined {
    const tag = readU64(buffer, tagStart)
    const address = tagStart + TAG_BYTES
    if (contentBitsOffset(buffer, address) !== addressEnd) return 'malformed basic.deliver'
    const scanner = this.#scanner
    this.#isReturn = false
    this.isRedelivered = buffer[address - 1] === 1
    if (scanner.takeContent()) {
      repairHeaders(buffer, scanner.contentStart) // The destination would refuse the message at every attempt.
      this.owner?.delivered(tag, buffer, address, addressEnd, scanner.contentStart, scanner.contentEnd)
      return undefined
    }
    this.#tag = tag
    // The byte after the address takes the place of the publish flags, which are never read.
    this.#assembler.begin(buffer, address, addressEnd)
    return undefined
  }

  #content(type: typeof FRAME_HEADER | typeof FRAME_BODY): string | undefined {
    const { buffer, payloadStart, payloadEnd } = this.#scanner
    const assembler = this.#assembler
    if (assembler.awaits !== (type === FRAME_HEADER ? 'header' : 'body')) return 'unexpected content frame'
    const problem =
      type === FRAME_HEADER
        ? assembler.header(buffer, payloadStart, payloadEnd)
        : assembler.body(buffer, payloadStart, payloadEnd)
    if (problem !== undefined) return problem.text
    if (assembler.bodyBytes > BODY_BYTES_MAX) return `a message is larger than ${BODY_BYTES_MAX} bytes`
    if (!assembler.isComplete) return undefined
    const { buffer: whole, length } = assembler
    repairHeaders(whole, contentHeaderOffset(whole, 0))
    this.owner?.delivered(this.#tag, whole, 0, contentBitsOffset(whole, 0), contentHeaderOffset(whole, 0), length)
    if (whole.length > CACHED_BYTES_MAX) assembler.abandon()
    return undefined
  }
}
