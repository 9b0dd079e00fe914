import { ByteWriter } from '@warren/codec'
import { expect, test } from 'vitest'
import { emptied } from './deliveries.ts'

test.each([
  [100, true],
  [1_000_000, false],
])('the buffer of a message of %i bytes is reused: %s', (bytes, isReused) => {
  const writer = new ByteWriter()
  writer.reserve(bytes)

  const next = emptied(writer)

  expect(next.length).toBe(0)
  expect(next === writer).toBe(isReused)
})
