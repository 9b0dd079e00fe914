import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { reopenAsCore } from '../../../test-support/streams/test-core.ts'
import { TestStream } from '../../../test-support/streams/test-stream.ts'
import { rewriteSegments } from './segment-rewrite.ts'

/** Three segments. `rewrite` copies the first `count` of them into one, and gives up if `meanwhile` returns false. */
async function setUp() {
  const stream = await TestStream.of(12)
  const core = await reopenAsCore(stream)
  const rewrite = (count: number, meanwhile = async () => true) => {
    const sources = core.directory.segments.slice(0, count)
    return rewriteSegments(core, sources, 'copy.tmp', async (output) => {
      for (const chunk of stream.chunks.slice(0, sources.at(-1).end.index)) output.addChunk(chunk)
      return (await meanwhile(core)) !== false
    })
  }
  return { stream, core, rewrite }
}

test.each([
  [1, [2, 4, 5]],
  [2, [2, 4, 6, 8, 10]],
])('a rewrite of %i segments has all chunks and the seek points %j', async (count, points) => {
  const { stream, core, rewrite } = await setUp()

  await rewrite(count)
  await core.directory.close()

  expect(stream.points('0.index')).toEqual(points)
  expect(stream.bytesOf('0.segment').length).toBe(12 + count * 500)
  expect(stream.disk.openFiles).toBe(0)
})

test.each([
  ['the caller gives up', async () => false],
  ['the log is truncated', ({ writer }) => writer.truncate(11)],
  ['a source is removed', ({ directory }) => directory.removeSegment(directory.segments[0])],
])('nothing is replaced if %s meanwhile', async (_, meanwhile) => {
  const { stream, rewrite } = await setUp()

  expect(await rewrite(2, meanwhile)).toBeUndefined()
  expect(stream.files(/^5.segment|tmp/)).toEqual(['5.segment'])
})

test('if the new name cannot be synced, the sources stay and the store fails, even on a full disk', async () => {
  const { stream, rewrite } = await setUp()
  stream.disk.failOnce(/^sync directory/, new DiskFullError('full'))

  await rewrite(2)

  expect(stream.disk.takeCalls(/^remove/)).toEqual([])
  expect(stream.site.failures).toHaveLength(1)
})

test('a write that fails after the log has closed does not fail the store', async () => {
  const { stream, rewrite } = await setUp()
  stream.disk.failOnce(/^write/, new Error('ENOENT'))

  await rewrite(1, ({ writer }) => writer.jobs.close())

  expect(stream.site.failures).toEqual([])
})

test('a merged segment that was truncated and rewritten does not replace its new successor', async () => {
  const { core, rewrite } = await setUp()
  await rewrite(2)
  await core.writer.truncate(3)
  await core.writer.roll()

  const rewritten = await rewrite(1)

  expect(rewritten.replaces(core.directory.segments[1])).toBe(false)
})

test('cached chunks after the rewritten segments stay in the cache', async () => {
  const stream = await TestStream.of(5)
  stream.damage(1)
  await stream.read()
  const reader = stream.log.reader({ index: 5 }, () => {})
  await stream.add(1)

  await stream.log.repair(stream.log.damaged[0], stream.chunks[1])

  expect(reader.read(6)?.bytes).toEqual(stream.chunks[5])
})
