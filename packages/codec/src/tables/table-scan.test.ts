import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { FIELD_TABLE } from './field-table.arbitrary.ts'
import type { FieldTable, FieldValue } from './field-table.ts'
import { decodeTable, encodeTable } from './field-table-codec.ts'
import { hasMalformedValue, repairTable, TABLE_DEPTH_MAX, tableEntryEnd } from './table-scan.ts'

/** A table whose only entry has the value. The type of that value is at offset 6. */
function holding(value: FieldValue): Buffer {
  const writer = new ByteWriter()
  encodeTable([{ name: 'n', value }], writer)
  return writer.toBuffer()
}

test('the scan finds a damaged nested table exactly when the decoder does, and the repair makes it decodable', async () => {
  const damage = (table: FieldTable, offset: number, byte: number): void => {
    const bytes = holding({ type: 'table', value: table })
    if (bytes.length > 11) bytes[11 + (offset % (bytes.length - 11))] = byte
    const decoded = decodeTable(bytes, 0, bytes.length)
    fc.pre(decoded.ok || decoded.error.kind !== 'invalidText')
    expect(hasMalformedValue(bytes, 4, bytes.length)).toBe(!decoded.ok)
    repairTable(bytes, 0, bytes.length)
    const type = decoded.ok ? 'table' : 'binary'
    expect(decodeTable(bytes, 0, bytes.length)).toMatchObject({ value: [{ value: { type } }] })
  }
  await fc.assert(fc.property(FIELD_TABLE, fc.nat(), fc.nat(255), damage), { numRuns: 500 })
})

test.each([TABLE_DEPTH_MAX - 1, TABLE_DEPTH_MAX])('the scan and the decoder agree on %i levels of arrays', (levels) => {
  const nested = (left: number): FieldValue => ({ type: 'array', value: left === 1 ? [] : [nested(left - 1)] })
  const bytes = holding(nested(levels))
  const isTooDeep = levels === TABLE_DEPTH_MAX
  expect([hasMalformedValue(bytes, 4, bytes.length), decodeTable(bytes, 0, bytes.length).ok]).toEqual([
    isTooDeep,
    !isTooDeep,
  ])
})

test.each(['\x01a', '\x01a?', '\x01aS\0\0'])('the malformed entry %j ends beyond its table', (entry) => {
  expect(tableEntryEnd(Buffer.from(entry), 0, entry.length)).toBeGreaterThan(entry.length)
})
