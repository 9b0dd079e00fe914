import { ByteWriter, copyBody, encodeContent, longstr, readContentProperties } from '@warren/codec'
import * as fc from 'fast-check'
import rhea from 'rhea'
import { expect, test } from 'vitest'
import { FIELD_TABLE } from '../../../codec/src/tables/field-table.arbitrary.ts'
import { Sections } from '../message/sections.ts'
import { ContentToMessage } from './content-to-message.ts'
import { entryHeader, hasEmptyBody } from './entry-headers.ts'
import { MessageToContent } from './message-to-content.ts'

const toMessage = new ContentToMessage()
const toContent = new MessageToContent()
const OPTIONS = { exchange: '', routingKey: 'the-stream', usesAnnotatedAddress: true }
const UUID = 'urn:uuid:550e8400-e29b-41d4-a716-446655440000'

function contentOf(properties, body = Buffer.from('body')) {
  const writer = new ByteWriter()
  encodeContent({ exchange: 'x', routingKey: 'k', properties, body }, writer)
  return writer.toBuffer()
}

function messageOf(content, delivery) {
  const writer = new ByteWriter(1)
  toMessage.convert(content, 0, content.length, writer, delivery)
  return writer.toBuffer()
}

function converted(entry, offset, options = OPTIONS) {
  const writer = new ByteWriter(1)
  toContent.convertEntry(entry, 0, entry.length, options, writer, offset)
  return writer.toBuffer()
}

function parts(content) {
  const { headers = [], ...properties } = readContentProperties(content, 0).value
  const byName = Object.fromEntries(headers.map(({ name, value }) => [`${name}.`, value]))
  expect(Object.keys(byName)).toHaveLength(headers.length)
  return { ...properties, headers: byName, body: copyBody(content, 0, content.length).toString('latin1') }
}

const text = fc.option(
  fc.oneof(fc.string({ unit: 'grapheme', maxLength: 8 }), fc.constantFrom(UUID, '/queues/a%20', 'amqp-1.0')),
  {
    nil: undefined,
    freq: 2,
  },
)
const SPECIAL_NAMES = ['CC', 'x-cc', 'x-death', 'x-exchange', 'x-basic-properties', 'x-opt-deaths', 'x-message-id']
const HEADERS = fc.tuple(FIELD_TABLE, fc.nat()).map(([table, seed]) => {
  const named = table.map(({ name, value }, index) => ({
    name: [name, `x-${name}`, SPECIAL_NAMES[(seed + index) % SPECIAL_NAMES.length]][(seed + index) % 3],
    value,
  }))
  return named.filter(({ name }, index) => named.findIndex((other) => other.name === name) === index)
})
const PROPERTIES = fc.record({
  contentType: text,
  contentEncoding: text,
  headers: HEADERS,
  deliveryMode: fc.constantFrom(1, 2),
  priority: fc.option(fc.nat(255), { nil: undefined }),
  correlationId: text,
  replyTo: text,
  expiration: fc.constantFrom(undefined, '0', '60000', '007', '315360000000'),
  messageId: text,
  timestamp: fc.constantFrom(undefined, 0, 1_700_000_000, 2n ** 63n),
  type: text,
  userId: text,
  appId: text,
  clusterId: text,
})

test('an AMQP 0-9-1 message converts to a message that rhea reads, and back without loss', async () => {
  await fc.assert(
    fc.property(PROPERTIES, fc.uint8Array({ maxLength: 300 }), (properties, body) => {
      const content = contentOf(properties, body)
      const message = messageOf(content)
      expect(parts(converted(message))).toEqual(parts(content))
      expect(rhea.message.decode(message).body.content).toEqual(Buffer.from(body))
    }),
    { numRuns: 400 },
  )
})

