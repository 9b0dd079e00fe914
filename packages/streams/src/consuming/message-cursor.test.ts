import { Sections } from '@warren/amqp10-codec'
import { SUB_BATCH_PLAIN_BYTES_MAX } from '@warren/codec'
import { ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, FakeStream, fakeNode, simpleEntry, subBatch } from '../../test-support/stream-fakes.ts'
import { SubBatchCache } from '../access/sub-batch-cache.ts'
import { MessageCursor } from './message-cursor.ts'

const GZIP = 1

function setUp(batches: Buffer[], position = 0, options = {}) {
  const node = fakeNode()
  const stream = new FakeStream(...batches)
  const cache = new SubBatchCache(node.account, (_compression, data) => ok(Buffer.from(data)))
  const unpacked = []
  const open = (...start) => unpacked[unpacked.push(cache.open(...start)) - 1]
  const filters = { filters: [], values: new Set(), matchesUnfiltered: false, ...options }
  const cursor = new MessageCursor(stream, position, filters, {}, { ...node, subBatches: { open } })
  /** Steps to the end, or over `count` messages. A gap is its size in brackets. */
  const read = (count = Number.POSITIVE_INFINITY): string => {
    const seen = []
    for (let step = '', left = count; left > 0 && step !== 'idle';) {
      step = cursor.step()
      if (cursor.gap !== 0) seen.push(`(${cursor.gap})`)
      if (step !== 'message') continue
      seen.push(`${cursor.offset}:${cursor.source.toString('latin1', cursor.start, cursor.end)}`)
      left -= 1
    }
    return seen.join(' ')
  }
  return { node, stream, cursor, unpacked, read, cached: () => node.account.bytesOf('cache') }
}

/** An AMQP 1.0 message whose header section and message annotations have this size, with or without a body. */
function withHeaders(bytes: number, hasBody = true): Buffer {
  const annotations = Buffer.alloc(bytes)
  Buffer.from([0, 0x53, 0x72, 0xd1, 0, 0, 0, 0, 0, 0, 0, 2, 0xa3, 1, 0x78, 0xb0]).copy(annotations)
  annotations.writeUInt32BE(bytes - 8, 4)
  annotations.writeUInt32BE(bytes - 20, 16)
  return simpleEntry(Buffer.concat([annotations, Buffer.from(hasBody ? [0, 0x53, 0x75, 0xa0, 1, 0x62] : [])]))
}

describe.each([0, GZIP])('with the compression %i', (compression) => {
  const batches = [
    Buffer.concat([chunkOf(0, ['a', 'b']), chunkOf(2, [subBatch([...'cde'], compression), 'f'])]),
    chunkOf(8, [subBatch([...'gh'], compression)]),
  ]
  const ALL = '0:a 1:b 2:c 3:d 4:e 5:f (2) 8:g 9:h'.split(' ')

  test.each([0, 1, 2, 3, 4, 5, 6])('a cursor from offset %i returns each later message and gap', (position) => {
    const { read, cursor, stream, cached } = setUp(batches, position)
    expect([read(), cursor.position, stream.unreleased, cached()]).toEqual([ALL.slice(position).join(' '), 10, 0, 0])
  })

  test('a cursor moves within its batch, and up to the end of it', () => {
    const { read, cursor, cached } = setUp(batches)
    read(3)
    expect([cursor.moveTo(4), read(1), cursor.moveTo(3), cached(), read(1)]).toEqual([true, '4:e', true, 0, '3:d'])
    expect([cursor.moveTo(0), read(3), cursor.moveTo(7), cursor.moveTo(6)]).toEqual([true, '0:a 1:b 2:c', false, true])
    expect([read(1), cursor.moveTo(7), read()]).toEqual(['(2) 8:g', false, '9:h'])
    expect([cursor.moveTo(9), cursor.moveTo(10)]).toEqual([false, true])
  })

  test.each(['releaseBatch', 'close'])('%s releases all memory', (method) => {
    const { read, cursor, stream, cached } = setUp(batches)
    read(3)
    expect([cursor[method](), stream.listeners.size]).toEqual(method === 'close' ? [undefined, 0] : [3, 1])
    expect([stream.unreleased, cached(), cursor.source.length]).toEqual([0, 0, 0])
    expect(read()).toBe('(5) 8:g 9:h') // A real reader would go back to the returned offset.
  })

  test('the work of a step is its message, and the sub-batch that it has unpacked', () => {
    const { read, cursor } = setUp(batches, 1)
    const work = [1, 1, 1, 9].map((count) => read(count) && cursor.workBytes)
    expect(work).toEqual([1, 16, 1, 0])
  })
})

test('a sub-batch that the node has reclaimed is unpacked again, unless the cursor has moved past it', () => {
  const { read, cursor, unpacked } = setUp([chunkOf(0, [subBatch([...'abcd'], GZIP), 'e', 'f'])])
  const reclaim = () => unpacked.at(-1).value.reclaim()
  read(1)
  reclaim()
  expect(read(1)).toBe('1:b')
  reclaim()
  cursor.moveTo(5)
  expect(read()).toBe('5:f')
})

