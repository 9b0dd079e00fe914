/**
 * The head holds the facts that the broker needs without parsing a message. Head and content together are a record,
 * which has the same bytes in the log, between nodes, on mirrors, in resend buffers and in salvage files. Integers are
 * big-endian.
 *
 *  0  u8  headBytes   including this byte; 0 in a long head
 *  1  u8  priority    as published, or 0
 *  2  u16 flags       bit 0: persistent; 1: has its own TTL; 2: `arrival` is a time, not an age;
 *                     3: dead-lettered; 4: has hidden keys; 5: `HEAD_REPLACES`; 6: `HEAD_PIPELINED`;
 *                     8 to 15: `headRecentDeaths`
 *  4  u32 bodyBytes
 *  8  u48 arrival     the Unix time in ms at which the queue leader accepted it; until then, its age in ms
 * 14  u48 ttlMs       only with bit 1
 *     keys            only with bit 4: the BCC routing keys, each with a length byte, up to the end of the head
 *     u8  moreFlags   optional, and only without bit 4. Bit 0: `ZERO_PRIORITY`
 *
 * A head with keys has no place for `moreFlags`. It states `ZERO_PRIORITY` by repeating a key, which does not change how
 * the message is routed.
 *
 * A head whose keys do not fit that form is long. Its keys follow `u32 headBytes`, and each has a length of four bytes.
 *
 * Later versions may append fields and use more bits, but must not change these. A reader therefore finds the content
 * through `headBytes`, and a record is always forwarded whole.
 */

/** The size of a head without TTL and hidden keys. */
export const MESSAGE_HEAD_BYTES_MIN = 14
export const HEAD_PERSISTENT = 1
export const HEAD_HAS_TTL = 2
export const HEAD_ARRIVED = 4
export const HEAD_DEAD_LETTER = 8
export const HEAD_HIDDEN_KEYS = 16
/** The transaction that publishes the message also settles the message with the same deduplication id. */
export const HEAD_REPLACES = 32
/** A dead-lettered message that was sent while an earlier one for the same queue was unconfirmed. */
export const HEAD_PIPELINED = 64
/** A transactional exchange has released the message, and numbered it in a header. */
export const HEAD_COMMITTED = 128
export const HEAD_DEATHS_SHIFT = 8
/** The count of recent deaths is one byte. This value stands for "all entries of `x-death`". */
export const RECENT_DEATHS_MAX = 255
/** The message has no TTL of its own. */
export const NO_TTL = -1
/**
 * The priority of a message whose `priority` property is 0. The priority 0 stands for a message without the property,
 * which a quorum queue ranks higher. The low byte of this value is 0.
 */
export const ZERO_PRIORITY = 256

const PRIORITY = 1
const FLAGS = 2
const BODY_BYTES = 4
const ARRIVAL = 8
const TTL = 14
const TTL_BYTES = 6
/** The length of a short head must fit in one byte, also when it gets a TTL. */
const SHORT_KEYS_BYTES_MAX = 255 - TTL - TTL_BYTES
const LONG_HEAD = 0
const LONG_LENGTH_BYTES = 4
const MORE_ZERO_PRIORITY = 1
const TWO_32 = 4294967296

/** The size of the head that `writeHead` writes. */
export function headBytesFor(flags: number, priority: number, ttlMs: number): number {
  return fixedBytes(ttlMs !== NO_TTL) + (needsMoreFlags(flags, priority) ? 1 : 0)
}

/** The size of the fields up to the TTL. */
function fixedBytes(hasOwnTtl: boolean): number {
  return hasOwnTtl ? MESSAGE_HEAD_BYTES_MIN + TTL_BYTES : MESSAGE_HEAD_BYTES_MIN
}

function needsMoreFlags(flags: number, priority: number): boolean {
  return priority === ZERO_PRIORITY && (flags & HEAD_HIDDEN_KEYS) === 0
}

