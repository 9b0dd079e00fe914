import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { append, commit, keyOf, readAll, settled, TestStore } from '../../test-support/streams/test-store.ts'

const SETTINGS = { segmentBytes: 1000 }
const DAY_MS = 24 * 3600 * 1000

/** A log of `count` chunks, one second apart, each with the messages `aN` and `bN`. */
async function filled(count: number, settings: object = {}) {
  const site = new TestStore()
  const store = await site.open()
  const log = await store.openLog('s', { ...SETTINGS, ...settings })
  const chunks = Array.from({ length: count }, (_, n) => {
    site.nowMs += 1000
    return append(log, [`a${n}`, `b${n}`], n === 0 ? [{ kind: 'offset', name: 'slow', value: 0n }] : [])
  })
  await commit(log)
  const directory = await site.disk.subdirectory('s')
  const fileNames = (kind: string) => [...directory.files.keys()].filter((name) => name.endsWith(kind)).sort()
  const reopen = async () => {
    await store.close()
    return (await site.open()).openLog('s', { ...SETTINGS, ...settings })
  }
  const maintain = () => {
    store.maintain()
    return settled()
  }
  return { site, store, log, chunks, directory, fileNames, reopen, maintain }
}

test('a chunk counts as synced only after its sync, and chunks appended meanwhile share the next one', async () => {
  const { log, directory } = await filled(1)
  const syncs = directory.syncs
  directory.hold()
  for (const message of ['x', 'y', 'z']) {
    append(log, [message])
    log.flush()
    await settled()
  }
  directory.step()
  await settled()
  expect(log.syncedOffset).toBe(2)
  directory.proceed()
  await settled()
  expect([log.syncedOffset, directory.syncs - syncs]).toEqual([5, 2])
})

test('nothing becomes durable after a failed sync', async () => {
  const { site, log, directory } = await filled(1)
  directory.failNext = { kind: 'sync', error: new Error('EIO') }
  for (const message of ['x', 'y']) {
    append(log, [message])
    await commit(log)
  }
  expect([log.syncedOffset, site.failures.length]).toEqual([2, 1])
})

test('the index of a segment is written before the next segment is created (STREAMLOG-3)', async () => {
  const { log, directory, fileNames } = await filled(1, { segmentBytes: 1 })
  directory.hold()
  for (const message of ['x', 'y', 'z']) append(log, [message])
  log.flush()
  for (let step = 0; step < 50 && log.syncedOffset < 5; step += 1) {
    await settled()
    for (const name of fileNames('segment').slice(0, -1)) {
      expect(await directory.sizeOf(name.replace(/segment$/, 'index')), name).toBeGreaterThan(0)
    }
    directory.step()
  }
  expect(fileNames('segment')).toHaveLength(4)
  directory.proceed()
})

test('on a full disk a write waits while retention frees space', async () => {
  const { site, store, log, directory } = await filled(40)
  directory.failNext = { kind: 'write', error: new DiskFullError('full') }
  append(log, ['x'])
  await commit(log)
  log.configure({ ...SETTINGS, maxBytes: 1 })
  await settled()
  expect([store.isDiskFull, log.syncedOffset, log.segmentCount]).toEqual([true, 80, 1])
  site.disk.bytesMax = Number.POSITIVE_INFINITY
  await settled()
  expect([store.isDiskFull, log.syncedOffset, site.failures]).toEqual([false, 81, []])
})

test('a reader starts at the chunk of an offset or a time, and stops at the limit', async () => {
  const { log } = await filled(50)
  expect((await readAll(log, 97)).join()).toBe('96 a48,97 b48,98 a49,99 b49')
  expect(await Promise.all([0, 1_030_000, 1_030_001, 2e6].map((ms) => log.offsetAt(ms)))).toEqual([0, 58, 60, 100])
  expect([await log.timeAt(59), await log.timeAt(100)]).toEqual([1_030_000, undefined])
  const reader = log.reader({ offset: 100 }, () => undefined)
  const chunk = append(log, ['uncommitted'])
  expect([reader.read(100), reader.read(101).bytes]).toEqual([undefined, chunk])
})

