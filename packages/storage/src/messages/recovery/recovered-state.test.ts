import { NO_TTL } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import {
  logOptions,
  openTestLog,
  PAGE_BYTES,
  QUEUE,
  SEGMENT_BYTES,
  segmentName,
} from '../../../test-support/messages/test-log.ts'
import {
  blockOf,
  damaged,
  fileOf,
  messageEntry,
  noteEntry,
  settleEntry,
  testSegment,
} from '../../../test-support/messages/test-memory.ts'
import { claimedSalt } from '../../file-header.ts'
import { NO_PAUSE } from '../../pause.ts'
import { KIND_MESSAGE, LAYOUT_1, viewOf, writeTarget } from '../entries/entry.ts'
import { MessageMemory } from '../segments/message-memory.ts'
import { LOG_UID, openLog } from './log-recovery.ts'

const message = (index: number, bytes = 256) => messageEntry([[QUEUE, index]], bytes)
const [FIRST, SECOND] = [testSegment(1), testSegment(2)]

function diskWith(...files: readonly Buffer[]): RecordingDisk {
  const disk = new RecordingDisk()
  for (const [i, file] of files.entries()) disk.files.set(segmentName(i + 1), file)
  return disk
}

describe('damage', () => {
  test('an intact message takes precedence over its damaged later copy', async () => {
    const blocks = [
      blockOf(FIRST, 1, message(1)),
      damaged(blockOf(FIRST, 2, message(1))),
      blockOf(FIRST, 3, message(2)),
    ]

    const { log } = await openTestLog(diskWith(fileOf(FIRST, ...blocks)))

    expect(log.liveMessages).toBe(2)
    expect(log.damage.hasAny).toBe(false)
  })

  test('a damaged message counts in the live bytes of its segment, from which its release subtracts it', async () => {
    const disk = diskWith(fileOf(FIRST, damaged(blockOf(FIRST, 1, message(1))), blockOf(FIRST, 2, message(2))))
    const opened = await openLog(logOptions(disk).options)

    new MessageMemory(opened).release(opened.recovered.get(QUEUE).positions[0])

    expect(opened.appendSegment.liveBytes).toBe(256)
  })

  test('a damaged block that ends exactly with its file is not reported as a lost range', async () => {
    const blocks = [blockOf(FIRST, 1, message(1)), damaged(blockOf(FIRST, 2, message(2)))]
    const disk = diskWith(
      fileOf(FIRST, ...blocks).subarray(0, 512 + 2 * 280),
      fileOf(SECOND, blockOf(SECOND, 3, message(3))),
    )

    const { log, errors } = await openTestLog(disk)

    expect(log.liveMessages).toBe(3)
    expect(errors).toEqual([])
  })

  test('the complete entries of a block that is cut off with its file are recovered', async () => {
    const first = fileOf(FIRST, blockOf(FIRST, 1, message(1), message(2))).subarray(0, 512 + 280 + 2)

    const { recovered } = await openTestLog(diskWith(first, fileOf(SECOND, blockOf(SECOND, 2, message(3)))))

    expect([...recovered.get(QUEUE).indexes]).toEqual([1, 3])
  })

  test('a format 1 segment without any block is corruption if a later segment is in use', async () => {
    const old = testSegment(1, SEGMENT_BYTES, 1)
    const disk = diskWith(fileOf(old), fileOf(SECOND, blockOf(SECOND, 2, message(1))))

    await expect(openTestLog(disk)).rejects.toThrow('the first block is unreadable')
  })

  test('a short file with an invalid header is corruption', async () => {
    await expect(openTestLog(diskWith(Buffer.alloc(300, 1)))).rejects.toThrow('not a Warren log file')
  })
})

test('a format 1 message keeps the time of its first recovery as its arrival time', async () => {
  const old = testSegment(1, SEGMENT_BYTES, 1)
  const entry = Buffer.alloc(100)
  entry.writeUInt32BE(entry.length)
  entry.writeUInt8(KIND_MESSAGE, LAYOUT_1.kind)
  entry.writeUInt16BE(1, LAYOUT_1.count)
  writeTarget(viewOf(entry), LAYOUT_1.targets, QUEUE, 1, 1)
  const disk = diskWith(fileOf(old, blockOf(old, 1, entry)))
  const takeContent = (ref, source, start, end) => ref.begin(source, start, end, true, end - start, 0, NO_TTL)
  await (await openTestLog(disk, { takeContent, nowMs: 1000 })).log.close()

  const { log, recovered } = await openTestLog(disk, { takeContent, nowMs: 2000 })
  log.readHead(recovered.get(QUEUE).positions[0])

  expect(log.head.arrivalMs).toBe(1000)
})

test('the pages beyond the memory budget are paged out as they are filled', async () => {
  const messages = [1, 2, 3, 4, 5, 6].map((index) => message(index, 1000))

  const { log } = await openTestLog(diskWith(fileOf(FIRST, blockOf(FIRST, 1, ...messages))), {
    memoryBytes: PAGE_BYTES,
  })

  expect(log.contentBytes).toBe(PAGE_BYTES)
  expect(log.paging.pagedOutMessages).toBe(4)
})

test('a note of the log itself is recovered without a queue', async () => {
  const { log, recovered } = await openTestLog(
    diskWith(fileOf(FIRST, blockOf(FIRST, 1, noteEntry(LOG_UID, 1, 'k', 'v')))),
  )

  expect(log.nodeNotes().get('k')).toBe('v')
  expect(recovered.size).toBe(0)
})

test('a new segment gets the salt of the current run', async () => {
  const { disk } = await openTestLog(undefined, { salt: 1234 })

  expect(claimedSalt(disk.files.get(segmentName(1)))).toBe(1234)
})

test('recovery pauses for each segment with live messages, but not for each small block or message', async () => {
  const pausesWith = async (...entries: Buffer[]) => {
    const pause = vi.fn(NO_PAUSE)
    await openTestLog(diskWith(fileOf(FIRST, ...entries.map((entry, i) => blockOf(FIRST, i + 1, entry)))), { pause })
    return pause.mock.calls.length
  }

  const withOne = await pausesWith(message(1))

  expect(withOne).toBeGreaterThan(await pausesWith(settleEntry(QUEUE, 1)))
  expect(await pausesWith(message(1), message(2), message(3))).toBe(withOne)
})

test('a file that a crash left with a few bytes is removed as unused', async () => {
  const { disk } = await openTestLog(diskWith(fileOf(FIRST, blockOf(FIRST, 1, message(1))), Buffer.alloc(100)))

  expect(await disk.list()).toEqual([segmentName(1)])
})
