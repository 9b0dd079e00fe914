import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

/** Less than one tick, so that no timer can have helped. */
const AT_ONCE_MS = 40

function running(...names: string[]) {
  const cluster = new TestCluster()
  const nodes = cluster.running(...names) as [TestNode, TestNode, TestNode, ...TestNode[]]
  const isDown = (node: TestNode, at: TestNode) => at.service.current.member(node.id)?.running === false
  const terms = () => nodes.map(({ service }) => service.status().term)
  return { cluster, nodes, isDown, terms }
}

test.each([
  ['the leader of three', 3, 0],
  ['a follower of three', 3, 1],
  ['the leader of five', 5, 0],
])('%s is declared down at once when its process exits', (_title, count, at) => {
  const { cluster, nodes, isDown } = running(...['a', 'b', 'c', 'd', 'e'].slice(0, count))
  expect(cluster.leader()?.node).toBe(nodes[0])
  const victim = nodes[at] as TestNode
  victim.crash()
  cluster.run(AT_ONCE_MS)
  for (const node of nodes) if (node !== victim) expect(isDown(victim, node)).toBe(true)
})

test('the second voter takes over at once if the first one has the shorter log', () => {
  const { cluster, nodes, isDown } = running('a', 'b', 'c')
  const [a, b, c] = nodes
  cluster.network.loses = (from, to) => from === a.id && to === b.id
  a.propose(addVhost('late'))
  cluster.run(10)
  a.crash()
  cluster.run(AT_ONCE_MS)
  expect(cluster.leader()?.node).toBe(c)
  expect(isDown(a, b)).toBe(true)
})

test.each([
  ['a reset of all connections', 0, ['ab', 'ba', 'ac', 'ca', 'bc', 'cb']],
  ['a refusal of all connections to the leader', 800, ['ba', 'ca']],
  ['a refusal of the connection from the leader to a follower', 800, ['ab']],
  ['a refusal in both directions between the leader and the first voter', 800, ['ab', 'ba']],
  ['a refusal in both directions between the leader and the second voter', 800, ['ac', 'ca']],
])('%s causes no election and declares no node down', (_title, ms, directions) => {
  const { cluster, nodes, terms } = running('a', 'b', 'c')
  const idOf = (letter = '') => (nodes['abc'.indexOf(letter)] as TestNode).id
  const before = terms()
  for (const [from, to] of directions) cluster.network.refuse(idOf(from), idOf(to))
  cluster.run(ms)
  cluster.network.heal()
  cluster.run(5000)
  expect(terms()).toEqual(before)
  for (const node of nodes) expect(node.events).not.toContain('nodeDown')
})

test('two nodes that refuse each other briefly do not split', () => {
  const { cluster, nodes } = running('a', 'b')
  const [a, b] = nodes
  cluster.network.refuse(a.id, b.id)
  cluster.network.refuse(b.id, a.id)
  cluster.run(150)
  cluster.network.heal()
  cluster.run(5000)
  for (const node of [a, b]) {
    expect(node.service.current.lineages).toEqual([])
    expect(node.events).not.toContain('nodeDown')
  }
})
