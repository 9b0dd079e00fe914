import { bool, contentFrontEnd, contentHeaderOffset, longstr } from '@warren/codec'
import { expect, test, vi } from 'vitest'
import {
  annotations,
  application,
  basicOf,
  binary,
  carrying,
  data,
  encode,
  header,
  headersOf,
  hex,
  list,
  MALFORMED_LIST,
  map,
  NULL,
  properties,
  section,
  table,
  toContent,
  typed,
} from '../../test-support/messages.ts'
import * as Descriptor from '../values/descriptors.ts'

const LONGEST = 'a'.repeat(255)
const TOO_LONG = 'a'.repeat(256)

test.each([
  ['another address is unchanged', '/exchanges/a%20b', '/exchanges/a%20b'],
  ['a queue name is percent-decoded', '/queues/cafe%20%00', 'cafe \0'],
  ['an invalid escape is kept', '/queues/%zz', '%zz'],
  ['a truncated escape is kept', '/queues/a%4', 'a%4'],
  ['a name of 255 bytes is kept', `/queues/${LONGEST}`, LONGEST],
  ['a longer name is omitted', `/queues/${TOO_LONG}`, undefined],
  ['a binary is omitted', binary('q'), undefined],
])('reply-to: %s', (_, replyTo, expected) => {
  // The next field is encoded as the letter D, which must not complete an escape.
  const message = properties({ replyTo, correlationId: hex('44') })

  expect(basicOf(toContent(message)).replyTo).toBe(expected)
})

test.each([
  ['an id of 255 bytes is a property', { messageId: LONGEST }, { messageId: LONGEST }],
  ['a longer id is a header', { messageId: TOO_LONG }, { headers: table({ 'x-message-id': TOO_LONG }) }],
  [
    'a numeric id keeps all its digits',
    { messageId: typed('ulong', 2n ** 64n - 1n) },
    { messageId: '18446744073709551615' },
  ],
  ['a group id that is not text is omitted', { groupId: typed('ubyte', 0) }, {}],
])('%s', (_, fields, expected) => {
  expect(basicOf(toContent(properties(fields)))).toEqual(expected)
})

test.each([
  ['56 01', 2],
  ['56 00', 1],
])('the two-byte durable flag %s gives delivery mode %i', (flag, expected) => {
  expect(basicOf(toContent(header(hex(flag)))).deliveryMode).toBe(expected)
})

test('the default TTL and priority apply only to a message without its own', () => {
  const defaults = { defaultTtlMs: 50, defaultPriority: 4 }
  const own = header(NULL, typed('ubyte', 7), typed('uint', 9))

  expect(basicOf(toContent(data(), defaults))).toEqual({ expiration: '50', priority: 4 })
  expect(basicOf(toContent(own, defaults))).toMatchObject({ expiration: '9', priority: 7 })
})

test.each([
  ['42', bool(false)],
  ['43', typed('unsignedint', 0)],
  ['54 ff', typed('signedint', -1)],
  ['80 7fffffffffffffff', typed('long', 2n ** 63n - 1n)],
  ['80 8000000000000000', longstr('9223372036854775808')],
  ['83 0000000000000000', typed('timestamp', 0)],
  ['83 fffffffffffffc18', typed('long', -1)],
  ['73 0010ffff', longstr('\u{10ffff}')],
  ['73 00110000', longstr('\ufffd')],
])('the encoded value %s becomes a header of the nearest type', (digits, expected) => {
  expect(headersOf(toContent(application({ a: hex(digits) })))).toEqual({ a: expected })
})

test('a nested map keeps numeric keys and text keys of up to 255 bytes', () => {
  const nested = map(typed('int', 7), 'a', LONGEST, 'b', TOO_LONG, 'c', NULL, 'd', binary('k'), 'e')

  expect(headersOf(toContent(annotations({ 'x-a': nested })))['x-a'].value).toEqual(table({ 7: 'a', [LONGEST]: 'b' }))
})

test('only text keys of up to 255 bytes become headers', () => {
  const message = section(
    Descriptor.APPLICATION_PROPERTIES,
    map(LONGEST, 'a', TOO_LONG, 'b', binary('k'), 'c', hex('b3 00000001 73'), 'd'),
  )

  expect(headersOf(toContent(message))).toEqual({ [LONGEST]: longstr('a'), s: longstr('d') })
})

test('a malformed value becomes a byte array, and later values are still converted', () => {
  expect(headersOf(toContent(annotations({ 'x-a': MALFORMED_LIST, 'x-b': list('v') })))).toEqual({
    'x-a': typed('binary', MALFORMED_LIST),
    'x-b': typed('array', [longstr('v')]),
  })
})

test('a string property CC is a header unless the message has the annotation x-cc', () => {
  const own = application({ CC: 'text' })

  expect(headersOf(toContent(own))).toEqual({ CC: longstr('text') })
  expect(headersOf(toContent(encode(annotations({ 'x-cc': list('k') }), own)))).toEqual({
    CC: typed('array', [longstr('k')]),
  })
})

test('added headers replace both carried headers and application properties', () => {
  const message = encode(annotations(carrying({ headers: table({ a: 'carried' }) })), application({ b: 'own' }))
  const headers = table({ a: 'added', b: 'added' })

  expect(basicOf(toContent(message, { headers })).headers).toEqual(headers)
})

test.each([
  [7, typed('long', 7)],
  [undefined, longstr('old')],
])('a carried x-stream-offset yields only to a real offset (%s)', (offset, expected) => {
  const message = annotations(carrying({ headers: table({ 'x-stream-offset': 'old', a: 'b' }) }))

  expect(headersOf(toContent(message, {}, offset))).toEqual({ 'x-stream-offset': expected, a: longstr('b') })
})

test.each([
  ['are a binary', { 'x-basic-properties': binary(carrying({ appId: 'a' })['x-basic-properties']) }],
  ['have trailing bytes', carrying(hex('2000 00000003 016156 00'))],
  ['have a header of an unknown type', carrying(hex('2000 00000004 01 61 00 56'))],
  ['have a header that exceeds its table', carrying(hex('2000 00000004 01 61 49 00'))],
])('carried properties are ignored if they %s', (_, fields) => {
  expect(basicOf(toContent(annotations(fields)))).toEqual({})
})

test('carried properties may have a second word of flags', () => {
  expect(basicOf(toContent(annotations(carrying(hex('8001 0000 01 61')))))).toEqual({ contentType: 'a' })
})

test('the omission of headers is reported, and its notice fits the frame however many they are', () => {
  const fields = Object.fromEntries(Array.from({ length: 50 }, (_, index) => [String(index).padEnd(200, 'n'), 'v']))
  const onHeadersOmitted = vi.fn()

  const content = toContent(application(fields), { frameBytesMax: 4096, onHeadersOmitted }, 7)

  expect(contentFrontEnd(content, 0) - contentHeaderOffset(content, 0)).toBeLessThanOrEqual(4096)
  expect(onHeadersOmitted).toHaveBeenCalledWith(headersOf(content)['x-stream-error'].value, 7)
})
