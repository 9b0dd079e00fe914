import { FEATURE_FLAG_NAMES } from '@warren/model'
import { CorruptLogError } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import { chunkOf, fakeNode, promisesSettled, streamRecord, textsOf } from '../../test-support/stream-fakes.ts'
import { LocalReplica, NOTHING_COMMITTED } from './local-replica.ts'

/** The log has one message at each index from 2 to 9, and is committed up to 5. `calls` lists its changes. */
function setUp(facts = {}) {
  const calls: string[] = []
  const recorded =
    (name: string, effect = (_argument) => {}) =>
    async (argument) => {
      calls.push(argument === undefined ? name : `${name} ${argument}`)
      effect(argument)
    }
  const log = {
    epochs: [],
    segmentCount: 1,
    firstIndex: 2,
    commitIndex: 5,
    syncedIndex: 10,
    endIndex: 10,
    damaged: [],
    settings: undefined,
    configure: (settings) => (log.settings = settings),
    commonIndex: (_epochs, endIndex) => endIndex,
    flush: vi.fn(),
    commit: recorded('commit', (index) => (log.commitIndex = index)),
    markVerified: recorded('verified', () => (log.isUnverified = false)),
    markUnverified: recorded('unverified'),
    reset: recorded('reset'),
    truncate: recorded('truncate'),
    reader({ index }) {
      const reader = { nextIndex: index, close() {} }
      reader.read = () => ({ bytes: chunkOf(reader.nextIndex, [`${reader.nextIndex++}`]), release() {} })
      return reader
    },
    ...facts,
  }
  const store = { openLog: vi.fn(async () => log), remove: recorded('remove'), setAside: recorded('setAside') }
  const saved = []
  const diverged = {
    isDiverged: false,
    has: () => diverged.isDiverged,
    compared: () => {},
    whileSaving: (_uid, save) => save(),
    nameOf: () => undefined,
    cutOnce: async () => {},
    release: recorded('release'),
    save: async (_stream, fork, chunks) => saved.push(`${fork.offset}:${textsOf(chunks)}`),
  }
  const node = { ...fakeNode(), store, diverged, released: { forget() {} }, turn: { hurry: vi.fn() } }
  node.metadata = { ...node.metadata, current: { queue() {}, queueByUid() {} } }
  const replica = new LocalReplica(node, 7)
  replica.update(streamRecord())
  const wake = vi.fn()
  return {
    node,
    log,
    replica,
    calls,
    saved,
    wake,
    /** Whether a reader that waits at the end of the log is woken by the event. */
    async wakes(event: () => unknown, reader = {}): Promise<boolean> {
      wake.mockClear()
      replica.read({ read() {}, ...reader }, 0, undefined, wake)
      await event()
      node.network.endTurn()
      return wake.mock.calls.length > 0
    },
  }
}

async function opened(facts = {}) {
  const parts = setUp(facts)
  await parts.replica.open()
  return parts
}

const point = (index: number, endOffset = index) => ({ index, endOffset, chunkOffset: 0 })

describe('after a start', () => {
  test.each([
    [['a', 'b'], ['unverified cut']],
    [['a', 'b', 'c'], []],
  ])('a log that is behind, with the complete replicas %j, gets the marks %j (LEAD-6)', async (syncSet, marks) => {
    const { node, replica, calls } = await opened()
    node.metadata.current.featureFlags = new Set(FEATURE_FLAG_NAMES)
    replica.update(streamRecord({ syncSet, parted: ['c'].filter((id) => !syncSet.includes(id)) }))
    await replica.unverifyIfBehind({ confirmableIndex: 11 })
    expect(calls).toEqual(marks)
  })

  test('a log counts as compared only once it has caught up with its leader (LEAD-5)', async () => {
    const { log, replica } = await opened()
    replica.becomeCurrent(log, 11)
    expect(replica.isCompared, 'at the start of the session').toBe(false)
    log.syncedIndex = 11
    log.onSynced()
    expect(replica.isCompared).toBe(true)
  })
})

