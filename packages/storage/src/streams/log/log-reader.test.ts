import { chunkBytes, chunkFirstIndex } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { reopenAsCore } from '../../../test-support/streams/test-core.ts'
import { append, commit, keyOf, settled } from '../../../test-support/streams/test-store.ts'
import { ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'
import { LogReader } from './log-reader.ts'

const ALL = Number.POSITIVE_INFINITY

/** The first index of each chunk. */
function indexesOf({ bytes }): number[] {
  const indexes = []
  for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) indexes.push(chunkFirstIndex(bytes, at))
  return indexes
}

/** Returns a reader whose first disk read has ended. */
async function loadedReader({ log, disk }: TestStream, from = { offset: 0 }, onReadable = () => {}) {
  const reader = log.reader(from, onReadable)
  reader.read(ALL)
  await settled()
  disk.takeCalls()
  return reader
}

/** Reads until three attempts in a row return nothing. */
async function drain(reader): Promise<number[]> {
  const indexes = []
  for (let misses = 0; misses < 3; await settled()) {
    const batch = reader.read(ALL)
    misses = batch === undefined ? misses + 1 : 0
    if (batch !== undefined) indexes.push(...indexesOf(batch))
  }
  return indexes
}

function truncateHead({ log }: TestStream, offset: number): Promise<void> {
  append(log, [], [{ kind: 'head', name: '', value: BigInt(offset) }])
  return commit(log)
}

describe('batches', () => {
  test.each([
    [1, [1]],
    [199, [1]],
    [200, [1, 2]],
    [ALL, [1, 2, 3, 4]],
  ])('a batch of at most %d bytes has the chunks %j', async (bytesMax, expected) => {
    const reader = await loadedReader(await TestStream.of(5), { index: 1 })

    expect(indexesOf(reader.read(ALL, bytesMax))).toEqual(expected)
  })

  test('a chunk that reaches beyond the limit is not returned', async () => {
    const stream = await TestStream.of(0)
    append(stream.log, ['a', 'b'])
    await stream.flush()

    expect((await loadedReader(stream)).read(1)).toBeUndefined()
  })

  test('a reader at its limit does not read from disk', async () => {
    const reader = (await TestStream.of(5)).log.reader({ index: 2 }, () => {})

    expect(reader.read(2)).toBeUndefined()
    expect(reader.isLoading).toBe(false)
  })

  test('repeated attempts share one disk read and one callback', async () => {
    const { log, disk } = await TestStream.of(5)
    const onReadable = vi.fn()
    const reader = log.reader({ index: 0 }, onReadable)

    reader.read(ALL)
    reader.read(ALL)
    await settled()

    expect(disk.takeCalls(/^read/)).toHaveLength(1)
    expect(onReadable).toHaveBeenCalledTimes(1)
    expect(reader.isLoading).toBe(false)
  })
})

describe('read-ahead', () => {
  test.each([
    ['is one run, in the next segment', 15, ALL, ['read 5.segment at 12']],
    ['stops at the limit', 15, 5, []],
    ['stops at the end of the log', 5, ALL, []],
  ])('read-ahead %s', async (_, count, limit, expected) => {
    const stream = await TestStream.of(count)
    const reader = await loadedReader(stream)

    for (let i = 0; i < 3; i += 1) {
      reader.read(limit, 1)
      await settled()
    }

    expect(stream.disk.takeCalls(/^read/)).toEqual(expected)
  })

  test.each([
    [100, 12, 2],
    [600, 4, 4],
  ])('chunks of %i bytes are read with little overlap: %i in %i reads', async (bytes, count, reads) => {
    const stream = await TestStream.of(0, ONE_SEGMENT)
    for (let i = 0; i < count; i += 1) stream.append('x'.repeat(bytes - 68))
    await stream.flush()
    let readBytes = 0
    stream.disk.isUnreadable = (name, from, to) => {
      if (name.endsWith('.segment')) readBytes += to - from
      return false
    }

    await stream.read()

    expect(stream.disk.takeCalls(/^read/)).toHaveLength(reads)
    expect(readBytes).toBeLessThan(1.25 * bytes * count)
  })

  test('a replay waits for its share of the disk while queues write', async () => {
    const timers = { after: vi.fn() }
    let writes = 0
    const sharing = { timers, queueWrites: () => (writes += 1) }
    const stream = await TestStream.of(40, {}, { sharing, readBytes: 256 * 1024 })

    const indexes = await drain(await loadedReader(stream))

    expect(timers.after).toHaveBeenCalled()
    expect(indexes.length).toBeLessThan(40)
  })
})

