/** Applies selectors to stored AMQP 0-9-1 content, whatever protocol published it. One object serves many messages. */
import { ByteWriter, contentBodyOffset, contentFramesEnd, contentHeaderOffset, readU32 } from '@warren/codec'
import { ContentToMessage } from '../conversion/content-to-message.ts'
import { Sections } from '../message/sections.ts'
import { rangeEquals } from '../values/encoded.ts'
import { selects } from './jms-selector.ts'
import type { MessageFilter } from './message-filter.ts'

/** The header with the container id of the connection that published a message. */
export const PUBLISHER_HEADER = 'x-opt-container-id'
export const PUBLISHER_HEADER_BYTES: Buffer = Buffer.from(PUBLISHER_HEADER)

export class ContentMatcher {
  readonly #converter = new ContentToMessage()
  readonly #message = new ByteWriter()
  readonly #sections = new Sections()
  /** A copy of the content that was read last, without its body frames. */
  readonly #content = new ByteWriter()
  /** The offset in that copy of the length of `PUBLISHER_HEADER`, or -1. */
  #publisher = -1

  /**
   * Reads the message without its body. Returns the size of its other sections. A message that is read again, as it is
   * for each subscription, is not decoded again.
   */
  read(source: Buffer, start: number, end: number): number {
    const message = this.#message
    const content = this.#content
    const body = contentBodyOffset(source, contentHeaderOffset(source, start))
    const extension = contentFramesEnd(source, end)
    const headBytes = body - start
    const isSame =
      content.length === headBytes + end - extension &&
      source.compare(content.buffer, 0, headBytes, start, body) === 0 &&
      source.compare(content.buffer, headBytes, content.length, extension, end) === 0
    if (isSame) return message.length
    content.reset()
    content.range(source, start, body)
    content.range(source, extension, end)
    message.reset()
    this.#converter.convertWithoutBody(source, start, end, message)
    this.#sections.scan(message.buffer, 0, message.length)
    const publisher = this.#converter.textHeader(source, PUBLISHER_HEADER_BYTES)
    this.#publisher = publisher < 0 ? -1 : publisher - start
    return message.length
  }

  /** For the message that was read last. See `selects`. */
  matches(filter: MessageFilter): boolean | undefined {
    return selects(filter, this.#sections)
  }

  /** For the message that was read last. */
  isPublishedBy(containerId: Buffer): boolean {
    const { buffer } = this.#content
    const at = this.#publisher
    return at >= 0 && rangeEquals(buffer, at + 4, at + 4 + readU32(buffer, at), containerId)
  }
}
