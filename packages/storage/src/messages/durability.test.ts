/** The order of writes and syncs that a power loss depends on. The simulator's crash tests check the same at random. */
import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { MessageLog } from './message-log.ts'

const QUEUE = 7 as QueueUid
const SEGMENT_BYTES = 8_192

async function open(disk: MemoryDisk): Promise<MessageLog> {
  const options = { disk, crc32, log: SILENT_LOG, segmentBytes: SEGMENT_BYTES, pageBytes: 2_048 }
  return (await MessageLog.open({ ...options, onFailure: (error) => Promise.reject(error) })).log
}

/** `MemoryDisk` completes its operations in promise callbacks, which have all run by the next turn. */
async function flush(log: MessageLog): Promise<void> {
  log.flush()
  await new Promise((resolve) => setImmediate(resolve))
}

test('a message is durable after the sync, not after the write', async () => {
  const disk = new MemoryDisk()
  const log = await open(disk)
  writeMessage(log, Buffer.alloc(32), [[QUEUE, 1]])
  await flush(log)
  disk.hold()
  const { sequence } = writeMessage(log, Buffer.alloc(32), [[QUEUE, 2]])
  await flush(log)
  disk.step()
  expect(log.durableSequence).toBeLessThan(sequence)
  disk.step()
  expect(log.durableSequence).toBe(sequence)
})

test('a message in a new segment is durable only after the directory is synced', async () => {
  const disk = new MemoryDisk()
  const log = await open(disk)
  const directorySync = Promise.withResolvers<void>()
  vi.spyOn(disk, 'syncDirectory').mockReturnValue(directorySync.promise)
  for (const index of [1, 2, 3]) writeMessage(log, Buffer.alloc(SEGMENT_BYTES / 2), [[QUEUE, index]])
  await flush(log)
  expect(log.durableSequence).toBeLessThan(log.appendedSequence)
  directorySync.resolve()
  await flush(log)
  expect(log.durableSequence).toBe(log.appendedSequence)
})
