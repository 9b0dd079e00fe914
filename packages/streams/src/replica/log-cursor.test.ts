import { expect, test, vi } from 'vitest'
import { chunkOf, textsOf } from '../../test-support/stream-fakes.ts'
import { LogCursor } from './log-cursor.ts'

const offsetsOnly = (at: number) => chunkOf(at, [], [{ kind: 'offset', name: 'g', value: 1n }])

function setUp(...chunks: Buffer[]) {
  const readers = []
  const batches = chunks.map((bytes) => ({ bytes, release: vi.fn() }))
  const unread = [...batches]
  const log = { reader: ({ offset }) => readers[readers.push({ offset, close: vi.fn() }) - 1] }
  const replica = { log, generation: 0, read: () => unread.shift(), forget: vi.fn() }
  const open = () => readers.map(({ offset, close }) => `${offset} ${close.mock.calls.length > 0 ? 'closed' : 'open'}`)
  return { replica, batches, open, cursor: new LogCursor(replica, 5, () => {}) }
}

test('batches without new messages are released and skipped', () => {
  const last = Buffer.concat([chunkOf(5, ['x']), chunkOf(6, ['y']), offsetsOnly(9)])
  const { cursor, batches } = setUp(chunkOf(4, ['old']), offsetsOnly(8), last)
  expect([textsOf(cursor.read().bytes), cursor.nextOffset, cursor.read()]).toEqual([['x', 'y'], 7, undefined])
  expect(batches.map(({ release }) => release.mock.calls.length)).toEqual([1, 1, 0])
})

test('a cursor keeps its offset while the log is replaced, and then reads the new one', () => {
  const { cursor, replica, open } = setUp(chunkOf(5, ['x']), chunkOf(6, ['y']))
  const { log } = replica
  cursor.read()
  Object.assign(replica, { log: undefined, generation: 1 })
  expect(cursor.read()).toBeUndefined()
  replica.log = log
  cursor.read()
  cursor.read()
  expect(open()).toEqual(['5 closed', '6 open'])
  replica.forget.mockClear()
  cursor.close()
  expect([open(), replica.forget.mock.calls.length]).toEqual([['5 closed', '6 closed'], 1])
})
