import * as Amqp10 from '@warren/amqp10-codec'
import { ByteWriter } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { FakeStream, fakeNode } from '../../test-support/stream-fakes.ts'
import { ContentCache } from './content-cache.ts'

function setUp() {
  const { log } = fakeNode()
  const cache = new ContentCache(4_096, log)
  const stream = new FakeStream()
  const convert = (offset: number, source: Buffer, isForGroup = false): Buffer => {
    cache.convert({ offset, source, start: 0, end: source.length }, cache.formatOf(stream, isForGroup))
    return cache.source.subarray(cache.start, cache.end)
  }
  return { log, convert }
}

describe.each([10, 100_000])('a message of %i bytes', (bytes) => {
  const body = (text: string) => Buffer.alloc(bytes, text)

  test('is converted once for all consumers', () => {
    const { convert } = setUp()
    convert(0, Buffer.alloc(1_000))
    const first = convert(1, body('one'))
    convert(2, body('two'))
    const again = convert(1, body('one'))

    expect(again.buffer === first.buffer, 'the same memory').toBe(true)
    expect(again.byteOffset).toBe(first.byteOffset)
  })

  test('has the same content whatever was converted before', () => {
    const { convert } = setUp()
    convert(0, body('other'))
    for (const offset of [1, 2]) convert(offset, Buffer.from('small'))
    expect(convert(2 ** 20, body('own')).equals(setUp().convert(2 ** 20, body('own')))).toBe(true)
  })

  test('names its partition only for a group', () => {
    const { convert } = setUp()
    expect(convert(0, body('x'), false).includes('x-stream-partition')).toBe(false)
    expect(convert(0, body('x'), true).includes('x-stream-partition')).toBe(true)
  })
})

test('a long replay neither grows the cache without a limit nor changes earlier content', () => {
  const { convert } = setUp()
  const first = convert(0, Buffer.from('first'))
  const filler = Buffer.alloc(50_000)
  for (let offset = 1; offset <= 100; offset += 1) convert(offset, filler)

  const again = convert(0, Buffer.from('first'))

  expect(again).toEqual(first)
  expect(again.buffer.byteLength).toBeLessThan(100 * filler.length)
})

test('headers that exceed the frame size are logged once for a stream', () => {
  const { convert, log } = setUp()
  const writer = new ByteWriter()
  Amqp10.writeDescriptor(writer, Amqp10.Descriptor.APPLICATION_PROPERTIES)
  Amqp10.writeValue(writer, { type: 'map', value: [[Amqp10.stringValue('h'), Amqp10.stringValue('v'.repeat(5_000))]] })
  Amqp10.writeDescriptor(writer, Amqp10.Descriptor.DATA)
  Amqp10.writeBinary(writer, Buffer.from('body'))

  for (const offset of [3, 4]) convert(offset, writer.view())

  expect(log.warn.mock.calls).toMatchObject([[expect.stringContaining('frame_max'), { stream: 's', offset: 3 }]])
})
