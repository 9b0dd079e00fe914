import { expect, test } from 'vitest'
import { append, flush, openTestLog, QUEUE, segmentName } from '../../../test-support/messages/test-log.ts'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'

const ENTRY_BYTES = 256
const FIRST_ENTRY_AT = FILE_HEADER_BYTES + BLOCK_HEADER_BYTES

test.each([
  ['the third entry', 2],
  ['the fourth entry', 3],
  ['the end of the block', 4],
])('a damaged length that leads to %s does not hide the messages in between', async (_, entries) => {
  const { log, disk } = await openTestLog()
  for (const index of [1, 2, 3, 4]) append(log, index, ENTRY_BYTES)
  await flush(log)
  append(log, 5)
  await log.close()
  const segment = disk.files.get(segmentName(1))
  expect(segment.readUInt32BE(FIRST_ENTRY_AT), 'the intact length').toBe(ENTRY_BYTES)

  segment.writeUInt32BE(entries * ENTRY_BYTES, FIRST_ENTRY_AT)
  const { recovered } = await openTestLog(disk)

  expect([...recovered.get(QUEUE).indexes]).toEqual([1, 2, 3, 4, 5])
})

test.each([
  ['its body', ENTRY_BYTES, 100],
  ['its checksum', ENTRY_BYTES, 5],
  ['its length', 200, undefined],
])('a damaged length with a second damaged byte in %s hides no message', async (_, entryBytes, secondAt) => {
  const { log, disk } = await openTestLog()
  for (const index of [1, 2, 3, 4]) append(log, index, entryBytes)
  await flush(log)
  append(log, 5)
  await log.close()
  const entry = disk.files.get(segmentName(1)).subarray(FIRST_ENTRY_AT)

  entry.writeUInt32BE(3 * entryBytes)
  if (secondAt !== undefined) entry.writeUInt8(entry.readUInt8(secondAt) ^ 1, secondAt)
  const { recovered, log: reopened } = await openTestLog(disk)

  expect([...recovered.get(QUEUE).indexes]).toEqual([1, 2, 3, 4, 5])
  expect(reopened.damage.hasAny, 'the damaged message is reported').toBe(true)
})
