import { MessageRef, NO_TTL, type Position } from '@warren/kernel'
import { expect, test } from 'vitest'
import { openTestLog, PAGE_BYTES, segmentName } from '../../../test-support/messages/test-log.ts'
import { messageEntry, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'

function setUp() {
  const held = new TestMemory()
  const { memory, pages } = held
  const segment = testSegment()
  /** Copies the message at `now` to a page of its own, as compaction does, and returns its new position. */
  const move = (now: Position, bytes = 256): Position => {
    const [from, to] = [pages.peek(now), pages.takeExact(bytes, undefined)]
    to.used = messageEntry([], bytes).copy(to.buffer)
    memory.move(from, pages.offsetIn(from, now), to, 0, bytes)
    return pages.positionOf(to, 0)
  }
  const pageIn = (position: Position, bytes: Buffer) => {
    const evicted = memory.evictedPageOf(position)
    const page = pages.lend(evicted)
    page.used = bytes.copy(page.buffer)
    memory.pageIn(evicted, page)
    return page
  }
  return { held, memory, pages, segment, move, pageIn }
}

test('entries fill a pooled page exactly, and only a larger entry gets a sealed page of its own', () => {
  const { held, pages, segment } = setUp()
  const used = [PAGE_BYTES, 1024, 1024, PAGE_BYTES + 1].map((bytes) => pages.peek(held.add(segment, bytes)))
  expect(used.map(({ number, isSingle, sealed }) => [number, isSingle, sealed])).toEqual([
    [1, false, true],
    [2, false, false],
    [2, false, false],
    [3, true, true],
  ])
})

test('a page without live messages is freed when it is sealed and its write has ended (LOG-2)', () => {
  const { held, memory, pages, segment } = setUp()
  memory.release(held.add(segment, 2000))
  const second = held.add(segment, 2000)
  expect(pages.size).toBe(1)
  const page = Object.assign(pages.peek(second), { unsyncedExtents: 1 })
  memory.release(second)
  held.add(segment, 2000)
  expect(pages.size).toBe(2)
  memory.written(page)
  expect(pages.size).toBe(1)
})

test('an open page stays open until the pool is unused, and afterwards while it has a live message', () => {
  const { held, memory, pages, segment } = setUp()
  const kept = held.add(segment)
  const [first, second] = [held.add(undefined, 2000), held.add(undefined, 2000)]
  for (const position of [first, second]) memory.release(position)
  for (let call = 0; call < 30; call += 1) memory.releaseUnused()
  expect(pages.size).toBe(2)
  memory.releaseUnused()
  expect(pages.size).toBe(1)
  expect(held.add(segment)).toBe(kept + 256)
})

test.each(['in memory', 'paged out', 'moved'])('a message that is %s lives until its last release', (state) => {
  const { held, memory, segment, move } = setUp()
  const position = held.add(segment)
  memory.retain(position, 1)
  memory.retain(position, 2)
  if (state === 'paged out') held.pageOut(position)
  if (state === 'moved') move(position)
  const live = [1, 2, 3, 4].map(() => {
    memory.release(position)
    return memory.liveMessages
  })
  expect([live, memory.references, segment.liveMessages]).toEqual([[1, 1, 1, 0], 0, 0])
})

test.each([126, 127, 128, 1000])('a message keeps its %i references when it is moved and paged', (references) => {
  const { held, memory, segment, move, pageIn } = setUp()
  const position = held.add(segment)
  memory.retain(position, 100)
  memory.retain(position, references - 101)
  const moved = move(position)
  memory.release(position)
  const bytes = held.pageOut(moved)
  memory.release(position)
  memory.retain(position, 2)
  pageIn(position, bytes)
  expect(memory.references).toBe(references)

  let releases = 0
  for (; memory.liveMessages > 0; releases += 1) memory.release(position)
  expect(releases).toBe(references)
  expect(memory.references).toBe(0)
})

test.each([1, 3, 200])('the %i references of a message count for a restart only while it is logged', (references) => {
  const { held, memory, pages, segment } = setUp()
  const position = held.add(undefined)
  memory.retain(position, references)
  memory.release(position)
  const moveTo = (destination: typeof segment | undefined): void => {
    const { page, at } = memory.entryOf(position)
    const to = pages.take(destination)
    page.buffer.copy(to.buffer, 0, at, at + 256)
    memory.move(page, at, to, 0, 256)
  }
  expect(memory.loggedReferences).toBe(0)

  moveTo(segment)
  expect(memory.loggedReferences).toBe(references)

  moveTo(undefined)
  expect(memory.loggedReferences).toBe(0)
  for (let i = 0; i < references; i += 1) memory.release(position)
  expect([memory.references, memory.loggedReferences]).toEqual([0, 0])
})

test('a moved message keeps its position, and counts with its new size (COMPACT-4)', () => {
  const { held, memory, segment, move } = setUp()
  const position = held.add(segment)
  held.add(segment)
  move(position, 236)
  memory.locate(position)
  expect([memory.located.contentEnd, memory.liveBytes, segment.liveBytes]).toEqual([236, 256 + 236, 256])
  expect(memory.references).toBe(2)
})

test('the former positions of a moved or released message no longer refer to it', () => {
  const { held, memory, pages, segment, move } = setUp()
  const position = held.add(segment)
  const second = move(position)
  const third = move(second)
  const firstPositions = () => [second, third].map((now) => memory.firstPositionOf(pages.peek(now), 0))
  expect(firstPositions()).toEqual([second, position])
  memory.release(position)
  expect(firstPositions()).toEqual([second, third])
})

test('a page that is read back has its exact live bytes and its shared messages again', () => {
  const { held, memory, segment, pageIn } = setUp()
  const [large, shared, single] = [1000, 100, 100].map((bytes) => held.add(segment, bytes))
  memory.retain(shared, 1)
  const bytes = held.pageOut(large)
  memory.release(large)
  const page = pageIn(single, bytes)
  expect([memory.liveBytes, segment.liveBytes]).toEqual([200, 200])
  expect([page.isShared(1000), page.isShared(1100)]).toEqual([true, false])
})

test('only a paged-out message has a location on disk, and a damaged one has nothing to read', () => {
  const { held, memory, segment } = setUp()
  const [first, second] = [100, 200, 300].map((bytes) => held.add(segment, bytes))
  expect([memory.locationOnDisk(second), memory.extentOnDisk(second)]).toEqual([undefined, undefined])
  held.pageOut(first)
  const { file, owner } = segment
  expect(memory.locationOnDisk(second)).toEqual({ file: segmentName(1), offset: 612 })
  expect(memory.extentOnDisk(second)).toEqual({ file, offset: 612, bytesMax: 200, seed: owner.seed })
  memory.quarantine(memory.evictedPageOf(second), [100])
  expect(memory.extentOnDisk(second)).toBeUndefined()
  segment.file = undefined
  expect([memory.locationOnDisk(first), memory.extentOnDisk(first)]).toEqual([undefined, undefined])
})

test('the head of a message in memory has its arrival time, TTL and priority', async () => {
  const { log } = await openTestLog()
  const message = new MessageRef()
  const heads = [5000, NO_TTL].map((ttlMs) => {
    message.begin(Buffer.alloc(40), 0, 40, false, 40, 3, ttlMs)
    const position = log.beginMessage(false, 0, message.recordBytes, false)
    message.writeArrived(log.recordBuffer, log.recordOffset, 77)
    log.endMessage()
    log.readHead(position)
    return { ...log.head }
  })
  expect(heads).toEqual([5000, NO_TTL].map((ttlMs) => ({ arrivalMs: 77, ttlMs, priority: 3, flags: 0 })))
})

test('after the page for the disk is sealed, the next message goes to a new page', () => {
  const stored = new TestMemory()
  const segment = testSegment()
  stored.add(segment)

  stored.memory.sealDiskPage()
  stored.add(segment)

  expect(stored.pages.size).toBe(2)
})

test('sealing frees a page for the disk that has no live message', () => {
  const stored = new TestMemory()
  stored.memory.release(stored.add(testSegment()))

  stored.memory.sealDiskPage()

  expect(stored.pages.usedBytes).toBe(0)
})
