import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  contentStartOf,
  headHiddenKeys,
  headPriority,
  isLongHead,
  isRecord,
  MESSAGE_HEAD_BYTES_MIN,
  NO_TTL,
  writeHead,
  ZERO_PRIORITY,
} from './message-head.ts'

import { MessageRef } from './message-ref.ts'

const TEN_YEARS_MS = 315_360_000_000

function recordOf(message: MessageRef, write: (record: Buffer) => void): MessageRef {
  const record = Buffer.alloc(message.recordBytes)
  write(record)
  const read = new MessageRef()
  read.read(record, 0, record.length)
  return read
}

/** As a leader that takes it in now hands it on. */
function arrived(message: MessageRef, nowMs: number): MessageRef {
  return recordOf(message, (record) => message.writeArrived(record, 0, nowMs))
}

/** As a node hands it on that has had it for `ageMs`. */
function delayed(message: MessageRef, ageMs: number): MessageRef {
  message.waited(ageMs)
  return recordOf(message, (record) => message.write(record, 0))
}

function publishOf(text: string, ttlMs = NO_TTL): MessageRef {
  const message = new MessageRef()
  const source = Buffer.from(`before${text}behind`)
  message.begin(source, 6, 6 + text.length, true, text.length, 7, ttlMs)
  return message
}

test.each([1, 234, 235, 236, 70_000])('a key of %i bytes is kept whole, also when the TTL changes', (bytes) => {
  const keys = ['k'.repeat(bytes)]
  const message = publishOf('text')
  message.hideKeys(keys)
  const record = Buffer.alloc(message.recordBytes)
  message.write(record, 0)
  expect(isLongHead(record, 0), 'a short head where it suffices').toBe(bytes > 234)

  message.read(record, 0, record.length)
  message.limitTo(500)
  const limited = Buffer.alloc(message.recordBytes)
  message.write(limited, 0)
  for (const each of [record, limited]) {
    expect(isRecord(each, 0, each.length)).toBe(true)
    expect(headHiddenKeys(each, 0)).toEqual(keys)
    expect(each.toString('utf8', contentStartOf(each, 0))).toBe('text')
    expect(isRecord(each, 0, each.length - 'text'.length - 1), 'a truncated head').toBe(false)
  }
})

test('keys that nobody is shown are in the head, and go on with it', () => {
  for (const ttlMs of [NO_TTL, 500]) {
    const message = publishOf('text', ttlMs)
    message.hideKeys(['one', '', 'k'.repeat(254), 'zwei ü'])
    const record = Buffer.alloc(message.recordBytes)
    message.writeArrived(record, 0, 5000)
    const read = new MessageRef()
    read.read(record, 0, record.length)
    const again = Buffer.alloc(read.recordBytes + 3)
    read.write(again, 3)
    expect(headHiddenKeys(again, 3)).toEqual(['one', '', 'k'.repeat(254), 'zwei ü'])
    expect(again.subarray(3)).toEqual(record)
    expect(read).toMatchObject({ ttlMs, bodyBytes: 4, isPersistent: true })
    expect(read.source.toString('utf8', read.contentStart, read.contentEnd)).toBe('text')
  }
})

test('a publish that was written as a record is read back whole, wherever it lies', async () => {
  const facts = fc.record({
    content: fc.uint8Array({ maxLength: 60 }),
    bodyBytes: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
    isPersistent: fc.boolean(),
    priority: fc.integer({ min: 0, max: 255 }),
    ttlMs: fc.oneof(fc.constant(NO_TTL), fc.integer({ min: 0, max: TEN_YEARS_MS })),
    nowMs: fc.integer({ min: 0, max: 2 ** 48 - 1 }),
    at: fc.nat(9),
  })
  await fc.assert(
    fc.property(facts, ({ content, bodyBytes, isPersistent, priority, ttlMs, nowMs, at }) => {
      const message = new MessageRef()
      message.begin(Buffer.from(content), 0, content.length, isPersistent, bodyBytes, priority, ttlMs)
      const end = at + message.recordBytes
      const target = Buffer.alloc(end + 5)
      message.writeArrived(target, at, nowMs)
      expect(isRecord(target, at, end)).toBe(true)

      const read = new MessageRef()
      read.read(target, at, end)
      expect(read).toMatchObject({ bodyBytes, isPersistent, priority, ttlMs })
      expect(read.arrivalAt(0)).toBe(nowMs)
      expect(target.subarray(read.contentStart, read.contentEnd)).toEqual(Buffer.from(content))
      expect(target.subarray(end)).toEqual(Buffer.alloc(5))
    }),
  )
})

test('a message keeps the time at which it arrived first', () => {
  const message = publishOf('a')
  expect(message.arrivalAt(1_000)).toBe(1_000)
  const stored = arrived(message, 1_000)
  expect(stored.arrivalAt(5_000)).toBe(1_000)
  expect(arrived(delayed(stored, 300), 9_000).arrivalAt(10_000)).toBe(1_000)
})

