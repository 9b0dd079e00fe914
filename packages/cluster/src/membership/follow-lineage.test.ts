import { expect, test } from 'vitest'
import { FOLLOWER, ScriptedNode, STANDBY } from '../../test-support/scripted-node.ts'
import { mayFollow, ownLogPosition } from './follow-lineage.ts'

const POSITION = { incarnation: 1, commitIndex: 3, voters: ['a', 'c'] }
const LATER = { lineage: 5, since: 4, node: 'a', apart: [] }

function withQueue(change) {
  const queue = { durable: true, settings: { mirroring: { promoteOnFailure: 'always' } }, mirrors: ['c'], epochs: [{}] }
  return { metadata: { queues: () => [{ ...queue, ...change }] } }
}

test.each([
  ['has a committed configuration', 10, { raft: { configurationIndex: 10 } }],
  ['has an uncommitted configuration', undefined, { raft: { configurationIndex: 11 } }],
  ['has not applied its lineage', undefined, { metadata: { lineage: 0 } }],
  ['is starting', undefined, { vitals: { isRunning: false } }],
])('a follower that %s offers the log position %s', (_, index, change) => {
  expect(ownLogPosition(new ScriptedNode(FOLLOWER, change).host)?.commitIndex).toBe(index)
})

test.each([
  ['it was declared down', false, { members: { c: { mayReturn: false } } }],
  ['the start was forced', false, { metadata: { lineages: [{ ...LATER, apart: undefined }] } }],
  ['a non-voter started the lineage', false, { metadata: { lineages: [{ ...LATER, node: 'b' }] } }],
  ['an unsynchronised mirror may have replaced it', false, withQueue({})],
  ['that queue is transient', true, withQueue({ durable: false })],
  ['that queue has never failed over', true, withQueue({ epochs: [] })],
  ['that queue is on other nodes', true, withQueue({ mirrors: ['b'] })],
])('if %s, a primary node may keep its log: %s (LINEAGE-2)', (_, expected, change) => {
  const { metadata } = new ScriptedNode(
    { members: { c: { running: false, mayReturn: true } }, metadata: { lineages: [LATER] } },
    change,
  )

  expect(mayFollow(metadata, 'c', 0, POSITION)).toBe(expected)
})

test.each([
  [0, 3, 'ab', true],
  [5, 7, 'ab', true],
  [0, 4, 'ab', false],
  [9, 3, 'ab', false],
  [0, 3, 'ac', false],
  [0, 3, 'abd', false],
  [0, 3, 'bd', false],
])(
  'a standby member in the lineage %i at index %i with the voters %s may keep its log: %s',
  (lineage, commitIndex, ids, expected) => {
    const { metadata } = new ScriptedNode({
      members: { c: STANDBY },
      metadata: { lineages: [LATER, { ...LATER, lineage: 6, since: 8 }] },
    })

    expect(mayFollow(metadata, 'c', lineage, { commitIndex, voters: [...ids] })).toBe(expected)
  },
)
