/**
 * Makes equal field tables one object. Thousands of queues are often declared with the same arguments, and the bindings
 * of MQTT sessions differ in one entry. A decoded table takes about ten times its encoded size.
 */
import type { FieldTable } from '@warren/codec'
import { isIdenticalValue } from '../arguments/field-equality.ts'

/** Enough for the kinds of queues that clients declare at the same time, with their bindings in between. */
const TABLES_MAX = 256
/** A larger table is rarely repeated, and is not worth retaining. */
const TABLE_BYTES_MAX = 1024

export class SharedTables {
  /** By their encoding, the least recently used first. */
  readonly #tables = new Map<string, FieldTable>()
  #latest: FieldTable = []

  /** Returns a table that equals `decode(bytes)`. */
  get(bytes: Buffer, decode: (bytes: Buffer) => FieldTable): FieldTable {
    if (bytes.length > TABLE_BYTES_MAX) return decode(bytes)
    const key = bytes.toString('latin1')
    const table = this.#tables.get(key) ?? this.#shareEntries(decode(Buffer.from(bytes)))
    this.#tables.delete(key)
    this.#tables.set(key, table)
    if (this.#tables.size > TABLES_MAX) this.#tables.delete(this.#tables.keys().next().value ?? key)
    return table
  }

  #shareEntries(table: FieldTable): FieldTable {
    const latest = this.#latest
    this.#latest = table.map((entry, i) => {
      const other = latest[i]
      if (other?.name !== entry.name) return entry
      return isIdenticalValue(other.value, entry.value) ? other : { name: other.name, value: entry.value }
    })
    return this.#latest
  }
}
