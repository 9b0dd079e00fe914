import { fail, ok } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { NO_QUORUM, namesOf, OperatorCluster, QUORUM } from '../../test-support/operator-cluster.ts'
import { clusterFacts } from './cluster-view.ts'
import {
  certifiedListeners,
  checkZones,
  criticalQueues,
  expiringListeners,
  hasCriticalQueue,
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
  const metadata = {
    members: () => [],
    allMembers: () => [],
    queueCount: 10_002,
    queues: () => Array(10_002).fill(queue),
  }

  expect(
    (await criticalQueues({ app: { metadata, view: () => ({ reaches: [] }) }, node: { id: 'a' } }, 'quorum'))
      .omittedCount,
  ).toBe(2)
})

/** The queue `q`, whose replica on c has left the sync set. Its leader reports each of `reports` once, and then the last. */
function withPartedReplica(health, reports, table = QUORUM) {
  const cluster = new OperatorCluster()
  const { uid, epoch } = cluster.declare('q', table)
  cluster.apply({ kind: 'shrinkSyncSet', uid, epoch, node: 'c' })
  cluster.app.health = (node) => (node === 'c' ? health : { state: 'healthy' })
  reportProgress(cluster, 'c', reports)
  return cluster
}

function reportProgress(cluster, node, reports) {
  const left = [...reports]
  const next = () => (left.length > 1 ? left.shift() : left[0])
  cluster.app.queueStatistics = async () => {
    const [last, reached, messageBytesReady = 1e8] = next() ?? []
    const replication = { last, reached: { [node]: reached } }
    return last && { messageBytesReady, messageBytesUnacknowledged: 0, replication }
  }
  const status = (done) => {
    const [endOffset, syncedOffset] = next() ?? []
    const replicas = [{ node, log: { syncedOffset } }]
    done(endOffset === undefined ? fail({ kind: 'timeout' }) : ok({ endOffset, replicas }))
  }
  cluster.app.streams = { queue: () => ({ kind: 'stream', status }) }
}

async function stoppable(cluster) {
  return (await clusterFacts(cluster)).members.map(({ may_be_stopped }) => may_be_stopped)
}

const SLOW = { state: 'slow' }
const STREAM = { 'x-queue-type': 'stream' }
/** Each report has the leader's end, and the replica's position. */
const LEVEL = [[100, 100]]
const SLIGHTLY_LATE = [
  [100, 90],
  [110, 95],
  [120, 105],
]
const FAR_BEHIND = [
  [100, 10],
  [110, 11],
]

describe.each([
  ['quorum queue', QUORUM],
  ['stream', STREAM],
])('a %s whose third replica is out of sync (SAFESTOP-1, SAFESTOP-2)', (_, table) => {
  test.each([
    ['slow, but up to date', SLOW, LEVEL, false],
    ['slow, and always slightly late', SLOW, SLIGHTLY_LATE, false],
    ['slow, and far behind', SLOW, FAR_BEHIND, true],
    ['slow, and its leader does not respond', SLOW, [], true],
    ['still demoted, and up to date', { state: 'healthy', isDemoted: true }, LEVEL, false],
    ['still demoted, and far behind', { state: 'healthy', isDemoted: true }, FAR_BEHIND, true],
    ['hung', { state: 'hung', isDemoted: true }, LEVEL, true],
    ['healthy, and has yet to rejoin', { state: 'healthy' }, LEVEL, true],
  ])('that replica is %s', async (_, health, reports, isCritical) => {
    const cluster = () => withPartedReplica(health, reports, table)
    expect(namesOf((await criticalQueues(cluster(), 'quorum')).queues)).toEqual(isCritical ? ['q'] : [])
    expect(await hasCriticalQueue(cluster(), 'quorum')).toBe(isCritical)
    expect(await stoppable(cluster()), 'the cluster page').toEqual([!isCritical, !isCritical, true])
  })
})

test.each([
  [1_000, false],
  [100_000_000, true],
])('a dormant queue of %i bytes that a slow replica lacks is critical: %s (SAFESTOP-3)', async (bytes, isCritical) => {
  expect(await hasCriticalQueue(withPartedReplica(SLOW, [[100, 0, bytes]]), 'quorum')).toBe(isCritical)
})

test.each([
  ['slightly late', SLIGHTLY_LATE, false],
  ['far behind', FAR_BEHIND, true],
])('the slow mirror of a classic queue is in sync, but %s (SAFESTOP-1)', async (_, reports, isCritical) => {
  const cluster = new OperatorCluster()
  cluster.mirror('q', 2)
  const [mirror] = cluster.declare('q').mirrors
  cluster.app.health = (node) => (node === mirror ? SLOW : { state: 'healthy' })
  reportProgress(cluster, mirror, reports)

  expect(await hasCriticalQueue(cluster, 'mirrored')).toBe(isCritical)
  reportProgress(cluster, mirror, reports)
  expect(await stoppable(cluster), 'the cluster page').toEqual([!isCritical, true, true])
})

test('an unreachable replica does not count, although it has not been declared down yet', async () => {
  const cluster = new OperatorCluster()
  cluster.declare('q', QUORUM)
  cluster.unreachable.add('c')

  expect(await hasCriticalQueue(cluster, 'quorum')).toBe(true)
})

test('the cluster page does not call a node safe to stop while the disk of another one hangs', async () => {
  const cluster = new OperatorCluster()
  cluster.declare('q', QUORUM)
  cluster.app.health = (node) => ({ state: node === 'c' ? 'hung' : 'healthy' })

  expect(await stoppable(cluster)).toEqual([false, false, true])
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
