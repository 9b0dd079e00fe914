import { expect, test } from 'vitest'
import { keptTest } from './message-criteria.ts'

const UUID = '123e4567-e89b-12d3-a456-426614174000'

test.each([
  ['AAAAAQ==', Buffer.of(0, 0, 0, 1), true],
  ['/w==', Buffer.of(0xff), true],
  ['4711', Buffer.from('4711'), true],
  [UUID, Buffer.from(UUID), true],
  [UUID, Buffer.from(`urn:uuid:${UUID}`), true],
  [UUID.toUpperCase(), Buffer.from(`urn:uuid:${UUID}`), true],
  ['AAAAAg==', Buffer.of(0, 0, 0, 1), false],
  ['!', Buffer.of(), false],
])('the text %s and the id %o match: %s', (text, id, isMatch) => {
  expect(keptTest({ messageId: text })({ messageId: id, correlationId: Buffer.of() })).toBe(isMatch)
  expect(keptTest({ correlationId: text })({ messageId: Buffer.of(), correlationId: id })).toBe(isMatch)
})
