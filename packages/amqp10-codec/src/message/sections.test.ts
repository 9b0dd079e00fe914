import { expect, test } from 'vitest'
import {
  annotations,
  data,
  encode,
  footer,
  header,
  hex,
  list,
  MALFORMED_LIST,
  NULL,
  properties,
  scanned,
  section,
  symbolMap,
} from '../../test-support/messages.ts'
import * as Descriptor from '../values/descriptors.ts'
import { Sections } from './sections.ts'

const VALUE = section(Descriptor.AMQP_VALUE, 'v')
/** An array of 200 nulls in four bytes. */
const NULLS = hex('e0 02 c8 40')

test('the delivery annotations and the footer lie outside the bare message', () => {
  const first = section(Descriptor.DELIVERY_ANNOTATIONS, symbolMap({ a: 'b' }))
  const bareEnd = first.length + VALUE.length

  expect(scanned(first, VALUE, footer({}))).toMatchObject({
    deliveryAnnotations: 0,
    deliveryAnnotationsEnd: first.length,
    bareStart: first.length,
    bareEnd,
    footer: bareEnd,
  })
})

test.each([
  ['00 53 79 45', 'unknown message section'],
  ['00 53 6f 45', 'unknown message section'],
  ['00 53 70 c0 03 01 40 40', 'the size of a section does not match its elements'],
])('the message %s is refused: %s', (digits, error) => {
  const message = hex(digits)
  const sections = new Sections()

  expect(sections.scan(message, 0, message.length)).toBe(false)
  expect(sections.error).toBe(error)
})

test.each([
  ['two values', [VALUE, VALUE]],
  ['a value and data', [VALUE, data()]],
  ['data that is not a binary', [section(Descriptor.DATA, 'text')]],
])('a body of %s counts as a sequence', (_, parts) => {
  expect(scanned(...parts)).toMatchObject({ bodyKind: 'sequence', body: 0 })
})

test('an annotation is found by a name that is given as a string', () => {
  const sections = scanned(annotations({ 'x-a': 'b' }))

  expect(sections.buffer.subarray(sections.annotation('x-a'))).toEqual(encode('b'))
})

test('nested values are accepted beside a header and properties', () => {
  expect(scanned(header(NULL), annotations({ 'x-a': list('b') }), properties({}), data()).checkNestedValues()).toBe(
    true,
  )
})

test('a malformed list inside a described value is reported', () => {
  const sections = scanned(annotations({ 'x-a': section(1, MALFORMED_LIST) }))

  expect(sections.checkNestedValues()).toBe(false)
  expect(sections.error).toBe('unknown format code 0xff')
})

test('decoded values beyond one for each byte are counted', () => {
  const sections = scanned(annotations({ 'x-a': NULLS }))

  sections.checkNestedValues()

  expect(sections.freeValuesUsed, 'the key, the array and its elements').toBe(202 - sections.end)
})

test('forget releases the scanned buffer', () => {
  const sections = scanned(data())

  sections.forget()

  expect(sections.buffer.length).toBe(0)
})
