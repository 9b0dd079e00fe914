import { EXTENSION_AMQP10, endExtension } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  ADDRESS,
  amqp10Content,
  amqp091Content,
  annotations,
  application,
  data,
  decoded,
  encode,
  hex,
  MALFORMED_LIST,
  NULL,
  patched,
  properties,
  section,
  toMessage,
  typed,
  written,
} from '../../test-support/messages.ts'
import * as Descriptor from '../values/descriptors.ts'
import { stringValue } from '../values/value.ts'
import { isValidOriginal } from './original-message.ts'

/** The four counts are those of the layout in original-message.ts. The body is empty. */
function withExtension(counts: number[], rest: string): Buffer {
  return written((writer) => {
    writer.bytes(amqp091Content({}, Buffer.alloc(0)))
    const payload = writer.length
    for (const count of counts) writer.u32(count)
    writer.bytes(hex(rest))
    endExtension(EXTENSION_AMQP10, payload, writer)
  })
}

test.each([
  ['only its counts', true, [0, 0, 0, 0], ''],
  ['a null and an empty data section', true, [0, 0, 0, 2], '005375 40 005375 a000'],
  ['a null data section at its end', true, [0, 0, 0, 1], '005375 40'],
  ['a missing count', false, [0, 0, 0], ''],
  ['properties beyond its end', false, [0, 0, 1, 0], ''],
  ['a wrong number of annotations', false, [4, 2, 0, 0], '40 40'],
  ['an annotation without a value', false, [1, 1, 0, 0], '40'],
  ['a data section that is a string', false, [0, 0, 0, 1], '005375 a100'],
  ['a data section without its size', false, [0, 0, 0, 1], '005375 a0'],
])('an extension with %s is valid: %s', (_, expected, counts, rest) => {
  const content = withExtension(counts, rest)

  expect(isValidOriginal(content, 0, content.length)).toBe(expected)
})

test('a null data section between others is restored', () => {
  const body = encode(data('a'), section(Descriptor.DATA, NULL), data('b'))

  expect(decoded(toMessage(amqp10Content(body))).body).toEqual(body)
})

test('a publisher cannot set the annotations of the address', () => {
  expect(decoded(toMessage(amqp10Content(annotations({ 'x-exchange': 'forged' }), data()))).annotations).toEqual(
    ADDRESS,
  )
})

test('a stored described value that is malformed inside is delivered as a binary', () => {
  const value = section(1, MALFORMED_LIST)

  expect(decoded(toMessage(amqp10Content(application({ a: value }), data()))).application).toEqual({
    a: typed('binary', value),
  })
})

test.each([
  ['properties', properties({ to: 'a', subject: 'cut' })],
  ['application', application({ to: 'a', subject: 'cut' })],
])('a damaged %s section is delivered up to the damage', (name, part) => {
  const content = patched(amqp10Content(part, data()), '\xa1\x03cut', '\xff\x03cut')

  expect(decoded(toMessage(content))[name]).toEqual({ to: stringValue('a') })
})
