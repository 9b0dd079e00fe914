import { SILENT_LOG, UnreadableError } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { maintain, segmentName, testFiles } from '../../../test-support/messages/test-log.ts'
import { damaged, fileOf, TestMemory, testSegment } from '../../../test-support/messages/test-memory.ts'
import { DamagedMessages } from '../damage/damaged-messages.ts'
import { AWAITED_CALLS } from './memory-budget.ts'
import { StoredMessageReader } from './message-reader.ts'
import { PageReader } from './page-reader.ts'

/** Paged-out pages with two messages each. Unless the size is given, page `n` starts at byte `512 * (n + 1)`. */
function setUp(count = 1, entryBytes = 256) {
  const stored = new TestMemory(2 * entryBytes)
  const { memory, pages } = stored
  const segment = testSegment(1, 512 + 2 * count * entryBytes)
  const positions = Array.from({ length: count }, () => pages.positionOf(stored.addPage(segment, 2, entryBytes), 0))
  const bytes = fileOf(segment, ...positions.map((position) => stored.pageOut(position)))
  const disk = new RecordingDisk()
  disk.files.set(segmentName(1), bytes)

  const damage = new DamagedMessages(memory, new Map())
  const log = { ...SILENT_LOG, warn: vi.fn(), error: vi.fn() }
  const callbacks = { onPagedIn: vi.fn(), onFailure: vi.fn() }
  const reader = new PageReader({ files: testFiles(disk), memory, damage, log, ...callbacks })
  const evicted = positions.map((position) => memory.evictedPageOf(position))
  const fetch = (page = 0) => {
    const arrived = vi.fn()
    reader.await(evicted[page], arrived)
    return arrived
  }
  const releasePage = (page = 0) => {
    for (const offset of [0, entryBytes]) memory.release(positions[page] + offset)
  }
  const readSingle = (offset = 0) => new StoredMessageReader(memory, reader).read(positions[0] + offset)
  return {
    ...callbacks,
    memory,
    pages,
    segment,
    positions,
    bytes,
    disk,
    damage,
    log,
    reader,
    evicted,
    fetch,
    releasePage,
    readSingle,
  }
}

/** Delays the first two pages, so that further requests are queued. */
function withBusyReader() {
  const setup = setUp(4)
  const delays = [0, 1].map(() => setup.disk.delayOnce(/^read/))
  setup.reader.readAhead(setup.evicted[0])
  setup.reader.readAhead(setup.evicted[1])
  const proceed = (error?: Error) => {
    for (const end of delays) end(error)
    return nextTurn()
  }
  return { ...setup, proceed }
}

describe('requests', () => {
  test('two pages are read at a time, and an awaited page overtakes read-ahead', async () => {
    const { reader, disk, evicted, fetch, proceed } = withBusyReader()
    reader.readAhead(evicted[2])
    fetch(3)
    await nextTurn()
    expect(disk.takeCalls(/^read/)).toHaveLength(2)
    expect(reader.pendingCount).toBe(4)

    await proceed()

    expect(disk.takeCalls(/^read/)).toEqual(['read 1.segment at 2048', 'read 1.segment at 1536'])
    expect(disk.openFiles).toBe(1)
  })

  test('a page that is requested in several ways is counted and read once', async () => {
    const { reader, disk, evicted, fetch, proceed } = withBusyReader()
    fetch(3)
    for (const page of [0, 2, 2, 3]) reader.readAhead(evicted[page])
    fetch(0)
    expect(reader.pendingCount).toBe(4)
    fetch(2)

    await proceed()

    expect(reader.requestedCount).toBe(4)
    expect(disk.takeCalls(/^read/)).toHaveLength(4)
  })

  test('a page that has arrived is not read again', async () => {
    const { reader, disk, evicted, fetch } = setUp()
    fetch()
    await nextTurn()

    reader.readAhead(evicted[0])
    await nextTurn()

    expect(disk.takeCalls(/^read/)).toHaveLength(1)
  })

  test('only an awaited page is pinned when it arrives (PAGING-2)', async () => {
    const { reader, pages, positions, evicted, fetch, onPagedIn } = setUp(2)

    fetch(0)
    reader.readAhead(evicted[1])
    await nextTurn()

    expect(pages.peek(positions[0]).awaited).toBe(AWAITED_CALLS)
    expect(pages.peek(positions[1]).awaited).toBe(0)
    expect(onPagedIn).toHaveBeenCalledTimes(2)
  })

  test('a queued page whose messages are released calls back without a read', async () => {
    const { disk, fetch, releasePage, proceed } = withBusyReader()
    const arrived = fetch(2)

    releasePage(2)
    await proceed()

    expect(arrived).toHaveBeenCalledTimes(1)
    expect(disk.takeCalls(/^read/)).toHaveLength(2)
  })

  test.each([
    ['succeeds', undefined],
    ['fails', new Error('the file is gone')],
  ])('a page that is released during a read that %s calls back and takes no memory', async (_, error) => {
    const { disk, pages, fetch, releasePage, onFailure } = setUp()
    const endRead = disk.delayOnce(/^read/)
    const arrived = fetch()
    await nextTurn()

    releasePage()
    endRead(error)
    await nextTurn()

    expect(arrived).toHaveBeenCalledTimes(1)
    expect(pages.usedBytes).toBe(0)
    expect(onFailure).not.toHaveBeenCalled()
  })
})

