import { describe, expect, test, vi } from 'vitest'
import {
  APPLYING_MEMBERS,
  DOWN,
  FOLLOWER,
  LEADERLESS,
  OUTRANKED,
  peerOf,
  ScriptedNode,
  voters,
} from '../../test-support/scripted-node.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import { REJOIN, SIDE, YIELD } from '../protocol/partition-messages.ts'
import { PartitionMerge } from './partition-merge.ts'

const THEIRS = { lineage: 3, leader: 'c', connections: 0, nodes: 1, firstName: 'rabbit@c', members: [], apartFrom: [] }
const STRONGER = { ...THEIRS, connections: 9 }
const COME = { kind: 'come', lineage: 3, members: [peerOf('a'), peerOf('c')], lineages: [{ lineage: 3, since: 4 }] }
const HIGHER = { peers: { c: { lineage: 7 } } }

/** The member `c` is in the lineage 3, and this side in 5. */
function split(...changes) {
  const node = new ScriptedNode({ peers: { c: { lineage: 3 } } }, ...changes)
  const events = { superseded: vi.fn(), expelled: vi.fn() }
  const merge = new PartitionMerge(node.host, events)
  return { node, events, merge, tick: (ms = 0) => merge.tick(node.after(ms), node.vitals.isRunning) }
}

describe('the description of a side', () => {
  test('counts the running and reachable members and their connections', () => {
    const { node } = split({
      vitals: { connections: 1 },
      members: { b: { name: 'hare@b' }, d: { running: false }, e: {} },
      peers: { b: { connections: 2 }, c: { connections: 4 }, d: { connections: 8 }, e: { connections: 16 } },
    })

    expect(node.receive(SIDE)).toMatchObject([{ lineage: 5, nodes: 3, connections: 19, firstName: 'hare@b' }])
  })

  test.each([
    ['both voters are on this side', 'a', voters('ab')],
    ['the other one of two voters has left', null, voters('ac')],
    ['two of three voters are missing', 'a', { peers: { b: DOWN } }],
    ['the leader is unreachable', null, { ...FOLLOWER, peers: { b: DOWN } }],
    ['the side is outranked', null, OUTRANKED],
  ])('when %s, names the leader %s', (_, leader, change) => {
    expect(split(change).node.receive(SIDE)).toMatchObject([{ leader }])
  })

  test.each([
    ['description', THEIRS, THEIRS],
    ['failure', undefined, { error: 'no response' }],
  ])('a follower relays the %s of its leader', (_, answer, expected) => {
    const { node } = split(FOLLOWER)
    const responses = node.receive(SIDE)
    node.answer(SIDE, answer)

    expect(responses).toEqual([expected])
  })
})

describe('the comparison of two sides', () => {
  test.each([
    ['a follower', FOLLOWER],
    ['the leader of the lower lineage', HIGHER],
    ['a node that is applying a membership change', APPLYING_MEMBERS],
  ])('is not started by %s', (_, change) => {
    const { node, tick } = split(change)
    tick()

    expect(node.asked(SIDE)).toEqual([])
  })

  test('has one request pending at a time', () => {
    const { node, tick } = split()
    tick()
    tick(1000)

    expect(node.asked(SIDE)).toEqual(['c'])
  })

  test.each([
    [499, []],
    [500, ['c']],
  ])('%i ms after a failed attempt, asks %j', (ms, asked) => {
    const { node, tick } = split()
    tick()
    node.answer(SIDE)
    tick(ms)

    expect(node.asked(SIDE)).toEqual(asked)
  })

  test.each([
    ['the node has lost the leadership', FOLLOWER, STRONGER],
    ['the node has changed its lineage', { replica: { lineage: 6 } }, STRONGER],
    ['the peer has joined this side', {}, { ...THEIRS, lineage: 5 }],
    ['the other side has no leader', {}, { ...STRONGER, leader: null }],
    ['the other one of two voters has left this leader behind (LINEAGE-2)', voters('ac'), THEIRS],
    ['this leader has lost its majority', { peers: { b: DOWN } }, THEIRS],
  ])('has no loser if %s', (_, change, answer) => {
    const { node, merge, tick } = split()
    tick()
    node.set(change)
    node.answer(SIDE, answer)

    expect(node.asked(YIELD)).toEqual([])
    expect(merge.isYielding).toBe(false)
  })

  test.each([
    ['a weaker side', THEIRS, 'c', 5],
    ['a stronger side', STRONGER, 'b', 3],
    ['a weaker side in a higher lineage', { ...THEIRS, lineage: 7 }, 'c', 5],
  ])('with %s notifies the loser', (_, theirs, to, winner) => {
    const { node, tick } = split()
    tick()
    node.answer(SIDE, theirs)

    expect(node.pending(YIELD)).toMatchObject([{ to, question: { to: winner } }])
    expect(node.log.matching('choosing the winning side')).toMatchObject([{ winner }])
  })

  test.each([true, false])('separates the clusters only if the loser refuses: %s', (isRefused) => {
    const { node, merge, tick } = split()
    tick()
    node.answer(SIDE, THEIRS)
    node.answer(YIELD, { isRefused })

    expect(merge.isSeparate(3)).toBe(isRefused)
  })

  test('logs once that a stronger side cannot be merged, and does not yield', () => {
    const { node, merge, tick } = split()
    for (const ms of [0, 500]) {
      tick(ms)
      node.answer(SIDE, { ...STRONGER, apartFrom: [5] })
    }

    expect(merge.isYielding).toBe(false)
    expect(node.log.matching('separate cluster')).toMatchObject([{ otherSide: ['rabbit@c'] }])
  })

  test.each([
    ['c', false, 1],
    ['b', true, 2],
  ])('after a refused win, a stronger side that lists %s makes this one yield: %s', (id, isYielding, decisions) => {
    const { node, merge, tick } = split()
    tick()
    node.answer(SIDE, THEIRS)
    node.answer(YIELD, { isRefused: true })

    tick(500)
    node.answer(SIDE, { ...STRONGER, members: [{ id }] })

    expect(merge.isYielding).toBe(isYielding)
    expect(node.log.matching('choosing the winning side')).toHaveLength(decisions)
  })
})

