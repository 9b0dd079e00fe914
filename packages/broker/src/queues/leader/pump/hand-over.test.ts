import type { NodeId, QueueUid } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../../test-support/queue-cluster.ts'

const [a, b, c] = ['a', 'b', 'c'] as NodeId[]

const CHANGES = {
  move(cluster: QueueCluster, uid: QueueUid): void {
    cluster.shared.commit({ kind: 'moveQueue', uid, node: b })
  },
  'drain without an in-sync mirror'(cluster: QueueCluster): void {
    cluster.shared.commit({ kind: 'setDraining', node: a, incarnation: cluster.node(a).incarnation, isDraining: true })
    const definition = '{"ha-mode":"exactly","ha-params":2,"ha-sync-mode":"automatic"}'
    const policy = { vhost: '/', name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition }
    cluster.shared.commit({ kind: 'setPolicy', ...policy })
  },
}

test.each([
  ['move', a],
  ['move', b],
  ['move', c],
  ['drain without an in-sync mirror', c],
] as const)('a %s delivers nothing twice to a no_ack consumer on node %s (HANDOVER-1)', async (change, node) => {
  const cluster = await QueueCluster.open(a, b, c)
  const uid = await cluster.declare('q', a)
  const texts = Array.from({ length: 300 }, (_, number) => `m${number}`)
  for (const text of texts) cluster.publish(a, [cluster.handle(a, uid)], text)
  const sink = new TestSink(0)
  consume(cluster.handle(node, uid), sink, { noAck: true, prefetch: 0, usesCredit: node !== a })
  await cluster.quiet()

  // The consumer takes a message in every step of the change.
  CHANGES[change](cluster, uid)
  for (let step = 0; step < 200 && sink.cancellation === undefined; step += 1) {
    sink.give(1)
    sink.handle.setCredit?.(sink.credit)
    cluster.time.advance(1)
    await cluster.step()
  }
  await cluster.quiet()
  expect(cluster.record(b, uid).leader).toBe(b)
  expect(sink.seen.length, 'deliveries before the change').toBeGreaterThan(0)

  const next = new TestSink()
  consume(cluster.handle(node, uid), next, { noAck: true })
  await cluster.quiet()
  expect([...sink.seen, ...next.seen].map((text) => text.replace('*', ''))).toEqual(texts)
})

test('deliveries continue if the leader does not change after all (HANDOVER-2)', async () => {
  const cluster = await QueueCluster.open(a, b)
  const uid = await cluster.declare('q', a, { arguments: { 'x-queue-type': 'quorum' } })
  const sink = new TestSink()
  consume(cluster.handle(a, uid), sink, { noAck: true })
  const prepared = cluster.node(a).directory.localQueue(uid).operator.prepareHandOver()
  cluster.publish(a, [cluster.handle(a, uid)], 'waits')
  await cluster.pass(1_000)
  await prepared
  expect(sink.seen).toEqual([])

  await cluster.pass(2_100)
  expect(sink.seen).toEqual(['waits'])
})

test('deliveries wait while a drain has yet to reach the queue (HANDOVER-1)', async () => {
  const cluster = await QueueCluster.open(a, b)
  const uid = await cluster.declare('q', a, { arguments: { 'x-queue-type': 'quorum' } })
  const sink = new TestSink()
  consume(cluster.handle(a, uid), sink, { noAck: true })
  cluster
    .node(a)
    .directory.localQueue(uid)
    .prepareHandOver(() => {})
  cluster.publish(a, [cluster.handle(a, uid)], 'waits')
  const unfinished = vi.spyOn(cluster.node(a).metadata.current, 'unfinished', 'get').mockReturnValue({})
  await cluster.pass(5_000)
  expect(sink.seen).toEqual([])

  unfinished.mockRestore()
  await cluster.pass(1_000)
  expect(sink.seen).toEqual(['waits'])
})
