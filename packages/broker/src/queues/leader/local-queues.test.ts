import { plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../test-support/led-queue.ts'
import { answer, VHOST } from '../../../test-support/queue-cluster.ts'
import { A, contentOf, messageOf } from '../../../test-support/queue-fakes.ts'
import { sleepingQueue, WITH_ID } from '../../../test-support/sleeping-queue.ts'
import { SEQUENCE_HEADER } from '../../publishing/sequence-header.ts'

function committed(sender, sequence) {
  const message = messageOf(contentOf({ [SEQUENCE_HEADER]: `${sender}.0 ${sequence} 1` }))
  message.markAsCommitted()
  return message
}

describe('a message of a transactional exchange', () => {
  test('is delivered only once it is safe, in every turn (DELIVERY-8)', async () => {
    const { queue, cluster, subscribe, uid } = await ledQueue()
    const sink = subscribe(5)

    for (const sequence of [1, 2]) {
      queue.handle.commits.write(committed(uid, sequence), false)
      queue.deliverNow()
      expect(sink.seen).toHaveLength(sequence - 1)

      await cluster.quiet()
      expect(sink.seen).toHaveLength(sequence)
      expect(queue.pump.isAtRest).toBe(true)
    }
  })

  test('is recognised after a restart if its exchange exists, or is not known here yet', async () => {
    const { queue, cluster, restart, uid } = await ledQueue()
    const senders = [uid, uid + 1_000, uid + 2_000]
    for (const sender of senders) queue.handle.commits.write(committed(sender, 1), false)
    await cluster.quiet()

    const recovered = await restart()

    for (const sender of senders) expect(recovered.admit(committed(sender, 1), true)).toBe('duplicate')
  })
})

test.each([
  [false, 50],
  [true, 0],
])('a reservation counts against the vhost unless it is staged (%s)', async (isStaged, bytes) => {
  const { queue, node } = await ledQueue()
  const add = vi.spyOn(node.directory.stored, 'addOutsideQueues')
  const counted = () => add.mock.calls.reduce((sum, [, , added]) => sum + added, 0)

  const reservation = queue.handle.commits.reserve({ count: 1, bodyBytes: 10, recordBytes: 50, isStaged })
  expect(counted()).toBe(bytes)

  reservation.release()
  expect(counted()).toBe(0)
})

test('the selector of a queue filters its publishes', async () => {
  const { queue, cluster, change } = await ledQueue()
  change({ settings: { selector: 'colour = 1' } })

  for (const colour of [0, 1])
    cluster.publish(A, [queue], `m${colour}`, { properties: { headers: plainToTable({ colour }) } })

  expect(await cluster.texts(queue, 2)).toEqual(['m1', ''])
})

test('a quorum queue makes the transient message of another node persistent', async () => {
  const { queue } = await ledQueue({ arguments: { 'x-queue-type': 'quorum' } })
  const message = messageOf(contentOf(), false)

  queue.admit(message, true)

  expect(message.isPersistent).toBe(true)
})

test('the ids of an open queue are charged to its vhost', async () => {
  const { queue, cluster, node } = await ledQueue({ arguments: { 'x-message-deduplication': true } })
  cluster.publish(A, [queue], 'm', WITH_ID)

  await cluster.pass(1_000)

  expect(node.directory.account.ofVhost(VHOST).bytesOf('deduplication')).toBeGreaterThan(0)
})

test.each([
  ['an open', Number.POSITIVE_INFINITY],
  ['a dormant', 20],
])('%s queue has a trend until it is deleted', async (_, dormantAfterMs) => {
  const { cluster, uid, handle, publish, directory } = await sleepingQueue({}, { dormantAfterMs })
  handle.awake()
  await publish('m')
  cluster.time.advance(10_000)
  expect(directory.counts.trends.of(uid)).toBeDefined()

  await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: false })
  expect(directory.counts.trends.of(uid)).toBeUndefined()
})

test('a stopping node deletes no queue, and expires no message', async () => {
  const { queue, node, publish, pass } = await ledQueue({ arguments: { 'x-message-ttl': 50 } })
  const [deleted, done] = answer()
  await publish('m')

  node.directory.close()
  queue.delete({ ifUnused: false, ifEmpty: false }, done)
  await pass(50)

  expect(deleted.error).toBe('leaderDown')
  expect(queue.readyCount).toBe(1)
})