describe('opening', () => {
  test('happens once, wakes the readers, and applies the settings that have changed meanwhile', async () => {
    const { node, log, replica, wakes } = setUp()
    const withSegments = (segmentBytes) => streamRecord({ settings: { values: {}, stream: { segmentBytes } } })
    const open = async () => {
      const opening = replica.open()
      replica.update(withSegments(2000))
      await opening
    }
    expect([replica.facts(), await wakes(open), log.settings.segmentBytes]).toEqual([undefined, true, 2000])
    replica.update(withSegments(3000))
    await replica.open()
    expect([log.settings.segmentBytes, node.store.openLog.mock.calls.length]).toEqual([3000, 1])
  })

  test.each([
    ['is stored', true, 1],
    ['is deleted', true, 1],
    ['is closed', false, 0],
  ])('waits for the declaration to be on disk, until it %s (DRIVER-8)', async (event, isOpen, opens) => {
    const { node, replica } = setUp()
    node.metadata.isStored = () => false
    const opening = replica.open().catch(() => undefined)
    await node.time.nextTimer()
    expect(node.store.openLog).not.toHaveBeenCalled()
    if (event === 'is deleted') replica.update(undefined)
    else node.metadata.isStored = () => true
    if (event === 'is closed') replica.close()
    await node.time.nextTimer()
    expect([(await opening) !== undefined, node.store.openLog.mock.calls.length]).toEqual([isOpen, opens])
  })

  test('a failure is reported until the log is open, and that of a leader until another node leads', async () => {
    const { node, replica } = setUp()
    node.store.openLog.mockRejectedValueOnce(new Error('denied'))
    await expect(replica.summary()).rejects.toThrow('denied')
    replica.update(streamRecord({ leader: 'b' }))
    expect(replica.failure).toBe('denied')
    await replica.open()
    expect(replica.failure).toBeUndefined()
    replica.failure = 'incomplete'
    replica.update(streamRecord())
    expect(replica.failure).toBe('incomplete')
    replica.update(streamRecord({ leader: 'b' }))
    expect(replica.failure).toBeUndefined()
  })

  test('only a corrupt log counts as lost, and is set aside', async () => {
    const { node, replica, calls } = setUp()
    const corrupt = new CorruptLogError('bad')
    node.store.openLog.mockRejectedValue(corrupt)
    expect(await replica.summary()).toEqual({ epochs: [], endIndex: 0, isUnverified: true })
    await expect(replica.setAside(new Error('denied'))).rejects.toThrow('denied')
    await replica.setAside(corrupt)
    expect(calls).toEqual(['setAside 7'])
  })
})

test('tasks run in order, continue after a failure, and end when the replica is closed', async () => {
  const { node, replica, calls } = setUp()
  const failing = (name: string, before = () => {}) =>
    replica.run(
      async () => {
        before()
        calls.push(name)
        throw new Error(name)
      },
      () => calls.push(`${name} failed`),
    )
  failing('first')
  failing('second', () => replica.close())
  failing('third')
  await promisesSettled()
  expect([calls, node.log.error.mock.calls.length]).toEqual([['first', 'first failed', 'second'], 1])
})

test.each([
  [false, [3, 5, 9], [3, 5], 0, undefined],
  [true, [8, 6, 9], [8, 6], 8, 9],
])(
  'a summary has the end of lost uncommitted chunks, and of all damage if the state is incomplete: %s',
  async (isStateIncomplete, ends, lost, ...expected) => {
    const { replica } = await opened({ isStateIncomplete, damaged: ends.map((endIndex) => ({ endIndex })) })
    replica.repair.isLost = ({ endIndex }) => lost.includes(endIndex)
    const { gapEndIndex, damageEndIndex } = await replica.summary()
    expect([gapEndIndex, damageEndIndex]).toEqual(expected)
  },
)

