import { crc32 } from 'node:zlib'
import { DiskFullError, UnreadableError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { SEGMENT_BYTES, segmentName, testFiles } from '../../../test-support/messages/test-log.ts'
import { testSegment } from '../../../test-support/messages/test-memory.ts'
import { parseFileHeader } from '../../file-header.ts'
import type { SegmentFile } from './segment.ts'

const EIO = new Error('EIO')
const FULL = new DiskFullError('ENOSPC')
const SUMMARY = 'messages-000001.summary'

/** Starts with this many spare files, which are open. */
async function setUp(spares = 0) {
  const disk = new RecordingDisk()
  const files = testFiles(disk, true)
  const created: SegmentFile[] = []
  for (let id = 1; id <= spares; id += 1) created.push(await files.create(id, SEGMENT_BYTES))
  for (const file of created) await files.retire(file)
  disk.takeCalls()
  const failures: Error[] = []
  const maintain = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      files.maintain((error) => failures.push(error))
      await nextTurn()
    }
  }
  const headerOf = ({ name }: SegmentFile) => parseFileHeader('segment', disk.files.get(name), crc32)
  return { disk, files, failures, maintain, headerOf }
}

test('a new segment file is preallocated, and its header and name are synced', async () => {
  const { disk, files, headerOf } = await setUp()
  const file = await files.create(5, SEGMENT_BYTES)
  expect(disk.takeCalls()).toEqual([
    'create 1.segment',
    'preallocate 1.segment to 8192',
    'write 1.segment at 0',
    'sync 1.segment',
    'sync directory',
  ])
  expect([headerOf(file).header.id, files.bytes, files.hasSpare]).toEqual([5, SEGMENT_BYTES, false])
})

test('a new file is numbered after the highest existing one', async () => {
  const { disk, files } = await setUp()
  const names = ['log.current', segmentName(3), segmentName(1_000_000), segmentName(999_999)]
  for (const name of names) disk.files.set(name, Buffer.alloc(0))
  expect([await files.list(), files.listed]).toEqual([names.slice(1), names])
  expect((await files.create(1, SEGMENT_BYTES)).name).toBe(segmentName(1_000_001))
})

test('a segment is large enough for its first block, and has a summary only if summaries are enabled', () => {
  const segment = testFiles(new RecordingDisk()).newSegment(1, SEGMENT_BYTES)
  expect([segment.capacity, segment.summary]).toEqual([512 + SEGMENT_BYTES, undefined])
})

test('a retired file has a durable zero header, and the next segment reuses it without allocating', async () => {
  const { disk, files, headerOf } = await setUp()
  const file = await files.create(1, SEGMENT_BYTES)
  await files.closeFile(file)
  disk.takeCalls()
  await files.retire(file)
  expect(disk.takeCalls()).toEqual(['open 1.segment', 'write 1.segment at 0', 'sync 1.segment'])
  expect([headerOf(file), files.hasSpare]).toEqual([{ kind: 'unused' }, true])
  expect(await files.create(2, SEGMENT_BYTES)).toBe(file)
  expect(disk.takeCalls()).toEqual(['write 1.segment at 0', 'sync 1.segment', 'sync directory'])
})

test('a third spare and a file of another size are removed durably', async () => {
  const { disk, files } = await setUp()
  const created: SegmentFile[] = []
  for (const extra of [1, 0, 0, 0]) created.push(await files.create(1, SEGMENT_BYTES + extra))
  disk.takeCalls()
  for (const file of created) await files.retire(file)
  expect(disk.takeCalls(/^remove|directory/)).toEqual([1, 4].flatMap((n) => [`remove ${n}.segment`, 'sync directory']))
  expect([files.bytes, disk.openFiles]).toEqual([2 * SEGMENT_BYTES, 2])
})

test.each([
  [SEGMENT_BYTES, ['write 1.segment at 0', 'sync 1.segment'], SEGMENT_BYTES],
  [100, ['close 1.segment', 'remove 1.segment', 'sync directory'], 0],
])(
  'an unused file found at the start is a spare only at the size of a segment: %i bytes',
  async (size, calls, bytes) => {
    const { disk, files } = await setUp()
    disk.files.set(segmentName(1), Buffer.alloc(size))
    await files.adoptUnused(await files.openFile(segmentName(1)))
    expect([disk.takeCalls(/^(?!open)/), files.bytes]).toEqual([calls, bytes])
  },
)

