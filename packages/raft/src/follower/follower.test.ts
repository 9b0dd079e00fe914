import { fail } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { entryAt, membersOf, SingleServer } from '../../test-support/single-server.ts'

const COMMITTED = { hardState: { term: 2, commitIndex: 3 } }
const COMPACTED = { entries: [], snapshotIndex: 3, snapshotTerm: 1 }

test.each([
  [false, [{ accepted: true, matchIndex: 3 }]],
  [true, []],
])('an append below the commit index (notification only: %s) is answered with %j', (isNews, replies) => {
  expect(new SingleServer(COMMITTED).receive('appendEntries', { previousIndex: 1, isNews }).messages).toMatchObject(
    replies,
  )
})

test.each([
  ['one of three voters', 4, 'abc', entryAt(4)],
  ['one of four voters', 0, 'abcd', entryAt(4)],
  ['a learner', 0, 'bc', entryAt(4)],
  ['the follower of a leader that is now a learner', 0, 'ac', entryAt(4)],
  ['a voter with an entry of an earlier term', 0, 'abc', entryAt(4, 1)],
  ['a voter whose group grows to four', 0, 'abc', entryAt(4, 2, membersOf('abcd'))],
  ['a voter whose group shrinks to three', 0, 'abcd', entryAt(4, 2, membersOf('abc'))],
])('%s infers the commit index %i from the stable index of the leader (RAFT-4)', (_, commitIndex, ids, entry) => {
  const server = new SingleServer({ configuration: membersOf(ids) })
  server.receive('appendEntries', { entries: [entry], stableIndex: 4 })

  expect(server.node.commitIndex).toBe(commitIndex)
})

test('a passive server infers no commit, and does not defer its acceptance', () => {
  const server = new SingleServer()
  server.node.setPassive(true)

  expect(server.receive('appendEntries', { entries: [entryAt(4), entryAt(5)], stableIndex: 4 }).messages).toMatchObject(
    [{ matchIndex: 5 }],
  )
  expect(server.node.commitIndex).toBe(0)
})

test('an acceptance waits until the leader has persisted all its entries', () => {
  const server = new SingleServer()
  const notify = (stableIndex) =>
    server.receive('appendEntries', { previousIndex: 5, previousTerm: 2, stableIndex, isNews: true }).messages
  server.receive('appendEntries', { entries: [entryAt(4), entryAt(5)], stableIndex: 3 })

  expect(notify(4)).toEqual([])
  expect(server.node.commitIndex).toBe(4)
  expect(notify(5)).toMatchObject([{ matchIndex: 5 }])
})

test.each([
  ['a matching entry', 2, 1, 2, 3],
  ['a replaced entry', 3, 2, 0, 0],
  ['a missing entry', 4, 2, 0, 3],
  ['an entry that the leader has compacted', 2, 0, 0, 3],
])(
  'a heartbeat that commits %s is answered with the reliable end of the log',
  (_, commitIndex, commitTerm, committed, lastIndex) => {
    const server = new SingleServer()

    expect(server.receive('heartbeat', { commitIndex, commitTerm }).messages).toMatchObject([{ lastIndex }])
    expect(server.node.commitIndex).toBe(committed)
  },
)

test('a heartbeat for an entry that the follower has compacted does not shorten the reported log', () => {
  const server = new SingleServer({ ...COMPACTED, entries: [entryAt(4)] })

  expect(server.receive('heartbeat', { commitIndex: 2, commitTerm: 1 }).messages).toMatchObject([{ lastIndex: 4 }])
})

test.each([
  ['is in the log', {}, 2],
  ['is compacted', COMPACTED, 3],
])('a snapshot whose last entry %s is acknowledged, and the log is kept', (_, options, commitIndex) => {
  const server = new SingleServer(options)

  expect(server.receive('installSnapshot', { snapshotIndex: 2, snapshotTerm: 1 }).messages).toMatchObject([
    { installed: true, receivedBytes: 1 },
  ])
  expect(server.node.lastIndex).toBe(3)
  expect(server.node.commitIndex).toBe(commitIndex)
})

describe('a forwarded read', () => {
  test('needs a leader', () => {
    expect(new SingleServer().node.readIndex(1)).toEqual(fail({ kind: 'notLeader' }))
  })

  test('is refused at the limit', () => {
    const { node } = SingleServer.follower({ limits: { pendingReadsMax: 1 } })
    node.readIndex(1)

    expect(node.readIndex(2)).toEqual(fail({ kind: 'tooManyPending' }))
  })

  test.each([
    ['readIndexReply', { context: 1, granted: false }],
    ['heartbeat', { from: 'c', term: 3 }],
  ])('is lost by a %s with %j', (kind, fields) => {
    const server = SingleServer.follower()
    server.node.readIndex(1)
    server.work()

    expect(server.receive(kind, fields).readsLost).toEqual([1])
  })

  test('expires after two election timeouts, and its late reply is ignored', () => {
    const server = SingleServer.follower()
    server.node.readIndex(1)
    for (const ticks of [9, 9, 1]) {
      expect(server.tick(ticks).readsLost).toEqual([])
      server.receive('heartbeat')
    }

    expect(server.tick(1).readsLost).toEqual([1])
    expect(server.receive('readIndexReply', { context: 1, granted: true, index: 3 }).readStates).toEqual([])
  })
})
