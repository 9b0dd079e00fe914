import { expect, test } from 'vitest'
import { SlicePace } from './slice-pace.ts'

/** The rests and the sizes when each slice takes so long. */
function paced(tookMs: readonly number[]): [number, number][] {
  const pace = new SlicePace()
  let nowMs = 1000
  return tookMs.map((ms) => {
    pace.sent(nowMs)
    nowMs += ms
    const delayMs = pace.written(nowMs)
    nowMs += delayMs
    return [delayMs, pace.bytes]
  })
}

test('slices grow while the mirror is quick, and shrink when it is slow, within bounds', () => {
  expect(paced([1, 1, 1, 1, 1, 6, 20]).map(([, bytes]) => bytes)).toEqual([
    ...[32_768, 65_536, 131_072, 262_144, 262_144, 262_144, 131_072],
  ])
  expect(paced([1, 20])[1]?.[1]).toBe(16_384)
})

test('slices grow on a disk whose every sync is slow, and shrink again when their size adds to the time', () => {
  expect(paced([20, 20, 21, 22, 30]).map(([, bytes]) => bytes)).toEqual([32_768, 65_536, 131_072, 262_144, 131_072])
})

test('a stall of the first slice does not hide the time that later slices take', () => {
  expect(paced([2000, 1, 20]).map(([, bytes]) => bytes)).toEqual([32_768, 65_536, 32_768])
})

test('the stream has the disk to itself for three times as long as a slice took, but not for long after a stall', () => {
  expect(paced([3, 9, 2000]).map(([delayMs]) => delayMs)).toEqual([9, 27, 50])
})

test.each([4, 8])('a slice that adds %i ms to the latency keeps its size', (addedMs) => {
  const [before, after] = paced([1, 1 + addedMs]).map(([, bytes]) => bytes)

  expect(after).toBe(before)
})
