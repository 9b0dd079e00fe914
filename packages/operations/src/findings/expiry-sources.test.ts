import { IDLE_STATISTICS } from '@warren/broker'
import { expect, test, vi } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { checkExpirySources } from './expiry-sources.ts'
import { healthReport } from './health-report.ts'

const NODES = ['a', 'b']

/** Node `a` leads the target. */
function expiringInto({ usage = { consumers: 1 }, count = 10, consumers = 0, leader = 'b' } = {}) {
  const cluster = new OperatorCluster('ab')
  const record = cluster.declare('target')
  cluster.declare('source', {}, { leader })
  const arrivals = { uid: record.uid, count, sources: ['deleted', 'source'], markAsFailure: vi.fn() }
  cluster.app.expiredArrivals = () => [arrivals]
  for (const { app } of NODES.map((id) => cluster.at(id))) {
    const numbersOf = (uid) => ({ ...IDLE_STATISTICS, ...(uid === record.uid ? { consumers } : usage) })
    app.observedQueue = (uid) => ({ numbers: () => numbersOf(uid) })
    app.ledQueue = vi.fn((uid) => ({ record: cluster.metadata.queueByUid(uid), numbers: numbersOf(uid) }))
    app.queueStatistics = async (uid) => numbersOf(uid)
  }
  return { cluster, markAsFailure: arrivals.markAsFailure }
}

test.each([
  ['has a consumer', 1, { consumers: 1 }],
  ['has had a consumer', 1, { delivered: 1 }],
  ['has had a message moved or fetched', 0, { got: 1, acknowledged: 1 }],
  ['has only been inspected', 0, { got: 1 }],
  ['has never been consumed', 0, { published: 10 }],
])('a source that %s marks %i series as failures', async (_, marks, usage) => {
  const { cluster, markAsFailure } = expiringInto({ usage })
  await checkExpirySources(cluster)
  expect(markAsFailure).toHaveBeenCalledTimes(marks)
})

test.each([{ count: 9 }, { consumers: 1 }])('no node is asked about a target with %j', async (target) => {
  const { cluster } = expiringInto(target)
  cluster.app.askPeer = vi.fn()
  await checkExpirySources(cluster)
  expect(cluster.app.askPeer).not.toHaveBeenCalled()
})

test.each(['a', 'b'])('a stalled disk under a source on node %s does not delay the check', async (leader) => {
  const { cluster, markAsFailure } = expiringInto({ leader })
  for (const { app } of NODES.map((id) => cluster.at(id))) app.queueStatistics = () => new Promise(() => {})
  void checkExpirySources(cluster)
  await expect.poll(() => markAsFailure).toHaveBeenCalledOnce()
})

test('the check does not build the full state of a queue', async () => {
  const { cluster } = expiringInto({ consumers: 1 })
  await checkExpirySources(cluster)
  expect(cluster.app.ledQueue).not.toHaveBeenCalled()
})

test('a leader that does not respond marks nothing, and delays no scrape', async () => {
  const { cluster, markAsFailure } = expiringInto()
  cluster.unreachable.add('b')
  await checkExpirySources(cluster)
  expect(markAsFailure).not.toHaveBeenCalled()

  cluster.app.askPeer = vi.fn(() => new Promise(() => {}))
  await healthReport(cluster)
  expect(cluster.app.askPeer).toHaveBeenCalledOnce()
})
