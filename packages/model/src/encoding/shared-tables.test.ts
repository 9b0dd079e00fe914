import { type FieldTable, type FieldValue, longstr, type PlainTable, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { table } from '../metadata.arbitrary.ts'
import { SharedTables } from './shared-tables.ts'
import { bytesToTable, tableToBytes } from './wire.ts'

test('equal tables become one object', () => {
  const table = plainToTable({ 'x-queue-type': 'quorum' })
  expect(bytesToTable(tableToBytes(table))).toBe(bytesToTable(tableToBytes(table)))
})

test('consecutive tables share only the entries that are equal', () => {
  const tables = [{ qos: 1 }, { qos: 2 }, { qos: '2' }, { qos: '2', retain: true }, { retain: true }].map((options) =>
    plainToTable({ kind: 'subscription', options }),
  )
  const decoded = tables.map((table) => bytesToTable(tableToBytes(table)))
  expect(decoded).toEqual(tables)
  expect(new Set(decoded.map(([kind]) => kind)).size).toBe(1)
})

function share(shared: SharedTables, fields: FieldTable): FieldTable {
  return shared.get(Buffer.from(tableToBytes(fields)), () => fields)
}

const nested = (fields: PlainTable): FieldValue => ({ type: 'table', value: plainToTable(fields) })

test.each<[FieldValue, FieldValue]>([
  [longstr('a'), longstr('b')],
  [
    { type: 'byte', value: 1 },
    { type: 'long', value: 1 },
  ],
  [
    { type: 'decimal', scale: 1, value: 5 },
    { type: 'decimal', scale: 2, value: 5 },
  ],
  [longstr('\uFFFD'), { type: 'longstr', value: '\uFFFD', bytes: Uint8Array.of(255) }],
  [nested({ a: 1 }), nested({ b: 1 })],
  [nested({ a: 1 }), nested({ a: 2 })],
  [nested({ a: 1 }), nested({ a: 1, b: 1 })],
  [nested({}), { type: 'array', value: [] }],
])('%j and %j never replace each other', (one, other) => {
  for (const [first, second] of [
    [one, other],
    [other, one],
  ]) {
    const shared = new SharedTables()
    share(shared, table({ a: first }))

    expect(share(shared, table({ a: second }))).toEqual(table({ a: second }))
  }
})

test('an equal nested table is shared with the previous table', () => {
  const shared = new SharedTables()
  const [options] = share(shared, plainToTable({ options: { qos: 1 }, id: 1 }))

  expect(share(shared, plainToTable({ options: { qos: 1 }, id: 2 }))[0]).toBe(options)
})

test('many distinct tables displace an unused table, but not one in use', () => {
  const shared = new SharedTables()
  const get = (id: string | number) => share(shared, plainToTable({ id }))
  const [used, unused] = [get('used'), get('unused')]

  for (let id = 0; id < 1000; id += 1) get(id % 10 === 0 ? 'used' : id)

  expect(get('used')).toBe(used)
  expect(get('unused')).not.toBe(unused)
})

test('a very large table is not retained', () => {
  const shared = new SharedTables()
  const get = () => share(shared, plainToTable({ text: 'x'.repeat(50_000) }))

  expect(get()).not.toBe(get())
})
