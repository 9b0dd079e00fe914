/** Reads the fields of a frame. Anything malformed throws a `ProtocolError`. */
import { ByteReader, readU16, readU32 } from '@warren/codec'
import { Code, ProtocolError } from './commands.ts'

/** Far above the number of streams that a client asks about at once, and it bounds the size of the response. */
const LIST_ITEMS_MAX = 10_000

export type Properties = ReadonlyMap<string, string>

export function malformed(problem: string): ProtocolError {
  return new ProtocolError(Code.unknownFrame, `malformed frame: ${problem}`)
}

export class FieldReader {
  readonly #reader: ByteReader

  constructor(source: Buffer, start: number, end: number) {
    this.#reader = new ByteReader(source, start, end)
  }

  get isAtEnd(): boolean {
    return this.#reader.remaining === 0
  }

  u8(): number {
    return this.#reader.buffer.readUInt8(this.#take(1))
  }

  u16(): number {
    return readU16(this.#reader.buffer, this.#take(2))
  }

  u32(): number {
    return readU32(this.#reader.buffer, this.#take(4))
  }

  /** Capped at the largest safe integer, which no offset reaches. */
  u64(): number {
    return Math.min(Number(this.exactU64()), Number.MAX_SAFE_INTEGER)
  }

  exactU64(): bigint {
    return this.#reader.buffer.readBigUInt64BE(this.#take(8))
  }

  i64(): number {
    return Number(this.#reader.buffer.readBigInt64BE(this.#take(8)))
  }

  /** A string that names nothing, so that invalid UTF-8 can be replaced. A null string is read as an empty one. */
  text(): string {
    return this.#stringBytes().toString()
  }

  /** Like `text`, but invalid UTF-8 is refused, because replacing it could make two names equal. */
  string(): string {
    const bytes = this.#stringBytes()
    const text = bytes.toString()
    if (text.includes('\ufffd') && !bytes.equals(Buffer.from(text))) throw malformed('a string is not valid UTF-8')
    return text
  }

  /** Returns a copy. */
  bytes(): Buffer {
    return Buffer.from(this.#slice(this.u32() | 0))
  }

  strings(): string[] {
    const count = this.u32()
    return this.#list(
      (read) => read < count,
      () => this.string(),
    )
  }

  /** A list at the end of a frame. As in RabbitMQ, its count is ignored. */
  lastList<Item>(readItem: () => Item): Item[] {
    this.u32()
    return this.#list(() => !this.isAtEnd, readItem)
  }

  /** A map at the end of a frame. `name` is the name of a consumer's group. */
  properties(): Properties {
    return new Map(
      this.lastList(() => {
        const key = this.text()
        return [key, key === 'name' ? this.string() : this.text()] as const
      }),
    )
  }

  #list<Item>(hasMore: (read: number) => boolean, readItem: () => Item): Item[] {
    const items: Item[] = []
    while (hasMore(items.length)) {
      if (items.length === LIST_ITEMS_MAX) throw malformed(`a list has more than ${LIST_ITEMS_MAX} items`)
      items.push(readItem())
    }
    return items
  }

  #stringBytes(): Buffer {
    return this.#slice((this.u16() << 16) >> 16)
  }

  #slice(length: number): Buffer {
    if (length < -1) throw malformed('a length is negative')
    const bytes = Math.max(0, length)
    const at = this.#take(bytes)
    return this.#reader.buffer.subarray(at, at + bytes)
  }

  #take(bytes: number): number {
    const at = this.#reader.take(bytes)
    if (at < 0) throw malformed('it ends within a field')
    return at
  }
}
