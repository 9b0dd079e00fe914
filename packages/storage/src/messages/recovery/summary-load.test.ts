import { expect, test, vi } from 'vitest'
import { messageEntry, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { NO_PAUSE } from '../../pause.ts'
import { ENTRY_FLAGS, FLAG_NUMBERED, viewOf } from '../entries/entry.ts'
import { headAt, SegmentSummary } from '../segments/segment-summary.ts'
import { loadSummarized } from './summary-load.ts'

/** Loads the summary of consecutive messages. */
async function load(entries: readonly Buffer[], pageBytes = 2048) {
  const segment = testSegment()
  const summary = new SegmentSummary()
  const locations = Float64Array.from(entries, (entry) => {
    const view = viewOf(entry)
    summary.addEntry(view, 0, headAt(view, 0) + 14, segment.end)
    segment.end += entry.length
    return segment.end - entry.length
  })
  const { length } = entries
  const part = {
    locations,
    positions: new Float64Array(length),
    bodies: new Int32Array(length),
    sizes: new Uint32Array(length),
  }
  const { memory, pages } = new TestMemory(pageBytes)
  const bytes = Buffer.concat(summary.encode({ ...segment, blocks: 1 }, segment.owner))
  const pause = vi.fn(NO_PAUSE)

  const liveBytes = await loadSummarized(bytes, segment, part, pages, pause)
  return { ...part, segment, evictedPages: pages.pagesOf(segment).evicted, memory, liveBytes, pause }
}

test.each([
  [
    [1024, 1024, 100],
    ['2048', '100'],
  ],
  [
    [1024, 1025],
    ['1024', '1025'],
  ],
  [[2048], ['2048']],
  [
    [100, 2049, 100],
    ['100', '2049 single', '100'],
  ],
])('messages of %j bytes form the paged-out pages %j', async (sizes, expected) => {
  const { evictedPages } = await load(sizes.map((bytes, i) => messageEntry([[7, i + 1]], bytes)))

  expect(Array.from(evictedPages, ({ used, isSingle }) => (isSingle ? `${used} single` : `${used}`))).toEqual(expected)
})

test('each message keeps its location and sizes, and counts as live in its segment', async () => {
  const { segment, memory, positions, bodies, sizes, liveBytes, pause } = await load([
    messageEntry([[7, 1]], 200),
    messageEntry([[7, 2]], 300),
  ])

  expect(Array.from(positions, (position) => memory.locationOnDisk(position).offset)).toEqual([512, 712])
  expect([...sizes]).toEqual([200 - 32, 300 - 32])
  expect([...bodies]).toEqual([200 - 46, 300 - 46])
  expect(liveBytes).toBe(500)
  expect(segment).toMatchObject({ liveMessages: 2, liveBytes: 500 })
  expect(pause).toHaveBeenCalled()
})

test('only a message with several targets is shared (COMPACT-3)', async () => {
  const { evictedPages } = await load([
    messageEntry([[7, 1]]),
    messageEntry([
      [7, 2],
      [8, 1],
    ]),
    messageEntry([[7, 3]]),
  ])
  const [page] = evictedPages

  expect([0, 256, 512].map((offset) => page.referencesAt(offset))).toEqual([0, 1, 0])
})

test('a numbered message keeps its flag', async () => {
  const numbered = messageEntry([[7, 2]])
  numbered[ENTRY_FLAGS] = FLAG_NUMBERED

  const { memory, positions } = await load([messageEntry([[7, 1]]), numbered])

  expect(Array.from(positions, (position) => memory.isNumbered(position))).toEqual([false, true])
})

test.each([
  [65_536, 1],
  [65_537, 3],
])('in pages of 1 MiB, a message of %i bytes and two small ones take %i pages', async (bytes, pages) => {
  const { evictedPages } = await load(
    [100, bytes, 100].map((size, i) => messageEntry([[7, i + 1]], size)),
    2 ** 20,
  )

  expect(evictedPages.size).toBe(pages)
})

test('the largest record that shares a page may be the first in it', async () => {
  const { evictedPages } = await load([messageEntry([[7, 1]], 65_536), messageEntry([[7, 2]])], 2 ** 20)

  expect(Array.from(evictedPages, ({ isSingle }) => isSingle)).toEqual([false])
})
