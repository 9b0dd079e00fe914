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

/** Returns a function that takes the received chunks. It throws MalformedError; the connection must then be closed. */
export function responseFilter(onMessage: (message: Buffer) => void): (chunk: Buffer) => void {
  let pending: Buffer = Buffer.alloc(0)
  return (chunk) => {
    pending = Buffer.concat([pending, chunk])
    for (let range = contentRange(pending, 0); range !== undefined; range = contentRange(pending, 0)) {
      if (range.end > MESSAGE_BYTES_MAX)
        throw new MalformedBerError(`a message is larger than ${MESSAGE_BYTES_MAX} bytes`)
      if (range.end > pending.length) return
      const message = pending.subarray(0, range.end)
      pending = pending.subarray(range.end)
      checkNesting(message.subarray(range.start), 0)
      onMessage(message)
    }
  }
}

function checkNesting(bytes: Buffer, depth: number): void {
  if (depth > DEPTH_MAX) throw new MalformedBerError('elements are nested too deeply')
  for (const { tag, content } of elementsOf(bytes)) {
    if ((tag & CONSTRUCTED) !== 0) checkNesting(content, depth + 1)
  }
}
