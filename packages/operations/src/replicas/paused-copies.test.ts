/** AUTOCOPY-2 */
import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { failure, OperatorCluster, QUORUM, STREAM } from '../../test-support/operator-cluster.ts'
import { memberFindings } from '../findings/local-findings.ts'
import { checkReplicas, repairReplicas } from './repair-replicas.ts'

/** The queue grows onto the node c, which is near its disk alarm. */
function growingOntoShortNode(table = QUORUM) {
  const cluster = new OperatorCluster('ab')
  cluster.declare('q', table)
  cluster.join('c')
  const healthy = cluster.app.health('a')
  cluster.app.health = (id) => (id === 'c' ? { ...healthy, nearAlarms: ['disk'] } : healthy)
  return cluster
}

test('a finding names a node that is near an alarm only while a copy waits for it', () => {
  const cluster = growingOntoShortNode()
  expect(memberFindings(cluster.app)).toMatchObject([
    { type: 'sync_paused', object: { name: 'rabbit@c' }, facts: { resources: ['disk'], queues: 1 } },
  ])

  cluster.synchronise('q')

  expect(memberFindings(cluster.app)).toEqual([])
})

test.each([QUORUM, STREAM])('a repair of %j leaves a paused copy alone, and names its node', async (table) => {
  const cluster = growingOntoShortNode(table)
  const queues = () => [cluster.queue('q')]

  expect(await repairReplicas(cluster, queues())).toEqual(ok(undefined))
  cluster.node.app = () => undefined // This ends the wait for replicas that catch up by themselves.

  expect(await checkReplicas(cluster, queues, true)).toMatchObject(failure('rejected', 'rabbit@c is near'))
})
