import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { InputBuffer } from './input-buffer.ts'

const MIB = 1024 ** 2

function holding(source: Buffer) {
  const memory = new NodeMemory()
  const account = memory.open()
  const input = new InputBuffer(account)
  input.append(source, 0, source.length)
  return { memory, account, input }
}

test('cutting joins the remaining input, and releases the removed bytes', () => {
  const { input, account } = holding(Buffer.from('abcdef'))

  input.cut(1, 3)

  expect(input.buffer.toString('utf8', input.start, input.end)).toBe('adef')
  expect(account.bytesOf('input')).toBe(4)
})

test('consumed input does not come back', () => {
  const { input } = holding(Buffer.from('abcdef'))

  input.consumeUpTo(4)
  input.consumeUpTo(2)

  expect(input.bytes).toBe(2)
})

test('the end of a large read takes little memory', () => {
  const { input } = holding(Buffer.alloc(0))

  input.append(Buffer.alloc(10_000), 9_990, 10_000)

  expect(input.buffer.length).toBeLessThan(100)
})

test.each([
  [10, false, false],
  [2 * MIB, true, true],
  [3 * MIB, true, false],
])('an emptied buffer of %i bytes (reused: %s) keeps its memory until it is cleared: %s', (bytes, isReused, isKept) => {
  const { input } = holding(Buffer.allocUnsafe(bytes))

  input.consumeUpTo(bytes, isReused)
  expect(input.buffer.length > 0).toBe(isKept)

  input.clear()
  expect(input.buffer.length).toBe(0)
})

test("no memory is kept for reuse while the node's share for input is used up", () => {
  const { input, memory } = holding(Buffer.alloc(10))
  memory.setLimit('input', 100)
  memory.open().lease('input').resize(100)

  input.consumeUpTo(10, true)

  expect(input.buffer.length).toBe(0)
})

test('a few bytes behind a large message do not keep its memory', () => {
  const { input } = holding(Buffer.alloc(MIB))

  input.consumeUpTo(MIB - 3)

  expect(input.buffer.length).toBeLessThan(100)
})

test('a buffer that is still half full is not copied, which keeps the cost per byte constant', () => {
  const { input } = holding(Buffer.alloc(MIB))
  const { buffer } = input

  input.consumeUpTo(MIB / 2)
  input.trim()

  expect(input.buffer === buffer).toBe(true)
})
