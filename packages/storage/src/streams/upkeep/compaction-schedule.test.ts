import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { append, commit, keyOf, settled } from '../../../test-support/streams/test-store.ts'
import { CHANGES, ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'

const INTERVAL_MS = 1000
const DELETION_AGE_MS = 100 * INTERVAL_MS
const compaction = { keyOf, intervalMs: INTERVAL_MS, deletionMs: DELETION_AGE_MS }

/** Ten chunks and `message`, all compacted, and then `newChunks` more. */
async function compacted(message = 'a=1', newChunks = 0): Promise<TestStream> {
  const stream = await TestStream.of(10, { compaction })
  append(stream.log, [message])
  await commit(stream.log)
  await stream.log.compact()
  for (let i = 0; i < newChunks; i += 1) stream.append()
  await commit(stream.log)
  return stream
}

async function passesAfter(stream: TestStream, ms: number): Promise<number> {
  await commit(stream.log)
  stream.disk.takeCalls()
  stream.site.nowMs += ms
  await stream.maintain(2)
  return stream.disk.takeCalls(/^replace compacted/).length
}

describe.each([
  ['in the same run', false],
  ['after a restart', true],
])('%s', (_, restarts) => {
  test.each([
    ['much new data', INTERVAL_MS, 'a=1', 10],
    ['little new data', 60 * INTERVAL_MS, 'a=1', 1],
    ['a deletion', DELETION_AGE_MS + 1, 'a=', 0],
  ])('%s causes a pass after %i ms', async (_, ms, message, newChunks) => {
    const stream = await compacted(message, newChunks)
    if (restarts) await stream.closeAndRestart()

    expect(await passesAfter(stream, ms - 1)).toBe(0)
    expect(await passesAfter(stream, 1)).toBe(1)
  })

  test('an unchanged stream is never compacted again', async () => {
    const stream = await compacted()
    if (restarts) await stream.closeAndRestart()

    expect(await passesAfter(stream, 10 * DELETION_AGE_MS)).toBe(0)
  })
})

test.each([
  ['a changed byte', (bytes) => bytes.fill(1, 5, 6)],
  ['a wrong length', (bytes) => Buffer.concat([bytes, bytes])],
])('a progress file with %s is ignored', async (_, change) => {
  const stream = await compacted()
  stream.setFile('compacted', change(stream.bytesOf('compacted')))

  await stream.closeAndRestart()

  expect(await passesAfter(stream, INTERVAL_MS)).toBe(1)
})

test('no second pass is scheduled while one is running', async () => {
  const stream = await compacted('a=1', 10)
  const proceed = stream.disk.delayOnce(/^replace compacted/)
  expect(await passesAfter(stream, INTERVAL_MS)).toBe(1)

  proceed()
  await settled()

  expect(stream.disk.takeCalls(/^replace compacted/)).toEqual([])
})

test('no pass starts before the first commit', async () => {
  const stream = await TestStream.of(3, { compaction })

  await stream.maintain()

  expect(stream.files()).toEqual(['0.index', '0.segment'])
})

test.each([
  ['chunks', 0, { compaction }],
  ['compaction settings', 3, {}],
])('compacting a stream without %s changes no file', async (_, count, settings) => {
  const { log, disk } = await TestStream.of(count, settings)

  await log.compact()

  expect(disk.takeCalls(CHANGES)).toEqual([])
})

test.each([
  [5, 1],
  [7, 2],
])('compaction ends at a commit index of %i after at most %i passes', async (index, passes) => {
  const { log, disk } = await TestStream.of(10, { compaction })
  log.commit(index)

  await log.compact()

  const { length } = disk.takeCalls(/^replace compacted/)
  expect(length).toBeGreaterThan(0)
  expect(length).toBeLessThanOrEqual(passes)
})

test.each([
  ['the disk is full', (_, proceed) => proceed(new DiskFullError('full'))],
  [
    'compaction is switched off',
    (log, proceed) => {
      log.configure(ONE_SEGMENT)
      proceed()
    },
  ],
])('a series of passes ends when %s', async (_, interrupt) => {
  const stream = await TestStream.of(0, { compaction }, { compactionKeyBytes: 1 })
  for (const message of ['a=1', 'b=1', 'b=2']) stream.append(message)
  await commit(stream.log)
  const proceed = stream.disk.delayOnce(/^replace compacted/)
  const done = stream.log.compact()
  await settled()

  interrupt(stream.log, proceed)
  await done

  expect(await stream.read()).toBe('a=1 b=1 b=2')
})

test('messages that replace those truncated during a pass are compacted by the next pass', async () => {
  const stream = await TestStream.of(8, { compaction }, { threads: 8 })
  await commit(stream.log)
  const proceed = stream.disk.delayOnce(/^read 5/)
  const done = stream.log.compact()
  await settled()
  await stream.log.truncate(2)
  proceed()
  await done

  for (const message of ['a=1', 'a=2']) stream.append(message)
  await commit(stream.log)
  await stream.log.compact()

  expect(await stream.read()).toBe('0 1 a=2')
})
