import { expect, test } from 'vitest'
import { encodeRecord, RecordReader } from './records.ts'

const MIB = 1024 ** 2
const read = (...pieces: Buffer[]) => new RecordReader(async () => pieces.shift(), 1_000).next()

function streamEnd(name: string, offset: bigint) {
  const state = { firstOffset: 0, endOffset: 0, sequences: [], offsets: [[name, String(offset)]], states: [] }
  return { kind: 'streamEnd', queue: 0, state }
}

test('a record may arrive one byte at a time', async () => {
  const record = { head: { kind: 'definitions' }, data: Buffer.from('data') }

  expect(await read(...Array.from(encodeRecord(record.head, record.data), (byte) => Buffer.of(byte)))).toEqual(record)
})

test.each([
  [64 * MIB, 32 * MIB + 1_000, 'the backup ends in record 1'],
  [64 * MIB + 1, 0, 'its head has 67108865 bytes'],
  [1, 32 * MIB + 1_001, 'Raise max_message_size, which is 1000.'],
])('the lengths %i and %i are checked before the record is read', async (headBytes, dataBytes, error) => {
  const prefix = Buffer.alloc(8)
  prefix.writeUInt32BE(headBytes, 0)
  prefix.writeUInt32BE(dataBytes, 4)

  await expect(read(prefix)).rejects.toThrow(error)
})

test('a stored offset may have a name of 65,535 bytes and any value of 64 bits', async () => {
  const head = streamEnd('n'.repeat(65_535), 2n ** 64n - 1n)

  expect((await read(encodeRecord(head))).head).toEqual(head)
})

test.each([
  ['name', streamEnd('é'.repeat(32_768), 0n)],
  ['value', streamEnd('n', 2n ** 64n)],
])('a stored offset with a larger %s is refused', async (_, head) => {
  await expect(read(encodeRecord(head))).rejects.toThrow('its head is malformed')
})