describe('the leader of the lower lineage', () => {
  test('asks whether it is still a member after ten seconds, and then waits again', () => {
    const { node, tick } = split(HIGHER)
    tick()
    tick(9500)
    expect(node.asked(MEMBERSHIP)).toEqual([])

    tick(500)
    expect(node.asked(MEMBERSHIP)).toEqual(['c'])

    tick(500)
    expect(node.asked(MEMBERSHIP)).toEqual(['c'])
  })

  test('does not count the time in which the other side was unreachable', () => {
    const { node, tick } = split(HIGHER)
    tick()
    node.set({ peers: { c: DOWN } })
    tick(500)
    node.set({ peers: { c: { isUp: true } } })
    tick(20_000)

    expect(node.asked(MEMBERSHIP)).toEqual([])
  })

  test.each([
    ['compares if it is not listed', 'stranger', () => {}, ['c']],
    ['keeps waiting if it is listed', 'member', () => {}, []],
    ['ignores a peer that has joined it', 'stranger', (node) => node.set({ peers: { c: { lineage: 5 } } }), []],
    ['does not compare once it yields', 'stranger', (node) => node.receive(YIELD, { to: 7 }), []],
  ])('%s', (_, kind, meanwhile, asked) => {
    const { node, tick } = split(HIGHER)
    tick()
    tick(10_000)
    meanwhile(node)
    node.answer(MEMBERSHIP, { kind, members: [] })

    expect(node.asked(SIDE)).toEqual(asked)
  })
})

describe('a request to yield', () => {
  const ACCEPTED = { isRefused: false }
  const FAILED = { error: expect.any(String) }

  test.each([
    ['from a member of the other side is accepted', 'c', {}, ACCEPTED],
    ['from a member without heartbeats is accepted', 'c', { peers: { c: DOWN } }, ACCEPTED],
    ['from a new node in the lineage of a member is accepted', 'x', { peers: { x: { lineage: 3 } } }, ACCEPTED],
    ['from this side needs no membership check', 'b', APPLYING_MEMBERS, ACCEPTED],
    ['fails while a membership change is being applied', 'c', APPLYING_MEMBERS, FAILED],
    ['fails if this side has more promotions (PROMOTE-6)', 'c', { sites: { promotions: 1 } }, FAILED],
  ])('%s', (_, from, change, response) => {
    const { node, merge } = split(change)

    expect(node.receive(YIELD, { to: 3 }, from)).toEqual([response])
    expect(merge.isYielding).toBe(response === ACCEPTED)
  })

  test.each([
    [
      'was removed is refused, and logged once',
      { ...THEIRS, members: [{ id: 'c', running: true }] },
      { isRefused: true },
      1,
    ],
    [
      'joined the other side is accepted',
      { ...THEIRS, members: [{ id: 'c', joined: { lineage: 3, index: 6 } }] },
      ACCEPTED,
      0,
    ],
    ['does not describe its side fails', undefined, FAILED, 0],
  ])('from a non-member that %s', (_, side, response, warnings) => {
    const { node } = split({ members: { c: null } })
    node.receive(YIELD, { to: 3 }, 'c')
    node.answer(SIDE, side)
    const responses = node.receive(YIELD, { to: 3 }, 'c')
    node.answer(SIDE, side)

    expect(responses).toEqual([response])
    expect(node.log.matching('refusing to rejoin')).toHaveLength(warnings)
  })

  test.each([
    ['the leader', ['b', 'd'], {}],
    ['a follower', ['b'], FOLLOWER],
    ['a node without a leader', [], LEADERLESS],
  ])('is forwarded once by %s to %j', (_, asked, change) => {
    const { node } = split({ members: { d: {} }, peers: { d: {} } }, change)
    node.receive(YIELD, { to: 3 })
    node.receive(YIELD, { to: 3 })

    expect(node.asked(YIELD)).toEqual(asked)
  })

  test('to the lineage that the node follows has no effect', () => {
    const { node, merge } = split()
    node.receive(YIELD, { to: 5 })

    expect(merge.isYielding).toBe(false)
  })

  test.each([
    ['reachable', 10_000, {}],
    ['unreachable', 700, DOWN],
  ])('to a winner that is %s expires after %i ms', (_, ms, c) => {
    const { node, merge, tick } = split({ peers: { c } })
    node.receive(YIELD, { to: 3 })
    tick()
    tick(ms - 1)
    expect(merge.isYielding).toBe(true)

    tick(1)
    expect(merge.isYielding).toBe(false)
  })
})

