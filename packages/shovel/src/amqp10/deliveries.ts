/** What the sources that read AMQP 1.0 share: reporting a message to the carrier, and finding its delivery id again. */
import { ContentToMessage, FormatCode, HeaderField, integerAt, MessageToContent, Sections } from '@warren/amqp10-codec'
import {
  ByteWriter,
  contentBitsOffset,
  contentFramesEnd,
  contentHeaderOffset,
  EXTENSION_AMQP10,
  extensionKind,
} from '@warren/codec'
import type { ConnectionOwner } from '../client/frame-reader.ts'

/** A larger buffer is not kept for the next message. */
const CACHED_BYTES_MAX = 65_536
export const ANNOTATED_ADDRESS = { exchange: '', routingKey: '', usesAnnotatedAddress: true }
const DELIVERY_COUNT = Buffer.from('x-delivery-count')

/** Returns the writer emptied, or a new one if it has grown large. */
export function emptied(writer: ByteWriter): ByteWriter {
  if (writer.buffer.length > CACHED_BYTES_MAX) return new ByteWriter()
  writer.reset()
  return writer
}

/** How often the message was returned to its queue, as far as the broker reports it. */
export function deliveryCountOf(sections: Sections): number {
  const countAt = (at: number): number =>
    at < 0 ? 0 : (integerAt(sections.buffer, sections.buffer[at] ?? 0, at + 1) ?? 0)
  return Math.max(
    countAt(sections.headerField(HeaderField.deliveryCount)),
    countAt(sections.annotation(DELIVERY_COUNT)),
  )
}

/** Its fields describe the delivery that is being reported (see `Source`). */
export class DeliveryReporter {
  isRedelivered = false
  original: Sections | undefined
  readonly #sections = new Sections()
  readonly #toContent = new MessageToContent()
  readonly #toMessage = new ContentToMessage()
  #scratch = new ByteWriter()
  readonly #setsFirstAcquirer: boolean

  /** Other brokers than RabbitMQ and Warren may omit `first-acquirer`, or pass on the publisher's value. */
  constructor(setsFirstAcquirer = true) {
    this.#setsFirstAcquirer = setsFirstAcquirer
  }

  /** Bytes that are not an AMQP 1.0 message become the body of a message without properties. */
  message(owner: ConnectionOwner, tag: number, buffer: Buffer, start: number, end: number): void {
    const sections = this.#sections
    const content = emptied(this.#scratch)
    this.#scratch = content
    const isMessage = sections.scan(buffer, start, end)
    if (isMessage) this.#toContent.convert(sections, ANNOTATED_ADDRESS, content)
    else this.#toContent.convertEntry(buffer, start, end, ANNOTATED_ADDRESS, content)
    this.original = isMessage ? sections : undefined
    this.isRedelivered =
      isMessage && (this.#setsFirstAcquirer ? mayBeRedelivered(sections) : deliveryCountOf(sections) > 0)
    this.#report(owner, tag, content.buffer, 0, content.length)
  }

  /** A delivery of a link with `STORED_CONTENT`: the redelivered flag and a content of this node. */
  stored(owner: ConnectionOwner, tag: number, buffer: Buffer, start: number, end: number): void {
    this.isRedelivered = buffer[start] === 1
    this.original = undefined
    if (extensionKind(buffer, end) === EXTENSION_AMQP10) {
      const message = emptied(this.#scratch)
      this.#scratch = message
      this.#toMessage.convert(buffer, start + 1, end, message)
      if (this.#sections.scan(message.buffer, 0, message.length)) this.original = this.#sections
    }
    this.#report(owner, tag, buffer, start + 1, contentFramesEnd(buffer, end))
  }

  #report(owner: ConnectionOwner, tag: number, buffer: Buffer, start: number, end: number): void {
    owner.delivered(tag, buffer, start, contentBitsOffset(buffer, start), contentHeaderOffset(buffer, start), end)
  }
}

/** Only `first-acquirer` proves a first delivery (AMQP 1.0 §3.2.1). */
export function mayBeRedelivered(sections: Sections): boolean {
  const { buffer } = sections
  const at = sections.headerField(HeaderField.firstAcquirer)
  return at < 0 || !(buffer[at] === FormatCode.TRUE || (buffer[at] === FormatCode.BOOLEAN && buffer[at + 1] !== 0))
}

/** Maps the tags that a source gives to the carrier to the broker's numbers of the unsettled deliveries. */
export class UnsettledIds {
  readonly #ids = new Map<number, number>()
  #lastTag = 0
  /** No lower tag is unsettled. */
  #lowTag = 1

  get size(): number {
    return this.#ids.size
  }

  /** Returns the tag of the next delivery. `id` is undefined for one that the broker has settled. */
  add(id: number | undefined): number {
    this.#lastTag += 1
    if (id !== undefined) this.#ids.set(this.#lastTag, id)
    return this.#lastTag
  }

  /** Removes the deliveries, and calls `settle` for each range of consecutive ids. */
  take(tag: number, multiple: boolean, settle: (first: number, last: number) => void): void {
    let first = 0
    let count = 0
    for (let one = multiple ? this.#lowTag : tag; one <= tag; one += 1) {
      const id = this.#ids.get(one)
      if (id === undefined) continue
      this.#ids.delete(one)
      if (count > 0 && id !== first + count) {
        settle(first, first + count - 1)
        count = 0
      }
      if (count === 0) first = id
      count += 1
    }
    if (count > 0) settle(first, first + count - 1)
    if (multiple || tag === this.#lowTag) this.#lowTag = Math.max(this.#lowTag, tag + 1)
  }
}