/** Hot. Returns the offset of the content. `arrival` is a time or an age, depending on `HEAD_ARRIVED`. */
export function writeHead(
  buffer: Uint8Array,
  at: number,
  flags: number,
  priority: number,
  bodyBytes: number,
  arrival: number,
  ttlMs: number,
): number {
  const headBytes = headBytesFor(flags, priority, ttlMs)
  buffer[at] = headBytes
  buffer[at + PRIORITY] = priority
  writeU32(buffer, at + BODY_BYTES, bodyBytes)
  writeArrival(buffer, at, ttlMs === NO_TTL ? flags & ~HEAD_HAS_TTL : flags | HEAD_HAS_TTL, arrival)
  if (ttlMs !== NO_TTL) writeU48(buffer, at + TTL, ttlMs)
  if (needsMoreFlags(flags, priority)) buffer[at + headBytes - 1] = MORE_ZERO_PRIORITY
  return at + headBytes
}

/** The keys as a head with this `priority` stores them. */
export function keysToStore(keys: readonly string[], priority: number): readonly string[] {
  const distinct = [...new Set(keys)]
  return priority === ZERO_PRIORITY ? [...distinct, ...distinct.slice(0, 1)] : distinct
}

/** Encodes the part of a head that follows its TTL. The size of the result says whether the head is long. */
export function encodeHiddenKeys(keys: readonly string[]): Buffer {
  const textBytes = keys.reduce((sum, key) => sum + Buffer.byteLength(key), 0)
  const isLong = textBytes + keys.length > SHORT_KEYS_BYTES_MAX
  const lengthBytes = isLong ? LONG_LENGTH_BYTES : 1
  let at = isLong ? LONG_LENGTH_BYTES : 0 // `writeHiddenKeys` fills in the length of the head.

  const encoded = Buffer.alloc(at + keys.length * lengthBytes + textBytes)
  for (const key of keys) {
    const keyBytes = encoded.write(key, at + lengthBytes)
    encoded.writeUIntBE(keyBytes, at, lengthBytes)
    at += lengthBytes + keyBytes
  }
  return encoded
}

/** Appends the keys to a head from `writeHead`, and returns the new offset of the content. */
export function writeHiddenKeys(buffer: Uint8Array, at: number, keys: Buffer): number {
  const fieldsEnd = contentStartOf(buffer, at)
  const headBytes = fieldsEnd + keys.length - at
  buffer.set(keys, fieldsEnd)
  if (keys.length <= SHORT_KEYS_BYTES_MAX) buffer[at] = headBytes
  else {
    buffer[at] = LONG_HEAD
    writeU32(buffer, fieldsEnd, headBytes)
  }
  return at + headBytes
}

/** Not for the hot path. Few messages have hidden keys. */
export function headHiddenKeys(buffer: Buffer, at: number): readonly string[] {
  return (headFlags(buffer, at) & HEAD_HIDDEN_KEYS) === 0 ? [] : [...new Set(storedKeys(buffer, at))]
}

function storedKeys(buffer: Buffer, at: number): readonly string[] {
  const keys: string[] = []
  const end = contentStartOf(buffer, at)
  const lengthBytes = isLongHead(buffer, at) ? LONG_LENGTH_BYTES : 1
  for (let key = keysStartOf(buffer, at); key + lengthBytes <= end;) {
    const text = key + lengthBytes
    key = Math.min(end, text + buffer.readUIntBE(key, lengthBytes)) // The head may come from an edited backup.
    keys.push(buffer.toString('utf8', text, key))
  }
  return keys
}

/** Hot. Updates the flags and arrival of an existing head. */
export function writeArrival(buffer: Uint8Array, at: number, flags: number, arrival: number): void {
  buffer[at + FLAGS] = flags >>> 8
  buffer[at + FLAGS + 1] = flags
  writeU48(buffer, at + ARRIVAL, arrival)
}

