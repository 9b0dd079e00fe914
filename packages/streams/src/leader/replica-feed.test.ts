import { describe, expect, test } from 'vitest'
import { fakeNode, promisesSettled, streamRecord } from '../../test-support/stream-fakes.ts'
import { CatchUpTurns, ReplicaFeed } from './replica-feed.ts'

/** The leader's log has the indexes up to 10, and 6 are committed. Each chunk fills a quarter of the window. */
function setUp() {
  const node = fakeNode()
  const held = { readers: 0, batches: 0, waiting: new Set() }
  const log = {
    epochs: [],
    firstIndex: 0,
    commitIndex: 6,
    endIndex: 10,
    blocked: undefined,
    base: async () => ({ bytes: Buffer.from('base') }),
    reader({ index }) {
      held.readers += 1
      return { nextIndex: index, close: () => (held.readers -= 1) }
    },
  }
  const replica = {
    committed: { index: 6 },
    forget: (wake) => held.waiting.delete(wake),
    read(reader, _limit, _bytesMax, wake) {
      reader.isLoading = log.blocked === 'loading'
      if (log.blocked !== undefined) return void held.waiting.add(wake)
      reader.nextIndex += 1
      held.batches += 1
      return { bytes: { length: 4 * 1024 * 1024 }, release: () => (held.batches -= 1) }
    },
  }
  const source = { record: streamRecord(), replica, log, inheritedIndex: 0 }
  const turns = new CatchUpTurns()
  const have = (feed: ReplicaFeed, endIndex: number, more = {}): ReplicaFeed => {
    feed.positionReported({ endIndex, syncedIndex: endIndex, isPartial: false, ...more })
    return feed
  }
  const open = (to = 'b'): ReplicaFeed => {
    const feed = new ReplicaFeed(node, source, to, turns)
    feed.open(1)
    return feed
  }
  /** The messages since the last call. Chunks are their replica and their index. */
  const sent = (): string => {
    node.network.endTurn()
    const texts = node.network.sent
      .splice(0)
      .map(({ to, kind, fromIndex }) => (kind === 'chunks' ? to + fromIndex : kind))
    return texts.join(' ')
  }
  return { node, log, source, held, open, have, sent }
}

describe('a session', () => {
  test('sends the commit point and the chunks that the replica lacks, within a window of 16 MiB', () => {
    const { open, have, sent, held } = setUp()
    const feed = open()
    feed.commit({ index: 6 })
    expect(sent()).toBe('open')
    expect(feed.isReading).toBe(false)
    expect(feed.hasReported).toBe(false)
    have(feed, 1)
    expect(sent()).toBe('commit b1 b2 b3 b4')
    expect(feed.isInSync).toBe(false)
    expect(feed.hasReported).toBe(true)
    feed.acknowledge(2)
    expect(sent()).toBe('b5')
    expect(feed.isInSync).toBe(true)
    feed.acknowledge(6)
    feed.acknowledge(10)
    expect(sent()).toBe('b6 b7 b8 b9')
    expect(held.batches).toBe(0)
    expect(held.waiting.size).toBe(0)
  })

  test('starts with an empty window, and releases the reader of the previous one', () => {
    const { open, have, sent, held, log } = setUp()
    const feed = have(open(), 0)
    have(feed, 0)
    sent()
    feed.acknowledge(1)
    expect(sent()).toBe('b4')
    expect(held.readers).toBe(1)
    log.blocked = 'damaged'
    feed.acknowledge(5)
    feed.open(2)
    expect(held.readers).toBe(0)
    expect(held.waiting.size).toBe(0)
    expect(feed.isReading).toBe(false)
    expect(feed.session).toBe(2)
  })

  test('needs an open lane, and pauses while the lane is congested', () => {
    const { node, open, have, sent } = setUp()
    node.network.congested.add('b')
    const feed = have(open(), 8)
    expect(sent()).toBe('open commit')
    node.network.unreachable.add('b')
    feed.open(2)
    expect(sent()).toBe('')
    expect(feed.session).toBe(0)
    expect(feed.isInSync).toBe(false)
  })

  test.each([
    [3, 'commit b3 b4 b5 b6', true],
    [2, 'commit base', false],
  ])("from index %i, with the leader's retention at 3, sends %s", async (index, expected, isReading) => {
    const { log, open, have, sent } = setUp()
    log.firstIndex = 3
    const feed = have(open(), index)
    await promisesSettled()
    expect(sent()).toEqual(`open ${expected}`)
    expect(feed.isReading).toEqual(isReading)
  })

  test.each([
    ['cannot be read', false, true, 0],
    ['cannot be read', true, true, 2],
    ['is read', true, false, 2],
  ])('whose base %s ends, unless another has begun: %s', async (_, isReopened, fails, session) => {
    const { log, open, have, sent } = setUp()
    log.firstIndex = 3
    if (fails) log.base = () => Promise.reject(new Error('unreadable'))
    const feed = have(open(), 0)
    if (isReopened) feed.open(2)
    sent()
    await promisesSettled()
    expect(sent()).toBe('')
    expect(feed.session).toEqual(session)
  })
})

