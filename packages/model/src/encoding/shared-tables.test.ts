import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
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
