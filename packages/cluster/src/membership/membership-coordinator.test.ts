import { fail } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test } from 'vitest'
import {
  CHANGED,
  DOWN,
  FOLLOWER,
  LEADERLESS,
  peerOf,
  ScriptedNode,
  STANDBY,
  UNAVAILABLE,
  voters,
} from '../../test-support/scripted-node.ts'
import { JOIN, LEAVE, MEMBERSHIP, STOPPING } from '../protocol/membership-messages.ts'
import { REJOIN } from '../protocol/partition-messages.ts'
import { MembershipCoordinator } from './membership-coordinator.ts'

const JOINER = { ...peerOf('x'), formerId: 'old', role: 'disc', featureFlags: FEATURE_FLAG_NAMES }
const RESET = { id: 'c', isForget: false }
const BUSY = { facts: { acceptsChanges: false } }
const UNCOMMITTED = { raft: { configurationIndex: 11 } }

function coordinating(...changes) {
  const node = new ScriptedNode(...changes)
  const coordinator = new MembershipCoordinator(node.host, () => node.facts.startsLineages === true)
  return { node, tick: (ms = 100) => coordinator.tick(node.after(ms)) }
}

test.each([
  ['there is no leader', LEADERLESS, {}, { kind: 'unavailable' }],
  ['the side is yielding', { facts: { isYielding: true } }, {}, { kind: 'unavailable' }],
  [
    'this side has removed the node',
    {},
    { joined: { lineage: 5, index: 6 } },
    { refusal: { kind: 'inconsistentCluster' } },
  ],
  ['the node lacks feature flags', {}, { featureFlags: [] }, { refusal: { kind: 'featureFlagsMissing' } }],
])('a join fails if %s', (_, change, question, response) => {
  expect(coordinating(change).node.receive(JOIN, { ...JOINER, ...question })).toMatchObject([response])
})

test.each([
  ['a timeout as temporary', JOIN, 'timeout', { kind: 'unavailable', text: 'why' }],
  ['a refusal as temporary', JOIN, 'refused', { kind: 'unavailable', text: 'why' }],
])('a follower relays %s', (_, type, kind, response) => {
  const { node } = coordinating(FOLLOWER)
  const responses = node.receive(type, JOINER)
  node.respond(type, fail({ kind, text: 'why' }))

  expect(responses).toEqual([response])
})

test.each([
  ['join', 'joined', JOIN, JOINER, CHANGED],
  ['join', 'unavailable', JOIN, JOINER, UNAVAILABLE],
  ['reset', 'left', LEAVE, RESET, CHANGED],
  ['reset', 'unavailable', LEAVE, RESET, UNAVAILABLE],
])('a %s is proposed once when Raft accepts it, and can end as %s', (_, kind, type, question, outcome) => {
  const { node, tick } = coordinating(BUSY, { peers: { b: { reachableNodes: ['c'] }, c: DOWN } })
  const responses = node.receive(type, question)
  node.facts.acceptsChanges = true
  tick()
  tick()
  expect(node.proposals).toHaveLength(1)

  node.proposals[0].done(outcome)
  expect(responses).toMatchObject([{ kind }])
})

test.each([
  ['its deadline', {}, 8000],
  ['a change of leader', FOLLOWER, 100],
])('a waiting membership change fails at %s', (_, change, ms) => {
  const { node, tick } = coordinating(BUSY)
  const responses = node.receive(JOIN, JOINER)
  node.set(change)
  tick(ms)

  expect(responses).toMatchObject([{ kind: 'unavailable' }])
})

test('at most 100 membership changes wait', () => {
  const { node } = coordinating(BUSY)

  expect(Array.from({ length: 101 }, () => node.receive(LEAVE, RESET)).flat()).toMatchObject([{ kind: 'unavailable' }])
})

test('a removal waits while the remaining voters have no running majority', () => {
  const { node } = coordinating({ peers: { b: DOWN } })

  expect(node.receive(LEAVE, RESET)).toEqual([])
  expect(node.commands).toEqual([])
})

test('a standby member cannot replace the only disc node', () => {
  const { node } = coordinating({ members: { b: STANDBY, c: STANDBY } })

  expect(node.receive(LEAVE, { ...RESET, id: 'a' })).toMatchObject([{ refusal: { kind: 'onlyDiscNode' } }])
})

test.each([
  ['is a reachable standby member', { members: { c: STANDBY } }],
  ['runs on another side', { peers: { c: { lineage: 3 } } }],
])('a node that %s cannot be forgotten', (_, change) => {
  const { node, tick } = coordinating({ members: { c: { running: false } } }, change)
  const responses = node.receive(LEAVE, { id: 'c', isForget: true })
  tick(6500) // Until then, the reports of a reachable node may be stale.

  expect(responses).toEqual([{ kind: 'refused', refusal: { kind: 'running', node: 'rabbit@c' } }])
})