describe('failed reads', () => {
  test.each([/^open/, /^read/])('an unreadable page is retried every second, with one warning (%s)', async (call) => {
    const { reader, disk, memory, pages, positions, log, fetch, evicted } = setUp()
    for (let i = 0; i < 2; i += 1) disk.failOnce(call, new UnreadableError('EIO'))
    reader.readAhead(evicted[0])
    await nextTurn()

    const arrived = fetch()
    await nextTurn()
    await maintain(reader)
    expect(arrived).not.toHaveBeenCalled()
    expect(pages.usedBytes).toBe(0)

    await maintain(reader)
    expect(memory.isInMemory(positions[0])).toBe(true)
    expect(log.warn).toHaveBeenCalledTimes(1)
  })

  test('unreadable pages do not delay the pages behind them', async () => {
    const { fetch, proceed } = withBusyReader()
    const arrived = fetch(2)
    await nextTurn()

    await proceed(new UnreadableError('EIO'))

    expect(arrived).toHaveBeenCalled()
  })

  test('after the last retry, only the message on the bad sector is damaged', async () => {
    const { reader, disk, memory, damage, positions, fetch } = setUp(1, 4096)
    disk.isUnreadable = (_, offset) => offset < 4096

    fetch()
    await maintain(reader, 10)

    expect(damage.has(positions[0])).toBe(true)
    expect(memory.isInMemory(positions[0] + 4096)).toBe(true)
  })

  test('the messages of a file that can never be opened are damaged, and leave no page after their release', async () => {
    const { reader, disk, pages, damage, log, positions, fetch, releasePage } = setUp()
    disk.open = () => Promise.reject(new UnreadableError('EIO'))

    fetch()
    await maintain(reader, 10)
    expect(damage.has(positions[0])).toBe(true)
    expect(log.error.mock.calls).toMatchObject([[expect.any(String), { offset: 512, bytes: 512 }]])

    releasePage()
    expect(pages.hasPagedOut).toBe(false)
    expect(pages.evictedLiveBytes).toBe(0)
  })

  test.each([0, 5])('any other error fails the log and damages nothing, after %i retries', async (retries) => {
    const { reader, disk, damage, fetch, onFailure } = setUp()
    const cause = new Error('bad descriptor')
    for (let i = 0; i < retries; i += 1) disk.failOnce(/^read/, new UnreadableError('EIO'))
    disk.failOnce(/^read/, cause)

    fetch()
    await maintain(reader, retries + 1)

    expect(onFailure.mock.calls[0][0].cause).toBe(cause)
    expect(damage.hasAny).toBe(false)
  })

  test.each([0, 11, 255, 100_000])(
    'a message whose length has become %i is damaged, and is never read ahead',
    async (length) => {
      const { reader, bytes, memory, damage, positions, fetch } = setUp()
      bytes.writeUInt32BE(length, 512)

      fetch()
      await nextTurn()
      reader.readAhead(memory.evictedPageOf(positions[0]))

      expect(damage.has(positions[0])).toBe(true)
      expect(memory.isInMemory(positions[0] + 256)).toBe(true)
      expect(reader.pendingCount).toBe(0)
    },
  )
})

