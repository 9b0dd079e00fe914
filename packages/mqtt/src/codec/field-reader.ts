/** Reads the data types of MQTT (5.0 §1.5) from one packet, and throws an `MqttError` for any that is malformed. */
import { readU16, readU32 } from '@warren/codec'
import { malformed, protocolError } from './mqtt-error.ts'

const NO_BYTES: Buffer = Buffer.alloc(0)

/** One reader serves all connections of a listener, because a packet is decoded within one call. */
export class MqttFieldReader {
  buffer: Buffer = NO_BYTES
  position = 0
  end = 0

  /** Starts reading `buffer` from `start` to `end`. */
  begin(buffer: Buffer, start: number, end: number): this {
    this.buffer = buffer
    this.position = start
    this.end = end
    return this
  }

  get hasMore(): boolean {
    return this.position < this.end
  }

  /** Consumes `bytes` bytes and returns their offset. */
  take(bytes: number): number {
    const start = this.position
    if (bytes > this.end - start) throw malformed('a field extends beyond the end of the packet')
    this.position = start + bytes
    return start
  }

  u8(): number {
    return this.buffer[this.take(1)] as number // `take` has checked the bounds.
  }

  u16(): number {
    return readU16(this.buffer, this.take(2))
  }

  u32(): number {
    return readU32(this.buffer, this.take(4))
  }

  varint(): number {
    let value = 0
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.u8()
      value |= (byte & 0x7f) << shift
      if (byte === 0 && shift > 0) throw malformed('a variable byte integer is longer than necessary')
      if (byte < 0x80) return value
    }
    throw malformed('a variable byte integer is longer than four bytes')
  }

  packetId(): number {
    const id = this.u16()
    if (id === 0) throw protocolError('the packet identifier is 0')
    return id
  }

  /** Validates a string without decoding it, and returns its offset. It ends at `position`. */
  takeText(): number {
    const start = this.take(this.u16())
    if (!isText(this.buffer, start, this.position)) throw malformed('a string is not valid UTF-8, or contains U+0000')
    return start
  }

  text(): string {
    const start = this.takeText()
    return this.buffer.toString('utf8', start, this.position)
  }

  /** A view of the packet's buffer. */
  binary(): Buffer {
    const start = this.take(this.u16())
    return this.buffer.subarray(start, this.position)
  }

  finish(): void {
    if (this.hasMore) throw malformed('the packet has bytes after its last field')
  }
}

/** Whether the bytes are an MQTT string: well-formed UTF-8 (RFC 3629 §4) without U+0000. */
export function isText(buffer: Uint8Array, start: number, end: number): boolean {
  let at = start
  while (at < end) {
    const lead = buffer[at] as number // at < end.
    if (lead === 0) return false
    const bytes = lead < 0x80 ? 1 : sequenceBytes(buffer, at, end)
    if (bytes === 0) return false
    at += bytes
  }
  return true
}

/** The length of the multi-byte sequence at `at`, or 0 if it is ill-formed. */
function sequenceBytes(buffer: Uint8Array, at: number, end: number): number {
  const lead = buffer[at] as number // at < end.
  if (lead < 0xc2 || lead > 0xf4) return 0
  const bytes = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4
  if (at + bytes > end) return 0
  for (let i = 1; i < bytes; i += 1) if (((buffer[at + i] as number) & 0xc0) !== 0x80) return 0
  const second = buffer[at + 1] as number
  const isOverlong = (lead === 0xe0 && second < 0xa0) || (lead === 0xf0 && second < 0x90)
  const isSurrogate = lead === 0xed && second > 0x9f
  const isBeyondUnicode = lead === 0xf4 && second > 0x8f
  return isOverlong || isSurrogate || isBeyondUnicode ? 0 : bytes
}
