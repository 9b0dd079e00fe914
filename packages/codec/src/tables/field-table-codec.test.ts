import { ok } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { FIELD_TABLE } from './field-table.arbitrary.ts'
import { type FieldTable, fieldInteger, tableLookup } from './field-table.ts'
import { decodeTable, decodeTableBody, encodeTable, readAcceptedHeaders, readHeaders } from './field-table-codec.ts'
import { TABLE_DEPTH_MAX } from './table-scan.ts'

function encoded(table: FieldTable): Buffer {
  const writer = new ByteWriter(4)
  encodeTable(table, writer)
  return writer.toBuffer()
}

/** A table with one entry called `k`, whose tag and octets are given. */
function raw(tag: string, bytes: readonly number[]): Buffer {
  const entry = Buffer.from([1, 0x6b, tag.charCodeAt(0), ...bytes])
  return Buffer.concat([Buffer.from([0, 0, 0, entry.length]), entry])
}

test('any table comes back as it was', async () => {
  await fc.assert(
    fc.property(FIELD_TABLE, (table) => {
      const bytes = encoded(table)
      expect(decodeTable(bytes, 0, bytes.length)).toEqual(ok(table))
      expect(decodeTableBody(bytes, 4, bytes.length)).toEqual(ok(table))
    }),
  )
})

test('a table cut at any octet is an error, never an exception', async () => {
  await fc.assert(
    fc.property(FIELD_TABLE, (table) => {
      const bytes = encoded(table)
      for (let end = 0; end < bytes.length; end += 1) {
        const cut = Buffer.from(bytes.subarray(0, end))
        expect(decodeTable(cut, 0, end).ok).toBe(false)
      }
    }),
    { numRuns: 50 },
  )
})

test('random octets never throw', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
      decodeTable(Buffer.from(bytes), 0, bytes.length)
      decodeTableBody(Buffer.from(bytes), 0, bytes.length)
    }),
    { numRuns: 3000 },
  )
})

test("RabbitMQ's tags are read: small and unsigned integers, L as l", () => {
  const cases = [
    [raw('b', [0xff]), { type: 'byte', value: -1 }],
    [raw('B', [0xff]), { type: 'unsignedbyte', value: 255 }],
    [raw('s', [0xff, 0xfe]), { type: 'short', value: -2 }],
    [raw('u', [0xff, 0xfe]), { type: 'unsignedshort', value: 65534 }],
    [raw('I', [0xff, 0xff, 0xff, 0xfd]), { type: 'signedint', value: -3 }],
    [raw('i', [0xff, 0xff, 0xff, 0xfd]), { type: 'unsignedint', value: 4294967293 }],
    [raw('l', [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xfc]), { type: 'long', value: -4 }],
    [raw('L', [0, 0, 0, 0, 0, 0, 0, 5]), { type: 'long', value: 5 }],
    [raw('T', [0, 0, 0, 0, 0, 0, 0, 6]), { type: 'timestamp', value: 6 }],
    [raw('D', [2, 0, 0, 0, 7]), { type: 'decimal', scale: 2, value: 7 }],
    [raw('x', [0, 0, 0, 1, 8]), { type: 'binary', value: Buffer.from([8]) }],
    [raw('t', [2]), { type: 'bool', value: true }],
    [raw('V', []), { type: 'void' }],
  ] as const
  for (const [bytes, value] of cases) {
    expect(decodeTable(bytes, 0, bytes.length)).toEqual(ok([{ name: 'k', value }]))
  }
})

test('an unknown tag is named in the error', () => {
  const bytes = raw('z', [])
  expect(decodeTable(bytes, 0, bytes.length)).toEqual({ ok: false, error: { kind: 'unknownFieldType', tag: 0x7a } })
})

test('a long string that is not UTF-8 keeps its octets', () => {
  const bytes = raw('S', [0, 0, 0, 2, 0xc3, 0x28])
  const decoded = decodeTable(bytes, 0, bytes.length)
  expect(decoded).toEqual(
    ok([{ name: 'k', value: { type: 'longstr', value: '\ufffd(', bytes: Buffer.from([0xc3, 0x28]) } }]),
  )
  if (decoded.ok) expect(encoded(decoded.value)).toEqual(bytes)
})

test('a long string that holds U+FFFD itself is ordinary text', () => {
  const bytes = encoded([{ name: 'k', value: { type: 'longstr', value: '\ufffd' } }])
  expect(decodeTable(bytes, 0, bytes.length)).toEqual(ok([{ name: 'k', value: { type: 'longstr', value: '\ufffd' } }]))
})

test('nesting is limited', () => {
  const nested = (depth: number): FieldTable =>
    depth === 1 ? [] : [{ name: 'n', value: { type: 'table', value: nested(depth - 1) } }]
  const deepest = encoded(nested(TABLE_DEPTH_MAX))
  expect(decodeTable(deepest, 0, deepest.length).ok).toBe(true)
  const tooDeep = encoded(nested(TABLE_DEPTH_MAX + 1))
  expect(decodeTable(tooDeep, 0, tooDeep.length)).toEqual({
    ok: false,
    error: { kind: 'tooDeep', depthMax: TABLE_DEPTH_MAX },
  })
})

test('the first of equal names wins in a look-up, all integer types count as integers', () => {
  const table: FieldTable = [
    { name: 'x', value: { type: 'byte', value: 1 } },
    { name: 'x', value: { type: 'longstr', value: '2' } },
  ]
  const found = tableLookup(table, 'x')
  expect(found === undefined ? undefined : fieldInteger(found)).toBe(1)
  expect(fieldInteger({ type: 'longstr', value: '2' })).toBeUndefined()
  expect(tableLookup(table, 'y')).toBeUndefined()
})

const hex = (digits: string) => Buffer.from(digits.replaceAll(' ', ''), 'hex')

test.each([
  ['a byte after its end', '00000000 00', 'trailingBytes'],
  ['a value that exceeds its array', '00000009 0161 41 00000001 62 07', 'cutValue'],
  ['an unknown type in the middle of an array', '00000009 0161 41 00000002 3f 56', 'unknownFieldType'],
])('a table with %s cannot be decoded', (_, digits, kind) => {
  const bytes = hex(digits)

  expect(decodeTable(bytes, 0, bytes.length)).toMatchObject({ ok: false, error: { kind } })
})

test('a malformed array in stored headers is read as a byte array', () => {
  const reader = new ByteReader(hex('00000008 0161 41 00000001 3f'))

  expect(readHeaders(reader)).toEqual([{ name: 'a', value: { type: 'binary', value: hex('3f') } }])
  expect(reader.error).toBeUndefined()
})

test.each([
  ['a value that exceeds the table', '00000007 0161 53 00000001 62'],
  ['a truncated name', '00000002 0561'],
])('stored headers with %s are an error', (_, digits) => {
  for (const read of [readHeaders, readAcceptedHeaders]) {
    const reader = new ByteReader(hex(digits))

    read(reader)

    expect(reader.error, read.name).toBeDefined()
  }
})
