import { crc32 } from 'node:zlib'
import { MemoryDisk } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { RaftLog, type RaftPersist } from './raft-log.ts'
import type { RaftSnapshot } from './raft-record.ts'

const RESERVE_BYTES = 10_000
const entry = (index: number) => ({ index, term: 1, kind: 'command' as const, data: new Uint8Array(100).fill(index) })
const snapshot = (index: number): RaftSnapshot => ({
  index,
  term: 1,
  configuration: { voters: ['hare'], learners: [] },
  state: new Uint8Array(1000).fill(index),
})

async function open(disk: MemoryDisk, spareBytes = 0) {
  const { log, ...found } = await RaftLog.open(disk, crc32, { reserveBytes: RESERVE_BYTES, spareBytes })
  const persist = (parts: RaftPersist) => new Promise<Error | undefined>((done) => log.persist(parts, done))
  const compact = (upTo: RaftSnapshot) => new Promise<Error | undefined>((done) => log.compact(upTo, done))
  return { log, persist, compact, ...found }
}

/** There is no room for anything more. */
function fill(disk: MemoryDisk): void {
  disk.bytesMax = 0
}

test('on a full disk there is still room for elections, and the log says that there is no more (RAFTLOG-4)', async () => {
  const disk = new MemoryDisk()
  const { log, persist } = await open(disk)
  expect(await persist({ entries: [entry(1)] })).toBeUndefined()
  fill(disk)
  for (let term = 2; term < 150; term += 1) {
    const hardState = { term, votedFor: 'hare', commitIndex: 1 }
    expect(await persist({ hardState })).toBeUndefined()
  }
  expect((await open(disk)).hardState.term).toBe(149)
  expect(log.isDiskFull).toBe(false)
  for (let index = 2; index < 60; index += 1) expect(await persist({ entries: [entry(index)] })).toBeUndefined()
  expect([log.isDiskFull, disk.waiting]).toEqual([true, 1])
  disk.bytesMax = 10 * RESERVE_BYTES
  await vi.waitFor(() => expect(log.isDiskFull).toBe(false), { interval: 1, timeout: 20_000 })
  await log.close()
  expect((await open(disk)).entries).toHaveLength(59)
})

test('what finds no room at all waits for it', async () => {
  const disk = new MemoryDisk()
  const { persist } = await open(disk)
  await persist({ entries: [entry(1)] })
  fill(disk)
  let durable = 1
  for (let index = 2; index < 300; index += 1) {
    void persist({ entries: [entry(index)] }).then((error) => {
      if (error === undefined) durable = index
    })
    await new Promise((resolve) => setImmediate(resolve))
  }
  expect(durable).toBeGreaterThan(50)
  expect(durable).toBeLessThan(250)
  disk.bytesMax = 100 * RESERVE_BYTES
  await vi.waitFor(() => expect(durable).toBe(299), { interval: 1, timeout: 20_000 })
  expect((await open(disk)).entries).toHaveLength(299)
})

test('a snapshot that does not fit beside the log is left out, and nothing is missing', async () => {
  const disk = new MemoryDisk()
  const { log, persist, compact } = await open(disk)
  await persist({ entries: [1, 2, 3, 4].map(entry) })
  fill(disk)
  const [compacted, persisted] = [compact(snapshot(3)), persist({ entries: [entry(5)] })]
  expect([await compacted, await persisted]).toEqual([undefined, undefined])
  expect([log.firstIndex, log.lastIndex]).toEqual([4, 5])
  const found = await open(disk)
  expect([found.snapshot, found.entries]).toEqual([undefined, [1, 2, 3, 4, 5].map(entry)])
  disk.bytesMax = 10 * RESERVE_BYTES
  expect(await compact(snapshot(4))).toBeUndefined()
  const later = await open(disk)
  expect([later.snapshot, later.entries]).toEqual([snapshot(4), [entry(5)]])
})

test("the leader's snapshot waits for room, and what follows it with it", async () => {
  const disk = new MemoryDisk()
  const { persist, compact } = await open(disk)
  await persist({ entries: [1, 2, 3, 4].map(entry) })
  fill(disk)
  const done = vi.fn<(error: Error | undefined) => void>()
  void compact(snapshot(3)).then(done)
  void persist({ snapshot: snapshot(90), entries: [entry(91)] }).then(done)
  void persist({ entries: [entry(92)] }).then(done)
  for (let i = 0; i < 20; i += 1) await new Promise((resolve) => setImmediate(resolve))
  expect((await open(disk)).entries).toEqual([1, 2, 3, 4].map(entry))
  disk.bytesMax = 10 * RESERVE_BYTES
  await vi.waitFor(() => expect(done.mock.calls).toEqual([[undefined], [undefined], [undefined]]), {
    interval: 1,
    timeout: 20_000,
  })
  const found = await open(disk)
  expect([found.snapshot, found.entries]).toEqual([snapshot(90), [entry(91), entry(92)]])
})

test('a log that waits for room can be closed', async () => {
  const disk = new MemoryDisk()
  const { log, persist } = await open(disk)
  await persist({ entries: [entry(1)] })
  fill(disk)
  const installed = persist({ snapshot: snapshot(90) })
  await new Promise((resolve) => setImmediate(resolve))
  const closed = log.close()
  fill(disk) // Another try, in vain.
  await closed
  expect(await installed).toBeInstanceOf(Error)
  expect((await open(disk)).entries).toEqual([entry(1)])
})

test.each(['an append', 'a compaction'])(
  'after %s, a full disk has the spare space before the reserve (RAFTLOG-5)',
  async (last) => {
    const disk = new MemoryDisk()
    const { log, persist, compact } = await open(disk, 3 * RESERVE_BYTES)
    await persist({ entries: [entry(1)] })
    if (last === 'a compaction') await compact(snapshot(1))
    fill(disk)
    const before = log.usedBytes
    while (!log.isReserveInUse) expect(await persist({ entries: [entry(log.lastIndex + 1)] })).toBeUndefined()
    expect(log.usedBytes - before).toBeGreaterThan(3 * RESERVE_BYTES)
    for (let term = 2; term < 50; term += 1)
      expect(await persist({ hardState: { term, votedFor: 'hare', commitIndex: 1 } })).toBeUndefined()
    disk.bytesMax = 20 * RESERVE_BYTES
    await vi.waitFor(() => expect([log.isDiskFull, log.isReserveInUse]).toEqual([false, false]), { timeout: 20_000 })
    await log.close()
  },
)

test('a compaction that waits for the sync of the directory blocks the log', async () => {
  const disk = Object.assign(new MemoryDisk(), { isWaitingForSpace: false })
  const { log, persist, compact } = await open(disk)
  await persist({ entries: [entry(1)] })
  const space = Promise.withResolvers<void>()
  const replaceFile = disk.replaceFile.bind(disk)
  disk.replaceFile = async (...parts) => {
    await replaceFile(...parts)
    disk.isWaitingForSpace = true
    await space.promise
    disk.isWaitingForSpace = false
  }
  const compacted = compact(snapshot(1))
  await vi.waitFor(() => expect(disk.isWaitingForSpace).toBe(true), { interval: 1, timeout: 20_000 })
  expect(log).toMatchObject({ isBlocked: true, isDiskFull: true, isReserveInUse: true })
  space.resolve()
  expect(await compacted).toBeUndefined()
  expect(log).toMatchObject({ isBlocked: false, isDiskFull: false, isReserveInUse: false })
})
