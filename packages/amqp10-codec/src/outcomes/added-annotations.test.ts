import { contentFrontEnd, contentHeaderOffset, FRAME_BYTES_DEFAULT, longstr } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  amqp091Content,
  headersOf,
  list,
  MALFORMED_LIST,
  mqttContent,
  patched,
  symbolMap,
  table,
} from '../../test-support/messages.ts'
import { annotationsProblem, mergeAnnotations, withAnnotations } from './added-annotations.ts'

const BAD_KEY = "a key must begin with 'x-' and have at most 255 ASCII characters"

/** An encoded map of exactly this size, with the key `x-a` after the given entries. */
function mapOfSize(bytes: number, others = {}): Buffer {
  const padded = (length) => symbolMap({ ...others, 'x-a': 'v'.repeat(length) })
  return padded(1000 + bytes - padded(1000).length)
}

test.each([
  ['8,192 bytes', mapOfSize(8192), undefined],
  ['8,193 bytes', mapOfSize(8193), 'they exceed 8192 bytes'],
  ['a list', list(), 'they are malformed'],
  ['a malformed value', symbolMap({ 'x-a': MALFORMED_LIST }), 'they are malformed'],
  ['a key of 255 characters', symbolMap({ ['x-'.padEnd(255, 'a')]: 'v' }), undefined],
  ['a key of 256 characters', symbolMap({ ['x-'.padEnd(256, 'a')]: 'v' }), BAD_KEY],
  ['a key that is not ASCII', symbolMap({ 'x-ä': 'v' }), BAD_KEY],
])('added annotations are checked: %s', (_, encoded, problem) => {
  expect(annotationsProblem(encoded)).toBe(problem)
})

test('a merge drops the earlier annotations only if the result exceeds 8,192 bytes', () => {
  const earlier = mapOfSize(8192, { 'x-b': '1' })
  const longer = symbolMap({ 'x-b': '22' })

  expect(mergeAnnotations(earlier, symbolMap({ 'x-b': '2' })).length).toBe(8192)
  expect(mergeAnnotations(earlier, longer)).toEqual(longer)
})

const annotated = (content) => withAnnotations(content, 0, content.length, symbolMap({ 'x-a': 'new' }))

test('an annotated MQTT message keeps its other headers and its extension', () => {
  expect(annotated(mqttContent({ headers: table({ b: 'c', 'x-a': 'old' }) }))).toEqual(
    mqttContent({ headers: table({ b: 'c', 'x-a': 'new' }) }),
  )
})

test('annotations replace headers that cannot be decoded', () => {
  const content = patched(amqp091Content({ headers: table({ a: { type: 'void' } }) }), 'V', '?')

  expect(headersOf(annotated(content))).toEqual({ 'x-a': longstr('new') })
})

test('annotations are added only while the header frame fits the default frame_max', () => {
  const padded = (bytes) => annotated(amqp091Content({ headers: table({ pad: 'p'.repeat(bytes) }) }))
  const smallest = padded(0)
  const spareBytes = FRAME_BYTES_DEFAULT - (contentFrontEnd(smallest, 0) - contentHeaderOffset(smallest, 0))

  expect(padded(spareBytes)?.length).toBe(smallest.length + spareBytes)
  expect(padded(spareBytes + 1)?.length).toBeUndefined()
})
