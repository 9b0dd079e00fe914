/** Leader changes of queues that take many slices, with other events between the slices. */

import { NodeSnapshot } from '@warren/backup'
import { plainToTable } from '@warren/codec'
import { type Incarnation, type NodeId, present, type QueueName, type QueueUid } from '@warren/kernel'
import type { Command } from '@warren/model'
import { expect, test } from 'vitest'
import { answer, get, QueueCluster, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'

const TEXTS = Array.from({ length: 12 }, (_, i) => `m${i}`)
const QUORUM = { 'x-queue-type': 'quorum' }

/** A quorum queue with `TEXTS`, led by `a`. A slice has two messages. */
async function filled(more = {}) {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const uid = await cluster.declare('q', 'a', { arguments: { ...QUORUM, ...more } })
  for (const text of TEXTS) cluster.publish('a', [cluster.handle('a', uid)], text)
  await cluster.quiet()
  for (const { turn } of cluster.nodes) turn.sliceMessages = 2
  /** All nodes apply the command, and no later turn runs. */
  const apply = async (command: Command): Promise<void> => {
    cluster.shared.commit(command)
    await cluster.shared.step()
  }
  const move = (to: string) => apply({ kind: 'transferLeader', uid, to: to as NodeId })
  const drain = async (node: string, count: number) =>
    (await cluster.texts(cluster.handle(node, uid), count + 1, true)).map((text) => text?.replace('*', ''))
  const live = () => cluster.nodes.map(({ messageLog }) => messageLog.liveMessages)
  return { cluster, uid, apply, move, drain, live }
}

function isLoading(cluster: QueueCluster, node: string, uid: QueueUid): boolean {
  return present(cluster.node(node).directory.localQueue(uid)).machine.stored.unloaded !== undefined
}

test('a publish between two slices follows the backlog, and a get waits for both (QUEUE-12)', async () => {
  const { cluster, uid, move, drain } = await filled()
  await move('b')
  const tracker = new TestTracker()
  cluster.publish('b', [cluster.handle('b', uid)], 'new', { tracker })
  const got = get(cluster.handle('b', uid), true)
  expect(isLoading(cluster, 'b', uid)).toBe(true)
  expect(got.text).toBeUndefined()
  await cluster.quiet()
  expect(tracker.state).toBe('a')
  expect(got.text).toBe('m0')
  expect(got.remaining).toBe(12)
  expect(await drain('b', 12)).toEqual([...TEXTS.slice(1), 'new', ''])
})

test('unloaded messages count towards the length limit', async () => {
  const { cluster, uid, move } = await filled({ 'x-max-length': 12, 'x-overflow': 'reject-publish' })
  await move('b')
  const tracker = new TestTracker()
  cluster.publish('b', [cluster.handle('b', uid)], 'new', { tracker })
  await cluster.quiet()
  expect(tracker.state).toBe('n')
  expect(cluster.node('b').directory.localQueue(uid)?.readyCount).toBe(12)
})

test('a replica that is promoted while it loads hands over all its messages', async () => {
  const { cluster, uid, move } = await filled()
  await move('b')
  expect(cluster.node('a').directory.replica(uid)?.handOver().messages.size).toBe(12)
})

test('a second move before the first is complete loses nothing', async () => {
  const { cluster, move, drain, live } = await filled()
  await move('b')
  await move('c')
  await cluster.quiet()
  expect(await drain('c', 12)).toEqual([...TEXTS, ''])
  cluster.time.advance(100)
  await cluster.quiet()
  expect(live()).toEqual([0, 0, 0])
})

test('the mirrors keep the messages that the new leader has not loaded yet', async () => {
  const { cluster, uid, move, live } = await filled()
  await move('b')
  expect(cluster.node('a').directory.replica(uid)?.size).toBe(12)
  await cluster.quiet()
  expect(live()).toEqual([12, 12, 12])
})

test('a leader lists its unloaded messages among those that its mirrors must keep', async () => {
  const { cluster, uid, move } = await filled()
  const held = present(cluster.node('a').directory.localQueue(uid)).storedRuns()
  await move('b')
  const listed = present(cluster.node('b').directory.localQueue(uid)).storedRuns()
  expect(isLoading(cluster, 'b', uid)).toBe(true)
  expect(listed.total).toBe(12)
  expect(held.without(listed).total).toBe(0)
})

test('a replica drops the messages that are settled before it has loaded them (REPLICA-6)', async () => {
  const { cluster, uid, move, live } = await filled()
  const { directory } = cluster.node('a')
  const held = present(directory.localQueue(uid)).storedRuns()
  await move('b')
  const replica = present(directory.replica(uid))
  expect(replica.size).toBe(12)
  replica.settle(held)
  expect(replica.handOver().messages.size).toBe(0)
  expect(live()[0]).toBe(0)
})

test('a deletion between two slices releases every message and answers a waiting purge', async () => {
  const { cluster, uid, apply, move, live } = await filled()
  await move('b')
  const [purged, done] = answer<number>()
  cluster.handle('b', uid).purge(done)
  await apply({ kind: 'deleteQueue', vhost: VHOST, name: 'q' as QueueName, uid, force: false })
  await cluster.quiet()
  expect(live()).toEqual([0, 0, 0])
  expect(purged.error).toBe('notFound')
})

test('a removed leader releases its messages in slices, and recovers none of them', async () => {
  const { cluster, uid, apply, drain, live } = await filled()
  await apply({ kind: 'removeReplica', uid, node: 'a' as NodeId })
  const a = cluster.node('a')
  a.directory.replica(uid)?.discard(false)
  expect(live()[0]).toBe(10)
  await cluster.quiet()
  expect(live()).toEqual([0, 12, 12])
  expect(await drain('b', 12)).toEqual([...TEXTS, ''])
  a.directory.close()
  await a.messageLog.close()
  expect((await cluster.boot(a.id, a.disk, 2)).messageLog.liveMessages).toBe(0)
})

test.each(['transferLeader', 'removeReplica'])('a sealed backup keeps the backlog after %s', async (kind) => {
  const { cluster, uid, apply, move } = await filled()
  const { directory, metadata } = cluster.node('a')
  const record = cluster.record('a', uid)
  const backup = new NodeSnapshot(directory, cluster.time)
  backup.seal(record, record.epoch)
  backup.endSealing()
  if (kind === 'transferLeader') await move('b')
  else await apply({ kind: 'removeReplica', uid, node: 'a' as NodeId })
  expect(directory.localQueue(uid)).toBeUndefined()
  const reading = present(backup.queue(uid)).read(0, {}, metadata.current) // Before the slices have ended.
  await cluster.quiet()
  expect(await reading).toMatchObject({ ok: true, value: { messages: 12 } })
})

test('a node opens the queues of a failed leader one slice at a time, and at once for a client', async () => {
  const { cluster, uid, apply, drain } = await filled()
  const others = [
    await cluster.declare('r', 'a', { arguments: QUORUM }),
    await cluster.declare('s', 'a', { arguments: QUORUM }),
  ]
  for (const other of ['b', 'c']) cluster.network.break('a' as NodeId, other as NodeId)
  await apply({ kind: 'nodeDown', node: 'a' as NodeId, incarnation: 1 as Incarnation })
  const { directory } = cluster.node('b')
  const open = () => Array.from(directory.localQueues(), (queue) => queue.uid)
  expect(open()).toEqual([uid])
  expect(cluster.handle('b', present(others[1])).kind).toBe('local')
  await cluster.quiet()
  expect(open()).toEqual([uid, others[1], others[0]])
  expect(await drain('b', 12)).toEqual([...TEXTS, ''])
})

test('a leader change passes on unloaded, unacknowledged and newly published messages without loading them', async () => {
  const { cluster, uid, move, drain, live } = await filled()
  const last = present(cluster.node('a').directory.localQueue(uid)).storedRuns()
  await move('b')
  const { machine } = present(cluster.node('b').directory.localQueue(uid))
  const tracker = new TestTracker()
  cluster.publish('b', [cluster.handle('b', uid)], 'new', { tracker })
  expect(machine.claim((last.firsts[0] + 10) as never)).toBe(true)
  expect(machine.stored.ready.size, 'the claimed message is loaded alone (UNLOADED-3)').toBeLessThan(8)
  await move('c')
  expect(cluster.node('b').directory.replica(uid)?.size).toBe(13)
  await cluster.quiet()
  expect(tracker.state, "c never had b's replication session, so it knows that it lacks the publish").toBe('a')
  expect(await drain('c', 13)).toEqual([...TEXTS, 'new', ''])
  cluster.time.advance(100)
  await cluster.quiet()
  expect(live()).toEqual([0, 0, 0])
})

/** A mirrored queue with `TEXTS` has got priorities, and has loaded a slice. The odd messages have the higher priority. */
async function reordering() {
  const cluster = await QueueCluster.open('a', 'b')
  const definition = '{"ha-mode":"all","ha-sync-mode":"automatic"}'
  const policy = { vhost: VHOST, name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition }
  await cluster.commit({ kind: 'setPolicy', ...policy })
  const uid = await cluster.declare('q', 'a')
  const publish = (text: string, priority: number) =>
    cluster.publish('a', [cluster.handle('a', uid)], text, { properties: { priority } })
  for (const [offset, text] of TEXTS.entries()) publish(text, offset % 2)
  await cluster.quiet()
  const held = await cluster.take(cluster.handle('a', uid))
  for (const { turn } of cluster.nodes) turn.sliceMessages = 2
  const apply = async (command: Command): Promise<void> => {
    cluster.shared.commit(command)
    await cluster.shared.step()
  }
  const change = (table: object) =>
    apply({ kind: 'changeQueue', uid, name: 'q' as QueueName, arguments: plainToTable(table), forgets: false })
  await change({ 'x-max-priority': 2 })
  expect(isLoading(cluster, 'a', uid)).toBe(true)
  const drain = async (node: string, count: number) =>
    (await cluster.texts(cluster.handle(node, uid), count + 1, true)).map((text) => text?.replace('*', ''))
  return { cluster, uid, held, publish, apply, change, drain }
}

const ODD = TEXTS.filter((_, offset) => offset % 2 === 1)
const EVEN = TEXTS.filter((_, offset) => offset % 2 === 0)

test('messages that are published or requeued between the slices of a reorder take their places', async () => {
  const { cluster, uid, held, publish, drain } = await reordering()
  publish('same', 1)
  publish('top', 2)
  cluster.handle('a', uid).settle(held.index, 'requeue')
  expect(await drain('a', 14)).toEqual(['top', ...ODD, 'same', ...EVEN, ''])
})

test('a leader change between the slices of a reorder loses nothing', async () => {
  const { cluster, uid, apply, drain } = await reordering()
  await apply({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  expect(cluster.record('b', uid).leader).toBe('b')
  expect(await drain('b', 12)).toEqual([...ODD, ...EVEN, ''])
})

test('a second reorder between the slices of the first applies to all messages', async () => {
  const { change, drain } = await reordering()
  await change({})
  expect(await drain('a', 11)).toEqual([...TEXTS.slice(1), ''])
})

test('a deletion between the slices of a reorder releases every message', async () => {
  const { cluster, uid, apply } = await reordering()
  await apply({ kind: 'deleteQueue', vhost: VHOST, name: 'q' as QueueName, uid, force: false })
  await cluster.quiet()
  expect(cluster.nodes.map(({ messageLog }) => messageLog.liveMessages)).toEqual([0, 0])
})

test('a stop between the slices of a reorder leaves all messages in the log', async () => {
  const { cluster } = await reordering()
  const a = cluster.node('a')
  a.directory.close()
  await a.messageLog.close()
  await cluster.quiet()
  expect(a.messageLog.liveMessages).toBe(12)
})
