import { describe, expect, test } from 'vitest'
import {
  CHANGED,
  DOWN,
  FOLLOWER,
  FULL,
  NO_FLAGS,
  ScriptedNode,
  STANDBY,
  UNAVAILABLE,
  voters,
} from '../../test-support/scripted-node.ts'
import { Absences } from './absences.ts'
import { LeaderDuties } from './leader-duties.ts'

function leading(...changes) {
  const node = new ScriptedNode(...changes)
  const absences = new Absences(node.host, () => 2000)
  const duties = new LeaderDuties(node.host, absences, () => node.facts.startsLineages === true)
  /** Ticks once after each interval. */
  const tick = (...intervals) => {
    for (const ms of intervals) {
      absences.tick(node.after(ms))
      duties.tick()
    }
  }
  tick(0)
  return { node, tick, transfers: () => node.raft.transferLeadership.mock.calls.flat() }
}

describe('a running member', () => {
  test.each([
    ['missed heartbeats', 'nodeUnreachable', DOWN],
    ['restarted', 'nodeDown', { incarnation: 2 }],
    ['connection refused', 'nodeDown', { ...DOWN, isGone: true }],
    ['on another side of a partition', 'nodeDown', { lineage: 3 }],
  ])('with the reason "%s" gets %s', (reason, kind, c) => {
    const { node } = leading({ peers: { c } })

    expect(node.commands).toEqual([{ kind, node: 'c', incarnation: 1, returns: 0 }])
    expect(node.log.matching('node is down')).toMatchObject([{ reason }])
  })

  test('is not declared unreachable by a leader that suspects most voters, until a majority is reachable', () => {
    const { node, tick } = leading({ peers: { b: DOWN, c: DOWN } })
    expect(node.commands).toEqual([])

    node.set({ peers: { b: { isUp: true } } })
    tick(100)

    expect(node.commands).toMatchObject([{ kind: 'nodeUnreachable', node: 'c' }])
  })

  test('is not declared unreachable by the other of two voters', () => {
    expect(leading(voters('ab', 'c'), { peers: { b: DOWN } }).node.commands).toEqual([])
  })

  test('is declared down in one stage while older versions may be members', () => {
    expect(leading(NO_FLAGS, { peers: { c: DOWN } }).node.commands).toEqual([
      { kind: 'nodeDown', node: 'c', incarnation: 1 },
    ])
  })

  test('is not declared down by a restarted leader that may not have applied the last feature flag (OUTAGE-1)', () => {
    const outage = { members: { a: { incarnation: 0 } }, peers: { c: { incarnation: 2 } } }
    const { node, tick } = leading(NO_FLAGS, outage, { raft: { termAt: () => 1 } })
    expect(node.commands).toEqual([])

    node.raft.termAt = () => 2
    tick(100)

    expect(node.commands).toMatchObject([{ kind: 'nodeDown', node: 'c' }])
  })

  test.each([
    ['disc', ['setParameter', 'nodeDown']],
    ['ram', ['nodeDown']],
  ])('that restarts as a %s node of another lineage causes %j (SPLIT-1)', (role, kinds) => {
    const { node } = leading({
      facts: { startsLineages: true },
      members: { c: { role } },
      peers: { c: { lineage: 3, incarnation: 2 } },
    })

    expect(node.commands.map(({ kind }) => kind)).toEqual(kinds)
  })
})

describe('an absent member', () => {
  const ABSENT = { members: { c: { running: false, mayReturn: true } }, peers: { c: DOWN } }

  test.each([
    ['restarted', { incarnation: 2 }],
    ['connection refused', { isRefusing: true }],
  ])('is declared down at once with the reason "%s"', (reason, c) => {
    const { node } = leading(ABSENT, { peers: { c } })

    expect(node.commands).toMatchObject([{ kind: 'nodeDown', node: 'c' }])
    expect(node.log.matching('has not returned')).toMatchObject([{ reason }])
  })

  test.each([
    ['refuses only the leader', { peers: { b: { reachableNodes: ['c'] }, c: { isRefusing: true } } }],
    ['is down already', { members: { c: { mayReturn: false } }, peers: { c: { incarnation: 2 } } }],
  ])('is not declared down if it %s', (_, change) => {
    expect(leading(ABSENT, change).node.commands).toEqual([])
  })

  test.each([
    ['unreachable', 2, false],
    ['reachable again', 12, true],
  ])('that is %s is overdue after %i seconds (ABSENCE-7)', (_, seconds, isUp) => {
    const { node, tick } = leading(ABSENT, { peers: { c: { isUp } } })
    tick(...Array(seconds - 1).fill(1000), 999)
    expect(node.commands).toEqual([])

    tick(1)
    expect(node.commands).toMatchObject([{ kind: 'nodeDown', node: 'c' }])
    expect(node.log.matching('has not returned')).toMatchObject([{ reason: 'unreachable_node_timeout' }])
  })

  test.each([{ returns: 1 }, { incarnation: 2 }])('gets the whole timeout again with %j', (c) => {
    const { node, tick } = leading(ABSENT)
    tick(1000)
    node.set({ members: { c } })
    tick(1000, 1000)
    expect(node.commands).toEqual([])

    tick(1000)
    expect(node.commands).toMatchObject([{ kind: 'nodeDown', node: 'c' }])
  })
})

