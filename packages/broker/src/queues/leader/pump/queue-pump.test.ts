import { plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { ledQueue, SELECTIVE } from '../../../../test-support/led-queue.ts'
import { answer, consume, get, QueueCluster, TestSink } from '../../../../test-support/queue-cluster.ts'
import { A } from '../../../../test-support/queue-fakes.ts'

describe('a blocked queue', () => {
  test('delivers only after the last slice', async () => {
    const { queue, cluster, subscribe } = await ledQueue()
    const sink = subscribe(1)
    const countsInSlices = []

    queue.pump.blockForSlices(() => countsInSlices.push(sink.seen.length) < 3)
    cluster.publish(A, [queue], 'm')
    queue.deliverNow()
    await cluster.quiet()

    expect(countsInSlices).toEqual([0, 0, 0])
    expect(sink.seen).toEqual(['m'])
  })

  test.each([
    ['closes', (queue) => queue.close('leaderDown')],
    ['stops', (queue) => queue.stop()],
  ])('abandons its slices when it %s', async (_, end) => {
    const { queue, cluster } = await ledQueue()
    const slice = vi.fn()
    queue.pump.blockForSlices(slice)

    end(queue)
    await cluster.quiet()

    expect(slice).not.toHaveBeenCalled()
    expect(queue.isAtRest).toBe(false)
  })

  test('fails a waiting purge when it loses its leadership', async () => {
    const { queue } = await ledQueue()
    const [purged, done] = answer()
    queue.pump.sliced.block()
    queue.purge(done)

    queue.close('leaderDown')

    expect(purged.error).toBe('leaderDown')
  })
})

test('a get that waits for the watermark fails when the queue closes', async () => {
  const { queue, publish } = await ledQueue()
  await publish('m1', 'm2')
  const got = get(queue)

  queue.close('leaderDown')

  expect(got.text).toBe('error leaderDown')
})

test('a get whose client has gone takes no message', async () => {
  const { queue, publish } = await ledQueue({ durable: false })
  await publish('m')

  queue.get(
    true,
    () => {},
    () => false,
  )

  expect(queue.readyCount).toBe(1)
})

test('a new consumer does not get a message that was due to an earlier one', async () => {
  const { queue, cluster, subscribe } = await ledQueue()
  const earlier = subscribe(1)
  cluster.publish(A, [queue], 'm')

  subscribe(1, { priority: 9 })
  await cluster.quiet()

  expect(earlier.seen).toEqual(['m'])
})

test('statistics include the pending drops', async () => {
  const { queue, publish, change } = await ledQueue()
  const [statistics, done] = answer()
  await publish('m1', 'm2')

  change({ settings: { messagesMax: 1 } })
  queue.statistics(done)

  expect(statistics.value.messagesReady).toBe(1)
})

test('each message expires on time without a request, and counts as dropped', async () => {
  const { queue, cluster, pass, node } = await ledQueue()
  for (const ttlMs of [10, 20]) cluster.publish(A, [queue], 'm', { ttlMs })
  await cluster.quiet()

  await pass(10)
  expect(queue.readyCount).toBe(1)

  await pass(10)
  expect(node.directory.counts.dropped.classic).toEqual({ expired: 2, rejected: 0, overflow: 0, deliveryLimit: 0 })
})

test('deliveries that use up the slice continue later, and a request waits for them', async () => {
  const { queue, cluster, publish, subscribe, node } = await ledQueue({ durable: false })
  const { scheduler } = node.directory.turn
  const [statistics, done] = answer()
  await publish(...Array(40).fill('m'))
  const sink = subscribe(40)
  sink.onDeliver = () => scheduler.charge(scheduler.sliceUnits)

  queue.statistics(done)
  expect(sink.seen.length).toBeLessThan(40)

  await cluster.quiet()
  expect(statistics.value.messagesUnacknowledged).toBe(40)
})

test('quick deliveries are all made at once on request', async () => {
  const { queue, publish, subscribe } = await ledQueue({ durable: false })
  await publish(...Array(40).fill('m'))
  const sink = subscribe(40)

  queue.handle.deliverNow()

  expect(sink.seen).toHaveLength(40)
})

describe('with a paged-out backlog', () => {
  async function open() {
    const cluster = await QueueCluster.paging(A)
    const queue = cluster.node(A).directory.localQueue(await cluster.declare('q', A))
    for (let number = 0; number < 12; number += 1) {
      const properties = { timestamp: 77n, headers: plainToTable({ colour: number === 8 ? 1 : 0 }) }
      cluster.publish(A, [queue], `m${number}`, { bytes: 600, properties })
    }
    await cluster.quiet()
    await cluster.pass(100)
    return { cluster, queue, paging: cluster.node(A).messageLog.paging }
  }

  test('the figures of the queue read nothing from disk', async () => {
    const { queue, paging } = await open()

    expect(queue.operator.contents()).not.toHaveProperty('headTimestamp')
    expect(paging.readCount).toBe(0)
  })

  test.each([
    ['a plain consumer', {}],
    ['a selector', SELECTIVE],
  ])('the disk reads for %s are counted', async (_, options) => {
    const { cluster, queue, paging } = await open()

    consume(queue, new TestSink(), options)
    await cluster.quiet()

    expect(paging.readCount).toBeGreaterThan(1)
    expect(queue.numbers().diskReads).toBe(paging.readCount)
  })

  test.each([
    ['its search is complete', () => {}, ['m8']],
    ['the queue closes', (queue) => queue.close('leaderDown'), []],
  ])('the drain of a selector ends once, when %s', async (_, interrupt, seen) => {
    const { cluster, queue } = await open()
    const sink = new TestSink()
    const seenAtDrains = []
    consume(queue, sink, SELECTIVE)

    sink.handle.afterDeliveries(() => seenAtDrains.push([...sink.seen]))
    interrupt(queue)
    await cluster.quiet()

    expect(seenAtDrains).toEqual([seen])
  })

  test('the queue is idle again after a get', async () => {
    const { cluster, queue } = await open()

    await cluster.take(queue, true)

    expect(queue.isAtRest).toBe(true)
  })

  test('moves keep their order, although a later message is in memory', async () => {
    const { cluster, queue } = await open()
    cluster.publish(A, [queue], 'in memory')
    const indexes = [queue.peek().near(0, false, 1)[0], queue.lastIndex]
    const moved = []

    for (const index of indexes)
      queue.handle.mover.move({ index, targetOf: () => 'nowhere', done: () => moved.push(index) })
    await cluster.quiet()

    expect(moved).toEqual(indexes)
  })
})

test('a queue with slow deliveries yields to its neighbour, and then continues', async () => {
  const { cluster, publish, subscribe, node } = await ledQueue({ durable: false })
  const { scheduler } = node.directory.turn
  const neighbour = cluster.handle(A, await cluster.declare('neighbour', A))
  const other = new TestSink()
  consume(neighbour, other)
  await publish(...Array(40).fill('m'))
  const slow = subscribe(40)
  const countsBefore = []
  slow.onDeliver = () => scheduler.charge(scheduler.sliceUnits)
  other.onDeliver = () => countsBefore.push(slow.seen.length)

  cluster.publish(A, [neighbour], 'm')
  await cluster.quiet()

  expect(countsBefore[0]).toBeLessThan(40)
  expect(slow.seen).toHaveLength(40)
})

test('a message that is due to a consumer is delivered before the order changes', async () => {
  const { queue, cluster, subscribe, change } = await ledQueue()
  const sink = subscribe(1)
  for (const priority of [0, 1, 2]) cluster.publish(A, [queue], `p${priority}`, { properties: { priority } })

  change({ settings: { priorityMax: 5 } })
  sink.give(2)
  await cluster.quiet()

  expect(sink.seen).toEqual(['p0', 'p2', 'p1'])
})

test.each([
  ['an acknowledgement', ({ queue }) => queue.remove(queue.lastIndex)],
  ['a get without acknowledgement', ({ queue, cluster }) => cluster.take(queue, true)],
])('%s reaches the log without further traffic', async (_, remove) => {
  const led = await ledQueue()
  await led.publish('m1', 'm2')

  await remove(led)
  await led.cluster.pass(1_000)
  await led.cluster.boot(A, led.node.disk)

  expect(led.cluster.handle(A, led.uid).readyCount).toBe(1)
})

test.each([
  ['a deletion is pending', (queue) => queue.delete({ ifUnused: false, ifEmpty: false }, () => {})],
  ['its node stops', (queue) => queue.stop()],
  ['a restore withholds a batch', (queue) => queue.pump.notes.withholdUntilMirrored()],
])('a queue is not idle while %s', async (_, begin) => {
  const { queue, cluster } = await ledQueue()
  await cluster.quiet()
  expect(queue.isAtRest).toBe(true)

  begin(queue)
  expect(queue.isAtRest).toBe(false)
})

test.each(['queueDeleted', 'leaderDown'])(
  'a queue that closes with %s leaves no message in the log',
  async (reason) => {
    const { queue, publish, cluster, node, uid } = await ledQueue()
    await publish('m')

    queue.close(reason)
    await cluster.quiet()

    expect(node.messageLog.liveMessages).toBe(0)
    expect(node.directory.stored.bytesOf(uid)).toBe(0)
  },
)

describe('a queue with a blocked dead-lettered message', () => {
  async function open() {
    const table = {
      'x-queue-type': 'quorum',
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': 'dead',
    }
    const led = await ledQueue({ arguments: table })
    const { cluster, queue } = led
    const dead = cluster.handle(
      A,
      await cluster.declare('dead', A, { arguments: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } }),
    )
    cluster.publish(A, [dead], 'filler')
    await led.publish('m')
    queue.settle((await cluster.take(queue)).index, 'discard')
    await cluster.quiet()
    return { ...led, dead }
  }

  test('is not empty for a conditional deletion', async () => {
    const { queue } = await open()
    const [deleted, done] = answer()

    queue.delete({ ifEmpty: true, ifUnused: false }, done)

    expect(deleted.error).toBe('notEmpty')
  })

  test.each([
    ['still sends it after its deletion', (queue) => queue.close('queueDeleted'), 1],
    ['leaves it to the next leader', (queue) => queue.close('leaderDown'), 0],
    ['leaves it to the next start', (queue) => queue.stop(), 0],
  ])('%s', async (_, end, count) => {
    const { queue, cluster, dead } = await open()

    end(queue)
    await cluster.take(dead, true)
    await cluster.pass(1_000)

    expect(dead.readyCount).toBe(count)
  })
})
