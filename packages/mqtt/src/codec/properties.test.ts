import { ByteWriter } from '@warren/codec'
import { expect, test } from 'vitest'
import { readerOf, reasonOf } from '../../test-support/packet-fields.ts'
import { readProperties, writePropertyList } from './properties.ts'

test.each([
  ['an unknown property is malformed', 'publish', [0x7f, 0], 0x81],
  ['a subscription identifier in CONNECT is malformed', 'connect', [0x0b, 1], 0x81],
  ['a repeated property is a protocol error', 'publish', [0x01, 1, 0x01, 1], 0x82],
  ['a Receive Maximum of 0 is a protocol error', 'connect', [0x21, 0, 0], 0x82],
  ['a flag of 2 is a protocol error', 'connect', [0x17, 2], 0x82],
])('%s', (_, context, bytes, reason) => {
  expect(reasonOf(() => readProperties(readerOf([bytes.length, ...bytes]), context))).toBe(reason)
})

test('a packet may have 1,000 user properties', () => {
  const length = [0x88, 0x27] // 5,000 bytes.
  const reader = readerOf([...length, ...Array(1_000).fill([0x26, '', '']).flat()])

  expect(readProperties(reader, 'publish').userProperties).toHaveLength(1_000)
})

test.each([
  [127, '7f'],
  [128, '8001'],
  [16_383, 'ff7f'],
  [16_384, '808001'],
  [2_097_151, 'ffff7f'],
  [2_097_152, '80808001'],
])('the variable byte integer %i is written as %s (MQTT 5.0 §1.5.5)', (subscriptionId, hex) => {
  const writer = new ByteWriter()

  writePropertyList({ subscriptionId }, writer)

  expect(writer.toBuffer().toString('hex', 1)).toBe(hex)
})
