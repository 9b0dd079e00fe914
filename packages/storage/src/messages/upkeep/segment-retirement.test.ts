import { crc32 } from 'node:zlib'
import { expect, test, vi } from 'vitest'
import { segmentOf } from '../segments/segment.ts'
import type { SegmentFile, SegmentFiles } from '../segments/segment-files.ts'
import { SegmentRetirement } from './segment-retirement.ts'

test('an empty segment is retired only after the records that replace it are synced', async () => {
  const segments = [1, 2].map((id) =>
    Object.assign(segmentOf({ id, nodeId: 'a', salt: 0 }, 8_192, crc32), { file: { name: `${id}` } as SegmentFile }),
  )
  const retire = vi.fn<SegmentFiles['retire']>(async () => {})
  const sequences = { appended: 5, durable: 5 }
  const retirement = new SegmentRetirement({
    segments,
    files: { segmentBytes: 8_192, retire } as Partial<SegmentFiles> as SegmentFiles,
    repeatedBytes: () => 0,
    repeatQueueState: () => {
      sequences.appended += 1
    },
    appendedSequence: () => sequences.appended,
    durableSequence: () => sequences.durable,
    onFailure: (error) => expect.unreachable(error.message),
  })
  retirement.step()
  await retirement.idle()
  expect(retire).not.toHaveBeenCalled()

  sequences.durable = sequences.appended
  retirement.step()
  await retirement.idle()
  expect(retire.mock.calls).toEqual([[{ name: '1' }]])
})
