/** A protocol error, which closes a channel or connection with RabbitMQ's reply code and text. */
import { cutText } from '../bytes/byte-writer.ts'
import { type ErrorScope, type ReplyCode, replyName, replyScope } from './reply-code.ts'

const REPLY_TEXT_BYTES_MAX = 255 // A short string.
const TRUNCATED_REPLY_TEXT_BYTES = 252 // RabbitMQ keeps this many and appends three dots.

interface AmqpErrorOptions {
  /** Defaults to the scope that the protocol defines for the code. */
  readonly scope?: ErrorScope
  /** The method that failed. Both ids are 0 for a frame error. */
  readonly classId?: number
  readonly methodId?: number
  readonly cause?: unknown
}

export class AmqpError extends Error {
  override readonly name = 'AmqpError'
  readonly scope: ErrorScope
  readonly code: ReplyCode
  /** The reply text as sent, at most 255 bytes: `NOT_FOUND - no queue 'q' in vhost '/'`. */
  readonly text: string
  /** The text without the name of the reply code. */
  readonly explanation: string | undefined
  readonly classId: number
  readonly methodId: number

  /** `explanation` follows `NAME - `. Without it, the text is only the name. */
  constructor(code: ReplyCode, explanation?: string, options: AmqpErrorOptions = {}) {
    const text = replyText(code, explanation)
    super(text, options.cause === undefined ? undefined : { cause: options.cause })
    this.scope = options.scope ?? replyScope(code)
    this.code = code
    this.text = text
    this.explanation = explanation && text.slice(replyText(code, '').length) // It is cut like the text.
    this.classId = options.classId ?? 0
    this.methodId = options.methodId ?? 0
  }

  /** Attributes the error to a method, unless it already has one. */
  withMethod(classId: number, methodId: number): AmqpError {
    if (this.classId !== 0) return this
    return new AmqpError(this.code, this.explanation, { scope: this.scope, classId, methodId, cause: this.cause })
  }

  /** Escalates the error to the connection, for example on channel 0, which cannot be closed. */
  asConnectionError(): AmqpError {
    if (this.scope === 'connection') return this
    const { classId, methodId, cause } = this
    return new AmqpError(this.code, this.explanation, { scope: 'connection', classId, methodId, cause })
  }
}

/** Returns `NAME - explanation`. Text over 255 bytes is cut to 252 at a character boundary, followed by `...`. */
export function replyText(code: ReplyCode, explanation?: string): string {
  const text = explanation === undefined ? replyName(code) : `${replyName(code)} - ${explanation}`
  if (Buffer.byteLength(text) <= REPLY_TEXT_BYTES_MAX) return text
  return `${cutText(text, TRUNCATED_REPLY_TEXT_BYTES)}...`
}
