import { expect, test } from 'vitest'
import { decodeRecords, encodeEntry, encodeSnapshot } from './raft-record.ts'

const ENTRY = { index: 1, term: 1, kind: 'command', data: Uint8Array.of(1, 2) } as const
const configuration = { voters: ['a'], learners: ['b'] }

test('an entry without a configuration is decoded without that field', () => {
  const [{ entry }] = decodeRecords(encodeEntry(ENTRY))

  expect(entry).toEqual(ENTRY)
  expect(entry).not.toHaveProperty('configuration')
})

test.each([
  ['a length below the prefix', 3, 4, 'record at 0'],
  ['a length beyond the block', 3, 200, 'record at 0'],
  ['an unknown kind', 5, 3, 'unknown kind of entry'],
  ['an overlong configuration', 25, 200, 'extends beyond its record'],
  ['a wrong count of voters', 27, 2, 'wrong number of members'],
])('an entry with %s is malformed', (_, at, value, message) => {
  const bytes = encodeEntry({ ...ENTRY, configuration })
  bytes[at] = value

  expect(() => [...decodeRecords(bytes)]).toThrow(message)
})

test('a snapshot without a configuration is malformed', () => {
  const bytes = Buffer.concat(encodeSnapshot({ index: 1, term: 1, configuration, state: ENTRY.data }))
  bytes.writeUInt32BE(0, 21)

  expect(() => [...decodeRecords(bytes)]).toThrow('without configuration')
})
