import type { NodeId, PolicyName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../../test-support/queue-cluster.ts'

async function open(cluster: QueueCluster) {
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'p' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition: JSON.stringify({ 'ha-mode': 'all' }),
  })
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-message-group-key': 'customer' } })
  return {
    uid,
    /** `k1`: of customer k. */
    async publish(node: string, ...texts: readonly string[]): Promise<void> {
      for (const text of texts) {
        const value = { type: 'longstr', value: text[0] as string } as const
        const properties = { deliveryMode: 2, headers: [{ name: 'customer', value }] }
        cluster.publish(node, [cluster.handle(node, uid)], text, { properties })
      }
      await cluster.quiet()
    },
  }
}

function settleAll(cluster: QueueCluster, node: string, uid: Parameters<QueueCluster['handle']>[1], sink: TestSink) {
  for (const index of sink.indexes.splice(0)) {
    cluster.handle(node, uid).settle(index, 'ack')
    sink.give(1)
  }
  return cluster.quiet()
}

test('each group is at one consumer, whichever nodes they are on, and another one follows it', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const { uid, publish } = await open(cluster)
  const [here, there] = [new TestSink(2), new TestSink(2)]
  consume(cluster.handle('a', uid), here)
  consume(cluster.handle('b', uid), there, { prefetch: 2 })
  await cluster.quiet()
  await publish('b', 'k1', 'm1', 'k2', 'm2', 'k3', 'm3')
  const customers = (sink: TestSink) => new Set(sink.seen.map((text) => text[0]))
  expect([customers(here).size, customers(there).size]).toEqual([1, 1])
  expect([...here.seen, ...there.seen].sort()).toEqual(['k1', 'k2', 'm1', 'm2'])
  await settleAll(cluster, 'a', uid, here)
  await settleAll(cluster, 'b', uid, there)
  expect([...here.seen, ...there.seen].sort()).toEqual(['k1', 'k2', 'k3', 'm1', 'm2', 'm3'])
})

test('groups are as they were after a restart, when nothing but the log has their messages', async () => {
  const cluster = await QueueCluster.paging('a')
  const { uid, publish } = await open(cluster)
  await publish('a', ...Array.from({ length: 60 }, (_, at) => `${at % 3}-${at}`))
  const node = cluster.node('a')
  node.directory.close()
  await node.messageLog.close()
  await cluster.boot(node.id, node.disk)
  await cluster.quiet()
  const sinks = [new TestSink(1), new TestSink(1), new TestSink(1)]
  for (const sink of sinks) consume(cluster.handle('a', uid), sink)
  await cluster.quiet()
  expect(sinks.map(({ seen }) => seen.map((text) => text[0]))).toEqual([['0'], ['1'], ['2']])
  for (let round = 0; round < 20; round += 1) for (const sink of sinks) await settleAll(cluster, 'a', uid, sink)
  const all = sinks.flatMap(({ seen }) => seen.map((text) => text.replace('*', '')))
  expect(all.length).toBe(60)
  for (const sink of sinks) {
    for (const group of ['0', '1', '2']) {
      const numbers = sink.seen.filter((text) => text[0] === group).map((text) => Number.parseInt(text.slice(2), 10))
      expect(numbers).toEqual([...numbers].sort((one, other) => one - other))
    }
  }
})

test('a mirror that leads goes on with the groups', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const { uid, publish } = await open(cluster)
  await publish('a', 'k1', 'k2', 'm1')
  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  await cluster.quiet()
  const [one, other] = [new TestSink(1), new TestSink(5)]
  consume(cluster.handle('b', uid), one)
  await cluster.quiet()
  consume(cluster.handle('b', uid), other)
  await cluster.quiet()
  expect([one.seen, other.seen]).toEqual([['k1'], ['m1']])
  expect(cluster.node('b').directory.localQueue(uid)?.numbers()).toMatchObject({ messageGroups: 2 })
})
