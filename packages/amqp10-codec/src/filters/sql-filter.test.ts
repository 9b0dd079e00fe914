import { expect, test } from 'vitest'
import { application, encode, list, NULL, properties, scanned, typed } from '../../test-support/messages.ts'
import { parseSqlFilter } from './sql-filter.ts'

const MESSAGE = encode(
  properties({ subject: 's' }),
  application({ one: typed('int', 1), tags: list('a'), nothing: NULL }),
)

/** An expression is unknown if neither it nor its negation matches. */
function truthOf(expression: string): boolean | 'unknown' {
  const matches = (text) => parseSqlFilter(text).value.matches(scanned(MESSAGE), 0)
  if (matches(expression)) return true
  return matches(`NOT (${expression})`) ? false : 'unknown'
}

test.each([
  '-one = 0 - 1',
  '+one = 1',
  "'a' < 'b'",
  'nothing IS NULL',
  'tags IS NOT NULL',
  '9007199254740991 + 2 = 9007199254740993',
  '9007199254740993 - 9007199254740991 = 2',
  '9007199254740991 - 9007199254740993 = -2',
  '9007199254740992 = 9007199254740992.0',
  '1 + 0.5 = 1.5',
  '0.5 + 1 = 1.5',
  'application_properties.one = 1',
  'header.priority = 4',
  "p.[subject] = 's'",
  "'a!' LIKE 'a!!' ESCAPE '!'",
  "'a_' LIKE 'a!_' ESCAPE '!'",
  `'${'a'.repeat(40)}' LIKE '${'_'.repeat(40)}'`,
])('%s is true', (expression) => {
  expect(truthOf(expression)).toBe(true)
})

test.each([
  '1 < 1',
  "'b' < 'a'",
  "1 < '2'",
  "1 = '1'",
  'tags = tags',
  'FALSE AND missing',
  'FALSE OR FALSE',
  "'ab' LIKE 'a!_' ESCAPE '!'",
])('%s is false', (expression) => {
  expect(truthOf(expression)).toBe(false)
})

test.each([
  '1 = missing',
  '1 <> missing',
  'missing <> 1',
  '1 < missing',
  'missing IN (1)',
  "missing LIKE '%'",
  'TRUE AND missing',
  'FALSE OR missing',
  'missing OR FALSE',
  "-'1' = -1",
  "1 + '1' = 2",
  "'4' / 2 = 2",
  "4 / '2' = 2",
  '1 % 0 = 0',
  '1.5 % 1 = 0',
  '3 % 1.5 = 0',
])('%s is unknown', (expression) => {
  expect(truthOf(expression)).toBe('unknown')
})

test.each([
  ["a LIKE 'b' ESCAPE '!!'", 'ESCAPE takes one character'],
  ['h.ttl = 1', "unsupported field 'h.ttl'"],
  ['p.priority = 1', "unsupported field 'p.priority'"],
  ['f.subject = 1', "unsupported field 'f.subject'"],
])('%s is refused', (expression, error) => {
  expect(parseSqlFilter(expression)).toEqual({ ok: false, error })
})

test.each([
  [4096, 'characters', (count) => 'a'.repeat(count)],
  [200, 'tokens', (count) => `${'NOT '.repeat(count - 1)}a`],
])('an expression may have %i %s', (limit, _, expressionOf) => {
  expect(parseSqlFilter(expressionOf(limit)).ok).toBe(true)
  expect(parseSqlFilter(expressionOf(limit + 1)).ok).toBe(false)
})

test('each field and each pattern adds to the cost of a filter', () => {
  const passesOf = (text) => parseSqlFilter(text).value.passes

  expect(passesOf('a = b')).toBeGreaterThan(passesOf("a = 'b'"))
  expect(passesOf("a LIKE 'b'")).toBeGreaterThan(passesOf("a = 'b'"))
})
