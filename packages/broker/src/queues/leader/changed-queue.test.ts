/** A queue that gets another order while it is used: nothing is lost or handed out anew, and what waits stands as the new order wants it. */
import { crc32 } from 'node:zlib'
import { type PlainTable, plainToTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { type LogIndex, type NodeId, type PolicyName, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, GROUPS_BY_ROUTING_KEY } from '@warren/model'
import { MessageLog } from '@warren/storage'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker } from '../../../test-support/queue-cluster.ts'

const [a, b] = ['a' as NodeId, 'b' as NodeId]

async function open(declared: PlainTable = {}) {
  const cluster = await QueueCluster.open(a, b)
  const uid = await cluster.declare('q', a, { arguments: declared })
  const queue = cluster.handle(a, uid)
  return {
    cluster,
    uid,
    queue,
    async publish(messages: { readonly [text: string]: { readonly priority?: number; readonly group?: string } }) {
      for (const [text, { priority, group }] of Object.entries(messages)) {
        const headers = group === undefined ? undefined : plainToTable({ group })
        cluster.publish(a, [queue], text, { properties: { deliveryMode: 2, priority, headers } })
      }
      await cluster.quiet()
    },
  }
}

async function change(cluster: QueueCluster, uid: QueueUid, wanted: PlainTable): Promise<void> {
  const { name } = cluster.record(a, uid)
  cluster.shared.commit({ kind: 'changeQueue', uid, name, arguments: plainToTable(wanted), forgets: false })
  await cluster.quiet()
}

function indexOf(sink: TestSink, text: string): LogIndex {
  return sink.indexes[sink.seen.indexOf(text)] as LogIndex
}

const LEVELS = { low1: { priority: 1 }, high1: { priority: 4 }, low2: { priority: 1 }, high2: { priority: 4 } }

test('a backlog is handed out by priority once its queue has priorities, and what is out stays out', async () => {
  const { cluster, uid, queue, publish } = await open()
  await publish(LEVELS)
  const sink = new TestSink(1)
  consume(queue, sink)
  await cluster.quiet()
  await change(cluster, uid, { 'x-max-priority': 5 })
  sink.give(2)
  await cluster.quiet()
  expect(sink.seen).toEqual(['low1', 'high1', 'high2'])
  queue.settle(indexOf(sink, 'low1'), 'requeue')
  queue.settle(indexOf(sink, 'high1'), 'ack')
  queue.settle(indexOf(sink, 'high2'), 'requeue')
  await cluster.quiet()
  sink.give(9)
  await cluster.quiet()
  expect(sink.seen.slice(3)).toEqual(['high2*', 'low1*', 'low2'])
  expect(sink.cancellation).toBeUndefined()
})

test.each([
  ['no mirror', undefined],
  ['a mirror that is not in sync', '{"ha-mode":"all","ha-sync-mode":"manual"}'],
])('a queue with %s that becomes a quorum queue confirms only what a majority has', async (_, definition) => {
  const { cluster, uid, queue, publish } = await open()
  await publish({ first: {}, second: {} })
  const policy = { vhost: '/', name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition }
  if (definition !== undefined) cluster.shared.commit({ kind: 'setPolicy', ...policy })
  await cluster.quiet()
  cluster.network.port(b).hold(a)
  await change(cluster, uid, { 'x-queue-type': 'quorum' })
  const tracker = new TestTracker()
  cluster.publish(a, [queue], 'third', { tracker })
  expect((await cluster.take(queue)).text).toBe('first')
  expect([tracker.state, cluster.record(a, uid).syncSet]).toEqual(['w', [a]])
  cluster.network.port(b).release(a)
  await elapse(cluster)
  expect([tracker.state, cluster.record(a, uid).syncSet]).toEqual(['a', [a, b]])
})

