import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { answered, FakeCluster } from '../../test-support/fake-cluster.ts'
import { ClusterAccess } from './cluster-access.ts'

function setUp() {
  const cluster = new FakeCluster()
  const { service } = cluster
  return { cluster, metadata: service.dependencies.metadata, access: new ClusterAccess(service) }
}

/** Each proposal takes 20 seconds, and has the next of these outcomes. */
function propose(...outcomes: object[]): Promise<void> {
  const { cluster, metadata, access } = setUp()
  metadata.propose = (_, done) => cluster.time.after(20_000, () => done(outcomes.shift()))
  return cluster.time.until(access.propose('subject', () => ({})))
}

const NO_QUORUM = fail({ kind: 'unavailable', text: 'no quorum' })

test('a proposal is repeated while the cluster has no quorum', async () => {
  await expect(propose(NO_QUORUM, NO_QUORUM, ok())).resolves.toBeUndefined()
})

test('a proposal fails with the reason once it has been repeated for 30 seconds', async () => {
  await expect(propose(NO_QUORUM, NO_QUORUM, NO_QUORUM, ok())).rejects.toThrow('subject: no quorum')
})

test('a refused proposal is not repeated', async () => {
  const error = { kind: 'noSuchVhost', vhost: 'v' }

  await expect(propose(fail(error), ok())).rejects.toThrow(/^subject: .*vhost v not found/)
})

test('a stopping node makes no further attempt', async () => {
  const { cluster, access } = setUp()
  cluster.broker.isStopped = true

  await expect(access.persist(async () => true)).rejects.toThrow('the node is stopping')
})

test.each([
  ['a leader change', { leader: 'b', epoch: 2 }, ['a', 'b']],
  ['another event', {}, ['a']],
])('a pending question is repeated only for a new leader: %s', async (_, change, nodes) => {
  const { cluster, metadata, access } = setUp()
  const queue = cluster.declare('s')
  const listeners = new Set()
  metadata.onEvents = (listener) => {
    listeners.add(listener)
    return () => listeners.delete(listener)
  }
  cluster.answers.sealStream = (_question, node) => access.sleep(5_000).then(() => answered(node))
  const asking = access.askLeader(queue, 'sealStream', {})

  Object.assign(queue, change)
  for (const listener of listeners) listener()

  expect((await cluster.time.until(asking)).value).toBe(queue.leader)
  expect(cluster.asked.map(({ node }) => node)).toEqual(nodes)
  expect(listeners.size).toBe(0)
})
