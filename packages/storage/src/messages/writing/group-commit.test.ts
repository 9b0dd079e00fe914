import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { SEGMENT_BYTES, testFiles } from '../../../test-support/messages/test-log.ts'
import { TestMemory } from '../../../test-support/messages/test-memory.ts'
import { BlockQueue } from './block-queue.ts'
import { GroupCommit } from './group-commit.ts'

const EIO = new Error('EIO')
const FULL = new DiskFullError('ENOSPC')
/** The writes of blocks, without those of file headers. */
const BLOCK_WRITES = /^write .* at [^0]/

/** The first segment has a file of `fileBytes`. The last block on disk had sequence 40. */
async function setUp(fileBytes = SEGMENT_BYTES) {
  const disk = new RecordingDisk()
  const files = testFiles(disk)
  const first = Object.assign(files.newSegment(1, 0), { file: await files.create(1, fileBytes) })
  const blocks = new BlockQueue(files, first, () => {})
  const { pages } = new TestMemory()
  const durable: number[] = []
  const failures: Error[] = []
  const hooks = { beforeWrite: () => {}, onBlockDurable: () => {}, onDurable: () => {} }
  const commit = new GroupCommit({
    files,
    blocks,
    blockSequence: 40,
    beforeWrite: () => hooks.beforeWrite(),
    onBlockDurable: (block) => {
      durable.push(block.lastSequence)
      hooks.onBlockDurable()
    },
    onDurable: () => hooks.onDurable(),
    onFailure: (error) => failures.push(error),
  })
  const append = (bytes = 100): void => {
    blocks.append(pages.takeExact(bytes, blocks.reserve(bytes)), 0, bytes)
  }
  const write = async (bytes = 100): Promise<void> => {
    append(bytes)
    commit.start()
    await nextTurn()
  }
  disk.takeCalls()
  return { disk, files, first, blocks, commit, durable, failures, hooks, append, write }
}

test('a block is written at once, and its segment records the durable blocks', async () => {
  const { disk, first, commit, durable, append, write } = await setUp()
  append()
  commit.start()
  expect([disk.takeCalls(), commit.isWriting]).toEqual([['write 1.segment at 512'], true])
  await write()
  expect([durable, commit.isWriting, commit.hasFailed]).toEqual([[1, 2], false, false])
  expect(first).toMatchObject({ pendingBlocks: 0, durableBlocks: 2, lastBlockAt: 636 })
  expect(first).toMatchObject({ firstSequence: 41, lastSequence: 42 })
})

test('an entry that is appended just before a write joins its block, also after a sync', async () => {
  const { commit, durable, hooks, append, write } = await setUp()
  hooks.beforeWrite = append
  append()
  commit.start()
  await write()
  expect(durable).toEqual([2, 4])
})

test('a block that ends with its file is written at once', async () => {
  const { disk, commit, append } = await setUp(636)
  append()
  commit.start()
  expect(disk.takeCalls()).toEqual(['write 1.segment at 512'])
})

test('a file grows before a block is written beyond its end (SYNC-4)', async () => {
  const { disk, write } = await setUp(635)
  await write()
  expect(disk.takeCalls(/1.segment/)).toEqual([
    'preallocate 1.segment to 636',
    'write 1.segment at 512',
    'sync 1.segment',
  ])
})

test.each([
  ['onBlockDurable', [1, 2]],
  ['onDurable', [1]],
])('only entries that the log itself appends after a sync are written without a flush: %s', async (hook, expected) => {
  const { durable, hooks, append, write } = await setUp()
  hooks[hook] = () => durable.length === 1 && append()
  await write()
  expect(durable).toEqual(expected)
})

test('an entry that is appended in response to a sync joins the next block', async () => {
  const { commit, durable, hooks, append, write } = await setUp()
  hooks.onDurable = () => durable.length === 1 && append()
  append()
  commit.start()
  await write()
  expect(durable).toEqual([1, 3])
})

test('an entry appended during a write waits for a flush, or for the close', async () => {
  const { commit, durable, append } = await setUp()
  append()
  commit.start()
  append()
  await nextTurn()
  expect(durable).toEqual([1])
  const idle = commit.idle()
  append()
  await idle
  expect(durable).toEqual([1, 2, 3])
})

test('the file of the next segment is prepared once, after the first block, and then used', async () => {
  const { disk, blocks, commit, write } = await setUp()
  expect(await commit.nextFile()).toBeUndefined()
  await write(5000)
  await write()
  expect(disk.takeCalls(/^create/)).toEqual(['create 2.segment'])
  const prepared = await commit.nextFile()
  await write(5000)
  expect(blocks.segment.file).toBe(prepared)
  expect(disk.takeCalls(/^create/)).toEqual(['create 3.segment'])
})

test('a backlog of segments prepares no file until its last segment is written', async () => {
  const { disk, commit, durable, append, write } = await setUp()
  append(5000)
  await write(5000)
  await commit.idle()
  expect([durable, disk.takeCalls(/^create|^write .* at 512/)]).toEqual([
    [1, 2],
    ['write 1.segment at 512', 'create 2.segment', 'write 2.segment at 512', 'create 3.segment'],
  ])
})

