import { expect, test } from 'vitest'
import { ReadBuffers } from './read-buffers.ts'

const KIB = 1024

test.each([
  [0, 64],
  [64, 256],
  [1024, 1024],
])('a read of %i KiB is followed by one of %i KiB', (previous, next) => {
  expect(new ReadBuffers(1024 * KIB).sizeAfter(previous * KIB)).toBe(next * KIB)
})

test('all reads are small while readers hold much memory', () => {
  const buffers = new ReadBuffers(1024 * KIB)

  buffers.bufferedBytes = 2 ** 30

  expect(buffers.sizeAfter(1024 * KIB)).toBe(buffers.smallBytes)
})

test('only a full-sized buffer is reused, and only for a full-sized read', () => {
  const buffers = new ReadBuffers(100)
  const full = buffers.take(100)

  buffers.give(full)
  buffers.give(Buffer.alloc(50))

  expect(buffers.take(10).length).toBe(10)
  expect(buffers.take(100) === full).toBe(true)
})

test('only a few of many returned buffers are kept', () => {
  const buffers = new ReadBuffers(100)

  for (let i = 0; i < 100; i += 1) buffers.give(Buffer.alloc(100))

  expect(buffers.spareBytes).toBeGreaterThan(0)
  expect(buffers.spareBytes).toBeLessThan(20 * 100)
})