describe('open files', () => {
  const READS = [
    ['a page', (setup, n) => setup.fetch(n)],
    ['a single message', (setup) => void setup.readSingle()],
  ] as const

  test.each(READS)('a file stays open while %s is being read', async (_, read) => {
    const setup = setUp()
    setup.disk.delayOnce(/^read/)

    read(setup, 0)
    await maintain(setup.reader, 3)

    expect(setup.disk.openFiles).toBe(1)
  })

  test.each(READS)('a file is closed once, a whole period after %s was last read', async (_, read) => {
    const setup = setUp(2)
    for (const n of [0, 1]) {
      read(setup, n)
      await nextTurn()
      await maintain(setup.reader)
    }
    expect(setup.disk.takeCalls(/^close/)).toEqual([])

    await maintain(setup.reader, 3)
    expect(setup.disk.openFiles).toBe(0)
  })

  test('a failure to close an idle file is reported', async () => {
    const { reader, disk, readSingle, onFailure } = setUp()
    await readSingle()
    disk.failOnce(/^close/, new Error('EIO'))

    await maintain(reader, 2)

    expect(onFailure).toHaveBeenCalledTimes(1)
  })

  test('closing waits for the last of the running reads', async () => {
    const { reader, disk, fetch, readSingle } = setUp(3)
    const delays = [/at 1024/, /at 1536/, /at 512/].map((call) => disk.delayOnce(call))
    fetch(1)
    fetch(2)
    void readSingle()

    const closed = reader.close()
    for (const endRead of delays) {
      expect(await isPending(closed)).toBe(true)
      endRead()
    }

    expect(await isPending(closed)).toBe(false)
    expect(disk.openFiles).toBe(0)
  })

  test('a closed reader invokes no callback and starts no read', async () => {
    const { reader, disk, fetch, readSingle } = setUp(2)
    const arrived = fetch()
    await reader.close()
    disk.takeCalls()

    fetch(1)
    expect(await readSingle()).toBeUndefined()
    await nextTurn()

    expect(arrived).not.toHaveBeenCalled()
    expect(disk.takeCalls()).toEqual([])
  })
})

describe('single messages', () => {
  test.each([
    [256, 1],
    [5000, 2],
  ])('a message of %i bytes is returned after at most %i reads', async (entryBytes, reads) => {
    const { bytes, disk, readSingle } = setUp(1, entryBytes)

    const { buffer } = await readSingle(entryBytes)

    expect(buffer.equals(bytes.subarray(-entryBytes))).toBe(true)
    expect(disk.takeCalls(/^read/).length).toBeLessThanOrEqual(reads)
  })

  test('a message that is followed by a dead one ends at its own length', async () => {
    const { memory, pages, positions, fetch, readSingle } = setUp()
    fetch()
    await nextTurn()
    memory.release(positions[0] + 256)
    pages.pageOut(pages.peek(positions[0]))

    expect((await readSingle()).contentEnd).toBe(256)
  })

  test.each([
    ['has a changed byte', (bytes) => damaged(bytes, 700)],
    ['has a length beyond its page', (bytes) => damaged(bytes, 513)],
    ['is zeroed', (bytes) => bytes.fill(0)],
    ['is cut off within its length', (bytes) => bytes.subarray(0, 514)],
    ['is cut off within its content', (bytes) => bytes.subarray(0, 5000)],
  ])('a message that %s is not returned', async (_, change) => {
    const { bytes, disk, readSingle } = setUp(1, 5000)
    disk.files.set(segmentName(1), change(bytes))

    expect(await readSingle()).toBeUndefined()
  })

  test('a message in memory is not read from disk', async () => {
    const { fetch, readSingle } = setUp()
    fetch()
    await nextTurn()

    expect(await readSingle()).toBeUndefined()
  })

  test('a bad sector is left to the page read, but any other error rejects', async () => {
    const { disk, readSingle } = setUp()
    disk.failOnce(/^read/, new UnreadableError('EIO'))
    disk.failOnce(/^read/, new Error('bad descriptor'))

    expect(await readSingle()).toBeUndefined()
    await expect(readSingle()).rejects.toThrow('bad descriptor')
  })
})

test('closing waits while one page and one single message are being read', async () => {
  const { reader, disk, fetch, readSingle } = setUp(2)
  for (const call of [/at 512/, /at 1024/]) disk.delayOnce(call)

  fetch(1)
  void readSingle()

  expect(await isPending(reader.close())).toBe(true)
})

test('a single read does not follow a damaged length beyond its page', async () => {
  const { bytes, disk, readSingle } = setUp()
  bytes.writeUInt32BE(100_000, 512)

  await readSingle()

  expect(disk.takeCalls(/^read/)).toHaveLength(1)
})

test('a page whose segment has no file fails the log with that reason', async () => {
  const { segment, fetch, onFailure } = setUp()
  segment.file = undefined

  fetch()
  await nextTurn()

  expect(onFailure.mock.calls[0][0].cause.message).toContain('has no file')
})
