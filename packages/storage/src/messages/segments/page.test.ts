import { expect, test } from 'vitest'
import { testSegment } from '../../../test-support/messages/test-memory.ts'
import { HUGE_ENTRY_BYTES } from '../entries/entry.ts'
import { Page } from './page.ts'
import type { SpillFile } from './spill-file.ts'

const SPILL = {} as SpillFile

/** Two live messages, of which the first is shared. */
function usedPage(): Page {
  const page = new Page(Buffer.alloc(4096), undefined)
  page.begin(1, testSegment())
  page.markLive(0, 100)
  page.markLive(4000, 96)
  page.setReferences(0, 1)
  return page
}

test('a released message is neither live nor shared, and no longer counts', () => {
  const page = usedPage()
  page.markDead(0, 100)
  expect([page.isLive(0), page.isShared(0), page.isLive(4000)]).toEqual([false, false, true])
  expect(page).toMatchObject({ liveMessages: 1, liveBytes: 96 })
})

test('a page that is evicted with live messages keeps no trace of them or of their file', () => {
  const page = Object.assign(usedPage(), { spill: SPILL })
  page.end()
  expect([page.isLive(0), page.isShared(0), page.isLive(4000)]).toEqual([false, false, false])
  expect(page).toMatchObject({ number: 0, segment: undefined, spill: undefined, liveMessages: 0, liveBytes: 0 })
})

test('a reused page starts empty, recently used and unpinned', () => {
  const earlier = { used: 100, sealed: true, spill: SPILL, isSummarized: true, isTouched: false, awaited: 2 }
  const page = Object.assign(new Page(Buffer.alloc(4096), undefined), earlier)
  page.begin(2, undefined)
  expect(page).toMatchObject({ used: 0, sealed: false, spill: undefined, isSummarized: false })
  expect(page).toMatchObject({ number: 2, isTouched: true, awaited: 0 })
})

test('only a page with one record above 8 MiB is huge', () => {
  const memory = Buffer.allocUnsafeSlow(HUGE_ENTRY_BYTES + 1)
  const isHuge = (buffer: Buffer, isSingle: boolean) => new Page(buffer, undefined, isSingle).isHuge
  expect([isHuge(memory, true), isHuge(memory.subarray(1), true), isHuge(memory, false)]).toEqual([true, false, false])
})
