import { expect, test } from 'vitest'
import { PAGE_BYTES, SEGMENT_BYTES } from '../../../test-support/messages/test-log.ts'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { PageLocation } from '../segments/addresses/page-location.ts'
import type { Page } from '../segments/page.ts'
import type { SpillFiles } from '../segments/spill-files.ts'
import { AWAITED_CALLS, MemoryBudget } from './memory-budget.ts'

/** The pages are numbered from 1. None was accessed recently. */
function setUp(budgetPages: number, count: number, isDurable = true) {
  const held = new TestMemory()
  const segment = isDurable ? testSegment() : undefined
  const pages = Array.from({ length: count }, () => Object.assign(held.addPage(segment, 4), { isTouched: false }))
  const spilled: number[][] = []
  const spill = {
    isBusy: false,
    write: (written: readonly Page[]) => spilled.push(written.map(({ number }) => number)),
  }
  const budget = new MemoryBudget(held.pages, spill as unknown as SpillFiles, budgetPages * PAGE_BYTES)
  const inMemory = () => Array.from(held.pages.all(), ({ number }) => number)
  return { held, pages, budget, spill, spilled, inMemory }
}

test('the oldest pages are paged out until the rest fits the budget exactly', () => {
  const { budget, inMemory, spilled } = setUp(2, 5)
  budget.step()
  expect([inMemory(), spilled]).toEqual([[4, 5], []])
})

test('a recently accessed page is spared once', () => {
  const { budget, pages, inMemory } = setUp(2, 3)
  pages[0].isTouched = true
  budget.step()
  expect(inMemory()).toEqual([1, 3])
  budget.step(0)
  expect(inMemory()).toEqual([])
})

test('a step pages out at most 16 pages, and a periodic call at most 64', () => {
  const { budget, inMemory } = setUp(0, 100)
  budget.step()
  expect(inMemory()).toHaveLength(84)
  budget.maintain()
  expect(inMemory()).toHaveLength(20)
})

test('a step ends when it has paged out its limit of messages', () => {
  const { budget, inMemory } = setUp(0, 5)
  budget.step(0, 16, 8)
  expect(inMemory()).toEqual([3, 4, 5])
})

test('a step visits at most 1024 pages', () => {
  const { budget, pages, inMemory } = setUp(0, 1025)
  for (const page of pages.slice(0, 1023)) page.awaited = 1
  budget.step()
  expect(inMemory().slice(-2)).toEqual([1023, 1025])
})

test('transient pages are written to a spill file, only as many as exceed the budget', () => {
  const { budget, spilled, inMemory } = setUp(2, 5, false)
  budget.step(undefined, undefined, 1) // Messages that are only written do not count against the limit.
  expect([spilled, inMemory().length]).toEqual([[[1, 2, 3]], 5])
})

test.each([
  [2, [1, 2]],
  [10, [1, 2, 3, 4, 5, 6, 7, 8]],
])('one write to a spill file has each page once, and at most 8: %i pages', (count, expected) => {
  const { held, budget, spilled } = setUp(0, count, false)
  for (let i = 0; i < 2; i += 1) held.addPage(undefined).sealed = false
  budget.step()
  expect(spilled).toEqual([expected])
})

test('nothing is spilled while an earlier write is in progress', () => {
  const { budget, spill, spilled } = setUp(0, 3, false)
  spill.isBusy = true
  budget.step()
  expect(spilled).toEqual([])
})

test('a page that its reader never accesses is pinned for two periodic calls only (PAGING-2)', () => {
  const { budget, pages, inMemory } = setUp(0, 2)
  pages[0].awaited = AWAITED_CALLS
  budget.maintain()
  expect(inMemory()).toEqual([1])
  budget.maintain()
  expect(inMemory()).toEqual([])
})

test.each([
  [41, 8],
  [42, 0],
])('idle pages keep an eighth of the budget, unless they pin more than one further slab: %i pages', (count, left) => {
  const { budget, inMemory } = setUp(64, count)
  budget.maintain()
  expect(inMemory()).toHaveLength(left)
})

test.each<[string, Partial<Page>, boolean]>([
  ['is on disk', {}, true],
  ['still receives entries', { sealed: false }, false],
  ['is being written', { unsyncedExtents: 1 }, false],
  ['has a waiting reader', { awaited: 1 }, false],
  ['has no live message', { liveMessages: 0 }, false],
  ['is in memory only', { segment: undefined }, false],
  ['has no location in its segment', { location: new PageLocation() }, false],
  ['is on disk in format 1', { segment: testSegment(1, SEGMENT_BYTES, 1) }, false],
])('only an unused page that can be read back is paged out early: the page %s (PAGING-1)', (_, state, isPagedOut) => {
  const { budget, pages, inMemory } = setUp(8, 1)
  budget.pageOutIfOnDisk(Object.assign(pages[0], state))
  expect(inMemory()).toEqual(isPagedOut ? [] : [1])
})

test('a budget that is lowered pages out the excess', () => {
  const { budget, inMemory } = setUp(5, 5)
  budget.bytes = 2 * PAGE_BYTES
  budget.step()
  expect(inMemory()).toEqual([4, 5])
})
