/** The bytes of the records, as the headers of the codecs specify them. Nodes of different versions depend on them. */
import { ByteReader, ByteWriter } from '@warren/codec'
import { IndexRuns, SettleRanges } from '@warren/queue'
import { describe, expect, test, vi } from 'vitest'
import { longstr, placed, RecordedLane, ranges, record, u8, u32, u64 } from '../../../../test-support/wire-records.ts'
import * as mirror from './mirror-codec.ts'
import { PeerSettles, writeCancelled, writeRecord, writeSettled } from './outgoing-settles.ts'
import * as peer from './peer-codec.ts'
import { KIND_PRODUCED, readProduced, reportsDormancy, writeDormancy } from './resend-codec.ts'
import * as standby from './standby-codec.ts'

const QUEUE = { uid: 7, epoch: 2 }
const HEADER = Buffer.concat([u64(7), u32(2)])
const RUNS = IndexRuns.of([3, 4, 9])
const RANGES = ranges([3, 2], [9, 1])
const NUMBERS = { mirrorsChangedAt: 11, session: 12, wallMs: 13.5 }
const NOTES = [['key', 'text']]
const NOTE_LIST = Buffer.concat([u32(1), longstr('key'), longstr('text')])
const SOURCE = Buffer.from('..body..')
const BODY = Buffer.from('body')
const HEAD = Buffer.alloc(14, 14)
const scattered = (length) => Array.from({ length }, (_, i) => [2 * i + 1, 1])
const input = (...fields) => placed(record(0, ...fields))

function written(write) {
  const lane = new RecordedLane()
  lane.scheduleFlush()
  return lane.sent(() => write(lane.writer))
}

function encoded(write, value) {
  const writer = new ByteWriter()
  write(value, writer)
  return writer.toBuffer()
}

test.each([
  ['wake', mirror.KIND_MIRROR_WAKE, (writer, kind) => mirror.writeMirrorNumbers(writer, kind, QUEUE), []],
  [
    'fillAck',
    mirror.KIND_MIRROR_FILL_ACK,
    (writer, kind) => mirror.writeMirrorNumbers(writer, kind, QUEUE, 5),
    [u64(5)],
  ],
  [
    'have',
    mirror.KIND_MIRROR_HAVE,
    (writer, kind) => mirror.writeMirrorRuns(writer, kind, QUEUE, RUNS, 5),
    [u64(5), RANGES],
  ],
  [
    'open',
    mirror.KIND_MIRROR_OPEN,
    (writer) => mirror.writeMirrorOpen(writer, QUEUE, NUMBERS, RUNS, 6, NOTES),
    [u64(11), u64(12), u64(13), RANGES, u32(6), NOTE_LIST],
  ],
  [
    'message',
    mirror.KIND_MIRROR_MESSAGE,
    (writer) => mirror.writeMirrorMessage(writer, QUEUE, 5, 2, SOURCE, 2, 6),
    [u64(5), u8(2), BODY],
  ],
  [
    'numbered message',
    mirror.KIND_MIRROR_MESSAGE,
    (writer) => mirror.writeNumberedMessage(writer, QUEUE, 5, 0, SOURCE, 2, 6, 8, 9),
    [u64(5), u8(4), u32(8), u64(9), BODY],
  ],
  [
    'reference',
    mirror.KIND_MIRROR_MESSAGE,
    (writer) => mirror.writeMessageReference(writer, QUEUE, 5, Buffer.concat([HEAD, BODY]), 0, 18, 8, 9),
    [u64(5), u8(12), u32(8), u64(9), u32(4), HEAD],
  ],
  ['dormancy', KIND_PRODUCED, (writer) => writeDormancy(QUEUE, writer), [u8(0), u32(0)]],
])('the record %s has its queue, its epoch and its fields', (_, kind, write, fields) => {
  expect(written((writer) => write(writer, kind))).toEqual([record(kind, HEADER, ...fields)])
})

test.each([
  [
    'runs',
    (writer) =>
      mirror.writeMirrorRuns(
        writer,
        mirror.KIND_MIRROR_SETTLE,
        QUEUE,
        IndexRuns.of(scattered(6_000).map(([first]) => first)),
      ),
  ],
  ['a note', (writer) => mirror.writeMirrorNote(writer, QUEUE, ['key', 'x'.repeat(70_000)], 0)],
  ['a message', (writer) => mirror.writeMirrorMessage(writer, QUEUE, 5, 0, Buffer.alloc(70_000), 100, 70_000)],
  ['a reply', (writer) => writeRecord(peer.KIND_REPLY, { buffer: Buffer.alloc(70_000), length: 70_000 }, writer)],
])('a large record with %s is sent in fragments', (_, write) => {
  expect(written(write).map(({ kind }) => kind)).toEqual([peer.KIND_FRAGMENT, peer.KIND_FRAGMENT])
})

