import { expect, test } from 'vitest'
import { freeSpaceOf } from './free-disk-space.ts'

const COUNTS = { blocks: 100, bfree: 20, bavail: 10, bsize: 1_048_576 }

test('free space is counted in fragments, not in the preferred I/O size', () => {
  expect(freeSpaceOf({ ...COUNTS, frsize: 4096 })).toEqual({
    availableBytes: 40_960,
    freeBytes: 81_920,
    totalBytes: 409_600,
  })
})

test('the block size is used if no fragment size is reported', () => {
  expect(freeSpaceOf(COUNTS)?.availableBytes).toBe(10_485_760)
  expect(freeSpaceOf({ ...COUNTS, frsize: 0 })?.availableBytes).toBe(10_485_760)
})

test('a file system without a size has unknown free space', () => {
  expect(freeSpaceOf({ ...COUNTS, blocks: 0 })).toBeUndefined()
})
