import { ManualTime } from '@warren/fakes'
import { messageMeta } from '@warren/queue'
import { NodeMemory } from '@warren/resources'
import { BufferPool } from '@warren/storage'
import { expect, test, vi } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { DeadLetterContents } from './dead-letter-contents.ts'

/** Messages that are this many bytes apart in the log are read individually. */
const FAR = 10_000_000

/** Paged-out messages with the indexes from 1 on. The test decides when each read ends. */
function open(count, { distance = FAR, bytes = 100, limitBytes = 1e9 } = {}) {
  const waiting = Array.from({ length: count }, (_, at) => at + 1)
  const gone = new Set()
  const inMemory = new Set()
  const positionOf = (index) => FAR + index * distance
  const indexOf = (position) => (position - FAR) / distance
  const table = {
    takenMeta: messageMeta(bytes, 0),
    has: (index) => waiting.includes(index) && !gone.has(index),
    find(index) {
      table.takenPosition = positionOf(index)
      return table.has(index)
    },
  }
  const reads = []
  const fetches = []
  const messageLog = {
    located: { contentStart: 0, contentEnd: bytes },
    locate() {},
    isInMemory: (position) => inMemory.has(indexOf(position)),
    fetch: (_, done) => fetches.push(done),
    readSingle: (position) =>
      new Promise((resolve, reject) => reads.push({ index: indexOf(position), resolve, reject })),
  }
  const memory = new NodeMemory(new ManualTime())
  memory.setLimit('copies', limitBytes)
  const account = memory.open()
  const onArrival = vi.fn()
  const contents = new DeadLetterContents({ table, waitingAt: (at) => waiting[at] }, messageLog, account, onArrival)
  return { messageLog, contents, waiting, gone, inMemory, reads, fetches, account, onArrival, positionOf }
}

test('nothing is available while no message waits', () => {
  expect(open(0).contents.ensureFirstLoaded()).toBe(false)
})

test.each([
  ['neighbours', { distance: 200 }],
  ['scattered messages without memory for copies', { limitBytes: 0 }],
])('%s are paged in with one fetch', (_, options) => {
  const { contents, fetches, inMemory, onArrival } = open(2, options)

  contents.ensureFirstLoaded()
  expect(contents.ensureFirstLoaded()).toBe(false)
  expect(fetches).toHaveLength(1)

  inMemory.add(1)
  fetches[0]()
  expect(onArrival).toHaveBeenCalledOnce()
  expect(contents.ensureFirstLoaded()).toBe(true)
})

test('scattered messages are read ahead once each, unless they are in memory or have left the queue', () => {
  const { contents, reads, inMemory, gone } = open(4)
  inMemory.add(2)
  gone.add(3)

  contents.ensureFirstLoaded()

  expect(contents.ensureFirstLoaded()).toBe(false)
  expect(reads.map(({ index }) => index)).toEqual([1, 4])
})

test('reading ahead stops at the memory limit, and taking a message frees its memory', async () => {
  const { contents, reads, fetches, account, onArrival, positionOf } = open(5, { limitBytes: 200 })
  const content = { contentStart: 0, contentEnd: 100 }
  contents.ensureFirstLoaded()
  expect(reads).toHaveLength(2)

  await reads[1].resolve({ ...content })
  expect(onArrival).not.toHaveBeenCalled()
  await reads[0].resolve(content)
  expect(onArrival).toHaveBeenCalled()

  expect(contents.ensureFirstLoaded()).toBe(true)
  expect(contents.take(1, positionOf(1))).toBe(content)
  expect(account.bytesOf('copies')).toBe(100)
  expect(fetches).toEqual([])
})

test('reading ahead stops early for large messages', () => {
  const { contents, reads } = open(50, { bytes: 4_000_000 })

  contents.ensureFirstLoaded()

  expect(reads.length).toBeGreaterThan(0)
  expect(reads.length).toBeLessThan(10)
})

test('a message is paged in after its single read has failed', async () => {
  const { contents, reads, fetches } = open(1)
  contents.ensureFirstLoaded()

  await reads[0].reject(new Error('EIO'))

  expect(contents.ensureFirstLoaded()).toBe(false)
  expect(fetches).toHaveLength(1)
})

test('a first message that was paged out after many others were read ahead is still read', () => {
  const { contents, reads, waiting, inMemory } = open(100)
  inMemory.add(2)
  contents.ensureFirstLoaded()
  reads.length = 0

  waiting.shift()
  inMemory.clear()
  contents.ensureFirstLoaded()

  expect(reads.map(({ index }) => index)).toEqual([2])
})

test('the copies of many messages that have left the queue are freed', () => {
  const { contents, waiting, account } = open(300)
  contents.ensureFirstLoaded()

  waiting.splice(0, 299)
  contents.ensureFirstLoaded()

  expect(account.bytesOf('copies')).toBe(100)
})

test.each(['dropCopies', 'close'])('%s frees the memory of reads in progress', (method) => {
  const { contents, account } = open(3)
  contents.ensureFirstLoaded()

  contents[method]()

  expect(account.bytesOf('copies')).toBe(0)
})

test('a read that ends after its copy was dropped is not kept', async () => {
  const { contents, reads } = open(1)
  contents.ensureFirstLoaded()

  contents.dropCopies()
  await reads[0].resolve({ contentStart: 0, contentEnd: 100 })

  expect(contents.ensureFirstLoaded()).toBe(false)
})

/** Two large messages are in memory, and the body of the first has been copied. */
function withBodyCopy() {
  const opened = open(2)
  const { source: buffer, contentStart, contentEnd } = messageOf(Buffer.alloc(100_000))
  Object.assign(opened.messageLog, { buffers: new BufferPool(), located: { buffer, contentStart, contentEnd } })
  opened.inMemory.add(1).add(2)
  opened.contents.ensureFirstLoaded()
  return opened
}

test.each([
  ['the writer closes', (contents) => contents.close()],
  ['another message is taken', (contents) => contents.takeBodyCopy(2)],
  ['the caller releases it', (contents) => contents.takeBodyCopy(1).release()],
])('the copy of a large body is gone once %s', (_, end) => {
  const { contents, account } = withBodyCopy()
  expect(account.bytesOf('copies')).toBeGreaterThan(0)

  end(contents)

  expect(account.bytesOf('copies')).toBe(0)
  expect(contents.takeBodyCopy(1)).toBeUndefined()
})

test('the copy of a large body is replaced when another message becomes the first', () => {
  const { contents, account, waiting } = withBodyCopy()
  const bytes = account.bytesOf('copies')

  waiting.shift()
  contents.ensureFirstLoaded()

  expect(account.bytesOf('copies')).toBe(bytes)
  expect(contents.takeBodyCopy(2)).toBeDefined()
})
