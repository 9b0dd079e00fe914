import { ByteWriter, encodeContent, plainToTable } from '@warren/codec'
import * as fc from 'fast-check'
import rhea from 'rhea'
import { expect, onTestFinished, test, vi } from 'vitest'
import { application, scanned } from '../../test-support/messages.ts'
import { MessageToContent } from '../conversion/message-to-content.ts'
import { Sections } from '../message/sections.ts'
import { appendOriginal } from '../original/original-message.ts'
import { ContentMatcher } from './content-matcher.ts'
import { CONVERT_STRINGS_PREFIX, parseJmsSelector, selectorBytes, selects } from './jms-selector.ts'

function fromAmqp10(message) {
  const bytes = rhea.message.encode({ body: 'b', ...message })
  const [sections, writer] = [new Sections(), new ByteWriter()]
  sections.scan(bytes, 0, bytes.length)
  new MessageToContent().convert(sections, { exchange: '', routingKey: 'q', usesAnnotatedAddress: false }, writer)
  appendOriginal(sections, writer)
  return writer.toBuffer()
}

function fromAmqp091(properties, body = Buffer.from('b')) {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: 'q', properties, body }, writer)
  return writer.toBuffer()
}

function matches(selector, content) {
  const parsed = parseJmsSelector(selector)
  expect(parsed).toMatchObject({ ok: true })
  const matcher = new ContentMatcher()
  matcher.read(content, 0, content.length)
  return matcher.matches(parsed.value)
}

const MESSAGE = fromAmqp10({
  durable: true,
  subject: 'order',
  message_id: 'ID:a:1',
  correlation_id: 'request-7',
  creation_time: new Date(5000),
  group_id: 'g',
  application_properties: {
    region: 'eu',
    amount: 150,
    ratio: rhea.types.wrap_float(1.1),
    urgent: true,
    $größe_1: 3,
    'a-b': 'x',
    digits: '42',
    flag: 'TRUE',
  },
})

test.each([
  ["JMSType = 'order' AND JMSCorrelationID = 'request-7' AND JMSMessageID = 'ID:a:1'", true],
  ["JMSPriority = 4 AND JMSDeliveryMode = 'PERSISTENT' AND JMSTimestamp = 5000 AND JMSExpiration = 0", true],
  ["JMSXGroupID = 'g' AND JMSXUserID IS NULL", true],
  ["jmstype = 'order'", false],
  ['amount between 100 and 150 AND urgent', true],
  ['amount NOT BETWEEN 100 AND 149', true],
  ['missing BETWEEN 1 AND 2 OR missing NOT BETWEEN 1 AND 2', false],
  ['amount = 0x96 AND amount = 0226 AND amount = 150L AND amount = 15E1 AND amount = 150.d', true],
  ['ratio = 1.1f AND ratio <> 1.1', true],
  [`$größe_1 = 3 AND "a-b" = 'x'`, true],
  ["region /* a\nb */ = -- c\n 'eu'", true],
  ["region IN ('us', 'eu') AND region NOT LIKE 'u_'", true],
  ['digits = 42 OR digits <> 42 OR digits > 1 OR digits + 1 = 43 OR flag = TRUE', false],
  ['NOT (digits = 42)', true],
  ['NOT (missing = 42) OR missing <> 42', false],
  [
    "convert_string_expressions:digits > 41.5 AND digits * 2 = 84 AND digits IN (42) AND digits = '42' AND flag = TRUE",
    true,
  ],
  ['convert_string_expressions:region > 1 OR region <> 1', false],
])('the selector %s is %s', (selector, expected) => {
  expect(matches(selector, MESSAGE)).toBe(expected)
})

test.each([
  ['plain', 'ID:AMQP_NO_PREFIX:plain', 'plain'],
  ['ID:AMQP_ULONG:1', 'ID:AMQP_STRING:ID:AMQP_ULONG:1', undefined],
  [7, 'ID:AMQP_ULONG:7', undefined],
  [Buffer.alloc(16, 0xab), 'ID:AMQP_UUID:abababab-abab-abab-abab-abababababab', undefined],
  [rhea.types.wrap_binary(Buffer.of(0xab)), 'ID:AMQP_BINARY:AB', undefined],
])('the id %s is compared in the form %s', (id, messageId, correlationId = messageId) => {
  const selector = `JMSMessageID = '${messageId}' AND JMSCorrelationID = '${correlationId}'`
  expect(matches(selector, fromAmqp10({ message_id: id, correlation_id: id }))).toBe(true)
})

test('a selector sees the properties and headers of an AMQP 0-9-1 message', () => {
  const headers = plainToTable({ amount: 3, 'x-kind': 'k' })
  const content = fromAmqp091({ type: 't', priority: 200, correlationId: 'c', timestamp: 5, headers })
  const fields = "JMSType = 't' AND JMSPriority = 9 AND JMSCorrelationID = 'c' AND JMSTimestamp = 5000"
  expect(matches(`${fields} AND JMSDeliveryMode = 'NON_PERSISTENT' AND amount = 3 AND "x-kind" = 'k'`, content)).toBe(
    true,
  )
})