describe('what a replica may lack', () => {
  test('the confirmable index covers the inherited log, the commits and the acknowledgements, and never falls', () => {
    const { node, source, open, have } = setUp()
    const feed = open()
    source.inheritedIndex = 7
    feed.open(2)
    have(feed, 8).open(3)
    have(feed, 0).open(4)
    const opens = node.network.sent.filter(({ kind }) => kind === 'open')
    expect(opens.map(({ confirmableIndex }) => confirmableIndex)).toEqual([6, 7, 8, 8])
  })

  test.each([
    [5, {}, false, true],
    [8, {}, false, false],
    [5, { isPartial: true }, true, false],
    [5, { isPartial: true, isOnlyCut: true }, true, true],
    [6, { isPartial: true }, false, true],
  ])('a replica at %i that reports %j is partial: %s, and lacks index 8: %s', (index, report, isPartial, lacks) => {
    const { log, open, have } = setUp()
    log.blocked = 'damaged'
    const feed = have(open(), index, report)
    expect(feed.isPartial).toEqual(isPartial)
    expect(feed.lacks(8)).toEqual(lacks)
  })

  test('a replica is overdue after the timeout without progress', () => {
    const { open, have, log } = setUp()
    const feed = have(open(), 5)
    const overdue = (...times: number[]) => times.map((nowMs) => feed.isOverdue(nowMs, 1000, false))
    expect(overdue(5000, 5999, 6000)).toEqual([false, false, true])
    feed.acknowledge(5)
    expect(overdue(6000)).toEqual([true])
    feed.acknowledge(6)
    expect(overdue(7000, 8000)).toEqual([false, true])
    have(feed, 6)
    expect(overdue(9000)).toEqual([false])
    log.endIndex = 6
    expect(overdue(10_000, 11_000)).toEqual([false, false])
  })

  test.each([
    [false, false, false],
    [false, true, true],
    [true, true, false],
  ])('of an empty log: has reported %s, is awaited %s, is overdue %s', (hasReported, isAwaited, isOverdue) => {
    const { open, have, log } = setUp()
    log.endIndex = 0
    const feed = hasReported ? have(open(), 0) : open()
    feed.isOverdue(0, 1000, isAwaited)
    expect(feed.isOverdue(1000, 1000, isAwaited)).toBe(isOverdue)
  })
})

describe('catching up', () => {
  /** Four replicas outside the sync set wait for the disk. */
  function busy() {
    const leader = setUp()
    leader.log.blocked = 'loading'
    const active = [...'defg'].map((to) => leader.have(leader.open(to), 0))
    leader.log.blocked = undefined
    const start = (to: string, index = 0): ReplicaFeed => leader.have(leader.open(to), index)
    leader.sent()
    return { ...leader, active, start }
  }

  test('is limited to four replicas, and never delays one that is in sync or in the sync set', () => {
    const { start, sent } = busy()
    start('h')
    start('i', 9)
    start('b')
    expect(sent()).toBe('open commit open commit i9 open commit b0 b1 b2 b3')
  })

  test.each(['fills its window', 'is closed', 'stops at damage'])('passes on when a replica %s', (event) => {
    const { start, sent, active, log } = busy()
    const [closed] = [...'hij'].map((to) => start(to))
    sent()
    closed.close()
    expect(sent()).toBe('')
    log.blocked = event === 'stops at damage' ? 'damaged' : undefined
    if (event === 'is closed') active[0].close()
    else active[0].pump()
    log.blocked = undefined
    start('k')
    expect(
      sent()
        .match(/[h-k]\d/g)
        .join(' '),
    ).toBe('i0 i1 i2 i3 j0 j1 j2 j3 k0 k1 k2 k3')
  })
})
