import { longstr } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  ADDRESS,
  amqp10Content,
  amqp091Content,
  annotations,
  application,
  basicOf,
  binary,
  carrying,
  data,
  decoded,
  encode,
  header,
  headersOf,
  mqttContent,
  NULL,
  patched,
  properties,
  table,
  toMessage,
} from '../../test-support/messages.ts'
import { stringValue } from '../values/value.ts'
import { stampContent, stampEntry } from './stamps.ts'

const STAMP = {
  header: { name: 'node', value: longstr('new') },
  annotation: { name: 'x-node', value: stringValue('new') },
  overwrites: true,
}
const stamped = (content, stamps) => stampContent(content, 0, content.length, { added: [], ...stamps })

test.each([
  ['AMQP 0-9-1', amqp091Content],
  ['MQTT', mqttContent],
])('a stamp adds its header to an %s message and changes nothing else', (_, contentOf) => {
  expect(stamped(contentOf({ priority: 3, appId: 'a' }), { added: [{ ...STAMP, overwrites: false }] })).toEqual(
    contentOf({ priority: 3, appId: 'a', headers: [STAMP.header] }),
  )
})

test('an existing header is replaced only by a stamp that overwrites', () => {
  const content = amqp091Content({ headers: table({ node: 'old' }) })

  expect(headersOf(stamped(content, { added: [STAMP] }))).toEqual({ node: longstr('new') })
  expect(stamped(content, { added: [{ ...STAMP, overwrites: false }] })).toBeUndefined()
})

test.each([
  [undefined, false, 9],
  [5, true, 9],
  [5, false, 5],
])('the timestamp %s with overwrites = %s becomes %i', (timestamp, overwrites, expected) => {
  const content = amqp091Content({ timestamp })

  expect(basicOf(stamped(content, { timestamp: { seconds: 9, overwrites } }) ?? content).timestamp).toBe(expected)
})

test.each([
  ['bytes that no flag announces', patched(amqp091Content({ contentType: 'a' }), '\x80\0', '\0\0')],
  ['a header of an unknown type', patched(amqp091Content({ headers: table({ a: { type: 'void' } }) }), 'V', '?')],
])('properties with %s are not stamped', (_, content) => {
  expect(stamped(content, { added: [STAMP] })).toBeUndefined()
})

test('a stamp replaces the annotation of an AMQP 1.0 message', () => {
  const content = stamped(amqp10Content(annotations({ 'x-node': 'old', 'x-a': 'b' }), data()), { added: [STAMP] })

  expect(decoded(toMessage(content)).annotations).toEqual({
    ...ADDRESS,
    'x-node': stringValue('new'),
    'x-a': stringValue('b'),
  })
  expect(content.includes('old'), 'the previous extension is gone').toBe(false)
})

test('a removed name disappears from the annotations, application properties and carried properties', () => {
  const subject = properties({ subject: 's' })
  const original = amqp10Content(
    annotations({ 'x-user': 'a', ...carrying({ headers: table({ 'x-user': 'b' }) }) }),
    subject,
    application({ first: '1', 'x-user': 'c', last: '2' }),
    data(),
  )

  expect(stamped(original, { removed: ['x-user'] })).toEqual(
    amqp10Content(subject, application({ first: '1', last: '2' }), data()),
  )
})

test.each([
  ['carried properties without it', carrying({ clusterId: 'c' })],
  ['an annotation that has it in base64', { 'x-a': btoa('x-user') }],
  ['a binary x-basic-properties, which is never read', { 'x-basic-properties': binary(btoa('x-user')) }],
])('removing a name keeps %s', (_, kept) => {
  const rest = [properties({ subject: 's' }), data()]
  const content = stamped(amqp10Content(annotations({ 'x-user': 'a', ...kept }), ...rest), { removed: ['x-user'] })

  expect(toMessage(content)).toEqual(toMessage(amqp10Content(annotations(kept), ...rest)))
})

test.each([
  ['no annotations', [header(NULL)], {}],
  [
    'annotations after a header',
    [header(NULL), annotations({ 'x-node': 'old', 'x-a': 'b' })],
    { 'x-a': stringValue('b') },
  ],
  ['annotations as its first section', [annotations({ 'x-a': 'b' })], { 'x-a': stringValue('b') }],
])('a stream entry with %s gets the annotation and keeps its other sections', (_, front, kept) => {
  const entry = encode(...front, application({ a: 'b' }), data())

  expect(decoded(stampEntry(entry, 0, entry.length, STAMP))).toEqual({
    ...decoded(entry),
    annotations: { ...kept, 'x-node': stringValue('new') },
  })
})
