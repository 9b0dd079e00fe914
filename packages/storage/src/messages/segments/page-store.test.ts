import { expect, test, vi } from 'vitest'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { EvictedPage } from './evicted-page.ts'
import type { Page } from './page.ts'
import { PageStore } from './page-store.ts'
import { SegmentSummary } from './segment-summary.ts'
import { SLAB_PAGES } from './slab.ts'

const PAGE_BYTES = 4096

function taken(store: PageStore, count: number): readonly Page[] {
  return Array.from({ length: count }, () => {
    const page = store.take(undefined)
    page.sealed = true
    return page
  })
}

function free(store: PageStore, pages: readonly Page[]): void {
  for (const page of pages) store.freeIfDone(page)
}

test('what a drained backlog took goes back, but for a little', () => {
  const store = new PageStore(PAGE_BYTES)
  const pages = taken(store, 1000)
  expect([store.bytes, store.usedBytes]).toEqual([1000 * PAGE_BYTES, 1000 * PAGE_BYTES])
  free(store, pages)
  expect(store.usedBytes).toBe(0)
  for (let i = 0; i < 5; i += 1) store.releaseUnused()
  expect(store.bytes, 'it was needed a moment ago').toBe(1000 * PAGE_BYTES)
  for (let i = 0; i < 5; i += 1) store.releaseUnused()
  expect(store.bytes).toBeLessThanOrEqual(64 * PAGE_BYTES)
  // Detached: no collection has to find them.
  const kept = pages.filter(({ buffer }) => buffer.buffer.byteLength > 0)
  expect(kept.length * PAGE_BYTES).toBe(store.bytes)
})

test('pages in use keep what they hold while others beside them come and go', () => {
  const store = new PageStore(PAGE_BYTES)
  const pages = taken(store, 300)
  const kept = pages.filter((_, i) => i % 50 === 0)
  for (const [i, { buffer }] of kept.entries()) buffer.fill(i + 1)
  free(
    store,
    pages.filter((page) => !kept.includes(page)),
  )
  for (const { buffer } of taken(store, 500)) buffer.fill(0xff)
  for (const [i, { buffer }] of kept.entries()) expect(buffer.equals(Buffer.alloc(PAGE_BYTES, i + 1))).toBe(true)
  expect(store.usedBytes).toBe((kept.length + 500) * PAGE_BYTES)
})

function idle(store: PageStore, seconds: number): void {
  for (let i = 0; i < seconds; i += 1) store.releaseUnused()
}

test('the freed pages of a full slab are reused before more memory is allocated', () => {
  const store = new PageStore(PAGE_BYTES)
  free(store, taken(store, SLAB_PAGES))

  taken(store, SLAB_PAGES)

  expect(store.bytes).toBe(store.slabBytes)
  expect(store.usedBytes).toBe(store.slabBytes)
})

test('a pool keeps some free pages for a while, returns all of them after a minute, and is usable afterwards', () => {
  const store = new PageStore(PAGE_BYTES)
  free(store, taken(store, 3 * SLAB_PAGES))

  idle(store, 15)
  expect(store.bytes).toBeGreaterThan(0)

  idle(store, 45)
  expect(store.bytes).toBe(0)
  expect(store.usedBytes).toBe(0)
  expect(store.isPoolUnused, 'there is no free page').toBe(false)
  expect(store.take(undefined).buffer.length).toBe(PAGE_BYTES)
})

test('a slab with one page in use is never returned', () => {
  const store = new PageStore(PAGE_BYTES)
  const [used, ...others] = taken(store, 3 * SLAB_PAGES)
  free(store, others)

  idle(store, 60)

  expect(used.buffer.length).toBe(PAGE_BYTES)
  expect(store.bytes).toBe(store.slabBytes)
})

test('pages that are needed in every period are not returned', () => {
  const store = new PageStore(64)

  for (let second = 0; second < 40; second += 1) {
    free(store, taken(store, 2 * SLAB_PAGES))
    store.releaseUnused()
    expect(store.bytes).toBe(2 * store.slabBytes)
  }
})

