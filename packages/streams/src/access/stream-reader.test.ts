import { ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { scriptedReplica } from '../../test-support/scripted-replica.ts'
import { chunkOf, fakeNode, textsOf } from '../../test-support/stream-fakes.ts'
import { LargeReads } from './large-reads.ts'
import { StreamChunkReader } from './stream-reader.ts'

const FIRST = chunkOf(0, ['w', 'x'])
const SECOND = chunkOf(2, ['y', 'z'])

function setUp(replica = undefined, offset = 0) {
  const { account, crc32, timers } = fakeNode()
  const fetches = []
  const source = {
    replica,
    crc32,
    largeReads: new LargeReads(account, timers),
    link: { ask: (question, done) => fetches.push({ ...question, done }) },
    readableReplica: () => source.replica,
    learnCommit() {},
    readerClosed() {},
  }
  const listener = { readable: vi.fn(), releaseBatch: vi.fn() }
  const reader = new StreamChunkReader(source, offset, listener, account)
  return {
    source,
    listener,
    reader,
    fetches,
    charged: () => account.node.shares.cache.bytes,
    answer: (chunks?: Buffer) => fetches.shift().done(ok({}), chunks),
    read(): string | undefined {
      const batch = reader.read()
      batch?.release()
      return batch && textsOf(batch.bytes).join('')
    },
    ticks(count: number): void {
      for (let i = 0; i < count; i += 1) reader.tick()
    },
  }
}

describe('without a replica, a reader', () => {
  test('sends one fetch for an offset, and is woken once by its answer', () => {
    const { read, ticks, fetches, listener, answer, charged } = setUp()
    read()
    read()
    ticks(1)
    expect(fetches).toMatchObject([{ offset: 0 }])
    expect(listener.readable).not.toHaveBeenCalled()

    answer(FIRST)
    ticks(1)
    expect(listener.readable).toHaveBeenCalledOnce()
    expect(charged()).toBe(FIRST.length)
    expect(read()).toBe('wx')
  })

  test('ends its turn if the large chunk that it has asked for was removed meanwhile', () => {
    const { read, fetches, answer, source } = setUp()
    read()
    fetches.shift().done(ok({ largeBytes: 2 ** 50 }))
    read()
    const other = { wake() {} }
    expect(source.largeReads.take(other, 2 ** 50)).toBe(false)

    answer()
    read()
    expect(fetches).toMatchObject([{ bytesMax: 2 ** 20 }])
    source.largeReads.release(other)
    expect(source.largeReads.take(other, 2 ** 50)).toBe(true)
  })

  test('does not count as loading while it holds a large chunk and fetches ahead', () => {
    const { read, fetches, answer, source, reader } = setUp()
    source.link.isConnected = true
    read()
    fetches.shift().done(ok({ largeBytes: 2 ** 21 }))
    read()
    expect(reader.isLoading).toBe(true)

    answer(FIRST)
    read()
    expect([fetches.length, reader.isLoading]).toEqual([1, false])
  })

  test('fetches an announced large chunk only once it has passed on the previous one, and gives it up when idle', () => {
    const { read, fetches, answer, reader, ticks, charged } = setUp()
    read()
    fetches.shift().done(ok({ largeBytes: 2 ** 21 }))
    read()
    fetches.shift().done(ok({ largeBytes: 2 ** 22 }), FIRST)
    expect(read()).toBe('wx')
    expect(fetches).toEqual([])

    reader.finishBatch()
    expect(fetches).toMatchObject([{ offset: 2, bytesMax: 2 ** 22 }])
    ticks(10)
    answer(SECOND)
    expect(charged()).toBe(SECOND.length)
    ticks(6)
    expect(charged()).toBe(0)
  })

  test.each([[undefined], [Buffer.alloc(0)]])('fetches again after the empty answer %j', (chunks) => {
    const { read, fetches, answer } = setUp(undefined, 2)
    read()
    answer(chunks)
    expect(read()).toBeUndefined()
    expect(fetches).toMatchObject([{ offset: 2 }])
  })

  test.each(['before', 'after'])('skips nothing if its fetch ahead is answered %s it gives up its chunks', (when) => {
    const { reader, read, answer, listener } = setUp()
    read()
    answer(FIRST)
    read()
    listener.releaseBatch.mockReturnValue(1)

    if (when === 'before') answer(SECOND)
    reader.reclaim()
    if (when === 'after') answer(SECOND)

    expect(read()).toBeUndefined()
    answer(FIRST)
    expect(read()).toBe('x')
  })

  test('is not woken once it is closed', () => {
    const { reader, read, answer, listener } = setUp()
    read()
    reader.close()
    answer(FIRST)
    expect(listener.readable).not.toHaveBeenCalled()
  })
})

describe('with a replica, a reader', () => {
  test('passes on stored chunks without a copy, also a first one that starts before its offset', () => {
    const { reader } = setUp(scriptedReplica(FIRST, SECOND), 1)
    expect(reader.read().bytes).toBe(FIRST)
    expect(reader.read().bytes).toBe(SECOND)
  })

  test('gives up its chunks after five idle ticks, and continues where its user was', () => {
    const replica = scriptedReplica(FIRST)
    const { read, ticks, charged, listener } = setUp(replica)
    listener.releaseBatch.mockReturnValue(1)
    read()
    ticks(5)
    expect(charged()).toBe(FIRST.length)

    ticks(1)
    expect(charged()).toBe(0)
    ticks(10)
    expect(listener.releaseBatch).toHaveBeenCalledOnce()
    expect(read()).toBe('x')
    expect(replica.unreleased).toBe(0)
  })

  test.each(['read', 'close'])('at the end of the log is charged nothing after `%s`', (method) => {
    const { reader, read, charged } = setUp(scriptedReplica(FIRST))
    read()
    reader[method]()
    expect(charged()).toBe(0)
  })

  test.each([
    ['is closed', ({ reader }) => reader.close()],
    ['changes to the leader', ({ source }) => Object.assign(source, { replica: undefined })],
    ['changes to a new replica', ({ source }) => Object.assign(source, { replica: scriptedReplica() })],
  ])('leaves the log when it %s', (_, event) => {
    const replica = scriptedReplica(FIRST)
    const parts = setUp(replica)
    parts.read()
    event(parts)
    parts.read()
    expect(replica.openReaders).toBe(0)
  })

  test('is woken by a tick only when the replica has become unusable', () => {
    const { read, ticks, source, listener } = setUp(scriptedReplica())
    read()
    ticks(1)
    expect(listener.readable).not.toHaveBeenCalled()

    source.replica = undefined
    ticks(1)
    expect(listener.readable).toHaveBeenCalledOnce()
  })

  test('does not return to chunks that it had fetched before', () => {
    const { read, answer, source } = setUp()
    read()
    answer(FIRST)
    source.replica = scriptedReplica(FIRST)
    expect(read()).toBe('wx')

    source.replica = undefined
    expect(read()).toBeUndefined()
  })
})
