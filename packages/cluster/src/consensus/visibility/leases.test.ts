import { describe, expect, test, vi } from 'vitest'
import {
  FOLLOWER,
  LEADERLESS,
  NO_FLAGS,
  ScriptedNode,
  STANDBY,
  UNAVAILABLE,
  voters,
} from '../../../test-support/scripted-node.ts'
import { Visibility } from './visibility.ts'

const LEASE_MS = 800
const SLICING = { raft: { commitIndex: 11 }, metadata: { unfinished: { index: 11 } } }

function serving(...changes) {
  const node = new ScriptedNode(...changes)
  const { self, replica, time } = node
  const sent = []
  const tell = (to, message) => sent.push({ to, ...message })
  const visibility = new Visibility({
    self,
    replica,
    clock: time,
    timers: time,
    tell,
    leases: { leaseMs: LEASE_MS, inheritedLeaseMs: LEASE_MS },
    mayBeLeftBehind: () => false,
    deadlineMs: 5000,
  })
  const outcomes = []
  const done = (error) => outcomes.push(error?.kind ?? 'visible')
  return {
    node,
    visibility,
    sent,
    outcomes,
    tick: (ms) => visibility.tick(node.after(ms)),
    isCurrent: (afterMs = 0) => visibility.isCurrent(time.nowMs() + afterMs),
    apply: (index, kind = 'addVhost') => visibility.applied(index, kind, { deadlineMs: time.nowMs() + 5000, done }),
    /** A message from the leader, which by default grants a lease. */
    grant: (fields) =>
      visibility.receive('b', {
        kind: 'seen',
        lineage: 5,
        index: 0,
        stampMs: time.nowMs(),
        leaseMs: LEASE_MS,
        ...fields,
      }),
    report: (from, fields) =>
      visibility.receive(from, {
        kind: 'applied',
        lineage: 5,
        incarnation: 1,
        index: 10,
        awaitedFrom: 0,
        awaitedTo: 0,
        stampMs: 77,
        ...fields,
      }),
    wait() {
      visibility.whenVisible(done)
      time.advance(0)
    },
  }
}

describe('a follower', () => {
  test('is current until its lease ends (VISIBLE-2)', () => {
    const { grant, isCurrent } = serving(FOLLOWER)
    grant()

    expect(isCurrent(LEASE_MS - 1)).toBe(true)
    expect(isCurrent(LEASE_MS)).toBe(false)
  })

  test('gets no lease from another lineage', () => {
    const { grant, isCurrent } = serving(FOLLOWER)
    grant({ lineage: 6 })

    expect(isCurrent()).toBe(false)
  })

  test('needs a new lease when it starts a lineage', () => {
    const { node, visibility, grant, isCurrent } = serving(FOLLOWER)
    grant()
    node.set(voters('a'), { raft: { role: 'leader' } })
    visibility.beganAlone()
    expect(isCurrent()).toBe(false)

    node.barriers.pop()()
    expect(isCurrent()).toBe(true)
  })

  test.each([
    ['the learner is a ram node', true, { members: { c: { role: 'ram' } } }],
    ['the learner is a standby member', true, { members: { c: STANDBY } }],
    ['the learner may become a voter', false, {}],
    ['the learner is unknown', false, { members: { c: null } }],
    ['it has unapplied entries', false, { ...voters('ab'), replica: { appliedIndex: 9 } }],
    ['its log is incomplete', false, { ...voters('ab'), replica: { isWhole: false } }],
    ['it is not one of them', false, voters('bc')],
    ['leases are not enabled', true, NO_FLAGS],
  ])('with two voters and no lease, if %s, is current: %s', (_, expected, change) => {
    expect(serving(FOLLOWER, voters('ab', 'c'), change).isCurrent()).toBe(expected)
  })

  test('answers each change once, when it is visible (VISIBLE-1)', () => {
    const { apply, grant, outcomes } = serving(FOLLOWER)
    apply(9)
    apply(10)
    grant({ index: 9 })
    expect(outcomes).toEqual(['visible'])

    grant({ index: 10 })
    expect(outcomes).toEqual(['visible', 'visible'])
  })

  test.each([
    ['addVhost', 1, []],
    ['nodeDown', 0, ['visible']],
  ])('that applies %s sends %i reports', (kind, reports, expected) => {
    const { visibility, apply, sent, outcomes } = serving(FOLLOWER)
    apply(10, kind)
    visibility.entriesApplied()
    visibility.entriesApplied()

    expect(sent).toHaveLength(reports)
    expect(outcomes).toEqual(expected)
  })

  test.each([
    ['a lease', 99, 1],
    ['a lease', 100, 2],
    ['no lease', 1, 2],
    ['a waiting client', 1, 2],
  ])('with %s and two ticks %i ms apart sends %i reports', (state, ms, count) => {
    const { grant, apply, tick, sent } = serving(FOLLOWER)
    if (state !== 'no lease') grant()
    if (state === 'a waiting client') apply(10)
    tick(0)
    tick(ms)

    expect(sent).toHaveLength(count)
  })

  test('without a leader sends nothing, and fails a response once at its deadline', () => {
    const { apply, tick, sent, outcomes } = serving(LEADERLESS)
    apply(10)
    tick(5000)
    expect(outcomes).toEqual(['unavailable'])

    tick(1)
    expect(outcomes).toHaveLength(1)
    expect(sent).toEqual([])
  })

  test('asks the leader about its state only until that is known to be visible', () => {
    const { wait, grant, sent, outcomes } = serving(FOLLOWER)
    wait()
    grant({ index: 10 })
    wait()

    expect(sent).toMatchObject([{ to: 'b', awaitedFrom: 10, awaitedTo: 10 }])
    expect(outcomes).toEqual(['visible', 'visible'])
  })

  test('that stops fails waiting and later callers', () => {
    const { visibility, wait, outcomes } = serving(FOLLOWER)
    wait()
    visibility.stop('stopping')
    wait()

    expect(outcomes).toEqual(['unavailable', 'unavailable'])
  })
})

