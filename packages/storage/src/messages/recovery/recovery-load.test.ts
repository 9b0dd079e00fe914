import type { Position } from '@warren/kernel'
import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { logOptions, PAGE_BYTES, QUEUE, segmentName } from '../../../test-support/messages/test-log.ts'
import { blockOf, damaged, fileOf, messageEntry, testSegment } from '../../../test-support/messages/test-memory.ts'
import { STEP_BYTES } from '../../pause.ts'
import { openLog } from './log-recovery.ts'

/** Recovers one segment, whose first block has these entries. */
async function recover(entries: readonly Buffer[], options = {}, harm = (block: Buffer) => block) {
  const segment = testSegment(1, 1024 + entries.reduce((sum, { length }) => sum + length, 0))
  const disk = new RecordingDisk()
  disk.files.set(segmentName(1), fileOf(segment, harm(blockOf(segment, 1, ...entries)), blockOf(segment, 2)))
  const opened = await openLog(logOptions(disk, options).options)
  const pages = [...opened.pages.all()]
  const positions = [...opened.recovered.get(QUEUE).positions] as Position[]
  return { ...opened, positions, sizes: pages.map(({ buffer }) => buffer.length), all: pages }
}

const messages = (...sizes: number[]): Buffer[] => sizes.map((bytes, i) => messageEntry([[QUEUE, i + 1]], bytes))

test.each([
  ['small messages share a page of exactly their size', [100, 200], [300]],
  ['a full page is followed by one for the rest', [1024, 1024, 100], [2048, 100]],
  ['a message that does not fit starts the next page', [1500, 1500, 1500], [2048, 2048, 1500]],
  ['a message larger than a page has its own', [100, 2049, 200], [300, 2049]],
  ['a message as large as a page is not large', [100, 2048], [2048, 2048]],
])('%s', async (_, entries, expected) => {
  const { sizes, all, segments, liveBytes } = await recover(messages(...entries))
  const total = entries.reduce((sum, bytes) => sum + bytes)
  expect(sizes).toEqual(expected)
  expect(all.map(({ sealed, isSingle, slab }) => ({ sealed, isSingle, isPooled: slab !== undefined }))).toEqual(
    expected.map((bytes) => ({ sealed: true, isSingle: bytes > PAGE_BYTES, isPooled: bytes === PAGE_BYTES })),
  )
  expect([liveBytes, segments[0].liveBytes, segments[0].liveMessages]).toEqual([total, total, entries.length])
})

test('a damaged message takes no memory, and is still live (DAMAGE-1)', async () => {
  const { sizes, liveMessages, damaged: found } = await recover(messages(100, 200), {}, damaged)
  expect([sizes, liveMessages, found.size]).toEqual([[100], 2, 1])
})

test.each([
  [6000, [false, false, false]],
  [5999, [false, false, true]],
  [0, [true, true, true]],
])('pages beyond a budget of %i bytes are paged out during the start', async (memoryBytes, expected) => {
  const { pages, positions } = await recover(messages(2500, 2500, 1000), { memoryBytes })
  const isPagedOut = positions.map((position) => pages.findEvicted(position) !== undefined)
  expect(isPagedOut).toEqual(expected)
})

test('a message with several targets counts as shared (COMPACT-3)', async () => {
  const shared = messageEntry([
    [QUEUE, 2],
    [8, 1],
  ])
  const { all } = await recover([...messages(256), shared])
  expect([all[0].isShared(0), all[0].isShared(256)]).toEqual([false, true])
})

test('loading pauses after every 2 MiB of messages', async () => {
  const pausesOf = async (...sizes: number[]): Promise<number> => {
    let pauses = 0
    const pause = async (): Promise<void> => {
      pauses += 1
    }
    await recover(messages(...sizes), { pause })
    return pauses
  }
  // The first pass pauses equally often in all three logs.
  const half = STEP_BYTES / 2
  const below = await pausesOf(half, half - 1)
  expect(await pausesOf(half, half)).toBe(below + 1)
  expect(await pausesOf(half, half, 100, 100)).toBe(below + 1)
})