test.each([
  ['a classic queue', {}],
  ['a quorum queue with groups', { 'x-queue-type': 'quorum', 'x-message-group-key': 'group' }],
  ['a quorum queue', { 'x-queue-type': 'quorum', 'x-single-active-consumer': true }],
])('the backlog of %s has its high priorities in the quorum queue that it becomes', async (_, declared) => {
  const { cluster, uid, queue, publish } = await open(declared)
  await publish({ normal: {}, high1: { priority: 5 } })
  await change(cluster, uid, { 'x-queue-type': 'quorum' })
  await elapse(cluster)
  await publish({ high2: { priority: 5 } })
  const sink = new TestSink(9)
  consume(queue, sink)
  await cluster.quiet()
  expect(sink.seen).toEqual(['high1', 'high2', 'normal'])
})

async function elapse(cluster: QueueCluster): Promise<void> {
  for (let step = 0; step < 50; step += 1) {
    cluster.time.advance(100)
    await cluster.quiet()
  }
}

test.each([
  ['was declared as a quorum queue and then changed', { 'x-queue-type': 'quorum' }],
  ['was converted earlier', {}],
])('a new replica does not hold the confirms of a queue that %s', async (_, declared) => {
  const { cluster, uid, queue, publish } = await open(declared)
  await publish({ first: {} })
  await change(cluster, uid, { 'x-queue-type': 'quorum', 'x-max-length': 9 })
  await elapse(cluster)
  cluster.shared.commit({ kind: 'removeReplica', uid, node: b })
  await cluster.quiet()
  cluster.network.port(b).hold(a)
  cluster.shared.commit({ kind: 'shrinkSyncSet', uid, epoch: cluster.record(a, uid).epoch, node: b })
  cluster.shared.commit({ kind: 'addReplica', uid, node: b })
  await cluster.quiet()
  const tracker = new TestTracker()
  cluster.publish(a, [queue], 'second', { tracker })
  await cluster.quiet()
  expect(tracker.state).toBe('a')
  expect(cluster.record(a, uid)).toMatchObject({ mirrors: [b], syncSet: [a] })
})

test('a converted queue nacks while its new replica is down, and confirms once that has returned', async () => {
  const { cluster, uid, queue, publish } = await open()
  await publish({ first: {} })
  cluster.network.port(b).hold(a)
  await change(cluster, uid, { 'x-queue-type': 'quorum' })
  const tracker = new TestTracker()
  cluster.publish(a, [queue], 'waiting', { tracker })
  cluster.shared.commit({ kind: 'nodeDown', node: b, incarnation: 1 })
  await elapse(cluster)
  expect(tracker.state).toBe('n')
  cluster.publish(a, [queue], 'refused', { tracker })
  await cluster.quiet()
  expect(tracker.state).toBe('nn')
  cluster.network.port(b).release(a)
  const address = { host: b, clusterPort: 1, amqpPort: 2, version: '0', reachableNodes: [] }
  cluster.shared.commit({ kind: 'nodeUp', node: b, incarnation: 2, ...address, featureFlags: FEATURE_FLAG_NAMES })
  await elapse(cluster)
  cluster.publish(a, [queue], 'last', { tracker })
  await elapse(cluster)
  expect(tracker.state).toBe('nna')
  expect(await cluster.texts(queue, 4)).toEqual(['first', 'waiting', 'last', ''])
})

test('without priorities it goes by arrival again', async () => {
  const { cluster, uid, queue, publish } = await open({ 'x-max-priority': 5 })
  await publish(LEVELS)
  expect((await cluster.take(queue)).text).toBe('high1')
  await change(cluster, uid, {})
  expect(await cluster.texts(queue, 4)).toEqual(['low1', 'low2', 'high2', ''])
})

