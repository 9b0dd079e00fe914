import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { isPending } from '../../../test-support/messages/recording-disk.ts'
import { append, keyOf, settled } from '../../../test-support/streams/test-store.ts'
import { CHANGES, ONE_SEGMENT, TestStream } from '../../../test-support/streams/test-stream.ts'

const FULL = new DiskFullError('full')
const written = (name, at) => [`write ${name} at ${at}`, `sync ${name}`]
const removed = (...names) => [...names.map((name) => `remove ${name}`), 'sync directory']
const created = (index) => [`replace ${index}.state`, `replace ${index}.index`, `replace ${index}.segment`]
const offset = (value) => [{ kind: 'offset', name: 'reader', value }]

describe('writing', () => {
  test('a segment is synced and indexed before the next one is created (STREAMLOG-3)', async () => {
    const stream = await TestStream.of(0)
    await stream.add(7)
    expect(stream.disk.takeCalls(CHANGES)).toEqual([
      ...created(0).slice(1),
      ...written('0.segment', 12),
      ...written('0.index', 0),
      ...created(5),
      ...written('5.segment', 12),
    ])
    expect([stream.points('0.index'), stream.log.diskBytes, stream.disk.openFiles]).toEqual([[2, 4, 5], 724, 2])
    await stream.add(4)
    expect(stream.points('5.index')).toEqual([7, 9, 10])
  })

  test('a batch ends with the chunk that reaches 4 MiB', async () => {
    const { log, disk } = await TestStream.of(1, ONE_SEGMENT, { indexIntervalBytes: 1e6 })
    for (const bytes of [4 * 2 ** 20, 100]) append(log, ['x'.repeat(bytes - 68)])
    log.flush()
    await settled()
    expect(disk.takeCalls(/^write/)).toEqual([112, 112 + 4 * 2 ** 20].map((at) => `write 0.segment at ${at}`))
  })

  test('a new segment size applies to the next write', async () => {
    const stream = await TestStream.of(2)
    stream.log.configure({ segmentBytes: 212 })
    await stream.add(1)
    expect(stream.files(/segment/)).toEqual(['0.segment', '2.segment'])
  })

  test('the index ends with a seek point for the end of the data, which the next write replaces', async () => {
    const stream = await TestStream.of(1, ONE_SEGMENT)
    const steps = []
    for (const count of [2, 0, 1, 1, 2]) {
      await stream.add(count)
      await stream.read()
      await stream.maintain()
      steps.push([stream.disk.takeCalls(/^(write|replace) 0.index/).join(), stream.points('0.index')])
    }
    expect(steps).toEqual([
      ['write 0.index at 0', [2, 3]],
      ['', [2, 3]],
      ['write 0.index at 32', [2, 4]],
      ['write 0.index at 64', [2, 4, 5]],
      ['write 0.index at 64', [2, 4, 6, 7]],
    ])
  })

  test('a full segment whose index is written is not indexed again, and a lost index is rebuilt', async () => {
    const stream = await TestStream.of(5)
    await stream.maintain()
    stream.disk.takeCalls()
    await stream.add(1)
    await stream.read()
    await stream.maintain()
    expect(stream.disk.takeCalls(/0.index/)).toEqual([])
    stream.setFile('0.index', Buffer.alloc(0))
    await stream.read()
    await stream.maintain()
    expect(stream.points('0.index')).toEqual([2, 4, 5])
  })
})

describe('a checkpoint', () => {
  const checkpoints = ({ disk }) => disk.takeCalls(/^replace.*checkpoint/).length

  test('is written once when a stream has been idle for five rounds after two index intervals', async () => {
    const stream = await TestStream.of(3, ONE_SEGMENT)
    await stream.maintain(6)
    await stream.add(1)
    await stream.maintain(4)
    expect(checkpoints(stream)).toBe(0)
    await stream.maintain()
    expect(stream.disk.takeCalls(CHANGES)).toEqual(['replace 0.checkpoint'])
    await stream.maintain()
    await stream.closeAndRestart()
    await stream.add(3)
    await stream.maintain(6)
    expect(checkpoints(stream)).toBe(0)
  })

  test('is written by a busy stream after 1,024 index intervals, after the index (STREAMLOG-2)', async () => {
    const stream = await TestStream.of(0, ONE_SEGMENT, { indexIntervalBytes: 1 })
    await stream.add(10)
    expect(stream.disk.takeCalls(/^write 0.index|checkpoint/)).toEqual([])
    await stream.add(1)
    expect(stream.disk.takeCalls(CHANGES).slice(2)).toEqual([...written('0.index', 0), 'replace 0.checkpoint'])
  })

  test('is written on close, and removed when its segment is complete', async () => {
    const stream = await TestStream.of(5)
    await stream.closeAndRestart()
    expect(stream.files()).toEqual(['0.checkpoint', '0.index', '0.segment'])
    await stream.add(1)
    expect(stream.files()).toEqual(['0.index', '0.segment', '5.index', '5.segment', '5.state'])
  })

  test('is not written while the state lacks damaged chunks', async () => {
    const stream = await TestStream.of(5)
    await stream.maintain()
    stream.damage(1)
    await stream.restart()
    await stream.maintain(6)
    expect([stream.log.isStateIncomplete, checkpoints(stream)]).toEqual([true, 0])
  })
})