test('a closed file is opened once to grow, and only its growth is added to the disk usage', async () => {
  const { disk, files } = await setUp()
  const file = await files.create(1, 1000)
  await files.closeFile(file)
  await files.grow(file, 3000)
  await files.closeFile(file)
  expect([files.bytes, disk.files.get(file.name).length, disk.openFiles]).toEqual([3000, 3000, 0])
  files.grown(file, 4000)
  expect(files.bytes).toBe(4000)
})

test.each(['write', 'sync 1', 'sync directory'])(
  'after a full disk at "%s", the retry uses the same file, which may have the header',
  async (call) => {
    const { disk, files } = await setUp()
    disk.failOnce(new RegExp(`^${call}`), FULL)
    await expect(files.create(1, SEGMENT_BYTES)).rejects.toBe(FULL)
    expect((await files.create(1, SEGMENT_BYTES)).name).toBe(segmentName(1))
  },
)

test.each(['preallocate', 'write', 'sync'])(
  'after an I/O error at "%s", the file is neither retried, reused nor removed',
  async (call) => {
    const { disk, files } = await setUp()
    disk.failOnce(new RegExp(`^${call}`), EIO)
    await expect(files.createWithin(1, 1000, SEGMENT_BYTES)).rejects.toBe(EIO)
    expect([await disk.list(), files.hasSpare]).toEqual([[segmentName(1)], false])
  },
)

test('without space for a whole segment, a file of the needed size replaces the failed one', async () => {
  const { disk, files } = await setUp()
  disk.bytesMax = 2000
  await files.createWithin(1, 1000, SEGMENT_BYTES)
  expect([await disk.list(), files.bytes]).toEqual([[segmentName(2)], 1000])
})

test('a spill file is marked as such, so that the next start discards it', async () => {
  const { files, headerOf } = await setUp()
  const { file } = await files.createSpill(4)
  expect([headerOf(file).header, files.bytes]).toEqual([{ id: 4, nodeId: '', salt: 0, version: 2, isSpill: true }, 512])
})

test.each([
  [FULL, []],
  [EIO, [segmentName(1)]],
])('a spill file without a header is removed only if the disk is full: %s', async (error, left) => {
  const { disk, files } = await setUp()
  disk.failOnce(/^write/, error)
  await expect(files.createSpill(1)).rejects.toBe(error)
  expect(await disk.list()).toEqual(left)
})

test('spares are removed, one per second, after five seconds without a new segment', async () => {
  const { disk, files, maintain } = await setUp(2)
  await maintain(4)
  await files.retire(await files.create(3, SEGMENT_BYTES))
  const left: number[] = []
  for (const seconds of [5, 1, 1]) {
    await maintain(seconds)
    left.push(disk.files.size)
  }
  expect([left, files.bytes]).toEqual([[2, 1, 0], 0])
})

test('one spare is removed at a time, and closing waits for it and closes the other', async () => {
  const { disk, files, maintain } = await setUp(2)
  const proceed = disk.delayOnce(/^remove/)
  await maintain(8)
  const closing = files.close()
  expect(await isPending(closing)).toBe(true)
  proceed()
  await closing
  expect([await disk.list(), disk.openFiles]).toEqual([[segmentName(1)], 0])
})

test('a spare that cannot be removed is a failure', async () => {
  const { disk, failures, maintain } = await setUp(1)
  disk.failOnce(/^remove/, EIO)
  await maintain(6)
  expect(failures).toMatchObject([{ message: 'removing a message log file failed', cause: EIO }])
})

test('an unreadable summary is ignored, any other error fails the read, and the file is closed', async () => {
  const { disk, files } = await setUp()
  disk.files.set(SUMMARY, Buffer.alloc(100))
  await files.list()
  const read = () => files.readSummary(testSegment(), Buffer.alloc)
  disk.failOnce(/^read/, new UnreadableError(SUMMARY))
  expect(await read()).toBeUndefined()
  disk.failOnce(/^read/, EIO)
  await expect(read()).rejects.toBe(EIO)
  expect(disk.openFiles).toBe(0)
})

test('the removal of a summary is synced (SUMMARY-2)', async () => {
  const { disk, files } = await setUp()
  await files.removeSummary(testSegment().file)
  expect(disk.takeCalls()).toEqual(['remove 1.summary', 'sync directory'])
})