describe("matching the leader's log (STREAM-1)", () => {
  const leaderTo = (endIndex: number, more = {}) => ({
    endIndex,
    firstIndex: 0,
    commitIndex: 0,
    confirmableIndex: 5,
    ...more,
  })

  test.each([
    ['a prefix stays', {}, leaderTo(10, { commitIndex: 12 }), [], 0],
    ['an uncommitted tail is truncated', {}, leaderTo(5), ['truncate 5'], 0],
    ['committed chunks that the leader lacks are saved', {}, leaderTo(4, { firstIndex: 4 }), ['reset'], 6],
    ["chunks below the leader's retention are not saved", {}, leaderTo(4, { firstIndex: 5 }), ['reset'], 0],
    ['a log is truncated down to its first index', { commitIndex: 0 }, leaderTo(2), ['truncate 2'], 0],
    ['a log is reset below its first index', { commitIndex: 0 }, leaderTo(1), ['reset'], 0],
    [
      'a lagging log that may miss deletions is reset',
      { mayMissDeletions: true },
      leaderTo(10, { commitIndex: 11 }),
      ['reset'],
      0,
    ],
    ['such a log stays if it has all commits', { mayMissDeletions: true }, leaderTo(10, { commitIndex: 10 }), [], 0],
    ['a log without files may be a lost one', { segmentCount: 0 }, leaderTo(10), ['unverified'], 0],
    ['the log of a new stream is not lost', { segmentCount: 0 }, leaderTo(10, { confirmableIndex: 0 }), [], 0],
    [
      'a log with a damaged state may lose confirmed chunks',
      { isStateIncomplete: true },
      leaderTo(8),
      ['unverified', 'truncate 8'],
      0,
    ],
  ])('%s', async (_, facts, leader, expected, savedChunks) => {
    const { replica, calls, saved } = setUp(facts)
    await replica.match(leader, () => true)
    expect([calls, saved.length]).toEqual([expected, savedChunks])
  })

  test('a diverged log saves its tail with the place of the fork, and stays if the session has ended (STREAM-6)', async () => {
    const { node, replica, calls, saved } = setUp()
    node.diverged.isDiverged = true
    await replica.match(leaderTo(8), () => false)
    await replica.save(replica.record, 10)
    expect([calls, saved, node.log.warn.mock.calls.length]).toEqual([[], ['8:8', '8:9'], 1])
  })

  test('a diverged log saves what its retention has left of its tail', async () => {
    const { node, replica, calls, saved } = setUp({ firstIndex: 8 })
    node.diverged.isDiverged = true

    await replica.match(leaderTo(3), () => true)

    expect(saved).toEqual(['0:8', '0:9'])
    expect(calls).toEqual(['reset'])
  })

  test('a diverged log stays if its tail could not be read to the end (TAIL-1)', async () => {
    const { node, replica, calls } = setUp({ reader: ({ index }) => ({ nextIndex: index, read() {}, close() {} }) })
    node.diverged.isDiverged = true

    await expect(replica.match(leaderTo(8), () => true)).rejects.toThrow('while it was being saved')

    expect(calls).toEqual([])
  })

  test('readers see no log and no commit point during a change, and are woken after it', async () => {
    const { replica, log, wakes } = await opened()
    replica.commit(point(8))
    const change = vi.fn(async () => [replica.log, replica.committed, replica.generation])
    expect([await wakes(() => replica.replace(change)), replica.log]).toEqual([true, log])
    expect(await change.mock.results[0].value).toEqual([undefined, NOTHING_COMMITTED, 1])
  })

  test('a removed log is closed for readers, and is released last', async () => {
    const { replica, calls } = await opened()
    await replica.remove()
    expect([replica.log, replica.repair, calls]).toEqual([undefined, undefined, ['remove 7', 'release 7']])
  })
})