describe('a full disk', () => {
  /** The write of two more chunks has failed after storing its bytes, and waits for space. */
  async function afterFailedWrite(count = 2) {
    const stream = await TestStream.of(count, { compaction: { keyOf } })
    stream.disk.failOnce(/^sync/, FULL)
    await stream.add(2)
    stream.disk.takeCalls()
    return stream
  }

  /** A compaction has tried to start a new segment at index 2. */
  async function afterFailedRoll() {
    const stream = await TestStream.of(2, { compaction: { keyOf } })
    stream.disk.failOnce(/^replace 2.segment/, FULL)
    await stream.log.compact()
    stream.disk.takeCalls()
    return stream
  }

  test('leaves no bytes of a failed write in a complete segment', async () => {
    const stream = await afterFailedWrite()
    await stream.log.compact()
    await stream.log.truncate(3)
    await stream.freeSpace()
    expect(stream.disk.takeCalls(/^truncate/)).toEqual(['truncate 0.segment to 212'])
    expect([stream.log.diskBytes, await stream.read()]).toEqual([212 + 112, '0 1 2'])
  })

  test.each([2, 3])('leaves no bytes of a failed write after a truncation at %i (STREAMLOG-4)', async (index) => {
    const stream = await afterFailedWrite()
    await stream.log.truncate(index)
    expect([stream.bytesOf('0.segment').length, stream.log.isUnverified]).toEqual([212, false])
    await stream.log.compact()
    expect(stream.disk.takeCalls(/^truncate 0.segment/)).toHaveLength(1)
    await stream.freeSpace()
    await stream.restart()
    expect(stream.log.endIndex).toBe(index)
  })

  test('writes nothing of a waiting batch after a reset', async () => {
    const stream = await afterFailedWrite()
    await stream.log.reset()
    await stream.freeSpace()
    expect([stream.files(), stream.log.endIndex, stream.site.failures]).toEqual([['unverified'], 0, []])
  })

  test.each([
    ['a write', (stream) => stream.add(1)],
    ['a truncation', ({ log }) => log.truncate(1)],
    ['a reset', ({ log }) => log.reset()],
  ])('has interrupted a new segment, which is completed before %s', async (_, action) => {
    const stream = await afterFailedRoll()
    await action(stream)
    expect(stream.disk.takeCalls(/^(replace 2|write|remove|truncate)/).slice(0, 3)).toEqual(created(2))
  })

  test('does not keep a closing log waiting, and its unsynced chunks are dropped', async () => {
    const stream = await TestStream.of(3)
    stream.append()
    stream.disk.failOnce(/^write/, FULL)
    await stream.store.close()
    expect(stream.disk.takeCalls(CHANGES)).toEqual(['write 0.segment at 312'])
    expect([stream.store.unsyncedBytes, stream.disk.openFiles]).toEqual([0, 0])
  })
})

