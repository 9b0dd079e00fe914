import { ByteWriter, encodeContent, longstr } from '@warren/codec'
import * as fc from 'fast-check'
import rhea from 'rhea'
import { expect, test } from 'vitest'
import { ContentToMessage } from '../conversion/content-to-message.ts'
import { Sections } from '../message/sections.ts'
import { stringValue, symbolValue } from '../values/value.ts'
import { LikePattern } from './like-pattern.ts'
import { parseApplicationPropertiesFilter, parsePropertiesFilter } from './property-filters.ts'
import { parseSqlFilter } from './sql-filter.ts'

function scanned(bytes) {
  const sections = new Sections()
  expect(sections.scan(bytes, 0, bytes.length)).toBe(true)
  return sections
}

const MESSAGE = scanned(
  rhea.message.encode({
    subject: 'order.created',
    message_id: 7,
    creation_time: new Date(5000),
    application_properties: {
      region: 'eu',
      amount: 150,
      ratio: 0.5,
      urgent: true,
      city: 'Köln',
      'a-b]': "it's",
      nothing: null,
      raw: Buffer.from([0xca, 0xfe]),
      big: rhea.types.wrap_long(Buffer.from('2000000000000001', 'hex')),
    },
    body: 'b',
  }),
)

test.each([
  ["region = 'eu' AND amount > 100", true],
  ['region <> "eu" or amount != 150', false],
  ['amount * 2 + 1 = 301 AND amount / 100 = 1.5 AND amount % 7 = 3 AND -ratio = -5E-1', true],
  ["urgent AND NOT region IN ('us', 'asia') AND amount IN (1, 100 + 50)", true],
  ["city LIKE 'K_ln' AND p.subject NOT LIKE '%.deleted' AND [a-b]]] = 'it''s'", true],
  ["region LIKE 'e!%' ESCAPE '!'", false],
  ['missing IS NULL AND nothing IS NULL AND a.region IS NOT NULL', true],
  ['missing = 1 OR NOT missing = 1', false],
  ['missing = 1 OR TRUE', true],
  ['NOT (missing = 1 AND FALSE)', true],
  ['amount / 0 = 1 OR NOT amount / 0 = 1', false],
  ["amount > 'a' OR amount < 'a'", false],
  ['h.priority = 4 AND properties.message_id = 7 AND p.creation_time > UTC() - 2000', true],
  ['raw = 0xCAFE', true],
  ['big = 2305843009213693953 AND big - 1 <> big AND big % 2 = 1', true],
])('%s is %s', (text, expected) => {
  expect(parseSqlFilter(text).value.matches(MESSAGE, 6000)).toBe(expected)
})

test.each([
  ['', 'expected a value, found the end of the expression'],
  ['a = 1 b', "expected the end of the expression, found 'b'"],
  ["a = 'open", "unexpected text: 'open"],
  ['a NOT 1', "expected LIKE or IN, found '1'"],
  ["a LIKE 'x!' ESCAPE '!'", 'the pattern ends with its escape character'],
  ['p.colour = 1', "unsupported field 'p.colour'"],
  ['('.repeat(201), 'the expression has more than 200 tokens'],
  ['a'.repeat(4097), 'the expression is longer than 4096 characters'],
])('an invalid expression is refused (%#)', (text, error) => {
  expect(parseSqlFilter(text)).toEqual({ ok: false, error })
})

test('any sequence of tokens is refused or evaluates to a boolean', async () => {
  const words = "( ) , + - * / % = < AND OR NOT IN IS NULL LIKE amount big ratio region 0 1e999 'a%' 0x00 UTC()".split(
    ' ',
  )
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...words), { maxLength: 7 }), (tokens) => {
      const filter = parseSqlFilter(tokens.join(' '))
      expect(filter.ok ? typeof filter.value.matches(MESSAGE, 0) : typeof filter.error).toBe(
        filter.ok ? 'boolean' : 'string',
      )
    }),
    { numRuns: 1000 },
  )
})

test('SQL sees every header of an AMQP 0-9-1 message', () => {
  const headers = [
    { name: 'x-tenant', value: longstr('t1') },
    { name: 'price', value: { type: 'decimal', scale: 2, value: 1999 } },
    { name: 'items', value: { type: 'array', value: [] } },
  ]
  const [content, message] = [new ByteWriter(), new ByteWriter()]
  encodeContent({ exchange: '', routingKey: '', properties: { headers }, body: Buffer.alloc(0) }, content)
  new ContentToMessage().convert(content.buffer, 0, content.length, message)
  const filter = parseSqlFilter("[x-tenant] = 't1' AND price = 19.99 AND items IS NOT NULL").value
  expect(filter.matches(scanned(message.view()), 0)).toBe(true)
})

test('LIKE agrees with a regular expression, also across word boundaries', async () => {
  const text = (...units) => fc.string({ unit: fc.constantFrom(...units), maxLength: 6 })
  await fc.assert(
    fc.property(
      text('a', '😀', '%', '_'),
      text('a', 'b', '😀'),
      fc.constantFrom('', 'b'.repeat(29)),
      (pattern, subject, head) => {
        const expression = new RegExp(`^${pattern.replaceAll('%', '.*').replaceAll('_', '.')}$`, 'u')
        expect(LikePattern.parse(head + pattern, undefined).matches(head + subject)).toBe(expression.test(subject))
      },
    ),
    { numRuns: 500 },
  )
  expect(LikePattern.parse(`${'%a'.repeat(100)}b`, undefined).matches('a'.repeat(10_000))).toBe(false)
})

test('property filters match values, prefixes and suffixes', () => {
  const map = (key, value) => ({ type: 'map', value: [[symbolValue(key), value]] })
  const properties = (key, value) => parsePropertiesFilter(map(key, value))
  const application = (key, value) => parseApplicationPropertiesFilter(map(key, value))
  const matching = [
    properties('subject', stringValue('&p:order.')),
    properties('subject', stringValue('&s:.created')),
    properties('message-id', { type: 'ulong', value: 7 }),
    application('amount', { type: 'double', value: 150 }),
    application('nothing', { type: 'null' }),
  ]
  const others = [
    properties('to', stringValue('a')),
    application('region', stringValue('&&eu')),
    application('x', { type: 'null' }),
  ]
  expect(matching.map(({ value }) => value.matches(MESSAGE, 0))).toEqual([true, true, true, true, true])
  expect(others.map(({ value }) => value.matches(MESSAGE, 0))).toEqual([false, false, false])
  expect([properties('colour', stringValue('a')).error, application('a', stringValue('&x')).error]).toEqual([
    "unknown field 'colour'",
    "invalid value for the field 'a'",
  ])
})

test('an array is not decoded, however many elements it announces', () => {
  const nulls = 'f000000005ffffffff40'
  const message = scanned(Buffer.from(`005374c11102a10161005301${nulls}`, 'hex'))
  expect(parseSqlFilter('a IS NOT NULL').value.matches(message, 0)).toBe(true)
})
