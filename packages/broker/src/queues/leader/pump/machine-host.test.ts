import { fieldToPlain, readContentHeader } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { A, B } from '../../../../test-support/queue-fakes.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'

function deliveryCountOf(source, start) {
  const header = readContentHeader(source, start, 'x-delivery-count')
  return header && Number(fieldToPlain(header))
}

describe('the header x-delivery-count', () => {
  test.each([
    ['quorum', 'requeue', 32, true, 1, false],
    ['quorum', 'release', 32, true, 1, false],
    ['classic', 'requeue', 32, true, undefined, false],
    ['quorum', 'requeue', 70_000, true, 1, true],
    ['quorum', 'requeue', 70_000, false, 1, false],
  ])(
    'of a %s queue after a %s of %i bytes (separate headers accepted: %s) is %s',
    async (type, outcome, bytes, acceptsFront, count, hasFront) => {
      const { queue, cluster, subscribe } = await ledQueue({ arguments: { 'x-queue-type': type } })
      const deliveries = []
      cluster.publish(A, [queue], 'm', { bytes })
      queue.settle((await cluster.take(queue)).index, outcome)

      Object.assign(subscribe(1), {
        acceptsFront,
        deliver(_index, _redelivered, source, start, _end, _isStored, _ttlMs, front) {
          deliveries.push({
            count: front ? deliveryCountOf(front, 0) : deliveryCountOf(source, start),
            hasFront: front !== undefined,
          })
        },
      })
      await cluster.quiet()

      expect(deliveries).toEqual([{ count, hasFront }])
    },
  )

  test('is 0 in the first get from a quorum queue', async () => {
    const { queue, cluster, publish } = await ledQueue({ arguments: { 'x-queue-type': 'quorum' } })
    const counts = []
    await publish('m')

    queue.get(true, ({ value }) => counts.push(deliveryCountOf(value.source, value.contentStart)))
    await cluster.quiet()

    expect(counts).toEqual([0])
  })
})

test.each([true, false])('the notes of a requeued message end with it (durable: %s)', async (durable) => {
  const { queue, cluster, publish, change } = await ledQueue({ durable })
  const emptyMap = Buffer.from([0xc1, 1, 0])
  change({ settings: { deliveryLimit: 5 } })
  await publish('m')
  const { index } = await cluster.take(queue)
  queue.settle(index, 'requeue')
  await cluster.take(queue)
  queue.annotate(index, emptyMap)
  expect(queue.notes.get(NOTES.returns + index)).toBe('1')

  queue.settle(index, 'ack')
  await cluster.quiet()
  expect(queue.notes.all()).toEqual([])
})

test('a queue that has left the node recovers none of its messages there', async () => {
  const { queue, publish, restart, cluster } = await ledQueue()
  await publish('acknowledged', 'ready')
  queue.settle((await cluster.take(queue)).index, 'ack')

  queue.close('leaderDown')
  await cluster.quiet()

  expect((await restart()).readyCount).toBe(0)
})

test('an acknowledgement frees the stored bytes, and the copy on the mirror', async () => {
  const { queue, publish, cluster, node, uid } = await ledQueue({ mirrors: [B] })
  await publish('m')
  const { index } = await cluster.take(queue)
  expect(node.directory.stored.bytesOf(uid)).toBeGreaterThan(32)

  queue.settle(index, 'ack')
  await cluster.quiet()
  await cluster.pass(100) // Settlements reach a mirror with a delay.
  expect(node.directory.stored.bytesOf(uid)).toBe(0)
  expect(cluster.node(B).directory.replicaSize(uid)).toBe(0)
})

test('the storage totals learn which part of a queue waits for a dead-letter target', async () => {
  const table = {
    'x-dead-letter-exchange': '',
    'x-dead-letter-routing-key': 'dead',
    'x-delayed-retry-type': 'all',
    'x-delayed-retry-min': 1_000,
  }
  const { queue, publish, cluster, node, uid, subscribe } = await ledQueue({ arguments: table })
  await cluster.declare('dead', A)
  const report = vi.spyOn(node.directory.stored, 'setDeadLetters')
  const sink = subscribe(3)
  await publish('delayed', 'rejected', 'unacknowledged', 'ready')

  queue.settle(sink.indexes[0], 'requeue')
  queue.settle(sink.indexes[1], 'discard')
  expect(queue.handle.commits.isRemovable(sink.indexes[1])).toBe(false)
  await cluster.quiet()

  const others = { count: 3, bodyBytes: 96 }
  expect(report).toHaveBeenCalledWith(uid, { count: 1, bodyBytes: 32 }, others)
  expect(report).toHaveBeenLastCalledWith(uid, { count: 0, bodyBytes: 0 }, others)
})

test('a backup does not wait for the departures of an open queue', async () => {
  const { queue } = await ledQueue()
  const act = vi.fn()

  queue.departures.whenDeparturesReported(act)

  expect(act).toHaveBeenCalledTimes(1)
  expect(queue.departures.hasUnreportedDepartures).toBe(false)
})
