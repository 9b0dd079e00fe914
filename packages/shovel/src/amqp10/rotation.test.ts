import { encodeBodyFrames } from '@warren/codec'
import { expect, test } from 'vitest'
import { annotations, data, properties, scanned, typed, written } from '../../../amqp10-codec/test-support/messages.ts'
import { Rotation } from './rotation.ts'

const message = (body: string, count = 1) =>
  scanned(annotations({ 'x-delivery-count': typed('long', count) }), data(body))
const uncounted = (messageId: string) => scanned(properties({ messageId }), data())

function rotationOf(...messages): Rotation {
  const rotation = new Rotation()
  for (const each of messages) rotation.returned(each)
  return rotation
}

function fetch(rotation: Rotation, body: string, isRedelivered = true) {
  const frames = written((writer) => encodeBodyFrames(Buffer.from(body), 1, 4_096, writer))
  return rotation.fetched(frames, 0, frames.length, isRedelivered)
}

test.each([
  ['a message with the next delivery count', true, [message('a'), message('b'), message('a', 2)]],
  ['an equal message with the same delivery count', false, [message('a'), message('a')]],
  ['the same message of a classic queue', true, [uncounted('1'), uncounted('1')]],
  ['the same body with other properties', false, [uncounted('1'), uncounted('2')]],
])('%s completes the inspection: %s', (_, isComplete, messages) => {
  expect(rotationOf(...messages).isComplete).toBe(isComplete)
})

test('the inspection ends although the broker never raises the delivery count', () => {
  expect(rotationOf(...Array(5_000).fill(message('a'))).isComplete).toBe(true)
})

test('the second failure to read a message completes the inspection', () => {
  const rotation = new Rotation()

  rotation.failed()
  expect(rotation.isActive).toBe(true)
  expect(rotation.isComplete).toBe(false)

  rotation.failed()
  expect(rotation.isComplete).toBe(true)
})

test.each([
  ['unreadable', 'a'],
  ['a', 'unreadable'],
])('an unreadable message is fetched among the inspected ones: %s, %s', (first, second) => {
  const rotation = rotationOf(message('a'))
  rotation.failed()
  rotation.failed()

  expect(fetch(rotation, first)).toBeDefined()
  expect(rotation.isComplete).toBe(true)

  expect(fetch(rotation, second)).toBeDefined()
  expect(rotation.isActive).toBe(false)
  expect(rotation.isComplete).toBe(false)
})

test('a redelivered message that was not inspected ends the rotation', () => {
  const rotation = rotationOf(message('a'))

  expect(fetch(rotation, 'other')).toBeUndefined()
  expect(rotation.isActive).toBe(false)
})

test('a first delivery is neither an inspected message nor the unreadable one', () => {
  const rotation = rotationOf(message('a'))
  rotation.failed()

  expect(fetch(rotation, 'a', false)).toBeUndefined()
})

test('the inspected messages and their entries count as memory until they are fetched', () => {
  const sections = message('a'.repeat(2_000))
  const rotation = rotationOf(sections)
  expect(rotation.heldBytes).toBeGreaterThan(sections.buffer.length)

  expect(fetch(rotation, 'a'.repeat(2_000)).sections).toBe(sections)
  expect(rotation.heldBytes).toBe(0)
})

test('a message beyond the memory limit is recognised, but not kept', () => {
  const sections = message('a')
  const large = Buffer.allocUnsafe(33 * 1024 ** 2)
  sections.scan(large, 0, sections.buffer.copy(large))

  const rotation = rotationOf(sections)

  expect(rotation.heldBytes).toBeLessThan(1024 ** 2)
  expect(fetch(rotation, 'a').sections === undefined).toBe(true)
})

test('an ended rotation has no effect on the next one', () => {
  const rotation = rotationOf(message('a'))
  rotation.failed()

  rotation.end()
  expect(rotation.isActive).toBe(false)

  rotation.returned(message('a', 2))
  rotation.returned(message('a', 2))
  expect(rotation.isComplete).toBe(false)
})