test.each([
  ['has just stopped on this side', {}],
  ['is starting in another lineage', { peers: { c: { lineage: 3, isRunning: false } } }],
])('a node that %s can be forgotten', (_, change) => {
  const { node } = coordinating({ members: { c: { running: false } } }, change)
  node.receive(LEAVE, { id: 'c', isForget: true })

  expect(node.voterChanges).toEqual([{ kind: 'remove', peer: 'c' }])
})

test.each([
  ['stopping', 'done', STOPPING],
  ['rejoining', 'come', REJOIN],
])('a %s voter gets the answer %s only when it is a learner in the committed configuration', (_, kind, type) => {
  const { node, tick } = coordinating(voters('ac'), BUSY)
  const responses = node.receive(type, { id: 'c', incarnation: 1, lineage: 0 })
  node.facts.acceptsChanges = true
  tick()
  expect(node.voterChanges).toEqual([{ kind: 'makeLearner', peer: 'c' }])
  expect(node.log.matching('made a learner')).toHaveLength(1)

  node.set(voters('a', 'c'), UNCOMMITTED)
  tick()
  expect(responses).toEqual([])

  node.raft.commitIndex = 11
  tick()
  expect(responses).toMatchObject([{ kind }])
})

describe('a rejoining learner', () => {
  const AUTOHEAL = { ...voters('ab', 'c'), facts: { startsLineages: true } }
  const ABSENT = { running: false, mayReturn: true }

  test.each([
    ['is yielding', { facts: { isYielding: true } }, [{ kind: 'unavailable' }]],
    ['has not applied its lineage', { metadata: { lineage: 0 } }, []],
  ])('is not admitted by a side that %s', (_, change, expected) => {
    expect(coordinating(AUTOHEAL, change).node.receive(REJOIN, { lineage: 0, id: 'c' })).toMatchObject(expected)
  })

  test.each([{ lineage: 3 }, { lineage: 0, isRunning: true }])(
    'with %j waits for the record of the partition (SPLIT-2)',
    (question) => {
      const { node, tick } = coordinating(AUTOHEAL)
      const responses = node.receive(REJOIN, { lineage: 0, id: 'c', ...question })
      tick()
      expect(node.commands).toMatchObject([{ kind: 'setParameter', name: 'c' }])
      expect(responses).toEqual([])

      node.proposals[0].done(CHANGED)
      tick()
      expect(responses).toMatchObject([{ kind: 'come' }])
    },
  )

  test.each([
    ['it has only been down', 0, {}],
    ['it is a standby member', 3, { members: { c: STANDBY } }],
    ['no side continues alone', 3, { facts: { startsLineages: false } }],
    ['the partition is recorded', 3, { metadata: { parameter: () => ({ value: '1' }) } }],
  ])('is admitted at once if %s', (_, lineage, change) => {
    expect(coordinating(AUTOHEAL, change).node.receive(REJOIN, { id: 'c', lineage })).toMatchObject([{ kind: 'come' }])
  })

  test.each([
    [3, ['c', 'd']],
    [0, ['c']],
  ])('from the lineage %s ends the absences of %j first', (lineage, ids) => {
    const { node } = coordinating(voters('ab', 'cde'), {
      members: { c: ABSENT, d: ABSENT, e: ABSENT },
      peers: { c: DOWN, d: { lineage: 3 } },
    })

    expect(node.receive(REJOIN, { id: 'c', lineage })).toEqual([])
    expect(node.commands).toMatchObject(ids.map((id) => ({ kind: 'nodeDown', node: id })))
  })

  test('is not declared down if it can keep its log (LINEAGE-2)', () => {
    const { node } = coordinating(voters('a', 'c'), {
      members: { c: ABSENT },
      metadata: { lineages: [{ lineage: 5, since: 4, node: 'a', apart: [] }] },
    })
    const position = { incarnation: 1, commitIndex: 3, voters: ['a', 'c'] }

    expect(node.receive(REJOIN, { lineage: 0, id: 'c', position })).toMatchObject([{ keepsLog: true }])
    expect(node.commands).toEqual([])
  })
})

test.each([
  ['is unknown without a quorum', 0, UNAVAILABLE.error, { kind: 'unknown' }],
  ['is reported with the promotions of the lineage', 1, undefined, { kind: 'member', lineage: 5, promotions: 1 }],
])('membership %s', (_, promotions, error, expected) => {
  const { node } = coordinating({ sites: { promotions } })
  const responses = node.receive(MEMBERSHIP, { id: 'c' })
  node.barriers[0](error)

  expect(responses).toEqual([{ ...expected, members: ['a', 'b', 'c'].map(peerOf) }])
})
