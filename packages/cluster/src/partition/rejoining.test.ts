import { describe, expect, test, vi } from 'vitest'
import { FOLLOWER, OUTRANKED, peerOf, ScriptedNode, UNAVAILABLE } from '../../test-support/scripted-node.ts'
import { JOIN } from '../protocol/membership-messages.ts'
import { REJOIN, YIELD } from '../protocol/partition-messages.ts'
import { PartitionMerge } from './partition-merge.ts'

const HISTORY = { lineages: [{ lineage: 3, since: 4 }] }
const COME = { kind: 'come', lineage: 3, members: [peerOf('a'), peerOf('c')], ...HISTORY }
const JOINED = { ...COME, kind: 'joined' }
const NOT_LISTED = { kind: 'stranger', ...HISTORY }
const JOIN_POINT = { lineage: 5, index: 6 }
const NEW_MEMBER = { metadata: { recentJoinOf: () => JOIN_POINT } }
const FORGOTTEN = { metadata: { forgottenUpTo: 4 } }
const PROMOTED = { ...OUTRANKED, peers: { c: { promotions: 1 } } }

/** A follower of the losing side, which has asked `c` for admission to the lineage 3. */
function rejoining(...changes) {
  const node = new ScriptedNode(FOLLOWER, { peers: { c: { lineage: 3 } } })
  const events = { superseded: vi.fn(), expelled: vi.fn() }
  const merge = new PartitionMerge(node.host, events)
  const tick = (ms) => merge.tick(node.after(ms), true)
  tick(0)
  node.receive(YIELD, { to: 3 })
  node.set(...changes)
  tick(0)
  return { node, events, merge, tick }
}

test('an admitted node is superseded once', () => {
  const { node, events, tick } = rejoining()
  tick(500)
  node.answer(REJOIN, COME)
  tick(500)

  expect(events.superseded.mock.calls).toEqual([[{ lineage: 3, members: [peerOf('c')] }]])
  expect(node.asked(REJOIN)).toEqual([])
  expect(node.log.matching('rejoining the winning side')).toEqual([{ from: 5, to: 3 }])
})

test.each([
  ['no response', undefined, {}],
  ['a temporary refusal', UNAVAILABLE.error, {}],
  ['an admission to its own lineage', { ...COME, lineage: 5 }, {}],
  ['an admission to a lineage with fewer promotions', COME, { sites: { promotions: 1 } }],
])('a node asks to rejoin again after %s', (_, answer, change) => {
  const { node, tick } = rejoining(change)
  node.answer(REJOIN, answer)
  tick(500)

  expect(node.asked(REJOIN)).toEqual(['c'])
})

test.each([
  ['is unchanged', 3, {}],
  ['has committed more', 5, { raft: { commitIndex: 11 } }],
  ['has become the leader', 5, { raft: { role: 'leader' } }],
  ['has changed its lineage', 6, { replica: { lineage: 6 }, metadata: { lineage: 6 } }],
])('a node that may keep its log and %s ends in the lineage %i (LINEAGE-2)', (_, lineage, change) => {
  const { node, merge, events } = rejoining()
  node.set(change)
  node.answer(REJOIN, { ...COME, keepsLog: true })

  expect(node.host.lineage).toBe(lineage)
  expect(merge.isYielding).toBe(lineage !== 3)
  expect(events.superseded).not.toHaveBeenCalled()
})

test.each([
  ['admits it', COME, {}],
  ['has never known it', NOT_LISTED, NEW_MEMBER],
])('a node with forgotten changes stays apart from a side that %s (MERGE-1)', (_, answer, change) => {
  const { node, merge } = rejoining(FORGOTTEN, change)
  node.answer(REJOIN, answer)

  expect(merge.isSeparate(3)).toBe(true)
  expect(merge.isYielding).toBe(false)
  expect(node.receive(YIELD, { to: 3 })).toEqual([{ isRefused: true }])
})

test.each([
  ['has forgotten changes', FORGOTTEN],
  ['does not list the responder', { members: { c: null } }],
])('a removed node stops even if it %s', (_, change) => {
  const { node, events, tick } = rejoining(change)
  node.answer(REJOIN, NOT_LISTED)
  tick(500)

  expect(events.expelled).toHaveBeenCalledTimes(1)
  expect(node.asked(REJOIN)).toEqual([])
})

describe('a node that joined the losing side', () => {
  test.each([
    ['follows the winner that adds it', JOINED, 1, 0, []],
    ['stops if the winner refuses it', { kind: 'refused', refusal: { kind: 'inconsistentCluster' } }, 0, 1, []],
    ['retries after a temporary refusal', UNAVAILABLE.error, 0, 0, ['c']],
    ['retries without a response', undefined, 0, 0, ['c']],
  ])('%s', (_, answer, superseded, expelled, asked) => {
    const { node, events, tick } = rejoining(NEW_MEMBER)
    node.answer(REJOIN, NOT_LISTED)
    tick(500)
    expect(node.pending(JOIN)).toMatchObject([{ question: { id: 'a', joined: JOIN_POINT } }])

    node.answer(JOIN, answer)
    tick(500)

    expect(events.superseded).toHaveBeenCalledTimes(superseded)
    expect(events.expelled).toHaveBeenCalledTimes(expelled)
    expect(node.asked(REJOIN)).toEqual(asked)
  })

  test('stays apart if it forgets a change while its join is pending', () => {
    const { node, merge } = rejoining(NEW_MEMBER)
    node.answer(REJOIN, NOT_LISTED)
    node.set(FORGOTTEN)
    node.answer(JOIN, JOINED)

    expect(merge.isSeparate(3)).toBe(true)
  })
})

describe('an outranked node (PROMOTE-6)', () => {
  test.each([
    [99, []],
    [100, ['c']],
  ])('%i ms after a failed request asks %j', (ms, asked) => {
    const { node, tick } = rejoining(PROMOTED)
    node.answer(REJOIN)
    tick(ms)

    expect(node.asked(REJOIN)).toEqual(asked)
  })

  test.each([
    [3, []],
    [6, [{ newQueues: [{ name: 'q4' }, { name: 'q6' }] }]],
  ])(
    'that has forgotten changes up to %i follows, and logs the durable queues since the fork',
    (forgottenUpTo, logged) => {
      const queues = () => [3, 4, 5, 6, 7].map((uid) => ({ uid, name: `q${uid}`, durable: uid !== 5 }))
      const { node, events } = rejoining(PROMOTED, { metadata: { forgottenUpTo, queues } })
      node.answer(REJOIN, { ...COME, promotions: 1 })

      expect(events.superseded.mock.calls).toMatchObject([[{ lineage: 3, promotions: 1 }]])
      expect(node.log.matching('a site was promoted')).toHaveLength(1)
      expect(node.log.matching('not merged')).toMatchObject(logged)
    },
  )

  test('joins a promoted site that has never known it, however long ago it joined', () => {
    const { node, events } = rejoining(PROMOTED, FORGOTTEN, { metadata: { joinOf: () => JOIN_POINT } })
    node.answer(REJOIN, { ...NOT_LISTED, promotions: 1 })
    node.answer(JOIN, JOINED)

    expect(events.superseded).toHaveBeenCalledTimes(1)
  })
})
