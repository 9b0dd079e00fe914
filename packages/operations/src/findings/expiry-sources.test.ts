import { IDLE_STATISTICS } from '@warren/broker'
import { expect, test, vi } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { checkExpirySources } from './expiry-sources.ts'
import { healthReport } from './health-report.ts'

/** Node `a` leads the target, and `b` the source. */
function expiringInto({ usage = { consumers: 1 }, count = 10, consumers = 0 } = {}) {
  const cluster = new OperatorCluster('ab')
  const record = cluster.declare('target')
  cluster.declare('source', {}, { leader: 'b' })
  cluster.statistics.set('source', usage)
  const arrivals = { uid: record.uid, count, sources: ['deleted', 'source'], markAsFailure: vi.fn() }
  cluster.app.expiredArrivals = () => [arrivals]
  cluster.app.ledQueue = () => ({ record, numbers: { ...IDLE_STATISTICS, consumers } })
  return { cluster, markAsFailure: arrivals.markAsFailure }
}

test.each([
  ['has a consumer', 1, { consumers: 1 }],
  ['has had a consumer', 1, { delivered: 1 }],
  ['is polled', 1, { got: 1, acknowledged: 1 }],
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

test('a leader that does not respond marks nothing, and delays no scrape', async () => {
  const { cluster, markAsFailure } = expiringInto()
  cluster.unreachable.add('b')
  await checkExpirySources(cluster)
  expect(markAsFailure).not.toHaveBeenCalled()

  cluster.app.askPeer = vi.fn(() => new Promise(() => {}))
  await healthReport(cluster)
  expect(cluster.app.askPeer).toHaveBeenCalledOnce()
})
