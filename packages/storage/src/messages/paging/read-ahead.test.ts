import { type Position, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { maintain, PAGE_BYTES, segmentName, testFiles } from '../../../test-support/messages/test-log.ts'
import { fileOf, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { DamagedMessages } from '../damage/damaged-messages.ts'
import { Paging } from './paging.ts'

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i)

/** Paged-out pages with these numbers and one message each. A budget of 16 pages allows 4 pages of read-ahead. */
function setUp(numbers: readonly number[], budgetPages = 16) {
  const held = new TestMemory()
  const { memory, pages } = held
  const segment = testSegment(1, 32_768)
  const at = (number: number): Position => pages.positionOf({ number }, 0)
  const contents = numbers.map((number) => {
    while (pages.newNumber() < number - 1);
    held.addPage(segment)
    return held.pageOut(at(number))
  })
  const disk = new RecordingDisk()
  disk.files.set(segmentName(1), fileOf(segment, ...contents))
  const paging = new Paging({
    files: testFiles(disk),
    memory,
    damage: new DamagedMessages(memory, new Map()),
    memoryBytes: budgetPages * PAGE_BYTES,
    log: SILENT_LOG,
    onFailure: (error) => expect.unreachable(error.message),
  })
  const fetch = (...wanted: number[]): void => {
    for (const number of wanted) paging.fetch(at(number), () => {})
  }
  const inMemory = async (): Promise<number[]> => {
    await nextTurn()
    return numbers.filter((number) => !paging.isPagedOut(at(number)))
  }
  return { held, segment, disk, paging, at, fetch, inMemory }
}

/** Every other number, because the set-up skips at least one. */
const PAGES = range(1, 20).map((i) => 2 * i)

test('fetching a message that is in memory calls back asynchronously', async () => {
  const { held, paging } = setUp([])
  const events: string[] = []
  paging.fetch(held.add(undefined), () => events.push('arrived'))
  events.push('returned')
  await nextTurn()
  expect(events).toEqual(['returned', 'arrived'])
})

test('a single message is read without its page, and the file is closed when it is idle', async () => {
  const { paging, disk, at, inMemory } = setUp(PAGES)
  expect(await paging.readSingle(at(4))).toMatchObject({ recordStart: 32, contentStart: 46, contentEnd: 256 })
  expect([await inMemory(), disk.openFiles]).toEqual([[], 1])
  await maintain(paging, 2)
  expect(disk.openFiles).toBe(0)
})

test("the log's repeated request for a page gets one callback", async () => {
  const { held, paging, at } = setUp(PAGES)
  const arrivals: number[] = []
  for (const request of [1, 2]) paging.requestPageIn(held.memory.evictedPageOf(at(2)), () => arrivals.push(request))
  await nextTurn()
  expect(arrivals).toEqual([1])
})

test('a step pages out the pages that exceed the budget', () => {
  const { held, segment, paging } = setUp([], 2)
  for (let i = 0; i < 5; i += 1) held.addPage(segment)
  paging.step()
  expect(held.pages.usedBytes).toBe(2 * PAGE_BYTES)
})

test.each([
  ['one page starts no read-ahead', PAGES, [2], [2]],
  ['a later page starts a read-ahead of a quarter of the budget', PAGES, [2, 4], [2, 4, 6, 8, 10, 12]],
  ['an earlier page is not part of a scan', PAGES, [10, 4], [4, 10]],
  ['a scan may skip 64 pages', [2, 66, 68], [2, 66], [2, 66, 68]],
  ['a longer jump is not part of a scan', [2, 67, 69], [2, 67], [2, 67]],
  ['a scan is measured from its latest page', [2, 60, 120, 122], [2, 60, 120], [2, 60, 120, 122]],
  ['read-ahead searches four page numbers per page', [2, 4, 20, 22], [2, 4], [2, 4, 20]],
  ['a second reader of a page does not continue a scan', PAGES, [10, 4, 10], [4, 10]],
  ['two scans share the read-ahead', [2, 4, 6, 8, 10, 12, 200, 202], [200, 2, 202, 4], [2, 4, 6, 8, 200, 202]],
])('%s', async (_, numbers, wanted, expected) => {
  const { fetch, inMemory } = setUp(numbers)
  fetch(...wanted)
  expect(await inMemory()).toEqual(expected)
})

test('a page that is needed again does not start a read-ahead, and its scan remains one scan', async () => {
  const { held, fetch, at, inMemory } = setUp(PAGES)
  fetch(2, 4)
  await nextTurn()
  for (const number of await inMemory()) held.pageOut(at(number))
  fetch(4)
  expect(await inMemory()).toEqual([4])
  fetch(6)
  expect(await inMemory()).toEqual([4, 6, 8, 10, 12, 14])
})

test.each([
  [31, 1],
  [32, 0],
])('only 32 scans are tracked: %i newer scans', (newer, readAhead) => {
  const others = range(1, newer).map((i) => 100 * i)
  const { paging, fetch } = setUp([2, 4, 6, ...others])
  fetch(2, ...others, 4)
  expect(paging.readCount).toBe(newer + 2 + readAhead)
})

test.each([
  [32, 2],
  [0, 2],
  [4000, 1],
])('a queue probes eight offsets per page, for up to its share of pages: bodies of %i bytes', (bodyBytes, step) => {
  const { held, paging } = setUp([])
  const position = held.add(undefined)
  const probed: number[] = []
  const returned = paging.fetchAhead({}, bodyBytes, (offset) => {
    probed.push(offset)
    return position
  })
  expect([returned, probed]).toEqual([step, range(0, 4 * 8 - 1).map((i) => i * step)])
})

test('a queue reads ahead its next four paged-out pages, however many messages each has', async () => {
  const { held, paging, at, inMemory } = setUp(PAGES)
  const here = held.add(undefined)
  const coming = [here, at(2), at(2), here, at(2), at(10), at(6), at(20), at(30)]
  paging.fetchAhead({}, PAGE_BYTES, (offset) => coming[offset])
  expect(await inMemory()).toEqual([2, 6, 10, 20])
})

test('read-ahead ends at the end of the queue', async () => {
  const { paging, at, inMemory } = setUp(PAGES)
  const coming = [at(2), undefined, at(4)]
  paging.fetchAhead({}, PAGE_BYTES, (offset) => coming[offset])
  expect(await inMemory()).toEqual([2])
})

test('a reader shares the read-ahead with those of the current and the previous second', () => {
  const { held, paging } = setUp([])
  const position = held.add(undefined)
  const share = (reader: object): number => {
    let probes = 0
    paging.fetchAhead(reader, PAGE_BYTES, () => {
      probes += 1
      return position
    })
    return probes / 8
  }
  const reader = {}
  const shares = [share(reader), share({})]
  for (let second = 0; second < 2; second += 1) {
    paging.maintain()
    shares.push(share(reader))
  }
  expect(shares).toEqual([4, 2, 2, 4])
})
