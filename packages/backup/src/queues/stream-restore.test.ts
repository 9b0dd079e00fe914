import { crc32 } from 'node:zlib'
import { forgottenPageOf, isForgotten, withForgotten } from '@warren/broker'
import { type ChunkBuilder, chunkDeliveredBytes, chunkTracking, FILTER_VALUE_BYTES_MAX } from '@warren/codec'
import { expect, test } from 'vitest'
import { chunkOf } from '../../test-support/backup-fakes.ts'
import { readChunks, StreamRestore } from './stream-restore.ts'

const PROGRESS = 'amq.restore.id'
const STATE = { firstOffset: 0, endOffset: 15, sequences: [], offsets: [], states: [] }
const CHUNKS = [chunkOf(10, 2, 1000), chunkOf(12, 3, 2000)]

/** Changes a chunk, and then makes its checksums valid again. */
function changed(chunk: Buffer, change: (bytes: Buffer, trailerAt: number) => void): Buffer {
  const trailerAt = chunkDeliveredBytes(chunk)
  change(chunk, trailerAt)
  chunk.writeUInt32BE(crc32(chunk.subarray(48, trailerAt)), 32)
  chunk.writeUInt32BE(crc32(chunk.subarray(trailerAt + 4), crc32(chunk.subarray(0, 48))), trailerAt)
  return chunk
}

/** One message with a filter value of `bytes`, followed by tracking data if `isTracking`. */
function filtered(bytes: number, isTracking = false): Buffer {
  return chunkOf(0, 1, 1000, (builder) => {
    builder.setFilter(Buffer.alloc(bytes), 0, bytes)
    if (isTracking) builder.track({ kind: 'offset', name: 'name', value: 1n })
  })
}

/** Lengthens the filter value, and the section of the filter values, by these numbers of bytes. */
function longerFilter(chunk: Buffer, value: number, section: number): Buffer {
  return changed(chunk, (bytes, at) => {
    bytes.writeUInt32BE(bytes.readUInt32BE(at + 12) + section, at + 12)
    bytes.writeUInt16BE(bytes.readUInt16BE(at + 16) + value, at + 16)
  })
}

test('chunks are split at their boundaries, and may have the longest filter value', () => {
  const chunks = [CHUNKS[0], changed(filtered(FILTER_VALUE_BYTES_MAX), () => {}), CHUNKS[1]]
  expect(readChunks(Buffer.concat(chunks), crc32).map((chunk, i) => chunk.equals(chunks[i]))).toEqual([
    true,
    true,
    true,
  ])
})

test.each([
  ['no message', chunkOf(0, 0)],
  ['a wrong number of entries', changed(chunkOf(0, 2), (bytes) => bytes.writeUInt16BE(1, 2))],
  ['a wrong number of messages', changed(chunkOf(0, 2), (bytes) => bytes.writeUInt32BE(3, 4))],
  ['an entry that reaches into the trailer', changed(chunkOf(0, 1), (bytes) => bytes.writeUInt32BE(2, 48))],
  [
    'an empty sub-batch',
    chunkOf(0, 1, 1000, (builder) => builder.addEntry(Buffer.concat([Buffer.of(0x80)], 11), 0, 11)),
  ],
  ['a filter value that reaches into the tracking data', longerFilter(filtered(3, true), 1, 0)],
  ['filter values that reach beyond the chunk', longerFilter(filtered(3), 0, 1)],
  ['a filter value that is too long', longerFilter(filtered(FILTER_VALUE_BYTES_MAX, true), 1, 1)],
  ['an offset and a time that are too large', chunkOf(2 ** 52, 1, 2 ** 52)],
])('a chunk with valid checksums and %s is malformed', (_, chunk) => {
  expect(readChunks(chunk, crc32)).toBeUndefined()
})

/** A stream with `endOffset` messages of its own. */
function setUp(endOffset = 0) {
  const tracking = { sequences: new Map(), offsets: new Map(), states: new Map() }
  const log = { endOffset, tracking }
  const appended: { offset: number; timeMs: number; records: number; tracked: unknown[][] }[] = []
  const intake = { tracking, whenCommitted: (committed: () => void) => committed() }
  const appendRestored = (builder: ChunkBuilder, offset: number, timeMs: number): void => {
    const { records } = builder
    const entries = chunkTracking(builder.seal({ epoch: 1, firstIndex: 1, firstOffset: offset, timeMs }, crc32))
    for (const { kind, name, value } of entries) tracking[`${kind}s`]?.set(name, value)
    appended.push({ offset, timeMs, records, tracked: entries.map(({ kind, name, value }) => [kind, name, value]) })
    log.endOffset = Math.max(log.endOffset, offset) + records
  }
  const restore = new StreamRestore({ leader: { log, appendRestored }, intake }, 'id')
  return { restore, log, tracking, intake, appended }
}

const progress = (text: string) => ['state', PROGRESS, text]

