import { expect, test } from 'vitest'
import type { Page } from './page.ts'
import { PageStore } from './page-store.ts'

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
