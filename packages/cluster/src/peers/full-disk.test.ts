import type { Command } from '@warren/model'
import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

const PROPAGATION_MS = 5_000

test('while the disk of a disc node is full nothing is made anywhere, and things can be deleted', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as readonly [TestNode, TestNode, TestNode]
  expect(a.commit(addVhost('before')).ok).toBe(true)
  b.alarms = ['disk', 'diskFull']
  cluster.run(PROPAGATION_MS)
  for (const node of [a, b, c]) {
    const refused = { ok: false, error: { kind: 'diskFull', node: 'rabbit@b' } }
    expect(node.commit(addVhost('during'))).toMatchObject(refused)
  }
  expect(a.commit({ kind: 'deleteVhost', name: 'before' } as Command).ok).toBe(true)
  b.alarms = []
  cluster.run(PROPAGATION_MS)
  expect(a.commit(addVhost('after')).ok).toBe(true)
})

test('the disk of a node that is not heard any more is no obstacle', () => {
  const cluster = new TestCluster()
  const [a, b] = cluster.running('a', 'b', 'c') as readonly [TestNode, TestNode, TestNode]
  b.alarms = ['diskFull']
  cluster.run(PROPAGATION_MS)
  b.crash()
  cluster.run(60_000)
  expect(a.commit(addVhost('after')).ok).toBe(true)
})