test('a group that is out when its queue gets groups is nobody else s until it is back', async () => {
  const { cluster, uid, queue, publish } = await open()
  const [one, other] = [{ group: 'one' }, { group: 'other' }]
  await publish({ a1: one, a2: one, b1: other, b2: other })
  const [first, second] = [new TestSink(1), new TestSink(0)]
  consume(queue, first)
  consume(queue, second)
  await cluster.quiet()
  await change(cluster, uid, { 'x-message-group-key': 'group' })
  second.give(9)
  await cluster.quiet()
  expect([first.seen, second.seen]).toEqual([['a1'], ['b1', 'b2']])
  queue.settle(indexOf(first, 'a1'), 'ack')
  await cluster.quiet()
  expect(second.seen).toEqual(['b1', 'b2', 'a2'])
})

test('a policy gives a queue in use groups, and a group that is out stays with its consumer', async () => {
  const { cluster, uid, queue, publish } = await open()
  const [one, other] = [{ group: 'one' }, { group: 'other' }]
  await publish({ a1: one, a2: one, b1: other, b2: other })
  const [first, second] = [new TestSink(1), new TestSink(0)]
  consume(queue, first)
  consume(queue, second)
  await cluster.quiet()
  const policy = { vhost: cluster.record(a, uid).vhost, name: 'groups' as PolicyName }
  const definition = '{"message-group-key":"group"}'
  cluster.shared.commit({ kind: 'setPolicy', ...policy, pattern: '', applyTo: 'queues', definition, priority: 0 })
  await cluster.quiet()
  second.give(9)
  await cluster.quiet()
  expect([first.seen, second.seen]).toEqual([['a1'], ['b1', 'b2']])
  queue.settle(indexOf(first, 'a1'), 'ack')
  await cluster.quiet()
  expect(second.seen).toEqual(['b1', 'b2', 'a2'])
})

test('consumers that waited behind the active one take part once the queue lets them, and wait again', async () => {
  const { cluster, uid, queue, publish } = await open({ 'x-single-active-consumer': true })
  const [first, second] = [new TestSink(), new TestSink()]
  consume(queue, first)
  consume(queue, second)
  await change(cluster, uid, {})
  await publish({ m1: {}, m2: {} })
  expect([first.seen.length, second.seen.length]).toEqual([1, 1])
  await change(cluster, uid, { 'x-single-active-consumer': true })
  await publish({ m3: {}, m4: {} })
  expect([first.seen.length, second.seen.length]).toEqual([1, 1]) // What comes next may belong to what they have.
  queue.settle(second.indexes[0] as LogIndex, 'ack')
  await cluster.quiet()
  expect(first.seen.length).toBe(1)
  queue.settle(first.indexes[0] as LogIndex, 'ack')
  await cluster.quiet()
  expect([first.seen.slice(1), second.seen.length]).toEqual([['m3', 'm4'], 1])
})

test('messages can be grouped by their routing keys, and are one line again when all that is out is back', async () => {
  const { cluster, uid, queue } = await open()
  for (const key of ['ann', 'bob', 'ann', 'bob']) {
    cluster.publish(a, [queue], key, { exchange: 'x', routingKey: key, properties: { deliveryMode: 2 } })
  }
  await change(cluster, uid, { 'x-message-group-key': GROUPS_BY_ROUTING_KEY })
  const [first, second] = [new TestSink(1), new TestSink(1)]
  consume(queue, first)
  consume(queue, second)
  await cluster.quiet()
  expect([first.seen, second.seen]).toEqual([['ann'], ['bob']])
  await change(cluster, uid, {})
  second.give(5)
  queue.settle(second.indexes[0] as LogIndex, 'ack')
  await cluster.quiet()
  expect(second.seen).toEqual(['bob'])
  queue.settle(first.indexes[0] as LogIndex, 'ack')
  await cluster.quiet()
  expect(second.seen).toEqual(['bob', 'ann', 'bob'])
})

test('messages keep the time to live that they came with', async () => {
  const { cluster, uid, queue, publish } = await open({ 'x-message-ttl': 100 })
  await publish({ old: {} })
  await change(cluster, uid, { 'x-message-ttl': 1000 })
  await publish({ new: {} })
  cluster.time.advance(500)
  await cluster.quiet()
  expect(await cluster.texts(queue, 2)).toEqual(['new', ''])
})

