import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { FRAME_END, FRAME_OVERHEAD_BYTES } from '../frames/frame.ts'
import { CLASS_BASIC } from '../generated/method-ids.ts'
import {
  contentHeaderOffset,
  contentIsPersistent,
  copyBodyPart,
  encodeBodyFrames,
  encodeContent,
  readContentProperties,
} from './content.ts'
import { contentFramesEnd, EXTENSION_AMQP10, endExtension } from './content-extension.ts'
import { rewriteContent } from './content-rewriter.ts'
import { contentHasFullFrames, deliverPrefix, writeDelivery } from './delivery-writer.ts'
import { readContentHeader, repairHeaders } from './header-lookup.ts'
import { PropertyEditor } from './property-editor.ts'
import { PropertyScan } from './property-scan.ts'

const hex = (digits: string) => Buffer.from(digits.replaceAll(' ', ''), 'hex')

/** A content with these encoded flags and properties, and four bytes in each body frame. */
function contentOf(propertiesHex: string, body = ''): Buffer {
  const properties = hex(propertiesHex)
  const writer = new ByteWriter()
  writer.bytes(hex('00 00 00 ce 02 0000')) // An empty address, and the start of the header frame.
  writer.u32(12 + properties.length)
  writer.u32(CLASS_BASIC << 16)
  writer.u64(body.length)
  writer.bytes(properties)
  writer.u8(FRAME_END)
  encodeBodyFrames(Buffer.from(body), 0, 4, writer)
  return writer.toBuffer()
}

test.each([
  [0, 99, 'abcdefghij'],
  [1, 2, 'bc'],
  [5, 4, 'fghi'],
  [5, 99, 'fghij'],
  [11, 1, ''],
])('the part of a body from %i with at most %i bytes is %j, without the extension', (from, bytesMax, expected) => {
  const writer = new ByteWriter()
  writer.bytes(contentOf('0000', 'abcdefghij'))
  const payload = writer.length
  writer.longstr('extension payload')
  endExtension(EXTENSION_AMQP10, payload, writer)

  expect(copyBodyPart(writer.view(), 0, writer.length, { from, bytesMax }).toString()).toBe(expected)
})

test('a part of a body stops at the end of the range', () => {
  const content = contentOf('0000', 'abcdefgh')
  const firstFrameEnd = content.length - 4 - FRAME_OVERHEAD_BYTES

  expect(copyBodyPart(content, 0, firstFrameEnd, { from: 0, bytesMax: 8 }).toString()).toBe('abcd')
})

test('the frames of a content without an extension end with the content', () => {
  const content = contentOf('0000', 'body')

  expect(contentFramesEnd(content, content.length)).toBe(content.length)
})

test('priority 2 is not mistaken for the persistent delivery mode', () => {
  expect(contentIsPersistent(contentOf('0800 02'), 0)).toBe(false)
})

test('the delivery mode is found after a second word of flags', () => {
  expect(contentIsPersistent(contentOf('1001 0000 02'), 0)).toBe(true)
})

test('bytes after the last property are an error', () => {
  expect(readContentProperties(contentOf('1000 02 00'), 0)).toEqual(fail({ kind: 'trailingBytes', bytes: 1 }))
})

test('a header frame whose second word of flags is missing is malformed', () => {
  const payload = hex('003c 0000 0000000000000000 1001')

  expect(new PropertyScan().scan(payload, 0, payload.length)).toBe(false)
})

test('a stored content whose second word of flags is missing is rewritten without properties', () => {
  const content = contentOf('0001', 'body')
  const writer = new ByteWriter()

  rewriteContent(content, 0, content.length, {}, writer)

  expect(writer.view()).toEqual(contentOf('0000', 'body'))
})

test.each([
  ['a malformed value is void', '2000 00000008 0161 41 00000001 3f', { type: 'void' }],
  ['a timestamp is not read as a table', '0040 00000004 0161 7401', undefined],
  ['the property after the table is not read as an entry', '2400 00000000 0161', undefined],
])('in a header lookup, %s', (_, properties, expected) => {
  expect(readContentHeader(contentOf(properties), 0, 'a')).toEqual(expected)
})

test.each([
  ['a timestamp and a type that resemble a malformed table', '0060 00000008 0161 41 00 00 00 01 3f'],
  ['a table that exceeds its frame', '2000 00000009 0161 41 00000001 3f'],
  ['an entry that exceeds its table', '2000 00000008 0161 41 00000002 3f'],
])('the repair of headers does not change %s', (_, properties) => {
  const content = contentOf(properties)

  repairHeaders(content, contentHeaderOffset(content, 0))

  expect(content).toEqual(contentOf(properties))
})

test('an edit of properties inside a larger buffer keeps the other properties', () => {
  const source = hex('ff 0808 03 01ff ff')
  const editor = new PropertyEditor(source, 1, source.length - 1)
  const writer = new ByteWriter()

  editor.write({ ...editor.original, timestamp: 9 }, writer)

  expect(writer.view()).toEqual(hex('0848 03 0000000000000009 01ff'))
})

test('an editor treats malformed properties as absent', () => {
  expect(new PropertyEditor(hex('0800'), 0, 2).original).toEqual({})
})

test.each([
  [4088, true],
  [4089, false],
])('a body frame of %i bytes suits a frame_max of 4,096: %s', (bytes, expected) => {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: '', properties: {}, body: Buffer.alloc(bytes) }, writer)
  const page = Buffer.concat([writer.view(), Buffer.alloc(8, 0xff)])

  expect(contentHasFullFrames(page, 0, writer.length, 4096)).toBe(expected)
})

test('a delivery does not write beyond its end', () => {
  const content = contentOf('0000', 'body')
  const target = Buffer.alloc(100, 0xff)

  const end = writeDelivery(target, 0, deliverPrefix(1, 'c'), 1, false, content, 0, content.length)

  expect(target.subarray(end)).toEqual(Buffer.alloc(100 - end, 0xff))
})
