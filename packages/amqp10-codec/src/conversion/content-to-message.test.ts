import { ByteWriter, bool, longstr } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import {
  ADDRESS,
  amqp10Content,
  amqp091Content,
  annotations,
  basicOf,
  binary,
  carrying,
  data,
  decoded,
  encode,
  footer,
  hex,
  mqttContent,
  patched,
  properties,
  scanned,
  section,
  table,
  toContent,
  toMessage,
  typed,
  written,
} from '../../test-support/messages.ts'
import { HeaderField } from '../message/sections.ts'
import * as Descriptor from '../values/descriptors.ts'
import { stringValue, symbolValue } from '../values/value.ts'
import { ContentToMessage } from './content-to-message.ts'

const received = (basic, delivery?) => decoded(toMessage(amqp091Content(basic), delivery))
const URN = 'urn:uuid:550e8400-e29b-41d4-a716-446655440000'
const LAST_SECOND = Math.floor(Number.MAX_SAFE_INTEGER / 1000)
/** Its length byte is not ASCII, and must not be read as part of the text. */
const LONG_TEXT = 'a'.repeat(200)

test('a message without properties has no empty sections and no trailing header fields', () => {
  expect(received({})).toEqual({ header: [typed('boolean', false)], annotations: ADDRESS, body: data() })
})

test('priority 2 does not make a message without a delivery mode durable', () => {
  expect(received({ priority: 2 }).header).toEqual([typed('boolean', false), typed('ubyte', 2)])
})

test.each([
  ['a content type is a symbol', { contentType: LONG_TEXT }, { contentType: symbolValue(LONG_TEXT) }],
  ['an app id is the group id', { appId: 'zähler\ufffd' }, { groupId: stringValue('zähler\ufffd') }],
  [
    'the URN of a UUID is a UUID',
    { messageId: URN },
    { messageId: typed('uuid', hex('550e8400e29b41d4a716446655440000')) },
  ],
  ['an upper-case URN is a string', { messageId: URN.toUpperCase() }, { messageId: stringValue(URN.toUpperCase()) }],
  [
    'a timestamp is in milliseconds',
    { timestamp: LAST_SECOND },
    { creationTime: typed('timestamp', LAST_SECOND * 1000) },
  ],
])('in the properties section, %s', (_, basic, expected) => {
  const message = received(basic)

  expect(message.properties).toEqual(expected)
  expect(message.annotations).toEqual(ADDRESS)
})

test.each([{ contentType: 'tëxt' }, { timestamp: LAST_SECOND + 1 }, { clusterId: 'c' }])(
  '%j is only carried, because AMQP 1.0 cannot express it',
  (basic) => {
    const message = received(basic)

    expect(message.properties).toBeUndefined()
    expect(message.annotations['x-basic-properties'].value).toBe(carrying(basic)['x-basic-properties'])
  },
)

test('a carried property does not affect the next message', () => {
  const converter = new ContentToMessage()
  const convert = (content) => written((writer) => converter.convert(content, 0, content.length, writer))
  convert(amqp091Content({ contentType: 'tëxt' }))

  expect(decoded(convert(amqp091Content({ contentType: 'text' }))).properties).toEqual({
    contentType: symbolValue('text'),
  })
})

test.each(['messageId', 'correlationId'])('a %s that is not UTF-8 becomes a binary', (name) => {
  const content = patched(amqp091Content({ [name]: 'id?' }), 'id?', 'id\xff')

  expect(decoded(toMessage(content)).properties).toEqual({ [name]: binary('id\xff') })
})

test('a routing key is a binary only if it is not UTF-8', () => {
  const keyOf = (content) => decoded(toMessage(content)).annotations['x-routing-key']

  expect(keyOf(patched(amqp091Content({}), 'key', 'ke\xff'))).toEqual(binary('ke\xff'))
  expect(keyOf(amqp091Content({}, undefined, LONG_TEXT))).toEqual(stringValue(LONG_TEXT))
})

test.each([0, 9, 4294967295])('the expiration %i becomes the TTL', (ttl) => {
  expect(received({ expiration: String(ttl) }).header[HeaderField.ttl]).toEqual(typed('uint', ttl))
})

