/** What `QueueDirectory` reports and releases as queues sleep, move and stop, on whole brokers in memory. */
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'
import { messageOf, recordWith } from '../../../test-support/queue-fakes.ts'
import { STANDBY, StandbyCluster } from '../../../test-support/standby-cluster.ts'

const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }

/** `a` leads a queue with one message, which `b` has published. */
async function withQueue(facts = {}) {
  const cluster = await QueueCluster.sleeping(1_000, ['a', 'b'])
  const uid = await cluster.declare('q', 'a', facts)
  cluster.publish('b', [cluster.handle('b', uid)], 'one', { tracker: new TestTracker() })
  await cluster.quiet()
  return { cluster, uid, a: cluster.node('a').directory, b: cluster.node('b').directory }
}

test('a dormant queue changes its leader, keeps its message, and falls asleep again (VISIT-6)', async () => {
  const { cluster, uid, a, b } = await withQueue(QUORUM)
  await cluster.pass(3_000)
  const { wakes } = a.dormant.counts
  await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
  expect(a.dormant.counts.wakes, 'the former leader has not opened the queue').toBe(wakes)
  expect(b.replica(uid)).toBeUndefined()

  await cluster.pass(4_000)
  expect(a.replica(uid)).toMatchObject({ isDormant: true, size: 1 })
  expect(b.dormant.find(uid)?.size).toBe(1)
  expect(cluster.record('b', uid).syncSet).toHaveLength(2)
})

test('only queues whose sync set has lost a member list former members', async () => {
  const { cluster, uid, a } = await withQueue(QUORUM)
  a.localQueue(uid)
  expect(a.formerMembers().size).toBe(0)

  cluster.halt('b')
  await cluster.commit({ kind: 'nodeDown', node: 'b', incarnation: cluster.node('b').incarnation })
  expect(a.formerMembers().get(uid)).toMatchObject([{ node: 'b' }])
})

test('only the leader reports the index of a site change', async () => {
  const { uid, a, b } = await withQueue()

  expect(a.receivedAtSiteChange(uid)).toBe(0)
  expect(b.receivedAtSiteChange(uid)).toBeUndefined()
})

test('claims concern only running peers, and only queues that need them', async () => {
  const { cluster, a } = await withQueue()
  const retrying = recordWith({ settings: { retry: {} } })
  expect(a.claims.concernsPeers(recordWith())).toBe(false)
  expect(a.claims.concernsPeers(retrying)).toBe(true)

  cluster.halt('b')
  await cluster.commit({ kind: 'nodeDown', node: 'b', incarnation: cluster.node('b').incarnation })
  expect(a.claims.concernsPeers(retrying)).toBe(false)
})

test('a peer holds no message that it has taken without acknowledgement', async () => {
  const { cluster, uid, a } = await withQueue()
  const queue = cluster.handle('b', uid)
  expect(await cluster.texts(queue, 1, true)).toEqual(['one'])

  const sink = new TestSink(0)
  consume(queue, sink, { noAck: true })
  for (const text of ['two', 'three']) cluster.publish('b', [queue], text)
  for (const credit of [0, 1, 1]) {
    sink.give(credit)
    await cluster.quiet()
  }
  expect(sink.seen).toEqual(['two', 'three'])
  expect(a.links.get('b').server.unackedCount).toBe(0)
})

test('a peer holds no message of a deleted queue', async () => {
  const { cluster, uid, a } = await withQueue()
  await cluster.take(cluster.handle('b', uid))
  expect(a.links.get('b').server.unackedCount).toBe(1)

  await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: false })
  expect(a.links.get('b').server.unackedCount).toBe(0)
})

test('a restored message is enqueued', async () => {
  const { uid, a } = await withQueue()
  const [queue, message] = [a.localQueue(uid), messageOf()]
  a.enqueueRestored(queue.admit(message, false), message, 0)

  expect(queue.readyCount).toBe(2)
})

test('a primary node that stops ends its feeds, and its standby discards the deferred changes', async () => {
  const cluster = await StandbyCluster.withStandby()
  const uid = await cluster.declare('q', 'a')
  await cluster.send(uid, 1)
  await cluster.consume(uid, 1)
  await cluster.pass(1_500)
  expect(cluster.standby.deferred.size, 'a tick has sent the settlement').toBe(1)

  const { directory } = cluster.node('a')
  directory.close()
  await cluster.quiet()
  expect(cluster.standby.deferred.size).toBe(0)
  expect(cluster.feeds().feedOf(STANDBY)).toBeUndefined()
  expect(directory.publishing.isStopped()).toBe(true)
})

test('a standby member answers a mark after its sync, and forgets the copy of a deleted queue', async () => {
  const cluster = await StandbyCluster.withStandby()
  const uid = await cluster.declare('q', 'a')
  cluster.publish('a', [cluster.handle('a', uid)], 'one')
  expect(await cluster.mark()).toMatchObject({ isClean: true })
  expect([...cluster.standby.copies()]).toHaveLength(1)

  await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: false })
  expect([...cluster.standby.copies()]).toEqual([])
})