describe('commits (STREAM-3)', () => {
  test('apply only to a current log, up to its synced index, and never go back', async () => {
    const { node, replica, log, calls } = await opened({ syncedIndex: 7 })
    replica.commit(point(6))
    expect(calls).toEqual([])
    replica.becomeCurrent(log, 0)
    replica.commit(point(9))
    replica.commit(point(8))
    log.syncedIndex = 10
    log.onSynced()
    expect([calls, log.flush.mock.calls.length, node.turn.hurry.mock.calls.length]).toEqual([
      ['commit 7', 'commit 9'],
      1,
      1,
    ])
  })

  test('do not reach a log that is being changed', async () => {
    const { replica, log, calls } = await opened()
    replica.becomeCurrent(log, 0)
    await replica.replace(async () => replica.commit(point(9)))
    expect(calls).toEqual([])
  })

  test('wake a reader once, and only for new messages', async () => {
    const { node, replica, log, wakes, wake } = await opened({ syncedIndex: 7, endIndex: 20 })
    replica.becomeCurrent(log, 0)
    const sync = (syncedIndex: number) => () => Object.assign(log, { syncedIndex }).onSynced()
    expect(await wakes(() => replica.commit(point(8)))).toBe(true)
    expect(await wakes(sync(20))).toBe(true)
    expect(await wakes(() => replica.commit(point(9, 8)))).toBe(false)
    expect(await wakes(() => replica.commit(point(10, 8)), { damage: {} })).toBe(true)
    replica.wakeReaders()
    node.network.endTurn()
    expect(wake).toHaveBeenCalledOnce()
    expect(await wakes(() => replica.commit(point(11, 8)))).toBe(true)
    const forgotten = () => {
      replica.forget(wake)
      replica.commit(point(12))
    }
    expect(await wakes(forgotten)).toBe(false)
  })

  test('release a diverged log once, when all that it had is committed (DIVERGED-1)', async () => {
    const { node, replica, log, calls } = await opened({ syncedIndex: 20 })
    node.diverged.isDiverged = true
    replica.becomeCurrent(log, 0)
    for (const index of [9, 10, 11]) {
      replica.commit(point(index))
      await promisesSettled()
    }
    expect(calls).toEqual(['commit 9', 'commit 10', 'release 7', 'commit 11'])
  })
})

describe('a sync', () => {
  test('verifies a current log that has all confirmed chunks, and is reported only afterwards (STREAM-8)', async () => {
    const { replica, log, calls } = await opened({ isUnverified: true, syncedIndex: 7 })
    replica.onSynced = () => calls.push(`synced ${log.syncedIndex}`)
    const sync = (syncedIndex: number) => Object.assign(log, { syncedIndex }).onSynced()
    replica.becomeCurrent(log, 9)
    sync(8)
    replica.isCurrent = false
    sync(9)
    replica.isCurrent = true
    sync(9)
    expect(calls.splice(0)).toEqual(['synced 8', 'synced 9', 'verified'])
    await promisesSettled()
    expect(calls).toEqual(['synced 9'])
  })

  test('is not needed to verify a log that is complete when it becomes current', async () => {
    const { replica, log, calls } = await opened({ isUnverified: true })
    replica.becomeCurrent(log, 10)
    expect(calls).toEqual(['verified'])
  })

  test('is not reported during a change of the log, or after closing', async () => {
    const { replica, log } = await opened()
    replica.onSynced = vi.fn()
    await replica.replace(async () => log.onSynced())
    replica.close()
    log.onSynced()
    expect(replica.onSynced).not.toHaveBeenCalled()
  })
})

test.each([
  [true, true, 'after'],
  [true, false, undefined],
  [false, true, undefined],
])('a reader skips damage only if it is lost (%s) and the leader allows it (%s)', async (isLost, maySkip, batch) => {
  const { replica } = await opened()
  replica.repair.isLost = () => isLost
  replica.maySkip = () => maySkip
  const reader = {
    damage: {},
    read: () => (reader.damage ? undefined : 'after'),
    skipDamage: () => (reader.damage = undefined),
  }
  expect(replica.read(reader, 10, undefined, () => {})).toBe(batch)
})

