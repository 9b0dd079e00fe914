import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { discardFindings } from './discard-findings.ts'

const DELAY = { 'x-message-ttl': 1000, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'jobs' }
const REJECTED = { cause: 'consumerRejected', count: 10_000, expiredArrivals: 0, firstAtMs: 0, lastAtMs: 0 }

function discarding(...series) {
  const cluster = new OperatorCluster('a')
  const { uid } = cluster.declare('jobs')
  cluster.app.discards = () => series.map((one) => ({ uid, ...REJECTED, ...one }))
  return cluster
}

test.each([
  ['none has returned after a minute', 0, 60_001, 1],
  ['few have returned', 4_999, 60_001, 1],
  ['half have returned', 5_000, 60_001, 0],
  ['the first may still return', 0, 60_000, 0],
])('the findings about the rejections of a dead-letter target if %s', (_, expiredArrivals, nowMs, count) => {
  const cluster = discarding({ expiredArrivals })
  cluster.declare('delay', DELAY)
  expect(discardFindings(cluster, nowMs)).toHaveLength(count)
})

test('the rejections of any other queue are reported at once', () => {
  expect(discardFindings(discarding({}), 0)).toMatchObject([{ facts: { dropped: 10_000 } }])
})

test('retries hide no earlier drop of another cause', () => {
  const cluster = discarding({ cause: 'maxLength', count: 3 }, { expiredArrivals: 10_000, lastAtMs: 5 })
  expect(discardFindings(cluster, 5)).toMatchObject([{ facts: { dropped: 3, cause: 'maxLength' } }])
})

test('a queue does not inherit the finding of a deleted one with its name', () => {
  const cluster = discarding({})
  cluster.delete('jobs')
  cluster.declare('jobs')
  expect(discardFindings(cluster, 0)).toEqual([])
})
