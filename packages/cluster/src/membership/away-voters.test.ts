import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

type Pair = readonly [TestNode, TestNode]

function voters(node: TestNode): readonly string[] {
  return [...node.service.status().voters].sort()
}

/** b was stopped as planned, so that a decides alone; then c has joined, and both have written more than b could catch up with at once. */
function joinedWhileOneIsAway(): {
  readonly cluster: TestCluster
  readonly nodes: readonly [TestNode, TestNode, TestNode]
} {
  const cluster = new TestCluster()
  const [a, b] = cluster.running('a', 'b') as Pair
  b.stop()
  cluster.until(() => voters(a).length === 1, 'a decides alone')
  for (let i = 0; i < 300; i += 1) a.propose(addVhost(`while away ${i}`))
  const c = cluster.add('c')
  expect(c.join(a)).toMatchObject({ ok: true })
  c.start()
  cluster.until(() => voters(a).length === 3, 'all three have a vote')
  return { cluster, nodes: [a, b, c] }
}

test('two of three disc nodes decide, whichever was stopped while the third one joined', () => {
  const { cluster, nodes } = joinedWhileOneIsAway()
  const [a, b, c] = nodes
  expect(a.commit(addVhost('by a and c')).ok).toBe(true)
  a.crash()
  cluster.run(3000)
  b.start()
  expect(b.commit(addVhost('by b and c')).ok).toBe(true)
  cluster.until(() => [...c.service.current.vhosts()].some(({ name }) => name === 'by b and c'), 'c hears of it')
})

test('a member may leave while another one with a vote is away', () => {
  const { cluster, nodes } = joinedWhileOneIsAway()
  const [a, , c] = nodes
  c.stop()
  cluster.until(() => voters(a).join() === a.id, 'a decides alone again')
  expect(c.leave()).toMatchObject({ ok: true })
  expect(a.commit(addVhost('alone')).ok).toBe(true)
})

test('a reset while another voter starts waits for that voter, and keeps the quorum', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as readonly [TestNode, TestNode, TestNode]
  const isDown = ({ id }: TestNode): boolean => a.service.current.member(id)?.running === false
  c.stop()
  cluster.until(() => isDown(c), 'c is down')
  b.crash()
  const started = b.boot()
  cluster.until(() => isDown(b) && started() !== undefined, 'b votes, but is not up yet')
  cluster.time.after(2_000, () => b.service.announce(() => {}))
  expect(c.leave()).toMatchObject({ ok: true })
  cluster.until(() => !isDown(b), 'b is up')
  expect(voters(a)).toEqual([a.id, b.id].sort())
})

test('nobody votes again that has yet to start for the first time', () => {
  const cluster = new TestCluster()
  const [a] = cluster.running('a', 'b') as Pair
  expect(cluster.add('c').join(a)).toMatchObject({ ok: true })
  cluster.run(3000)
  expect(voters(a)).toHaveLength(2)
})
