import { ByteWriter, contentFramesEnd, copyBody, longstr, rewriteContent } from '@warren/codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ContentToMessage, MessageToContent, Sections, stringValue, symbolValue, writeValue } from '../index.ts'
import { Reader } from '../values/reader.ts'
import { SIMPLE_VALUE, VALUE } from '../values/value.arbitrary.ts'
import { appendOriginal, isValidOriginal } from './original-message.ts'

const section = (code, value) => ({ type: 'described', descriptor: { type: 'ulong', value: code }, value })
const mapOf = (key, value) =>
  fc.array(fc.tuple(key, value), { maxLength: 3 }).map((entries) => ({ type: 'map', value: entries }))
const some = (code, value, maxLength = 1) =>
  fc.array(
    value.map((each) => section(code, each)),
    { maxLength },
  )
const LIST = fc.array(SIMPLE_VALUE, { maxLength: 13 }).map((value) => ({ type: 'list', value }))
const DATA = fc
  .constantFrom(null, 0, 5, 255, 256, 131_064, 140_000)
  .map((bytes) => (bytes === null ? { type: 'null' } : { type: 'binary', value: Buffer.alloc(bytes, 'abcdefg') }))
const ANNOTATIONS = mapOf(fc.constantFrom('x-a', 'x-b').map(symbolValue), VALUE)
const MESSAGE = fc.tuple(
  ANNOTATIONS.map((value) => [section(0x72, value)]),
  some(0x73, LIST),
  some(0x74, mapOf(fc.string().map(stringValue), SIMPLE_VALUE)),
  fc.oneof(some(0x75, DATA, 3), some(0x76, LIST, 3), some(0x77, VALUE)),
  some(0x78, ANNOTATIONS),
)

function scanned(write) {
  const writer = new ByteWriter()
  write(writer)
  const sections = new Sections()
  expect(sections.scan(writer.buffer, 0, writer.length)).toBe(true)
  return sections
}

test('the bare message, the footer and the annotations survive a rewrite of the content', async () => {
  await fc.assert(
    fc.property(MESSAGE, (parts) => {
      const sent = scanned((writer) => {
        for (const value of parts.flat()) writeValue(writer, value)
      })
      const [content, rewritten] = [new ByteWriter(), new ByteWriter()]
      new MessageToContent().convert(sent, { exchange: '', routingKey: 'q', usesAnnotatedAddress: false }, content)
      appendOriginal(sent, content)
      const headers = [{ name: 'x-first-death-queue', value: longstr('q') }]
      rewriteContent(content.buffer, 0, content.length, { exchange: 'dead', headers }, rewritten)
      expect(isValidOriginal(rewritten.buffer, 0, rewritten.length)).toBe(true)
      const received = scanned((writer) =>
        new ContentToMessage().convert(rewritten.buffer, 0, rewritten.length, writer),
      )
      const bare = ({ buffer, bareStart, end }) => buffer.subarray(bareStart, end)
      expect(bare(received).equals(bare(sent))).toBe(true)
      const annotations = (of) =>
        new Reader().reset(of.buffer, of.sectionValue(of.messageAnnotations), of.end).value().value
      const text = (key, value) => [symbolValue(key), stringValue(value)]
      const address = [text('x-exchange', 'dead'), text('x-routing-key', 'q')]
      expect(annotations(received)).toEqual([...address, ...annotations(sent), text('x-first-death-queue', 'q')])
      if (sent.bodyKind === 'data') expect(copyBody(rewritten.buffer, 0, rewritten.length).length).toBe(sent.dataBytes)
    }),
  )
})

test('a changed extension is invalid, or converts to a message of about its size', () => {
  const annotations = section(0x72, { type: 'map', value: [[symbolValue('x-a'), stringValue('b')]] })
  const data = section(0x75, { type: 'binary', value: Buffer.from('body') })
  const sent = scanned((writer) => {
    for (const value of [annotations, data, data]) writeValue(writer, value)
  })
  const content = new ByteWriter()
  new MessageToContent().convert(sent, { exchange: '', routingKey: 'q', usesAnnotatedAddress: false }, content)
  appendOriginal(sent, content)
  for (let at = contentFramesEnd(content.buffer, content.length); at < content.length - 5; at += 1) {
    for (const byte of [0, 1, 0xb0, 0xff]) {
      const changed = Buffer.from(content.view().with(at, byte))
      const converted = new ByteWriter()
      if (isValidOriginal(changed, 0, changed.length))
        new ContentToMessage().convert(changed, 0, changed.length, converted)
      expect(converted.length).toBeLessThan(2 * changed.length)
    }
  }
})
