/** Validates the headers and scans for CC and BCC in place, so that the headers of most messages need not be decoded. */
import { hasMalformedValue, readU16, readU32, tableEntryEnd } from '@warren/codec'

export const SENDER_SELECTED_NONE = 0
export const SENDER_SELECTED_SOME = 1
/** At some depth a table or array does not end where its length says or has an unknown type, or it is nested too deeply. */
export const HEADERS_MALFORMED = -1

const LETTER_B = 0x42
const LETTER_C = 0x43

/** Whether the table whose length prefix is at `start` has a field CC or BCC. The table must be within the buffer. */
export function findSenderSelected(buffer: Buffer, start: number): number {
  const end = start + 4 + readU32(buffer, start)
  let found = SENDER_SELECTED_NONE
  let at = start + 4
  while (at < end) {
    const nameBytes = buffer[at] as number // at < end, which is within the buffer.
    if (isSenderSelected(buffer, at + 1, nameBytes)) found = SENDER_SELECTED_SOME
    const next = tableEntryEnd(buffer, at, end)
    if (next > end || hasMalformedValue(buffer, at, next)) return HEADERS_MALFORMED
    at = next
  }
  return found
}

function isSenderSelected(buffer: Buffer, at: number, bytes: number): boolean {
  if (bytes === 2) return readU16(buffer, at) === ((LETTER_C << 8) | LETTER_C)
  return bytes === 3 && buffer[at] === LETTER_B && readU16(buffer, at + 1) === ((LETTER_C << 8) | LETTER_C)
}