describe('in a partial partition', () => {
  const PARTIAL = { peers: { b: { reachableNodes: ['a', 'c'] }, c: DOWN } }

  test('the leader tries one transfer before it declares the member unreachable', () => {
    const { node, tick, transfers } = leading(PARTIAL)
    tick(499)
    expect(transfers()).toEqual([])

    tick(1)
    expect(transfers()).toEqual(['b'])
    expect(node.replica.wake).toHaveBeenCalled()

    tick(2999)
    expect(node.commands).toEqual([])

    tick(1)
    expect(node.commands).toMatchObject([{ kind: 'nodeUnreachable' }])
    expect(transfers()).toEqual(['b'])
  })

  test.each([
    ['has a full disk', FULL],
    ['reaches no more members', { reachableNodes: ['c'] }],
    ['does not reach the member', { reachableNodes: ['a', 'x'] }],
    ['follows another lineage', { lineage: 3 }],
  ])('the leader does not wait for a voter that %s', (_, b) => {
    expect(leading(PARTIAL, { peers: { b } }).node.commands.at(-1)).toMatchObject({ node: 'c' })
  })

  test.each([
    ['the member was reachable', { peers: { c: { isUp: true } } }],
    ['the node was a follower', FOLLOWER],
    ['the voter lost the member too', { peers: { b: { reachableNodes: [] } } }],
  ])('the wait for a transfer begins again after %s', (_, change) => {
    const { node, tick, transfers } = leading(PARTIAL)
    node.set(change)
    tick(100)
    for (const { done } of node.proposals) done(UNAVAILABLE)
    node.set(PARTIAL, { raft: { role: 'leader', leader: 'a' } })
    tick(1000)
    expect(transfers()).toEqual([])

    tick(500)
    expect(transfers()).toEqual(['b'])
  })
})

describe('the voters', () => {
  const STOPPED = { members: { c: { running: false } } }
  const SWITCHED_OVER = { members: { c: STANDBY } }
  const CHANGES = [
    ['becomes a voter', [voters('ab', 'c')], { kind: 'promoteVoter', peer: 'c' }],
    [
      'restored as a voter',
      [voters('ab', 'c'), STOPPED, { facts: { stopping: ['c'] } }],
      { kind: 'promoteVoter', peer: 'c', isStopped: true },
    ],
    ['no longer a voter', [SWITCHED_OVER], { kind: 'makeLearner', peer: 'c' }],
  ]

  test.each(CHANGES)('change with the log line "%s"', (text, changes, expected) => {
    const { node } = leading(...changes)

    expect(node.voterChanges).toEqual([expected])
    expect(node.log.matching(text)).toEqual([{ node: 'rabbit@c' }])
  })

  test.each(CHANGES)('cause no line "%s" if Raft refuses the change', (_, changes) => {
    expect(leading(...changes, { facts: { acceptsChanges: false } }).node.log.lines).toEqual([])
  })

  test.each([
    ['has never started', { members: { c: { running: false, incarnation: 0 } } }],
    ['is a stopped ram node', { members: { c: { running: false, role: 'ram' } } }],
    ['is unreachable', { peers: { c: DOWN } }],
    ['does not answer Raft', { peers: { c: { isActive: false } } }],
    ['lags', { peers: { c: { matchIndex: 9 } } }],
    ['has no entries', { raft: { commitIndex: 0 }, peers: { c: { matchIndex: 0 } } }],
    ['is a stopped voter already', { ...voters('ac'), ...STOPPED }],
  ])('do not gain a node that %s', (_, change) => {
    expect(leading(voters('ab', 'c'), change).node.voterChanges).toEqual([])
  })

  test.each([
    ['a change is uncommitted', { raft: { configurationIndex: 11 } }],
    ['another voter is unreachable', { peers: { b: DOWN } }],
    ['another voter has a full disk', { peers: { b: FULL } }],
  ])('keep a standby member while %s (VOTES-1)', (_, change) => {
    expect(leading(SWITCHED_OVER, change).node.voterChanges).toEqual([])
  })
})

