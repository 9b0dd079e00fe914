import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { readU32, readU64 } from '@warren/codec'
import type { Epoch, QueueUid } from '@warren/kernel'
import { IndexRuns, type Producer, ProducerTable, SettleRanges } from '@warren/queue'
import { BufferPool } from '@warren/storage'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  RecordedLane,
  ranges as rangesOf,
  record as recordOf,
  u8,
  u32,
  u64,
} from '../../../../test-support/wire-records.ts'
import { noteOf, takeProducer } from '../notes/queue-notes.ts'
import { BatchWriter } from './batch-writer.ts'
import { MIRROR_HEADER_BYTES, readMirrorOpen, writeMirrorOpen } from './mirror-codec.ts'
import { BATCH_HEADER_BYTES, RECORD_HEADER_BYTES } from './peer-codec.ts'
import {
  KIND_PRODUCE,
  KIND_PRODUCED,
  PRODUCE_HAD,
  PRODUCE_HEADER_BYTES,
  readProduced,
  readProducedFailure,
  writeProduce,
  writeProduced,
} from './resend-codec.ts'

const UID = 7 as QueueUid
const BODY = LANE_PREFIX_BYTES + BATCH_HEADER_BYTES + RECORD_HEADER_BYTES

/** The one record that `write` wrote: its body. */
function written(write: (writer: BatchWriter) => void): Buffer {
  const batches: Buffer[] = []
  const writer = new BatchWriter(new BufferPool(), (batch) => batches.push(Buffer.from(batch)))
  write(writer)
  writer.seal()
  expect(batches).toHaveLength(1)
  return Buffer.from(batches[0] ?? []).subarray(BODY)
}

test('a produce record says who publishes, for whom, and which of its publishes it is', () => {
  const record = written((writer) => {
    const at = writeProduce(writer, UID, 3, 4_000_000_000, 2 ** 40 + 5, 2, 1, 0, 2)
    writer.buffer.write('hi', at, 'latin1')
    writer.end()
  })
  expect([readU64(record, 0), readU32(record, 8), readU32(record, 12)]).toEqual([UID, 3, 4_000_000_000])
  expect([readU64(record, 16), readU32(record, 24), record[28]]).toEqual([2 ** 40 + 5, 2, 1])
  expect(record.toString('latin1', PRODUCE_HEADER_BYTES)).toBe('hi')
})

test('the record of a forwarded message has its former index in front of the message', () => {
  const lane = new RecordedLane()
  const at = writeProduce(lane.writer, UID, 3, 4, 5, 2, PRODUCE_HAD, 77, 1)
  lane.writer.buffer[at] = 9
  lane.writer.end()
  lane.scheduleFlush()
  expect(lane.sent()).toEqual([
    recordOf(KIND_PRODUCE, u64(UID), u32(3), u32(4), u64(5), u32(2), u8(PRODUCE_HAD), u64(77), u8(9)),
  ])
})

test.each([
  [0, []],
  [4096, [4096]],
  [4098, [4096, 2]],
])('%i ranges of answers are sent in records of %j ranges', (count, sizes) => {
  const lane = new RecordedLane()
  const all = Array.from({ length: count }, (_, at) => [2 * at + 1, 1] as const)
  const ranges = new SettleRanges()
  for (const [sequence] of all) ranges.add(sequence)
  writeProduced(ranges, { uid: UID, epoch: 9 }, true, lane.writer)
  lane.scheduleFlush()
  const expected = sizes.map((size) =>
    recordOf(KIND_PRODUCED, u64(UID), u32(9), u8(1), rangesOf(...all.splice(0, size))),
  )
  const asText = ({ kind, body }) => `${kind} ${body.toString('latin1')}`
  expect(lane.sent().map(asText)).toEqual(expected.map(asText))
})

test('answers read as they were written', async () => {
  const sequences = fc.uniqueArray(fc.integer({ min: 1, max: 2 ** 45 }), { minLength: 1, maxLength: 50 })
  await fc.assert(
    fc.property(sequences, fc.boolean(), (all, isFailed) => {
      const ranges = new SettleRanges()
      for (const sequence of all) ranges.add(sequence)
      const record = written((writer) => writeProduced(ranges, { uid: UID, epoch: 9 }, isFailed, writer))
      expect([readU64(record, 0), readU32(record, 8), ranges.size]).toEqual([UID, 9, 0])
      const read: number[] = []
      expect(readProducedFailure(record, 12, record.length) !== undefined).toBe(isFailed)
      readProduced(record, 12, (first, count) => {
        for (let i = 0; i < count; i += 1) read.push(first + i)
      })
      expect(read.sort((a, b) => a - b)).toEqual(all.sort((a, b) => a - b))
    }),
  )
})

test('a mirror reads of its leader which publishes it has', async () => {
  const producers = fc.array(
    fc.record({
      node: fc.string({ maxLength: 30 }),
      incarnation: fc.nat(2 ** 31),
      sequences: fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { maxLength: 30 }),
    }),
    { maxLength: 8 },
  )
  await fc.assert(
    fc.property(producers, (all) => {
      const table = new ProducerTable(5)
      for (const { node, incarnation, sequences } of all) {
        const producer = table.admit(node, incarnation)
        for (const sequence of sequences.sort((a, b) => a - b)) producer.take(sequence, true)
      }
      const alive = IndexRuns.of([1, 2, 9])
      const numbers = { mirrorsChangedAt: 77, session: 3, wallMs: 5 }
      const notes = [...Array.from(table.producers(), noteOf), ['größe', ''] as const]
      const record = written((writer) =>
        writeMirrorOpen(writer, { uid: UID, epoch: 6 as Epoch }, numbers, alive, table.since, notes),
      )
      const read = readMirrorOpen(record, MIRROR_HEADER_BYTES + 8, record.length)
      expect(read.session).toBe(3)
      expect([...read.alive.firsts, ...read.alive.counts]).toEqual([...alive.firsts, ...alive.counts])
      expect(read.producersSince).toBe(5)
      expect(read.notes).toEqual(notes)
      const copy = new ProducerTable(read.producersSince)
      expect(read.notes.map((note) => takeProducer(note, copy))).toEqual([...Array(table.size).fill(true), false])
      expect(Array.from(copy.producers(), shown)).toEqual(Array.from(table.producers(), shown))
    }),
  )
})

function shown({ node, incarnation, number, highest, firsts, lasts }: Producer): unknown {
  return { node, incarnation, number, highest, runs: firsts.map((first, i) => [first, lasts[i]]) }
}
