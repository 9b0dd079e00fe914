import { NodeMemory } from '@warren/resources'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { escapeValue, StompError, type Version } from './frame.ts'
import { HEAD_BYTES_MAX, HEADERS_MAX, StompFrameReader } from './frame-reader.ts'

/** The frames of `input`, read in chunks of the given sizes, and then the error if there is one. */
function read(input: string | Buffer, { version = '1.2' as Version, sizes = [1e9], max = 1e6 } = {}): unknown[] {
  const [reader, bytes, found] = [
    new StompFrameReader(max, new InputBuffer(new NodeMemory().open())),
    Buffer.from(input),
    [] as unknown[],
  ]
  reader.version = version
  try {
    for (let at = 0, turn = 0; at < bytes.length; turn += 1) {
      const chunk = Buffer.from(bytes.subarray(at, at + sizes[turn % sizes.length]))
      at += chunk.length
      reader.feed(chunk)
      for (let frame = reader.next(); frame !== undefined; frame = reader.next())
        found.push([frame.command, [...frame.headers], frame.body.toString('latin1')])
      reader.release()
      chunk.fill(0)
    }
  } catch (error) {
    if (!(error instanceof StompError)) throw error
    found.push(error.summary)
  }
  return found
}

const SIZES = fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 })

test('any headers and bodies survive, however the input is split', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a:\\\n\r é€😀'), maxLength: 6 })
  const headers = fc.uniqueArray(fc.tuple(text, text), { selector: ([name]) => name })
  const frames = fc.array(fc.record({ headers, body: fc.uint8Array(), eol: fc.constantFrom('\n', '\r\n') }))
  await fc.assert(
    fc.property(frames, SIZES, (sent, sizes) => {
      const all = sent.map((frame) => ({
        ...frame,
        headers: [...frame.headers, ['content-length', `${frame.body.length}`]],
      }))
      const input = all.flatMap(({ headers: pairs, body, eol }) => {
        const lines = pairs.map((pair) => pair.map((part) => escapeValue(part, '1.2')).join(':'))
        return [Buffer.from([`${eol}SEND`, ...lines, eol].join(eol)), body, Buffer.of(0)]
      })
      const expected = all.map((frame) => ['SEND', frame.headers, Buffer.from(frame.body).toString('latin1')])
      expect(read(Buffer.concat(input), { sizes })).toEqual(expected)
    }),
  )
})

test('arbitrary input gives the same frames or the same error, however it is split', async () => {
  const pieces = ['SEND', 'CONNECT', '\n', '\n\n', '\r', '\0', ':', 'a', '\\', '\\c', 'content-length:', '3', '\xff']
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 60, size: 'max' }), SIZES, (parts, sizes) => {
      const input = Buffer.from(parts.join(''), 'latin1')
      expect(read(input, { sizes })).toEqual(read(input))
    }),
    { numRuns: 1000 },
  )
})

test('the first of repeated headers counts, and STOMP 1.0 and CONNECT have no escapes', () => {
  expect(read('SEND\na:1\na:2\n\nx\0')).toEqual([['SEND', [['a', '1']], 'x']])
  expect(read('SEND\na: b\\c\n\n\0', { version: '1.0' })).toEqual([['SEND', [['a', 'b\\c']], '']])
  expect(read('CONNECT\npasscode: \\c\\x\n\n\0')).toEqual([['CONNECT', [['passcode', ' \\c\\x']], '']])
  expect(read('STOMP\npasscode:\\c\\x\n\n\0', { version: '1.0' })).toEqual([['STOMP', [['passcode', ':\\x']], '']])
})

test.each<[string, string | Buffer]>([
  ['Malformed frame', 'SEND\na:\\t\n\n\0'],
  ['Malformed frame', 'SEND\nno colon\n\n\0'],
  ['Malformed frame', 'SEND\ncontent-length:1\n\nab\0'],
  ['Malformed frame', 'SEND\ncontent-length:-1\n\n\0'],
  ['Malformed frame', 'SEND\na:b\n\0'],
  ['Frame too large', 'SEND\ncontent-length:100000\n\n'],
  ['Frame too large', `SEND\n\n${'x'.repeat(100_000)}`],
  ['Frame too large', 'x'.repeat(HEAD_BYTES_MAX)],
  ['Frame too large', `SEND\n${Array.from({ length: HEADERS_MAX + 1 }, (_, at) => `${at}:\n`).join('')}\n\0`],
])('%s (%#)', (summary, input) => {
  expect(read(input, { max: 100_000, sizes: [1000] })).toEqual([summary])
})

test.each([
  ['a header without a colon before another header', 'SEND\nno colon\na:b\n\n\0', 'Malformed frame'],
  ['a content-length that is no number', 'SEND\ncontent-length:many\n\n\0', 'Malformed frame'],
  ['a frame one byte above the limit', `${'SEND\n\n'.padEnd(40, 'x')}\0`, 'Frame too large'],
  ['an incomplete head that fills the limit', 'x'.repeat(40), 'Frame too large'],
])('%s is refused', (_, input, summary) => {
  expect(read(input, { max: 40 })).toEqual([summary])
})

test('the size limit applies to each frame alone, without the padding between frames', () => {
  const frame = ['SEND', [], 'abc']

  expect(read('SEND\n\nabc\0\0\r\nSEND\n\nabc\0', { max: 10 })).toEqual([frame, frame])
})

test('a frame may have the maximum number of headers', () => {
  const lines = Array.from({ length: HEADERS_MAX }, (_, at) => `${at}:\n`)

  expect(read(`SEND\n${lines.join('')}\n\0`)[0][1]).toHaveLength(HEADERS_MAX)
})

test.each([
  ['SEND', '1.2'],
  ['CONNECT', '1.0'],
  ['STOMP', '1.0'],
])('%s of STOMP %s keeps white space in a header, but not the CR of a line end', (command, version) => {
  expect(read(`${command}\r\n\ta: b\r\n\r\n\0`, { version })).toEqual([[command, [['\ta', ' b']], '']])
})

test('content-length has no effect on a frame that cannot have a body', () => {
  expect(read('ACK\ncontent-length:5\n\n\0')).toEqual([['ACK', [['content-length', '5']], '']])
})

test('clear discards an incomplete frame', () => {
  const reader = new StompFrameReader(100, new InputBuffer(new NodeMemory().open()))
  reader.feed(Buffer.from('\nSEND\n\nincomplete'))
  reader.next()

  reader.clear()
  expect(reader.bufferedBytes).toBe(0)

  reader.feed(Buffer.from('ACK\n\n\0'))
  expect(reader.next().command).toBe('ACK')
})

test.each([
  ['its announced size', 'SEND\ncontent-length:5000\n\nabc', 5000],
  ['the size so far', 'SEND\n\nabc', 3],
])('an incomplete body is checked by %s', (_, input, bytes) => {
  const reader = new StompFrameReader(1e6, new InputBuffer(new NodeMemory().open()))
  const sizes: number[] = []
  reader.checkIncomplete = (size) => void sizes.push(size)

  reader.feed(Buffer.from(input))

  expect(reader.next()).toBeUndefined()
  expect(sizes).toEqual([bytes])
})
