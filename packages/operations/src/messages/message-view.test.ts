import { BODY_PAYLOAD_BYTES_MAX, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { peeked } from '../../test-support/scripted-messages.ts'
import { headerFilter } from './message-options.ts'
import { MESSAGE_FILTER, matchesFilter, messageView, propertiesJson, stringsIn } from './message-view.ts'

const viewOf = (message, form = {}) => messageView(peeked(message), { bytesMax: 100, isBase64: false, ...form })

test.each([
  ['UTF-8', 'héllo', {}, 'héllo', 'string'],
  ['empty', '', {}, '', 'string'],
  ['truncated within a character', 'a😀', { bytesMax: 4 }, 'a', 'string'],
  ['binary', [0xff, 0, 0, 0], {}, '/wAAAA==', 'base64'],
  ['short and binary', [0x08, 0x96, 0x01], {}, 'CJYB', 'base64'],
  ['complete, but ends within a character', [0x61, 0xc3], {}, 'YcM=', 'base64'],
  ['binary and truncated', [0x08, 0x96, 0x01, 0], { bytesMax: 3 }, 'CJYB', 'base64'],
  ['text with a byte order mark', '\ufeffa', {}, '\ufeffa', 'string'],
  ['requested in base64', 'abc', { isBase64: true }, 'YWJj', 'base64'],
])('a payload that is %s is shown in a suitable encoding', (_what, body, form, payload, encoding) => {
  expect(viewOf({ body }, form)).toMatchObject({ payload, payload_encoding: encoding })
})

test('properties have the names that RabbitMQ uses', () => {
  const view = viewOf({ properties: { messageId: 'm1', deliveryMode: 2 }, headers: { tries: 3 } })

  expect(view.properties).toEqual({ message_id: 'm1', delivery_mode: 2, headers: { tries: 3 } })
})

test('a message without properties has an empty list, as in RabbitMQ', () => {
  expect(viewOf({}).properties).toEqual([])
})

test('a 64-bit timestamp is written without rounding', () => {
  expect(JSON.stringify(propertiesJson({ timestamp: 9_007_199_254_740_993n }))).toContain('9007199254740993')
})

test.each([
  [{}, true],
  [{ routingKey: 'eu.paid' }, true],
  [{ routingKey: 'eu' }, false],
  [{ contains: 'bob' }, true],
  [{ contains: 'paid' }, true],
  [{ contains: 'acme' }, true],
  [{ contains: 'ann' }, false],
  [{ headers: { tenant: 'acme', tries: '3' } }, true],
  [{ headers: { tenant: 'acme', tries: '4' } }, false],
  [{ headers: { tenant: '' } }, true],
  [{ headers: { absent: '' } }, false],
  [{ headers: { absent: 'x' } }, false],
  [{ headers: { path: '["a"]' } }, true],
])('the filter %j matches the message: %s', (filter, expected) => {
  const message = peeked({ body: 'for bob', routingKey: 'eu.paid', headers: { tenant: 'acme', tries: 3, path: ['a'] } })

  expect(matchesFilter(message, filter)).toBe(expected)
})

test('a text that spans two body frames is found', () => {
  expect(
    matchesFilter(peeked({ body: `${'.'.repeat(BODY_PAYLOAD_BYTES_MAX - 3)}needle` }), { contains: 'needle' }),
  ).toBe(true)
})

test('a text in the next message of the same buffer is not found', () => {
  const message = peeked()
  const source = Buffer.concat([message.source, peeked({ body: 'needle' }).source])

  expect(matchesFilter({ ...message, source }, { contains: 'needle' })).toBe(false)
})

test.each(['text', { tries: 3 }])('the header filter %j is invalid', (headers) => {
  expect(MESSAGE_FILTER.safeParse({ headers }).success).toBe(false)
})

test.each([
  ['name', { name: '' }],
  ['name=a=b', { name: 'a=b' }],
  ['=a', { '': 'a' }],
])('--header %s is split at the first equals sign', (text, filter) => {
  expect(headerFilter(text)).toEqual(filter)
})

test.each([
  [
    ['a', 1, 'b'],
    ['a', 'b'],
  ],
  ['a', []],
])('the CC header %j has the routing keys %j', (value, keys) => {
  expect(stringsIn(plainToTable({ CC: value }), 'CC')).toEqual(keys)
})

test.each([
  ['9007199254740993', true],
  ['9007199254740992', false],
])('a 64-bit header is compared exactly with %s', (id, matches) => {
  expect(matchesFilter(peeked({ headers: { id: 2n ** 53n + 1n } }), { headers: { id } })).toBe(matches)
})
