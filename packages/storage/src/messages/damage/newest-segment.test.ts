import { expect, test } from 'vitest'
import type { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { append, flush, openTestLog, QUEUE, segmentName } from '../../../test-support/messages/test-log.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'

const DAMAGE = { text: 'part of the message log is damaged', file: segmentName(1), offset: 0 }

/** Messages 1 to 3 in one segment, a block for each, and a prepared second segment. */
async function filled(): Promise<RecordingDisk> {
  const { log, disk } = await openTestLog(undefined, { salt: 0x9abcdef1 })
  for (const index of [1, 2, 3]) {
    append(log, index)
    await flush(log)
  }
  await log.close()
  return disk
}

test.each([
  ['the next segment is prepared', false],
  ['no other header has its salt', true],
])('the zeroed header of the only segment with blocks is rebuilt if %s', async (_, isRestarted) => {
  const disk = await filled()
  if (isRestarted) await (await openTestLog(disk, { salt: 2 })).log.close()
  const header = Buffer.from(disk.files.get(segmentName(1)).subarray(0, FILE_HEADER_BYTES))
  disk.files.get(segmentName(1)).fill(0, 0, FILE_HEADER_BYTES)

  const { recovered, errors } = await openTestLog(disk, { salt: 3 })

  expect(errors).toMatchObject([{ ...DAMAGE, mended: true }])
  expect([...recovered.get(QUEUE).indexes]).toEqual([1, 2, 3])
  expect(disk.files.get(segmentName(1)).subarray(0, FILE_HEADER_BYTES)).toEqual(header)
})

test('a segment that has lost its salt and its first block is reported and renamed', async () => {
  const disk = await filled()
  await (await openTestLog(disk, { salt: 2 })).log.close()
  const bytes = Buffer.from(disk.files.get(segmentName(1)).fill(0, 0, FILE_HEADER_BYTES + 100))

  const { errors, log } = await openTestLog(disk, { salt: 3 })
  await log.close()

  expect(errors).toMatchObject([{ ...DAMAGE, renamedTo: `${segmentName(1)}.damaged` }])
  expect(disk.files.get(`${segmentName(1)}.damaged`).equals(bytes)).toBe(true)
  expect((await openTestLog(disk, { salt: 4 })).errors, 'the next start').toEqual([])
})

test('a crash after a segment with a torn first block was retired is not damage', async () => {
  const disk = await filled()
  disk.files.get(segmentName(2)).fill(0)
  disk.files.get(segmentName(1)).fill(0, 0, FILE_HEADER_BYTES)
  disk.files.get(segmentName(1)).fill(0, FILE_HEADER_BYTES + 100)

  expect((await openTestLog(disk, { salt: 3 })).errors).toEqual([])
})
