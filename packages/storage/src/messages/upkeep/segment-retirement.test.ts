import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { SEGMENT_BYTES, testFiles } from '../../../test-support/messages/test-log.ts'
import type { Segment } from '../segments/segment.ts'
import { SegmentRetirement } from './segment-retirement.ts'

const EIO = new Error('EIO')
const ids = (segments: readonly Segment[]): number[] => segments.map(({ id }) => id)

/** Segments 1, 2 and so on, with open files and these numbers of live messages. */
async function setUp(...liveMessages: number[]) {
  const disk = new RecordingDisk()
  const files = testFiles(disk)
  const segments: Segment[] = []
  for (const [i, live] of liveMessages.entries()) {
    const file = await files.create(i + 1, SEGMENT_BYTES)
    segments.push(Object.assign(files.newSegment(i + 1, 0), { file, liveMessages: live }))
  }
  const log = {
    appended: 5,
    durable: 6,
    noteBytes: 0,
    entryCount: 1,
    repeated: [] as number[],
    failures: [] as Error[],
  }
  const retirement = new SegmentRetirement({
    segments,
    files,
    repeatedBytes: () => log.noteBytes,
    *repeatQueueState(segmentId) {
      log.repeated.push(segmentId)
      for (let i = 0; i < log.entryCount; i += 1) {
        log.appended += 1
        yield
      }
    },
    appendedSequence: () => log.appended,
    durableSequence: () => log.durable,
    onFailure: (error) => log.failures.push(error),
  })
  disk.takeCalls()
  /** Returns the writes of zero headers and the removals of summaries. */
  const step = async (): Promise<string[]> => {
    retirement.step()
    await nextTurn()
    return disk.takeCalls(/^write|summary/)
  }
  return { disk, files, segments, log, retirement, step }
}

const zeroed = (...numbers: number[]): string[] => numbers.map((number) => `write ${number}.segment at 0`)

test('an empty segment is retired only after the records that replace it are synced', async () => {
  const { log, retirement, step } = await setUp(0, 0)
  log.durable = log.appended
  expect([await step(), await step(), log.repeated]).toEqual([[], [], [1]])
  expect([ids(retirement.segmentsInUse), ids(retirement.segments)]).toEqual([[2], [1, 2]])
  log.durable = log.appended
  expect([await step(), ids(retirement.segments)]).toEqual([zeroed(1), [2]])
})

test('many records are appended over several steps, and the segment stays until the last one is synced', async () => {
  const { log, step } = await setUp(0, 0)
  Object.assign(log, { appended: 0, durable: 0, entryCount: 10_000 })
  expect([await step(), log.appended]).toEqual([[], 8_192])

  log.durable = log.appended
  expect([await step(), log.appended]).toEqual([[], 10_000])

  log.durable = log.appended
  expect(await step()).toEqual(zeroed(1))
})

test.each([
  [[0, 0, 0], [1, 2], [2]],
  [[0, 1, 0, 0], [1], [1]],
  [[1, 0, 0], [], []],
  [[0], [], []],
])('only the oldest empty segments are retired, never the newest: %j (LOG-5)', async (live, retired, repeated) => {
  const { log, segments, step } = await setUp(...live)
  expect([await step(), await step(), log.repeated]).toEqual([zeroed(...retired), [], repeated])
  expect(ids(segments.filter(({ file }) => file === undefined))).toEqual(retired)
})

test.each([
  [SEGMENT_BYTES, [1, 2]],
  [SEGMENT_BYTES + 1, []],
])('retirement waits until it frees twice the %i bytes of notes that it appends again', async (bytes, retired) => {
  const { log, step } = await setUp(0, 0, 0)
  log.noteBytes = bytes
  expect(await step()).toEqual(zeroed(...retired))
})

test('no retirement starts during the repair of a header, and a retired header stays zero (READBACK-5)', async () => {
  const { disk, segments, retirement, step } = await setUp(0, 1)
  const proceed = disk.delayOnce(/^read/)
  const repair = retirement.repairHeader(segments[0])
  expect(await step()).toEqual([])
  proceed()
  await repair

  disk.delayOnce(/^sync/)
  expect(await step()).toEqual(zeroed(1))
  await retirement.repairHeader(segments[0])
  expect(await step()).toEqual([])
})

test('a failed write of a repaired header stops the node (READBACK-5)', async () => {
  const { disk, segments, log, retirement } = await setUp(1)
  disk.files.get(segments[0].file.name).fill(0)
  disk.failOnce(/^write/, EIO)
  expect(await retirement.repairHeader(segments[0])).toBe(false)
  expect(log.failures.map(({ cause }) => cause)).toEqual([EIO])
})

test('one retirement runs at a time, and the next begins after it', async () => {
  const { disk, segments, log, retirement, step } = await setUp(0, 1, 0)
  const proceed = disk.delayOnce(/^sync/)
  expect(await step()).toEqual(zeroed(1))
  segments[1].liveMessages = 0
  log.durable = 7
  expect([await step(), await isPending(retirement.idle())]).toEqual([[], true])
  proceed()
  await retirement.idle()
  expect(await step()).toEqual(zeroed(2))
})

test.each([
  [true, ['remove 1.summary', ...zeroed(1)]],
  [false, zeroed(1)],
])(
  'retirement waits for the summary, and removes it first if it was written: %s (SUMMARY-2)',
  async (isWritten, calls) => {
    const { segments, step } = await setUp(0, 0)
    const summarizing = Promise.withResolvers<boolean>()
    segments[0].summarizing = summarizing.promise
    expect(await step()).toEqual([])
    summarizing.resolve(isWritten)
    expect(await step()).toEqual(calls)
  },
)

test('after a full disk, the next step continues where the retirement stopped', async () => {
  const { disk, segments, log, step } = await setUp(0, 0, 0)
  segments[1].summarizing = Promise.resolve(true)
  disk.failOnce(/^write 2/, new DiskFullError('ENOSPC'))
  expect(await step()).toEqual([...zeroed(1), 'remove 2.summary', ...zeroed(2)])
  expect([await step(), log.failures]).toEqual([zeroed(2), []])
})

test('any other error is a failure, and the segment keeps its file for the close', async () => {
  const { disk, log, retirement, step } = await setUp(0, 0)
  disk.failOnce(/^write/, EIO)
  await step()
  expect(log.failures).toMatchObject([{ message: 'retiring a log segment failed', cause: EIO }])
  expect(ids(retirement.segments)).toEqual([1, 2])
})

test('a file is closed when its segment has a successor and no pending block', async () => {
  const { disk, files, segments, retirement } = await setUp(1)
  const [first] = segments
  retirement.closeIfComplete(first)
  first.pendingBlocks = 1
  const second = Object.assign(files.newSegment(2, 0), { file: await files.create(2, SEGMENT_BYTES) })
  retirement.add(second)
  expect(disk.takeCalls(/^close/)).toEqual([])
  for (const id of [3, 4]) retirement.add(files.newSegment(id, 0))
  first.pendingBlocks = 0
  retirement.closeIfComplete(first)
  expect(disk.takeCalls()).toEqual(['close 2.segment', 'close 1.segment'])
  await nextTurn()
  expect(ids(retirement.segmentsInUse)).toEqual([1, 2, 3, 4])
})

test('a file that cannot be closed is a failure', async () => {
  const { disk, files, log, retirement } = await setUp(1)
  disk.failOnce(/^close/, EIO)
  retirement.add(files.newSegment(2, 0))
  await nextTurn()
  expect(log.failures).toMatchObject([{ message: 'closing a log segment failed', cause: EIO }])
})
