import { type NodeId, present } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../../test-support/queue-cluster.ts'
import { returnsNote } from '../records/notes/return-notes.ts'
import { Replica } from './replica/replica.ts'

const COUNT = 24
const [a, b] = ['a', 'b'] as NodeId[]

/** The mirror `b` has the messages, but has missed the requeue of all except the first. A slice has two notes. */
async function missedRequeues() {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  const queue = present(cluster.node('a').directory.localQueue(uid))
  const sink = new TestSink(COUNT)
  consume(queue, sink)
  for (let count = 0; count < COUNT; count += 1) cluster.publish('a', [queue], `m${count}`)
  await cluster.quiet()
  const { indexes } = sink
  queue.settle(indexes[0], 'requeue')
  await cluster.quiet()

  cluster.network.port(a).hold(b)
  for (const index of indexes.slice(1)) queue.settle(index, 'requeue')
  await cluster.quiet()
  for (const { turn } of cluster.nodes) turn.sliceMessages = 128

  const replica = present(cluster.node('b').directory.replica(uid))
  expect(replica.notes.returnsCount).toBe(1)
  const reconnect = () => {
    cluster.network.break(a, b)
    cluster.network.port(a).release(b)
    cluster.network.connect(a, b)
  }
  const stepUntil = async (isDone: () => boolean) => {
    for (let steps = 0; !isDone(); steps += 1) {
      expect(steps).toBeLessThan(2_000)
      if (!(await cluster.step())) cluster.time.advance(10)
    }
  }
  const notesOf = ({ notes }) => new Map(notes.startingWith(returnsNote('')))
  return { cluster, uid, queue, replica, indexes, reconnect, stepUntil, notesOf }
}

test('requeue notes reach a mirror in slices, before its session opens (REQUEUES-1)', async () => {
  const { queue, replica, reconnect, stepUntil, notesOf } = await missedRequeues()
  const { session } = replica
  const counts = [1]
  reconnect()
  await stepUntil(() => {
    counts.push(replica.notes.returnsCount)
    return replica.session !== session
  })

  expect(Math.max(...counts.slice(1).map((count, turn) => count - counts[turn]))).toBeLessThanOrEqual(4)
  expect(notesOf(replica)).toEqual(notesOf(queue))
  expect(replica.notes.returnsCount).toBe(COUNT)
})

test('a note that changes or is deleted after its slice is current on the mirror (REQUEUES-2)', async () => {
  const { cluster, queue, replica, indexes, reconnect, stepUntil, notesOf } = await missedRequeues()
  reconnect()
  await stepUntil(() => replica.notes.returnsCount >= 4)
  queue.note(returnsNote(indexes[1]), '7')
  queue.remove(indexes[2])
  await cluster.pass(2_000)

  expect(replica.notes.get(returnsNote(indexes[1]))).toBe('7')
  expect(notesOf(replica)).toEqual(notesOf(queue))
  expect(replica.notes.returnsCount).toBe(COUNT - 1)
})

test('the note of a message that has left the leader outlasts the message on the mirror (REQUEUES-3)', async () => {
  const { cluster, queue, replica, indexes, reconnect, stepUntil } = await missedRequeues()
  reconnect()
  await stepUntil(() => replica.notes.returnsCount >= 4)
  queue.remove(indexes[0])
  await stepUntil(() => replica.notes.get(returnsNote(indexes[0])) === undefined)
  expect(replica.holds(indexes[0])).toBe(false)

  await cluster.pass(2_000)
  expect(replica.notes.returnsCount).toBe(COUNT - 1)
})

test('a transfer whose lane breaks starts again, and the mirror can then lead with every count', async () => {
  const { cluster, uid, replica, indexes, reconnect, stepUntil } = await missedRequeues()
  reconnect()
  await stepUntil(() => replica.notes.returnsCount >= 4)
  reconnect()
  await cluster.pass(2_000)

  await cluster.commit({ kind: 'transferLeader', uid, to: b })
  await cluster.pass(2_000)
  const { returns } = present(cluster.node('b').directory.localQueue(uid)).machine
  expect(indexes.map((index) => returns.of(index))).toEqual(indexes.map(() => 1))
})

test.each([1, 6, 12])('a failover after %i slices to a waking replica loses no count or flag', async (slices) => {
  const cluster = await QueueCluster.sleeping(2_000, ['a', 'b', 'c'])
  // A quorum queue with requeued messages never falls asleep.
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic', 'delivery-limit': 10 })
  const policy = { vhost: VHOST, name: 'all', pattern: '', applyTo: 'classic_queues', priority: 0, definition }
  await cluster.commit({ kind: 'setPolicy', ...policy })
  const uid = await cluster.declare('q', 'a')
  const queue = cluster.handle('a', uid)
  for (let count = 0; count < COUNT; count += 1) cluster.publish('a', [queue], `m${count}`)
  const indexes = []
  while (indexes.length < COUNT) indexes.push((await cluster.take(queue)).index)
  for (const index of indexes) queue.settle(index, 'requeue')
  await cluster.pass(6_000)
  expect(cluster.node('b').directory.replica(uid)?.isDormant).toBe(true)

  // The twelfth slice is the last. The spy counts those of both mirrors.
  for (const { turn } of cluster.nodes) turn.sliceMessages = 128
  const received = vi.spyOn(Replica.prototype, 'receiveRequeues')
  cluster.publish('a', [cluster.handle('a', uid)], 'wakes the queue')
  for (let steps = 0; received.mock.calls.length < 2 * slices; steps += 1) {
    expect(steps).toBeLessThan(2_000)
    if (!(await cluster.step())) cluster.time.advance(10)
  }
  received.mockRestore()

  cluster.halt(a)
  await cluster.commit({ kind: 'nodeDown', node: a, incarnation: cluster.node(a).incarnation })
  await cluster.pass(6_000)
  const { leader } = cluster.record('b', uid)
  const sink = new TestSink(COUNT)
  consume(cluster.handle(leader, uid), sink)
  await cluster.pass(500)

  const { returns } = present(cluster.node(leader).directory.localQueue(uid)).machine
  expect(sink.seen).toEqual(indexes.map((_, count) => `m${count}*`))
  expect(indexes.map((index) => returns.of(index))).toEqual(indexes.map(() => 1))
})