/** Whether the range has a plausible head. Data from another process must pass this check before it is read. */
export function isRecord(buffer: Uint8Array, start: number, end: number): boolean {
  if (end - start < MESSAGE_HEAD_BYTES_MIN) return false
  const keys = keysStartOf(buffer, start)
  if (keys > end) return false
  const content = contentStartOf(buffer, start)
  return content >= keys && content <= end
}

/** The offset of the content in the record at `at`. */
export function contentStartOf(buffer: Uint8Array, at: number): number {
  const headBytes = buffer[at] as number // Here and below, the caller guarantees a record at `at`.
  return at + (headBytes === LONG_HEAD ? readU32(buffer, keysStartOf(buffer, at) - LONG_LENGTH_BYTES) : headBytes)
}

function keysStartOf(buffer: Uint8Array, at: number): number {
  const fieldsEnd = at + MESSAGE_HEAD_BYTES_MIN + (hasTtl(buffer, at) ? TTL_BYTES : 0)
  return isLongHead(buffer, at) ? fieldsEnd + LONG_LENGTH_BYTES : fieldsEnd
}

export function isLongHead(buffer: Uint8Array, at: number): boolean {
  return buffer[at] === LONG_HEAD
}

export function headFlags(buffer: Uint8Array, at: number): number {
  return ((buffer[at + FLAGS] as number) << 8) | (buffer[at + FLAGS + 1] as number)
}

/** The number of leading `x-death` entries that the broker wrote since the message was last published or moved. */
export function headRecentDeaths(buffer: Uint8Array, at: number): number {
  return headFlags(buffer, at) >>> HEAD_DEATHS_SHIFT
}

/** Hot. 1 to 255, `ZERO_PRIORITY`, or 0 for a message without a priority. */
export function headPriority(buffer: Buffer, at: number): number {
  const priority = buffer[at + PRIORITY] as number
  const more = fixedBytes(hasTtl(buffer, at))
  if (priority > 0 || buffer[at] === more) return priority

  if ((headFlags(buffer, at) & HEAD_HIDDEN_KEYS) === 0) {
    return ((buffer[at + more] as number) & MORE_ZERO_PRIORITY) === 0 ? 0 : ZERO_PRIORITY
  }
  const keys = storedKeys(buffer, at)
  return new Set(keys).size < keys.length ? ZERO_PRIORITY : 0
}

export function headBodyBytes(buffer: Uint8Array, at: number): number {
  return readU32(buffer, at + BODY_BYTES)
}

/** A time if `HEAD_ARRIVED` is set, otherwise an age. */
export function headArrival(buffer: Uint8Array, at: number): number {
  return readU48(buffer, at + ARRIVAL)
}

/** `NO_TTL` if the message has no TTL of its own. */
export function headTtlMs(buffer: Uint8Array, at: number): number {
  return hasTtl(buffer, at) ? readU48(buffer, at + TTL) : NO_TTL
}

function hasTtl(buffer: Uint8Array, at: number): boolean {
  return ((buffer[at + FLAGS + 1] as number) & HEAD_HAS_TTL) !== 0
}

function writeU48(buffer: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / TWO_32)
  buffer[at] = high >>> 8
  buffer[at + 1] = high
  writeU32(buffer, at + 2, value >>> 0)
}

function writeU32(buffer: Uint8Array, at: number, value: number): void {
  buffer[at] = value >>> 24
  buffer[at + 1] = value >>> 16
  buffer[at + 2] = value >>> 8
  buffer[at + 3] = value
}

function readU48(buffer: Uint8Array, at: number): number {
  return (((buffer[at] as number) << 8) | (buffer[at + 1] as number)) * TWO_32 + readU32(buffer, at + 2)
}

function readU32(buffer: Uint8Array, at: number): number {
  const high = ((buffer[at] as number) << 24) | ((buffer[at + 1] as number) << 16)
  return (high | ((buffer[at + 2] as number) << 8) | (buffer[at + 3] as number)) >>> 0
}
