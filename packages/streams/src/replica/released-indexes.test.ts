import { MemoryDisk } from '@warren/fakes'
import { describe, expect, test, vi } from 'vitest'
import { fakeNode, promisesSettled } from '../../test-support/stream-fakes.ts'
import { ReleasedIndexes } from './released-indexes.ts'

/** A log in which epoch 2 begins at index 5. */
function logUpTo(endIndex: number) {
  const epochs = [
    { epoch: 1, firstIndex: 0 },
    { epoch: 2, firstIndex: 5 },
  ].filter(({ firstIndex }) => firstIndex < endIndex)
  const commonIndex = ([other], index) =>
    epochs.some(({ epoch }) => epoch === other.epoch) ? Math.min(index, endIndex) : 0
  return { epochs, endIndex, commonIndex }
}
const LOG = logUpTo(10)

async function setUp(disk = new MemoryDisk()) {
  const { log } = fakeNode()
  const indexes = await ReleasedIndexes.open(disk, log)
  const confirmed: number[] = []
  return {
    log,
    indexes,
    confirmed,
    write: vi.spyOn(disk, 'replaceFile'),
    afterRestart: async () => (await ReleasedIndexes.open(disk, log)).indexIn(7, LOG),
    release(index: number): void {
      indexes.record(7, LOG, index)
      indexes.whenStored(7, () => confirmed.push(index))
    },
    async tick(): Promise<void> {
      indexes.tick()
      await promisesSettled()
    },
  }
}

describe('a release (RELEASED-1)', () => {
  test.each([2, 3])('of index %i after that of index 3 is confirmed without a write', async (index) => {
    const { release, tick, confirmed, write } = await setUp()
    release(3)
    await tick()

    release(index)
    await tick()

    expect(confirmed).toEqual([3, index])
    expect(write).toHaveBeenCalledOnce()
  })

  test.each([3, 6])('of index %i during a write waits, and replaces the earlier release', async (index) => {
    const { release, confirmed, afterRestart } = await setUp()
    release(3)
    release(index)
    expect(confirmed).toEqual([])

    await promisesSettled()
    expect(confirmed).toEqual([index])
    expect(await afterRestart()).toBe(index)
  })

  test('is not confirmed while writes fail, which are retried only by ticks and logged once', async () => {
    const { release, tick, confirmed, write, log } = await setUp()
    write.mockRejectedValueOnce(new Error('full')).mockRejectedValueOnce(new Error('full'))
    release(3)
    await promisesSettled()
    await tick()
    release(3)
    await promisesSettled()
    expect(confirmed).toEqual([])
    expect(log.warn).toHaveBeenCalledOnce()

    await tick()
    expect(confirmed).toEqual([3])
  })

  test('of a removed stream is neither confirmed nor kept', async () => {
    const { indexes, release, confirmed, tick, afterRestart } = await setUp()
    release(3)
    indexes.forget(7)
    await promisesSettled()
    await tick()

    expect(confirmed).toEqual([])
    expect(await afterRestart()).toBe(0)
  })

  test('is stored, but no longer confirmed, when the node stops', async () => {
    const { indexes, release, confirmed, afterRestart } = await setUp()
    release(3)
    release(6)
    await indexes.close()

    expect(await afterRestart()).toBe(6)
    expect(confirmed).toEqual([])
  })
})

test('removing a stream that was never released writes no file', async () => {
  const { indexes, tick, write } = await setUp()
  indexes.forget(7)
  await tick()
  expect(write).not.toHaveBeenCalled()
})

test('an index at the start of an epoch survives the truncation of that epoch (RELEASED-2)', async () => {
  const { indexes } = await setUp()
  indexes.record(7, LOG, 5)
  expect(indexes.indexIn(7, logUpTo(5))).toBe(5)
})

test.each([
  [2, [[7, 1, 3]]],
  [1, {}],
  [1, [[7, 1, 3, 0]]],
  [1, [[7, 1, '3']]],
  [1, [[7, 1, 3], null]],
])('a file of version %i with the logs %j is ignored with a warning', async (formatVersion, logs) => {
  const disk = new MemoryDisk()
  await disk.replaceFile('released.json', Buffer.from(JSON.stringify({ formatVersion, logs })))
  const { indexes, log } = await setUp(disk)

  expect(indexes.indexIn(7, LOG)).toBe(0)
  expect(log.warn).toHaveBeenCalledOnce()
})