describe('a node without a leader', () => {
  const MINORITY = { ...LEADERLESS, peers: { b: DOWN } }
  const LEFT_BEHIND = {
    ...LEADERLESS,
    vitals: { isRunning: false },
    peers: { b: { isRunning: false }, c: { generation: 2 } },
  }

  test.each([
    ['a minority', ['c'], MINORITY],
    ['a majority', [], LEADERLESS],
  ])('in %s asks %j to rejoin after half a second', (_, asked, change) => {
    const { node, tick } = split(change)
    tick()
    expect(node.asked(REJOIN)).toEqual([])

    tick(500)
    expect(node.asked(REJOIN)).toEqual(asked)
  })

  test.each([
    ['joins a side of new nodes', THEIRS, {}, ['c']],
    ['does not join a removed side', { ...THEIRS, members: [{ id: 'c', running: true }] }, {}, []],
    ['stays if it is elected meanwhile', THEIRS, { raft: { leader: 'a' } }, []],
  ])('%s', (_, side, meanwhile, asked) => {
    const { node, tick } = split(MINORITY, { members: { c: null } })
    for (const ms of [0, 500, 500]) tick(ms)
    node.set(meanwhile)
    node.answer(SIDE, side)

    expect(node.asked(REJOIN)).toEqual(asked)
    expect(node.asked(SIDE)).toEqual([])
  })

  test('asks again if a side of non-members does not respond', () => {
    const { node, tick } = split(MINORITY, { members: { c: null } })
    for (const ms of [0, 500]) tick(ms)
    node.answer(SIDE)
    tick(500)

    expect(node.asked(SIDE)).toEqual(['c'])
  })

  test.each([
    ['is expelled by a member', {}, { kind: 'stranger', lineages: [] }, 1, 0],
    ['is not expelled by a non-member', null, { kind: 'stranger', lineages: [] }, 0, 0],
    ['is admitted by a non-member', null, COME, 0, 1],
  ])('%s', (_, c, answer, expelled, superseded) => {
    const { node, events, tick } = split(MINORITY)
    for (const ms of [0, 500]) tick(ms)
    node.set({ members: { c } })
    node.answer(REJOIN, answer)

    expect(events.expelled).toHaveBeenCalledTimes(expelled)
    expect(events.superseded).toHaveBeenCalledTimes(superseded)
  })

  test.each([
    ['joins a later lineage at its start', {}, ['c']],
    ['stays if it is running', { vitals: { isRunning: true } }, []],
    ['stays if a peer runs in its lineage', { peers: { b: { isRunning: true } } }, []],
    ['stays if the other lineage is not later', { peers: { c: { generation: 1 } } }, []],
    ['stays if no node runs in the later lineage', { peers: { c: { isRunning: false } } }, []],
  ])('that reaches a majority %s', (_, change, asked) => {
    const { node, tick } = split(LEFT_BEHIND, change)
    tick()

    expect(node.asked(REJOIN)).toEqual(asked)
  })

  test.each([
    ['minority', 9999, 'c', 'abcd'],
    ['minority', 10_000, 'd', 'abcd'],
    ['majority', 10_000, 'c', 'abc'],
  ])('that was left behind in a %s for %i ms may ask %s', (_, ms, asked, ids) => {
    const { node, tick } = split(LEFT_BEHIND, voters(ids), { members: { d: {} }, peers: { d: { lineage: 8 } } })
    tick()
    node.answer(REJOIN)
    tick(ms)

    expect(node.asked(REJOIN)).toEqual([asked])
  })

  test('joins a lineage of the same generation at its start if it is in a minority', () => {
    const { node, tick } = split(MINORITY, { vitals: { isRunning: false } })
    for (const ms of [0, 500]) tick(ms)

    expect(node.asked(REJOIN)).toEqual(['c'])
  })
})
