import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { membersOf, NO_DATA, SingleServer } from '../../test-support/single-server.ts'

const WITH_LEARNER = { configuration: membersOf('abc', 'd') }

test('a transfer is ordered once, and blocks changes for an election timeout', () => {
  const server = SingleServer.leader({}, 'b')
  const change = () => server.node.proposeConfiguration({ kind: 'addLearner', peer: 'd' }, NO_DATA)
  server.node.transferLeadership('b')
  server.step('appendEntriesReply', { from: 'c', matchIndex: 4 })
  expect(server.tick(9).sent('timeoutNow', 'b')).toHaveLength(1)
  expect(change()).toEqual(fail({ kind: 'transferring', to: 'b' }))

  server.tick(1)
  expect(change().ok).toBe(true)
})

test.each([
  ['a', ok(undefined)],
  ['d', fail({ kind: 'notVoter', peer: 'd' })],
])('a transfer to %s gives %j, and blocks nothing', (to, result) => {
  const { node } = SingleServer.leader(WITH_LEARNER)

  expect(node.transferLeadership(to)).toEqual(result)
  expect(node.propose(NO_DATA).ok).toBe(true)
})

test.each([
  ['promoteVoter', 256, true],
  ['promoteVoter', 257, false],
  ['remove', 257, true],
])('%s for a learner that lacks %i entries is accepted: %s', (kind, count, expected) => {
  const { node } = SingleServer.leader(WITH_LEARNER, 'bcd')
  for (let i = 0; i < count; i += 1) node.propose(NO_DATA)

  expect(node.proposeConfiguration({ kind, peer: 'd' }, NO_DATA).ok).toBe(expected)
})

test('reads are refused at the limit until a round is confirmed', () => {
  const server = SingleServer.leader({ limits: { pendingReadsMax: 1 } })
  server.node.readIndex(1)
  expect(server.receive('readIndex', { context: 2 }).sent('readIndexReply', 'b')).toMatchObject([{ granted: false }])

  server.receive('heartbeatReply', { readRound: 1 })
  expect(server.node.readIndex(3).ok).toBe(true)
})

test('a read includes the entries that a follower may have committed by inference (RAFT-4)', () => {
  const server = SingleServer.leader()
  server.node.propose(NO_DATA)
  server.work()
  server.node.readIndex(1)
  server.work()

  expect(server.receive('heartbeatReply', { readRound: 1 }).readStates).toEqual([{ context: 1, index: 5 }])
})

test('heartbeats follow their interval', () => {
  expect(
    SingleServer.leader({ limits: { heartbeatTicks: 3 } })
      .tick(7)
      .sent('heartbeat', 'b'),
  ).toHaveLength(2)
})

test.each([
  ['appendEntriesReply', 'b', 'leader'],
  ['installSnapshotReply', 'b', 'leader'],
  ['heartbeatReply', 'd', 'follower'],
  ['heartbeatReply', 'x', 'follower'],
  ['appendEntriesReply', 'x', 'follower'],
  ['installSnapshotReply', 'x', 'follower'],
])('after an election timeout with only a %s from %s, the leader is a %s', (kind, from, role) => {
  const server = SingleServer.leader(WITH_LEARNER)
  server.tick(10)
  server.receive(kind, { from, matchIndex: 4, snapshotIndex: 1 })
  server.tick(10)

  expect(server.node.role).toBe(role)
})

test('a leader that is becoming a learner does not count itself in the quorum check', () => {
  const server = SingleServer.leader()
  server.node.proposeConfiguration({ kind: 'makeLearner', peer: 'a' }, NO_DATA)
  server.tick(10)
  server.receive('heartbeatReply')
  server.tick(10)

  expect(server.node.role).toBe('learner')
})

test('appends stop at the limit in flight, but the stable index is still sent', () => {
  const server = SingleServer.leader({ limits: { appendsInFlightMax: 2, appendBytesMax: 1 } })
  for (let i = 0; i < 4; i += 1) server.node.propose(NO_DATA)
  const appends = server.work().sent('appendEntries', 'b')

  expect(appends.flatMap(({ entries }) => entries)).toMatchObject([{ index: 5 }, { index: 6 }])
  expect(appends.at(-1).stableIndex).toBe(8)
})

test('a learner is sent the commit index, and no stable index', () => {
  const server = SingleServer.leader(WITH_LEARNER, 'bcd')
  server.node.propose(NO_DATA)
  server.work()

  expect(server.receive('appendEntriesReply', { matchIndex: 5 }).sent('appendEntries', 'd')).toMatchObject([
    { commitIndex: 5, stableIndex: 0 },
  ])
})

test.each([
  ['heartbeatReply', { lastIndex: 2 }],
  ['appendEntriesReply', { accepted: false, rejectedIndex: 4, hintIndex: 2, hintTerm: 1 }],
])('a %s that reveals lost entries resumes at the end of the remaining log', (kind, fields) => {
  expect(SingleServer.leader().receive(kind, fields).sent('appendEntries', 'b')).toMatchObject([{ previousIndex: 2 }])
})

test('a superseded rejection causes no append', () => {
  expect(
    SingleServer.leader().receive('appendEntriesReply', {
      accepted: false,
      rejectedIndex: 4,
      hintIndex: 4,
      hintTerm: 3,
    }).messages,
  ).toEqual([])
})
