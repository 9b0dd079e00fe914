import { Descriptor, symbolValue } from '@warren/amqp10-codec'
import { longstr } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  annotations,
  application,
  binary,
  data,
  footer,
  list,
  map,
  NULL,
  properties,
  scanned,
  section,
  table,
  typed,
} from '../../../amqp10-codec/test-support/messages.ts'
import { convertsTo, isCertainlyAmqp10, wasAmqp10 } from './message-origin.ts'

const ULONG = typed('ulong', 1)
const LONGEST = 'a'.repeat(255)
const TOO_LONG = 'é'.repeat(128)
const time = (ms: number) => typed('timestamp', ms)

test.each([
  ['a footer', footer({})],
  ['two data sections', data()],
  ...['to', 'subject', 'replyToGroupId'].map((name) => [`the property ${name}`, properties({ [name]: 'a' })]),
  ['a numeric message id', properties({ messageId: ULONG })],
  ['a binary message id', properties({ messageId: binary('a') })],
  ['a long message id', properties({ messageId: TOO_LONG })],
  ['a UUID as a string', properties({ messageId: 'urn:uuid:550e8400-e29b-41d4-a716-446655440000' })],
  ['a numeric correlation id', properties({ correlationId: ULONG })],
  ['a reply-to that is no address of RabbitMQ', properties({ replyTo: 'replies' })],
  ['a creation time with milliseconds', properties({ creationTime: time(1_001) })],
  ['a creation time before 1970', properties({ creationTime: time(-1_000) })],
  ['a long group id', properties({ groupId: TOO_LONG })],
  ['a symbol as an annotation', annotations({ 'x-a': symbolValue('a') })],
  ['an unsigned long in a list', annotations({ 'x-a': list('a', ULONG) })],
  ['an unsigned long in a map', annotations({ 'x-a': map('a', ULONG) })],
  ['a map with a numeric key', annotations({ 'x-a': map(ULONG, 'a') })],
  ['an application property with a long name', application({ [TOO_LONG]: 'a' })],
  ...['x-a', 'CC', 'BCC'].map((name) => [`the application property ${name}`, application({ [name]: 'a' })]),
  ['a list as an application property', application({ a: list('a') })],
  ['an unsigned long as an application property', application({ a: ULONG })],
])('a message with %s was certainly published with AMQP 1.0', (_, part) => {
  expect(isCertainlyAmqp10(scanned(part, data()))).toBe(true)
})

test('a message whose data section is null was certainly published with AMQP 1.0', () => {
  expect(isCertainlyAmqp10(scanned(section(Descriptor.DATA, NULL)))).toBe(true)
})

test.each([
  ['ids that are short strings', properties({ messageId: LONGEST, correlationId: LONGEST, groupId: LONGEST })],
  ['a UUID', properties({ messageId: typed('uuid', Buffer.alloc(16)) })],
  ['a binary correlation id', properties({ correlationId: binary('a') })],
  ['a queue as reply-to', properties({ replyTo: '/queues/q' })],
  ['an exchange as reply-to', properties({ replyTo: '/exchanges/amq.topic/t' })],
  ['a creation time in whole seconds', properties({ creationTime: time(0) })],
  ['an annotation of the broker', annotations({ 'x-opt-rabbitmq-received-time': time(1_001) })],
  ['nested annotations', annotations({ 'x-a': list(map('a', typed('long', 1))) })],
  ['simple application properties', application({ a: 'a', b: time(2_000) })],
  ['null instead of application properties', section(Descriptor.APPLICATION_PROPERTIES, NULL)],
])('a message with %s may have been converted from another protocol', (_, part) => {
  expect(isCertainlyAmqp10(scanned(part, data()))).toBe(false)
})

const headers = (fields) => ({ headers: table(fields) })
const BINARY_ID = properties({ correlationId: binary('a') })
const REPLY_EXCHANGE = properties({ replyTo: '/exchanges/x' })
const binaryAsString = (text: string) => [application({ a: binary(text) }), headers({ a: text })]

