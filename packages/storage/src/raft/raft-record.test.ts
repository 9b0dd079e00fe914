import { expect, test } from 'vitest'
import { decodeRecords, encodeEntry, encodeSnapshot } from './raft-record.ts'

const ENTRY = { index: 1, term: 1, kind: 'command', data: Uint8Array.of(1, 2) } as const
const configuration = { voters: ['a'], learners: ['b'] }

test('an entry without a configuration is decoded without that field', () => {
  const [{ entry }] = decodeRecords(encodeEntry(ENTRY))

  expect(entry).toEqual(ENTRY)
  expect(entry).not.toHaveProperty('configuration')
})

// The offsets of the last byte of each field in an entry record.
const LENGTH_AT = 3
const KIND_AT = 5
const CONFIGURATION_LENGTH_AT = 25
const VOTER_COUNT_AT = 27

test.each([
  ['a length below the prefix', LENGTH_AT, 4, 'record at 0'],
  ['a length beyond the block', LENGTH_AT, 200, 'record at 0'],
  ['an unknown kind', KIND_AT, 3, 'unknown kind of entry'],
  ['an overlong configuration', CONFIGURATION_LENGTH_AT, 200, 'extends beyond its record'],
  ['a wrong count of voters', VOTER_COUNT_AT, 2, 'wrong number of members'],
])('an entry with %s is malformed', (_, at, value, message) => {
  const bytes = encodeEntry({ ...ENTRY, configuration })
  bytes[at] = value

  expect(() => [...decodeRecords(bytes)]).toThrow(message)
})

test('a snapshot without a configuration is malformed', () => {
  const bytes = Buffer.concat(encodeSnapshot({ index: 1, term: 1, configuration, state: ENTRY.data }))
  bytes.writeUInt32BE(0, 21) // The length of the configuration.

  expect(() => [...decodeRecords(bytes)]).toThrow('without configuration')
})
