import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { maintain, testFiles } from '../../../test-support/messages/test-log.ts'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import type { Segment } from '../segments/segment.ts'
import { forEachRecord, readSummary, SegmentSummary } from '../segments/segment-summary.ts'
import { QueueTable } from '../tables/queue-table.ts'
import { Summaries } from './summaries.ts'

const FILE = 'messages-000001.summary'
/** The offset of a record that has only a queue's last index. */
const LAST_INDEX = 0xffffffff

/** Each segment has `pages` pages with one message each. The last segment is being appended to. */
function setUp(pages = 1, count = 2) {
  const disk = new RecordingDisk()
  const held = new TestMemory()
  const segments = Array.from({ length: count }, (_, i) => {
    const segment = Object.assign(testSegment(i + 1), { summary: new SegmentSummary() })
    for (let page = 0; page < pages; page += 1) held.addPage(segment, 1, 1000)
    return segment
  })
  const queues = new QueueTable()
  const log = { appended: 5, durable: 5, failures: [] as Error[] }
  const summaries = new Summaries({
    files: testFiles(disk, true),
    pages: held.pages,
    queues,
    segments: () => segments,
    appendedSequence: () => log.appended,
    durableSequence: () => log.durable,
    onFailure: (error) => log.failures.push(error),
  })
  /** The number of periodic calls until the next summary is written, or undefined if none is. */
  const secondsUntilWritten = async (): Promise<number | undefined> => {
    for (let seconds = 1; seconds <= 10; seconds += 1) {
      await maintain(summaries)
      if (disk.takeCalls().length > 0) return seconds
    }
    return undefined
  }
  const offsets = (): number[] => {
    const found: number[] = []
    forEachRecord(disk.files.get(FILE), (offset) => found.push(offset))
    return found
  }
  return { disk, held, first: segments[0], queues, log, summaries, secondsUntilWritten, offsets }
}

test('a full segment is summarised once, two seconds after it was found full, with its last indexes', async () => {
  const { disk, first, queues, secondsUntilWritten, offsets } = setUp(2)
  const blocks = { lastBlockAt: 900, firstSequence: 4, lastSequence: 6 }
  Object.assign(first, blocks, { durableBlocks: 3 })
  queues.recordEntry(8, 1, 41, 1)
  queues.recordEntry(9, 1, 41, 2)
  expect([await secondsUntilWritten(), await secondsUntilWritten()]).toEqual([4, undefined])
  expect(readSummary(disk.files.get(FILE), first.owner)).toEqual({ ...blocks, blocks: 3, end: 2512 })
  expect([offsets(), await first.summarizing, first.summary]).toEqual([[512, 1512, LAST_INDEX], true, undefined])
})

test('a summary waits until everything appended before it is durable (SUMMARY-1)', async () => {
  const { disk, log, summaries, secondsUntilWritten } = setUp()
  log.appended = 6
  expect(await secondsUntilWritten()).toBeUndefined()
  Object.assign(log, { appended: 7, durable: 6 })
  summaries.step()
  expect(disk.takeCalls()).toEqual(['replace 1.summary'])
})

test('the waiting time begins when the last block of the segment is durable', async () => {
  const { first, secondsUntilWritten } = setUp()
  first.pendingBlocks = 1
  expect(await secondsUntilWritten()).toBeUndefined()
  first.pendingBlocks = 0
  expect(await secondsUntilWritten()).toBe(4)
})

test.each([
  [8, 4],
  [9, 5],
  [17, 6],
])('a step gathers eight pages: %i pages', async (pages, seconds) => {
  const { secondsUntilWritten, offsets } = setUp(pages)
  expect([await secondsUntilWritten(), offsets().length]).toEqual([seconds, pages])
})

test('pages without live messages take no step', async () => {
  const { held, first, secondsUntilWritten } = setUp(8)
  held.pages.take(first)
  expect(await secondsUntilWritten()).toBe(4)
})

test('segments are summarised one after the other', async () => {
  const { disk, secondsUntilWritten } = setUp(1, 3)
  expect([await secondsUntilWritten(), await secondsUntilWritten()]).toEqual([4, 2])
  expect(await disk.list()).toEqual([FILE, 'messages-000002.summary'])
})

const CHANGES: [string, Partial<Segment>][] = [
  ['is consumed', { liveMessages: 0 }],
  ['is retired', { file: undefined }],
]

test.each([...CHANGES, ['was recovered', { summary: undefined }]])(
  'a segment that %s gets no summary, and does not delay the next',
  async (_, change) => {
    const { disk, first, summaries, secondsUntilWritten } = setUp(1, 3)
    await maintain(summaries)
    Object.assign(first, change)
    expect([await secondsUntilWritten(), await disk.list()]).toEqual([3, ['messages-000002.summary']])
  },
)

test.each([...CHANGES, ['has too many small entries', { end: 100 }]])(
  'a gathered summary is dropped if its segment %s',
  async (_, change) => {
    const { first, summaries, secondsUntilWritten } = setUp()
    await maintain(summaries, 3)
    Object.assign(first, change)
    expect([await secondsUntilWritten(), first.summary, first.summarizing]).toEqual([undefined, undefined, undefined])
  },
)

test.each([
  [new DiskFullError('ENOSPC'), 0],
  [new Error('EIO'), 1],
])('a summary that cannot be written is a failure unless the disk is full: %s', async (cause, failures) => {
  const { disk, first, log, secondsUntilWritten } = setUp()
  disk.failOnce(/^replace/, cause)
  await secondsUntilWritten()
  await nextTurn()
  const failure = { message: 'writing the summary of a log segment failed', cause }
  expect([await first.summarizing, log.failures]).toMatchObject([false, Array(failures).fill(failure)])
})
