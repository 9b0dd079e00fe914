import { writeMessage } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { append, flush, maintain, openTestLog, segmentName, settle } from '../../../test-support/messages/test-log.ts'

const open = (disk, report = async () => {}, isActive = true) =>
  openTestLog(disk, { lossWatcher: { isActive: () => isActive, syncedBlock: async () => 0, report } })

/** One message in each of three segments. */
async function filled(use = async () => {}) {
  const { log, disk } = await open(new RecordingDisk())
  const positions = [1, 2, 3].map((index) => append(log, index, 5000))
  await maintain(log, 3)
  await use(log, positions)
  await log.close()
  return disk
}

async function reportsLoss(disk) {
  const report = vi.fn(async () => {})
  const { log } = await open(disk, report)
  await flush(log)
  await log.close()
  return report.mock.calls.length > 0
}

test.each([
  ['the oldest file', ({ files }) => files.delete(segmentName(1))],
  ['the newest files', ({ files }) => [3, 4].map((id) => files.delete(segmentName(id)))],
  [
    'the end of the newest file (SEGMENTRANGE-2)',
    ({ files }) => files.set(segmentName(3), files.get(segmentName(3)).subarray(0, 1000)),
  ],
  ['all files', ({ files }) => files.clear()],
  ['the blocks of a file', ({ files }) => files.get(segmentName(2)).fill(0, 512)],
])('the loss of %s is reported until a report has succeeded (RESORT-9)', async (_, lose) => {
  const disk = await filled()
  lose(disk)

  await expect(open(disk, () => Promise.reject(new Error('no quorum')))).rejects.toThrow('no quorum')
  expect(await reportsLoss(disk), 'the second start').toBe(true)
  expect(await reportsLoss(disk), 'the third start').toBe(false)
})

test.each([
  ['count of targets', 11, true],
  ['first queue', 19, true],
  ['second index', 51, true],
  ['body', 100, false],
])('damage to the %s of a message, at byte %i, is reported as a loss: %s (RESORT-9)', async (_, offset, isLoss) => {
  const { log, disk } = await open(new RecordingDisk())
  for (const index of [1, 2, 3]) {
    const targets = [7, 8, 9].map((uid) => [uid, index])
    writeMessage(log, Buffer.from(`message ${index}`.padEnd(100)), targets)
    await flush(log)
  }
  await log.close()
  const file = disk.files.get(segmentName(1))
  const entryAt = file.indexOf('message 2') - 12 - 3 * 20 - 14

  file[entryAt + offset] ^= 1

  expect(await reportsLoss(disk)).toBe(isLoss)
})

test('retired and unwritten segments are no loss (SEGMENTRANGE-1)', async () => {
  const disk = await filled(async (log, [first]) => {
    settle(log, 1)
    log.release(first)
    await maintain(log, 3)
  })

  expect([...disk.files.keys()]).toContainEqual(expect.stringMatching(/^segments-2-/))
  for (const start of ['first', 'second']) expect(await reportsLoss(disk), start).toBe(false)
})

test('a log that is no longer watched removes its record', async () => {
  const disk = await filled()
  await open(disk, undefined, false)
  expect([...disk.files.keys()].filter((name) => name.endsWith('.range'))).toEqual([])
})

test('a start that was interrupted while it replaced an unwritten segment is no loss', async () => {
  const disk = new RecordingDisk()
  disk.files.set('segments-1-0.range', Buffer.alloc(0))
  expect(await reportsLoss(disk)).toBe(false)
})
