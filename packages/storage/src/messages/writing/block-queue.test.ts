import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { testFiles } from '../../../test-support/messages/test-log.ts'
import { TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'
import { HUGE_ENTRY_BYTES } from '../entries/entry.ts'
import { BATCH_BYTES, BlockQueue } from './block-queue.ts'

function setUp(capacity = 1024) {
  const segment = testSegment(1, capacity)
  const blocks = new BlockQueue(testFiles(new RecordingDisk()), segment, () => {})
  const { memory, pages } = new TestMemory()
  const add = (bytes: number) => {
    const page = memory.pageFor(blocks.reserve(bytes), bytes)
    page.used += bytes
    blocks.append(page, page.used - bytes, page.used)
  }
  return { segment, blocks, pages, add }
}

test.each([
  [388, 1],
  [389, 2],
])('with 388 bytes left, an entry of %i bytes goes to segment %i', (bytes, id) => {
  const { blocks, add } = setUp()
  add(100)

  expect(blocks.reserve(bytes).id).toBe(id)
})

test.each([
  [0, 1],
  [1, 2],
])('entries that exceed the block size limit by %i bytes take %i blocks', (excess, count) => {
  const { segment, blocks, add } = setUp(2 * HUGE_ENTRY_BYTES)
  add(100)

  blocks.reserve(HUGE_ENTRY_BYTES - BLOCK_HEADER_BYTES - 100 + excess)

  expect(segment.pendingBlocks).toBe(count)
})

test('a group stays in one block, and its segment grows to fit it', () => {
  const { segment, blocks, add } = setUp()

  blocks.group = 'empty'
  for (const bytes of [300, 300, 300]) add(bytes)

  expect(blocks.take().bytes).toBe(BLOCK_HEADER_BYTES + 900)
  expect(segment.capacity).toBe(FILE_HEADER_BYTES + BLOCK_HEADER_BYTES + 900)
})

test('a batch stays in one block, and its segment grows to fit it', () => {
  const { segment, blocks, add } = setUp()

  blocks.batch = 'empty'
  for (const bytes of [300, 300, 300]) add(bytes)

  expect(blocks.take().lastSequence).toBe(3)
  expect(segment.capacity).toBe(FILE_HEADER_BYTES + BLOCK_HEADER_BYTES + 900)
})

test.each([
  [356, 1],
  [357, 2],
])('with 388 bytes left, a batch that begins with %i bytes goes to segment %i', (bytes, id) => {
  const { blocks, add } = setUp()
  add(100)

  blocks.batch = 'empty'
  expect(blocks.reserve(bytes).id).toBe(id)
})

test.each([
  ['begins a block if the last one is nearly full', HUGE_ENTRY_BYTES - BATCH_BYTES, [100, BATCH_BYTES], [1, 3]],
  ['is split at the size limit of a block', 100, [HUGE_ENTRY_BYTES / 2, HUGE_ENTRY_BYTES / 2], [2, 3]],
])('a batch %s', (_, earlierBytes, batchBytes, lastSequences) => {
  const { blocks, add } = setUp(8 * HUGE_ENTRY_BYTES)
  add(earlierBytes)

  blocks.batch = 'empty'
  for (const bytes of batchBytes) add(bytes)

  expect([blocks.take().lastSequence, blocks.take().lastSequence]).toEqual(lastSequences)
})

test('an empty segment grows for an entry that exceeds it', () => {
  const { segment, add } = setUp()

  add(2000)

  expect(segment.capacity).toBe(FILE_HEADER_BYTES + BLOCK_HEADER_BYTES + 2000)
})

test('the newest block keeps gathering while an older one is taken', () => {
  const { blocks, add } = setUp()
  add(400)
  add(400)

  blocks.take()
  expect(blocks.isEmpty).toBe(false)
  expect(blocks.nextOffset).toBe(FILE_HEADER_BYTES + BLOCK_HEADER_BYTES + 400)
  add(100)

  expect(blocks.take().lastSequence).toBe(3)
  expect(blocks.isEmpty).toBe(true)
})

test('only adjacent entries of one page share an extent', () => {
  const { segment, blocks, pages } = setUp()
  const [first, second] = [pages.take(segment), pages.take(segment)]

  for (const [page, start] of [
    [first, 0],
    [first, 50],
    [first, 150],
    [second, 200],
  ]) {
    blocks.reserve(50)
    blocks.append(page, start, start + 50)
  }

  expect(blocks.take().extents.map(({ start, end }) => `${start}-${end}`)).toEqual(['0-100', '150-200', '200-250'])
  expect(first.unsyncedExtents).toBe(2)
})
