import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import type { LogIndex, QueueUid } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import { expect, test } from 'vitest'
import { BatchWriter } from './batch-writer.ts'
import { OutgoingSettles } from './outgoing-settles.ts'
import { BATCH_HEADER_BYTES, outcomeOf, RANGES_HEADER_BYTES, RECORD_HEADER_BYTES, UID_BYTES } from './peer-codec.ts'

/** The outcome and the first range of each record that `settles` writes. */
function written(settles: OutgoingSettles): readonly string[] {
  const records: string[] = []
  const writer = new BatchWriter(new BufferPool(), (batch) => {
    let at = LANE_PREFIX_BYTES + BATCH_HEADER_BYTES
    while (at < batch.length) {
      const outcome = at + RECORD_HEADER_BYTES + UID_BYTES
      const range = outcome + 1 + RANGES_HEADER_BYTES
      records.push(`${outcomeOf(batch.readUInt8(outcome))} ${readU64(batch, range)}+${readU32(batch, range + 8)}`)
      at += RECORD_HEADER_BYTES + readU32(batch, at + 1)
    }
  })
  settles.write(writer)
  writer.seal()
  return records
}

test('the settlements of a turn are written once, in a fixed order of outcomes', () => {
  const settles = new OutgoingSettles(7 as QueueUid)
  settles.add(1 as LogIndex, 'requeue')
  settles.add(2 as LogIndex, 'requeue')
  settles.add(3 as LogIndex, 'discard')
  settles.add(4 as LogIndex, 'ack')
  expect(written(settles)).toEqual(['ack 4+1', 'discard 3+1', 'requeue 1+2'])
  expect(written(settles)).toEqual([])
})

test('cleared settlements do not reach the next session', () => {
  const settles = new OutgoingSettles(7 as QueueUid)
  settles.add(1 as LogIndex, 'ack')
  settles.add(2 as LogIndex, 'requeue')
  settles.clear()
  settles.add(5 as LogIndex, 'requeue')
  expect(written(settles)).toEqual(['requeue 5+1'])
})