describe('a reader', () => {
  test('of an opening ignores appended fields', () => {
    const opened = mirror.readMirrorOpen(...input(u64(12), u64(13), RANGES, u32(6), NOTE_LIST, u64(0)))
    expect(opened).toEqual({ session: 12, wallMs: 13, alive: RUNS, producersSince: 6, notes: NOTES })
  })

  test('of requeue notes returns their session and clock', () => {
    expect(mirror.readMirrorRequeues(...input(u64(12), u64(13), NOTE_LIST))).toEqual({
      session: 12,
      wallMs: 13,
      notes: NOTES,
    })
  })

  test('of a settlement passes each run', () => {
    const settleRun = vi.fn()
    mirror.readMirrorSettle(RANGES, 0, { settleRun })
    expect(settleRun.mock.calls).toEqual([
      [3, 2],
      [9, 1],
    ])
  })

  test('of answers passes each range', () => {
    const settle = vi.fn()
    readProduced(Buffer.concat([u8(1), RANGES]), 0, settle)
    expect(settle.mock.calls).toEqual([
      [3, 2],
      [9, 1],
    ])
  })

  test('of answers takes an empty list for dormancy', () => {
    expect(reportsDormancy(...input(u8(0), ranges()))).toBe(true)
  })

  test.each([
    ['notes', (bytes) => mirror.readMirrorRequeues(...input(u64(1), u64(1), bytes)).notes],
    ['claims', (bytes) => peer.readClaims(new ByteReader(bytes))],
    [
      'claimed indexes',
      (bytes) => peer.readClaims(new ByteReader(...input(u32(1), Buffer.alloc(12), bytes)))[0].indexes,
    ],
    ['consumers', (bytes) => peer.readConsumerFacts(new ByteReader(bytes))],
  ])('of %s stops at the end of the record, whatever the count says', (_, read) => {
    expect(read(u32(1_000)).length).toBeLessThanOrEqual(1)
  })
})

describe.each([
  [true, 1],
  [false, 0],
])('with its flags %s', (flag, byte) => {
  test('a mark is written and read', () => {
    const mark = { id: 1, round: 2, releasedRound: 3, appliedIndex: 4, wallMs: 5, mayRelease: flag }
    const expected = record(standby.KIND_STANDBY_MARK, ...[1, 2, 3, 4, 5].map(u64), u8(byte))

    expect(written((writer) => standby.writeMark(writer, mark))).toEqual([expected])
    expect(standby.readMark(...placed(expected))).toEqual(mark)
  })

  test('the answer to a mark is written and read', () => {
    const answer = { id: 1, lackingCount: 2, acceptsMessages: flag }
    const expected = record(standby.KIND_STANDBY_MARKED, u64(1), u32(2), u8(byte))

    expect(written((writer) => standby.writeMarkAnswer(writer, answer))).toEqual([expected])
    expect(standby.readMarkAnswer(...placed(expected))).toEqual(answer)
  })

  test('a browsed page is written and read', () => {
    const page = { next: 9, isLast: flag, messages: [{ redelivered: flag, content: BODY }] }
    const expected = Buffer.concat([u64(9), u8(byte), u32(1), u8(byte), longstr('body')])

    expect(encoded(peer.writePage, page)).toEqual(expected)
    expect(peer.readPage(new ByteReader(...input(expected, u64(0))))).toEqual(page)
    expect(peer.readPage(new ByteReader(expected.subarray(0, -1))).messages, 'if truncated').toEqual([])
  })
})

test.each([
  ['noAck', 1],
  ['exclusive', 2],
  ['usesCredit', 8],
])('a consumer with %s has the flags %i', (name, flags) => {
  const names = { consumerTag: 'tag', connectionId: 'connection', channelName: 'channel', user: 'user' }
  const consumer = {
    consumerId: 1,
    noAck: false,
    exclusive: false,
    priority: 2,
    prefetch: 3,
    arguments: [],
    ...names,
    [name]: true,
  }
  const expected = Buffer.concat([u32(1), u8(flags), u32(2), u32(3), ...Object.values(names).map(longstr), u32(0)])

  expect(encoded(peer.writeConsume, consumer)).toEqual(expected)
  expect(peer.readConsume(new ByteReader(expected))).toEqual(consumer)
})

test('claims read as they were written', () => {
  const claims = [{ connectionId: 'connection', channelName: 'channel', consumerTag: 'tag', indexes: [3, 9] }]
  expect(peer.readClaims(new ByteReader(encoded(peer.writeClaims, claims)))).toEqual(claims)
})

test.each([
  ['leaderDown', 1],
  ['queueDeleted', 0],
])('a cancellation for %s has the code %i', (reason, code) => {
  expect(written((writer) => writeCancelled(writer, 5, reason))).toEqual([
    record(peer.KIND_CANCELLED, u32(5), u8(code)),
  ])
})

test.each([
  ['release', 1],
  ['unprocessed', 2],
])('%s is sent as a requeue with the trailing byte %i, in each turn', (outcome, variant) => {
  const settles = new PeerSettles()
  for (const first of [1, 5]) {
    expect(settles.add(settles.of(7), first, outcome), 'the first of the turn').toBe(true)
    expect(settles.add(settles.of(7), first + 1, outcome)).toBe(false)
    expect(written((writer) => settles.write(writer))).toEqual([
      record(peer.KIND_SETTLE, u64(7), u8(2), ranges([first, 2]), u8(variant)),
    ])
  }
})

test('settlements that exceed a record continue in the next', () => {
  const all = scattered(peer.RANGES_PER_RECORD_MAX + 1)
  const settles = new PeerSettles()
  for (const [index] of all) settles.add(settles.of(7), index, 'ack')

  expect(written((writer) => settles.write(writer)).slice(1)).toEqual([
    record(peer.KIND_SETTLE, u64(7), u8(0), ranges(all.at(-1))),
  ])
})

test('confirms that exceed a record continue in the next, and are written once', () => {
  const all = scattered(peer.RANGES_PER_RECORD_MAX + 1)
  const confirms = new SettleRanges()
  for (const [sequence] of all) confirms.add(sequence)
  const write = (writer) => writeSettled(confirms, false, writer)

  expect(written(write).slice(1)).toEqual([record(peer.KIND_SETTLED, u8(0), ranges(all.at(-1)))])
  expect(written(write)).toEqual([])
})

test('a dormancy record overwrites the old bytes of a reused buffer', () => {
  const buffer = Buffer.alloc(17, 0xee)
  writeDormancy(QUEUE, { buffer, offset: 0, begin() {}, end() {} })

  expect(buffer).toEqual(Buffer.concat([HEADER, u8(0), u32(0)]))
})