test('if the node dies at the change, what has been seen is marked in the new order too', async () => {
  const { cluster, uid, queue, publish } = await open()
  await publish(LEVELS)
  const sink = new TestSink(2)
  consume(queue, sink)
  await cluster.quiet()
  expect(sink.seen).toEqual(['low1', 'high1'])
  const disk = new MemoryDisk()
  for (const [name, bytes] of cluster.node(a).disk.files) disk.files.set(name, Buffer.from(bytes))
  await change(cluster, uid, { 'x-max-priority': 5 }) // Of which its log never hears.
  await cluster.boot(a, disk)
  await cluster.quiet()
  const texts = await cluster.texts(cluster.handle(a, uid), 4)
  expect(texts.map((text) => text?.replace('*', ''))).toEqual(['high1', 'high2', 'low1', 'low2'])
  expect([texts[0], texts[2]]).toEqual(['high1*', 'low1*'])
})

test('a queue that gets groups holds back those of unacknowledged messages that are paged out', async () => {
  const cluster = await QueueCluster.paging(a, b)
  const uid = await cluster.declare('q', a)
  const queue = cluster.handle(a, uid)
  const groups = Array.from({ length: 300 }, (_, at) => `g${at}`)
  for (const bytes of [1_000, 32]) {
    for (const routingKey of groups) cluster.publish(a, [queue], `${routingKey}/${bytes}`, { routingKey, bytes })
  }
  cluster.publish(a, [queue], 'free', { routingKey: 'other' })
  const [holder, other] = [new TestSink(groups.length), new TestSink()]
  consume(queue, holder)
  await cluster.quiet()
  await change(cluster, uid, { 'x-message-group-key': GROUPS_BY_ROUTING_KEY })
  consume(queue, other)
  await cluster.quiet()
  expect([holder.seen.length, other.seen]).toEqual([groups.length, ['free']])
  queue.settle(indexOf(holder, 'g7/1000'), 'ack')
  await cluster.quiet()
  expect(other.seen).toEqual(['free', 'g7/32'])
})

test.each([
  ['in memory', QueueCluster.open, undefined],
  ['paged out', QueueCluster.paging, undefined],
  ['on a mirror too', QueueCluster.open, '{"ha-mode":"all"}'],
])(
  'transient messages that are %s survive the restart of a new quorum queue (BACKLOG-1)',
  async (_, start, definition) => {
    const cluster = await start(a, b)
    const policy = { vhost: '/', name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition }
    if (definition !== undefined) cluster.shared.commit({ kind: 'setPolicy', ...policy })
    const uids = [
      await cluster.declare('q', a),
      await cluster.declare('shares', a),
      await cluster.declare('classic', a),
    ]
    const [queue, shares, classic] = uids.map((uid) => cluster.handle(a, uid))
    const texts = Array.from({ length: 40 }, (_, number) => `m${number}`)
    for (const text of texts)
      cluster.publish(a, [queue, shares, classic], text, { persistent: text === 'm5', bytes: 200 })
    await cluster.quiet()
    const unacked = await cluster.take(queue)

    await change(cluster, uids[0], { 'x-queue-type': 'quorum' })
    await cluster.pass(100)
    queue.settle(unacked.index, 'ack')
    await cluster.texts(queue, 2, true)
    await change(cluster, uids[1], { 'x-queue-type': 'quorum' })
    await cluster.pass(100)

    for (const node of [a, b]) {
      const disk = new MemoryDisk()
      for (const [name, bytes] of cluster.node(node).disk.files) disk.files.set(name, Buffer.from(bytes))
      const { recovered } = await MessageLog.open({ disk, crc32, log: SILENT_LOG, nodeId: node, onFailure() {} })
      const counts = uids.map((uid) => recovered.get(uid)?.indexes.length ?? 0)
      expect(counts, `the log of ${node}`).toEqual([37, 40, node === a || definition !== undefined ? 1 : 0])
    }
  },
)