describe('chunks for the repair of another replica', () => {
  test.each([
    [false, 3, 5, '3: 3,4'],
    [false, 3, 6, undefined],
    [true, 8, 10, '8: 8,9'],
    [true, 8, 11, 'missing'],
    [true, 0, 3, '2: 2'],
    [true, 0, 2, 'missing'],
  ])('of a log that is current (%s), from %i to %i: %s', async (isCurrent, firstIndex, endIndex, expected) => {
    const { replica } = await opened()
    replica.isCurrent = isCurrent
    const chunks = await replica.intactChunks(firstIndex, endIndex)
    expect(chunks?.bytes === undefined ? chunks : `${chunks.fromIndex}: ${textsOf(chunks.bytes)}`).toBe(expected)
  })

  test('are missing if they cannot be read', async () => {
    const { replica } = await opened({ reader: () => ({ nextIndex: 3, read() {}, close() {} }) })
    expect(await replica.intactChunks(3, 5)).toBe('missing')
  })

  test('are missing if they would not fit a record between nodes', async () => {
    const reader = { nextIndex: 3, close() {} }
    reader.read = () => {
      reader.nextIndex = 5
      return { bytes: { length: 512 * 1024 * 1024 + 1 }, release() {} }
    }
    const { replica } = await opened({ reader: () => reader })
    expect(await replica.intactChunks(3, 5)).toBe('missing')
  })

  test('are unknown if the log is not open, or is replaced or closed meanwhile', async () => {
    expect(await setUp().replica.intactChunks(3, 5)).toBeUndefined()
    for (const change of ['replace', 'close']) {
      const { replica } = await opened()
      const chunks = replica.intactChunks(3, 5)
      replica[change](async () => {})
      expect(await chunks).toBeUndefined()
    }
  })
})

describe('a diverged log (DIVERGED-4)', () => {
  test.each([
    ['s', []],
    ['other', ['reset', 'release 7']],
  ])('of the stream %s is opened as the stream s after %j', async (name, changes) => {
    const { node, replica, calls } = setUp()
    node.diverged.nameOf = () => ({ uid: 7, vhost: '/', name, isUnchanged: true })
    await replica.open()
    expect(calls).toEqual(changes)
  })

  test('of another stream stays hidden if it cannot be saved', async () => {
    const { node, replica } = setUp()
    node.diverged.nameOf = () => ({ uid: 7, vhost: '/', name: 'other', isUnchanged: true })
    node.diverged.save = () => Promise.reject(new Error('the disk is full'))

    await expect(replica.open()).rejects.toThrow('the disk is full')
    expect(replica.log).toBeUndefined()
  })

  test('counts as compared once it is current', async () => {
    const { node, replica, log } = await opened()
    Object.assign(node.diverged, { isDiverged: true, compared: vi.fn() })
    replica.becomeCurrent(log, 0)
    expect(node.diverged.compared).toHaveBeenCalledWith(7)
  })
})

test.each(['while', 'after'])('a policy that changes %s the log is opened applies to it', async (when) => {
  const { replica, log } = setUp()
  const opening = replica.open()
  if (when === 'after') await opening

  replica.update(streamRecord({ settings: { values: {}, stream: { segmentBytes: 5_000, bytesMax: 9_000 } } }))
  await opening

  expect(log.settings).toMatchObject({ segmentBytes: 5_000, maxBytes: 9_000 })
})

test('a failure to open the log outlasts a leader change, and ends when the log opens', async () => {
  const { node, replica } = setUp()
  node.store.openLog.mockRejectedValueOnce(new Error('EIO'))
  await expect(replica.open()).rejects.toThrow('EIO')
  replica.update(streamRecord({ leader: 'b' }))
  expect(replica.failure).toBe('EIO')

  await replica.open()
  expect(replica.failure).toBeUndefined()
})

test('the released index is forgotten with the log', async () => {
  const { node, replica } = await opened()
  const forget = vi.spyOn(node.released, 'forget')
  await replica.remove()
  expect(forget).toHaveBeenCalledWith(7)
})
