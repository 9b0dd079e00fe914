/** Walks encoded field tables in place, which costs far less than decoding them. */
import { readU32 } from '../bytes/integers.ts'

/** Deeper nesting is refused, because each level uses stack and no real client needs more. */
export const TABLE_DEPTH_MAX = 64

const TAG_ARRAY = 0x41
const TAG_TABLE = 0x46
const TAG_BINARY = 0x78
const VALUE_HAS_LENGTH = -1
const VALUE_UNKNOWN = -2
const FIXED_BYTES = { t: 1, b: 1, B: 1, s: 2, u: 2, I: 4, i: 4, f: 4, l: 8, L: 8, d: 8, T: 8, D: 5, V: 0 }
/** The size of a value by its type byte. */
const VALUE_BYTES = new Int8Array(256).fill(VALUE_UNKNOWN)
for (const [tag, bytes] of Object.entries(FIXED_BYTES)) VALUE_BYTES[tag.charCodeAt(0)] = bytes
for (const tag of ['S', 'x', 'A', 'F']) VALUE_BYTES[tag.charCodeAt(0)] = VALUE_HAS_LENGTH

/** Hot. The end of the table entry at `at`. It is beyond `end`, the table's end, if the entry is malformed. */
export function tableEntryEnd(buffer: Buffer, at: number, end: number): number {
  return valueEnd(buffer, entryTag(buffer, at), end)
}

/**
 * Hot. Whether the entry at `at` of an outermost table has a table or array as its value that is malformed inside, or
 * nested too deeply. `end` is the result of `tableEntryEnd`, and must be within the table.
 */
export function hasMalformedValue(buffer: Buffer, at: number, end: number): boolean {
  const tag = entryTag(buffer, at)
  return isContainer(buffer, tag) && !isWellFormed(buffer, tag, end, 1)
}

/**
 * Hot. Turns each such value of the length-prefixed table at `start` into a byte array, which has the same layout. It
 * changes `copy`, in which the table lies `shift` bytes further on.
 */
export function repairTable(buffer: Buffer, start: number, limit: number, copy = buffer, shift = 0): void {
  const end = start + 4 + readU32(buffer, start)
  if (end > limit) return
  for (let at = start + 4; at < end;) {
    const tag = entryTag(buffer, at)
    at = valueEnd(buffer, tag, end)
    if (at <= end && isContainer(buffer, tag) && !isWellFormed(buffer, tag, at, 1)) copy[tag + shift] = TAG_BINARY
  }
}

function entryTag(buffer: Buffer, at: number): number {
  return at + 1 + (buffer[at] as number) // Callers pass an offset within the buffer.
}

function valueEnd(buffer: Buffer, tag: number, end: number): number {
  if (tag >= end) return end + 1
  const bytes = VALUE_BYTES[buffer[tag] as number] as number // Any byte is a valid index.
  if (bytes === VALUE_UNKNOWN || (bytes === VALUE_HAS_LENGTH && tag + 5 > end)) return end + 1
  return tag + 1 + (bytes === VALUE_HAS_LENGTH ? 4 + readU32(buffer, tag + 1) : bytes)
}

function isContainer(buffer: Buffer, tag: number): boolean {
  const type = buffer[tag]
  return type === TAG_TABLE || type === TAG_ARRAY
}

/** The table or array from `tag` to `end` belongs to one at `depth`. */
function isWellFormed(buffer: Buffer, tag: number, end: number, depth: number): boolean {
  const isTable = buffer[tag] === TAG_TABLE
  if (depth === TABLE_DEPTH_MAX) return false
  for (let at = tag + 5; at < end;) {
    const item = isTable ? entryTag(buffer, at) : at
    at = valueEnd(buffer, item, end)
    if (at > end || (isContainer(buffer, item) && !isWellFormed(buffer, item, at, depth + 1))) return false
  }
  return true
}