describe('a leader', () => {
  test.each([
    ['it is the only member', { members: { b: null, c: null } }],
    ['leases are not enabled', NO_FLAGS],
  ])('does not wait if %s', (_, change) => {
    const { wait, outcomes } = serving(change)
    wait()

    expect(outcomes).toEqual(['visible'])
  })

  test('notifies the waiting members once, when all have applied a change (VISIBLE-1)', () => {
    const { wait, report, sent, outcomes } = serving()
    wait()
    report('b')
    report('c')
    report('b', { awaitedFrom: 10, awaitedTo: 10 })
    report('c')

    expect(outcomes).toEqual(['visible'])
    expect(sent).toEqual([{ to: 'b', kind: 'seen', lineage: 5, index: 10 }])
  })

  test('waits for an unreachable member until its inherited lease has ended (VISIBLE-3)', () => {
    const { report, tick, sent } = serving()
    report('b', { awaitedFrom: 10, awaitedTo: 10 })
    tick(LEASE_MS)
    expect(sent).toEqual([])

    tick(LEASE_MS)
    expect(sent).toMatchObject([{ to: 'b', index: 10 }])
  })

  test.each([
    ['grants a lease once a majority confirms it', undefined, {}, [{ to: 'b', stampMs: 77 }]],
    ['grants no lease without a majority', UNAVAILABLE.error, {}, []],
    ['grants no lease once it is deposed', undefined, FOLLOWER, []],
    ['grants no lease for an earlier term', undefined, { raft: { term: 3 } }, []],
    ['grants no lease to a member that is down by then', undefined, { members: { b: { running: false } } }, []],
  ])('%s (VISIBLE-2)', (_, error, change, expected) => {
    const { node, visibility, report, sent } = serving()
    report('b')
    visibility.leaderChanged()
    node.set(change)
    node.barriers.pop()(error)

    expect(sent).toMatchObject(expected)
  })

  test.each([
    [{}, true],
    [{ running: false }, false],
    [{ incarnation: 2 }, false],
  ])('acts at once on the report of a member without a lease and with %j: %s', (b, isAccepted) => {
    const { node, visibility, report, tick, sent } = serving({ members: { b } })
    report('c', { index: 0 })
    node.after(2 * LEASE_MS)
    report('b')
    expect(node.barriers).toHaveLength(isAccepted ? 1 : 0)
    expect(visibility.appliedBy('b')).toBe(isAccepted ? 10 : 0)

    tick(0)
    node.barriers.pop()()
    expect(sent).toHaveLength(isAccepted ? 1 : 0)
    expect(visibility.isLeased('b')).toBe(isAccepted)
  })

  test.each([
    ['extends the lease of a member that has applied as much', {}, 0, 'c', 1],
    ['extends no lease of a member that is further behind', { index: 9 }, 0, 'c', 0],
    ['grants a lease to a member whose lease has ended', {}, 2 * LEASE_MS, 'c', 1],
    ['grants no lease to a member that it is declaring down', {}, 2 * LEASE_MS, 'b', 0],
  ])('between two slices %s (VISIBLE-6)', (_, fields, afterMs, down, count) => {
    const { node, visibility, report, tick, sent, isCurrent } = serving(SLICING)
    tick(0)
    node.barriers.pop()()
    node.after(afterMs)
    visibility.proposed({ kind: 'nodeUnreachable', node: down })
    report('b', fields)
    tick(LEASE_MS / 8)
    node.barriers.pop()()

    expect(sent).toHaveLength(count)
    expect(isCurrent()).toBe(true)
  })

  test('between two slices grants a lease to a member that was declared down and has returned (VISIBLE-6)', () => {
    const { node, visibility, apply, report, tick, sent } = serving(SLICING)
    visibility.proposed({ kind: 'nodeUnreachable', node: 'b' })
    node.set({ members: { b: { running: false } } })
    apply(9, 'nodeUnreachable')
    node.set({ members: { b: { running: true } } })
    report('b')
    tick(0)
    node.barriers.pop()()

    expect(sent).toMatchObject([{ to: 'b', stampMs: 77 }])
  })

  test.each([
    ['its own term', false, 2],
    ['an earlier term', true, 1],
  ])('that has applied entries of %s waits for the last slice: %s (VISIBLE-6)', (_, awaitsIndex, term) => {
    const { node, tick } = serving(SLICING, { raft: { termAt: () => term } })
    const barrier = vi.spyOn(node.replica, 'barrier')
    tick(0)

    expect(barrier).toHaveBeenCalledWith(expect.any(Function), awaitsIndex)
  })

  test('confirms its leadership eight times per lease, one round at a time', () => {
    const { node, tick } = serving()
    tick(0)
    tick(1)
    node.barriers.pop()()
    tick(98)
    expect(node.barriers).toEqual([])

    tick(1)
    expect(node.barriers).toHaveLength(1)
  })

  test('assumes inherited leases again in a later term (VISIBLE-3)', () => {
    const { node, visibility, tick } = serving()
    tick(0)
    tick(2 * LEASE_MS)
    node.raft.term += 2

    expect(visibility.isLeased('b')).toBe(true)
  })
})
