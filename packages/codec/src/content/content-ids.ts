/**
 * Finds the message id and the correlation id of a content in place. A user reuses one object for all its messages. An
 * id of AMQP 1.0 or MQTT that is binary, or too long for its property, is in a header, as in RabbitMQ.
 */
import { readU16, readU32 } from '../bytes/integers.ts'
import { flagsOffset, headersOffset } from './content.ts'
import { textHeaderOffset } from './header-lookup.ts'
import {
  FLAG_CORRELATION_ID,
  FLAG_DELIVERY_MODE,
  FLAG_EXPIRATION,
  FLAG_HEADERS,
  FLAG_MESSAGE_ID,
  FLAG_PRIORITY,
  FLAG_REPLY_TO,
} from './property-flags.ts'

export class ContentIds {
  /** An absent id has an empty range. */
  messageIdStart = 0
  messageIdEnd = 0
  correlationIdStart = 0
  correlationIdEnd = 0

  /** The content's properties must be well formed. */
  read(buffer: Buffer, start: number): this {
    const flagsAt = flagsOffset(buffer, start)
    const flags = readU16(buffer, flagsAt)
    let at = headersOffset(buffer, flagsAt)
    if ((flags & FLAG_HEADERS) !== 0) at += 4 + readU32(buffer, at)
    if ((flags & FLAG_DELIVERY_MODE) !== 0) at += 1
    if ((flags & FLAG_PRIORITY) !== 0) at += 1

    if ((flags & FLAG_CORRELATION_ID) !== 0) {
      this.correlationIdStart = at + 1
      at += 1 + (buffer[at] as number) // The flag announces the property, as below.
      this.correlationIdEnd = at
    } else {
      const header = textHeaderOffset(buffer, start, 'x-correlation-id')
      this.correlationIdStart = header < 0 ? 0 : header + 4
      this.correlationIdEnd = header < 0 ? 0 : header + 4 + readU32(buffer, header)
    }

    if ((flags & FLAG_REPLY_TO) !== 0) at += 1 + (buffer[at] as number)
    if ((flags & FLAG_EXPIRATION) !== 0) at += 1 + (buffer[at] as number)
    if ((flags & FLAG_MESSAGE_ID) !== 0) {
      this.messageIdStart = at + 1
      this.messageIdEnd = at + 1 + (buffer[at] as number)
    } else {
      const header = textHeaderOffset(buffer, start, 'x-message-id')
      this.messageIdStart = header < 0 ? 0 : header + 4
      this.messageIdEnd = header < 0 ? 0 : header + 4 + readU32(buffer, header)
    }
    return this
  }
}