test('properties and headers take the places that RabbitMQ gives them', () => {
  const content = contentOf({
    contentType: 'text/plain',
    headers: [
      { name: 'region', value: longstr('eu') },
      { name: 'x-tags', value: { type: 'array', value: [longstr('a')] } },
      { name: 'CC', value: { type: 'array', value: [longstr('other')] } },
    ],
    deliveryMode: 2,
    priority: 3,
    correlationId: 'c',
    replyTo: 'a b',
    expiration: '5000',
    timestamp: 1_700_000_000,
    type: 'order',
    appId: 'shop',
  })
  const delivery = {
    deliveryCount: 2,
    annotations: [
      [
        { type: 'symbol', value: 'x-n' },
        { type: 'long', value: 7 },
      ],
    ],
  }
  expect({ ...rhea.message.decode(messageOf(content, delivery)), body: undefined }).toEqual({
    durable: true,
    priority: 3,
    ttl: 5000,
    first_acquirer: false,
    delivery_count: 2,
    message_annotations: {
      'x-exchange': 'x',
      'x-routing-key': 'k',
      'x-basic-type': 'order',
      'x-tags': ['a'],
      'x-cc': ['other'],
      'x-n': 7,
    },
    reply_to: '/queues/a%20b',
    correlation_id: 'c',
    content_type: 'text/plain',
    creation_time: new Date(1_700_000_000_000),
    group_id: 'shop',
    application_properties: { region: 'eu' },
  })
})

test('bytes that are not UTF-8 survive in every short string', () => {
  const names = ['contentType', 'correlationId', 'replyTo', 'messageId', 'type', 'userId', 'appId', 'clusterId']
  const properties = { ...Object.fromEntries(names.map((name) => [name, '~~'])), deliveryMode: 1 }
  const content = contentOf({ ...properties, headers: [{ name: '~~', value: longstr('~~') }] })
  const binary = Buffer.from(
    content.toString('latin1').replaceAll('~~', '\xff\xfe').replace('\x01k', '\x01\xff'),
    'latin1',
  )
  expect(converted(messageOf(binary))).toEqual(binary)
})

test('a message from rhea converts as in RabbitMQ', () => {
  const entry = rhea.message.encode({
    durable: true,
    ttl: 9,
    message_id: 12,
    correlation_id: rhea.types.wrap_binary(Buffer.from([1, 2])),
    reply_to: '/queues/a%2Fb',
    creation_time: new Date(5500),
    message_annotations: { 'x-stream-offset': 'forged', 'x-map': { a: [1] } },
    application_properties: { n: -3, yes: true },
    body: rhea.message.data_sections([Buffer.from('ab'), Buffer.from('cd')]),
  })
  expect(parts(converted(entry, 41))).toEqual({
    deliveryMode: 2,
    expiration: '9',
    messageId: '12',
    replyTo: 'a/b',
    timestamp: 5,
    headers: {
      'x-stream-offset.': { type: 'long', value: 41 },
      'x-map.': {
        type: 'table',
        value: [{ name: 'a', value: { type: 'array', value: [{ type: 'unsignedint', value: 1 }] } }],
      },
      'n.': { type: 'signedint', value: -3 },
      'yes.': { type: 'bool', value: true },
      'x-correlation-id.': { type: 'binary', value: Buffer.from([1, 2]) },
    },
    body: 'abcd',
  })
})

test('a value body stays encoded under the type amqp-1.0, and is restored', () => {
  const content = converted(rhea.message.encode({ body: { a: 'b' } }))
  expect(parts(content).type).toBe('amqp-1.0')
  expect(rhea.message.decode(messageOf(content)).body).toEqual({ a: 'b' })
})

test('x-death becomes x-opt-deaths, which converts back without the carried header too', () => {
  const death = [
    { name: 'count', value: { type: 'long', value: 2 } },
    { name: 'reason', value: longstr('expired') },
    { name: 'time', value: { type: 'timestamp', value: 9 } },
    { name: 'original-expiration', value: longstr('5') },
  ]
  const header = { type: 'array', value: [{ type: 'table', value: death }] }
  const message = messageOf(contentOf({ headers: [{ name: 'x-death', value: header }] }))
  expect(rhea.message.decode(message).message_annotations['x-opt-deaths']).toEqual([
    { count: 2, reason: 'expired', 'first-time': new Date(9000), 'last-time': new Date(9000), ttl: 5 },
  ])
  const withoutCarried = Buffer.from(
    message.toString('latin1').replace('x-basic-properties', 'y-basic-properties'),
    'latin1',
  )
  expect(parts(converted(withoutCarried)).headers).toEqual({ 'x-death.': header })
})

test('a large body is split into full frames', () => {
  const content = contentOf({ deliveryMode: 1 }, Buffer.alloc(300_000, 7))
  expect(converted(messageOf(content)).equals(content)).toBe(true)
})