test('a large pool is returned over several periods', () => {
  const store = new PageStore(64)
  free(store, taken(store, 20 * SLAB_PAGES))

  for (let second = 0; second < 60 && store.bytes === 20 * store.slabBytes; second += 1) store.releaseUnused()

  expect(store.bytes).toBeLessThan(20 * store.slabBytes)
  expect(store.bytes).toBeGreaterThan(5 * store.slabBytes)
})

test('a page that is freed twice returns to the pool once', () => {
  const store = new PageStore(PAGE_BYTES)
  const [page] = taken(store, 1)

  free(store, [page, page])

  expect(store.usedBytes).toBe(0)
})

test('a large received message keeps its memory as a page', () => {
  const store = new PageStore(PAGE_BYTES)
  const source = store.buffers.takeAdoptable(5000)

  expect(store.takeSingle(5046, undefined, source, 5000).buffer.buffer === source.buffer).toBe(true)
})

test('memory that two pages share is returned only after both are freed', () => {
  const store = new PageStore(PAGE_BYTES)
  const first = Object.assign(store.takeSingle(5000, undefined), { sealed: true })
  const second = store.takeSameMemory(first, undefined)

  store.freeIfDone(first)
  idle(store, 3)
  expect(second.buffer.length).toBe(5000)

  store.freeIfDone(second)
  idle(store, 3)
  expect(second.buffer.length).toBe(0)
  expect(store.bytes).toBe(0)
})

test.each([
  [1023, 'exact'],
  [1024, 'pooled'],
  [2048, 'pooled'],
  [2049, 'single'],
])('a page of %i bytes is read back into %s memory', (bytes, kind) => {
  const stored = new TestMemory(2048)
  const position = stored.add(testSegment(), bytes)
  stored.pageOut(position)

  const page = stored.pages.lend(stored.pages.findEvicted(position))

  expect(page.buffer.length).toBe(kind === 'pooled' ? 2048 : bytes)
  expect(page.slab !== undefined).toBe(kind === 'pooled')
  expect(page.isSingle).toBe(kind === 'single')
})

test('a merged page that is larger than a pooled page is read back into enough memory', () => {
  const evicted = EvictedPage.of(new TestMemory(2 * PAGE_BYTES).addPage(testSegment(), 2, PAGE_BYTES))

  expect(new PageStore(PAGE_BYTES).lend(evicted).buffer.length).toBe(2 * PAGE_BYTES)
})

test('a page that is paged out twice counts once in its segment, its summary and the paged-out bytes', () => {
  const stored = new TestMemory()
  const { memory, pages } = stored
  const segment = Object.assign(testSegment(), { summary: new SegmentSummary() })
  const addPage = vi.spyOn(segment.summary, 'addPage')
  const position = stored.add(segment)
  const content = stored.pageOut(position)
  const page = pages.lend(pages.findEvicted(position))
  content.copy(page.buffer)

  memory.pageIn(pages.findEvicted(position), page)
  pages.pageOut(page)

  expect(pages.pagesOf(segment).inMemory.size).toBe(0)
  expect(pages.pagesOf(segment).evicted.size).toBe(1)
  expect(addPage).toHaveBeenCalledTimes(1)
  expect(pages.evictedLiveBytes).toBe(256)
})

test('finding a page marks it as recently used, also if its memory was found before under another number', () => {
  const store = new PageStore(PAGE_BYTES)
  const [old] = taken(store, 1)
  store.find(store.positionOf(old, 0))
  store.freeIfDone(old)
  const page = Object.assign(store.take(undefined), { isTouched: false })
  expect(page.sealed).toBe(false)

  store.find(store.positionOf(page, 0))

  expect(page.isTouched).toBe(true)
})

test('a page that is taken from the pool again does not count as summarised', () => {
  const stored = new TestMemory()
  const segment = Object.assign(testSegment(), { summary: new SegmentSummary() })
  stored.pages.pageOut(stored.addPage(segment))

  expect(stored.addPage(segment).isSummarized).toBe(false)
})
