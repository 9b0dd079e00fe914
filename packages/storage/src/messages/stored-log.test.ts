import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { crc32 } from 'node:zlib'
import { contentBodyBytes, contentIsPersistent, readContentProperties } from '@warren/codec'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Epoch, type LogIndex, MessageRef, NO_TTL, type Position, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { queuesOf, type StoredQueue, unpackLog } from '../../test-support/stored-log/stored-log.ts'
import { MessageLog } from './message-log.ts'
import type { RecoveredQueues } from './recovery/recovered-queues.ts'

/** By the commit that wrote it; make-log.ts says how. */
const STORED = ['babc4b5']

function open(commit: string): { readonly disk: MemoryDisk; readonly queues: readonly StoredQueue[] } {
  const file = resolve(import.meta.dirname, `../../test-support/stored-log/${commit}.data`)
  const { files, queues } = unpackLog(readFileSync(file))
  const disk = new MemoryDisk()
  for (const [name, { bytes, content }] of files) {
    const whole = Buffer.alloc(bytes)
    content.copy(whole)
    disk.files.set(name, whole)
  }
  return { disk, queues }
}

const takeContent = (message: MessageRef, source: Buffer, start: number, end: number): void => {
  const properties = readContentProperties(source, start)
  const priority = properties.ok ? (properties.value.priority ?? 0) : 0
  message.begin(
    source,
    start,
    end,
    contentIsPersistent(source, start),
    contentBodyBytes(source, start),
    priority,
    NO_TTL,
  )
}

function recover(disk: MemoryDisk, nowMs: number): ReturnType<typeof MessageLog.open> {
  const onFailure = (error: Error): never => {
    throw error
  }
  const sizes = { segmentBytes: 96 * 1024, pageBytes: 16 * 1024, diskSlackBytes: 96 * 1024 }
  return MessageLog.open({
    disk,
    crc32,
    log: SILENT_LOG,
    nodeId: 'stored',
    salt: 7,
    nowMs,
    takeContent,
    ...sizes,
    onFailure,
  })
}

/** What the head of the first message of the queue that has most says. */
function headOfFirst(log: MessageLog, recovered: RecoveredQueues): MessageRef {
  log.locate(recovered.get(107 as QueueUid)?.positions[0] as Position)
  const message = new MessageRef()
  const { buffer, recordStart, contentEnd } = log.located
  message.read(buffer, recordStart, contentEnd)
  return message
}

test.each(STORED)('a log of %s is read, again and again', async (commit) => {
  const { disk, queues } = open(commit)
  for (let start = 0; start < 3; start += 1) {
    const { log, recovered } = await recover(disk, 1_000 + start)
    expect(queuesOf(log, recovered)).toEqual(queues)
    const head = headOfFirst(log, recovered)
    expect(head).toMatchObject({ isPersistent: true, priority: 7 })
    expect(head.arrivalAt(9_999)).toBe(1_000) // In the first start of this version.
    await log.close()
  }
})

test.each(STORED)('a log of %s goes over to the format of this version', async (commit) => {
  const { disk, queues } = open(commit)
  const { log } = await recover(disk, 1_000)
  const held = new Set(queues.flatMap((queue) => queue.messages.map(([index]) => `${queue.uid} ${index}`)))
  log.isSettled = (of, index) => !held.has(`${of} ${index}`)
  const uid = 500 as QueueUid
  const body = Buffer.alloc(1_000)
  for (let index = 1; index < 3_000; index += 1) {
    log.release(writeMessage(log, body, [[uid, index]]).position)
    log.appendSettle(uid, 1 as Epoch, index as LogIndex, Float64Array.of(index), Float64Array.of(1), 1)
    if (index % 20 > 0) continue
    log.flush()
    await vi.waitFor(() => expect(log.durableSequence).toBe(log.appendedSequence), { interval: 1, timeout: 20_000 })
  }
  await log.close()
  const versions = Array.from(disk.files.values(), (content) => content.readUInt16BE(4))
  expect(versions).toContain(2)
  expect(versions).not.toContain(1)
  const again = await recover(disk, 2_000)
  expect(queuesOf(again.log, again.recovered).filter((queue) => queue.uid !== uid)).toEqual(queues)
  expect(headOfFirst(again.log, again.recovered).arrivalAt(9_999)).toBe(1_000)
})