test.each(['', '01', '1.5', '1e3', '4294967296'])('the expiration %j is kept, but gives no TTL', (expiration) => {
  const message = toMessage(amqp091Content({ expiration }))

  expect(scanned(message).headerField(HeaderField.ttl)).toBe(-1)
  expect(basicOf(toContent(message)).expiration).toBe(expiration)
})

test('an AMQP 1.0 message with an expiration beyond 32 bits is delivered without a TTL', () => {
  const content = amqp10Content(annotations(carrying({ expiration: '4294967296' })), data())

  expect(scanned(toMessage(content)).headerField(HeaderField.ttl)).toBe(-1)
})

test('the annotations of a delivery are added to an AMQP 1.0 message', () => {
  const message = toMessage(amqp10Content(data()), { annotations: [[symbolValue('x-a'), stringValue('b')]] })

  expect(decoded(message).annotations).toEqual({ ...ADDRESS, 'x-a': stringValue('b') })
})

describe('a body of encoded sections', () => {
  const VALUE = section(Descriptor.AMQP_VALUE, 'text')

  test('is restored if the type is amqp-1.0, and the type is dropped', () => {
    const message = decoded(toMessage(amqp091Content({ type: 'amqp-1.0' }, VALUE)))

    expect(message.body).toEqual(VALUE)
    expect(message.annotations).toEqual(ADDRESS)
  })

  test.each([
    ['has another type', 'order', VALUE],
    ['is a data section', 'amqp-1.0', data()],
    ['is truncated', 'amqp-1.0', VALUE.subarray(0, 3)],
    ['includes properties', 'amqp-1.0', encode(properties({ userId: binary('admin') }), VALUE)],
    ['includes a footer', 'amqp-1.0', encode(VALUE, footer({}))],
  ])('stays opaque data if it %s', (_, type, body) => {
    expect(decoded(toMessage(amqp091Content({ type }, body))).body).toEqual(data(body.toString('latin1')))
  })
})

test.each([
  [10, 0],
  [10_000, 10_000],
])('of a body of %i bytes, %i reach the sink without a copy', (bodyBytes, expected) => {
  const content = amqp091Content({ headers: table({ pad: 'p'.repeat(3000) }) }, Buffer.alloc(bodyBytes))
  const ranges = []
  const sink = { range: (source, start, end) => ranges.push(source.subarray(start, end)) }

  new ContentToMessage().convert(content, 0, content.length, new ByteWriter(), {}, sink)

  expect(Buffer.concat(ranges).length).toBe(expected)
})

describe('an MQTT message', () => {
  test.each([
    [{ other: 'o', 'x-reply-to-topic': 'a.b c' }, { replyTo: stringValue('/exchanges/ex/a.b%20c') }],
    [
      { 'x-reply-to-topic': 'a', 'x-first-death-exchange': 'my/mqtt' },
      { replyTo: stringValue('/exchanges/my%2Fmqtt/a') },
    ],
    [{ 'x-correlation-id': 'request' }, { correlationId: binary('request') }],
    [{ 'x-reply-to-topic': typed('signedint', 1) }, undefined],
  ])('takes its reply address and correlation id from the headers %j', (fields, expected) => {
    expect(decoded(toMessage(mqttContent({ headers: table(fields) }), {})).properties).toEqual(expected)
  })

  test('has a binary correlation id in a delivery, and a string in a stream', () => {
    const content = mqttContent({ correlationId: 'id' })

    expect(decoded(toMessage(content, {})).properties).toEqual({ correlationId: binary('id') })
    expect(decoded(toMessage(content)).properties).toEqual({ correlationId: stringValue('id') })
  })
})

test('the MQTT request headers do not become properties of an AMQP 0-9-1 message', () => {
  expect(received({ headers: table({ 'x-reply-to-topic': 'a', 'x-correlation-id': 'b' }) }).properties).toBeUndefined()
})

