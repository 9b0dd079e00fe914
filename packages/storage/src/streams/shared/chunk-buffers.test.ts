import { expect, test } from 'vitest'
import { ChunkBuffers } from './chunk-buffers.ts'

test('a buffer is reused only when the tail and every reader have released its chunk', () => {
  const buffers = new ChunkBuffers()
  const buffer = buffers.take(100_000)
  const chunk = buffer.subarray(0, 100_000)
  const [first, second] = [buffers.retain(chunk), buffers.retain(chunk)]
  buffers.release(chunk)
  first()
  first()
  expect(buffers.take(100_000) === buffer).toBe(false)
  second()
  expect(buffers.take(100_000) === buffer).toBe(true)
})

test.each([
  [4096, undefined],
  [4097, 8192],
  [2 ** 20, 2 ** 20],
  [2 ** 20 + 1, 2 ** 20 + 1],
])('a chunk of %i bytes gets a pooled buffer of size %s', (bytes, expected) => {
  expect(new ChunkBuffers().take(bytes)?.length).toBe(expected)
})

test('the buffer of a large message is freed with its last user', () => {
  const buffers = new ChunkBuffers()
  const chunk = buffers.take(2 ** 21)
  const release = buffers.retain(chunk)
  buffers.release(chunk)
  expect(chunk.length).toBe(2 ** 21)
  release()
  expect([chunk.length, buffers.spareBytes]).toEqual([0, 0])
})

test('a buffer that is released twice becomes a spare once, until it is taken again', () => {
  const buffers = new ChunkBuffers()
  const buffer = buffers.take(8192)

  buffers.release(buffer)
  buffers.release(buffer)
  expect(buffers.spareBytes).toBe(8192)

  buffers.take(8192)
  expect(buffers.spareBytes).toBe(0)
})

test('a burst leaves at most 24 MiB of spare buffers', () => {
  const buffers = new ChunkBuffers()

  for (const buffer of Array.from({ length: 25 }, () => buffers.take(2 ** 20))) buffers.release(buffer)

  expect(buffers.spareBytes).toBeLessThanOrEqual(24 * 2 ** 20)
})