test.each([
  ['waits for a spare while the segment is nearly empty', 1023, false, []],
  ['is created when a sixteenth of the segment is full', 1024, false, ['write 3.segment at 0']],
  ['is taken from the spares at once', 1023, true, ['write 3.segment at 0']],
])('a later next file %s', async (_, end, hasSpare, expected) => {
  const { disk, files, first, blocks, write } = await setUp()
  await write(SEGMENT_BYTES - 512 - 24)
  if (hasSpare) await files.retire(await files.create(9, SEGMENT_BYTES))
  disk.takeCalls()
  const proceed = disk.delayOnce(/^sync 2/)
  await write(end - 512 - 24)
  blocks.segment.capacity = 2 * first.capacity // The header alone is a sixteenth of a test segment.
  proceed()
  await nextTurn()
  expect(disk.takeCalls(/at 0$/)).toEqual(expected)
})

test('a full disk while the next file is prepared only delays its creation', async () => {
  const { disk, durable, failures, write } = await setUp()
  disk.failOnce(/^preallocate/, FULL)
  await write(5000)
  await write(5000)
  expect([durable, failures]).toEqual([[1, 2], []])
})

test('if the preparation of a file fails, no second file gets the header of that segment', async () => {
  const { disk, durable, failures, write } = await setUp()
  const fail = disk.delayOnce(/^sync 2/)
  await write(5000)
  await write(5000)
  disk.takeCalls()
  fail(EIO)
  await nextTurn()
  expect([durable, disk.takeCalls()]).toEqual([[1], []])
  expect(failures).toMatchObject([{ message: 'preparing a log segment failed', cause: EIO }])
})

test.each([
  ['preallocate', 'creating a log segment failed'],
  ['write', 'writing the log failed'],
  ['sync', 'syncing the log failed'],
])('after an error at "%s", nothing is written or reported durable (SYNC-3)', async (call, message) => {
  const { disk, commit, durable, failures, write } = await setUp(512)
  const fail = disk.delayOnce(new RegExp(`^${call}`))
  await write()
  const idle = commit.idle()
  disk.takeCalls()
  fail(EIO)
  await idle
  commit.fail(new Error('another failure'))
  await write()
  expect([durable, disk.takeCalls(), commit.hasFailed]).toEqual([[], [], true])
  expect(failures).toMatchObject([{ message, cause: EIO }])
})

test.each([
  ['before the block is flushed', /^none/],
  ['while the file grows', /^preallocate/],
  ['during the sync', /^sync/],
])('a failure elsewhere in the log stops the block: %s (SYNC-3)', async (when, call) => {
  const { disk, commit, durable, append, write } = await setUp(512)
  const proceed = disk.delayOnce(call)
  if (when.startsWith('before')) append()
  else await write()
  commit.fail(EIO)
  disk.takeCalls()
  proceed()
  await commit.idle()
  await nextTurn()
  expect([durable, disk.takeCalls()]).toEqual([[], []])
})

test('a block for a closed file is a failure', async () => {
  const { files, first, failures, write } = await setUp()
  await files.closeFile(first.file)
  await write()
  expect(failures).toMatchObject([{ message: 'the file of a log segment is closed' }])
})

/** The first block waits for space after a full disk at `call`. */
async function waitingForSpace(call: string) {
  const all = await setUp(512)
  all.disk.failOnce(new RegExp(`^${call}`), FULL)
  await all.write()
  expect([all.commit.isDiskFull, all.durable, all.disk.waiting]).toEqual([true, [], 1])
  all.disk.takeCalls()
  return all
}

const CALLS = ['preallocate', 'write', 'sync']

test.each(CALLS)('after a full disk at "%s", the whole block is written when there is space (SYNC-4)', async (call) => {
  const { disk, commit, durable, failures } = await waitingForSpace(call)
  disk.bytesMax = Number.POSITIVE_INFINITY
  await nextTurn()
  expect([disk.takeCalls(BLOCK_WRITES), durable, commit.isDiskFull, failures]).toEqual([
    ['write 1.segment at 512'],
    [1],
    false,
    [],
  ])
})

test('the disk no longer counts as full once the space for the block is allocated', async () => {
  const { disk, commit } = await waitingForSpace('preallocate')
  disk.delayOnce(/^write/)
  disk.bytesMax = Number.POSITIVE_INFINITY
  await nextTurn()
  expect(commit.isDiskFull).toBe(false)
})

test.each(CALLS)('closing tries once more after a full disk at "%s", and gives up without a failure', async (call) => {
  const { disk, commit, durable, failures } = await waitingForSpace(call)
  const idle = commit.idle()
  expect(await isPending(idle)).toBe(true)
  disk.failOnce(new RegExp(`^${call}`), FULL)
  disk.bytesMax = Number.POSITIVE_INFINITY
  await idle
  expect([durable, failures, commit.hasFailed, disk.waiting]).toEqual([[], [], true, 0])
})

test('closing does not wait for space if the disk turns out to be full meanwhile', async () => {
  const { disk, commit, durable, write } = await setUp(512)
  const fail = disk.delayOnce(/^preallocate/)
  await write()
  const idle = commit.idle()
  fail(FULL)
  expect([await isPending(idle), durable]).toEqual([false, [1]])
})

test('a block that waited for space is not written after a failure (SYNC-3)', async () => {
  const { disk, commit } = await waitingForSpace('write')
  commit.fail(EIO)
  disk.bytesMax = Number.POSITIVE_INFINITY
  await nextTurn()
  expect(disk.takeCalls()).toEqual([])
})