describe('a header', () => {
  test.each([
    ['flag', bool(false), typed('boolean', false)],
    ['xenon', longstr(LONG_TEXT), stringValue(LONG_TEXT)],
    ['größe', typed('timestamp', LAST_SECOND), typed('timestamp', LAST_SECOND * 1000)],
    [LONG_TEXT, longstr('v'), stringValue('v')],
  ])('with a simple value becomes an application property (%#)', (name, value, expected) => {
    const message = received({ headers: [{ name, value }] })

    expect(message.application).toEqual({ [name]: expected })
    expect(message.annotations).toEqual(ADDRESS)
  })

  test.each(['x-', 'x-\x7f', `x-${LONG_TEXT}`])(
    'with an ASCII name that begins with x- becomes an annotation (%#)',
    (name) => {
      expect(received({ headers: table({ [name]: 'v' }) }).annotations).toEqual({
        ...ADDRESS,
        [name]: stringValue('v'),
      })
    },
  )

  const withHeaders = (fields) => amqp091Content({ deliveryMode: 1, headers: table(fields) })
  const nested = (depth) => typed('array', depth === 0 ? [] : [nested(depth - 1)])
  const DECIMAL = { type: 'decimal', scale: 1, value: 15 }
  const NOT_TEXT = { type: 'longstr', value: '\ufffd', bytes: hex('ff') }

  test.each([
    ['an annotation name that is not ASCII', withHeaders({ 'x-ä': 'v' })],
    ['a name that is not UTF-8', patched(withHeaders({ name: 'v' }), 'name', 'nam\xff')],
    ['a decimal', withHeaders({ 'x-a': DECIMAL })],
    ['an array, and no annotation name', withHeaders({ a: nested(0) })],
    ['a deeply nested array', withHeaders({ 'x-a': nested(40) })],
    ['a malformed array', patched(withHeaders({ 'x-a': typed('array', [{ type: 'void' }]) }), 'V', '?')],
  ])('with %s is only carried', (_, content) => {
    const message = toMessage(content)

    expect(decoded(message).application).toBeUndefined()
    expect(Object.keys(decoded(message).annotations).sort()).toEqual([
      'x-basic-properties',
      'x-exchange',
      'x-routing-key',
    ])
    expect(toContent(message)).toEqual(content)
  })

  test.each([
    ['a string that is not UTF-8', NOT_TEXT, binary('\xff')],
    ['such a string in an array', typed('array', [NOT_TEXT]), typed('list', [binary('\xff')])],
    ['a decimal in an array', typed('array', [DECIMAL]), typed('list', [typed('double', 1.5)])],
  ])('with %s is approximated, and converts back exactly', (_, value, expected) => {
    const content = withHeaders({ 'x-a': value })
    const message = toMessage(content)

    expect(decoded(message).annotations['x-a']).toEqual(expected)
    expect(toContent(message)).toEqual(content)
  })

  test('x-death converts back exactly, even with keys of the annotation', () => {
    const content = withHeaders({ 'x-death': typed('array', [typed('table', table({ 'last-time': 't' }))]) })

    expect(toContent(toMessage(content))).toEqual(content)
  })

  test('of an unknown type is skipped, and the headers before it are kept', () => {
    const content = patched(mqttContent({ headers: table({ a: 'b', damaged: { type: 'void' } }) }), 'V', '?')
    const message = decoded(toMessage(content))

    expect(message.application).toEqual({ a: stringValue('b') })
    expect(message.annotations).toEqual(ADDRESS)
  })
})

describe('the received time', () => {
  const NAME = 'x-opt-rabbitmq-received-time'

  test.each([
    ['is timestamp_in_ms', { timestamp_in_ms: typed('long', 1234) }, typed('timestamp', 1234)],
    ['may be 0', { timestamp_in_ms: typed('long', 0) }, typed('timestamp', 0)],
    ['is not replaced', { [NAME]: 'own', timestamp_in_ms: typed('long', 1) }, stringValue('own')],
    ['is not taken from another header', { other: typed('long', 1) }, undefined],
    ['is not taken from a string', { timestamp_in_ms: '1234' }, undefined],
    ['is not taken from a negative number', { timestamp_in_ms: typed('long', -1) }, undefined],
  ])('of a delivery %s', (_, fields, expected) => {
    expect(received({ headers: table(fields) }, {}).annotations[NAME]).toEqual(expected)
  })

  test('is not stored in a stream', () => {
    expect(received({ headers: table({ timestamp_in_ms: typed('long', 1) }) }).annotations).toEqual(ADDRESS)
  })
})

test('malformed properties count as absent', () => {
  const content = patched(amqp091Content({ appId: 'app' }), '\x03app', '\x02app')

  expect(decoded(toMessage(content)).properties).toBeUndefined()
})
