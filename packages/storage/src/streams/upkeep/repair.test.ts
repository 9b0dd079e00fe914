import { chunkEpoch } from '@warren/codec'
import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { reopenAsCore } from '../../../test-support/streams/test-core.ts'
import { commit, keyOf } from '../../../test-support/streams/test-store.ts'
import { CHANGES, TestStream } from '../../../test-support/streams/test-stream.ts'
import { SEGMENT_HEADER_BYTES } from '../files/segment.ts'
import { rebuildIndex } from './repair.ts'

/** The file position after a number of test chunks, which have 100 bytes each. */
const endOfChunks = (count: number) => SEGMENT_HEADER_BYTES + count * 100

/** Seven chunks in two segments. A read has found the damaged ones. */
async function withDamage(indexes: readonly number[], settings = {}): Promise<TestStream> {
  const stream = await TestStream.of(5, settings)
  for (const message of ['5', '6']) stream.append(message, [], 2)
  await stream.flush()
  for (const index of indexes) stream.damage(index)
  await stream.read()
  return stream
}

describe('damaged chunks', () => {
  test.each([
    [0, 2],
    [4, 2],
    [5, 3],
  ])('a repair of chunk %i restores the file exactly, and leaves %i segments', async (index, segments) => {
    const stream = await withDamage([index])
    const { log, chunks } = stream

    expect(await log.repair(log.damaged[0], chunks[index])).toBe(true)

    const stored = ['0.segment', '5.segment'].map((name) => stream.bytesOf(name).subarray(SEGMENT_HEADER_BYTES))
    expect(Buffer.concat(stored).equals(Buffer.concat(chunks))).toBe(true)
    expect(log.segmentCount).toBe(segments)
  })

  test.each([
    [0, 2],
    [1, 3],
  ])('the range %i-%i is refused, because the known damage is 1-2', async (firstIndex, endIndex) => {
    const { log, chunks } = await withDamage([1])

    expect(await log.repair({ ...log.damaged[0], firstIndex, endIndex }, Buffer.concat(chunks))).toBe(false)
  })

  test('an invalid replacement is refused', async () => {
    const { log, chunks } = await withDamage([1])

    expect(await log.repair(log.damaged[0], chunks[1].subarray(0, -1))).toBe(false)
  })

  test('other damage in the segment is carried over unchanged', async () => {
    const stream = await withDamage([0, 3])
    const { log } = stream
    const rest = stream.bytesOf('0.segment').toString('hex', endOfChunks(1))

    await log.repair(log.damaged[0], stream.chunks[0])

    expect(stream.bytesOf('0.segment').toString('hex', endOfChunks(1))).toBe(rest)
    expect(stream.points('0.index')).toEqual([2, 3, 4, 5])
    expect(await stream.read()).toBe('0 1 2 3-4 4 5 6')
  })

  test('a chunk that the other replica has compacted away leaves a gap', async () => {
    const stream = await withDamage([2], { compaction: { keyOf } })

    await stream.log.repair(stream.log.damaged[0], Buffer.alloc(0))

    expect(await stream.read()).toBe('0 1 3 4 5 6')
    expect(stream.bytesOf('0.segment').length).toBe(endOfChunks(4))
  })

  test('at the end of a segment, such a chunk becomes an empty chunk of its epoch', async () => {
    const stream = await withDamage([4], { compaction: { keyOf } })

    await stream.log.repair(stream.log.damaged[0], Buffer.alloc(0))

    expect(await stream.read()).toBe('0 1 2 3 5 6')
    expect(chunkEpoch(stream.bytesOf('0.segment'), endOfChunks(4))).toBe(1)
  })

  test.each([/^replace 7/, /^write repair/])('a full disk at %s postpones the repair', async (call) => {
    const stream = await withDamage([5])
    const { log, disk } = stream
    disk.failOnce(call, new DiskFullError('full'))

    await expect(log.repair(log.damaged[0], stream.chunks[5])).rejects.toThrow('cannot be rewritten')

    expect(log.damaged).toHaveLength(1)
    expect(stream.files(/tmp/)).toEqual([])
  })

  test('a repair does not touch the files of a closed log', async () => {
    const { log, store, disk, chunks } = await withDamage([1])
    await store.close()
    disk.takeCalls()

    await expect(log.repair(log.damaged[0], chunks[1])).rejects.toThrow('cannot be rewritten')

    expect(disk.takeCalls()).toEqual([])
  })
})

describe('lost indexes', () => {
  test('a lost index is rebuilt once, with a seek point after the damage that the rebuild finds', async () => {
    const stream = await TestStream.of(7)
    stream.setFile('0.index', undefined)
    await stream.read()
    stream.damage(2)

    await stream.maintain(3)

    expect(stream.points('0.index')).toEqual([2, 3, 5])
    expect(stream.log.damaged).toMatchObject([{ firstIndex: 2, endIndex: 3 }])
    expect(stream.disk.takeCalls(/^replace/)).toEqual(['replace 0.index'])
  })

  test.each([0, 5])('a read from offset %i causes no rebuild of an intact index', async (offset) => {
    const stream = await TestStream.of(8)

    await stream.read(offset)
    await stream.maintain()

    expect(stream.disk.takeCalls(/^replace/)).toEqual([])
  })

  test('the index of a segment that retention removes is not rebuilt', async () => {
    const stream = await TestStream.of(7, { maxBytes: 200 })
    stream.setFile('0.index', undefined)
    await stream.read()

    await commit(stream.log)

    expect(stream.files(/^0/)).toEqual([])
  })

  test('a segment that a truncation has made the last one needs no rebuild', async () => {
    const stream = await TestStream.of(7)
    stream.setFile('0.index', undefined)
    const core = await reopenAsCore(stream)
    await core.writer.truncate(3)
    stream.disk.takeCalls()

    await rebuildIndex(core, core.directory.segments[0])

    expect(stream.disk.takeCalls(CHANGES)).toEqual([])
  })
})
