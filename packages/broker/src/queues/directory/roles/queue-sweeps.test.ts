/** Whole brokers in memory, with more queues than a turn may update. */
import { afterEach, expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'
import { QueueRoles } from './queue-roles.ts'

const QUEUE_COUNT = 7
const SLICE_QUEUES = 2
const IDLE_MS = 500
const QUORUM = { 'x-queue-type': 'quorum' }

afterEach(() => {
  vi.restoreAllMocks()
})

/** Node `a` leads dormant queues, each of which has one message. */
async function dormantQueues(declared) {
  const cluster = await QueueCluster.sleeping(IDLE_MS, ['a', 'b', 'c'])
  const uids = []
  for (let i = 0; i < QUEUE_COUNT; i += 1) uids.push(await cluster.declare(`q${i}`, 'a', { arguments: declared }))
  cluster.publish(
    'a',
    uids.map((uid) => cluster.handle('a', uid)),
    'one',
  )
  await cluster.pass(4 * IDLE_MS)
  return { cluster, uids }
}

/** Node `a` learns from a snapshot that its queues have moved, and that the first one was deleted. */
async function afterSnapshot() {
  const { cluster, uids } = await dormantQueues(QUORUM)
  const { metadata, incarnation, turn, directory } = cluster.node('a')
  turn.sliceQueues = SLICE_QUEUES
  metadata.isLagging = true
  await cluster.commit({ kind: 'nodeUnreachable', node: 'a', incarnation })
  await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q0' })
  await skipToSnapshot(cluster)
  return { cluster, uids, directory }
}

/** Node `a`, which lags, applies the missing commands without their events. */
async function skipToSnapshot(cluster) {
  const { metadata } = cluster.node('a')
  const onEvents = vi.spyOn(QueueRoles.prototype, 'onEvents').mockImplementation(() => {})
  metadata.isLagging = false
  await cluster.shared.step()
  const [roles] = onEvents.mock.contexts
  onEvents.mockRestore()
  roles.reconcile()
}

/** The number of dormant queues that `a` leads, now and after each of the next three turns. */
function countsByTurn(cluster) {
  return Array.from({ length: 4 }, (_, turn) => {
    if (turn > 0) cluster.time.step()
    return cluster.node('a').directory.dormant.size
  })
}

test('SWEEP-1: after a snapshot, one slice of the queues steps down in a turn', async () => {
  const { cluster, uids, directory } = await afterSnapshot()
  expect(countsByTurn(cluster)).toEqual([7, 5, 3, 1])

  await cluster.quiet()
  expect(directory.dormant.size, 'the deleted queue is removed').toBe(0)
  expect(uids.map((uid) => directory.replicaSize(uid))).toEqual([0, 1, 1, 1, 1, 1, 1])
})

test('SWEEP-1: after the deletion of a vhost, a turn removes one slice of its dormant queues', async () => {
  const { cluster, uids } = await dormantQueues(QUORUM)
  for (const { turn } of cluster.nodes) turn.sliceQueues = SLICE_QUEUES
  const sink = new TestSink()
  consume(cluster.handle('a', uids.at(-1)), sink)
  await cluster.quiet()
  cluster.shared.commit({ kind: 'deleteVhost', name: VHOST })
  await cluster.shared.step()

  expect(sink.cancellation, 'a consumer is cancelled at once').toBeDefined()
  expect(countsByTurn(cluster)).toEqual([6, 4, 2, 0])
  await cluster.quiet()
  expect(cluster.node('b').directory.replicas.dormantCount).toBe(0)
})

test('SWEEP-2: a client never gets the former leader of a queue that the sweep has yet to reach', async () => {
  const { cluster, uids } = await afterSnapshot()
  expect(cluster.handle('a', uids.at(-1)).kind).toBe('remote')
})

test('SWEEP-2: a peer never gets a former leader that a timer has woken during the sweep', async () => {
  const { uids, directory } = await afterSnapshot()
  directory
    .localHandles()
    .find(({ uid }) => uid === uids.at(-1))
    .awake()
  expect(directory.queueForPeer(uids.at(-1))).toBeUndefined()
})

test('ROLE-1: a queue keeps its messages if its leadership returns before the sweep has reached it', async () => {
  const { cluster, uids } = await dormantQueues({})
  const definition = '{"ha-mode":"exactly","ha-params":2,"ha-sync-mode":"automatic","ha-promote-on-failure":"always"}'
  const policy = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition }
  await cluster.commit({ kind: 'setPolicy', ...policy })
  await cluster.pass(4 * IDLE_MS)

  const { metadata, turn, directory } = cluster.node('a')
  const uid = uids.at(-1)
  const [mirror] = cluster.record('a', uid).mirrors
  const handle = cluster.handle('a', uid)
  turn.sliceQueues = SLICE_QUEUES
  metadata.isLagging = true
  cluster.network.port(mirror).hold('a') // The new leader's session would make the queue step down at once.
  await cluster.commit({ kind: 'transferLeader', uid, to: mirror })
  await skipToSnapshot(cluster)

  expect(handle.awake().epoch, 'a timer wakes the former leader').toBe(1)
  cluster.shared.commit({ kind: 'nodeUnreachable', node: mirror, incarnation: cluster.node(mirror).incarnation })
  await cluster.shared.step()
  await cluster.pass(IDLE_MS)
  expect(cluster.record('a', uid)).toMatchObject({ leader: 'a', epoch: 3 })
  expect(directory.replica(uid)).toBeUndefined()
  expect(await cluster.texts(cluster.handle('a', uid), 2)).toEqual(['one*', ''])
})

test('a remote consumer survives an absence that is shorter than the sweep', async () => {
  const { cluster, uids } = await dormantQueues({})
  cluster.node('b').turn.sliceQueues = SLICE_QUEUES
  const sink = new TestSink()
  consume(cluster.handle('b', uids.at(-1)), sink)
  await cluster.quiet()

  const absent = { node: 'a', incarnation: cluster.node('a').incarnation }
  cluster.shared.commit({ kind: 'nodeUnreachable', ...absent })
  await cluster.commit({ kind: 'nodeReturned', ...absent })
  expect(sink.cancellation).toBeUndefined()
})

test('SWEEP-1: after a start, a turn recovers one slice of the unreplicated queues', async () => {
  const { cluster, uids } = await dormantQueues({})
  const { turn } = await cluster.reboot('a', cluster.node('a').disk, { isAnnounced: false })
  turn.sliceQueues = SLICE_QUEUES
  await cluster.quiet()
  cluster.shared.announce('a')
  await cluster.shared.step()

  expect(countsByTurn(cluster)).toEqual([0, 2, 4, 6])
  expect(cluster.handle('a', uids.at(-1)).dormant.size, 'a queue that a client needs first').toBe(1)
})

test("a leader's own stall removes no mirror from the sync set", async () => {
  const {
    cluster,
    uids: [uid],
  } = await dormantQueues(QUORUM)
  const tracker = new TestTracker()
  cluster.network.port('c').hold('a')
  cluster.publish('a', [cluster.handle('a', uid)], 'two', { tracker })
  await cluster.quiet()
  await cluster.pass(1_000)

  cluster.time.skip(2_000)
  await cluster.pass(1)
  expect(cluster.record('a', uid).syncSet).toContain('c')
  await cluster.pass(1_000)
  expect(cluster.record('a', uid).syncSet, 'the mirror stays unresponsive').not.toContain('c')
  expect(tracker.state).toBe('a')
})