test('a queue in steady use does not fall asleep between two uses', async () => {
  const { cluster, handle, publish, directory } = await sleepingQueue()
  handle.awake()

  for (let round = 0; round < 3; round += 1) {
    await publish('m')
    await cluster.take(handle, true)
    await cluster.pass(10)
  }

  expect(directory.dormant.counts.sleeps).toBe(0)
})

test('each kind of use adds to the activity of a queue', async () => {
  const { queue, cluster, publish, subscribe, change } = await ledQueue()
  change({ settings: { messagesMax: 2, overflow: 'reject-publish' } })
  const uses = {
    'empty get': () => cluster.take(queue),
    publish: () => publish('m1', 'm2'),
    refusal: () => publish('m3'),
    get: () => cluster.take(queue),
    delivery: () => subscribe(1),
    acknowledgement: () => queue.settle(queue.lastIndex, 'ack'),
  }

  for (const [name, use] of Object.entries(uses)) {
    const before = queue.activity
    await use()
    await cluster.quiet()
    expect(queue.activity, name).toBeGreaterThan(before)
  }
})

test.each([
  [
    'a publish',
    ({ cluster, queue }, bytes) =>
      () =>
        cluster.publish(A, [queue], 'm', { bytes }),
  ],
  [
    'a delivery',
    ({ cluster, queue, subscribe }, bytes) => {
      subscribe(1)
      cluster.publish(A, [queue], 'm', { bytes })
      return () => queue.deliverNow()
    },
  ],
  [
    'a selector',
    ({ queue, change }, bytes) => {
      change({ settings: { selector: 'colour = 1' } })
      return () => queue.admit(messageOf(contentOf({ padding: 'x'.repeat(bytes) })), true)
    },
  ],
])('%s uses more of a slice for a larger message', async (_, prepare) => {
  const led = await ledQueue({ durable: false })
  const { scheduler } = led.node.directory.turn

  const [smallUnits, largeUnits] = [32, 60_000].map((bytes) => {
    const act = prepare(led, bytes)
    const before = scheduler.units
    act()
    return scheduler.units - before
  })

  expect(smallUnits).toBeGreaterThan(0)
  expect(largeUnits).toBeGreaterThan(smallUnits)
})

test('cancelling a consumer again does not postpone the expiry of its queue', async () => {
  const { queue, subscribe, pass } = await ledQueue({ arguments: { 'x-expires': 100 } })
  const { handle } = subscribe(1)
  handle.cancel(() => {})
  await pass(60)
  expect(queue.isClosed).toBe(false)

  handle.cancel(() => {})
  await pass(40)

  expect(queue.isClosed).toBe(true)
})

test('a get that waits renews the queue when it arrives, and again when it is answered', async () => {
  const { queue, pass } = await ledQueue({ arguments: { 'x-expires': 100 } })
  queue.pump.sliced.block()
  await pass(60)

  queue.get(true, () => {})
  await pass(60)
  queue.pump.sliced.unblock()
  await pass(60)

  expect(queue.isClosed).toBe(false)
})

test('a queue that wakes while its node stops is stopped too', async () => {
  const { handle, directory } = await sleepingQueue()

  directory.close()

  expect(handle.awake().pump.isStopped).toBe(true)
})

test('a queue that was paused while dormant delivers nothing when it wakes', async () => {
  const { handle, publish, cluster } = await sleepingQueue()
  await publish('m')

  handle.record = { ...handle.record, pausedAtMs: 1 }

  expect(await cluster.texts(handle, 1)).toEqual([''])
})

test('a queue lists the messages after an index, and knows which are transient', async () => {
  const { queue, cluster } = await ledQueue()
  const first = queue.nextIndex
  for (const persistent of [true, true, false]) cluster.publish(A, [queue], 'm', { persistent })
  const areTransient = []

  queue.forEachStored(first, (index, position) => areTransient.push(queue.transientPositionOf(index) === position))

  expect(areTransient).toEqual([false, true])
})
