/**
 * Reads AMQP primitives from a buffer. After the first failure, every read returns 0 or '' and `error` stays set, so a
 * decoder can read all its fields and check for an error once.
 */
import type { DecodeError } from './decode-error.ts'
import { readU16, readU32 } from './integers.ts'

const TWO_POW_32 = 4294967296
const SHORTSTR_BYTES_MAX = 255
// Up to this length, replacing every byte with U+FFFD (3 bytes) still fits a short string.
const SHORTSTR_BYTES_SAFE = 85
const NO_BYTES = Buffer.alloc(0)

export class ByteReader {
  readonly buffer: Buffer
  readonly end: number
  position: number
  error: DecodeError | undefined

  /** Reads `buffer` from `start` (inclusive) to `end` (exclusive). */
  constructor(buffer: Buffer, start = 0, end = buffer.length) {
    this.buffer = buffer
    this.position = start
    this.end = end
    this.error = end < start || end > buffer.length ? { kind: 'truncated' } : undefined
  }

  get remaining(): number {
    return this.end - this.position
  }

  /** Keeps only the first failure, because later ones are its consequences. */
  fail(error: DecodeError): void {
    if (this.error !== undefined) return
    this.error = error
  }

  /** Consumes `bytes` bytes and returns their offset, or -1 if fewer remain. */
  take(bytes: number): number {
    const start = this.position
    if (this.error !== undefined || bytes > this.end - start) {
      this.fail({ kind: 'truncated' })
      return -1
    }
    this.position = start + bytes
    return start
  }

  u8(): number {
    const at = this.take(1)
    return at < 0 ? 0 : (this.buffer[at] as number)
  }

  u16(): number {
    const at = this.take(2)
    return at < 0 ? 0 : readU16(this.buffer, at)
  }

  u32(): number {
    const at = this.take(4)
    return at < 0 ? 0 : readU32(this.buffer, at)
  }

  /** Rounded above 2^53. */
  u64(): number {
    const high = this.u32()
    return high * TWO_POW_32 + this.u32()
  }

  i8(): number {
    return (this.u8() << 24) >> 24
  }

  i16(): number {
    return (this.u16() << 16) >> 16
  }

  i32(): number {
    return this.u32() | 0
  }

  /** Returns a number if the value is a safe integer, otherwise a bigint. */
  exactU64(): number | bigint {
    const at = this.take(8)
    return at < 0 ? 0 : exact(this.buffer.readBigUInt64BE(at))
  }

  exactI64(): number | bigint {
    const at = this.take(8)
    return at < 0 ? 0 : exact(this.buffer.readBigInt64BE(at))
  }

  float(): number {
    const at = this.take(4)
    return at < 0 ? 0 : this.buffer.readFloatBE(at)
  }

  double(): number {
    const at = this.take(8)
    return at < 0 ? 0 : this.buffer.readDoubleBE(at)
  }

  /** Reads a short string. Invalid UTF-8 becomes U+FFFD, and fails only if the result would exceed 255 bytes. */
  lenientShortstr(): string {
    const bytes = this.u8()
    const at = this.take(bytes)
    if (at < 0) return ''
    const text = this.buffer.toString('utf8', at, at + bytes)
    if (bytes > SHORTSTR_BYTES_SAFE && Buffer.byteLength(text) > SHORTSTR_BYTES_MAX) this.fail({ kind: 'invalidText' })
    return text
  }

  /**
   * Like `lenientShortstr`, but never fails on invalid UTF-8. For messages that were accepted without being decoded.
   */
  acceptedShortstr(): string {
    const bytes = this.u8()
    const at = this.take(bytes)
    return at < 0 ? '' : this.buffer.toString('utf8', at, at + bytes)
  }

  /** Like `lenientShortstr`, but fails on any invalid UTF-8, because replacement could make two names equal. */
  shortstr(): string {
    const start = this.position + 1
    const text = this.lenientShortstr()
    // U+FFFD is rare in names, so the bytes seldom need to be compared.
    if (!text.includes('\ufffd') || this.error !== undefined) return text
    if (!Buffer.from(text).equals(this.buffer.subarray(start, this.position))) this.fail({ kind: 'invalidText' })
    return text
  }

  /** Reads a u32 length and that many bytes of UTF-8. */
  longstr(): string {
    const bytes = this.u32()
    const at = this.take(bytes)
    return at < 0 ? '' : this.buffer.toString('utf8', at, at + bytes)
  }

  /** Reads a u32 length and returns a copy of that many bytes. */
  longBytes(): Buffer {
    return this.bytes(this.u32())
  }

  /** A copy of the next `count` bytes. */
  bytes(count: number): Buffer {
    const at = this.take(count)
    return at < 0 ? NO_BYTES : Buffer.from(this.buffer.subarray(at, at + count))
  }

  /** Fails if any bytes remain. */
  finish(): void {
    if (this.position < this.end) this.fail({ kind: 'trailingBytes', bytes: this.end - this.position })
  }
}

function exact(value: bigint): number | bigint {
  const rounded = Number(value)
  return Number.isSafeInteger(rounded) ? rounded : value
}

/** Compares two short ranges, such as the exchange and routing key of consecutive publishes. */
export function bytesEqual(
  left: Buffer,
  leftStart: number,
  leftEnd: number,
  right: Buffer,
  rightStart: number,
): boolean {
  for (let i = leftStart, j = rightStart; i < leftEnd; i += 1, j += 1) {
    if (left[i] !== right[j]) return false
  }
  return true
}
