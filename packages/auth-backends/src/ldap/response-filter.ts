/**
 * Passes on only whole, well-formed LDAP messages. When an inner element is longer than its message, ldapts loops
 * until the process runs out of memory, or reads the missing result code as success. Pure.
 */
import { contentRange, elementsOf, MalformedBerError } from '@warren/platform'

/** An entry with tens of thousands of attribute values fits. */
const MESSAGE_BYTES_MAX = 16 * 1024 * 1024
/** A search result is nested five deep. */
const DEPTH_MAX = 16
const CONSTRUCTED = 0x20

export class ResponseFilter {
  readonly #onMessage: (message: Buffer) => void
  #pending: Buffer = Buffer.alloc(0)

  constructor(onMessage: (message: Buffer) => void) {
    this.#onMessage = onMessage
  }

  get hasPartialMessage(): boolean {
    return this.#pending.length > 0
  }

  /** Throws MalformedBerError; the connection must then be closed. */
  receive(chunk: Buffer): void {
    this.#pending = Buffer.concat([this.#pending, chunk])
    for (let range = contentRange(this.#pending, 0); range !== undefined; range = contentRange(this.#pending, 0)) {
      if (range.end > MESSAGE_BYTES_MAX)
        throw new MalformedBerError(`a message is larger than ${MESSAGE_BYTES_MAX} bytes`)
      if (range.end > this.#pending.length) return
      const message = this.#pending.subarray(0, range.end)
      this.#pending = this.#pending.subarray(range.end)
      checkNesting(message.subarray(range.start), 0)
      this.#onMessage(message)
    }
  }
}

function checkNesting(bytes: Buffer, depth: number): void {
  if (depth > DEPTH_MAX) throw new MalformedBerError('elements are nested too deeply')
  for (const { tag, content } of elementsOf(bytes)) {
    if ((tag & CONSTRUCTED) !== 0) checkNesting(content, depth + 1)
  }
}
