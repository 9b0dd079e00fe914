import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

type Three = [TestNode, TestNode, TestNode]

/** force_reset, then start_app: a cluster of its own at the address that the others know. */
function startAsNonMember(node: TestNode): void {
  node.crash()
  node.disk.wipe()
  node.id = `${node.id}-after-force-reset` as NodeId
  node.incarnation = 0
  node.contacts = []
  node.found()
}

test('a member starts although a former member runs on its own: the others agree that it is one', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as Three
  startAsNonMember(c)
  a.crash()
  const started = a.boot()
  cluster.until(() => started() !== undefined, 'an outcome')
  expect(started()).toEqual({ ok: true, value: undefined })
  expect(b.commit(addVhost('together')).ok).toBe(true)
})

test('a member of which nobody knows any more does not start', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c') as Three
  startAsNonMember(b)
  startAsNonMember(c)
  a.crash()
  const started = a.boot()
  cluster.until(() => started() !== undefined, 'an outcome')
  expect(started()).toMatchObject({ ok: false, error: { kind: 'inconsistentCluster' } })
})

test('a member that could start alone does not when another one has forgotten it', () => {
  const cluster = new TestCluster()
  const [a, b] = cluster.running('a', 'b') as Three
  b.crash()
  cluster.until(() => a.service.status().voters.length === 1, 'the survivor goes on')
  cluster.run(1000)
  a.crash()
  b.startOver({ forget: [a.id] })
  cluster.until(() => b.service.status().leader === b.id, 'the other is forced to')
  cluster.network.latencyMs = 200
  const started = a.boot()
  cluster.until(() => started() !== undefined, 'an outcome')
  expect(started()).toMatchObject({ ok: false, error: { kind: 'inconsistentCluster', remote: b.name } })
})

test('a reset asks the cluster, not a former member that runs on its own', () => {
  const cluster = new TestCluster()
  const [a, b, c] = cluster.running('a', 'b', 'c', 'd', 'e') as unknown as Three
  const contacts = [b.peer, a.peer]
  c.stop()
  startAsNonMember(b)
  c.contacts = contacts
  cluster.run(5000)
  expect(c.leave()).toEqual({ ok: true, value: undefined })
  expect([...a.service.current.members()].map(({ name }) => name)).not.toContain('rabbit@c')
})

test('a node of another name at the address of the only peer does not end the start (STARTUP-1)', () => {
  const cluster = new TestCluster()
  const [a, b] = cluster.running('a', 'b') as Three
  for (const node of [a, b]) node.crash()
  for (const { service } of [a, b]) service.stop(() => undefined) // Their timers would still write to the disks.
  const stranger = cluster.add('billing')
  Object.assign(stranger, { port: b.peer.clusterPort })
  stranger.found()
  const started = a.boot()
  cluster.run(5_000)
  expect(started(), 'the node waits').toBeUndefined()

  stranger.crash()
  b.boot()
  cluster.until(() => started() !== undefined, 'an outcome')
  expect(started()).toEqual({ ok: true, value: undefined })
})
