/** Messages as JSON. A body may have hundreds of megabytes, so it is examined and encoded a part at a time. */
import { StringDecoder } from 'node:string_decoder'
import { ITEM_US, stringifyJson } from '@warren/kernel'
import { inSlices, propertiesJson } from '@warren/operations'
import type { Reply } from '../http/reply.ts'
import type { Received } from './take-messages.ts'

interface MessageListOptions {
  /** `auto` shows a body as text if it is valid UTF-8. */
  readonly encoding: 'auto' | 'base64'
  /** The most bytes that are shown of each body. A negative number omits that many bytes at the end. */
  readonly shownBytesMax: number
  readonly showsTags?: boolean
  /** The JSON around the list. */
  readonly before?: string
  readonly after?: string
}

interface ShownMessage {
  readonly message: Received
  readonly parts: readonly Buffer[]
  readonly isText: boolean
}

export async function messageList(messages: readonly Received[], options: MessageListOptions): Promise<Reply> {
  const shown: ShownMessage[] = []
  const validator = new TextValidator()
  for (const message of messages) {
    const parts = truncated(message, options.shownBytesMax)
    shown.push({ message, parts, isText: options.encoding === 'auto' && (await validator.isText(parts)) })
  }
  return { kind: 'text', type: 'application/json', parts: listParts(shown, options) }
}

class TextValidator {
  readonly #slices = inSlices()

  async isText(parts: readonly Buffer[]): Promise<boolean> {
    const decoder = new TextDecoder('utf-8', { fatal: true })
    for (const [at, part] of parts.entries()) {
      if (this.#slices.isUsedUp) await this.#slices.next()
      this.#slices.charge(part.length * ITEM_US.textByte)

      try {
        decoder.decode(part, { stream: at < parts.length - 1 })
      } catch {
        return false // The decoder reports invalid input only by throwing.
      }
    }
    return true
  }
}

function truncated({ bodyParts, bodyBytes }: Received, bytesMax: number): readonly Buffer[] {
  const shown: Buffer[] = []
  let leftBytes = bytesMax < 0 ? bodyBytes + bytesMax : bytesMax
  for (const part of bodyParts) {
    if (leftBytes > 0) shown.push(part.subarray(0, leftBytes))
    leftBytes -= part.length
  }
  return shown
}

function* listParts(shown: readonly ShownMessage[], options: MessageListOptions): Generator<string> {
  const { before = '', after = '', showsTags = false } = options
  yield `${before}[`
  for (const [at, each] of shown.entries()) {
    if (at > 0) yield ','
    yield* messageParts(each, showsTags)
  }
  yield `]${after}`
}

function* messageParts({ message, parts, isText }: ShownMessage, showsTag: boolean): Generator<string> {
  const { tag, bodyBytes, redelivered, exchange, routingKey, remaining, properties } = message
  const fields = stringifyJson({
    ...(showsTag ? { tag } : {}),
    payload_bytes: bodyBytes,
    redelivered,
    exchange,
    routing_key: routingKey,
    ...(remaining === undefined ? {} : { message_count: remaining }),
    properties: propertiesJson(properties),
  })
  yield `${fields.slice(0, -'}'.length)},"payload":"`

  // The decoder holds back the bytes of a character, or of a base64 group, that continues in the next part.
  const decoder = new StringDecoder(isText ? 'utf8' : 'base64')
  for (const part of parts) yield isText ? JSON.stringify(decoder.write(part)).slice(1, -1) : decoder.write(part)
  yield `${decoder.end()}","payload_encoding":"${isText ? 'string' : 'base64'}"}`
}
