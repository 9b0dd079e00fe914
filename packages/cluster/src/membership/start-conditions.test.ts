import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  DOWN,
  FOLLOWER,
  OUTRANKED,
  peerOf,
  ScriptedNode,
  STANDBY,
  UNAVAILABLE,
  voters,
} from '../../test-support/scripted-node.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import { StartUp } from './start-up.ts'

/** A starting node asks its peers after this delay. */
const ASK_DELAY_MS = 10
const LISTED = { kind: 'member', members: [peerOf('d')] }
const NOT_LISTED = { kind: 'stranger', members: [] }
const STARTED = [ok(undefined)]
const AS_STANDBY = { members: { a: STANDBY } }

/** The node has asked its peers whether it is a member, and waits for its read barrier. */
function starting(changes = [], options = {}) {
  const node = new ScriptedNode(FOLLOWER, ...changes)
  const results = []
  const startUp = new StartUp(
    node.host,
    { ensureEnabled: () => true },
    { newContacts: new Set(), timeoutMs: 60_000, needsLeader: false, ...options },
    (result) => results.push(result),
  )
  node.after(ASK_DELAY_MS)
  return { node, startUp, results }
}

test('one confirmation starts a node that has caught up, and no timer remains', () => {
  const { node, results } = starting()
  node.barriers.pop()()
  node.answer(MEMBERSHIP, LISTED)

  expect(results).toEqual(STARTED)
  expect(node.watch.learned).toHaveBeenCalledWith(LISTED.members)
  expect(node.time.pendingTimers).toBe(0)
})

test.each(['unknown', 'malformed'])('after the answer "%s", the start waits for the other peer', (kind) => {
  const { node, results } = starting()
  node.barriers.pop()()
  node.answer(MEMBERSHIP, { kind, members: [] })
  expect(results).toEqual([])

  node.answer(MEMBERSHIP)
  expect(results).toEqual(STARTED)
})

test('unresponsive peers delay a start for two seconds', () => {
  const { node, results } = starting()
  node.barriers.pop()()
  node.after(1999)
  expect(results).toEqual([])

  node.after(1)
  expect(results).toEqual(STARTED)
  expect(node.time.pendingTimers).toBe(0)
})

test.each([
  ['fails', UNAVAILABLE.error, {}],
  ['passes before the node is a member', undefined, { members: { a: null } }],
])('if the barrier %s, the start repeats it and asks again', (_, error, change) => {
  const { node, results } = starting([change])
  node.barriers.pop()(error)
  node.after(2000)

  expect(results).toEqual([])
  expect(node.barriers).toHaveLength(1)
  expect(node.asked(MEMBERSHIP)).toEqual(['b', 'c', 'b', 'c'])
})

test('a stopped start does nothing further', () => {
  const { node, startUp, results } = starting()
  node.barriers.pop()(UNAVAILABLE.error)
  startUp.stop()
  node.answer(MEMBERSHIP, LISTED)
  node.after(0)

  expect(results).toEqual([fail({ kind: 'stopped' })])
  expect(node.barriers).toEqual([])
  expect(node.watch.learned).not.toHaveBeenCalled()
})

test.each([
  ['a member keeps the node waiting', 'b', []],
  ['another node at its address is ignored', 'x', STARTED],
])('a promotion reported by %s (PROMOTE-1)', (_, from, expected) => {
  const { node, results } = starting()
  node.answer(MEMBERSHIP, { ...NOT_LISTED, lineage: 3, promotions: 1 }, from)
  node.answer(MEMBERSHIP, LISTED)
  node.barriers.pop()()

  expect(results).toEqual(expected)
})

test('a primary node waits two seconds for the heartbeat of a standby member (PROMOTE-7)', () => {
  const { node, startUp, results } = starting([{ members: { s: STANDBY } }])
  node.answer(MEMBERSHIP, LISTED)
  node.barriers.pop()()
  node.after(1999 - ASK_DELAY_MS)
  startUp.tick()
  expect(results).toEqual([])

  node.after(1)
  startUp.tick()
  expect(results).toEqual(STARTED)
})

test.each([
  ['starts from its own log', {}, {}, STARTED],
  ['starts although it is outranked', OUTRANKED, {}, STARTED],
  ['waits for the replay of its log', { replica: { appliedIndex: 9 } }, {}, []],
  ['waits with an incomplete log', { replica: { isWhole: false } }, {}, []],
  ['waits if it needs a leader', {}, { needsLeader: true }, []],
])('a standby member %s (LEARNER-2)', (_, change, options, expected) => {
  const { node, results } = starting([AS_STANDBY, change], options)
  node.answer(MEMBERSHIP, LISTED)

  expect(results).toEqual(expected)
})

test.each([
  ['a primary node is refused', {}, [fail({ kind: 'inconsistentCluster', remote: 'rabbit@c' })]],
  ['a standby member starts', AS_STANDBY, STARTED],
  ['a node replays its log first', { replica: { appliedIndex: 9 } }, []],
  ['a sole voter applies its members first', { raft: { ...voters('a', 'bc').raft, configurationIndex: 11 } }, []],
  ['the only primary node is not refused', { members: { b: STANDBY, c: STANDBY } }, []],
])('if all peers were replaced, %s', (_, change, expected) => {
  const { node, results } = starting([change])
  node.answer(MEMBERSHIP, NOT_LISTED, { ...peerOf('b'), id: 'x' })
  node.answer(MEMBERSHIP, NOT_LISTED, { ...peerOf('c'), id: 'y' })

  expect(results).toEqual(expected)
})

test('a renamed peer is recognised by its id (STARTUP-1)', () => {
  const { node, results } = starting()
  node.answer(MEMBERSHIP, NOT_LISTED, { ...peerOf('b'), name: 'rabbit@new' })

  expect(results).toEqual([fail({ kind: 'inconsistentCluster', remote: 'rabbit@new' })])
})

test.each([
  ['is a new contact', [voters('ac'), { peers: { b: DOWN } }], ['b']],
  ['follows the same lineage', [voters('ac')], []],
  ['is asked by a blank node', [voters(''), { peers: { b: DOWN } }], []],
])('a peer outside the configuration can deny the membership if it %s', (_, changes, contacts) => {
  const { node, results } = starting(changes, { newContacts: new Set(contacts) })
  node.answer(MEMBERSHIP, NOT_LISTED)

  expect(results).toEqual([fail({ kind: 'inconsistentCluster', remote: 'rabbit@b' })])
})
