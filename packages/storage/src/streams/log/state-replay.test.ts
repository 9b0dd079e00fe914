import { expect, test } from 'vitest'
import { reopenAsCore } from '../../../test-support/streams/test-core.ts'
import { append, commit } from '../../../test-support/streams/test-store.ts'
import { ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'
import { StreamState } from '../files/stream-state.ts'

/** Chunk `n` stores the offset `n` for a consumer. */
async function addOffsets(stream: TestStream, count: number): Promise<void> {
  for (let i = 0; i < count; i += 1)
    stream.append('m', [{ kind: 'offset', name: 'c', value: BigInt(stream.log.endIndex) }])
  await stream.flush()
}

/** Eight chunks, with a checkpoint after the sixth. */
async function withCheckpoint(): Promise<TestStream> {
  const stream = await TestStream.of(0, ONE_SEGMENT)
  await addOffsets(stream, 6)
  await stream.closeAndRestart()
  await addOffsets(stream, 2)
  return stream
}

test.each([3, 6, 7, 8])('the tracking values at index %i ignore later chunks and checkpoints', async (index) => {
  const { log } = await withCheckpoint()

  expect((await log.trackingAt(index)).offsets.get('c')).toBe(BigInt(index - 1))
})

test('a checkpoint supplies the tracking values of a chunk that is damaged later', async () => {
  const stream = await withCheckpoint()

  stream.damage(5)

  expect((await stream.log.trackingAt(6)).offsets.get('c')).toBe(5n)
})

test('if the state of the first segment is lost, its own tracking entries are still returned', async () => {
  const stream = await TestStream.of(5, { maxBytes: 100 })
  await addOffsets(stream, 3)
  await commit(stream.log)

  stream.setFile('5.state', undefined)

  expect((await stream.log.trackingAt(7)).offsets.get('c')).toBe(6n)
  await expect(stream.restart()).rejects.toThrow('the stored offsets and sequences are lost')
})

test('a checkpoint that lies inside a chunk is ignored', async () => {
  const stream = await TestStream.of(0)
  append(stream.log, ['a', 'b'])
  const { directory, replay } = await reopenAsCore(stream)
  const checkpoint = Object.assign(new StreamState(), { index: 1, offset: 1 })
  checkpoint.offsets.set('stale', 1n)
  await directory.writeState(directory.segments[0], 'checkpoint', checkpoint)

  expect((await replay.within(directory.segments[0], 2)).offsets.size).toBe(0)
})