test('opening reads a bounded part of the last segment only', async () => {
  const { directory, reopen } = await filled(2000, { segmentBytes: 60_000 })
  let bytes = 0
  directory.isUnreadable = (name, start, end) => {
    if (name.endsWith('.segment')) bytes += end - start
    return false
  }
  const log = await reopen()
  expect([log.endOffset, log.segmentCount, log.tracking.offsets.get('slow')]).toEqual([4000, 3, 0n])
  expect(bytes).toBeLessThan(1000)
})

test('an idle stream loses its messages on time, then its files, but not its stored offsets', async () => {
  const { site, log, reopen, maintain } = await filled(30, { maxAgeMs: 60_000 })
  site.nowMs += 50_500
  await maintain()
  expect([log.firstOffset, (await readAll(log))[0]]).toEqual([40, '40 a20'])
  site.nowMs += 10_000
  await maintain()
  expect([await readAll(log), log.diskBytes]).toEqual([[], 12])
  const reopened = await reopen()
  expect([reopened.firstOffset, reopened.endOffset, reopened.tracking.offsets.get('slow')]).toEqual([60, 60, 0n])
})

test('retention removes nothing that is not committed', async () => {
  const { site, log, maintain } = await filled(1, { maxAgeMs: 1000, maxBytes: 1 })
  for (let n = 0; n < 40; n += 1) append(log, ['uncommitted'])
  log.flush()
  await settled()
  site.nowMs += DAY_MS
  await maintain()
  expect([log.firstOffset, log.firstIndex]).toEqual([2, 0])
})

test('a head truncation takes effect when it is committed, at the exact offset', async () => {
  const { log, reopen } = await filled(30)
  append(log, [], [{ kind: 'head', name: '', value: 57n }])
  log.commit(60)
  expect(log.firstOffset).toBe(0)
  await commit(log)
  expect([await readAll(log), log.firstIndex > 0]).toEqual([['57 b28', '58 a29', '59 b29'], true])
  const reopened = await reopen()
  await commit(reopened)
  expect(reopened.firstOffset).toBe(57)
})

test('a replica finds where it diverges, and truncation takes back tracking entries', async () => {
  const { log, reopen } = await filled(30)
  for (let n = 0; n < 30; n += 1) append(log, ['lost'], [{ kind: 'offset', name: 'slow', value: 9n }], 2)
  log.flush()
  await settled()
  const leader = [
    { epoch: 1, firstIndex: 0 },
    { epoch: 3, firstIndex: 64 },
  ]
  expect([log.commonIndex(leader, 99), log.commonIndex(leader.slice(0, 1), 10), log.commonIndex([], 0)]).toEqual([
    60, 10, 0,
  ])
  await log.truncate(60)
  for (const found of [log, await reopen()]) {
    expect([found.endOffset, found.epochs.length, found.tracking.offsets.get('slow')]).toEqual([60, 1, 0n])
  }
})

test('a truncation keeps the epoch of a damaged chunk that remains', async () => {
  const { log, directory, fileNames } = await filled(1)
  append(log, ['lost'], [], 2)
  log.flush()
  await settled()
  const segment = directory.files.get(fileNames('.segment')[0])
  segment[segment.indexOf('b0')] ^= 1
  await log.truncate(2)
  expect([log.endIndex, log.isStateIncomplete, log.epochs]).toEqual([2, true, [{ epoch: 1, firstIndex: 0 }]])
})

test('a replica refuses an invalid chunk or base', async () => {
  const { store, chunks } = await filled(2)
  const replica = await store.openLog('replica', SETTINGS)
  const bytes = Buffer.concat(chunks)
  bytes[bytes.length - 20] ^= 1
  expect([replica.appendChunks(bytes), await replica.reset(bytes), replica.endIndex]).toEqual([false, false, 0])
})