test('what was on its way for a while counts as having arrived then', () => {
  const twice = delayed(delayed(publishOf('a'), 300), 50)
  expect(twice.arrivalAt(5_000)).toBe(4_650)
  expect(arrived(twice, 5_000).arrivalAt(9_000)).toBe(4_650)
})

test('a message that departs takes its age along, not the clock of whoever had it', () => {
  const message = arrived(publishOf('a'), 1_000)
  message.depart(1_300)
  expect(delayed(message, 50).arrivalAt(900_000)).toBe(899_650)
})

test('what a later version has put into a head is skipped, and handed on', () => {
  const plain = arrived(publishOf('content', 60_000), 1)
  const { source: record, contentStart: content } = plain
  const later = Buffer.concat([record.subarray(0, content), Buffer.from('new'), record.subarray(content)])
  later[0] = content + 3
  later[2] = 0x80 // A flag that nobody knows yet.

  const read = new MessageRef()
  read.read(later, 0, later.length)
  expect(read).toMatchObject({ ttlMs: 60_000, priority: 7, isPersistent: true })
  expect(later.toString('latin1', read.contentStart, read.contentEnd)).toBe('content')
  expect(delayed(read, 5).source).toEqual(later)
})

test('what is too short for its head is no record', () => {
  const record = Buffer.from(arrived(publishOf('', 1), 1).source)
  expect(isRecord(record, 0, record.length)).toBe(true)
  for (let end = 0; end < record.length; end += 1) expect(isRecord(record, 0, end)).toBe(false)
  record[0] = MESSAGE_HEAD_BYTES_MIN // It says that it has a time to live, and has no room for one.
  expect(isRecord(record, 0, record.length)).toBe(false)
})

test('a record that gets another time to live has it wherever it goes, and keeps the rest', () => {
  const message = publishOf('text', 60_000)
  message.hideKeys(['one'])
  const stored = recordOf(message, (record) => message.write(record, 0))
  stored.limitTo(5)
  const limited = recordOf(stored, (record) => stored.write(record, 0))
  expect(limited).toMatchObject({ ttlMs: 5, priority: 7, bodyBytes: 4, isPersistent: true })
  expect(headHiddenKeys(limited.source, 0)).toEqual(['one'])
  expect(limited.source.toString('utf8', limited.contentStart, limited.contentEnd)).toBe('text')
})

test.each([
  [NO_TTL, []],
  [500, []],
  [NO_TTL, ['one', '']],
  [500, ['one', 'one']],
  [500, ['k'.repeat(200)]],
])('a head with the TTL %d and the keys %j distinguishes priority 0 from none', (ttlMs, keys) => {
  for (const priority of [0, ZERO_PRIORITY, 255]) {
    const message = new MessageRef()
    message.begin(Buffer.from('text'), 0, 4, true, 4, priority, ttlMs)
    if (keys.length > 0) message.hideKeys(keys)
    const read = arrived(message, 5000)
    expect(read.source[1], 'the priority byte').toBe(priority & 255)
    read.limitTo(100) // Makes a new head.

    const rewritten = arrived(read, 5000)
    expect(rewritten.priority).toBe(priority)
    expect(headHiddenKeys(rewritten.source, 0)).toEqual([...new Set(keys)])
    expect(rewritten.source.toString('utf8', rewritten.contentStart)).toBe('text')
  }
})

test.each([
  ['a publish', (message) => message],
  ['a record', (message) => arrived(message, 1000)],
])('a copy of %s writes the same record', (_, prepare) => {
  const published = publishOf('text')
  published.hideKeys(['bcc'])
  published.waited(5)
  const original = prepare(published)
  const copy = new MessageRef()

  copy.copyFrom(original)

  expect(delayed(copy, 0).source).toEqual(delayed(original, 0).source)
})

test('hidden keys that are added to a record survive a change of its TTL', () => {
  const message = arrived(publishOf('text'), 1000)

  message.hideKeys(['bcc'])
  message.limitTo(50)

  expect(headHiddenKeys(delayed(message, 0).source, 0)).toEqual(['bcc'])
})

test('a message that has not arrived keeps its age when it is forwarded', () => {
  const message = delayed(publishOf('text'), 30)

  message.depart(1000)

  expect(message.arrivalAt(5000)).toBe(4970)
})

test('dropSource releases the buffer of the message', () => {
  const message = publishOf('text')

  message.dropSource()

  expect(message.source.length).toBe(0)
})

test('neither the content nor an unknown flag is mistaken for an explicit priority of 0', () => {
  const record = Buffer.alloc(20, 0xff)
  writeHead(record, 0, 0, 0, 0, 0, NO_TTL)
  expect(headPriority(record, 0)).toBe(0)

  record[0] = MESSAGE_HEAD_BYTES_MIN + 1
  record[MESSAGE_HEAD_BYTES_MIN] = 0b10
  expect(headPriority(record, 0)).toBe(0)
})
