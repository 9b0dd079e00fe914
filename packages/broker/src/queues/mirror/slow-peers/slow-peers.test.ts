/** Node `a` leads, and `c` is slow. */
import { expect, test } from 'vitest'
import { QueueCluster, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'

const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }

async function open(dormantAfterMs = Number.POSITIVE_INFINITY) {
  const cluster = await QueueCluster.sleeping(dormantAfterMs, ['a', 'b', 'c'])
  const policy = { vhost: VHOST, name: 'ha', pattern: '^mirrored', applyTo: 'queues', priority: 0 }
  await cluster.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all"}' })
  const quorum = await cluster.declare('quorum', 'a', QUORUM)
  const idle = await cluster.declare('idle', 'a', QUORUM)
  const mirrored = await cluster.declare('mirrored', 'a')
  async function pass(ms) {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      cluster.time.advance(500)
      await cluster.quiet()
    }
  }
  async function publish(uid) {
    const tracker = new TestTracker()
    cluster.publish('a', [cluster.handle('a', uid)], 'm', { tracker })
    await cluster.quiet()
    return tracker
  }
  const syncSetOf = (uid) => cluster.record('a', uid).syncSet.toSorted().join('')
  async function exclude() {
    for (let i = 0; i < 3; i += 1) {
      cluster.network.port('c').hold('a')
      await publish(quorum)
      await pass(500)
      cluster.network.port('c').release('a')
      await cluster.quiet()
    }
    expect(syncSetOf(quorum)).toBe('ab')
  }
  const fail = (node) => cluster.commit({ kind: 'nodeDown', node, incarnation: 1 })
  await pass(1000)
  return { cluster, quorum, idle, mirrored, pass, publish, syncSetOf, exclude, fail }
}

test('a quorum queue confirms without an excluded node, and a mirrored queue waits for it (LATE-1)', async () => {
  const { cluster, quorum, idle, mirrored, publish, syncSetOf, exclude } = await open()
  await exclude()
  const { directory } = cluster.node('a')
  expect([quorum, idle].map((uid) => directory.excludesReplica(cluster.record('a', uid)))).toEqual([true, false])
  cluster.network.port('c').hold('a')
  expect((await publish(quorum)).state).toBe('a')
  expect(cluster.node('c').directory.replicaSize(quorum), 'the replica still gets messages').toBe(4)
  expect((await publish(mirrored)).state).toBe('w')
  expect(syncSetOf(idle)).toBe('abc')
  expect((await publish(idle)).state).toBe('a')
})

test('an excluded node returns after its probation (LATE-4)', async () => {
  const { quorum, pass, syncSetOf, exclude } = await open()
  await exclude()
  await pass(25_000)
  expect(syncSetOf(quorum)).toBe('ab')
  await pass(7000)
  expect(syncSetOf(quorum)).toBe('abc')
})

test('publishes wait for the excluded node when the other follower fails (LATE-5, MIRROR-8)', async () => {
  const { cluster, quorum, publish, syncSetOf, exclude, fail } = await open()
  await exclude()
  cluster.network.port('c').hold('a')
  await publish(quorum)
  await fail('b')
  const tracker = await publish(quorum)
  expect(tracker.state).toBe('w')

  cluster.network.port('c').release('a')
  await cluster.quiet()
  expect(syncSetOf(quorum)).toBe('ac')
  expect(tracker.state).toBe('a')
})

test('the excluded node replaces a follower that stops answering (LATE-5)', async () => {
  const { cluster, quorum, pass, publish, syncSetOf, exclude } = await open()
  await exclude()
  cluster.network.port('b').hold('a')
  const tracker = await publish(quorum)
  await pass(3000)
  expect(syncSetOf(quorum)).toBe('ac')
  expect(tracker.state).toBe('a')
})

test.each([
  ['still hangs', 'b', 'ab'],
  ['has recovered', 'c', 'ac'],
])('while a follower is silent, a hung node rejoins only if it answers: it %s (LATE-5)', async (_, first, syncSet) => {
  const { cluster, quorum, pass, publish, syncSetOf } = await open()
  cluster.network.port('c').hold('a')
  await cluster.commit({ kind: 'setDemotion', node: 'c', incarnation: 1, demotion: 'hung' })
  await publish(quorum)
  cluster.network.port('c').release('a') // A hung node still answers the start of a session.
  await pass(1000)
  expect(syncSetOf(quorum)).toBe('ab')

  for (const node of ['b', 'c']) cluster.network.port(node).hold('a')
  const tracker = await publish(quorum)
  await pass(2000)
  cluster.network.port(first).release('a')
  await cluster.quiet()
  if (first === 'c') await pass(2000) // One tick adds c, and the next removes b.
  expect(tracker.state).toBe('a')
  expect(syncSetOf(quorum)).toBe(syncSet)
})

test.each(['is readmitted', 'is needed'])('a queue sleeps until its excluded mirror %s (VISIT-9)', async (event) => {
  const { cluster, quorum, pass, syncSetOf, exclude, fail } = await open(2000)
  await exclude()
  await pass(5000)
  const { replicas } = cluster.node('b').directory
  const counts = { ...replicas.counts }
  await pass(5000)
  expect(cluster.node('b').directory.replica(quorum)?.isDormant).toBe(true)
  expect(replicas.counts).toEqual(counts)

  if (event === 'is needed') await fail('b')
  await pass(event === 'is needed' ? 500 : 23_000)
  expect(syncSetOf(quorum)).toContain('c')
})

test.each(['quorum', 'mirrored'])('the unsynced bytes of a %s replica are bounded (LOGBACKLOG-1)', async (type) => {
  const { cluster, pass, exclude, ...queues } = await open()
  await exclude()
  const { disk, messageLog, directory } = cluster.node('c')
  disk.hold()
  let count = directory.replicaSize(queues[type])
  let gate: { isShut: boolean } | undefined
  while (count < 40 && gate === undefined) {
    gate = cluster.publish('a', [cluster.handle('a', queues[type])], 'm', { bytes: 100_000 })
    count += 1
    await cluster.quiet()
  }
  expect(messageLog.unsyncedBytes).toBeLessThan(1_800_000)
  expect(gate?.isShut === true, 'the publisher waits').toBe(type === 'mirrored')

  disk.proceed()
  await cluster.quiet()
  expect(gate?.isShut).not.toBe(true)
  await pass(2000)
  expect(directory.replicaSize(queues[type])).toBe(count)
})
