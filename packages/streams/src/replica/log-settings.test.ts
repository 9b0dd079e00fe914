import { expect, test } from 'vitest'
import { logSettings } from './log-settings.ts'

const MB = 1_000_000

test.each([
  [undefined, undefined, 500 * MB],
  [20_000 * MB, undefined, 500 * MB],
  [1_000 * MB, undefined, 100 * MB],
  [MB, undefined, 8 * MB],
  [MB, 500 * MB, 500 * MB],
])('a stream with the size limit %s and the segment size %s has segments of %i bytes', (bytesMax, given, expected) => {
  const settings = { values: { segmentBytes: given }, stream: { bytesMax, segmentBytes: given ?? 500 * MB } }

  expect(logSettings({ settings }).segmentBytes).toBe(expected)
})
