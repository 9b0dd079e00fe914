import { expect, test } from 'vitest'
import { MessageReader, PREFIX_BYTES, writePrefix } from './message-reader.ts'

const MESSAGES = ['first', '', 'x', 'a longer one than the others'].map((text) => Buffer.from(text))

function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES, 0xff)
  writePrefix(prefix, message.length)
  return Buffer.concat([prefix, message])
}

function readerOf(
  messageBytesMax = 100,
  isBorrowed = false,
): { readonly reader: MessageReader; readonly read: Buffer[] } {
  const read: Buffer[] = []
  return {
    reader: new MessageReader({ messageBytesMax, isBorrowed, onMessage: (message) => read.push(message) }),
    read,
  }
}

test.each([false, true])('messages are whole however the bytes are cut (borrowed: %s)', (isBorrowed) => {
  const bytes = Buffer.concat(MESSAGES.map(framed))
  for (let size = 1; size <= bytes.length; size += 1) {
    const { reader, read } = readerOf(100, isBorrowed)
    for (let at = 0; at < bytes.length; at += size) {
      expect(reader.read(bytes.subarray(at, at + size)).ok).toBe(true)
    }
    expect(read).toEqual(MESSAGES)
  }
})

test('a message is a copy: what the chunk becomes later does not matter', () => {
  const { reader, read } = readerOf()
  const chunk = framed(Buffer.from('kept'))
  reader.read(chunk)
  chunk.fill(0)
  expect(read.map(String)).toEqual(['kept'])
})

test('messages that nobody keeps are whole too, whatever their sizes', () => {
  const read: Buffer[] = []
  const messages = [3_000, 4_096, 100_000, 262_144, 262_145, 5_000].map((bytes, i) => Buffer.alloc(bytes, i + 1))
  const reader = new MessageReader({
    messageBytesMax: 1_000_000,
    isBorrowed: true,
    onMessage: (message) => read.push(Buffer.from(message)),
  })
  const bytes = Buffer.concat(messages.map(framed))
  for (let at = 0; at < bytes.length; at += 65_536) expect(reader.read(bytes.subarray(at, at + 65_536)).ok).toBe(true)
  expect(read.map((message) => message.equals(messages[read.indexOf(message)] ?? Buffer.alloc(0)))).toEqual(
    Array(6).fill(true),
  )
})

test('a message beyond the limit is refused by its prefix, before any of it is kept', () => {
  const { reader, read } = readerOf(4)
  expect(reader.read(framed(Buffer.from('four')))).toEqual({ ok: true, value: undefined })
  expect(reader.read(framed(Buffer.from('5five')).subarray(0, PREFIX_BYTES))).toEqual({
    ok: false,
    error: { kind: 'tooLarge', text: 'a message of 5 bytes exceeds the limit of 4' },
  })
  expect(read.map(String)).toEqual(['four'])
})

test('a compressed message is refused', () => {
  const { reader } = readerOf()
  const message = framed(Buffer.from('x'))
  message[0] = 1
  expect(reader.read(message)).toMatchObject({ ok: false, error: { kind: 'compressed' } })
})

test('a borrowed message within one chunk is not copied', () => {
  const { reader, read } = readerOf(100, true)
  const chunk = framed(Buffer.from('view'))
  reader.read(chunk)
  chunk.fill('x')
  expect(read.map(String)).toEqual(['xxxx'])
})

test('a borrowed message within one chunk is refused if it is too large or compressed', () => {
  const chunk = framed(Buffer.from('5five'))
  expect(readerOf(4, true).reader.read(chunk)).toMatchObject({ error: { kind: 'tooLarge' } })
  chunk[0] = 1
  expect(readerOf(5, true).reader.read(chunk)).toMatchObject({ error: { kind: 'compressed' } })
})
