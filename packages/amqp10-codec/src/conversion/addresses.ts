/** The text forms of reply addresses and of UUIDs in message ids. */
import type { ByteWriter } from '@warren/codec'
import { rangeEquals } from '../values/encoded.ts'
import { STRING8, UUID } from '../values/format-codes.ts'
import { copyRange, writeSize } from '../values/writer.ts'

const QUEUES = Buffer.from('/queues/')
const EXCHANGES = Buffer.from('/exchanges/')
const SLASH = 0x2f
const PERCENT = 0x25
const HEX = Buffer.from('0123456789ABCDEF')
const URN_PREFIX = 'urn:uuid:'
const URN_BYTES = 45
// Only lower case, because that is the form in which a UUID is converted back.
const URN = /^urn:uuid:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
/** By byte: 1 if RFC 3986 §2.3 allows it in a URI without encoding. */
const IS_UNRESERVED = Uint8Array.from({ length: 256 }, (_, byte) => Number(/[\w.~-]/.test(String.fromCharCode(byte))))

/** Writes the string `/queues/NAME` for the queue whose name is the given range. */
export function writeQueueAddress(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  writeSize(writer, STRING8, QUEUES.length + encodedBytes(source, start, end))
  copyRange(writer, QUEUES, 0, QUEUES.length)
  writeEncoded(writer, source, start, end)
}

/** Writes the string `/exchanges/NAME/KEY` for two ranges. */
export function writeExchangeAddress(
  writer: ByteWriter,
  source: Buffer,
  nameStart: number,
  nameEnd: number,
  keyStart: number,
  keyEnd: number,
): void {
  const bytes = encodedBytes(source, nameStart, nameEnd) + 1 + encodedBytes(source, keyStart, keyEnd)
  writeSize(writer, STRING8, EXCHANGES.length + bytes)
  copyRange(writer, EXCHANGES, 0, EXCHANGES.length)
  writeEncoded(writer, source, nameStart, nameEnd)
  writer.u8(SLASH)
  writeEncoded(writer, source, keyStart, keyEnd)
}

function encodedBytes(source: Buffer, start: number, end: number): number {
  let bytes = 0
  for (let at = start; at < end; at += 1) bytes += IS_UNRESERVED[source[at] as number] === 1 ? 1 : 3
  return bytes
}

function writeEncoded(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  for (let at = start; at < end; at += 1) {
    const byte = source[at] as number
    if (IS_UNRESERVED[byte] === 1) writer.u8(byte)
    else {
      writer.u8(PERCENT)
      writer.u8(HEX[byte >> 4] as number)
      writer.u8(HEX[byte & 0xf] as number)
    }
  }
}

/** Writes the queue name of an address `/queues/NAME`, and any other address unchanged. */
export function writeReplyTo(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  if (!rangeEquals(source, start, Math.min(end, start + QUEUES.length), QUEUES)) {
    copyRange(writer, source, start, end)
    return
  }
  for (let at = start + QUEUES.length; at < end; at += 1) {
    const escaped =
      source[at] === PERCENT && at + 2 < end ? hexDigit(source[at + 1]) * 16 + hexDigit(source[at + 2]) : -1
    writer.u8(escaped >= 0 ? escaped : (source[at] as number))
    if (escaped >= 0) at += 2
  }
}

/** Writes a UUID if the range is its URN, and returns whether it was. */
export function writeUuid(writer: ByteWriter, source: Buffer, start: number, end: number): boolean {
  if (end - start !== URN_BYTES) return false
  const text = source.toString('latin1', start, end)
  if (!URN.test(text)) return false
  writer.u8(UUID)
  writer.bytes(Buffer.from(text.slice(URN_PREFIX.length).replaceAll('-', ''), 'hex'))
  return true
}

/** The URN of the 16 bytes at `at`. */
export function uuidText(source: Buffer, at: number): string {
  const hex = source.toString('hex', at, at + 16)
  return `${URN_PREFIX}${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`
}

/** NaN if the byte is not a hexadecimal digit. */
function hexDigit(byte: number | undefined): number {
  return Number.parseInt(String.fromCharCode(byte ?? 0), 16)
}
