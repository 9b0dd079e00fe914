import { ChunkBuilder, chunkBytes, chunkFirstIndex, chunkTracking } from '@warren/codec'
import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { append, commit, keyOf } from '../../../test-support/streams/test-store.ts'
import { TestStream } from '../../../test-support/streams/test-stream.ts'

const DELETION_MS = 10_000
/** `a=` is padded to the size of the other messages. */
const compaction = {
  deletionMs: DELETION_MS,
  keyOf: (entry) => {
    const keyed = keyOf(entry)
    return keyed && { ...keyed, isDeletion: entry.buffer.toString('utf8', entry.start, entry.end).trim().endsWith('=') }
  },
}

/** Each message is one committed chunk, and five of them are a segment. */
async function keyed(messages: string, options = {}, settings = {}) {
  const stream = await TestStream.of(0, { compaction, ...settings }, options)
  for (const message of messages.split(' ')) stream.append(message)
  await commit(stream.log)
  stream.disk.takeCalls()
  return stream
}
const rewrites = ({ disk }) => disk.takeCalls(/^rename/).map((call) => Number.parseInt(call.split(' ')[2], 10))

test('only segments with an obsolete message are rewritten, and keep their state file', async () => {
  const stream = await keyed('a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1 i=1 j=1 f=2 k=1 l=1 m=1 n=1')
  await stream.log.compact()
  expect([rewrites(stream), stream.files(/^5/), stream.log.damaged]).toEqual([
    [5],
    ['5.index', '5.segment', '5.state'],
    [],
  ])
})

test.each([
  [424, ['0.segment', '4.segment', '6.segment']],
  [423, ['0.segment', '2.segment', '4.segment', '6.segment']],
])('neighbours of 212 bytes are merged as far as they fit into %i', async (segmentBytes, expected) => {
  const stream = await keyed('a b c d e f', {}, { segmentBytes: 212 })
  stream.log.configure({ segmentBytes, compaction })
  await stream.log.compact()
  expect(stream.files(/segment/)).toEqual(expected)
  expect(stream.files(/state/)).toEqual(expected.slice(1).map((name) => name.replace('segment', 'state')))
})

test.each([
  [162, 3],
  [163, 2],
  [1_000, 1],
])('with %i bytes for keys of 81 bytes, a compaction takes %i passes', async (compactionKeyBytes, passes) => {
  const stream = await keyed('a=1 a=2 a=3 b=1 c=1 d=1 e=1 f=1', { compactionKeyBytes })
  await stream.log.compact()
  expect(stream.disk.takeCalls(/^replace compacted/)).toHaveLength(passes)
  expect(await stream.read()).toBe('a=3 b=1 c=1 d=1 e=1 f=1')
})

test('a deletion is retained for exactly `deletionMs`', async () => {
  const stream = await keyed('a=1 a= b=1')
  const found = []
  for (const ms of [DELETION_MS, 1]) {
    stream.site.nowMs += ms
    await stream.log.compact()
    found.push(await stream.read())
  }
  expect(found).toEqual(['a= b=1', 'b=1'])
})

test('a sub-batch has no key', async () => {
  const stream = await keyed('a=1', {}, { compaction: { keyOf: () => ({ key: 'same', isDeletion: false }) } })
  const subBatch = Buffer.from([0x80, 0, 1, 0, 0, 0, 5, 0, 0, 0, 5, 0, 0, 0, 1, 120])
  const addSubBatch = async () => {
    const builder = new ChunkBuilder()
    builder.addEntry(subBatch, 0, subBatch.length)
    stream.log.append(builder, 1)
    await commit(stream.log)
    await stream.log.compact()
  }
  await addSubBatch()
  expect(await stream.read()).toMatch(/^a=1/)
  stream.append('a=2')
  await addSubBatch()
  const segments = Buffer.concat(stream.files(/segment/).map((name) => stream.bytesOf(name)))
  expect(segments.indexOf(subBatch)).toBeLessThan(segments.lastIndexOf(subBatch))
})

test('a replica that copies a compacted log gets the same epochs, tracking entries and end (KEYS-3)', async () => {
  const stream = await TestStream.of(0, { segmentBytes: 10_000, compaction })
  const { log } = stream
  const track = (name, value, epoch) => append(log, [], [{ kind: 'offset', name, value }], epoch)
  stream.append('a=1')
  track('moves', 1n, 1)
  track('stays', 1n, 1)
  stream.append('b=1', [{ kind: 'offset', name: 'replaced', value: 1n }])
  stream.append('a=2', [], 2)
  stream.append('a=3', [{ kind: 'offset', name: 'replaced', value: 2n }], 2)
  track('moves', 2n, 2)
  append(log, [], [], 2)
  append(log, [], [], 2)
  await commit(log)
  await log.compact()
  const segment = stream.bytesOf('0.segment').subarray(12)
  const replica = (await TestStream.of(0)).log
  replica.appendChunks(segment)
  expect([replica.endIndex, replica.epochs, replica.tracking.offsets]).toEqual([9, log.epochs, log.tracking.offsets])
  const kept = []
  for (let at = 0; at < segment.length; at += chunkBytes(segment, at)) {
    kept.push([chunkFirstIndex(segment, at), ...chunkTracking(segment, at).map(({ name }) => name)].join(' '))
  }
  expect(kept).toEqual(['0', '2 stays', '3', '4', '5 replaced', '6 moves', '8'])
  stream.disk.takeCalls()
  await log.compact()
  expect(rewrites(stream)).toEqual([])
})

