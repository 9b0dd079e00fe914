import { writeMessage } from '@warren/fakes'
import type { Position } from '@warren/kernel'
import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { openTestLog, PAGE_BYTES, testFiles } from '../../../test-support/messages/test-log.ts'
import { type Target, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { targetsAt } from '../damage/damaged-target.ts'
import { HUGE_ENTRY_BYTES, isEntryIntact } from '../entries/entry.ts'
import type { EvictedPage } from '../segments/evicted-page.ts'
import type { Page } from '../segments/page.ts'
import type { Segment } from '../segments/segment.ts'
import type { SpillFile } from '../segments/spill-file.ts'
import { BlockQueue } from '../writing/block-queue.ts'
import { Compaction, type IsSettled } from './compaction.ts'

const KIB = 1024
const MIB = 1024 * KIB
const THREE_QUEUES: Target[] = [7, 8, 9].map((uid) => [uid, uid * 10])

/** The full segment `old` is mostly dead, unless `oldBytes` says otherwise. Copies go to `newest`. */
function setUp({
  oldBytes = 1024 * MIB,
  diskSlackBytes = 0,
  memorySlackBytes = 1024 * MIB,
  pageBytes = PAGE_BYTES,
} = {}) {
  const held = new TestMemory(pageBytes)
  const [old, newest] = [testSegment(1, oldBytes), testSegment(2, 1024 * MIB)]
  const segments = [old, newest]
  const blocks = new BlockQueue(testFiles(new RecordingDisk()), newest, () => {})
  const ports = {
    isSettled: undefined as IsSettled | undefined,
    copied: [] as number[],
    requested: [] as EvictedPage[],
  }
  const compaction = new Compaction({
    repeatedBytes: () => 0,
    memory: held.memory,
    blocks,
    segments: () => segments,
    isSettled: () => ports.isSettled,
    appended: (bytes) => ports.copied.push(bytes),
    requestPageIn: (evicted) => ports.requested.push(evicted),
    diskSlackBytes,
    memorySlackBytes,
  })
  const shared = (bytes = 256): Position => {
    const position = held.add(old, bytes, THREE_QUEUES)
    held.memory.retain(position, 2)
    return position
  }
  /** The queues that each copy in the next block names. */
  const copies = (): number[][] =>
    (blocks.take()?.extents ?? []).flatMap(({ page: { view }, start, end }) => {
      const named: number[][] = []
      for (let at = start; at < end; at += view.getUint32(at)) {
        expect(isEntryIntact(view, at, at + view.getUint32(at), newest.owner.seed)).toBe(true)
        named.push(targetsAt(view, at, end).map(({ uid }) => uid))
      }
      return named
    })
  return { held, ...held, old, newest, segments, blocks, ports, compaction, shared, copies }
}

test('the live messages of the oldest segment are appended again, and their page is freed (COMPACT-1)', () => {
  const { held, memory, old, newest, ports, compaction, copies } = setUp()
  const [, dead] = [100, 200, 300].map((bytes, i) => held.add(old, bytes, [[7 + i, 1]]))
  memory.release(dead)
  expect([compaction.maintain(), ports.copied, copies()]).toEqual([true, [100, 300], [[7], [9]]])
  expect([old.liveMessages, held.pages.pagesOf(old).inMemory.size, newest.liveBytes]).toEqual([0, 0, 400])
  expect(compaction.maintain()).toBe(false)
})

test.each([
  [2 * 1000 + 500, false],
  [2 * 1000 + 501, true],
])('segments are compacted above twice the live bytes of the log plus the slack: %i bytes', (oldBytes, isCopied) => {
  const { held, old, newest, compaction } = setUp({ oldBytes, diskSlackBytes: 500 })
  held.add(old, 400)
  held.add(newest, 600)
  expect(compaction.maintain()).toBe(isCopied)
})

test('the slack ends one second after the segment was last seen as the newest (COMPACT-5)', () => {
  const { held, old, compaction } = setUp({ diskSlackBytes: 2048 * MIB })
  held.add(old)
  expect([compaction.maintain(), compaction.maintain()]).toEqual([false, true])
})

test('the newest segment keeps its slack in the second in which it fills', () => {
  const { held, newest, segments, blocks, compaction } = setUp({ diskSlackBytes: 2048 * MIB })
  segments.shift()
  held.add(newest)
  compaction.maintain()
  newest.end = newest.capacity
  segments.push(blocks.reserve(100))
  expect([compaction.maintain(), compaction.maintain()]).toEqual([false, true])
})

test('a segment with a pending block is not compacted', () => {
  const { held, old, compaction } = setUp()
  held.add(old)
  old.pendingBlocks = 1
  expect(compaction.maintain()).toBe(false)
})

test('nothing is copied until every pause has ended (COMPACT-6)', () => {
  const { held, old, compaction } = setUp()
  held.add(old)
  const isCopied = [compaction.pause(), compaction.pause(), () => {}].map((resume) => {
    const result = compaction.maintain()
    resume()
    return result
  })
  expect(isCopied).toEqual([false, false, true])
})

test('a step copies 256 KiB, or half of the appended bytes if that is more', () => {
  const { held, old, ports, compaction } = setUp({ pageBytes: 192 * KIB })
  for (let i = 0; i < 16; i += 1) held.add(old, 64 * KIB)
  compaction.maintain()
  expect(ports.copied.splice(0)).toHaveLength(4)
  compaction.step(2 * 6 * 64 * KIB)
  expect(ports.copied).toHaveLength(6)
})

test('between periodic calls, compaction copies no more than half of the appended bytes', () => {
  const { held, old, compaction } = setUp()
  const isCopied = [0, 2000, 0, 2].map((appendedBytes) => {
    held.add(old, appendedBytes === 2000 ? 900 : 100)
    return compaction.step(appendedBytes)
  })
  expect(isCopied).toEqual([false, true, false, true])
})

test('a second allows 32 MiB of copies, however much was appended earlier', () => {
  const { held, memory, pages, old, compaction } = setUp({ pageBytes: 64 * KIB })
  compaction.maintain()
  compaction.step(100 * MIB)
  const isCopied = [1, 2, 3, 4, 5].map(() => {
    // A huge entry is moved without a copy in memory.
    memory.add(hugePage(pages, old), 0, HUGE_ENTRY_BYTES + 1)
    return compaction.step(0)
  })
  expect([isCopied, held.memory.liveMessages]).toEqual([[true, true, true, true, false], 5])
})

function hugePage(pages: TestMemory['pages'], segment: Segment): Page {
  const page = pages.takeSingle(HUGE_ENTRY_BYTES + 1, segment)
  page.view.setUint32(0, HUGE_ENTRY_BYTES + 1)
  page.view.setUint32(8, 0x01000001)
  page.sealed = true
  return page
}

test.each([
  ['no queue', [], [[7, 8, 9]], [256]],
  ['one queue', [8], [[7, 9]], [236]],
  ['all queues', [7, 8, 9], [], []],
])('the copy of a shared message omits the queues that have settled it: %s (COMPACT-3)', (_, settled, named, bytes) => {
  const { memory, old, ports, compaction, shared, copies } = setUp()
  const position = shared()
  ports.isSettled = (uid, index) => index === uid * 10 && settled.includes(uid)
  expect([compaction.maintain(), ports.copied, copies()]).toEqual([named.length > 0, bytes, named])
  memory.locate(position)
  const { buffer, contentStart, contentEnd } = memory.located
  expect([buffer.toString('latin1', contentStart, contentEnd), old.liveMessages]).toEqual(['x'.repeat(170), 0])
})

test('a message that was never shared keeps its queue without asking it (COMPACT-3)', () => {
  const { held, old, ports, compaction, copies } = setUp()
  held.add(old)
  ports.isSettled = () => true
  expect([compaction.maintain(), copies()]).toEqual([true, [[7]]])
})

test('a shared message stays until its queues can be asked, while the others move (COMPACT-3)', () => {
  const { held, old, ports, compaction, shared, copies } = setUp()
  shared()
  held.add(old)
  expect([compaction.maintain(), compaction.maintain(), compaction.maintain(), copies()]).toEqual([
    true,
    false,
    false,
    [[7]],
  ])
  ports.isSettled = () => false
  expect([compaction.maintain(), copies()]).toEqual([true, [[7, 8, 9]]])
})

test('paged-out pages are requested one at a time, after those in memory, and never a damaged one', () => {
  const { held, memory, old, ports, compaction } = setUp()
  const pagedOut = (): EvictedPage => {
    const position = held.pages.positionOf(held.addPage(old), 0)
    held.pageOut(position)
    return memory.evictedPageOf(position)
  }
  const broken = pagedOut()
  memory.quarantine(broken, [0])
  held.pages.releasedEvicted(broken, 0)
  const [wanted] = [pagedOut(), pagedOut()]
  held.add(old)
  expect([compaction.maintain(), ports.requested.length]).toEqual([true, 0])
  expect([compaction.maintain(), compaction.maintain()]).toEqual([false, false])
  expect(ports.requested.map((page) => page === wanted)).toEqual([true, true])
})

test('a huge message keeps its memory, and waits while a write reads its checksum', () => {
  const { memory, pages, old, ports, compaction } = setUp()
  const page = Object.assign(hugePage(pages, old), { unsyncedExtents: 1 })
  page.view.setUint32(4, 1234)
  memory.add(page, 0, page.buffer.length)
  const position = pages.positionOf(page, 0)
  ports.isSettled = () => false
  expect(compaction.maintain()).toBe(false)
  page.unsyncedExtents = 0
  expect(compaction.maintain()).toBe(true)
  memory.locate(position)
  // The checksum is computed in steps, just before the write.
  expect([memory.located.buffer === page.buffer, page.view.getUint32(4)]).toEqual([true, 1234])
})

test('a huge message that loses a queue is copied, because its content must not move (POOL-2)', () => {
  const { memory, pages, ports, compaction, shared } = setUp()
  const position = shared(HUGE_ENTRY_BYTES + 100)
  const { buffer } = pages.peek(position)
  ports.isSettled = (uid) => uid === 8
  compaction.maintain()
  memory.locate(position)
  expect([memory.located.buffer.buffer === buffer.buffer, ports.copied]).toEqual([false, [HUGE_ENTRY_BYTES + 80]])
})

test('a small message is copied although its page is being written', () => {
  const { held, old, compaction } = setUp()
  held.addPage(old).unsyncedExtents = 1
  expect(compaction.maintain()).toBe(true)
})

const sizesOf = ({ pages }: TestMemory): number[] => Array.from(pages.all(), ({ buffer }) => buffer.length)

test('sparse pages are merged by segment, without a write and with their locations on disk (COMPACT-2)', () => {
  const { held, memory, pages, old, newest, ports, compaction } = setUp({ memorySlackBytes: 0 })
  const kept = [old, newest, old].map((segment) => {
    const page = held.addPage(segment, 3)
    memory.release(pages.positionOf(page, 0))
    return pages.positionOf(page, 512)
  })
  expect([compaction.step(0), sizesOf(held), ports.copied]).toEqual([false, [1024, 512], []])
  expect([...pages.all()].map(({ sealed, used }) => [sealed, used])).toEqual([
    [true, 1024],
    [true, 512],
  ])
  for (const page of [...pages.all()]) pages.pageOut(page)
  expect(kept.map((position) => memory.locationOnDisk(position).offset)).toEqual([1024, 1024, 1792])
})

test('a merged page has no location on disk if its messages were in memory only or in a spill file', () => {
  const { held, pages, compaction } = setUp({ memorySlackBytes: 0 })
  held.addPage(undefined)
  const spilled = held.addPage(undefined)
  spilled.location.add(0, 512)
  spilled.spill = { release: () => {} } as SpillFile
  compaction.step(0)
  expect([...pages.all()].map(({ location, liveMessages }) => [location.isEmpty, liveMessages])).toEqual([[true, 2]])
})

test.each<[string, number, Partial<Page>, boolean]>([
  ['is a quarter live', 512, {}, true],
  ['is more than a quarter live', 513, {}, false],
  ['still receives entries', 512, { sealed: false }, false],
  ['is being written', 512, { unsyncedExtents: 1 }, false],
  ['has no live message', 512, { liveMessages: 0, liveBytes: 0 }, false],
])('only a sparse page that is not in use is merged: the page %s', (_, bytes, state, isMerged) => {
  const { held, compaction } = setUp({ memorySlackBytes: 0 })
  Object.assign(held.addPage(undefined, 1, bytes), state)
  compaction.step(0)
  expect(sizesOf(held)).toEqual([isMerged ? bytes : PAGE_BYTES])
})

test.each([
  [PAGE_BYTES - 2 * 256, PAGE_BYTES],
  [PAGE_BYTES - 2 * 256 - 1, 256],
])('memory is compacted above twice the live bytes in memory plus a slack of %i', (memorySlackBytes, size) => {
  const { held, pages, newest, compaction } = setUp({ memorySlackBytes })
  pages.pageOut(held.addPage(newest))
  held.addPage(undefined)
  compaction.step(0)
  expect(sizesOf(held)).toEqual([size])
})

test('a step visits 128 pages, the next continues behind them, and the one after the end starts again', () => {
  const { held, compaction } = setUp({ memorySlackBytes: 0 })
  const all = Array.from({ length: 130 }, () => Object.assign(held.addPage(undefined), { unsyncedExtents: 1 }))
  const merged = (): number[] => {
    compaction.step(0)
    return sizesOf(held).filter((size) => size !== PAGE_BYTES)
  }
  for (const page of all.slice(127)) page.unsyncedExtents = 0
  expect(merged()).toEqual([256])
  all[0].unsyncedExtents = 0
  expect(merged()).toEqual([256, 512])
  expect(merged()).toEqual([256, 512, 256])
})

test('a step merges 1 MiB of messages', () => {
  const { held, compaction } = setUp({ memorySlackBytes: 0, pageBytes: 256 * KIB })
  for (let i = 0; i < 17; i += 1) held.addPage(undefined, 1, 64 * KIB)
  compaction.step(0)
  expect(sizesOf(held)).toEqual([256 * KIB, MIB])
})

test('a huge message that gets another target is copied with its content unchanged', async () => {
  const { log } = await openTestLog()
  const content = Buffer.alloc(HUGE_ENTRY_BYTES, 'content')
  const { position } = writeMessage(log, content, [
    [7, 1],
    [8, 1],
  ])
  log.retain(position, 1)
  log.isSettled = (uid) => uid === 8
  const original = log.recordBuffer

  log.addTarget(position, 9, 1, 1)
  log.locate(position)

  const { buffer, contentStart, contentEnd } = log.located
  expect(buffer.buffer === original.buffer, 'the first entry is still to be written (LOG-2)').toBe(false)
  expect(buffer.subarray(contentStart, contentEnd).equals(content)).toBe(true)
})