test('compaction keeps the latest message of each key, and a deletion for a day, with little memory', async () => {
  const site = new TestStore()
  const store = await site.open({ compactionKeyBytes: 300 })
  const log = await store.openLog('s', { segmentBytes: 1000, compaction: { keyOf } })
  append(log, ['a=1', 'no key', 'b=1', 'c=1'])
  for (let n = 0; n < 100; n += 1) append(log, [`k${n % 10}=old`])
  append(log, ['a=2', 'b=', ...Array.from({ length: 10 }, (_, n) => `k${n}=`)])
  await commit(log)
  site.nowMs += 60_000
  store.maintain()
  await settled()
  expect((await readAll(log)).slice(0, 5)).toEqual(['1 no key', '3 c=1', '104 a=2', '105 b=', '106 k0='])
  site.nowMs += DAY_MS
  store.maintain()
  await settled()
  expect([await readAll(log), log.segmentCount]).toEqual([['1 no key', '3 c=1', '104 a=2'], 2])
})

test('an old deletion stays until a compaction has removed the earlier messages of its key (KEYS-2)', async () => {
  const site = new TestStore()
  const store = await site.open({ compactionKeyBytes: 1 }) // Each pass collects the keys of one chunk.
  const log = await store.openLog('s', { segmentBytes: 1000, compaction: { keyOf } })
  for (const message of ['a=1', 'b=1', 'a=']) append(log, [message])
  await commit(log)
  site.nowMs += 2 * DAY_MS
  await log.compact()
  expect(await readAll(log)).toEqual(['1 b=1'])
})

test('a merged segment that is truncated and compacted again does not replace the segments after it', async () => {
  const site = new TestStore()
  const settings = { segmentBytes: 1000, compaction: { keyOf } }
  const store = await site.open()
  const log = await store.openLog('s', settings)
  for (const messages of [['a=1'], ['b=1'], ['c=1'], ['d=1']]) {
    append(log, messages)
    await commit(log)
    await log.compact()
  }
  await log.truncate(2)
  await log.compact()
  log.configure({ ...settings, segmentBytes: 100 })
  append(log, ['a=2'])
  await commit(log)
  await log.compact()
  await store.close()
  expect(await readAll(await (await site.open()).openLog('s', settings))).toEqual(['1 b=1', '2 a=2'])
})

test('an uncommitted message, which may still be truncated, replaces no earlier one in a compaction', async () => {
  const store = await new TestStore().open()
  const log = await store.openLog('s', { segmentBytes: 50, compaction: { keyOf } })
  for (const message of ['a=1', 'b=1']) {
    append(log, [message])
    await commit(log)
  }
  for (const message of ['a=2', 'c=1']) {
    append(log, [message])
    log.flush()
    await settled()
  }
  await log.compact()
  await log.truncate(2)
  expect(await readAll(log)).toEqual(['0 a=1', '1 b=1'])
})

test('segments that a crash left behind after their merge are ignored', async () => {
  const site = new TestStore()
  const store = await site.open()
  const log = await store.openLog('s', { segmentBytes: 50 })
  for (const message of ['a=1', 'b=1', 'a=2', 'c=1', 'd=1']) {
    append(log, [message])
    await commit(log)
  }
  const { files } = await site.disk.subdirectory('s')
  const before = new Map(files)
  log.configure({ segmentBytes: 1000, compaction: { keyOf } })
  await log.compact()
  const { segmentCount } = log
  await store.close()
  const removed = [...before].filter(([name]) => !files.has(name))
  expect(removed.length).toBeGreaterThan(0)
  for (const [name, bytes] of removed) files.set(name, bytes)
  const reopened = await (await site.open()).openLog('s', SETTINGS)
  expect([await readAll(reopened), reopened.segmentCount]).toEqual([['1 b=1', '2 a=2', '3 c=1', '4 d=1'], segmentCount])
})

