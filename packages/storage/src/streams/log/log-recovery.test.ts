import { crc32 } from 'node:zlib'
import { SILENT_LOG } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { CHANGES, ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'

const appendTo = (stream, name, bytes) => stream.setFile(name, Buffer.concat([stream.bytesOf(name), bytes]))

/** Restarts the stream, and returns the changes of its recovery. */
async function recovery(stream: TestStream): Promise<string[]> {
  stream.disk.takeCalls()
  await stream.restart()
  return stream.disk.takeCalls(CHANGES)
}

test('the recovery of a closed log changes no file, and neither does its upkeep', async () => {
  const stream = await TestStream.of(8)
  await stream.store.close()
  expect(await recovery(stream)).toEqual([])
  await stream.maintain()
  await stream.store.close()
  expect(stream.disk.takeCalls(CHANGES)).toEqual([])
})

test('chunks after the last seek point are written again, because they may be only in the page cache', async () => {
  const stream = await TestStream.of(1, ONE_SEGMENT, { readBytes: 300 })
  await stream.maintain()
  await stream.add(5)
  expect(await recovery(stream)).toEqual([112, 412].flatMap((at) => [`write 0.segment at ${at}`, 'sync 0.segment']))
  await stream.add(1)
  await stream.maintain()
  expect([stream.log.isUnverified, stream.points('0.index')]).toEqual([false, [1, 3, 5, 7]])
})

test('the last seek point is written again before its segment is complete, for the same reason', async () => {
  const stream = await TestStream.of(5)
  await stream.maintain()
  await stream.restart()
  stream.disk.takeCalls()
  await stream.add(1)
  expect([stream.disk.takeCalls(/^write 0/), stream.points('0.index')]).toEqual([['write 0.index at 64'], [2, 4, 5]])
})

test.each([
  [3, 'truncate 0.index to 64', [2, 3, 4]],
  [0, 'truncate 0.index to 0', [1]],
])('invalid seek points after %i chunks are cut off', async (count, call, points) => {
  const stream = await TestStream.of(count)
  await stream.log.markVerified()
  await stream.maintain()
  appendTo(stream, '0.index', Buffer.alloc(32, 1))
  expect(await recovery(stream)).toEqual([call])
  await stream.add(1)
  await stream.maintain()
  expect(stream.points('0.index')).toEqual(points)
})

test('a lost index of the last segment is written again once', async () => {
  const stream = await TestStream.of(3)
  stream.setFile('0.index', undefined)
  expect(await recovery(stream)).toEqual(['replace 0.index', 'write 0.segment at 12', 'sync 0.segment'])
  await stream.maintain()
  expect([stream.disk.takeCalls(CHANGES), stream.points('0.index')]).toEqual([
    ['write 0.index at 0', 'sync 0.index'],
    [2, 3],
  ])
})

test('a torn write is reported and cut off after the log has become unverified (STREAMLOG-5)', async () => {
  const warnings = []
  const stream = await TestStream.of(2, {}, { log: { ...SILENT_LOG, warn: (_text, fields) => warnings.push(fields) } })
  await stream.maintain()
  appendTo(stream, '0.segment', stream.chunks[1].subarray(0, 70))
  expect(await recovery(stream)).toEqual(['replace cut', 'truncate 0.segment to 212'])
  expect(warnings).toEqual([{ directory: 's', offset: 2, bytes: 70 }])
  await stream.restart()
  expect(stream.log).toMatchObject({ endIndex: 2, isUnverified: true, isOnlyCut: true })
  await stream.log.markUnverified()
  expect(stream.log.isOnlyCut).toBe(false)
})

test('the loss of the only segment is more than a torn write (STREAMLOG-6)', async () => {
  const stream = await TestStream.of(1)
  stream.setFile('0.segment', undefined)
  await stream.restart()
  expect([stream.files(), stream.log.isUnverified, stream.log.isOnlyCut]).toEqual([['cut'], true, false])
})

test('the leftovers of interrupted changes are removed without making the log unverified, and other files stay', async () => {
  const stream = await TestStream.of(7)
  const files = stream.files()
  const ofSegment = (name, ending) => stream.fullName(name).replace(/\d+\.segment$/, ending)
  const leftovers = [ofSegment('0.segment', '0.checkpoint'), ofSegment('5.segment', '1.index'), 'compaction.tmp']
  for (const name of [...leftovers, 'notes.txt']) stream.disk.files.set(name, Buffer.alloc(32))
  await stream.restart()
  expect([stream.files(), stream.log.isUnverified, stream.log.isOnlyCut]).toEqual([
    [...files, 'notes.txt'],
    false,
    false,
  ])
})

test('segments are ordered by index, whatever the order of the directory', async () => {
  const stream = await TestStream.of(12)
  stream.disk.list = async () => [...stream.disk.files.keys()].sort().reverse()
  await stream.restart()
  expect(await stream.read(8)).toBe('8 9 10 11')
})

test('a segment of a newer format is refused, but a damaged header is ignored', async () => {
  const stream = await TestStream.of(2)
  const header = stream.bytesOf('0.segment')
  header.writeUInt32BE(2, 4)
  await stream.restart()
  expect(await stream.read()).toBe('0 1')
  const segment = stream.bytesOf('0.segment')
  segment.writeUInt32BE(crc32(segment.subarray(0, 8)), 8)
  await expect(stream.restart()).rejects.toThrow('has format 2; this version reads up to 1')
})

describe('a checkpoint', () => {
  /** The checkpoint is at index 4, and each chunk stores its own index. */
  async function withCheckpoint() {
    const stream = await TestStream.of(0, ONE_SEGMENT)
    for (let n = 0; n < 6; n += 1) {
      stream.append(`${n}`, [{ kind: 'offset', name: `chunk ${n}`, value: 0n }])
      await stream.flush()
      await stream.maintain(n === 3 ? 5 : 1)
    }
    return stream
  }

  test('replaces the chunks before it, and the chunks after it are applied', async () => {
    const stream = await withCheckpoint()
    stream.damage(3)
    expect(await recovery(stream)).toEqual([])
    expect([stream.log.tracking.offsets.size, stream.log.damaged]).toEqual([6, []])
  })

  test('is removed if it lies beyond the index, and the state is computed from the chunks', async () => {
    const stream = await withCheckpoint()
    stream.setFile('0.index', stream.bytesOf('0.index').subarray(0, 32))
    expect((await recovery(stream)).slice(0, 2)).toEqual(['remove 0.checkpoint', 'sync directory'])
    expect([stream.log.tracking.offsets.size, stream.log.endIndex]).toEqual([6, 6])
  })
})
