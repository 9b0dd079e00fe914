import { expect, test } from 'vitest'
import { TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

type Trio = readonly [TestNode, TestNode, TestNode]

function cut(cluster: TestCluster, one: TestNode, other: TestNode): void {
  cluster.network.cut(one.id, other.id)
  cluster.network.cut(other.id, one.id)
}

/** Returns the refusal, if any. */
function forget(cluster: TestCluster, by: TestNode, { id }: TestNode): string | undefined {
  let outcome: { readonly refusal: string | undefined } | undefined
  by.service.forget(id, (result) => {
    outcome = { refusal: result.ok ? undefined : result.error.kind }
  })
  cluster.until(() => outcome !== undefined, 'an outcome')
  return outcome?.refusal
}

test('a node that was declared down is not removed while another member reaches it', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as Trio
  for (const other of [a, b]) cut(cluster, c, other)
  cluster.until(() => a.service.current.member(c.id)?.running === false, 'c is down')
  cluster.network.heal()
  cut(cluster, c, a)
  cluster.until(() => b.service.reachable(c.id), 'b reaches c')
  cluster.run(2_000)
  expect(forget(cluster, a, c)).toBe('running')
  c.crash()
  expect(forget(cluster, a, c)).toBeUndefined()
})

test('a node can be removed as soon as it has stopped', () => {
  const cluster = new TestCluster()
  const [a, , c] = cluster.running('a', 'b', 'c') as Trio
  c.stop()
  cluster.until(() => a.service.current.member(c.id)?.running === false, 'the leader has applied the stop')
  const startMs = cluster.time.nowMs()
  expect(forget(cluster, a, c)).toBeUndefined()
  expect(cluster.time.nowMs() - startMs).toBeLessThan(2_000)
})

test('a node that runs on the other side of a healed partition is not removed', () => {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const [a, b] = cluster.running('a', 'b') as Trio
  cut(cluster, a, b)
  cluster.until(() => a.service.current.member(b.id)?.running === false && b.service.isLeader, 'both sides continue')
  a.connections = 9
  cluster.network.heal()
  cluster.until(() => a.service.status().partitioned.length > 0, 'a reaches b')
  a.service.forget(b.id, () => undefined)
  cluster.run(10)
  expect(a.service.current.member(b.id)).toBeDefined()
})

test.each(['is killed', 'vanishes from the network'])('a node that %s can be removed once it is down', (how) => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as Trio
  if (how === 'is killed') a.crash()
  else for (const other of [b, c]) cut(cluster, a, other)
  cluster.until(() => b.service.current.member(a.id)?.running === false, 'a is down')
  expect(forget(cluster, b, a)).toBeUndefined()
})

test('removing a failed node while another voter starts waits for that voter, and keeps the quorum', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as Trio
  const isDown = ({ id }: TestNode): boolean => a.service.current.member(id)?.running === false
  c.crash()
  cluster.until(() => isDown(c), 'c is down')
  b.crash()
  const started = b.boot()
  cluster.until(() => isDown(b) && started() !== undefined, 'b votes, but is not up yet')
  cluster.time.after(2_000, () => b.service.announce(() => {}))
  expect(forget(cluster, a, c)).toBeUndefined()
  cluster.until(() => !isDown(b), 'b is up')
  expect([...a.service.status().voters].sort()).toEqual([a.id, b.id].sort())
})