describe('a truncation', () => {
  test('removes whole segments newest first, and seek points before their data (STREAMLOG-2)', async () => {
    const stream = await TestStream.of(15)
    await stream.maintain(5)
    stream.disk.takeCalls()
    await stream.log.truncate(2)
    expect(stream.disk.takeCalls(CHANGES)).toEqual([
      ...[removed('10.checkpoint', '10.index'), removed('10.segment'), removed('10.state')].flat(),
      ...[removed('5.index'), removed('5.segment'), removed('5.state')].flat(),
      'truncate 0.index to 32',
      'truncate 0.segment to 212',
    ])
    expect([stream.log.isUnverified, stream.disk.openFiles]).toEqual([false, 1])
    await stream.add(2)
    await stream.maintain()
    expect([stream.points('0.index'), await stream.read()]).toEqual([[2, 4], '0 1 2 3'])
  })

  test('removes the checkpoint first, and the stream later writes a new one', async () => {
    const stream = await TestStream.of(7, ONE_SEGMENT)
    await stream.maintain(5)
    stream.disk.takeCalls()
    await stream.log.truncate(5)
    await stream.maintain()
    expect(stream.disk.takeCalls(CHANGES)).toEqual([
      ...removed('0.checkpoint'),
      'truncate 0.index to 64',
      'truncate 0.segment to 512',
      ...written('0.index', 64),
      'replace 0.checkpoint',
    ])
  })

  test('keeps the unwritten seek points up to its index', async () => {
    const stream = await TestStream.of(7, ONE_SEGMENT)
    await stream.log.truncate(4)
    await stream.add(1)
    await stream.maintain()
    expect(stream.points('0.index')).toEqual([2, 4, 5])
  })

  test('of unsynced chunks changes no file, and the remaining ones are written', async () => {
    const stream = await TestStream.of(1)
    for (let n = 0; n < 3; n += 1) stream.append()
    await stream.log.truncate(3)
    await settled()
    expect(stream.disk.takeCalls(CHANGES)).toEqual(written('0.segment', 112))
    stream.append()
    await stream.log.truncate(3)
    expect([stream.disk.takeCalls(CHANGES), stream.log.syncedIndex, await stream.read()]).toEqual([[], 3, '0 1 2'])
  })

  test('at the first index leaves an empty, verified log', async () => {
    const stream = await TestStream.of(7)
    await stream.log.truncate(0)
    expect([stream.files(), stream.log.isUnverified, stream.log.diskBytes]).toEqual([
      ['0.index', '0.segment'],
      false,
      12,
    ])
  })

  test('before the first index empties the log and makes it unverified (STREAMLOG-5)', async () => {
    const stream = await TestStream.of(7, { maxBytes: 1 })
    stream.log.commit(7)
    await settled()
    await stream.log.truncate(4)
    expect([stream.files(), stream.log.endIndex, stream.log.commitIndex]).toEqual([['unverified'], 0, 0])
  })

  test('into a damaged range goes further back, and first makes the log unverified (STREAMLOG-5)', async () => {
    const stream = await TestStream.of(5)
    for (const index of [2, 3]) stream.damage(index)
    await stream.read()
    await stream.log.truncate(3)
    expect(stream.disk.takeCalls(CHANGES)[0]).toBe('replace unverified')
    expect(stream.log).toMatchObject({ endIndex: 2, isUnverified: true, isOnlyCut: false, damaged: [] })
  })

  test('replaces the lost index of its segment', async () => {
    const stream = await TestStream.of(7)
    stream.setFile('0.index', undefined)
    await stream.log.truncate(3)
    await stream.add(1)
    await stream.maintain()
    expect([stream.disk.takeCalls(/^replace/), stream.points('0.index')]).toEqual([['replace 0.index'], [4]])
  })

  test.each([
    [3, ''],
    [5, ''],
    [7, '6-7'],
  ])('at %i forgets the damage that it removes', async (index, damaged) => {
    const stream = await TestStream.of(9)
    await stream.maintain()
    stream.damage(6)
    await stream.restart()
    await stream.log.truncate(index)
    const { log } = stream
    expect(log.damaged.map(({ firstIndex, endIndex }) => `${firstIndex}-${endIndex}`).join()).toBe(damaged)
    expect([log.isStateIncomplete, log.epochs]).toEqual([damaged !== '', [{ epoch: 1, firstIndex: 0 }]])
  })

  test('wakes the readers, which then get the new chunks instead of the cached ones', async () => {
    const stream = await TestStream.of(0)
    let wakes = 0
    stream.log.reader({ offset: 0 }, () => (wakes += 1))
    await stream.add(3)
    await stream.log.truncate(3)
    expect(wakes).toBe(0)
    await stream.log.truncate(1)
    stream.append('new')
    expect([wakes, await stream.read()]).toEqual([1, '0 new'])
  })

  test('that needs no change still waits for an earlier one, and commits and syncs are ignored meanwhile', async () => {
    const stream = await TestStream.of(3)
    const { log, disk } = stream
    let syncs = 0
    log.onSynced = () => (syncs += 1)
    const proceed = disk.delayOnce(/^truncate/)
    stream.append()
    log.flush()
    const [first, second] = [log.truncate(1), log.truncate(9)]
    log.commit(3)
    expect(await isPending(second)).toBe(true)
    proceed()
    await Promise.all([first, second])
    expect([log.commitIndex, log.endIndex, syncs]).toEqual([0, 1, 0])
  })
})