describe('memory', () => {
  test('a read buffer counts while the reader holds it, and is reused only after its last batch is released', async () => {
    const stream = await TestStream.of(5)
    const { store } = stream
    const reader = await loadedReader(stream)
    expect(store.memoryBytes).toBe(1024)
    const [first, second] = [reader.read(1), reader.read(2)]

    reader.close()
    first.release()
    first.release()
    expect(reader.bufferedBytes).toBe(0)
    expect(store.memoryBytes).toBe(0)

    second.release()
    expect(store.cacheBytes).toBe(1024)
  })

  test('synced chunks are cached only while the stream has a reader', async () => {
    const stream = await TestStream.of(0)
    const [first, second] = [0, 0].map((offset) => stream.log.reader({ offset }, () => {}))
    await stream.add(2)

    first.close()
    expect(second.read(ALL).bytes === stream.chunks[0], 'the cached chunk itself').toBe(true)

    second.close()
    expect(stream.store.cacheBytes).toBe(0)

    await stream.add(1)
    expect(stream.store.cacheBytes).toBe(0)
  })

  test('a reader that falls behind the cache continues on disk after the chunks that it has read', async () => {
    const stream = await TestStream.of(2, ONE_SEGMENT)
    const reader = await loadedReader(stream)
    await drain(reader)
    await stream.add(4)
    await drain(reader)

    await stream.add(1)
    stream.store.dropCaches()

    expect(await drain(reader)).toEqual([6])
    expect(stream.disk.takeCalls(/^read/)).toEqual(['read 0.segment at 612'])
  })

  test('a reader that is closed during a disk read keeps nothing, returns nothing and is not called back', async () => {
    const { log } = await TestStream.of(5)
    const onReadable = vi.fn()
    const reader = log.reader({ offset: 0 }, onReadable)
    reader.read(ALL)

    reader.close()

    expect(await drain(reader)).toEqual([])
    expect(reader.bufferedBytes).toBe(0)
    expect(onReadable).not.toHaveBeenCalled()
  })
})

describe('removed chunks', () => {
  test('a reader returns nothing during a truncation, and no truncated chunk afterwards', async () => {
    const stream = await TestStream.of(9)
    const reader = await loadedReader(stream)

    const truncated = stream.log.truncate(7)
    expect(reader.read(ALL)).toBeUndefined()
    await truncated

    expect(await drain(reader)).toEqual([0, 1, 2, 3, 4, 5, 6])
  })

  test('a replication reader stops when retention overtakes it', async () => {
    const stream = await TestStream.of(8)
    const reader = await loadedReader(stream, { index: 0 })

    await truncateHead(stream, 5)

    expect(await drain(reader)).toEqual([])
  })

  test('a head truncation inside a chunk does not change the chunk for replication', async () => {
    const stream = await TestStream.of(0)
    const chunk = append(stream.log, ['a', 'b'])
    await truncateHead(stream, 1)

    const reader = await loadedReader(stream, { index: 0 })

    expect(reader.read(2).bytes).toEqual(chunk)
  })

  test('a consumer continues from its buffer after a short head truncation', async () => {
    const stream = await TestStream.of(5)
    const reader = await loadedReader(stream)

    await truncateHead(stream, 3)

    expect(indexesOf(reader.read(5))).toEqual([3, 4])
  })

  test.each([10, 24])('a consumer does not read the chunks before a head truncation at %i', async (offset) => {
    const stream = await TestStream.of(offset + 2, ONE_SEGMENT)
    const reader = await loadedReader(stream)
    await truncateHead(stream, offset)

    reader.read(offset + 2)
    await settled()

    expect(indexesOf(reader.read(offset + 2))).toEqual([offset, offset + 1])
  })

  test('a reader continues in the new file after compaction has replaced its segment', async () => {
    const stream = await TestStream.of(0, { ...ONE_SEGMENT, compaction: { keyOf } })
    for (let i = 0; i < 14; i += 1) stream.append(i < 10 ? 'plain' : `key=${i}`)
    await commit(stream.log)
    const reader = await loadedReader(stream)
    reader.read(10)

    await stream.log.compact()
    reader.read(ALL)
    await settled()

    expect(indexesOf(reader.read(ALL))).toEqual([13])
  })

  test('a read that fails because retention has removed its segment is not damage', async () => {
    const stream = await TestStream.of(7, { maxBytes: 200 }, { threads: 8 })
    const proceed = stream.disk.delayOnce(/^read/)
    const reader = await loadedReader(stream)

    await commit(stream.log)
    proceed()

    expect(await drain(reader)).toEqual([5, 6])
    expect(stream.log.damaged).toEqual([])
  })
})

