import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { NO_QUORUM, namesOf, OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import {
  certifiedListeners,
  checkZones,
  criticalQueues,
  expiringListeners,
  listLeaderlessQueues,
  protocolName,
} from './health.ts'

test.each([
  ['AMQPS', 'amqp/ssl'],
  ['streams', 'stream'],
  ['web-mqtt', 'http/web-mqtt'],
  ['web_stomp+tls', 'https/web-stomp'],
  ['http', 'http'],
])('the protocol %s means the listener %s', (given, name) => {
  expect(protocolName(given)).toBe(name)
})

test('only the certificates that expire within the period are reported', () => {
  const dayMs = 86_400_000
  const listeners = [{ port: 1 }, { port: 2, expiresAtMs: 8 * dayMs - 1 }, { port: 3, expiresAtMs: 8 * dayMs }]

  expect(certifiedListeners({ listeners })).toHaveLength(2)
  expect(expiringListeners({ listeners }, { count: 1, unit: 'weeks' }, dayMs)).toMatchObject([{ port: 2 }])
})

test('critical queues beyond 10,000 are only counted', async () => {
  const queue = new OperatorCluster('a').declare('q', QUORUM)
  const metadata = { allMembers: () => [], queueCount: 10_002, queues: () => Array(10_002).fill(queue) }

  expect((await criticalQueues({ app: { metadata }, node: { id: 'a' } }, 'quorum')).omittedCount).toBe(2)
})

test.each([
  ['slow', []],
  ['hung', ['q']],
  ['healthy', ['q']],
])('with a %s node out of sync, the critical queues of another node are %j', async (state, names) => {
  const cluster = new OperatorCluster()
  const { uid, epoch } = cluster.declare('q', QUORUM)
  cluster.apply({ kind: 'shrinkSyncSet', uid, epoch, node: 'c' })
  cluster.app.health = (node) => ({ state: node === 'c' ? state : 'healthy' })

  expect(namesOf((await criticalQueues(cluster, 'quorum')).queues)).toEqual(names)
})

test('a node that has recovered counts as online for the rest of its demotion', async () => {
  const cluster = new OperatorCluster()
  const { uid, epoch } = cluster.declare('q', QUORUM)
  cluster.apply({ kind: 'shrinkSyncSet', uid, epoch, node: 'c' })
  cluster.app.health = (node) => ({ state: 'healthy', isDemoted: node === 'c' })

  expect((await criticalQueues(cluster, 'quorum')).queues).toEqual([])
})

test.each([
  ['quorum', 'slow', []],
  ['quorum', 'hung', ['quorum']],
  ['mirrored', 'slow', []],
  ['mirrored', 'hung', ['mirrored']],
])('while an idle %s queue has a %s replica in sync, the critical queues are %j', async (type, state, names) => {
  const cluster = new OperatorCluster()
  cluster.mirror('mirrored', 2)
  const [replica] = cluster.declare(type, type === 'quorum' ? QUORUM : {}).mirrors
  cluster.app.health = (node) => ({ state: node === replica ? state : 'healthy' })

  expect(namesOf((await criticalQueues(cluster, type)).queues)).toEqual(names)
})

test('a mirrored queue that is down is not critical', async () => {
  const cluster = new OperatorCluster('a')
  cluster.mirror('q', 2)
  cluster.declare('q')
  cluster.stop('a')

  expect((await criticalQueues(cluster, 'mirrored')).queues).toEqual([])
})

test('the zone check needs the metadata quorum', async () => {
  const cluster = new OperatorCluster()
  expect(await cluster.result(checkZones)).toEqual({ hasDomains: false, critical: [] })

  cluster.app.barrier = async () => fail(NO_QUORUM)
  expect(await cluster.run(checkZones)).toEqual(fail(NO_QUORUM))
})

test.each([
  [false, []],
  [true, ['minority']],
])('with includesMinority = %s, the leaderless queues are %j', async (includesMinority, names) => {
  const cluster = new OperatorCluster('ab')
  cluster.declare('minority', QUORUM)
  cluster.declare('healthy', { ...QUORUM, 'x-quorum-initial-group-size': 1 })
  cluster.stop('b')

  expect(namesOf(await cluster.result(listLeaderlessQueues, { includesMinority }))).toEqual(names)
})
