import type { Command } from '@warren/model'
import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

const PROPAGATION_MS = 5_000

/** The leader comes first. */
function threeNodes(options: ConstructorParameters<typeof TestCluster>[0] = {}) {
  const cluster = new TestCluster(options)
  const nodes = cluster.running('a', 'b', 'c') as readonly [TestNode, TestNode, TestNode]
  expect(cluster.leader()?.node).toBe(nodes[0])
  return { cluster, nodes }
}

function fill(node: TestNode): void {
  node.disk.fill()
  node.alarms = ['disk', 'diskFull']
}

function vhostsOf({ service }: TestNode): string[] {
  return Array.from(service.current.vhosts(), ({ name }) => name).filter((name) => name !== '/')
}

test.each([
  ['the leader', 0],
  ['a follower', 1],
] as const)('definitions change through every node while the disk of %s is full (DRIVER-7)', (_, index) => {
  const { cluster, nodes } = threeNodes()
  const full = nodes[index]
  fill(full)
  for (const [at, node] of nodes.entries()) expect(node.commit(addVhost(`v${at}`)).ok).toBe(true)
  cluster.run(PROPAGATION_MS)
  expect(nodes[2].commit(addVhost('v3')).ok).toBe(true)
  expect(vhostsOf(full)).toEqual(['v0', 'v1', 'v2', 'v3'])
  expect([full.service.isLeader, full.service.isCurrent(cluster.time.nowMs())]).toEqual([false, true])
})

test('a node restarts on its full disk, and counts for a majority again once it has space', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b, c] = nodes
  fill(b)
  expect(a.commit(addVhost('before')).ok).toBe(true)
  b.crash()
  b.start()
  expect(vhostsOf(b)).toEqual(['before'])
  b.disk.free()
  b.alarms = []
  cluster.run(PROPAGATION_MS)
  a.crash()
  expect(c.commit(addVhost('after')).ok).toBe(true)
})

test('a change that only one disk has stored is not committed (DRIVER-7)', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b, c] = nodes
  b.disk.fill()
  c.crash()
  a.propose(addVhost('unsafe'))
  cluster.run(PROPAGATION_MS)
  expect([vhostsOf(a), vhostsOf(b)]).toEqual([[], []])
  b.disk.free()
  cluster.run(PROPAGATION_MS)
  expect([vhostsOf(a), vhostsOf(b)]).toEqual([['unsafe'], ['unsafe']])
})

test('a node that cannot store its vote elects no leader (DRIVER-7)', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b] = nodes
  fill(b)
  expect(a.commit(addVhost('before')).ok).toBe(true)
  a.crash()
  cluster.run(PROPAGATION_MS)
  expect(cluster.leader()).toBeUndefined()
})

test('the last node with disk space goes on after a planned stop of the other one', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b, c] = nodes
  fill(b)
  cluster.run(PROPAGATION_MS)
  a.stop()
  cluster.run(PROPAGATION_MS)
  expect(c.commit(addVhost('after')).ok).toBe(true)
})

test('without a majority that has disk space, only deletions are accepted', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b, c] = nodes
  expect(a.commit(addVhost('before')).ok).toBe(true)
  for (const node of [b, c]) node.alarms = ['disk', 'diskFull']
  cluster.run(PROPAGATION_MS)
  const refused = { ok: false, error: { kind: 'diskFull', node: 'rabbit@b' } }
  for (const node of nodes) expect(node.commit(addVhost('during'))).toMatchObject(refused)
  expect(a.commit({ kind: 'deleteVhost', name: 'before' } as Command).ok).toBe(true)
  b.alarms = []
  cluster.run(PROPAGATION_MS)
  expect(a.commit(addVhost('after')).ok).toBe(true)
})

test('the disk of an unreachable node is no obstacle', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b] = nodes
  b.alarms = ['diskFull']
  cluster.run(PROPAGATION_MS)
  b.crash()
  cluster.run(60_000)
  expect(a.commit(addVhost('after')).ok).toBe(true)
})

test('a node catches up after its restart has brought back entries that were replaced', () => {
  const { cluster, nodes } = threeNodes()
  const [a, b, c] = nodes
  for (const other of [b, c]) {
    cluster.network.cut(a.id, other.id)
    cluster.network.cut(other.id, a.id)
  }
  for (let i = 0; i < 30; i += 1) a.propose(addVhost(`uncommitted${i}`))
  cluster.run(100)
  a.crash()
  cluster.until(() => cluster.leader() !== undefined, 'a new leader')
  cluster.network.heal()
  fill(a)
  a.start()
  expect(b.commit(addVhost('committed')).ok).toBe(true)
  cluster.run(PROPAGATION_MS)
  a.crash()
  a.start()
  expect(vhostsOf(a)).toEqual(['committed'])
})

test('a leader with a full disk stays if its successor would need its vote', () => {
  const cluster = new TestCluster()
  const [a] = cluster.running('a', 'b') as readonly [TestNode, TestNode]
  a.disk.fill()
  a.propose(addVhost('blocked'))
  cluster.run(PROPAGATION_MS)
  expect(cluster.leader()?.node.name).toBe(a.name)
})

test('the operator is not advised to force a node whose newest entries are only in memory', () => {
  const cluster = new TestCluster()
  const [a, b, ...lost] = cluster.running('a', 'b', 'c', 'd', 'e') as readonly [TestNode, TestNode, ...TestNode[]]
  fill(a)
  cluster.run(PROPAGATION_MS)
  expect(b.commit(addVhost('unstored')).ok).toBe(true)
  for (const node of lost) node.crash()
  cluster.run(20_000)
  expect(b.service.status().quorumAdvice).toContain(b.name)
})
