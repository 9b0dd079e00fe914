import { expect, test } from 'vitest'
import { append, readAll } from '../../../test-support/streams/test-store.ts'
import { ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'

const positionOf = (index: number): number => 12 + 100 * index
/** A chunk's header has the length of its entries at this position. The other parts of these chunks have 64 bytes. */
const LENGTH_AT = 36

/** One segment of eight chunks, with seek points at the indexes 4 and 8. */
async function indexed(options = {}) {
  const stream = await TestStream.of(8, ONE_SEGMENT, { indexIntervalBytes: 400, ...options })
  await stream.maintain()
  const segment = stream.bytesOf('0.segment')
  const setLength = (index, bytes) => segment.writeUInt32BE(bytes - 64, positionOf(index) + LENGTH_AT)
  const copy = (from, to) => stream.chunks[from].copy(segment, positionOf(to))
  return { stream, setLength, copy }
}

test.each([
  ['a damaged message', ({ stream }) => stream.damage(1), '0 1-2 2 3 4 5 6 7'],
  ['two damaged messages', ({ stream }) => [1, 2].map((index) => stream.damage(index)), '0 1-4 4 5 6 7'],
  ['a length that leads to no chunk', ({ setLength }) => setLength(1, 150), '0 1-4 4 5 6 7'],
  ['a length that leads past the next seek point', ({ setLength }) => setLength(1, 400), '0 1-4 4 5 6 7'],
  ['a length beyond the segment', ({ setLength }) => setLength(5, 2 ** 31), '0 1 2 3 4 5-8'],
  ['a copy of an earlier chunk', ({ copy }) => copy(1, 2), '0 1 2-3 3 4 5 6 7'],
  [
    'a copy of a chunk beyond the next seek point',
    ({ stream, copy }) => [stream.damage(1), copy(6, 2)],
    '0 1-4 4 5 6 7',
  ],
])('the damage of %s ends at the next chunk that is certain', async (_, damage, expected) => {
  const site = await indexed()
  damage(site)
  expect(await site.stream.read()).toBe(expected)
})

test('seek points that are not written yet limit the damage too, and replace the seek point for the end of the data', async () => {
  const stream = await TestStream.of(3, ONE_SEGMENT)
  await stream.maintain()
  await stream.add(4)
  for (const index of [2, 3]) stream.damage(index)
  expect(await stream.read()).toBe('0 1 2-4 4 5 6')
})

test('a damaged length makes no read larger than the rest of the segment', async () => {
  const { stream, setLength } = await indexed({ readBytes: 200 })
  setLength(6, 201)
  await stream.read(6)
  expect(stream.disk.takeCalls(/^read.* at 612/)).toHaveLength(2) // The run, and the header.
})

test('the chunks before an unreadable sector are read one at a time', async () => {
  const { stream } = await indexed()
  stream.disk.isUnreadable = (name, start, end) => name.endsWith('segment') && start <= 270 && end > 270
  expect(await stream.read()).toBe('0 1 2-3 3 4 5 6 7')
})

test('a chunk that is larger than a read is read whole', async () => {
  const stream = await TestStream.of(1, ONE_SEGMENT, { readBytes: 100 })
  append(stream.log, ['x'.repeat(500)])
  await stream.closeAndRestart()
  expect((await readAll(stream.log, 1)).join()).toBe(`1 ${'x'.repeat(500)}`)
})

test('a replay reads the segment in buffers of the read size, and returns its buffer', async () => {
  const { stream } = await indexed({ readBytes: 300 })
  stream.disk.takeCalls()
  await stream.restart()
  expect(stream.disk.takeCalls(/^read/)).toEqual([0, 12, 312, 612].map((at) => `read 0.segment at ${at}`))
  expect(stream.store.cacheBytes).toBe(300)
})

test('a search finds nothing in a log that is closed meanwhile, and opens no file again', async () => {
  const { stream } = await indexed({ readBytes: 100 })
  const proceed = stream.disk.delayOnce(/^read/)
  const time = stream.log.timeAt(0)
  await stream.maintain()
  await stream.store.remove('s')
  proceed()
  expect([await time, stream.disk.openFiles, stream.log.damaged]).toEqual([undefined, 0, []])
})
