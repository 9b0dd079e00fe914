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
