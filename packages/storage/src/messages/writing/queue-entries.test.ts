import { expect, test } from 'vitest'
import { RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { QUEUE, testFiles } from '../../../test-support/messages/test-log.ts'
import { blockOf, settleEntry, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { LOG_UID } from '../recovery/log-recovery.ts'
import { NoteTable } from '../tables/note-table.ts'
import { QueueTable } from '../tables/queue-table.ts'
import { BlockQueue } from './block-queue.ts'
import { QueueEntries } from './queue-entries.ts'

function setUp() {
  const blocks = new BlockQueue(testFiles(new RecordingDisk()), testSegment(1, 1_000_000), () => {})
  const queues = new QueueTable()
  const { memory } = new TestMemory()
  const entries = new QueueEntries({ memory, blocks, queues, notes: new NoteTable(), appended: () => {} })
  return { blocks, queues, entries }
}

test.each([
  [4096, [[9, 0, 4096]]],
  [
    4098,
    [
      [8, 0, 4096],
      [9, 4096, 4098],
    ],
  ],
])('only the last entry of a settle with %i ranges has its operation index', (count, parts) => {
  const { blocks, entries } = setUp()
  const firsts = Float64Array.from({ length: count }, (_, i) => 2 * i + 1)

  entries.settle(QUEUE, 1, 9, firsts, new Float64Array(count).fill(1), count)

  const ranges = Array.from(firsts, (first) => [first, 1] as const)
  const expected = parts.map(([index, from, to]) => settleEntry(QUEUE, index, ...ranges.slice(from, to)))
  const written = Buffer.concat(blocks.take().extents.map(({ page, start, end }) => page.buffer.subarray(start, end)))
  expect(written.equals(blockOf(blocks.segment, 1, ...expected).subarray(BLOCK_HEADER_BYTES))).toBe(true)
})

test('a note records the last index of its queue, and a note of the log creates no queue', () => {
  const { queues, entries } = setUp()

  entries.note(QUEUE, 1, 5, 'key', 'value')
  entries.note(LOG_UID, 0, 0, 'key', 'value')

  expect([...queues.uids()]).toEqual([QUEUE])
  expect(queues.lastIndex(QUEUE)).toBe(5)
})

test('a queue that is forgotten while last indexes are repeated is not written again', () => {
  const { blocks, queues, entries } = setUp()
  for (const uid of [7, 8]) queues.recordEntry(uid, 1, 5, 1)
  const repeating = entries.repeatQueueState(1)
  repeating.next()

  queues.forget(8)
  repeating.next()

  expect(blocks.appendedSequence).toBe(1)
})
