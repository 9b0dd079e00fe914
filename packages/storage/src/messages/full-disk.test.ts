import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { MessageLog } from './message-log.ts'

const UID = 7 as QueueUid
const SEGMENT_BYTES = 8192

async function open(disk: MemoryDisk) {
  const onFailure = vi.fn<(error: Error) => void>()
  const options = { disk, crc32, log: SILENT_LOG, segmentBytes: SEGMENT_BYTES, pageBytes: 2048, onFailure }
  return { ...(await MessageLog.open(options)), onFailure }
}

/** 116 bytes in a block of its own. Returns the append sequence. */
function append(log: MessageLog, index: number): number {
  const { sequence } = writeMessage(log, Buffer.alloc(46), [[UID, index]])
  log.flush()
  return sequence
}

async function appendAll(log: MessageLog, from: number, to: number): Promise<void> {
  for (let index = from; index <= to; index += 1) {
    const sequence = append(log, index)
    await vi.waitFor(() => expect(log.durableSequence).toBe(sequence), { interval: 1, timeout: 20_000 })
  }
}

async function indexesOn(disk: MemoryDisk): Promise<number> {
  return (await open(disk)).recovered.get(UID)?.indexes.length ?? 0
}

test('a disk without room for a whole segment takes messages as long as it has room for them', async () => {
  const disk = new MemoryDisk()
  disk.bytesMax = SEGMENT_BYTES * 1.5
  const { log, onFailure } = await open(disk)
  await appendAll(log, 1, 90) // Some lie in the second segment.
  expect(onFailure).not.toHaveBeenCalled()
  await log.close()
  expect(await indexesOn(disk)).toBe(90)
})

test('a full disk is waited for (SYNC-4)', async () => {
  const disk = new MemoryDisk()
  const { log, onFailure } = await open(disk)
  disk.bytesMax = SEGMENT_BYTES
  await appendAll(log, 1, 60)
  const last = Array.from({ length: 30 }, (_, i) => append(log, 61 + i)).at(-1)
  await vi.waitFor(() => expect(log.isDiskFull).toBe(true), { interval: 1, timeout: 20_000 })
  log.maintain()
  expect(log.durableSequence).toBeLessThan(last ?? 0)
  disk.bytesMax = SEGMENT_BYTES * 3
  await vi.waitFor(() => expect(log.durableSequence).toBe(last), { interval: 1, timeout: 20_000 })
  expect([log.isDiskFull, onFailure.mock.calls.length]).toEqual([false, 0])
  await log.close()
  expect(await indexesOn(disk)).toBe(90)
})

test('a log is closed on a full disk, without what was never durable', async () => {
  const disk = new MemoryDisk()
  const { log, onFailure } = await open(disk)
  disk.bytesMax = SEGMENT_BYTES
  await appendAll(log, 1, 60)
  for (let index = 61; index <= 90; index += 1) append(log, index)
  await vi.waitFor(() => expect(log.isDiskFull).toBe(true), { interval: 1, timeout: 20_000 })
  const durable = log.durableSequence
  const closed = log.close()
  disk.bytesMax = SEGMENT_BYTES // Another try, in vain.
  await closed
  expect([onFailure.mock.calls.length, disk.openFiles]).toEqual([0, 0])
  expect(await indexesOn(disk)).toBe(durable)
})
