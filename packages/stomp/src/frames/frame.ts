/** A STOMP frame, its errors, and the escaping of its headers (STOMP 1.2, Value Encoding). */
import type { Cause } from '@warren/kernel'

export type Version = '1.0' | '1.1' | '1.2'
export type Headers = ReadonlyMap<string, string>

export interface Frame {
  readonly command: string
  /** Of a repeated header, only the first counts. */
  readonly headers: Headers
  /** A view of the input, valid until the next frame is read. */
  readonly body: Buffer
}

/** Becomes an ERROR frame. */
export class StompError extends Error {
  override readonly name = 'StompError'
  /** The `message` header. The error's own `message` is the frame's body. */
  readonly summary: string
  /** As in RabbitMQ, the connection survives a frame that was understood and had no effect. */
  readonly isFatal: boolean
  readonly refusalCause: Cause

  /** An error with a `closeCause` ends the connection. Any other refuses only its frame, as an invalid request. */
  constructor(summary: string, detail: string, closeCause?: Cause) {
    super(detail)
    this.summary = summary
    this.isFatal = closeCause !== undefined
    this.refusalCause = closeCause ?? 'invalidRequest'
  }
}

const SHOWN_LENGTH_MAX = 300

/** Quotes a client's text in an error. */
export function quoted(text: string): string {
  return `'${text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text}'`
}

export function requiredHeader({ command, headers }: Frame, name: string, summary: string): string {
  const value = headers.get(name)
  if (value === undefined) throw new StompError(summary, `${command} must include a '${name}' header`)
  return value
}

/** Undefined if the header is absent. As in RabbitMQ, any other value counts as absent too. */
export function booleanHeader(headers: Headers, name: string): boolean | undefined {
  const value = headers.get(name)
  if (value === 'true' || value === 'True') return true
  return value === 'false' || value === 'False' ? false : undefined
}

/** `persistent` or `durable`. PHP and Perl write true as `1`, and ignoring that would lose messages in a restart. */
export function durabilityHeader(headers: Headers, name: string): boolean | undefined {
  const value = headers.get(name)
  if (value === undefined) return undefined
  return booleanHeader(headers, name) ?? (/^ *(?:1|true|yes) *$/i.test(value) ? true : undefined)
}

/** Accepts a sign and surrounding spaces, as RabbitMQ does. Undefined for any other text. */
export function parseInteger(text: string): number | undefined {
  return /^ *[+-]?\d+ *$/.test(text) ? Number(text) : undefined
}

/** Undefined if the header is absent. RabbitMQ checks no ranges, so a value outside is moved to the nearest bound. */
export function integerHeader(
  headers: Headers,
  name: string,
  min = 0,
  max = Number.MAX_SAFE_INTEGER,
): number | undefined {
  const text = headers.get(name)
  if (text === undefined) return undefined
  const value = parseInteger(text)
  if (value === undefined) throw invalidHeader(name, text, 'an integer')
  return Math.min(Math.max(value, min), max)
}

export function invalidHeader(name: string, value: string, expected: string): StompError {
  return new StompError('Invalid header', `${name} must be ${expected}, not ${quoted(value)}`)
}

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', ':': '\\c', '\n': '\\n', '\r': '\\r', '\0': '\uFFFD' }
const UNESCAPES: Readonly<Record<string, string>> = { '\\\\': '\\', '\\c': ':', '\\n': '\n', '\\r': '\r' }
/** STOMP 1.0 has no escapes, so only what would end the line or the frame is replaced. No version can carry a NUL. */
const SPECIAL: Readonly<Record<Version, RegExp>> = { '1.0': /[\n\r\0]/g, '1.1': /[\\:\n\0]/g, '1.2': /[\\:\n\r\0]/g }

export function escapeValue(text: string, version: Version): string {
  const special = SPECIAL[version]
  return text.search(special) < 0 ? text : text.replace(special, (character) => ESCAPES[character] ?? character)
}

/** Unless `isStrict`, an undefined escape is kept as it is. */
export function unescapeValue(text: string, isStrict: boolean): string {
  return text.replace(/\\.?/gs, (sequence) => {
    const character = UNESCAPES[sequence]
    if (character === undefined && isStrict)
      throw new StompError(
        'Malformed frame',
        `undefined escape sequence ${quoted(sequence)} in a header`,
        'protocolError',
      )
    return character ?? sequence
  })
}

/** One line of a frame's head. Returns the empty string for an undefined value. */
export function headerLine(name: string, value: string | number | boolean | undefined, version: Version): string {
  return value === undefined ? '' : `${name}:${escapeValue(String(value), version)}\n`
}
