import { expect, test } from 'vitest'
import { isPending } from '../../test-support/messages/recording-disk.ts'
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
  expect([log.syncedIndex, syncs, stream.marks('0.index'), store.memoryBytes, disk.openFiles]).toEqual([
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
