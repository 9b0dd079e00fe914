import { chunkFirstOffset } from '@warren/codec'
import { expect, test } from 'vitest'
import { chunkOf, readerOf } from '../../test-support/scripted-chunks.ts'
import { ChunkSource } from './chunk-source.ts'

function start(chunks: Buffer[], filter?: object) {
  const reader = readerOf([Buffer.concat(chunks)])
  return { reader, source: new ChunkSource({ openReader: () => reader }, 0, filter, {}) }
}

test('a batch is released when the source is closed and the last write has finished', () => {
  const { reader, source } = start([chunkOf(0)])
  source.next()
  const written = source.memory.retain()

  source.close()
  expect(reader).toMatchObject({ isClosed: true, releasedCount: 0 })

  written()
  expect(reader.releasedCount).toBe(1)
})

test('a source that gives up its batch reports the first unread offset', () => {
  const { reader, source } = start([chunkOf(0), chunkOf(1)])
  source.next()

  expect(source.releaseBatch()).toBe(1)
  expect(reader.releasedCount).toBe(1)
})

test('the estimate is the size of the whole batch, and skips no chunk', () => {
  const { source } = start([chunkOf(0), chunkOf(1)])

  for (const offset of [0, 1]) {
    expect(source.estimateNextBytes()).toBe(2 * chunkOf(0).length)
    source.next()
    expect(chunkFirstOffset(source.buffer, source.at)).toBe(offset)
  }
})

test('a chunk without messages is skipped', () => {
  expect(start([chunkOf(0, [])]).source.next()).toBe(false)
})

test.each([[true], [false]])('an unfiltered message among others matches only on request: %s', (matchesUnfiltered) => {
  const { source } = start([chunkOf(0, [undefined, 'red'])], { values: new Set(['blue']), matchesUnfiltered })

  expect(source.next()).toBe(matchesUnfiltered)
})
