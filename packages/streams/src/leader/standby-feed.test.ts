/** `StandbyFeed` on a scripted log, with a standby replica that the test plays. */
import { describe, expect, test } from 'vitest'
import { fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { PreparedParts } from '../standby/prepared-parts.ts'
import { StandbyMarks } from '../standby/standby-marks.ts'
import { StandbyFeed } from './standby-feed.ts'

const MIB = 1_048_576

/** The log has `endIndex` committed chunks of 1 MiB. A reader keeps its last chunk in a buffer. */
function setUp(endIndex = 0) {
  const rate = { bytes: 0, delay: 0, delayMs: () => rate.delay, sent: (_member, bytes) => (rate.bytes += bytes) }
  const node = { ...fakeNode(), standbySyncRate: rate }
  const { network } = node
  const readers = new Set()
  const log = {
    epochs: [],
    firstIndex: 0,
    commitIndex: endIndex,
    endIndex,
    diskBytes: 1_000,
    reader({ index }) {
      const reader = { nextIndex: index, bufferedBytes: 0, close: () => readers.delete(reader) }
      readers.add(reader)
      return reader
    },
  }
  const replica = {
    committed: { index: endIndex },
    forget() {},
    read(reader) {
      Object.assign(reader, { nextIndex: reader.nextIndex + 1, bufferedBytes: MIB })
      return { bytes: { length: MIB }, release() {} }
    },
  }
  let session = 0
  const record = streamRecord({ standby: 's' })
  const source = {
    uid: 7,
    record,
    log,
    replica,
    inheritedIndex: 0,
    preparedParts: new PreparedParts([]),
    nextSession: () => ++session,
  }
  const marks = new StandbyMarks()
  const window = marks.windowOf(node, 's')
  const feed = new StandbyFeed(node, source, 's', marks)
  const sent = (kind: string) => {
    network.endTurn()
    return network.sent.filter((message) => message.kind === kind)
  }
  const receive = (message: object): void => {
    network.endTurn()
    feed.receive({ session, ...message })
    network.endTurn()
  }
  return {
    network,
    rate,
    log,
    marks,
    window,
    feed,
    sent,
    receive,
    have: (index: number) => receive({ kind: 'have', endIndex: index, syncedIndex: index }),
    ack: (syncedIndex: number) => receive({ kind: 'ack', syncedIndex }),
    releases: () => sent('release').map(({ index }) => index),
    commits: () => sent('commit').map(({ point }) => point.index),
    hasBuffers: () => [...readers].some(({ bufferedBytes }) => bufferedBytes > 0),
    commit(index: number): void {
      Object.assign(log, { commitIndex: index, endIndex: index })
      replica.committed = { index }
      feed.committed()
    },
    /** Other feeds take all free turns, and wait for more. */
    compete(traffic: string): void {
      for (let i = 0; i < 20; i += 1) window.take({ pumpLater() {} }, traffic)
    },
  }
}

describe('a session', () => {
  test.each(['unreachable', 'congested'])('is opened once, when the lane is no longer %s', (state) => {
    const { network, feed, sent } = setUp()
    network[state].add('s')
    expect(sent('open')).toEqual([])

    network[state].clear()
    feed.tick()
    feed.pumpLater()
    expect(sent('open')).toHaveLength(1)
  })

  test('waits for the window, and gives up its turn if the lane closes meanwhile', () => {
    const { network, feed, sent, window } = setUp()
    window.sent(4 * MIB, 'new')
    expect(sent('open')).toEqual([])

    network.unreachable.add('s')
    feed.tick()
    expect(window.hasTurn(feed, 'new')).toBe(false)
  })

  test('that the replica ends is replaced at the next tick, and its messages no longer count', () => {
    const { feed, sent, have, receive } = setUp(2)
    have(0)
    receive({ kind: 'restart' })
    feed.tick()
    receive({ kind: 'ack', session: 1, syncedIndex: 2 })

    expect(sent('open')).toHaveLength(2)
    expect(feed.syncedIndex).toBe(0)
  })

  test('ends for good when the feed is closed', () => {
    const { feed, sent, have, commit } = setUp()
    have(0)
    feed.close()
    commit(1)
    feed.tick()

    expect(sent('open')).toHaveLength(1)
    expect(sent('chunks')).toEqual([])
  })

  test.each([true, false])('leaves the window as it was, however often it restarts (answered: %s)', (isAnswered) => {
    const fresh = setUp(20)
    fresh.have(0)
    const { feed, sent, have, network, window } = setUp(20)
    for (let i = 0; i < 100; i += 1) {
      network.endTurn()
      if (isAnswered) have(19)
      feed.restart()
    }
    expect(window.hasTurn(feed, 'backlog')).toBe(false)
    network.sent.length = 0

    have(0)

    expect(sent('chunks')).toHaveLength(fresh.sent('chunks').length)
  })
})

describe('chunks', () => {
  test('count towards the sync rate only if they are older than the session (STANDBY-STREAM-8)', () => {
    const { have, commit, rate, sent } = setUp(1)
    have(0)
    commit(3)
    expect(sent('chunks')).toHaveLength(3)
    expect(rate.bytes).toBe(MIB)
  })

  test('are sent as fast as they are acknowledged once the window is full', () => {
    const { have, ack, sent } = setUp(20)
    have(0)
    const inFlight = sent('chunks').length
    ack(1)
    expect(sent('chunks')).toHaveLength(inFlight + 1)
  })

  test('leave neither a turn nor a buffer behind (STANDBY-STREAM-3)', () => {
    const { have, commit, rate, window, feed, hasBuffers } = setUp(1)
    rate.delay = 10
    have(0)
    rate.delay = 0
    commit(2)

    expect(window.hasTurn(feed, 'backlog')).toBe(false)
    expect(window.hasTurn(feed, 'new')).toBe(false)
    expect(hasBuffers()).toBe(false)
  })

  test('are not buffered by a feed that waits for a turn (STANDBY-STREAM-3)', () => {
    const { have, commit, rate, compete, hasBuffers, sent } = setUp(1)
    rate.delay = 10
    have(0)
    compete('new')
    rate.delay = 0
    commit(2)

    expect(sent('chunks')).toHaveLength(1)
    expect(hasBuffers()).toBe(false)
  })

  test('of a long backlog keep their turn and buffer for a while, and then yield to waiting feeds', () => {
    const { have, ack, compete, window, feed, sent, hasBuffers } = setUp(100)
    have(0)
    compete('backlog')
    ack(0)
    expect(window.hasTurn(feed, 'backlog')).toBe(true)
    expect(hasBuffers()).toBe(true)

    for (let i = 0; i < 10; i += 1) ack(sent('chunks').length)
    expect(window.hasTurn(feed, 'backlog')).toBe(false)
  })

  test('are followed by each commit point once', () => {
    const { have, ack, commit, commits } = setUp(1)
    have(0)
    commit(2)
    ack(2)
    expect(commits()).toEqual([1, 2])
  })

  test('of a long run are accompanied by a new commit point only once they have passed the previous one', () => {
    const { have, ack, commit, commits, sent } = setUp()
    have(0)
    for (const index of [100, 200]) {
      commit(index)
      for (let i = 0; i < 10; i += 1) ack(sent('chunks').length)
    }
    expect(commits()).toEqual([0, 100])
  })
})

describe('a release (STANDBY-STREAM-6)', () => {
  test('is sent once, when the replica has synced the index of its mark', () => {
    const { feed, have, ack, releases } = setUp(2)
    have(0)
    feed.mark(1)
    feed.releaseMarks(1)
    expect(releases()).toEqual([])

    ack(2)
    ack(2)
    expect(releases()).toEqual([2])
  })

  test('is not displaced by later marks of an unchanged log, and waits for a session', () => {
    const { feed, have, releases } = setUp(2)
    have(2)
    feed.restart()
    for (let round = 1; round < 20; round += 1) feed.mark(round)
    feed.releaseMarks(1)
    expect(releases()).toEqual([])

    have(2)
    expect(releases()).toEqual([2])
  })

  function released() {
    const parts = setUp(2)
    parts.have(2)
    parts.feed.mark(1)
    parts.feed.releaseMarks(1)
    parts.receive({ kind: 'released', index: 2 })
    return parts
  }

  test('must be stored again in a new session', () => {
    const { feed, have, releases } = released()
    feed.restart()
    have(2)
    expect(releases()).toEqual([2, 2])
    expect(feed.isSettled).toBe(false)
  })

  test('settles the stream, unless it has a prepared part', () => {
    const { feed } = released()
    expect(feed.isSettled).toBe(true)

    feed.preparedParts.committed([{ kind: 'state', name: 'amq.commit.x', value: '{}' }])
    expect(feed.isSettled).toBe(false)
  })

  test('does not cover later commits, for which the next mark waits', () => {
    const { marks, commit } = released()
    marks.mark({ round: 2, releasedRound: 1 }, () => {})
    commit(3)
    marks.mark({ round: 3, releasedRound: 1 }, () => {})
    expect(marks.reportNow().behindCount).toBe(1)
  })
})

test.each([
  [{ firstIndex: 0, commitIndex: 0, endIndex: 0 }, 0],
  [{ firstIndex: 10, commitIndex: 15, endIndex: 20 }, 500],
])('a log of 1,000 bytes with %j has %i pending bytes before its first session', (shape, bytes) => {
  const { log, marks } = setUp()
  Object.assign(log, shape)
  expect(marks.reportNow().pendingBytes).toBe(bytes)
})
