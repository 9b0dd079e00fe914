import { expect, test } from 'vitest'
import { append, commit, TestStore } from '../../../test-support/streams/test-store.ts'
import { ONE_SEGMENT, padded } from '../../../test-support/streams/test-stream.ts'
import { CHUNK_OVERHEAD_BYTES } from './tail-cache.ts'

const CACHED_BYTES = 100 + CHUNK_OVERHEAD_BYTES

/** Two streams with readers, and a cache for three chunks. */
async function setUp() {
  const store = await new TestStore().open({ cacheBytes: 3 * CACHED_BYTES })
  const [a, b] = await Promise.all(['a', 'b'].map((name) => store.openLog(name, ONE_SEGMENT)))
  const readers = [a, b].map((log) => log.reader({ index: 0 }, () => {}))
  const addTo = async (...logs) => {
    for (const log of logs) {
      append(log, [padded('m')])
      await commit(log)
    }
  }
  return { store, a, b, readers, addTo }
}

function indexesInMemory(log): number[] {
  const indexes = Array.from({ length: log.endIndex }, (_, index) => index)
  return indexes.filter((index) => log.reader({ index }, () => {}).read(log.endIndex) !== undefined)
}

test('the cache keeps the newest chunks of all streams together', async () => {
  const { a, b, addTo } = await setUp()

  await addTo(a, a, a, a, b, b, b, a, b)

  expect(indexesInMemory(a)).toEqual([4])
  expect(indexesInMemory(b)).toEqual([2, 3])
})

test('a chunk expires after two generations, although the cache has room', async () => {
  const { store, a, addTo } = await setUp()
  const passGeneration = () => {
    for (let round = 0; round < 30; round += 1) store.maintain()
  }
  await addTo(a)
  passGeneration()
  await addTo(a)
  expect(indexesInMemory(a)).toEqual([0, 1])

  passGeneration()
  expect(indexesInMemory(a)).toEqual([1])

  passGeneration()
  expect(indexesInMemory(a)).toEqual([])
})

test('after the caches are dropped, the oldest chunk still goes first', async () => {
  const { store, a, b, addTo } = await setUp()
  await addTo(a, a, a, a)
  store.dropCaches()
  expect(store.cacheBytes).toBe(0)

  await addTo(b, a, a, a)

  expect(indexesInMemory(a)).toEqual([4, 5, 6])
  expect(indexesInMemory(b)).toEqual([])
})

test('an unsynced chunk is never dropped in place of a chunk that has left the cache', async () => {
  const { store, a, readers, addTo } = await setUp()
  await addTo(a)
  readers[0].close()
  append(a, ['unsynced'])

  store.dropCaches()

  expect(indexesInMemory(a)).toEqual([1])
})
