import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { isPending, RecordingDisk } from '../../test-support/messages/recording-disk.ts'
import { append, commit, readAll, settled, TestStore } from '../../test-support/streams/test-store.ts'
import { ONE_SEGMENT, TestStream } from '../../test-support/streams/test-stream.ts'
import { CHUNK_OVERHEAD_BYTES } from './shared/tail-cache.ts'

/** A store with the stream `s`, on a disk that records the changes to the store's directory. */
async function setUp() {
  const site = new TestStore()
  const disk = new RecordingDisk()
  const store = await site.open({ disk })
  const log = await store.openLog('s', ONE_SEGMENT)
  append(log, ['a'])
  await commit(log)
  return { site, disk, store, log }
}

describe('removal', () => {
  test('a start finishes an interrupted removal', async () => {
    const site = new TestStore()
    await site.disk.subdirectory('s.removed')

    const store = await site.open()

    expect(store.names).toEqual([])
    expect(await site.disk.listDirectories()).toEqual([])
  })

  test('the files of a stream are removed only after its rename is durable', async () => {
    const { disk, store } = await setUp()
    disk.delayOnce(/^sync directory/)

    expect(await isPending(store.remove('s'))).toBe(true)
    expect(await disk.listDirectories()).toEqual(['s.removed'])
  })

  test('on a full disk a stream is removed in place, and so are the remains of its predecessor', async () => {
    const { site, disk, store } = await setUp()
    await disk.subdirectory('s.removed')
    disk.failOnce(/^rename/, new DiskFullError('full'))

    await store.remove('s')

    expect(await disk.listDirectories()).toEqual([])
    expect(site.failures).toEqual([])
  })

  test('a stream without chunks has no directory, and can be removed', async () => {
    const { site, disk, store } = await setUp()
    await store.openLog('empty', ONE_SEGMENT)
    expect(await disk.listDirectories()).toEqual(['s'])

    await store.remove('empty')

    expect(site.failures).toEqual([])
  })

  test('an open waits for an earlier removal of the same name', async () => {
    const { disk, store } = await setUp()
    const proceed = disk.delayOnce(/^rename/)
    void store.openLog('s', ONE_SEGMENT)
    void store.remove('s')
    await settled()

    const opened = store.openLog('s', ONE_SEGMENT)
    expect(await isPending(opened)).toBe(true)
    proceed()

    expect((await opened).endIndex).toBe(0)
  })

  test('a removal that fails after closing is not reported', async () => {
    const { site, disk, store } = await setUp()
    disk.failOnce(/^rename/, new Error('EIO'))
    await store.close()

    await store.remove('s')

    expect(site.failures).toEqual([])
  })
})

describe('setting aside', () => {
  test('a stream is set aside with its unsynced chunks, once there is space for the new name', async () => {
    const { disk, store, log } = await setUp()
    append(log, ['b'])
    disk.failOnce(/^rename/, new DiskFullError('full'))

    const renamed = store.setAside('s', 'old')
    expect(await isPending(renamed)).toBe(true)
    disk.bytesMax = Number.POSITIVE_INFINITY
    await renamed

    expect(await readAll(await store.openLog('old', ONE_SEGMENT))).toEqual(['0 a', '1 b'])
  })

  test.each([new Error('EIO'), 'EIO'])(
    'a failed rename is not retried, and fails the store once (%s)',
    async (error) => {
      const { site, disk, store } = await setUp()

      for (const name of ['old', 'older']) {
        disk.failOnce(/^rename/, error)
        expect(await isPending(store.setAside('s', name))).toBe(false)
      }

      expect(site.failures.map(({ message }) => message)).toEqual(['EIO'])
    },
  )
})

describe('opening', () => {
  test('opening an open log applies the new settings', async () => {
    const { store, log } = await setUp()

    await store.openLog('s', { segmentBytes: 50 })
    append(log, ['b'])
    await commit(log)

    expect(log.segmentCount).toBe(2)
  })

  /** Recovery writes the unindexed chunks again, and that write finds the disk full. */
  async function beforeFullRecovery() {
    const stream = await TestStream.of(1)
    const store = await stream.site.open()
    stream.disk.failOnce(/^write/, new DiskFullError('full'))
    return { stream, store, openFiles: stream.disk.openFiles }
  }

  test('a recovery waits for disk space with its files closed', async () => {
    const { stream, store, openFiles } = await beforeFullRecovery()

    const opened = store.openLog('s', ONE_SEGMENT)
    expect(await isPending(opened)).toBe(true)
    expect(stream.disk.openFiles).toBe(openFiles)
    await stream.freeSpace()

    expect((await opened).endIndex).toBe(1)
  })

  test('a recovery does not wait for disk space once the store is closed', async () => {
    const { store } = await beforeFullRecovery()
    const opened = store.openLog('s', ONE_SEGMENT)

    await store.close()

    await expect(opened).rejects.toThrow('full')
  })

  test('a log whose opening ends after the store has closed writes nothing', async () => {
    const site = new TestStore()
    const store = await site.open()
    const opened = store.openLog('s', ONE_SEGMENT)
    await store.close()

    void (await opened).markVerified()
    await settled()

    expect(await site.disk.listDirectories()).toEqual([])
  })
})

describe('memory', () => {
  /** The store has a spare read buffer of 1,024 bytes and a spare chunk buffer of 8,192. */
  async function withSpares() {
    const [stream, leader] = [await TestStream.of(1), await TestStream.of(1)]
    await stream.read()
    leader.append('x'.repeat(5000))
    const buffer = stream.log.bufferFor(8192)
    stream.log.appendChunks(buffer.subarray(0, leader.chunks[1].copy(buffer)))
    await stream.flush()
    return stream
  }

  test('spare buffers and cached chunks count as cache, and only unsynced chunks remain when it is dropped', async () => {
    const stream = await withSpares()
    const { store } = stream
    stream.log.reader({ offset: 0 }, () => {})
    await stream.add(1)
    stream.append()
    expect(store.cacheBytes).toBe(1024 + 8192 + 100 + CHUNK_OVERHEAD_BYTES)
    expect(store.memoryBytes).toBe(store.cacheBytes + 100)

    store.dropCaches()

    expect(store.memoryBytes).toBe(100)
  })

  test('an idle store frees its spare buffers', async () => {
    const stream = await withSpares()

    await stream.maintain(2)

    expect(stream.store.memoryBytes).toBe(0)
  })
})
