import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { logOptions, SEGMENT_BYTES, segmentName, testFiles } from '../../../test-support/messages/test-log.ts'
import { blockOf, damaged, fileOf, messageEntry, testSegment } from '../../../test-support/messages/test-memory.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import { segmentOf } from '../segments/segment.ts'
import { findSegments } from './found-segments.ts'

/** One file for each segment id, numbered from 1. Each has one block, beyond its first OS page. */
function setUp(ids: readonly number[]) {
  const disk = new RecordingDisk()
  for (const [i, id] of ids.entries()) {
    const segment = testSegment(id)
    disk.files.set(
      segmentName(i + 1),
      fileOf(segment, Buffer.alloc(4096), blockOf(segment, id, messageEntry([[7, id]]))),
    )
  }
  const files = testFiles(disk)
  const { options, errors } = logOptions(disk)
  const findIds = async () => (await findSegments({ files, nodeId: '', crc32, log: options.log })).map(({ id }) => id)
  return { disk, files, errors, findIds, first: disk.files.get(segmentName(1)) }
}

test.each([
  ['in use between two segments', [4, 3, 5], false, [3, 4, 5]],
  ['in use just before the oldest segment if it has a summary', [2, 3], true, [2, 3]],
  ['retired just before the oldest segment if it has no summary', [2, 3], false, [3]],
  ['retired long before the oldest segment, despite a summary', [1, 3], true, [3]],
  ['retired if another file holds its segment', [4, 3, 4], false, [3, 4]],
])('a file with a zeroed header counts as %s', async (_, ids, hasSummary, expected) => {
  const { disk, files, first, findIds } = setUp(ids)
  first.fill(0, 0, FILE_HEADER_BYTES)
  if (hasSummary) disk.files.set('messages-000001.summary', Buffer.alloc(0))

  expect(await findIds()).toEqual(expected)
  expect(files.bytes, 'a retired file becomes a spare').toBe(ids.length * SEGMENT_BYTES)
})

test('the header of the only segment is rebuilt from its own salt, and synced', async () => {
  const { disk, first, findIds } = setUp([3])
  const original = Buffer.from(first)
  damaged(first, 15)

  expect(await findIds()).toEqual([3])
  expect(first.equals(original)).toBe(true)
  expect(disk.takeCalls(/^(write|sync)/)).toEqual(['write 1.segment at 0', 'sync 1.segment'])
})

test('an unreadable header is logged and rebuilt, but not written', async () => {
  const { disk, errors, findIds } = setUp([4, 3])
  disk.isUnreadable = (name, offset) => name === segmentName(1) && offset < 4096

  expect(await findIds()).toEqual([3, 4])
  expect(errors).toMatchObject([{ file: segmentName(1), offset: 0 }])
  expect(disk.writes).toBe(0)
})

test('of several files with zeroed headers, only the newest counts as in use', async () => {
  const { disk, findIds } = setUp([3, 5, 4])
  for (const number of [1, 2, 3]) disk.files.get(segmentName(number)).fill(0, 0, FILE_HEADER_BYTES)
  const newest = disk.files.get(segmentName(2))
  newest.copy(newest, FILE_HEADER_BYTES, FILE_HEADER_BYTES + 4096)

  expect(await findIds()).toEqual([5])
})

test('a retired file is not taken for damage because a message in it contains a block of the next segment', async () => {
  const { disk, errors, findIds } = setUp([2])
  const [retired, next] = [testSegment(1), segmentOf({ id: 3, nodeId: '', salt: 77 }, SEGMENT_BYTES, crc32)]
  const blocks = [blockOf(retired, 1, messageEntry([[7, 1]])), blockOf(next, 3, messageEntry([[7, 3]]))]
  disk.files.set(segmentName(2), fileOf(retired, ...blocks).fill(0, 0, FILE_HEADER_BYTES))

  expect(await findIds()).toEqual([2])
  expect(errors).toEqual([])
})

test('a retired file is removed if no segment is left, because its torn block could become valid', async () => {
  const { disk, first, findIds } = setUp([1])
  first.fill(0, 0, FILE_HEADER_BYTES)
  damaged(first, FILE_HEADER_BYTES + 4096 + 30)

  expect(await findIds()).toEqual([])
  expect(await disk.list()).toEqual([])
})

test('the spill file of an earlier run is removed', async () => {
  const { disk, findIds } = setUp([])
  await testFiles(disk).createSpill(1)

  expect(await findIds()).toEqual([])
  expect(await disk.list()).toEqual([])
})
