/**
 * What a broker must know of a message without looking into it. The head lies in front of the content, and the two are a message's
 * *record*: the same octets in the log, on the lanes between nodes, with mirrors, where publishes are kept to be sent again, and in
 * the files of salvage. Integers are big-endian.
 *
 *    0  u8  headBytes   this octet included
 *    1  u8  priority    as published, 0 when it has none
 *    2  u16 flags       bit 0: persistent; 1: it has a time to live of its own; 2: `arrival` is a time, not an age;
 *                      3: it is a dead letter; 4: it has hidden keys; 5: `HEAD_REPLACES`; 6: `HEAD_PIPELINED`;
 *                      8 to 15: `headRecentDeaths`
 *    4  u32 bodyBytes
 *    8  u48 arrival     when the leader of its queue took it in, in ms since 1970; before that, for how many ms it has been on its way
 *   14  u48 ttlMs       with bit 1 only
 *       keys            with bit 4 only: routing keys that its readers are not shown (BCC), each behind an octet with its length, up to the end
 *
 * A later version may append fields, and use further bits, but change none of these. So a reader finds the content by `headBytes`
 * whoever wrote the head, and who hands a record on hands on the whole of it.
 */

/** Of a message without a time to live. */
export const MESSAGE_HEAD_BYTES_MIN = 14
export const HEAD_PERSISTENT = 1
export const HEAD_HAS_TTL = 2
export const HEAD_ARRIVED = 4
export const HEAD_LETTER = 8
export const HEAD_HIDDEN_KEYS = 16
/** The transaction that publishes the message also settles the message with the same deduplication id. */
export const HEAD_REPLACES = 32
/** A dead-lettered message that was sent while an earlier one for the same queue was unconfirmed. */
export const HEAD_PIPELINED = 64
export const HEAD_DEATHS_SHIFT = 8
/** The count of recent deaths is one byte. This value stands for "all entries of `x-death`". */
export const RECENT_DEATHS_MAX = 255
/** A message without a time to live of its own. */
export const NO_TTL = -1

const PRIORITY = 1
const FLAGS = 2
const BODY_BYTES = 4
const ARRIVAL = 8
const TTL = 14
const TTL_BYTES = 6
/** The length of a head is one octet. */
const HIDDEN_KEYS_BYTES_MAX = 255 - TTL - TTL_BYTES
const TWO_32 = 4294967296

/** Of a head that this version writes. */
export function headBytesFor(ttlMs: number): number {
  return ttlMs === NO_TTL ? MESSAGE_HEAD_BYTES_MIN : MESSAGE_HEAD_BYTES_MIN + TTL_BYTES
}

/** Hot. `arrival` as the flags say. Where the content begins. */
export function writeHead(
  buffer: Uint8Array,
  at: number,
  flags: number,
  priority: number,
  bodyBytes: number,
  arrival: number,
  ttlMs: number,
): number {
  const headBytes = headBytesFor(ttlMs)
  buffer[at] = headBytes
  buffer[at + PRIORITY] = priority
  writeU32(buffer, at + BODY_BYTES, bodyBytes)
  writeArrival(buffer, at, ttlMs === NO_TTL ? flags & ~HEAD_HAS_TTL : flags | HEAD_HAS_TTL, arrival)
  if (ttlMs !== NO_TTL) writeU48(buffer, at + TTL, ttlMs)
  return at + headBytes
}

/** As a head has them: those for which there is room, which is enough for a dozen. */
export function encodeHiddenKeys(keys: readonly string[]): Buffer {
  const parts: Buffer[] = []
  let bytes = 0
  for (const key of keys) {
    const octets = Buffer.from(key)
    if (bytes + 1 + octets.length > HIDDEN_KEYS_BYTES_MAX) continue
    bytes += 1 + octets.length
    parts.push(Buffer.of(octets.length), octets)
  }
  return Buffer.concat(parts)
}

/** Behind what `writeHead` has written. Where the content begins now. */
export function writeHiddenKeys(buffer: Uint8Array, at: number, keys: Buffer): number {
  const end = contentStartOf(buffer, at)
  buffer.set(keys, end)
  buffer[at] = end + keys.length - at
  return end + keys.length
}

/** Off the hot path: few messages have any. */
export function headHiddenKeys(buffer: Buffer, at: number): readonly string[] {
  if ((headFlags(buffer, at) & HEAD_HIDDEN_KEYS) === 0) return []
  const keys: string[] = []
  const end = contentStartOf(buffer, at)
  for (let key = at + headBytesFor(headTtlMs(buffer, at)); key < end; ) {
    const next = key + 1 + (buffer[key] as number) // Within the head.
    keys.push(buffer.toString('utf8', key + 1, next))
    key = next
  }
  return keys
}

/** Hot. Of a head that lies there already. */
export function writeArrival(buffer: Uint8Array, at: number, flags: number, arrival: number): void {
  buffer[at + FLAGS] = flags >>> 8
  buffer[at + FLAGS + 1] = flags
  writeU48(buffer, at + ARRIVAL, arrival)
}

/** Whether `start` to `end` may be a record: who reads what another process has written asks first. */
export function isRecord(buffer: Uint8Array, start: number, end: number): boolean {
  const headBytes = end - start >= MESSAGE_HEAD_BYTES_MIN ? (buffer[start] as number) : 0
  return headBytes >= MESSAGE_HEAD_BYTES_MIN + (hasTtl(buffer, start) ? TTL_BYTES : 0) && start + headBytes <= end
}

/** Where the content begins of the record at `at`. */
export function contentStartOf(buffer: Uint8Array, at: number): number {
  return at + (buffer[at] as number) // As for all that follow: a record lies there.
}

export function headFlags(buffer: Uint8Array, at: number): number {
  return ((buffer[at + FLAGS] as number) << 8) | (buffer[at + FLAGS + 1] as number)
}

/** The number of leading `x-death` entries that the broker wrote since the message was last published or moved. */
export function headRecentDeaths(buffer: Uint8Array, at: number): number {
  return headFlags(buffer, at) >>> HEAD_DEATHS_SHIFT
}

export function headPriority(buffer: Uint8Array, at: number): number {
  return buffer[at + PRIORITY] as number
}

export function headBodyBytes(buffer: Uint8Array, at: number): number {
  return readU32(buffer, at + BODY_BYTES)
}

/** A time or an age, as `HEAD_ARRIVED` says. */
export function headArrival(buffer: Uint8Array, at: number): number {
  return readU48(buffer, at + ARRIVAL)
}

/** `NO_TTL` when it has none of its own. */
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
