import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { PAGE_BYTES, testFiles } from '../../../test-support/messages/test-log.ts'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { SpillFiles } from '../segments/spill-files.ts'
import { MemoryBudget } from './memory-budget.ts'
import { SinglePass } from './single-pass.ts'

/** Visits some of the four messages of one page, and then the first message of the next page. */
function visitPages(visits: number, hasBacklog = true) {
  const stored = new TestMemory()
  const { memory, pages } = stored
  const segment = testSegment()
  const [first, second, backlog] = [4, 1, 1].map((count) => pages.positionOf(stored.addPage(segment, count), 0))
  if (hasBacklog) stored.pageOut(backlog)
  const spill = new SpillFiles({ files: testFiles(new RecordingDisk()), written: () => {}, onFailure: () => {} })
  const pass = new SinglePass(pages, new MemoryBudget(pages, spill, 100 * PAGE_BYTES))

  for (let i = 0; i < visits; i += 1) pass.visit(first + i * 256)
  pass.visit(second)
  return { memory, pass, first, second }
}

test.each([
  [1, false],
  [2, true],
  [4, true],
])('a page is paged out after the reader has passed %i of its 4 messages: %s', (visits, expected) => {
  const { memory, pass, first, second } = visitPages(visits)
  expect(memory.isPagedOut(first), 'in the turn of the visit').toBe(false)

  pass.pageOutPassed()

  expect(memory.isPagedOut(first)).toBe(expected)
  expect(memory.isPagedOut(second), 'the current page').toBe(false)
})

test('a log that fits into memory stays there', () => {
  const { memory, pass } = visitPages(4, false)

  pass.pageOutPassed()

  expect(memory.pages.hasPagedOut).toBe(false)
})

test('a passed page that has been freed meanwhile is skipped', () => {
  const { memory, pass, first } = visitPages(4)
  for (let i = 0; i < 4; i += 1) memory.release(first + i * 256)

  pass.pageOutPassed()

  expect(memory.isPagedOut(first)).toBe(false)
})
