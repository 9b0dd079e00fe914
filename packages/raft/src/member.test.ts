import { describe, expect, test } from 'vitest'
import { entryAt, membersOf, NO_DATA, SingleServer } from '../test-support/single-server.ts'

const PRE_VOTE = { from: 'c', term: 3, preVote: true }
const SHORT_LOG = { lastIndex: 0, lastTerm: 0 }

test.each([
  ['heartbeat', {}],
  ['requestVote', {}],
  ['heartbeatReply', { term: 3 }],
])('a %s with %j restarts the election timeout', (kind, fields) => {
  const server = new SingleServer()
  expect(server.tick(9).messages).toEqual([])

  server.receive(kind, fields)
  expect(server.tick(9).messages).toEqual([])
  expect(server.tick(1).sent('requestVote', 'b')).toHaveLength(1)
})

test.each(['requestVote', 'readIndex'])('a %s of an earlier term is refused with the current term', (kind) => {
  expect(new SingleServer().receive(kind, { term: 1 }).messages).toMatchObject([{ term: 2, granted: false }])
})

test.each([
  ['b', true],
  ['c', false],
])('after a vote for b and a restart, a request from %s is granted: %s (RAFT-1)', (from, granted) => {
  const server = new SingleServer({ hardState: { term: 1, votedFor: 'b', commitIndex: 0 } })

  expect(server.receive('requestVote', { from }).messages).toMatchObject([{ granted }])
})

test('a server that knows the leader of a term grants no vote in it', () => {
  expect(SingleServer.follower().receive('requestVote', { from: 'c' }).messages).toMatchObject([{ granted: false }])
})

test('a server with unstored writes neither votes nor accepts the leadership', () => {
  const server = new SingleServer()
  server.node.setWriteBehind(true)

  expect(server.receive('requestVote').messages).toMatchObject([{ granted: false }])
  expect(server.receive('timeoutNow').messages).toEqual([])
})

test.each([
  [9, []],
  [10, [{ granted: true }]],
])('%i ticks after a heartbeat, a pre-vote is answered with %j (RAFT-8)', (ticks, replies) => {
  const server = SingleServer.follower({ random: { below: () => 5 } })
  server.tick(ticks)

  expect(server.receive('requestVote', PRE_VOTE).messages).toMatchObject(replies)
})

test('a leader ignores the inputs of a follower', () => {
  const server = SingleServer.leader()
  server.node.campaign()
  server.node.leaderGone()
  server.receive('timeoutNow')
  server.receive('readIndexReply')

  expect(server.node.role).toBe('leader')
})

test.each([
  ['installSnapshotReply', {}],
  ['heartbeat', { to: 'c', term: 9 }],
])('a follower ignores a %s with %j', (kind, fields) => {
  expect(new SingleServer().receive(kind, fields).messages).toEqual([])
})

test.each([
  [true, 'preCandidate'],
  [false, 'follower'],
])('pre-vote replies in the current term (granted: %s) leave a %s', (granted, role) => {
  const server = new SingleServer()
  server.node.campaign()
  for (const from of 'bc') server.receive('requestVoteReply', { from, preVote: true, granted })

  expect(server.node.role).toBe(role)
})

test.each(['c', 'bc'])('a server whose change to a learner is uncommitted needs all votes of %s', (ids) => {
  const server = new SingleServer({ entries: [entryAt(1, 1, membersOf(ids, 'a'))] })
  server.node.campaign()
  server.receive('requestVoteReply', { term: 3, preVote: true, granted: true })

  expect(server.node.role).toBe('preCandidate')
})

test('a forced configuration replaces the entries after the last kept one, and ends pending reads', () => {
  const server = SingleServer.follower()
  server.node.readIndex(1)

  expect(server.node.forceConfiguration([], NO_DATA, 1)).toEqual({ index: 2, term: 3 })
  expect(server.work().readsLost).toEqual([1])
})

describe('when the leader has exited', () => {
  // Digits sort before `a`.
  test.each([
    ['abc', 2],
    ['1ab', 3],
    ['12ab', 5],
  ])('a, as one of %s, asks for votes after %i ticks', (ids, ticks) => {
    const server = SingleServer.follower({ configuration: membersOf(ids) })
    server.node.leaderGone()
    server.work()

    expect(server.tick(ticks - 1).messages).toEqual([])
    expect(server.tick(1).sent('requestVote', 'b')).toHaveLength(1)
  })

  test('a server that knew no leader does not campaign', () => {
    const server = new SingleServer()
    server.node.leaderGone()

    expect(server.work().messages).toEqual([])
  })

  test.each([
    [true, 1, 1],
    [true, 2, 0],
    [false, 0, 0],
  ])('a request (pre-vote: %s) that was ignored %i ticks ago gets %i replies', (preVote, ticks, count) => {
    const server = SingleServer.follower()
    server.receive('requestVote', { ...PRE_VOTE, preVote })
    server.tick(ticks)
    server.node.leaderGone()

    expect(server.work().sent('requestVoteReply', 'c')).toHaveLength(count)
  })

  test.each([
    ['the second of two campaigns if the first cannot win', '1ab', SHORT_LOG, 1],
    ['the second of two waits if the first can win', '1ab', {}, 0],
    ['the second of two does not campaign against a real vote', '1ab', { ...SHORT_LOG, preVote: false, term: 2 }, 0],
    ['the second of three waits for its turn', '1abc', SHORT_LOG, 0],
    ['the first does not campaign twice', 'abc', SHORT_LOG, 0],
  ])('%s', (_, ids, request, campaigns) => {
    const server = SingleServer.follower({ configuration: membersOf(ids) })
    server.node.leaderGone()
    server.work()
    server.step('requestVote', { ...PRE_VOTE, ...request })

    expect(server.receive('requestVote', { ...PRE_VOTE, ...request }).sent('requestVote', 'b')).toHaveLength(campaigns)
  })
})
