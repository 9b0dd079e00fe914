/**
 * Splits a connection's input into frames. A chunk is read in place, and only what is left of it is copied. Every byte is
 * scanned once, however the input is split.
 */
import type { InputBuffer } from '@warren/session'
import { type Frame, parseInteger, quoted, StompError, unescapeValue, type Version } from './frame.ts'

const [NUL, LF, CR] = [0x00, 0x0a, 0x0d]
/** A DISCONNECT frame has a receipt id at most. */
const DISCONNECT_BYTES_MAX = 1_024
const EMPTY = Buffer.alloc(0)
/** The headers become the properties of a message, which must fit into one frame of an AMQP 0-9-1 consumer. */
export const HEAD_BYTES_MAX = 65_536
export const HEADERS_MAX = 1_000
/** A substring keeps the whole head in memory for as long as it is used, so the values of a larger head are copied. */
const SHARED_HEAD_LENGTH_MAX = 1024

interface Head {
  readonly command: string
  readonly headers: Map<string, string>
  /** Including the empty line. */
  readonly bytes: number
  /** Undefined: the body ends at the first NUL. */
  readonly bodyBytes: number | undefined
}

export class StompFrameReader {
  frameBytesMax: number
  /** Gets the announced or received size of an incomplete body, and throws to refuse it. */
  checkIncomplete: ((bytes: number) => void) | undefined = undefined
  /** Decides how headers are unescaped. */
  version: Version = '1.0'
  /** The input, of which everything before `#start` has been read. */
  #input: Buffer = EMPTY
  #start = 0
  /** The reader's own memory. Unless `#isBorrowed`, `#input` is its buffer up to its end. */
  readonly #store: InputBuffer
  #isBorrowed = false
  /** The number of bytes after `#start` that contain no end of the current head or body. */
  #scanned = 0
  /** The head of the frame at `#start`, while its body is incomplete. */
  #head: Head | undefined = undefined

  constructor(frameBytesMax: number, store: InputBuffer) {
    this.#store = store
    this.frameBytesMax = frameBytesMax
  }

  get bufferedBytes(): number {
    return this.#input.length - this.#start
  }

  /** The head of a SEND frame has arrived, and its body has not. */
  get isInMessage(): boolean {
    return this.#head?.command === 'SEND'
  }

