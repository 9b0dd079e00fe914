import { expect, test } from 'vitest'
import { readRange } from './read-range.ts'

/** Each step of the log's reader is a chunk at an index, or the damage at that index. */
function logOf(...steps: { index: number; isDamaged?: boolean }[]) {
  const log = { firstIndex: 0, inUse: 0 }
  const reader = {
    nextIndex: 0,
    damage: undefined,
    read() {
      const { index, isDamaged } = steps.shift()
      reader.nextIndex = index + 1
      reader.damage = isDamaged ? { firstIndex: index } : undefined
      if (isDamaged) return undefined
      log.inUse += 1
      return { bytes: index, release: () => (log.inUse -= 1) }
    },
    skipDamage() {},
    close: () => (log.inUse -= 1),
  }
  log.reader = () => {
    log.inUse += 1
    return reader
  }
  return log
}

test('damage within the range is skipped and reported, and all buffers are released', async () => {
  const log = logOf({ index: 0 }, { index: 1, isDamaged: true }, { index: 2 })
  const taken = []
  expect(await readRange(log, 0, 3, (chunk) => void taken.push(chunk))).toBe(false)
  expect(taken).toEqual([0, 2])
  expect(log.inUse).toBe(0)
})

test('damage that follows a compacted end of the range does not count', async () => {
  expect(await readRange(logOf({ index: 0 }, { index: 3, isDamaged: true }), 0, 3, () => {})).toBe(true)
})
