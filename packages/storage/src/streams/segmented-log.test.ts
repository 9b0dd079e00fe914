import { expect, test, vi } from 'vitest'
import { isPending } from '../../test-support/messages/recording-disk.ts'
import { commit, settled } from '../../test-support/streams/test-store.ts'
import { CHANGES, TestStream } from '../../test-support/streams/test-stream.ts'

test('closing waits for the running write, writes the rest without a callback, and releases everything', async () => {
  const stream = await TestStream.of(1)
  const { log, store, disk } = stream
  let syncs = 0
  log.onSynced = () => (syncs += 1)
  log.reader({ offset: 0 }, () => {})
  const proceed = disk.delayOnce(/^write/)
  await stream.add(1)
  stream.append()
  const closed = store.close()
  expect(await isPending(closed)).toBe(true)
  proceed()
  await closed
  expect([log.syncedIndex, syncs, stream.points('0.index'), store.memoryBytes, disk.openFiles]).toEqual([
    3,
    0,
    [2, 3],
    0,
    0,
  ])
  stream.append()
  const source = await TestStream.of(4)
  expect([log.appendChunks(source.chunks[3]), log.endIndex, store.memoryBytes]).toEqual([true, 3, 0])
})

test('a stream that is removed writes nothing more', async () => {
  const stream = await TestStream.of(3)
  stream.append()
  await stream.store.remove('s')
  expect([stream.disk.takeCalls(CHANGES), stream.store.memoryBytes]).toEqual([[], 0])
})

test('each batch is reported once, however often the log is flushed', async () => {
  const stream = await TestStream.of(1)
  const synced = []
  stream.log.onSynced = () => synced.push(stream.log.syncedIndex)
  stream.log.flush()
  stream.append()
  stream.log.flush()
  await stream.flush()
  expect(synced).toEqual([2])
})

test.each([
  [100, 100_000, false],
  [100, Buffer.poolSize, true],
  [50_000, 100_000, true],
  [50_000, 100_001, false],
])('a replica keeps a chunk of %i bytes in its buffer of %i: %s', async (bytes, bufferBytes, isShared) => {
  const source = await TestStream.of(0)
  source.append('x'.repeat(bytes - 68))
  const received = Buffer.alloc(bufferBytes)
  source.chunks[0].copy(received)
  const { log } = await TestStream.of(0)
  log.appendChunks(received.subarray(0, bytes))
  const batch = log.reader({ index: 0 }, () => {}).read(1)
  expect([batch.bytes.equals(source.chunks[0]), batch.bytes.buffer === received.buffer]).toEqual([true, isShared])
})

test('the common index ends where the other log starts an unknown epoch', async () => {
  const { log } = await TestStream.of(5)

  expect(
    log.commonIndex(
      [
        { epoch: 1, firstIndex: 0 },
        { epoch: 2, firstIndex: 3 },
      ],
      9,
    ),
  ).toBe(3)
})

test('an empty log has a base at index 0', async () => {
  const { log } = await TestStream.of(0)

  expect((await log.base()).index).toBe(0)
})

test('a time is found among cached chunks without a disk read', async () => {
  const stream = await TestStream.of(0)
  stream.log.reader({ offset: 0 }, () => {})
  await stream.add(4)

  expect(await stream.log.offsetAt(stream.site.nowMs - 1000)).toBe(2)
  expect(stream.disk.takeCalls(/^read/)).toEqual([])
})

test('a time after the last chunk maps to the end of a truncated log', async () => {
  const { log, site } = await TestStream.of(4)

  await log.truncate(2)

  expect(await log.offsetAt(site.nowMs + 1)).toBe(2)
})

test.each([
  ['a time', (log) => log.offsetAt(1), 5],
  ['tracking values', async (log) => (await log.trackingAt(2)).offsets.get('c'), 1n],
])('a search for %s continues in the next segment if retention removes the first', async (_, search, expected) => {
  const stream = await TestStream.of(0, { maxBytes: 100 }, { threads: 8 })
  stream.append('m', [{ kind: 'offset', name: 'c', value: 1n }])
  await stream.add(6)
  const proceed = stream.disk.delayOnce(/^read/)
  const found = search(stream.log)

  await commit(stream.log)
  proceed()

  expect(await found).toBe(expected)
})

test('each segment gets one checkpoint, when the stream has become idle', async () => {
  const stream = await TestStream.of(0, { segmentBytes: 812 })

  for (const name of ['0.checkpoint', '8.checkpoint']) {
    for (let second = 0; second < 8; second += 1) {
      await stream.add(1)
      await stream.maintain()
    }
    expect(stream.disk.takeCalls(/^replace .*checkpoint/)).toEqual([])

    await stream.maintain(8)
    expect(stream.disk.takeCalls(/^replace .*checkpoint/)).toEqual([`replace ${name}`])
  }
  expect(stream.points('8.index')).toEqual([10, 12, 14, 16])
})

test('an idle stream writes nothing after a clean restart', async () => {
  const stream = await TestStream.of(5)
  await stream.closeAndRestart()
  stream.disk.takeCalls()

  await stream.maintain(8)

  expect(stream.disk.takeCalls(CHANGES)).toEqual([])
})

test('a commit does not write the index, also after a head truncation', async () => {
  const stream = await TestStream.of(1)
  stream.append('m', [{ kind: 'head', name: '', value: 0n }])
  await commit(stream.log)
  stream.disk.takeCalls()

  stream.append()
  await commit(stream.log)

  expect(stream.disk.takeCalls(/index/)).toEqual([])
})

test('a log that was reset to nothing opens as empty and unverified', async () => {
  const stream = await TestStream.of(3)

  await stream.log.reset()
  await stream.closeAndRestart()

  expect(stream.log.endIndex).toBe(0)
  expect(stream.log.isUnverified).toBe(true)
})

test('marking a verified log as verified does not wait for the disk', async () => {
  const stream = await TestStream.of(1)
  stream.disk.delayOnce(/^write/)
  await stream.add(1)

  expect(await isPending(stream.log.markVerified())).toBe(false)
})

test('the tracking values at the start of a segment do not depend on the previous segment', async () => {
  const stream = await TestStream.of(0)
  stream.append('m', [{ kind: 'offset', name: 'c', value: 1n }])
  await stream.add(6)

  stream.damage(0)

  expect((await stream.log.trackingAt(5)).offsets.get('c')).toBe(1n)
})

test('a search that closing overtakes leaves no file open', async () => {
  const { log, store, disk } = await TestStream.of(12)
  const { promise, resolve } = Promise.withResolvers<undefined>()
  vi.spyOn(disk, 'readFile').mockReturnValueOnce(promise)
  const found = log.offsetAt(1)
  await store.close()

  resolve(undefined)
  await found

  expect(disk.openFiles).toBe(0)
})

test('the time 0 maps to the start of an empty log', async () => {
  const { log } = await TestStream.of(0)

  expect(await log.offsetAt(0)).toBe(0)
})

test('a search for a time in chunks that are truncated meanwhile ends at the new end', async () => {
  const { log, disk, site } = await TestStream.of(4, {}, { threads: 8 })
  const proceed = disk.delayOnce(/^read/)
  const found = log.offsetAt(site.nowMs)
  await settled()

  await log.truncate(3)
  proceed()

  expect(await found).toBe(3)
})