test('sequences are ordered by their last use, also after a restart', async () => {
  const { log, reopen } = await filled(0)
  for (const name of 'pqp') append(log, [name], [{ kind: 'sequence', name, value: 1n }])
  expect([...(await reopen()).tracking.sequences.keys()]).toEqual(['q', 'p'])
})

test('a damaged chunk is reported with its offsets, and a repair restores it and its tracking entries', async () => {
  const { store, site, chunks, directory, fileNames } = await filled(3)
  await store.close()
  directory.files.get(fileNames('.segment')[0])[12 + 52] ^= 1
  const log = await (await site.open()).openLog('s', SETTINGS)
  const damage = { firstIndex: 0, endIndex: 2, firstOffset: 0, endOffset: 2 }
  expect([log.damaged, log.tracking.offsets.size]).toEqual([[damage], 0])
  expect((await readAll(log)).slice(0, 2)).toEqual([damage, '2 a1'])
  expect(await log.repair(damage, chunks[1])).toBe(false)
  directory.bytesMax = 0
  await expect(log.repair(damage, chunks[0])).rejects.toThrow('the disk is full')
  directory.bytesMax = Number.POSITIVE_INFINITY
  expect(await log.repair(damage, chunks[0])).toBe(true)
  expect([log.damaged, log.tracking.offsets.get('slow'), (await readAll(log))[0]]).toEqual([[], 0n, '0 a0'])
})

test('a chunk that is damaged after it has been read intact is not delivered', async () => {
  const { log, directory, fileNames } = await filled(3)
  expect((await readAll(log)).slice(0, 2)).toEqual(['0 a0', '1 b0'])
  directory.files.get(fileNames('.segment')[0])[12 + 52] ^= 1
  const damage = { firstIndex: 0, endIndex: 2, firstOffset: 0, endOffset: 2 }
  expect((await readAll(log)).slice(0, 2)).toEqual([damage, '2 a1'])
})

test('an unreadable sector and a missing segment are damage, and the other messages stay readable', async () => {
  const { directory, fileNames, reopen } = await filled(60)
  const [first, , third] = fileNames('.segment')
  directory.isUnreadable = (name, start, end) => name === first && start <= 500 && end > 500
  directory.files.delete(third)
  const found = await readAll(await reopen())
  const ranges = found.filter((item) => typeof item !== 'string')
  const lost = ranges.reduce((sum, range) => sum + range.endOffset - range.firstOffset, 0)
  expect([ranges.length, found.length - ranges.length + lost, found.at(-1)]).toEqual([2, 120, '119 b59'])
  expect(lost).toBeLessThan(40)
})

test('lost index and state files are rebuilt', async () => {
  const { site, store, directory, fileNames } = await filled(60)
  await store.close()
  const [index] = fileNames('.index')
  const bytes = directory.files.get(index).length
  for (const name of [...fileNames('.index'), ...fileNames('.state'), ...fileNames('.checkpoint')]) {
    directory.files.delete(name)
  }
  const reopened = await site.open()
  const log = await reopened.openLog('s', SETTINGS)
  expect([(await readAll(log)).length, log.tracking.offsets.get('slow')]).toEqual([120, 0n])
  reopened.maintain()
  await settled()
  expect(directory.files.get(index).length).toBe(bytes)
})

test('many streams share a bounded number of open files and a bounded cache', async () => {
  const site = new TestStore()
  const store = await site.open({ cacheBytes: 10_000 })
  const names = Array.from({ length: 200 }, (_, n) => `s${n}`)
  for (const name of names) {
    const log = await store.openLog(name, SETTINGS)
    log.reader({ offset: 0 }, () => undefined)
    append(log, ['x'.repeat(500)])
    log.flush()
  }
  await settled()
  const directories = await Promise.all(names.map((name) => site.disk.subdirectory(name)))
  const openFiles = () => directories.reduce((sum, directory) => sum + directory.openFiles, 0)
  expect([openFiles(), store.unsyncedBytes]).toEqual([128, 0])
  expect(store.memoryBytes).toBeLessThanOrEqual(10_000)
  await store.close()
  expect([openFiles(), store.memoryBytes]).toEqual([0, 0])
})

