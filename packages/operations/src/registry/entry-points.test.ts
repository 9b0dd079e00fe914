import { expect, test } from 'vitest'
import { z } from 'zod'
import { failure } from '../../test-support/operator-cluster.ts'
import { doubleQuoted, parseName } from './entry-points.ts'
import { exchangeName, fieldType } from './fields.ts'

test.each([
  [0, failure('invalid', 'empty')],
  [255, { ok: true }],
  [256, failure('invalid', 'more than 255 bytes')],
])('a name must have 1 to 255 bytes: %i', (bytes, outcome) => {
  expect(parseName('user')('n'.repeat(bytes))).toMatchObject(outcome)
})

test('a single-quoted string keeps its escapes', () => {
  expect(JSON.parse(doubleQuoted("'a\\nb'"))).toBe('a\nb')
})

test.each([
  ['boolean', z.boolean().default(false)],
  ['number', z.number().optional()],
  ['other', z.string()],
])('the text of an argument is converted as %s if its field says so', (type, field) => {
  expect(fieldType(field)).toBe(type)
})

test.each([
  ['amq.default', ''],
  ['amq.direct', 'amq.direct'],
])('%s names the exchange "%s"', (text, name) => {
  expect(exchangeName(text)).toBe(name)
})