describe('a reset', () => {
  async function baseAt5() {
    const source = await TestStream.of(0, { maxBytes: 1 })
    source.append('0', offset(7n))
    await source.add(6)
    source.log.commit(7)
    await settled()
    return { source, base: await source.log.base() }
  }

  test('makes the log unverified, removes its segments and continues from the base of another (STREAMLOG-5)', async () => {
    const { source, base } = await baseAt5()
    const stream = await TestStream.of(4)
    await stream.maintain()
    stream.damage(1)
    await stream.restart()
    stream.disk.takeCalls()
    expect([base.index, await stream.log.reset(base.bytes)]).toEqual([5, true])
    const calls = ['replace unverified', ...removed('0.index'), ...removed('0.segment'), ...created(5)]
    expect(stream.disk.takeCalls(CHANGES)).toEqual(calls)
    expect(stream.log).toMatchObject({ firstIndex: 5, endIndex: 5, damaged: [], isStateIncomplete: false })
    stream.log.appendChunks(Buffer.concat(source.chunks))
    await stream.flush()
    await stream.maintain()
    expect(stream.points('5.index')).toEqual([7])
    await stream.restart()
    expect([await stream.read(), stream.log.tracking.offsets.get('reader')]).toEqual(['5 6', 7n])
  })

  test('can use the base of an empty log', async () => {
    const base = await (await TestStream.of(0)).log.base()
    const stream = await TestStream.of(1)
    expect([base.index, await stream.log.reset(base.bytes), stream.files()]).toEqual([0, true, ['unverified']])
  })

  test('can use the base of a log whose first state file is lost', async () => {
    const { source } = await baseAt5()
    source.setFile('5.state', undefined)
    const { log } = await TestStream.of(0)
    await log.reset((await source.log.base()).bytes)
    expect([log.endIndex, log.tracking.offsets.get('reader')]).toEqual([5, 7n])
  })

  test('gets the base that is current when retention removes a segment meanwhile', async () => {
    const { log, disk } = await TestStream.of(12, { maxBytes: 700 }, { threads: 8 })
    log.commit(12)
    await settled()
    const { promise, resolve } = Promise.withResolvers()
    const readFile = disk.readFile.bind(disk)
    disk.readFile = async (name) => {
      disk.readFile = readFile
      const bytes = await readFile(name)
      await promise
      return bytes
    }
    const base = log.base()
    log.configure({ segmentBytes: 512, maxBytes: 1 })
    await settled()
    resolve()
    expect((await base).index).toBe(10)
  })
})

describe('an unverified log (STREAMLOG-5)', () => {
  test('survives a restart until the log is verified', async () => {
    const stream = await TestStream.of(2)
    await stream.log.markUnverified()
    await stream.restart()
    expect(stream.log).toMatchObject({ isUnverified: true, isOnlyCut: false })
    stream.disk.takeCalls()
    await stream.log.markVerified()
    expect([stream.disk.takeCalls(CHANGES), stream.log.isUnverified]).toEqual([removed('unverified'), false])
  })

  test('stays if it is set again while a verification waits for disk space', async () => {
    const stream = await TestStream.of(0)
    stream.disk.failOnce(/^replace 0.index/, FULL)
    const verified = stream.log.markVerified()
    await stream.log.markUnverified()
    await stream.freeSpace()
    await verified
    expect(stream.files()).toEqual(['unverified'])
  })

  test.each([
    ['marking', (log) => log.markUnverified(), /^replace/],
    ['a verification', (log) => log.markVerified(), /^remove/],
    ['a truncation', (log) => log.truncate(1), /^truncate/],
  ])('%s never resolves after a disk error', async (_, action, call) => {
    const { log, disk, site } = await TestStream.of(2)
    await log.markUnverified()
    disk.failOnce(call, new Error('EIO'))
    expect([await isPending(action(log)), site.failures.length]).toEqual([true, 1])
  })
})

describe('a repair', () => {
  async function damagedAt1() {
    const stream = await TestStream.of(1, ONE_SEGMENT)
    stream.append('1', offset(7n))
    await stream.add(1)
    await stream.maintain()
    stream.damage(1)
    return stream
  }

  test('restores the tracking entries in the states of all later segments', async () => {
    const stream = await damagedAt1()
    await stream.restart()
    stream.append()
    expect(await stream.log.repair(stream.log.damaged[0], stream.chunks[1])).toBe(true)
    expect(stream.disk.takeCalls(/^replace.*state/)).toEqual(['replace 3.state', 'replace 3.state'])
    expect(stream.log).toMatchObject({ isStateIncomplete: false, syncedIndex: 3, endIndex: 4 })
    await stream.closeAndRestart()
    expect([await stream.read(), stream.log.tracking.offsets.get('reader')]).toEqual(['0 1 2 3', 7n])
  })

  test('writes no state again if the states were computed before the damage', async () => {
    const stream = await damagedAt1()
    await stream.read()
    await stream.log.repair(stream.log.damaged[0], stream.chunks[1])
    expect(stream.disk.takeCalls(/^replace.*state/)).toEqual(['replace 3.state'])
  })
})