test.each([
  ['loses its binary correlation id', BINARY_ID, {}],
  ['has an exchange as reply-to', REPLY_EXCHANGE, { replyTo: '/exchanges/x' }],
  ['has text for a binary', ...binaryAsString('a'.repeat(4_096))],
  ['has text for a binary annotation', annotations({ 'x-a': binary('a') }), headers({ 'x-a': 'a' })],
])('a message whose AMQP 0-9-1 form %s was published with AMQP 1.0', (_, part, basic) => {
  expect(wasAmqp10(scanned(part, data()), basic)).toBe(true)
})

test.each([
  ["has MQTT's response topic", BINARY_ID, headers({ 'x-reply-to-topic': 't' })],
  ['keeps its binary correlation id', BINARY_ID, { correlationId: 'a' }],
  ['has no reply-to', REPLY_EXCHANGE, {}],
  ['has a queue as reply-to', properties({ replyTo: '/queues/q' }), { replyTo: 'q' }],
  ['has text for a string', application({ a: 'a' }), headers({ a: 'a' })],
  ['has a binary for a binary', application({ a: binary('a') }), headers({ a: binary('a') })],
  ['has a string that is too long to be checked', ...binaryAsString('a'.repeat(4_097))],
  ['has a string with a zero byte', ...binaryAsString('a\0')],
  [
    'has a string that is not UTF-8',
    application({ a: binary('\xff') }),
    headers({ a: { ...longstr('\ufffd'), bytes: Buffer.of(0xff) } }),
  ],
])('a message whose AMQP 0-9-1 form %s was published with another protocol', (_, part, basic) => {
  expect(wasAmqp10(scanned(part, data()), basic)).toBe(false)
})

const NO_ADDRESS = Buffer.alloc(2)

test.each([
  ['key', true],
  ['yek', false],
])('an inspected message matches only its own routing key: %s', (key, matches) => {
  const sections = scanned(annotations({ 'x-exchange': 'x', 'x-routing-key': 'key' }), data())

  expect(convertsTo(sections, Buffer.from(`\x01x\x03${key}`), {})).toBe(matches)
})

test.each([
  ['the same properties', properties({ messageId: 'a', creationTime: time(2_000) }), { messageId: 'a', timestamp: 2 }],
  ['additions of the broker', properties({}), { timestamp: 2, ...headers({ timestamp_in_ms: typed('long', 2_000) }) }],
  ['its headers in another order', application({ b: 'b', a: 'a' }), headers({ a: 'a', b: 'b' })],
  ['the bytes of a string as a binary', application({ a: 'é' }), headers({ a: binary('\xc3\xa9') })],
  ['another type of integer', application({ a: typed('int', 1) }), headers({ a: typed('long', 1) })],
])('an inspected message matches a fetched one with %s (INSPECT-5)', (_, part, basic) => {
  expect(convertsTo(scanned(part, data()), NO_ADDRESS, basic)).toBe(true)
})

test.each([
  ['message id', properties({ messageId: 'a' }), { messageId: 'b' }],
  ['timestamp', properties({ creationTime: time(2_000) }), { timestamp: 3 }],
  ['number in a header', application({ a: typed('long', 1) }), headers({ a: typed('long', 2) })],
  ['element of an array', annotations({ 'x-a': list('a') }), headers({ 'x-a': typed('array', [longstr('b')]) })],
  ['value than null', application({ a: NULL }), headers({ a: 'undefined' })],
])('an inspected message does not match a fetched one with another %s (INSPECT-5)', (_, part, basic) => {
  expect(convertsTo(scanned(part, data()), NO_ADDRESS, basic)).toBe(false)
})

test('a header that is not UTF-8 is compared by its bytes (INSPECT-5)', () => {
  const fetched = headers({ a: { ...longstr('\ufffd'), bytes: Buffer.of(0xfe) } })

  expect(convertsTo(scanned(application({ a: binary('\xfe') }), data()), NO_ADDRESS, fetched)).toBe(true)
  expect(convertsTo(scanned(application({ a: binary('\xff') }), data()), NO_ADDRESS, fetched)).toBe(false)
})
