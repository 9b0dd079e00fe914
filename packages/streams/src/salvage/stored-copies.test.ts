import { crc32 } from 'node:zlib'
import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { chunkOf, FakeStream, idsOf, promisesSettled, simpleEntry } from '../../test-support/stream-fakes.ts'
import { idRun, idRunsEntry } from './publisher-ids.ts'
import { StoredCopies } from './stored-copies.ts'

/** A message such as `p3` is of the publisher p, with the id 3. One without a number has no publisher. */
function namedChunk(offset: number, texts: string[]): Buffer {
  const idOf = (text: string): number => Number.parseInt(text.slice(1), 10)
  const runs = texts.flatMap((text, i) => (idOf(text) >= 0 ? [idRun(text[0], offset + i, idsOf(idOf(text)))] : []))
  return chunkOf(offset, texts, [idRunsEntry(runs)])
}

/** The partition began at offset 1. `failing` is the number of the request that fails. */
function setUp(failing = 0) {
  const time = new ManualTime()
  const stream = new FakeStream(
    namedChunk(0, ['p1']),
    Buffer.concat([namedChunk(1, ['p2', 'plain', 'q1']), namedChunk(4, ['p3 other', 'p4'])]),
    namedChunk(6, ['p6']),
    namedChunk(7, ['q2']),
  )
  const sequences = new Map(Object.entries({ p: 6n, q: 2n }))
  let requests = 0
  const answer = (done, value) => done(++requests === failing ? fail({ kind: 'timeout' }) : ok(value))
  stream.resolve = (spec, done) => answer(done, spec.offset ?? stream.endOffset)
  stream.tracking = (done) => answer(done, { sequences })
  const copies = new StoredCopies(stream, 1, { crc32, timers: time })
  /** The messages that the stream has, or undefined. */
  const search = async (...texts: string[]): Promise<string | undefined> => {
    const entries = texts.map((text) => {
      const checksum = crc32(simpleEntry(text))
      return { text, publisher: text[0], id: BigInt(text[1]), checksum, isStored: false }
    })
    const found = await copies.search(entries)
    return found && entries.flatMap(({ text, isStored }) => (isStored ? text : [])).join()
  }
  return { time, stream, sequences, copies, search }
}

test('an entry is stored if the stream has its publisher, id and checksum after the fork (REPUBLISH-1)', async () => {
  const { stream, search } = setUp()
  expect(await search('p3', 'p7', 'p1', 'p2', 'p3 other', 'p5', 'q2', 'r0')).toBe('p2,p3 other,q2')
  expect([stream.opened, stream.listeners.size, stream.unreleased]).toEqual([[1], 0, 0])
})

test.each([
  [['p7', 'p6'], 'p6'],
  [['p6', 'p7'], 'p6'],
  [['p2', 'p6'], 'p2,p6'],
  [['p6', 'p2'], 'p6,p2'],
])('the saved ids %j may be in any order', async (texts, stored) => {
  expect(await setUp().search(...texts)).toBe(stored)
})

test("the result has the sequences of the entries' publishers", async () => {
  const entries = [...'pr'].map((publisher) => ({ publisher, id: 9n }))
  expect(await setUp().copies.search(entries)).toEqual(new Map(Object.entries({ p: 6n, r: -1n })))
})

test('each search continues where the previous one of its publishers has ended', async () => {
  const { stream, sequences, search } = setUp()
  expect([await search('p2'), await search('p4'), await search('p6', 'q2'), await search('r1')]).toEqual([
    'p2',
    'p4',
    'p6,q2',
    '',
  ])
  stream.batches.push(namedChunk(8, ['r2', 'p7']))
  sequences.set('r', 2n).set('p', 7n)
  expect([await search('r2'), await search('p7'), stream.opened]).toEqual(['r2', 'p7', [1, 4, 1, 8, 8]])
})

test('a search ends when the ids have passed the saved ones, or retention has removed the rest', async () => {
  const { stream, search } = setUp()
  stream.batches.length = 2
  stream.resolve = (spec, done) => done(ok(spec.offset ?? 8))
  expect(await search('p2')).toBe('p2')
  stream.firstOffset = 8
  expect(await search('q2')).toBe('')
})

test('a search does not read the messages that arrive after it has begun', async () => {
  const { stream, search } = setUp()
  stream.resolve = (spec, done) => done(ok(spec.offset ?? 7))
  expect(await search('q2')).toBe('')
})

test.each([1, 2, 3, 4])('a search fails if request %i fails, and needs none without entries', async (failing) => {
  const { search } = setUp(failing)
  expect([await search(), await search('p2')]).toEqual(['', undefined])
})

test.each([
  ['is readable', 'p2'],
  ['is deleted', undefined],
  ['stays unreadable for 30 s', undefined],
])('a search waits until the stream %s', async (event, stored) => {
  const { time, stream, search } = setUp()
  stream.isStalled = true
  const result = search('p2')
  await promisesSettled()
  time.advance(29_999)
  if (event === 'is readable') stream.wakeReaders()
  else if (event === 'is deleted') for (const listener of stream.listeners) listener.deleted()
  else time.advance(1)
  expect([await result, time.pendingTimers, stream.listeners.size]).toEqual([stored, 0, 0])
})