describe('damage', () => {
  async function stoppedAtDamage() {
    const stream = await TestStream.of(5)
    stream.damage(1)
    stream.log.onDamage = vi.fn()
    const onReadable = vi.fn()
    const reader = await loadedReader(stream, { offset: 0 }, onReadable)
    await drain(reader)
    onReadable.mockClear()
    return { stream, reader, onReadable }
  }

  test('damage is reported once, and skipping it twice skips nothing else', async () => {
    const { stream, reader } = await stoppedAtDamage()
    expect(stream.log.onDamage.mock.calls).toMatchObject([[{ firstIndex: 1, endIndex: 2 }]])

    reader.skipDamage()
    reader.skipDamage()

    expect(reader.damage).toBeUndefined()
    expect(await drain(reader)).toEqual([2, 3, 4])
  })

  test('a repair wakes the stopped reader, which continues with the repaired chunk', async () => {
    const { stream, reader, onReadable } = await stoppedAtDamage()

    await stream.log.repair(reader.damage, stream.chunks[1])

    expect(onReadable).toHaveBeenCalled()
    expect(reader.damage).toBeUndefined()
    expect(await drain(reader)).toEqual([1, 2, 3, 4])
  })

  test('a head truncation past the damage frees the stopped reader', async () => {
    const { stream, reader } = await stoppedAtDamage()

    await truncateHead(stream, 2)
    reader.read(ALL)

    expect(reader.damage).toBeUndefined()
  })
})

describe('changes during a read', () => {
  test('a reader that jumps to the end during its seek reports no damage', async () => {
    const stream = await TestStream.of(4, ONE_SEGMENT)
    const core = await reopenAsCore(stream)
    const { promise, resolve } = Promise.withResolvers<Buffer>()
    vi.spyOn(stream.disk, 'readFile').mockReturnValueOnce(promise)
    const reader = new LogReader(core, { offset: 0 }, () => {})
    reader.read(ALL)
    await settled()

    core.removedOffset = 4
    reader.read(ALL)
    resolve(stream.bytesOf('0.index'))
    await settled()

    expect(stream.disk.takeCalls(/^read/)).toEqual([])
    expect(reader.damage).toBeUndefined()
  })

  test('buffered chunks are discarded after a truncation, even before the reader is woken', async () => {
    const core = await reopenAsCore(await TestStream.of(5))
    const reader = new LogReader(core, { offset: 0 }, () => {})
    reader.read(ALL)
    await settled()

    await core.writer.truncate(2)

    expect(await drain(reader)).toEqual([0, 1])
  })

  test('a read-ahead in a segment that compaction replaces is not damage', async () => {
    const stream = await TestStream.of(5, { compaction: { keyOf } }, { threads: 8 })
    for (let i = 0; i < 5; i += 1) stream.append(`key=${i}`)
    await commit(stream.log)
    const reader = await loadedReader(stream)
    const proceed = stream.disk.delayOnce(/^read 5/)
    reader.read(ALL, 1)
    await settled()

    await stream.log.compact()
    proceed()
    await settled()

    expect(await drain(reader)).toEqual([1, 2, 3, 4, 9])
  })

  test('a reader at damage that is being removed continues with the next chunk', async () => {
    const stream = await TestStream.of(5)
    stream.damage(0)
    const core = await reopenAsCore(stream)
    const reader = new LogReader(core, { offset: 0 }, () => {})
    await drain(reader)

    core.removedOffset = 1

    expect(await drain(reader)).toEqual([1, 2, 3, 4])
    expect(reader.damage).toBeUndefined()
  })
})

describe('a chunk that is larger than a read buffer', () => {
  async function start() {
    const stream = await TestStream.of(0, ONE_SEGMENT, { cacheBytes: 0 })
    for (let count = 0; count < 2; count += 1) append(stream.log, ['x'.repeat(20_000)])
    await commit(stream.log)
    const mayLoad = vi.fn(() => true)
    return { stream, mayLoad, reader: stream.log.reader({ offset: 0 }, () => {}, mayLoad) }
  }

  test('is loaded only with permission', async () => {
    const { mayLoad, reader } = await start()
    mayLoad.mockReturnValue(false)
    expect(await drain(reader)).toEqual([])
    expect(mayLoad.mock.lastCall[0]).toBeGreaterThan(20_000)

    mayLoad.mockReturnValue(true)
    expect(await drain(reader)).toEqual([0, 1])
  })

  test('is not read ahead, is kept only by its batch, and is freed with that', async () => {
    const { reader } = await start()
    let batch = reader.read(ALL)
    while (batch === undefined) {
      await settled()
      batch = reader.read(ALL)
    }
    await settled()
    expect(reader.bufferedBytes).toBe(0)
    expect(batch.bytes.length).toBeGreaterThan(20_000)

    batch.release()
    expect(batch.bytes.length).toBe(0)
  })
})
