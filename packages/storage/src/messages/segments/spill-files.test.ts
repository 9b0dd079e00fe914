import { DiskFullError } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { segmentName, testFiles } from '../../../test-support/messages/test-log.ts'
import { TestMemory } from '../../../test-support/messages/test-memory.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import { isEntryIntact, viewOf } from '../entries/entry.ts'
import { SpillFiles } from './spill-files.ts'

/** A spill file is full after four messages. */
function setUp() {
  const stored = new TestMemory()
  const { memory, pages } = stored
  const disk = new RecordingDisk()
  const files = testFiles(disk, false, FILE_HEADER_BYTES + 4 * 256)
  const onFailure = vi.fn()
  const spill = new SpillFiles({ files, written: (page) => memory.written(page), onFailure })
  const release = (page, ...slots: number[]) => {
    for (const slot of slots) memory.release(pages.positionOf(page, slot * 256))
    return nextTurn()
  }
  const spillPage = async (messages: number) => {
    const page = stored.addPage(undefined, messages)
    spill.write([page])
    await nextTurn()
    return page
  }
  return { stored, memory, pages, disk, files, spill, onFailure, release, spillPage }
}

test.each([
  [
    [1, 2],
    [0, 3, 4],
  ],
  [
    [0, 3],
    [1, 2, 4],
  ],
])('without the released messages %j, the messages %j are written consecutively with checksums', async (dead, live) => {
  const { stored, disk, files, spill, release } = setUp()
  const page = stored.addPage(undefined, 5)
  await release(page, ...dead)

  spill.write([page])
  await nextTurn()

  const view = viewOf(disk.files.get(segmentName(1)))
  const offsets = live.map((slot) => page.location.offsetOf(slot * 256))
  expect(offsets).toEqual([512, 768, 1024])
  expect(offsets.every((at) => isEntryIntact(view, at, at + 256, page.spill.owner.seed))).toBe(true)
  expect(files.bytes).toBe(1280)
})

test('pages share a file until it is full, and the next file has another seed', async () => {
  const { spillPage } = setUp()

  const [first, second, third] = [await spillPage(3), await spillPage(1), await spillPage(1)]

  expect(second.spill).toBe(first.spill)
  expect(third.spill.owner.seed).not.toBe(first.spill.owner.seed)
})

test('a full file is removed with its last page, whether in memory or paged out', async () => {
  const { pages, disk, files, spill, spillPage, release } = setUp()
  const [first, second] = [await spillPage(3), await spillPage(1)]
  const { number } = second
  pages.pageOut(second)

  await release(first, 0, 1, 2)
  expect(disk.files.size).toBe(1)

  await release({ number }, 0)
  expect(disk.files.size).toBe(0)

  await spill.close()
  expect(files.bytes).toBe(0)
})

test('a file stays until its damaged messages and those that were read back are released', async () => {
  const { stored, memory, pages, disk, spillPage, release } = setUp()
  const position = pages.positionOf(await spillPage(4), 0)
  const content = stored.pageOut(position)
  const evicted = memory.evictedPageOf(position)
  memory.quarantine(evicted, [0])
  const page = pages.lend(evicted)
  content.copy(page.buffer)
  memory.pageIn(evicted, page)

  await release(evicted, 1, 2, 3)
  expect(disk.files.size).toBe(1)

  await release(evicted, 0)
  expect(disk.files.size).toBe(0)
})

test('a file that is not full stays for later pages', async () => {
  const { disk, spillPage, release } = setUp()

  await release(await spillPage(1), 0)

  expect(disk.files.size).toBe(1)
})

test('a page that is released before its write begins is freed without a write', async () => {
  const { stored, pages, disk, spill, release } = setUp()
  const page = stored.addPage(undefined)

  spill.write([page])
  await release(page, 0)

  expect(disk.takeCalls(/^write .* 512/)).toEqual([])
  expect(pages.usedBytes).toBe(0)
})

test('on a full disk the page stays in memory, and spilling pauses until there is space', async () => {
  const { disk, spill, spillPage, onFailure } = setUp()
  disk.failOnce(/^write .* 512/, new DiskFullError('full'))

  const page = await spillPage(1)
  expect(spill.isBusy).toBe(true)
  disk.bytesMax = Number.POSITIVE_INFINITY
  await nextTurn()

  expect(spill.isBusy).toBe(false)
  expect(page.spill).toBeUndefined()
  expect(onFailure).not.toHaveBeenCalled()
})

test.each([/^write .* 512/, /^remove/])('a failure of %s is reported', async (call) => {
  const { disk, spillPage, release, onFailure } = setUp()
  const cause = new Error('EIO')
  disk.failOnce(call, cause)

  await release(await spillPage(4), 0, 1, 2, 3)

  expect(onFailure.mock.calls[0][0].cause).toBe(cause)
})

test.each([/^write .* 512/, /^remove/])('closing waits for %s, and removes the file once', async (call) => {
  const { disk, spill, spillPage, release } = setUp()
  const proceed = disk.delayOnce(call)
  await release(await spillPage(4), 0, 1, 2, 3)

  const closed = spill.close()
  expect(await isPending(closed)).toBe(true)
  proceed()
  await closed

  expect(disk.takeCalls(/^remove/)).toHaveLength(1)
  expect(spill.isBusy, 'no further write may start').toBe(true)
})

test('a release after closing does not touch the disk', async () => {
  const { disk, spill, spillPage, release } = setUp()
  const page = await spillPage(4)
  await spill.close()
  disk.takeCalls()

  await release(page, 0, 1, 2, 3)

  expect(disk.takeCalls()).toEqual([])
})