  /** The unread input ends with the bytes of a DISCONNECT frame. The frames before it are not decoded. */
  get endsWithDisconnect(): boolean {
    const tailStart = Math.max(this.#start, this.#input.length - DISCONNECT_BYTES_MAX)
    return /(?:^|\0)[\r\n]*DISCONNECT\r?\n[^\0]*\0[\0\r\n]*$/.test(this.#input.toString('latin1', tailStart))
  }

  /** The caller must call `release` before `chunk` changes. */
  feed(chunk: Buffer): void {
    if (this.bufferedBytes > 0) this.#append(chunk)
    else {
      this.#input = chunk
      this.#start = 0
      this.#isBorrowed = true
    }
  }

  /** Copies the unread part of the last chunk, or frees the reader's memory if nothing is unread. */
  release(): void {
    if (this.bufferedBytes === 0) this.clear()
    else if (this.#isBorrowed || this.#start > this.#store.start) this.#append(EMPTY)
  }

  clear(): void {
    this.#input = EMPTY
    this.#store.clear()
    this.#start = 0
    this.#scanned = 0
    this.#head = undefined
    this.#isBorrowed = false
  }

  /** Returns undefined if no complete frame is left. Throws a fatal `StompError` for malformed input. */
  next(): Frame | undefined {
    const head = this.#head ?? this.#readHead()
    if (head === undefined) return undefined
    const input = this.#input
    const bodyStart = this.#start + head.bytes
    const end =
      head.bodyBytes === undefined ? input.indexOf(NUL, this.#start + this.#scanned) : bodyStart + head.bodyBytes
    if ((end < 0 ? input.length : end) - this.#start >= this.frameBytesMax) throw this.#tooLarge()
    if (end < 0 || end >= input.length) {
      this.checkIncomplete?.(head.bodyBytes ?? input.length - bodyStart)
      this.#head = head
      this.#scanned = this.bufferedBytes
      return undefined
    }
    if (input[end] !== NUL) throw malformed('the body is not followed by a NUL byte: content-length is wrong')
    this.#head = undefined
    this.#start = end + 1
    this.#scanned = 0
    return {
      command: head.command,
      headers: head.headers,
      body: end === bodyStart ? EMPTY : input.subarray(bodyStart, end),
    }
  }

  #readHead(): Head | undefined {
    const input = this.#input
    let start = this.#start
    // Heartbeats and padding between frames.
    while (start < input.length && (input[start] === LF || input[start] === CR || input[start] === NUL)) start += 1
    this.#start = start
    const limit = Math.min(input.length, start + HEAD_BYTES_MAX)
    for (let at = start + this.#scanned; at < limit; at += 1) {
      const byte = input[at] as number // Within bounds by the loop.
      if (byte > LF) continue
      if (byte === NUL && input[at - 1] === LF)
        throw malformed('a NUL byte precedes the empty line that ends the headers')
      if (byte !== LF) continue
      const previous = input[at - 1] === CR ? at - 2 : at - 1
      if (input[previous] !== LF) continue
      this.#scanned = at + 1 - start
      return this.#parseHead(start, previous + 1, this.#scanned)
    }
    this.#scanned = limit - start
    if (this.#scanned >= this.frameBytesMax) throw this.#tooLarge()
    if (this.#scanned >= HEAD_BYTES_MAX) throw tooLarge(`the headers exceed ${HEAD_BYTES_MAX} bytes`)
    return undefined
  }

  /** Each line from `start` to `end` ends with LF. */
  #parseHead(start: number, end: number, bytes: number): Head {
    let text = this.#input.toString('utf8', start, end)
    if (text.includes('\uFFFD')) text = decodeMixed(this.#input.toString('latin1', start, end))
    let lineEnd = text.indexOf('\n')
    const command = text.slice(0, withoutCr(text, lineEnd))
    // Clients disagree about escapes in the STOMP command, so an undefined one is tolerated there.
    const isEscaped = text.includes('\\') && (command === 'STOMP' || (command !== 'CONNECT' && this.version !== '1.0'))
    const trims = this.version === '1.0' && command !== 'CONNECT' && command !== 'STOMP'
    const headers = new Map<string, string>()
    for (let at = lineEnd + 1; at < text.length; at = lineEnd + 1) {
      lineEnd = text.indexOf('\n', at)
      const colon = text.indexOf(':', at)
      if (colon < 0 || colon > lineEnd) throw malformed(`the header ${quoted(text.slice(at, lineEnd))} has no colon`)
      let name = text.slice(at, colon)
      let value = text.slice(colon + 1, withoutCr(text, lineEnd))
      if (isEscaped) {
        name = unescapeValue(name, command !== 'STOMP')
        value = unescapeValue(value, command !== 'STOMP')
      }
      if (text.length > SHARED_HEAD_LENGTH_MAX) value = Buffer.from(value).toString()
      if (!headers.has(name)) headers.set(name, trims ? value.trimStart() : value)
    }
    if (headers.size > HEADERS_MAX) throw tooLarge(`a frame has more than ${HEADERS_MAX} headers`)
    return { command, headers, bytes, bodyBytes: command === 'SEND' ? contentLength(headers) : undefined }
  }

  /** Leaves the unread input and `chunk` in the reader's own memory. */
  #append(chunk: Buffer): void {
    const store = this.#store
    if (this.#isBorrowed) store.append(this.#input, this.#start, this.#input.length)
    else store.consumeUpTo(this.#start)
    store.append(chunk, 0, chunk.length)
    this.#input = store.buffer.subarray(0, store.end)
    this.#start = store.start
    this.#isBorrowed = false
  }

  #tooLarge(): StompError {
    return tooLarge(`the frame exceeds ${this.frameBytesMax} bytes`)
  }
}

/** Reads each line that is not valid UTF-8 as Latin-1, so that a legacy client's headers keep all their information. */
function decodeMixed(latin1: string): string {
  return latin1.replace(/[^\n]+/g, (line) => {
    const text = Buffer.from(line, 'latin1').toString()
    return Buffer.from(text).toString('latin1') === line ? text : line
  })
}

function withoutCr(text: string, lineEnd: number): number {
  return text.charCodeAt(lineEnd - 1) === CR ? lineEnd - 1 : lineEnd
}

function contentLength(headers: Map<string, string>): number | undefined {
  const text = headers.get('content-length')
  if (text === undefined) return undefined
  const bytes = parseInteger(text)
  if (bytes !== undefined && bytes >= 0) return bytes
  throw malformed(`content-length must be a number of bytes, not ${quoted(text)}`)
}

function malformed(detail: string): StompError {
  return new StompError('Malformed frame', detail, 'protocolError')
}

function tooLarge(detail: string): StompError {
  return new StompError('Frame too large', detail, 'messageTooLarge')
}
