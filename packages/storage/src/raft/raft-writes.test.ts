import { crc32 } from 'node:zlib'
import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../test-support/messages/recording-disk.ts'
import { BLOCK_HEADER_BYTES } from '../block.ts'
import { parseFileHeader } from '../file-header.ts'
import { RaftLog } from './raft-log.ts'
import { encodeEntry } from './raft-record.ts'

const RESERVE = 1_000
const SPARE = 500
const FULL = new DiskFullError('full')
const EIO = new Error('EIO')
const CHANGES = /^(?!open|close)/
const hardState = (term) => ({ term, votedFor: undefined, commitIndex: 0 })
const snapshot = (index) => ({ index, term: 1, configuration: { voters: [], learners: [] }, state: new Uint8Array(1) })
const written = (at) => [`write raft.log at ${at}`, 'sync raft.log']

/** An entry that takes a block of `bytes` on its own. */
function entry(index, bytes = 100) {
  const empty = { index, term: 1, kind: 'command', data: new Uint8Array(0) }
  return { ...empty, data: new Uint8Array(bytes - BLOCK_HEADER_BYTES - encodeEntry(empty).length) }
}

async function open(disk = new RecordingDisk(), salt = 0) {
  const { log, ...found } = await RaftLog.open(disk, crc32, { reserveBytes: RESERVE, spareBytes: SPARE, salt })
  const persist = (parts) => new Promise((done) => log.persist(parts, done))
  const compact = (index) => new Promise((done) => log.compact(snapshot(index), done))
  const add = (bytes?) => persist({ entries: [entry(log.lastIndex + 1, bytes)] })
  const space = () => ({ isDiskFull: log.isDiskFull, isReserveInUse: log.isReserveInUse, isBlocked: log.isBlocked })
  return { disk, log, found, persist, compact, add, space }
}

/** A log with one entry, after which the file has `SPARE` and twice `RESERVE` free. */
async function started() {
  const opened = await open()
  await opened.add()
  opened.disk.takeCalls()
  return opened
}

const HAS_SPACE = { isDiskFull: false, isReserveInUse: false, isBlocked: false }
const USES_SPARE = { ...HAS_SPACE, isDiskFull: true }
const USES_RESERVE = { ...USES_SPARE, isReserveInUse: true }
const BLOCKED = { ...USES_RESERVE, isBlocked: true }

test('opening writes the last appended block again, because it may be only in the page cache', async () => {
  const { disk, log, add } = await open()
  expect(disk.takeCalls(CHANGES)).toEqual(['replace raft.log'])
  await add()
  const lastBlockAt = log.usedBytes
  await add()
  disk.takeCalls()
  const again = await open(disk)
  await again.add()
  expect(disk.takeCalls(CHANGES)).toEqual([...written(lastBlockAt), ...written(lastBlockAt + 100)])
})

test.each([
  ['entries', { entries: [entry(2)], mustSync: false }, ['write', 'sync']],
  ['a snapshot', { snapshot: snapshot(5), mustSync: false }, ['replace']],
  ['no change', {}, []],
])('a call with %s is done only after its changes are durable (RAFTLOG-3)', async (_, parts, expected) => {
  const { disk, persist } = await started()
  expect(await persist(parts)).toBeUndefined()
  expect(disk.takeCalls(/^(write|sync|replace)/).map((call) => call.split(' ')[0])).toEqual(expected)
})

test('a commit index waits for the next block, and is written once', async () => {
  const { disk, log, persist, add } = await started()
  const pending = add()
  await persist({ hardState: hardState(2), mustSync: false })
  await pending
  expect(disk.takeCalls(/^write/)).toHaveLength(1)
  await add()
  const before = log.usedBytes
  await add()
  expect([log.usedBytes - before, (await open(disk)).found.hardState]).toEqual([100, hardState(2)])
})

test('each compaction creates the next generation with the current salt, and the old file is closed', async () => {
  const { disk, log: first } = await started()
  await first.close()
  const { log, persist, compact, add } = await open(disk, 7)
  await compact(1)
  await persist({ snapshot: snapshot(5), entries: [entry(6)], hardState: hardState(2) })
  const before = log.usedBytes
  await add()
  expect(parseFileHeader('raft', disk.files.get('raft.log'), crc32).header).toMatchObject({ id: 3, salt: 7 })
  expect([log.usedBytes - before, disk.openFiles]).toEqual([100, 1])
  expect(disk.takeCalls(/^(open|close|replace|preallocate)/).slice(-3)).toEqual(
    ['replace', 'open', 'close'].map((call) => `${call} raft.log`),
  )
})

test('closing waits for all pending writes, and closes the file', async () => {
  const { disk, log, add } = await started()
  const outcomes = [add(), add()]
  await log.close()
  expect([disk.takeCalls().at(-1), disk.openFiles]).toEqual(['close raft.log', 0])
  expect([await Promise.all(outcomes), (await open(disk)).found.entries.length]).toEqual([[undefined, undefined], 3])
})