test('an idle stream has no open file', async () => {
  const { directory, maintain } = await filled(1)
  expect(directory.openFiles).toBe(1)
  for (let seconds = 0; seconds < 6; seconds += 1) await maintain()
  expect(directory.openFiles).toBe(0)
})

test('streams leave threads free for the other logs', async () => {
  const site = new TestStore()
  const store = await site.open({ threads: 8 })
  const directories = []
  for (let n = 0; n < 20; n += 1) {
    const log = await store.openLog(`s${n}`, SETTINGS)
    directories.push(await site.disk.subdirectory(`s${n}`))
    directories[n].hold()
    append(log, ['x'])
    log.flush()
  }
  await settled()
  expect(directories.filter((directory) => directory.writes > 0).length).toBe(4)
})

test('an empty stream has no directory, a removed one loses it, and one that is set aside keeps its messages', async () => {
  const { site, store } = await filled(1)
  await store.openLog('empty', SETTINGS)
  await store.setAside('s', 'aside')
  expect(await site.disk.listDirectories()).toEqual(['aside'])
  expect(await readAll(await store.openLog('aside', SETTINGS))).toEqual(['0 a0', '1 b0'])
  const [, again] = await Promise.all([store.remove('aside'), store.openLog('aside', SETTINGS)])
  expect([again.endIndex, await site.disk.listDirectories()]).toEqual([0, []])
})

test('a log without a segment is unverified, and a verified empty log stays verified after a restart', async () => {
  const { log, reopen } = await filled(0)
  expect([log.isUnverified, log.isOnlyCut]).toEqual([true, false])
  await log.markVerified()
  const reopened = await reopen()
  expect([reopened.isUnverified, reopened.endIndex, await readAll(reopened)]).toEqual([false, 0, []])
})

test('a verification that waits for disk space does not undo a later markUnverified', async () => {
  const { site, log, directory } = await filled(0)
  directory.failNext = { kind: 'write', error: new DiskFullError('full') }
  const verified = log.markVerified()
  await log.markUnverified()
  site.disk.bytesMax = Number.POSITIVE_INFINITY
  await verified
  expect(log.isUnverified).toBe(true)
})

test.each([
  ['an empty index', true],
  ['an index with seek points', false],
])('a missing last segment with %s counts as a torn write: %s', async (_, isOnlyCut) => {
  const { site, store, directory, fileNames } = await filled(30)
  await store.close()
  directory.files.delete(fileNames('.segment').at(-1))
  if (isOnlyCut) directory.files.set(fileNames('.index').at(-1), Buffer.alloc(0))
  expect(await (await site.open()).openLog('s', SETTINGS)).toMatchObject({ isUnverified: true, isOnlyCut })
})

test('large chunks count towards the memory of readers, which stop reading ahead at its limit', async () => {
  const store = await new TestStore().open({ cacheBytes: 0, readBytes: 1_000_200 })
  const log = await store.openLog('s', { segmentBytes: 1e9 })
  for (let i = 0; i < 3; i += 1) append(log, ['x'.repeat(1_000_000)])
  await commit(log)
  const before = store.memoryBytes
  for (let i = 0; i < 40; i += 1) {
    const reader = log.reader({ offset: 0 }, () => reader.read(log.endIndex))
    reader.read(log.endIndex)
    await settled()
  }
  // The first 17 readers hold two chunks each.
  expect(Math.round((store.memoryBytes - before) / 1_000_000)).toBe(40 + 17)
})

test('a reader that has caught up holds no chunks, which would slow down the replays of others', async () => {
  const { log } = await filled(1)
  const reader = log.reader({ offset: 0 }, () => undefined)
  reader.read(log.endIndex)
  await settled()
  reader.read(log.endIndex).release()
  expect(reader.bufferedBytes).toBeGreaterThan(0)
  expect([reader.read(log.endIndex), reader.bufferedBytes]).toEqual([undefined, 0])
})
