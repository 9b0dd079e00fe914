/** The copy of a backlog to a new mirror, without an operator's command (AUTOCOPY-1, AUTOCOPY-2). */
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

async function withBacklog(count = 100) {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const uid = await cluster.declare('q', 'a')
  for (let i = 0; i < count; i += 1) cluster.publish('a', [cluster.handle('a', uid)], `m${i}`, { bytes: 10_000 })
  await cluster.quiet()
  const queue = () => cluster.node('a').directory.localQueue(uid)
  return {
    cluster,
    queue,
    async mirror(keys = {}) {
      const policy = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0 }
      await cluster.commit({ kind: 'setPolicy', ...policy, definition: JSON.stringify({ 'ha-mode': 'all', ...keys }) })
    },
    async inSync(): Promise<string> {
      await cluster.pass(3000)
      return cluster.record('a', uid).syncSet.toSorted().join('')
    },
    hasLastMessage: (node: string): boolean => cluster.node(node).directory.replica(uid).holds(queue().lastIndex),
  }
}

test.each([
  [{}, 'abc'],
  [{ 'ha-sync-mode': 'automatic' }, 'abc'],
  [{ 'ha-sync-mode': 'manual' }, 'a'],
])('with the policy keys %j, the replicas %s have the backlog', async (keys, expected) => {
  const { mirror, inSync } = await withBacklog()

  await mirror(keys)

  expect(await inSync()).toBe(expected)
})

test.each(['memory', 'disk'])('a copy waits while its node is near the %s alarm', async (resource) => {
  const { cluster, mirror, inSync, hasLastMessage } = await withBacklog()
  await cluster.setNearAlarms('b', resource)

  await mirror()
  expect(await inSync()).toBe('ac')
  expect(hasLastMessage('b')).toBe(false)

  await cluster.setNearAlarms('b')
  expect(await inSync()).toBe('abc')
  expect(hasLastMessage('b')).toBe(true)
})

test('a copy that has begun pauses', async () => {
  const { cluster, mirror, inSync, hasLastMessage } = await withBacklog()
  cluster.network.port('b').hold('a')
  await mirror()
  await cluster.setNearAlarms('b', 'disk')

  cluster.network.port('b').release('a')

  expect(await inSync()).toBe('ac')
  expect(hasLastMessage('b')).toBe(false)
})

test('a change from manual to automatic waits too', async () => {
  const { cluster, mirror, inSync } = await withBacklog()
  await cluster.setNearAlarms('b', 'disk')
  await mirror({ 'ha-sync-mode': 'manual' })

  await mirror()

  expect(await inSync()).toBe('ac')
})

test('sync_queue copies to a node that is near an alarm', async () => {
  const { cluster, queue, mirror, inSync } = await withBacklog()
  await cluster.setNearAlarms('b', 'disk')
  await mirror()
  await inSync()

  queue().mirrors.sync()

  expect(await inSync()).toBe('abc')
})

test('cancel_sync_queue outlasts the pause', async () => {
  const { cluster, queue, mirror, inSync } = await withBacklog()
  await cluster.setNearAlarms('b', 'disk')
  await mirror()
  await inSync()

  queue().mirrors.cancelSync()
  await cluster.setNearAlarms('b')

  expect(await inSync()).toBe('ac')
})

test('an empty queue needs no copy, and gets its mirror on a node that is near an alarm', async () => {
  const { cluster, mirror, inSync } = await withBacklog(0)
  await cluster.setNearAlarms('b', 'disk')

  await mirror()

  expect(await inSync()).toBe('abc')
})

test('a returning mirror catches up on a node that is near an alarm', async () => {
  const { cluster, queue, mirror, inSync } = await withBacklog()
  await mirror()
  await inSync()
  await cluster.setNearAlarms('b', 'disk')
  cluster.network.break('a', 'b')
  cluster.publish('a', [cluster.handle('a', queue().uid)], 'missed')
  await cluster.pass(5000)
  expect(await inSync()).toBe('ac')

  cluster.network.connect('a', 'b')

  expect(await inSync()).toBe('abc')
})