describe('a segment that cannot be rewritten keeps the later deletions (KEYS-2)', () => {
  const MESSAGES = 'a=1 b=1 c=1 d=1 e=1 a= f=1 f=2 g=1 h=1'

  async function compactedLater(stream: TestStream) {
    stream.site.nowMs += 2 * DELETION_MS
    await stream.log.compact()
    return stream.log.damaged.map(({ firstIndex }) => firstIndex)
  }

  test('if the disk is full', async () => {
    const stream = await keyed(MESSAGES)
    stream.disk.failOnce(/^create/, new DiskFullError('full'))
    await compactedLater(stream)
    expect([await stream.read(), stream.files(/compacted/)]).toEqual(['a=1 b=1 c=1 d=1 e=1 a= f=2 g=1 h=1', []])
  })

  test('if it is damaged', async () => {
    const stream = await keyed(MESSAGES)
    stream.damage(0)
    expect([await compactedLater(stream), await stream.read()]).toEqual([[0], '0-1 b=1 c=1 d=1 e=1 a= f=2 g=1 h=1'])
  })

  test('if it is damaged after an earlier compaction', async () => {
    const stream = await keyed(MESSAGES)
    await stream.log.compact()
    stream.damage(2)
    expect([await compactedLater(stream), await stream.read()]).toEqual([[2], 'b=1 2-3 d=1 e=1 a= f=2 g=1 h=1'])
  })
})

describe('no segment is rewritten', () => {
  test('while the state after it is lost', async () => {
    const stream = await keyed('a=1 a=2 b=1 c=1 d=1 e=1')
    await stream.log.truncate(5)
    stream.setFile('5.state', undefined)
    await stream.log.compact()
    expect([rewrites(stream), stream.site.failures]).toEqual([[], []])
  })

  test('while the state lacks damaged chunks, whose damage is reported', async () => {
    const stream = await keyed('a=1 a=2 b=1 c=1 d=1 e=1 f=1')
    for (const index of [3, 6]) stream.damage(index)
    await stream.restart()
    await commit(stream.log)
    await stream.log.compact()
    expect([stream.disk.takeCalls(/^create/), stream.log.damaged.map(({ firstIndex }) => firstIndex)]).toEqual([
      [],
      [6, 3],
    ])
  })

  test('after the store has failed', async () => {
    const stream = await keyed('a=1 a=2 b=1 c=1 d=1 e=1 e=2 f=1 g=1 h=1')
    stream.disk.failOnce(/^create/, new Error('EIO'))
    await stream.log.compact()
    expect(stream.disk.takeCalls(/^create/)).toHaveLength(1)
  })
})

describe('the progress of compaction', () => {
  test('survives a restart, so that a clean stream is not read again', async () => {
    const stream = await keyed('a=1 a=2')
    await stream.maintain()
    expect(await stream.read()).toBe('a=1 a=2')
    await stream.log.compact()
    await stream.closeAndRestart()
    await commit(stream.log)
    stream.disk.takeCalls()
    stream.site.nowMs += 60_000
    await stream.maintain()
    expect(stream.disk.takeCalls(/^read/)).toEqual([])
  })

  test('is forgotten after a repair, which may restore obsolete messages', async () => {
    const stream = await keyed('a=1 b=1 a=2')
    await stream.log.compact()
    stream.damage(1)
    await stream.read()
    await stream.log.repair(stream.log.damaged[0], Buffer.concat(stream.chunks))
    expect(stream.files(/compacted/)).toEqual([])
  })
})

test.each([
  [1, { compaction }, DELETION_MS, false],
  [1, { compaction }, DELETION_MS + 1, true],
  [0, { compaction }, DELETION_MS + 1, false],
  [1, {}, 1e9, false],
])(
  'a log may miss deletions only if it is compacted, has chunks and is older (%#)',
  async (count, settings, ms, expected) => {
    const { log, site } = await TestStream.of(count, settings)
    site.nowMs += ms
    expect(log.mayMissDeletions).toBe(expected)
  },
)

test.each([
  [0, undefined],
  [2, 1n],
])('with the tracking kept at index %i, the offset at index 2 is %s after compaction (KEYS-4)', async (kept, value) => {
  const stream = await TestStream.of(0, { compaction })
  for (let n = 0; n < 8; n += 1) stream.append(`a=${n}`, [{ kind: 'offset', name: 'c', value: BigInt(n) }])
  await commit(stream.log)
  expect((await stream.log.trackingAt(2)).offsets.get('c'), 'before').toBe(1n)

  stream.log.keepTrackingAt(kept)
  await stream.log.compact()
  expect(await stream.read()).toBe('a=7')
  expect((await stream.log.trackingAt(2)).offsets.get('c')).toBe(value)
  expect((await stream.log.trackingAt(8)).offsets.get('c'), 'at the end').toBe(7n)
})

test('an outdated tracking entry is removed if its successor ends at the kept index (KEYS-4)', async () => {
  const stream = await TestStream.of(0, { compaction })
  for (const value of ['outdated', 'current']) stream.append('m', [{ kind: 'state', name: 'n', value }])
  await commit(stream.log)

  stream.log.keepTrackingAt(2)
  await stream.log.compact()

  expect(stream.bytesOf('0.segment').includes('outdated')).toBe(false)
})
