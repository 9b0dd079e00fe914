import { expect, test } from 'vitest'
import { DOWN, FULL, ScriptedNode, voters } from '../../test-support/scripted-node.ts'
import { fullDisk } from './full-disk.ts'

test.each([
  ['a', true, true],
  ['a', false, false],
  ['b', true, false],
  ['ab', true, false],
])(
  'an uncommitted change to the voters %s (complete log: %s) is applied without peers: %s',
  (ids, isWhole, expected) => {
    const { host } = new ScriptedNode(voters(ids), { raft: { configurationIndex: 11 }, replica: { isWhole } })

    expect(host.isApplyingMembers()).toBe(expected)
  },
)

test('a voter with a full disk is the successor if no other voter has space', () => {
  const { host } = new ScriptedNode({ peers: { b: DOWN, c: { ...FULL, matchIndex: 0 } } })

  expect(host.successor()).toBe('c')
})

test('the peers learn at once that the node follows another lineage', () => {
  const { host, watch } = new ScriptedNode()
  host.followLineage(6)

  expect(watch.beat).toHaveBeenCalled()
})

test.each([['a voter that the majority needs', 'rabbit@c', { peers: { b: DOWN } }]])(
  'the full disk of %s is reported as %s',
  (_, name, change) => {
    expect(fullDisk(new ScriptedNode({ peers: { c: FULL } }, change).host)).toBe(name)
  },
)
