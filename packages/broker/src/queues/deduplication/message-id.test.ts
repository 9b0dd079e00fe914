import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { isDeadLetteredOrMoved, isForeignDeadLetter, messageId } from './message-id.ts'

const idFor = (value) => messageId(plainToTable({ 'x-deduplication-header': value }))

test('long ids are shortened, and stay distinct', () => {
  const prefix = 'x'.repeat(200)

  expect(idFor(`${prefix}a`).length).toBeLessThanOrEqual(64)
  expect(idFor(`${prefix}a`)).not.toBe(idFor(`${prefix}b`))
})

test.each([[[1]], [{ a: 1 }], [null]])('the header value %j is not an id', (value) => {
  expect(idFor(value)).toBeUndefined()
})

test.each([
  [{ 'x-death': [{ queue: 'other' }, { queue: 'q' }] }, false],
  [{ 'x-death': [{ queue: 'other' }], 'x-moved': 1 }, false],
  [{ 'x-death': [{ queue: 'other' }] }, true],
  [{ 'x-death': [null, {}] }, true],
  [{ 'x-death': 'q' }, true],
])('a dead-lettered message with %j is foreign to the queue q: %s', (headers, isForeign) => {
  expect(isDeadLetteredOrMoved(plainToTable(headers))).toBe(true)
  expect(isForeignDeadLetter(plainToTable(headers), 'q')).toBe(isForeign)
})
