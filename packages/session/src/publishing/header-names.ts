/** Validates the headers and scans for special names in place, so that the headers of most messages need not be decoded. */
import { PUBLISHER_HEADER_BYTES } from '@warren/amqp10-codec'
import { bytesEqual, hasMalformedValue, readU16, readU32, tableEntryEnd } from '@warren/codec'
import { DELIVERY_TIME_BYTES } from '@warren/model'

/** The table has a field CC or BCC. */
export const HAS_SENDER_SELECTED = 1
/** The table has a field `PUBLISHER_HEADER` with another value than the publisher's container id. */
export const HAS_FOREIGN_CONTAINER = 2
/** The table has a field `x-opt-delivery-time`. */
export const HAS_DELIVERY_TIME = 4
/** At some depth a table or array does not end where its length says or has an unknown type, or it is nested too deeply. */
export const HEADERS_MALFORMED = -1

const LETTER_B = 0x42
const LETTER_C = 0x43
const TAG_LONGSTR = 0x53

/** The `HAS_` bits of the table whose length prefix is at `start`. The table must be within the buffer. */
export function findSpecialHeaders(buffer: Buffer, start: number, containerId: string | undefined): number {
  const end = start + 4 + readU32(buffer, start)
  let found = 0
  let at = start + 4
  while (at < end) {
    const nameBytes = buffer[at] as number // at < end, which is within the buffer.
    if (isSenderSelected(buffer, at + 1, nameBytes)) found |= HAS_SENDER_SELECTED
    const next = tableEntryEnd(buffer, at, end)
    if (next > end || hasMalformedValue(buffer, at, next)) return HEADERS_MALFORMED
    const value = at + 1 + nameBytes
    const isPublisher =
      nameBytes === PUBLISHER_HEADER_BYTES.length && bytesEqual(buffer, at + 1, value, PUBLISHER_HEADER_BYTES, 0)
    if (isPublisher && !isText(buffer, value, next, containerId)) found |= HAS_FOREIGN_CONTAINER
    if (nameBytes === DELIVERY_TIME_BYTES.length && bytesEqual(buffer, at + 1, value, DELIVERY_TIME_BYTES, 0))
      found |= HAS_DELIVERY_TIME
    at = next
  }
  return found
}

function isSenderSelected(buffer: Buffer, at: number, bytes: number): boolean {
  if (bytes === 2) return readU16(buffer, at) === ((LETTER_C << 8) | LETTER_C)
  return bytes === 3 && buffer[at] === LETTER_B && readU16(buffer, at + 1) === ((LETTER_C << 8) | LETTER_C)
}

/** Whether the field value from `start` to `end` is this string. Only a different or non-ASCII value is decoded. */
function isText(buffer: Buffer, start: number, end: number, text: string | undefined): boolean {
  if (text === undefined || buffer[start] !== TAG_LONGSTR) return false
  const first = start + 5
  let at = first
  while (at < end && (buffer[at] as number) < 0x80 && buffer[at] === text.charCodeAt(at - first)) at += 1
  return at === end ? end - first === text.length : buffer.toString('utf8', first, end) === text
}