test.each([
  ['write', ({ add }) => add()],
  ['preallocate', ({ add }) => add(3 * RESERVE)],
  ['replace', ({ compact }) => compact(1)],
])('after a failed %s, every call fails and nothing changes any more (RAFTLOG-3)', async (call, action) => {
  const opened = await started()
  const { disk, log, persist, compact, add } = opened
  disk.failOnce(new RegExp(`^${call}`), EIO)
  const [failed, queued] = [action(opened), persist({ hardState: hardState(2) })]
  const failure = await failed
  expect([failure.cause, await queued]).toEqual([EIO, failure])
  const range = [log.firstIndex, log.lastIndex]
  disk.takeCalls()
  expect([await add(), await compact(log.lastIndex), await persist({ mustSync: false })]).toEqual(
    Array(3).fill(failure),
  )
  await log.close()
  expect([[log.firstIndex, log.lastIndex], disk.takeCalls()]).toEqual([range, ['close raft.log']])
})

describe('reserved space (RAFTLOG-4, RAFTLOG-5)', () => {
  test.each(['an append', 'a compaction'])('after %s is extended before a block would take from it', async (last) => {
    const { disk, log, add, compact } = await started()
    await add(2 * RESERVE)
    if (last === 'a compaction') await compact(2)
    disk.takeCalls()
    await add(RESERVE)
    expect(disk.takeCalls(/^preallocate/)).toEqual([])
    await add()
    expect(disk.takeCalls(/^preallocate/)).toEqual([`preallocate raft.log to ${log.usedBytes + SPARE + 2 * RESERVE}`])
  })

  test('is used up on a full disk in order: the spare space, the reserve, and then a write waits', async () => {
    const { disk, add, space } = await started()
    disk.bytesMax = 0
    const states = []
    for (const bytes of [RESERVE, SPARE, 100, RESERVE - 100]) {
      await add(bytes)
      states.push(space())
    }
    expect([states, disk.waiting]).toEqual([[HAS_SPACE, USES_SPARE, USES_RESERVE, USES_RESERVE], 1])
    const blocked = add()
    expect([await isPending(blocked), space()]).toEqual([true, BLOCKED])
    disk.bytesMax = 100 * RESERVE
    expect([await blocked, space()]).toEqual([undefined, HAS_SPACE])
  })

  test('takes a block that fills the file exactly', async () => {
    const { disk, add, space } = await started()
    disk.bytesMax = 0
    expect([await isPending(add(SPARE + 2 * RESERVE)), space()]).toEqual([false, USES_RESERVE])
  })

  test('is not in use in a new log, which has none yet', async () => {
    expect((await open()).space()).toEqual(HAS_SPACE)
  })

  test.each([
    ['is restored without a write when the disk has space again', false, ['preallocate']],
    ['is not restored after the log is closed', true, []],
  ])('%s', async (_, isClosed, expected) => {
    const { disk, log, add } = await started()
    disk.bytesMax = 0
    await add(RESERVE + SPARE)
    if (isClosed) await log.close()
    disk.takeCalls()
    disk.bytesMax = 100 * RESERVE
    await nextTurn()
    expect(disk.takeCalls().map((call) => call.split(' ')[0])).toEqual(expected)
  })
})

describe('on a full disk (RAFTLOG-4)', () => {
  test.each(['write', 'sync'])('a block whose %s fails is written again when there is space', async (call) => {
    const { disk, log, add, space } = await started()
    const at = log.usedBytes
    disk.failOnce(new RegExp(`^${call}`), FULL)
    const added = add(RESERVE)
    expect([await isPending(added), space()]).toEqual([true, BLOCKED])
    disk.takeCalls()
    disk.bytesMax = 100 * RESERVE
    expect([await added, disk.takeCalls(), space()]).toEqual([undefined, written(at), HAS_SPACE])
  })

  test('a skipped compaction appends the changes that were waiting for it, before the newer ones', async () => {
    const { disk, persist, compact, add } = await started()
    const proceed = disk.delayOnce(/^replace/)
    const outcomes = [add(), persist({ entries: [entry(3)], hardState: hardState(2) }), compact(1)]
    await nextTurn()
    outcomes.push(add())
    proceed(FULL)
    await Promise.all(outcomes)
    const { found } = await open(disk)
    expect(found).toEqual({ hardState: hardState(2), entries: [1, 2, 3, 4].map((index) => entry(index)) })
  })

  test("a leader's snapshot waits for space even if a compaction follows it", async () => {
    const { disk, persist, compact, add, space } = await started()
    disk.bytesMax = 0
    const outcomes = Promise.all([add(), persist({ snapshot: snapshot(9), entries: [entry(10)] }), compact(10)])
    expect([await isPending(outcomes), space()]).toEqual([true, BLOCKED])
    disk.bytesMax = 100 * RESERVE
    expect([await outcomes, space()]).toEqual([Array(3).fill(undefined), HAS_SPACE])
    expect((await open(disk)).found.snapshot).toEqual(snapshot(10))
  })
})