test('chunks keep their offsets and times, and a repeated write skips those that the stream has', async () => {
  const { restore, appended } = setUp()
  expect(restore.target).toEqual({ messages: 0, bytes: 0, isClaimed: false, hasSessionOwner: false })
  expect(await restore.write(CHUNKS.slice(0, 1), false)).toEqual({ skipped: 0, isMoved: false })
  expect(await restore.write(CHUNKS, false)).toEqual({ skipped: 2, isMoved: false })
  expect(appended).toEqual([
    { offset: 10, timeMs: 1000, records: 2, tracked: [progress('12 same')] },
    { offset: 12, timeMs: 2000, records: 3, tracked: [progress('15 same')] },
  ])
  expect(restore.target).toEqual({ messages: 15, bytes: 0, isClaimed: true, hasSessionOwner: false })
})

test('a stream with other messages is appended to only on request, with new offsets', async () => {
  const { restore, appended } = setUp(4)
  expect([await restore.write(CHUNKS, false), appended]).toEqual([undefined, []])
  expect(await restore.write(CHUNKS.slice(0, 1), true)).toEqual({ skipped: 0, isMoved: true })
  expect(await restore.write(CHUNKS.slice(0, 1), false)).toEqual({ skipped: 2, isMoved: true })
  expect(appended).toEqual([{ offset: 4, timeMs: 1000, records: 2, tracked: [progress('12 moved')] }])
})

test('messages that are appended after a promotion skip the offsets of the lost ones (OFFSETGAP-1)', async () => {
  const { restore, tracking, appended } = setUp(4)
  tracking.states.set('amq.offset-floor', '1000')
  await restore.write(CHUNKS, true)
  expect(appended.map(({ offset }) => offset)).toEqual([1000, 1002])
  expect(restore.target.messages).toBe(9)
})

test('a moved stream gets no stored offsets, even if its end happens to be that of the backup', async () => {
  const { restore, log, appended } = setUp(10)
  await restore.write(CHUNKS, true)
  expect(log.endOffset).toBe(15)
  const state = { ...STATE, firstOffset: 10, offsets: [['consumer', '11']] }
  expect(await restore.finish(state)).toEqual({ skipped: 0, isMoved: true, outdated: 0 })
  expect(appended.at(-1)).toEqual({ offset: 0, timeMs: 0, records: 0, tracked: [progress('15 moved end')] })
})

test('the end restores the tracking values that clients have not set, and groups without their member', async () => {
  const { restore, tracking, appended } = setUp()
  tracking.sequences.set('publisher', 9n)
  tracking.offsets.set('consumer', 9n)
  tracking.states.set('used', 'new')
  const group = { generation: 2, missed: 0, deliveredEnd: 14, finished: [[12, 13]], rejected: [[11, 12]] }
  const names = ['publisher', 'consumer']
  const written = await restore.finish({
    ...STATE,
    firstOffset: 10,
    sequences: names.map((name) => [name, '1']),
    offsets: names.map((name) => [name, '2']),
    states: Object.entries({
      used: 'old',
      other: 'text',
      'group:g': JSON.stringify({ ...group, member: 'gone' }),
    }),
  })
  expect(written).toEqual({ skipped: 0, isMoved: false, outdated: 2 })
  const tracked = [
    ['sequence', 'consumer', 1n],
    ['offset', 'publisher', 2n],
    ['state', 'other', 'text'],
    ['state', 'group:g', JSON.stringify(group)],
    ['head', '', 10n],
    progress('15 same end'),
  ]
  expect(appended).toEqual([{ offset: 15, timeMs: 0, records: 0, tracked }])
})

test('a finished restore writes nothing again, and later messages do not make it count as moved', async () => {
  const { restore, log, appended } = setUp()
  const state = { ...STATE, offsets: [['consumer', '11']] }
  await restore.finish(state)
  log.endOffset += 1
  expect(await restore.write(CHUNKS, false)).toEqual({ skipped: 5, isMoved: false })
  expect(await restore.finish(state)).toEqual({ skipped: 0, isMoved: false, outdated: 0 })
  expect(appended.map(({ tracked }) => tracked)).toEqual([[['offset', 'consumer', 11n], progress('15 same end')]])
})

test.each([
  ['a write', (restore: StreamRestore) => restore.write(CHUNKS, false)],
  ['the end', (restore: StreamRestore) => restore.finish(STATE)],
])('%s is answered only once it is committed', async (_, start) => {
  const { restore, intake } = setUp()
  const events: string[] = []
  intake.whenCommitted = (committed) =>
    setImmediate(() => {
      events.push('committed')
      committed()
    })
  await start(restore)
  expect(events).toEqual(['committed'])
})

test('FORGOTTEN-1: the forgotten names of the backup join those of the stream', async () => {
  const { restore, tracking } = setUp()
  const page = forgottenPageOf('restored')
  tracking.states.set(page, withForgotten(undefined, ['own']))

  await restore.finish({ ...STATE, states: [[page, withForgotten(undefined, ['restored'])]] })

  const found = ['own', 'restored', 'new'].filter((name) => isForgotten(name, () => tracking.states.get(page)))
  expect(found).toEqual(['own', 'restored'])
})