describe('the leadership', () => {
  test.each([
    ['has a full disk', 3000, { vitals: FULL }],
    ['is a standby member', 2000, { members: { a: STANDBY } }],
  ])('of a node that %s is offered to the best voter every %i ms', (_, ms, change) => {
    const { node, tick, transfers } = leading(change, { peers: { b: { matchIndex: 9 } } })
    tick(ms - 1)
    expect(transfers()).toEqual(['c'])
    expect(node.replica.wake).toHaveBeenCalled()

    tick(1)
    expect(transfers()).toEqual(['c', 'c'])
  })

  test.each([
    ['has a full disk', { vitals: FULL }],
    ['is a standby member', { members: { a: STANDBY } }],
  ])('stays with a node that %s while no other voter runs', (_, change) => {
    expect(leading(change, { members: { b: { running: false }, c: { running: false } } }).transfers()).toEqual([])
  })
})

describe('recent definitions', () => {
  const recent = (count) => ({ metadata: { recentChanges: { count, since: 5 } } })
  const settlements = (node) => node.commands.filter(({ kind }) => kind === 'settleDefinitions')

  test.each([
    ['all members have them', 10, {}],
    ['a disc node has stored less', 8, { peers: { c: { matchIndex: 8 } } }],
    ['a disc node has applied less', 7, { peers: { c: { appliedIndex: 7 } } }],
    ['a ram node lags', 10, { members: { c: { role: 'ram' } }, peers: { c: { matchIndex: 1 } } }],
  ])('are announced once if %s, up to %i', (_, sharedUpTo, change) => {
    const { node, tick } = leading(recent(1), change)
    tick(20_000)

    expect(settlements(node)).toMatchObject([{ upTo: 0, sharedUpTo }])
  })

  test.each([
    ['there are none', recent(0)],
    ['a member is stopped', { members: { c: { running: false } } }],
    ['a member is unreachable', { peers: { c: DOWN } }],
    ['a disk is full', { peers: { c: FULL } }],
  ])('are not settled while %s', (_, change) => {
    expect(settlements(leading(recent(1), change).node)).toEqual([])
  })

  test('are discarded once every member has the announcement', () => {
    const { node, tick } = leading(recent(1), { peers: { c: { appliedIndex: 8 } } })
    node.proposals.pop().done(CHANGED)
    tick(100)
    expect(node.commands).toEqual([])

    node.set({ peers: { c: { appliedIndex: 10 } } })
    tick(100)
    expect(node.commands).toEqual([{ kind: 'settleDefinitions', upTo: 8 }])

    node.proposals.pop().done(CHANGED)
    tick(100)
    expect(node.commands).toEqual([])
  })

  test.each([
    [999, 9999, []],
    [999, 10_000, [{ upTo: 0 }]],
    [1000, 100, [{ upTo: 0 }]],
  ])('%i of them, %i ms after a failed announcement, cause %j', (count, ms, expected) => {
    const { node, tick } = leading(recent(count))
    node.proposals.pop().done(UNAVAILABLE)
    tick(ms)

    expect(settlements(node)).toMatchObject(expected)
  })

  test('are kept for a minute after the last member has returned from another lineage', () => {
    const { node, tick } = leading(recent(1), { members: { c: { running: false } }, peers: { c: { lineage: 3 } } })
    node.set({ peers: { c: { lineage: 5 } } })
    tick(30_000)
    node.set({ members: { c: { running: true } } })
    tick(59_999)
    expect(settlements(node)).toEqual([])

    tick(1)
    expect(settlements(node)).toHaveLength(1)
  })

  test('are settled as soon as a stopped member is back', () => {
    const { node, tick } = leading(recent(1), { members: { c: { running: false } } })
    node.set({ members: { c: { running: true } } })
    tick(100)

    expect(settlements(node)).toHaveLength(1)
  })
})
