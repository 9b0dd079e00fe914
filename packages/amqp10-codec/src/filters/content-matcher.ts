/** Applies selectors to stored AMQP 0-9-1 content, whatever protocol published it. One object serves many messages. */
import { ByteWriter, readU32 } from '@warren/codec'
import { ContentToMessage } from '../conversion/content-to-message.ts'
import { Sections } from '../message/sections.ts'
import { rangeEquals } from '../values/encoded.ts'
import { selects } from './jms-selector.ts'
import type { MessageFilter } from './message-filter.ts'

/** The header with the container id of the connection that published a message. */
export const PUBLISHER_HEADER = 'x-opt-container-id'
const PUBLISHER_HEADER_BYTES = Buffer.from(PUBLISHER_HEADER)

export class ContentMatcher {
  readonly #converter = new ContentToMessage()
  readonly #message = new ByteWriter()
  readonly #sections = new Sections()

  /** Reads the message without its body. Returns the size of its other sections. */
  read(source: Buffer, start: number, end: number): number {
    const message = this.#message
    message.reset()
    this.#converter.convertWithoutBody(source, start, end, message)
    this.#sections.scan(message.buffer, 0, message.length)
    return message.length
  }

  /** For the message that was read last. See `selects`. */
  matches(filter: MessageFilter): boolean | undefined {
    return selects(filter, this.#sections)
  }

  /** For the message that was read last, from the same `source`. */
  isPublishedBy(source: Buffer, containerId: Buffer): boolean {
    const at = this.#converter.textHeader(source, PUBLISHER_HEADER_BYTES)
    return at >= 0 && rangeEquals(source, at + 4, at + 4 + readU32(source, at), containerId)
  }
}
