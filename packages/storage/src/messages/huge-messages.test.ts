import { writeMessage } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { append, flush, maintain, openTestLog, segmentName } from '../../test-support/messages/test-log.ts'
import { damaged, testSegment } from '../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES, validBlockBytes } from '../block.ts'
import { FILE_HEADER_BYTES } from '../file-header.ts'
import { NO_PAUSE } from '../pause.ts'
import { HUGE_ENTRY_BYTES } from './entries/entry.ts'

const ENTRY_BYTES = HUGE_ENTRY_BYTES + 1

test('a huge message gets its checksum in steps, and is written as a valid block', async () => {
  const pause = vi.fn(NO_PAUSE)
  const { log, disk } = await openTestLog(undefined, { pause })

  append(log, 1, ENTRY_BYTES)
  await flush(log)

  const file = disk.files.get(segmentName(1))
  expect(validBlockBytes(file, FILE_HEADER_BYTES, file.length, testSegment().owner)).toBe(
    BLOCK_HEADER_BYTES + ENTRY_BYTES,
  )
  expect(pause).toHaveBeenCalled()
})

test.each([
  ['intact', undefined, false],
  ['damaged', -1, true],
])('a huge transient message is verified as %s when it is read back', async (_, changedByte, isDamaged) => {
  const { log, disk } = await openTestLog(undefined, { memoryBytes: 0 })
  const { position } = writeMessage(log, Buffer.alloc(ENTRY_BYTES), [])
  await maintain(log, 4)
  expect((await log.readSingle(position)) === undefined, 'too large for a single step').toBe(true)
  if (changedByte !== undefined) damaged(disk.files.get(log.paging.locationOnDisk(position).file), changedByte)

  await new Promise<void>((resolve) => log.fetch(position, resolve))

  expect(log.damage.has(position)).toBe(isDamaged)
})
