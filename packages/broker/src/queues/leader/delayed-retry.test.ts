import type { PlainTable } from '@warren/codec'
import type { NodeId, PolicyName, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'
import type { SettleOutcome } from '../../queue-operations.ts'
import type { QueueHandle } from '../directory/message-dispatcher.ts'

const GROWING = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 1000, 'x-delayed-retry-max': 60_000 }

async function open(declared: PlainTable, ...nodes: readonly string[]) {
  const cluster = await QueueCluster.open(...nodes)
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'p' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition: JSON.stringify({ 'ha-mode': 'all' }),
  })
  const uid = await cluster.declare('q', 'a', { arguments: declared })
  return {
    cluster,
    uid,
    async after(ms: number): Promise<void> {
      cluster.time.advance(ms)
      await cluster.quiet()
    },
    /** Takes one, and gives it back. */
    async back(queue: QueueHandle, outcome: SettleOutcome = 'requeue'): Promise<string | undefined> {
      const { text, index } = await cluster.take(queue)
      queue.settle(index, outcome)
      await cluster.quiet()
      return text
    },
  }
}

function counts(cluster: QueueCluster, node: string, uid: QueueUid): Promise<readonly number[]> {
  return new Promise((resolve, reject) => {
    cluster.handle(node, uid).statistics((result) => {
      if (!result.ok) reject(new Error(result.error.kind))
      else resolve([result.value.messagesReady, result.value.messagesDelayed ?? -1])
    })
  })
}

test('what comes back from a client of another node rests on the leader, and others go first', async () => {
  const { cluster, uid, after, back } = await open(GROWING, 'a', 'b')
  const there = cluster.handle('b', uid)
  for (const text of ['one', 'two']) cluster.publish('b', [there], text)
  await cluster.quiet()
  expect(await back(there, 'release')).toBe('one')
  const asked = counts(cluster, 'b', uid)
  await cluster.quiet()
  expect(await asked).toEqual([1, 1])
  expect((await cluster.take(there, true)).text).toBe('two')
  await after(999)
  expect((await cluster.take(there)).text).toBe('')
  await after(1)
  expect(await back(there)).toBe('one*')
  await after(1999)
  expect((await cluster.take(there)).text).toBe('')
  await after(1)
  expect((await cluster.take(there)).text).toBe('one*')
})

test('only what has failed rests where the queue says so, whichever node the client is on', async () => {
  const { cluster, uid, back } = await open({ ...GROWING, 'x-delayed-retry-type': 'failed' }, 'a', 'b')
  for (const node of ['a', 'b']) {
    const queue = cluster.handle(node, uid)
    cluster.publish(node, [queue], node)
    await cluster.quiet()
    expect(await back(queue, 'release')).toBe(node)
    expect(await back(queue, 'requeue')).toBe(`${node}*`)
    expect((await cluster.take(queue)).text).toBe('')
  }
})

test('a pause goes on after a restart', async () => {
  const { cluster, uid, after, back } = await open(GROWING, 'a')
  cluster.publish('a', [cluster.handle('a', uid)], 'one')
  await cluster.quiet()
  await back(cluster.handle('a', uid))
  await after(10)
  const node = cluster.node('a')
  node.directory.close()
  await node.messageLog.close()
  cluster.time.skip(400)
  await cluster.boot(node.id, node.disk)
  await cluster.quiet()
  await after(589)
  expect(await counts(cluster, 'a', uid)).toEqual([0, 1])
  await after(1)
  expect(await back(cluster.handle('a', uid))).toBe('one*')
  await after(1999)
  expect(await counts(cluster, 'a', uid)).toEqual([0, 1])
  await after(1)
  expect(await counts(cluster, 'a', uid)).toEqual([1, 0])
})

test('a pause goes on when a mirror leads', async () => {
  const { cluster, uid, after, back } = await open(GROWING, 'a', 'b')
  cluster.publish('a', [cluster.handle('a', uid)], 'one')
  await cluster.quiet()
  await back(cluster.handle('a', uid))
  await after(300)
  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  await cluster.quiet()
  expect(cluster.record('b', uid).leader).toBe('b')
  await after(600)
  expect(await counts(cluster, 'b', uid)).toEqual([0, 1])
  await after(100)
  expect(await counts(cluster, 'b', uid)).toEqual([1, 0])
})

test('a policy that ends the pauses ends those that have begun', async () => {
  const { cluster, uid, back } = await open(GROWING, 'a')
  cluster.publish('a', [cluster.handle('a', uid)], 'one')
  await cluster.quiet()
  await back(cluster.handle('a', uid))
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'now' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 1,
    definition: JSON.stringify({ 'delayed-retry-type': 'disabled' }),
  })
  await cluster.quiet()
  expect((await cluster.take(cluster.handle('a', uid))).text).toBe('one*')
})

test('purging takes what rests, and a queue with such messages is not empty', async () => {
  const { cluster, uid, back } = await open(GROWING, 'a')
  const queue = cluster.handle('a', uid)
  cluster.publish('a', [queue], 'one')
  await cluster.quiet()
  await back(queue)
  const told: unknown[] = []
  queue.delete({ ifEmpty: true, ifUnused: false }, (result) => told.push(result.ok || result.error.kind))
  queue.purge((result) => told.push(result.ok && result.value))
  await cluster.quiet()
  expect([told, cluster.node('a').messageLog.liveMessages]).toEqual([['notEmpty', 1], 0])
})

test('pauses that an operator ends are over, for the next leader too', async () => {
  const { cluster, uid, after, back } = await open(GROWING, 'a', 'b')
  for (const text of ['one', 'two']) cluster.publish('a', [cluster.handle('a', uid)], text)
  await cluster.quiet()
  for (const _ of ['one', 'two']) await back(cluster.handle('a', uid))
  const local = cluster.node('a').directory.localQueue(uid)
  expect(local?.operator.endRetryDelays()).toBe(2)
  await cluster.quiet()
  expect(await counts(cluster, 'a', uid)).toEqual([2, 0])
  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  await cluster.quiet()
  expect(await back(cluster.handle('b', uid))).toBe('one*')
  expect(await counts(cluster, 'b', uid)).toEqual([1, 1])
  await after(1999)
  expect(await counts(cluster, 'b', uid)).toEqual([1, 1])
  await after(1)
  expect(await counts(cluster, 'b', uid)).toEqual([2, 0])
})
