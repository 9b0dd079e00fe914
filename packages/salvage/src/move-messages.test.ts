import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type QueueUid, SILENT_LOG } from '@warren/kernel'
import { MessageLog } from '@warren/storage'
import { expect, test } from 'vitest'
import { SalvageStore } from './files/salvage-store.ts'
import { moveMessages } from './move-messages.ts'

const [MIRROR, OTHER, MOVED] = [7, 8, 9] as [QueueUid, QueueUid, QueueUid]
const INDEX = 2 ** 32
const [REPLACED, CONFIRMED] = [40, 50]

async function openLog(disk: MemoryDisk) {
  const onFailure = (error: Error): void => {
    throw error
  }
  const messages = await disk.subdirectory('messages')
  return MessageLog.open({ disk: messages, crc32, log: SILENT_LOG, onFailure, segmentBytes: 8_192, pageBytes: 2_048 })
}

test('freeing a segment does not bring back a replaced message that another queue still holds (COMPACT-3)', async () => {
  const disk = new MemoryDisk()
  const { log: before } = await openLog(disk)
  writeMessage(before, Buffer.alloc(REPLACED), [
    [MIRROR, INDEX],
    [OTHER, INDEX],
  ])
  writeMessage(before, Buffer.alloc(40), [[MOVED, INDEX]])
  for (let i = 1; i <= 10; i += 1) writeMessage(before, Buffer.alloc(1_000), [[OTHER, INDEX + i]])
  writeMessage(before, Buffer.alloc(CONFIRMED), [[MIRROR, INDEX, 2]])
  await before.close()

  const { log: messageLog, recovered } = await openLog(disk)
  const segmentOfShared = (): number => messageLog.segmentIdOf(recovered.get(OTHER).positions[0])
  const firstSegment = segmentOfShared()
  const dependencies = { messageLog, recovered, crc32, store: await SalvageStore.open(disk), log: SILENT_LOG }
  const toMove = { facts: { uid: MOVED }, queue: recovered.get(MOVED), moveFrom: 0, comparedBelow: 0 }
  await moveMessages(dependencies, 'moved-', [toMove])
  expect(segmentOfShared(), 'the shared message was appended again').toBeGreaterThan(firstSegment)
  await messageLog.close()

  const { log: after, recovered: queues } = await openLog(disk)
  await after.close()
  expect([...queues.get(MIRROR).bodies]).toEqual([CONFIRMED])
  expect(queues.get(OTHER).bodies[0]).toBe(REPLACED)
})
