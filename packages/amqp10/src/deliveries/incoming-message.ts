/**
 * Joins the frames of one message. If its body is one large section, that goes into a `LargeBody` as it arrives,
 * and the message remains with an empty value in its place. Any other message is joined as it is.
 */
import { Descriptor, FormatCode, Reader } from '@warren/amqp10-codec'
import { ByteWriter, type ContentBuffers, readU32, writeU32 } from '@warren/codec'
import { LargeBody } from './large-body.ts'

/** A smaller body is copied in less than a millisecond. A valid message has begun its body by then. */
const LARGE_BYTES_MIN = 262_144
/** The announced size is not trusted: the body gets its memory once this share of it has arrived. */
const TRUSTED_SHARE = 1 / 16
/** A format code and a size of 32 bits. */
const VALUE_HEAD_BYTES = 5
/** The broker does not read the elements of a body, so a compound value with a size of 0 is an empty value too. */
const VALUE_CODES: readonly number[] = [
  FormatCode.BINARY32,
  FormatCode.STRING32,
  FormatCode.SYMBOL32,
  FormatCode.LIST32,
  FormatCode.MAP32,
  FormatCode.ARRAY32,
]

interface BodyExtent {
  /** Where the stored body begins: at the payload of a data section, and at the descriptor of any other section. */
  readonly start: number
  readonly payloadStart: number
  readonly bytes: number
}

export interface LargeBodyOptions {
  readonly buffers: ContentBuffers
  readonly bytesMax: number
}

export class IncomingMessage {
  /** The bytes that have been received. */
  length = 0
  /** The size that the first section of a large body has announced, or 0. */
  announcedBytes = 0
  /** All bytes, except for the payload of `#body`. */
  readonly #writer: ByteWriter
  /** Undefined once the body is known to stay in the message. */
  #options: LargeBodyOptions | undefined
  #extent: BodyExtent | undefined = undefined
  #body: LargeBody | undefined = undefined

  /** Without `options`, the message is joined as it is. */
  constructor(capacity: number, options: LargeBodyOptions | undefined) {
    this.#writer = new ByteWriter(capacity)
    this.#options = options
  }

  append(source: Buffer, start: number, end: number): void {
    this.length += end - start
    this.#writer.range(source, this.#body?.append(source, start, end) ?? start, end)
    if (this.#body === undefined && this.length >= LARGE_BYTES_MIN) this.#separateBody()
  }

  /** Follows the last frame. The results are valid until `release`. */
  finish(): { readonly message: Buffer; readonly body: LargeBody | undefined } {
    const [joined, extent, body] = [this.#writer.view(), this.#extent, this.#body]
    if (extent === undefined || body === undefined) return { message: joined, body: undefined }
    if (body.receivedBytes === body.bytes && isAtMostFooter(joined, extent.payloadStart)) {
      writeU32(joined, extent.payloadStart - 4, 0)
      return { message: joined, body }
    }

    // The message is truncated, has further body sections, or has its sections in another order.
    const writer = this.#writer
    writer.reserve(this.length - joined.length)
    writer.buffer.copyWithin(extent.start + body.receivedBytes, extent.payloadStart, joined.length)
    body.copyTo(writer.buffer, extent.start)
    return { message: writer.view(), body: undefined }
  }

  release(): void {
    this.#body?.release()
    this.#body = undefined
  }

  #separateBody(): void {
    const options = this.#options
    if (options === undefined) return
    const joined = this.#writer.view()
    const extent = this.#extent ?? findBody(joined)
    this.announcedBytes = extent?.bytes ?? 0
    if (extent === undefined || extent.bytes < LARGE_BYTES_MIN || extent.bytes > options.bytesMax) {
      this.#options = undefined
      return
    }
    this.#extent = extent
    if (this.length < extent.bytes * TRUSTED_SHARE) return

    this.#body = new LargeBody(options.buffers, extent.bytes, extent.start)
    const bodyEnd = this.#body.append(joined, extent.start, joined.length)
    joined.copyWithin(extent.payloadStart, bodyEnd)
    this.#writer.length = extent.payloadStart + joined.length - bodyEnd
  }
}

/** Undefined unless the sections so far are in order, and the body begins with a value that has a 32-bit size. */
function findBody(message: Buffer): BodyExtent | undefined {
  const reader = new Reader().reset(message)
  for (let previous = Descriptor.HEADER - 1; ;) {
    const section = reader.position
    const code = reader.descriptor()
    if (reader.error !== undefined || code <= previous) return undefined
    if (code >= Descriptor.DATA) return extentOf(message, code, section, reader.position)
    reader.skip()
    previous = code
  }
}

function extentOf(message: Buffer, code: number, section: number, value: number): BodyExtent | undefined {
  const payloadStart = value + VALUE_HEAD_BYTES
  if (payloadStart > message.length) return undefined
  const format = message[value] as number // value < message.length.
  const payloadBytes = readU32(message, value + 1)
  if (code === Descriptor.DATA && format === FormatCode.BINARY32)
    return { start: payloadStart, payloadStart, bytes: payloadBytes }
  const isStoredEncoded = code === Descriptor.AMQP_VALUE || code === Descriptor.AMQP_SEQUENCE
  if (isStoredEncoded && VALUE_CODES.includes(format))
    return { start: section, payloadStart, bytes: payloadStart - section + payloadBytes }
  return undefined
}

function isAtMostFooter(message: Buffer, start: number): boolean {
  if (start === message.length) return true
  const reader = new Reader().reset(message, start)
  const code = reader.descriptor()
  reader.skip()
  return code === Descriptor.FOOTER && reader.error === undefined && reader.position === message.length
}
