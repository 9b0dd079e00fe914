import { expect, test, vi } from 'vitest'
import { SimReader } from './sim-reader.ts'

test.each([
  ['go', ['a', 'bc']],
  ['drop', ['bc']],
])('the fence holds one chunk of a connection, and the rest is read after: %s', (how, expected) => {
  const held = []
  const fence = { holdsInput: true, waitWithInput: (go, drop) => held.push({ go, drop }) }
  const readLater = vi.fn()
  const reader = new SimReader({ fence }, readLater)
  const received = []
  const read = () => reader.read((chunk) => received.push(chunk.toString()))
  for (const text of ['a', 'b', 'c']) {
    reader.push(Buffer.from(text))
    read()
  }
  expect(held).toHaveLength(1)

  fence.holdsInput = false
  held[0][how]()
  expect(readLater).toHaveBeenCalledOnce()
  read()
  expect(received).toEqual(expected)
})