test('a sub-batch is released as soon as the cursor has left it', () => {
  const { read, cached } = setUp([chunkOf(0, [subBatch([...'ab'], GZIP), 'c'])])
  expect([read(2), cached(), read(1), cached()]).toEqual(['0:a 1:b', 10, '2:c', 0])
})

test('a cursor releases a sub-batch once, because other cursors may share it', () => {
  const { read, cursor, unpacked, cached } = setUp([chunkOf(0, [subBatch([...'ab'], GZIP), 'c'])])
  read(1)
  const release = vi.spyOn(unpacked[0].value, 'release')
  read()
  cursor.close()
  expect([release.mock.calls.length, cached()]).toEqual([1, 0])
})

test.each([3, 4])('entries before the offset %i are neither reported as unreadable nor read again', (position) => {
  const chunk = chunkOf(0, [subBatch([...'abc'], 7), 'd#us', 'e#eu'])
  const { read } = setUp([chunk], position, { values: new Set(['eu']), matchesUnfiltered: true })
  expect(read()).toBe('4:e')
})

test('a cursor passes the messages that retention has removed, and forgets a message on request', () => {
  const { read, cursor, stream } = setUp([chunkOf(0, ['a'])])
  stream.firstOffset = 5
  read(1)
  cursor.forgetMessage()
  expect([cursor.source.length, read(), cursor.position]).toEqual([0, '(4)', 5])
})

test('a cursor beyond the end of its chunks stays where it is', () => {
  const { read, cursor, stream } = setUp([], 5)
  stream.batches.push(chunkOf(0, [...'abcdefg']))
  expect([cursor.moveTo(5), read(1), cursor.moveTo(6), read()]).toEqual([true, '5:f', true, '6:g'])
})

test.each([
  [false, '0:a'],
  [true, '0:a 2:c 3:d'],
])('filter values select entries, and those without a value on request: %s', (matchesUnfiltered, expected) => {
  const chunks = [chunkOf(0, ['a#eu', 'b#us', subBatch([...'cd']), 'e#us'])]
  const { read, cursor } = setUp(chunks, 0, { values: new Set(['eu']), matchesUnfiltered })
  expect([read(), cursor.position]).toEqual([expected, 5])
})

describe('filters', () => {
  const filter = (matches, passes = 1) => ({ passes, matches })

  test('must all match, see an entry that is not AMQP 1.0 as an empty message, and skip a reread message', () => {
    const seen = []
    const noting = filter((sections) => seen.push(sections.end - sections.start) > 0)
    const chunks = [chunkOf(0, [withHeaders(30), 'raw'])]
    const { read, cursor } = setUp(chunks, 0, { filters: [noting, filter(() => false)] })
    expect([read(), seen]).toEqual(['', [36, 5]])
    const again = setUp(chunks, 1, { filters: [filter(() => false)] })
    again.cursor.isRereading = true
    expect([again.read(), cursor.position]).toEqual(['1:raw', 2])
  })

  test.each([true, false])('count four times for each byte of headers, with a body: %s', (hasBody) => {
    const { read, cursor } = setUp([chunkOf(0, [withHeaders(30, hasBody)])], 0, { filters: [filter(() => true)] })
    read(1)
    expect(cursor.workBytes).toBe((hasBody ? 36 : 30) + 4 * 30)
  })

  test.each([
    [[100], 262_144],
    [[10, 6], 524_288],
  ])('with the passes %j read at most %i bytes of headers, and report a larger message', (passes, bytesMax) => {
    const filters = passes.map((count) => filter(vi.fn(), count))
    const { read, cursor, node } = setUp([chunkOf(0, [withHeaders(bytesMax), withHeaders(bytesMax + 1)])], 0, {
      filters,
    })
    const text = read(1).slice(0, 200)
    expect(text).toContain(`the headers are too large for the filter: ${bytesMax + 1} bytes, at most ${bytesMax}`)
    expect([cursor.offset, node.log.warn.mock.calls.length]).toEqual([1, 1])
  })
})

test.each([0, 1])('a sub-batch that cannot be unpacked is one message with its bytes, from offset %i', (position) => {
  const { read, cursor } = setUp([chunkOf(0, [subBatch([...'abc'], 7), 'd'])], position)
  expect(read(1)).toMatch(new RegExp(`^${position}:.*x-stream-error.*unsupported compression 7.*x-stream-records`, 's'))
  const sections = new Sections()
  expect([sections.scan(cursor.source, cursor.start, cursor.end), sections.dataBytes]).toEqual([true, 15])
  expect([cursor.workBytes, read()]).toEqual([SUB_BATCH_PLAIN_BYTES_MAX, '3:d'])
})

test('a cursor passes the removed messages of a stream that has no later ones', () => {
  const { stream, read, cursor } = setUp([])
  stream.firstOffset = 4
  expect(read()).toBe('(4)')
  expect(cursor.position).toBe(4)
})
