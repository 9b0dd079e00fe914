import { expect, test, vi } from 'vitest'
import { READ_BYTES, SimReader } from './sim-reader.ts'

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

test("a backlog of input is read in chunks that fit into the server's read buffer", () => {
  const readLater = vi.fn()
  const reader = new SimReader({ fence: undefined }, readLater)
  const lengths = []
  const read = () => reader.read((chunk) => lengths.push(chunk.length))
  for (let i = 0; i < 3; i += 1) reader.push(Buffer.alloc(READ_BYTES / 2))

  read()
  expect(lengths).toEqual([READ_BYTES])
  read()
  expect(lengths).toEqual([READ_BYTES, READ_BYTES / 2])
  expect(readLater).toHaveBeenCalledOnce()
})
