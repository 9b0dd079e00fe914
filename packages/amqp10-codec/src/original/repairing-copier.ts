/**
 * Hot path: copies the stored sections of a message, except for its body. Older versions accepted values that are
 * malformed inside, which a client cannot decode. In a map such a value becomes a binary of its encoding, and an entry
 * with such a key is omitted. The fields of the properties have fixed types, so such a field becomes null.
 * Only nested values are decoded, so a message without them allocates nothing.
 */
import { type ByteWriter, TABLE_DEPTH_MAX } from '@warren/codec'
import { elementsStart, valueEnd } from '../values/encoded.ts'
import { BINARY8, DESCRIBED, LIST8, WIDE } from '../values/format-codes.ts'
import { Reader } from '../values/reader.ts'
import { beginCompound, copyRange, endList, endMap, writeNull, writeRange } from '../values/writer.ts'

const NO_BYTES = Buffer.alloc(0)

export class RepairingCopier {
  readonly #reader = new Reader(TABLE_DEPTH_MAX)

  /** `start` and `end` enclose the whole content, because its size limits the number of values, as at the publish. */
  begin(source: Buffer, start: number, end: number): void {
    this.#reader.reset(source, start, end)
  }

  /** An idle connection must not keep the memory of its last message. */
  end(): void {
    this.#reader.reset(NO_BYTES)
  }

  /** Appends the `count` keys plus values of a map, and returns how many remain. */
  entries(start: number, end: number, count: number, writer: ByteWriter): number {
    if (!this.#areWellFormed(start, end)) return this.#repairEntries(start, end, writer)
    copyRange(writer, this.#reader.buffer, start, end)
    return count
  }

  sections(start: number, end: number, writer: ByteWriter): void {
    const source = this.#reader.buffer
    let copied = start
    for (let section = start; section < end;) {
      const value = valueEnd(source, section + 1, end)
      section = value < 0 ? -1 : valueEnd(source, value, end)
      if (section < 0) break
      const first = elementsStart(source, value)
      if (this.#areWellFormed(first, section)) continue
      copyRange(writer, source, copied, value)
      copied = section
      const isList = ((source[value] as number) & ~WIDE) === LIST8
      const at = beginCompound(writer)
      if (isList) endList(writer, at, this.#repairFields(first, section, writer))
      else endMap(writer, at, this.#repairEntries(first, section, writer))
    }
    copyRange(writer, source, copied, end)
  }

  #repairFields(start: number, end: number, writer: ByteWriter): number {
    const source = this.#reader.buffer
    let count = 0
    for (let field = start; field < end; count += 1) {
      const next = valueEnd(source, field, end)
      if (next < 0) break
      if (this.#areWellFormed(field, next)) copyRange(writer, source, field, next)
      else writeNull(writer)
      field = next
    }
    return count
  }

  #repairEntries(start: number, end: number, writer: ByteWriter): number {
    const source = this.#reader.buffer
    let count = 0
    for (let key = start; key < end;) {
      const value = valueEnd(source, key, end)
      const next = value < 0 ? -1 : valueEnd(source, value, end)
      if (next < 0) break
      if (this.#areWellFormed(key, value)) {
        copyRange(writer, source, key, value)
        if (this.#areWellFormed(value, next)) copyRange(writer, source, value, next)
        else writeRange(writer, BINARY8, source, value, next)
        count += 2
      }
      key = next
    }
    return count
  }

  #areWellFormed(start: number, end: number): boolean {
    const reader = this.#reader
    const source = reader.buffer
    for (let at = start; at < end;) {
      const code = source[at] as number
      reader.position = at
      at = valueEnd(source, at, end)
      if (at < 0) return false
      if (code < LIST8 && code !== DESCRIBED) continue
      reader.error = undefined
      reader.value()
      if (reader.error !== undefined) return false
    }
    return true
  }
}