test('an entry that is not AMQP 1.0 becomes a plain body', () => {
  const content = converted(Buffer.from('plain text'), 3, {
    ...OPTIONS,
    headers: [{ name: 'added', value: longstr('a') }],
  })
  expect(parts(content)).toEqual({
    headers: { 'x-stream-offset.': { type: 'long', value: 3 }, 'added.': longstr('a') },
    body: 'plain text',
  })
  expect(content.toString('latin1', 0, 12)).toBe('\x00\x0athe-stream')
})

test('a publisher cannot set user-id through the carried properties', () => {
  const forged = Buffer.from('\x00\x10\x05admin', 'latin1').toString('base64')
  const entry = rhea.message.encode({ message_annotations: { 'x-basic-properties': forged }, body: 'b' })
  expect(parts(converted(entry)).userId).toBeUndefined()
})

test('a damaged message still converts to well-formed content', async () => {
  await fc.assert(
    fc.property(
      PROPERTIES,
      fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 }),
      (properties, edits) => {
        const message = messageOf(contentOf(properties))
        for (const [at, byte] of edits) message[at % message.length] = byte
        const content = converted(message, 1)
        const { headers } = readContentProperties(content, 0, (reader) => {
          reader.take(reader.u32())
          return []
        }).value
        expect(headers).toEqual([])
        expect(copyBody(content, 0, content.length).length).toBeLessThanOrEqual(message.length)
        expect(new Sections().scan(messageOf(content), 0, messageOf(content).length)).toBe(true)
      },
    ),
    { numRuns: 300 },
  )
})

test('sections out of order are sorted, repeated ones are refused, and the bare message is found', () => {
  const sections = new Sections()
  const scan = (hex) => sections.scan(Buffer.from(hex, 'hex'), 0, hex.length / 2)
  expect(scan('005378c10100005375a0010100537345005375a0010200537045')).toBe(true)
  expect(sections.buffer.toString('hex')).toBe('0053704500537345005375a00101005375a00102005378c10100')
  expect([scan('00537345005375a00000537345'), sections.error]).toEqual([false, 'a message section is repeated'])
  expect([scan('005375a0000053704500537945'), sections.error]).toEqual([false, 'unknown message section'])
  expect(scan('005375a000005370c005')).toBe(false)
  expect(scan('0053704500537345005375a0012a005378c10100')).toBe(true)
  expect([sections.bareStart, sections.bareEnd, sections.dataBytes]).toEqual([4, 14, 1])
})

test('a header is found in a stream entry whose sections are out of order', () => {
  const entry = Buffer.from('ff005375a0012a005374c10702a1016ba10176', 'hex')
  expect(entryHeader(entry, 1, entry.length, 'k', new Sections())?.toString()).toBe('v')
})

test('a key has the same bytes whatever the width of its integer', () => {
  const sections = new Sections()
  const keyOf = (name, value) => {
    const entry = messageOf(contentOf({ headers: [{ name, value }] }, Buffer.alloc(0)))
    return entryHeader(entry, 0, entry.length, name, sections)?.toString()
  }
  expect([
    keyOf('id', { type: 'byte', value: 7 }),
    keyOf('x-id', { type: 'long', value: 7 }),
    keyOf('id', longstr('a')),
  ]).toEqual(['7', '7', 'a'])
  expect([keyOf('id', { type: 'void' }), hasEmptyBody(sections)]).toEqual([undefined, true])
})

test('headers that do not fit a frame are omitted, and the others are kept', () => {
  const properties = { application_properties: { a: 'a', large: 'x'.repeat(5000), z: 'z' }, message_id: 'id' }
  const entry = rhea.message.encode({ ...properties, body: rhea.message.data_section(Buffer.from('b')) })
  const whole = converted(entry, 1)
  const frameBytes = whole.readUInt32BE(17) + 8
  expect(converted(entry, 1, { ...OPTIONS, frameBytesMax: frameBytes })).toEqual(whole)
  const { headers, messageId, body } = parts(converted(entry, 1, { ...OPTIONS, frameBytesMax: 4096 }))
  expect([Object.keys(headers), messageId, body]).toEqual([
    ['x-stream-offset.', 'a.', 'z.', 'x-stream-error.'],
    'id',
    'b',
  ])
  expect(converted(entry, 1, { ...OPTIONS, frameBytesMax: frameBytes - 1 }).readUInt32BE(17) + 8).toBeLessThan(
    frameBytes,
  )
})