test('many selectors with many identifiers decode the headers of a message once', () => {
  const numbers = Array.from({ length: 5_000 }, (_, n) => n)
  const headers = plainToTable({ ...Object.fromEntries(numbers.map((n) => [`h${n}`, n])), 'x-a': 1, 'x-cc': 'c' })
  const content = fromAmqp091({ headers })
  const candidates = numbers.slice(-480).map((n) => `h${n}`)
  const parsed = parseJmsSelector(`4999 IN (${candidates}) AND "x-a" = 1 AND "x-cc" = 'c' AND absent IS NULL`)
  const spies = [vi.spyOn(Sections.prototype, 'scan'), vi.spyOn(Sections.prototype, 'applicationProperty')]
  onTestFinished(() => void vi.restoreAllMocks())
  const matcher = new ContentMatcher()
  for (let queue = 0; queue < 10; queue += 1) {
    matcher.read(content, 0, content.length)
    expect(matcher.matches(parsed.value)).toBe(true)
  }
  expect(spies.map(({ mock }) => mock.calls.length)).toEqual([1, 4])
  content.write('x-b', content.indexOf('x-a'))
  matcher.read(content, 0, content.length)
  expect(matcher.matches(parsed.value)).toBe(false)
})

test('the work on very large values is limited', () => {
  const content = fromAmqp091({ headers: plainToTable({ text: 'x'.repeat(120_000) }) })
  const selector = (fields) => new Array(fields).fill("text LIKE '%x'").join(' OR ')
  expect([2, 3].map((fields) => matches(selector(fields), content))).toEqual([true, undefined])
  const compared = (other) => matches(new Array(200).fill(`text >= ${other}`).join(' AND '), content)
  expect(["'x'", 'text'].map(compared)).toEqual([true, undefined])
})

test('that limit does not apply to a stream, which calls the filter itself and has its own', () => {
  const bytes = rhea.message.encode({ body: 'b', application_properties: { text: 'x'.repeat(100_000) } })
  const sections = new Sections()
  sections.scan(bytes, 0, bytes.length)
  const filter = parseJmsSelector(new Array(3).fill("text LIKE '%x'").join(' AND ')).value
  expect([selects(filter, sections), filter.matches(sections, 0)]).toEqual([undefined, true])
})

test('the body is not read', () => {
  const content = fromAmqp091({}, Buffer.alloc(1_000_000))
  expect(new ContentMatcher().read(content, 0, content.length)).toBeLessThan(100)
})

test.each([
  ['', 'expected a value'],
  ['a BETWEEN 1', 'expected AND'],
  ['p.subject = 1', 'unexpected text'],
  ['JMSXDeliveryCount > 1', "unsupported field 'JMSXDeliveryCount'"],
  ['('.repeat(999), 'nested parentheses'],
  [`a IN (${'1,'.repeat(500)}1)`, 'more than 1000 tokens'],
  [`a = '${'x'.repeat(4096)}'`, 'longer than 4096'],
])('invalid selector %# is refused', (selector, error) => {
  expect(parseJmsSelector(selector).error).toContain(error)
})

test('the deepest selectors are evaluated, and no text makes the parser throw', async () => {
  expect(matches(`${'NOT '.repeat(998)}urgent`, MESSAGE)).toBe(true)
  const words = fc.constantFrom(
    ...`a 0 08 0x 1e 1e999f .5 9L '' " "" ( ) , - / % = <> /* */ NOT BETWEEN AND IN LIKE`.split(' '),
  )
  await fc.assert(
    fc.property(fc.array(words), fc.constantFrom('', ' '), (parts, gap) => {
      if (parseJmsSelector(parts.join(gap)).ok) matches(parts.join(gap), MESSAGE)
    }),
    { numRuns: 2_000 },
  )
})

test.each([
  ["'a' <> 'b'", true],
  ["'a' <> 'a'", false],
  ['1 <> 9007199254740993', true],
  ["1 <> 'a'", false],
])('only different values of the same type are unequal: %s', (selector, expected) => {
  expect(matches(selector, MESSAGE)).toBe(expected)
})

test.each([
  ["'1.5' = 1.5", true],
  ["'9007199254740993' = 9007199254740993", true],
  ["'01' = '1'", false],
  ["'nope' = TRUE", false],
  ['TRUE = FALSE', false],
])('a string is converted only to a valid value of the other type: %s', (selector, expected) => {
  expect(matches(CONVERT_STRINGS_PREFIX + selector, MESSAGE)).toBe(expected)
})

test('the limit of 100 parentheses applies to their depth and not to their number', () => {
  expect(parseJmsSelector(`${'('.repeat(100)}a${')'.repeat(100)} OR (b)`).ok).toBe(true)
})

test('comparisons of large strings exceed the step limit, which does not apply to a stream', () => {
  const filter = parseJmsSelector(Array(100).fill('a = a').join(' AND ')).value
  const sections = scanned(application({ a: 'v'.repeat(50_000) }))

  expect(selects(filter, sections)).toBeUndefined()
  expect(filter.matches(sections, 0)).toBe(true)
})

test('the estimated memory of a selector grows with its cost', () => {
  expect(selectorBytes('a', { passes: 50 })).toBeGreaterThan(selectorBytes('a', { passes: 1 }))
})
