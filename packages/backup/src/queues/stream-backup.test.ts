import { crc32 } from 'node:zlib'
import { chunkFirstOffset } from '@warren/codec'
import { promisesSettled } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { chunkOf } from '../../test-support/backup-fakes.ts'
import { readStream, sealStream } from './stream-backup.ts'

/** A stream that is committed up to index 5, and whose reader returns these batches of chunks. */
function streamOf(...batches: Buffer[][]) {
  const reader = { isLoading: false, damage: undefined, close: vi.fn() }
  const log = { commitIndex: 5, reader: vi.fn(() => reader) }
  const release = vi.fn()
  const next = () =>
    reader.isLoading || batches.length === 0 ? undefined : { bytes: Buffer.concat(batches.shift()), release }
  const replica = { log, isCurrent: true, read: next, forget: vi.fn() }
  const read = (offset = 0, endIndex = 5) => readStream({ leader: { log, replica } }, { offset, endIndex }, crc32)
  return { reader, log, replica, release, read }
}

test('a page omits chunks without messages, and releases all that it has used', async () => {
  const [first, second] = [chunkOf(0, 2), chunkOf(5, 1)]
  const { read, reader, replica, release } = streamOf([first, chunkOf(2, 0)], [second])

  expect(await read()).toEqual({ bytes: Buffer.concat([first, second]), messages: 3, nextOffset: 6 })
  expect(release).toHaveBeenCalledTimes(2)
  expect(reader.close).toHaveBeenCalled()
  expect(replica.forget).toHaveBeenCalled()
})

test('a page that starts within a chunk omits the messages that the backup already has', async () => {
  const page = await streamOf([chunkOf(10, 5)]).read(12)

  expect(page).toMatchObject({ messages: 3, nextOffset: 15 })
  expect(chunkFirstOffset(page.bytes)).toBe(12)
})

test('a read waits for chunks that are loaded from disk', async () => {
  const { read, reader, log } = streamOf([chunkOf(0, 2)])
  reader.isLoading = true
  const reading = read()

  const [, wake] = log.reader.mock.lastCall
  reader.isLoading = false
  wake()

  expect((await reading).messages).toBe(2)
})

test('a new leader does not read before it has committed the sealed end', async () => {
  expect(await streamOf([chunkOf(0, 1)]).read(0, 6)).toBeUndefined()
})

test('the page at the end of a stream is empty', async () => {
  expect(await streamOf().read(7)).toEqual({ bytes: Buffer.alloc(0), messages: 0, nextOffset: 7 })
})

test.each([
  ['damage on disk', 'reader', { damage: {} }],
  ['a replaced log', 'replica', { log: {} }],
  ['an outdated replica', 'replica', { isCurrent: false }],
])('%s is not mistaken for the end of the stream', async (_, part, state) => {
  const stream = streamOf([chunkOf(0, 2)])
  Object.assign(stream[part], state)

  expect((await stream.read()).messages).toBe(2)
  expect(await stream.read(2)).toBeUndefined()
})

test('a seal reports the received transactional messages only once they are committed', async () => {
  const tracking = { sequences: new Map([['amq.transactions.9.2', 20n]]), offsets: new Map(), states: new Map() }
  const [whenCommitted, done] = [vi.fn(), vi.fn()]

  const sealing = sealStream({ leader: { log: {} }, intake: { tracking, whenCommitted } }).finally(done)
  await promisesSettled()
  expect(done).not.toHaveBeenCalled()

  whenCommitted.mock.lastCall[0]()
  expect((await sealing).received).toEqual({ '9.2': { floor: 21, above: [] } })
})
