/** How a `LocalQueue` opens, follows its record, and ends. */

import { plainToTable } from '@warren/codec'
import { EPOCH_INDEXES, type Epoch, present } from '@warren/kernel'
import { MESSAGE_TIMED } from '@warren/queue'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { ledQueue, SELECTIVE } from '../../../test-support/led-queue.ts'
import { answer, get, TestTracker } from '../../../test-support/queue-cluster.ts'
import { A, B, C, messageOf, type RecordChanges, recordWith } from '../../../test-support/queue-fakes.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import type { LocalQueue } from './local-queue.ts'

const DEDUPLICATING = { arguments: { 'x-message-deduplication': true, 'x-cache-size': 10 } }
const WITH_ID = { properties: { headers: plainToTable({ 'x-deduplication-header': 'x' }) } }
const RETRY = { type: 'all', firstMs: 1000, longestMs: 1000, multiplier: undefined } as const
/** An AMQP 1.0 map of the symbol `k` to true. */
const ANNOTATIONS = Buffer.from([0xc1, 5, 2, 0xa3, 1, 0x6b, 0x41])

afterEach(() => {
  vi.restoreAllMocks()
})

/** The epochs from 2 to `epoch`, all led by `A`. */
function ledUntil(epoch: number): RecordChanges {
  const epochs = Array.from({ length: epoch - 1 }, (_, i) => ({ epoch: (i + 2) as Epoch, leader: A }))
  return { epoch, epochs: epochs as unknown as LocalQueue['record']['epochs'] }
}

describe('a queue that opens', () => {
  async function opened(changes: RecordChanges) {
    const { cluster, node, queue } = await ledQueue()
    const { uid } = node.directory.openUnlisted(recordWith({ ...changes, uid: 900 }, queue.record))
    return { cluster, queue: present(node.directory.localQueue(uid)) }
  }

  test.each([
    [undefined, 1],
    ['connection', 0],
  ])('with the exclusive owner %s logs %i of its persistent messages', async (exclusiveOwner, diskWrites) => {
    const { cluster, queue } = await opened({ exclusiveOwner })
    cluster.publish(A, [queue], 'm')
    expect(queue.numbers().diskWrites).toBe(diskWrites)
  })

  test.each([
    ['paused', { pausedAtMs: 1 }, ''],
    [
      'with groups, and with a mirror that has not answered (DELIVERY-6)',
      { mirrors: [B], settings: { groupKey: 'g' } },
      undefined,
    ],
  ])('%s delivers nothing', async (_name, changes, text) => {
    const { cluster, queue } = await opened({ durable: false, syncSet: [A, B], ...changes })
    cluster.publish(A, [queue], 'm')
    expect(get(queue).text).toBe(text)
  })

  test('with the TTL of a policy records it for the next leader', async () => {
    const { queue } = await opened({ settings: { messageTtlMs: 50 } })
    expect(queue.notes.get(NOTES.ttl)).toContain('50')
  })

  test.each([
    [2, [B], [B], true],
    [3, [B], [B], false],
    [3, [B], [], true],
    [3, [], [], true],
  ])(
    'in epoch %i with the mirrors %j, of which %j were in sync, takes publishes without an epoch: %s',
    async (epoch, mirrors, parted, takesUnfenced) => {
      const { queue } = await opened({ ...ledUntil(epoch), mirrors, parted })
      queue.update(recordWith({ mirrors: [B] }, queue.record))
      expect([queue.takesUnfenced, queue.nextIndex]).toEqual([takesUnfenced, epoch * EPOCH_INDEXES + 1])
    },
  )

  test('after a restart has its ids and annotations, and redelivers without waiting for the disk', async () => {
    const { cluster, node, queue, restart } = await ledQueue(DEDUPLICATING)
    cluster.publish(A, [queue], 'first', WITH_ID)
    queue.annotate((await cluster.take(queue)).index, ANNOTATIONS)
    const bytes = node.directory.account.ofVhost('/').bytesOf('annotations')
    const again = await restart()
    expect([bytes > 0, cluster.node(A).directory.account.ofVhost('/').bytesOf('annotations')]).toEqual([true, bytes])
    cluster.publish(A, [again], 'duplicate', WITH_ID)
    expect([get(again).text, get(again).text]).toEqual(['first*', ''])
  })

  test('as a promoted mirror has the notes of its replica, and redelivers once its mirrors have its watermark', async () => {
    const { cluster, uid, queue, publish, pass } = await ledQueue({ ...DEDUPLICATING, mirrors: [B, C] })
    cluster.publish(A, [queue], 'first', WITH_ID)
    await publish('second')
    await cluster.take(queue)
    cluster.network.port(B).hold(C)
    cluster.shared.commit({ kind: 'transferLeader', uid, to: B })
    await cluster.quiet()
    const promoted = present(cluster.node(B).directory.localQueue(uid))
    const got = await cluster.take(promoted)
    expect([got.text, promoted.admission.idCount, promoted.notes.producers.since]).toEqual([undefined, 1, 1])
    cluster.network.port(B).release(C)
    await cluster.quiet()
    await pass(20)
    expect(got.text).toBe('first*')
  })
})

describe('a changed record', () => {
  test('applies a length limit to the backlog, and an overflow setting to the next publish', async () => {
    const { cluster, queue, change, publish } = await ledQueue()
    await publish('m1', 'm2')
    change({ settings: { messagesMax: 1 } })
    await cluster.quiet()
    expect(queue.readyCount).toBe(1)
    change({ settings: { overflow: 'reject-publish' } })
    const tracker = new TestTracker()
    cluster.publish(A, [queue], 'm3', { tracker })
    expect(tracker.state).toBe('n')
  })

  test('pauses and resumes deliveries', async () => {
    const { cluster, change, publish, subscribe } = await ledQueue()
    const sink = subscribe(9)
    change({ pausedAtMs: 1 })
    await publish('m')
    expect(sink.seen).toEqual([])
    change({ pausedAtMs: undefined })
    await cluster.quiet()
    expect(sink.seen).toEqual(['m'])
  })

  test('keeps the consumers with a selector when it adds message groups', async () => {
    const { queue, change, subscribe } = await ledQueue()
    const sinks = [subscribe(1), subscribe(1, SELECTIVE)]
    change({ settings: { groupKey: 'group' } })
    expect(queue.numbers().consumers).toBe(2)
    expect(sinks.map((sink) => sink.cancellation)).toEqual([undefined, undefined])
  })

  test('with the same order does not make a single active consumer settle its messages first', async () => {
    const { change, publish, subscribe } = await ledQueue({ arguments: { 'x-single-active-consumer': true } })
    const sink = subscribe(9)
    await publish('m1')
    change({ settings: { lazy: true } })
    await publish('m2')
    expect(sink.seen).toEqual(['m1', 'm2'])
  })

  test('with a new epoch of the same leader keeps the delivery watermark', async () => {
    const { queue, change, publish } = await ledQueue()
    await publish('m')
    change(ledUntil(2))
    expect(queue.notes.get(NOTES.delivered)).toBe('2 ')
  })

  test('with message groups makes a mirrored queue wait for its mirrors (DELIVERY-6)', async () => {
    const { cluster, change, publish, subscribe } = await ledQueue({ mirrors: [B] })
    const sink = subscribe(9)
    cluster.network.port(A).hold(B)
    change({ settings: { groupKey: 'group' } })
    await publish('m')
    expect(sink.seen).toEqual([])
  })

  test('does not restart an automatic synchronisation, which an operator may have cancelled', async () => {
    const { queue, change } = await ledQueue({ mirrors: [B] })
    const sync = vi.spyOn(present(queue.mirrors), 'sync')
    change({ settings: { lazy: true } })
    expect(sync).not.toHaveBeenCalled()
  })

  test('with too few replicas in sync refuses only the publishes that are to be confirmed', async () => {
    const { cluster, queue, change } = await ledQueue({ mirrors: [B] })
    change({ settings: { mirroring: { ...present(queue.record.settings.mirroring), minInSync: 3 } } })
    const tracker = new TestTracker()
    cluster.publish(A, [queue], 'confirmed', { tracker })
    cluster.publish(A, [queue], 'unconfirmed')
    expect([tracker.state, queue.readyCount]).toEqual(['n', 1])
  })
})

test('the next leader learns of a changed TTL, and of a high priority', async () => {
  const { cluster, queue, change } = await ledQueue()
  change({ settings: { messageTtlMs: 50 } })
  cluster.publish(A, [queue], 'm', { properties: { priority: 9 } })
  expect([queue.notes.get(NOTES.ttl), queue.notes.get(NOTES.priorities)]).toEqual([expect.stringContaining('50'), '1'])
})

test('a TTL includes the time in transit, and only a TTL of its own marks a message as timed', async () => {
  const { cluster, node, queue, change, pass } = await ledQueue()
  cluster.publish(A, [queue], 'own', { ttlMs: 30 })
  change({ settings: { messageTtlMs: 100 } })
  const delayed = messageOf()
  delayed.waited(60)
  node.directory.dispatcher.publish([queue.handle], 1, delayed, undefined, 0)
  const isTimed: boolean[] = []
  queue.forEachStored(0, (_index, _position, meta) => isTimed.push((meta & MESSAGE_TIMED) !== 0))
  const counts: number[] = []
  for (const ms of [30, 9, 1]) {
    await pass(ms)
    queue.deliverNow()
    counts.push(queue.readyCount)
  }
  expect([isTimed, counts]).toEqual([
    [true, false],
    [1, 1, 0],
  ])
})

test('the figures of a queue include its ready, delayed and unacknowledged messages', async () => {
  const { cluster, queue, change, publish } = await ledQueue()
  expect(queue.estimateNextBytes()).toBe(0)
  change({ settings: { retry: RETRY } })
  await publish('delayed', 'unacked', 'ready1', 'ready2')
  queue.settle((await cluster.take(queue)).index, 'requeue')
  await cluster.take(queue)
  queue.countGotNoAck()
  expect([queue.estimateNextBytes(), queue.storedBytes, queue.numbers().gotNoAck]).toEqual([32, 128, 1])
  const [deleted, done] = answer<number>()
  queue.delete({ ifUnused: false, ifEmpty: false }, done)
  await cluster.quiet()
  expect(deleted.value).toBe(3)
})

test('annotations that exceed their memory are dropped, with one warning', async () => {
  const { cluster, node, queue, publish } = await ledQueue()
  const warn = vi.spyOn(node.directory.publishing.log, 'warn')
  await publish('m1', 'm2')
  const [first, second] = [await cluster.take(queue), await cluster.take(queue)]
  queue.annotate(first.index, ANNOTATIONS)
  expect(warn).not.toHaveBeenCalled()
  node.directory.account.node.setLimit('annotations', 0)
  for (let i = 0; i < 2; i += 1) queue.annotate(second.index, ANNOTATIONS)
  expect([warn.mock.calls.length, queue.notes.startingWith(NOTES.annotations).length]).toEqual([1, 1])
})

test('a purge forgets the ids of its messages, and is written to the log', async () => {
  const { cluster, queue, restart } = await ledQueue(DEDUPLICATING)
  cluster.publish(A, [queue], 'm', WITH_ID)
  await cluster.quiet()
  queue.purge(() => {})
  await cluster.quiet()
  expect([queue.admission.idCount, (await restart()).readyCount]).toEqual([0, 0])
})

test.each([
  [{ ifUnused: true, ifEmpty: false }, 'error unavailable'],
  [{ ifUnused: false, ifEmpty: true }, 'error unavailable'],
  [{ ifUnused: false, ifEmpty: false }, ''],
])('after an unanswered deletion with %j, a get is answered with "%s" (DELETE-2)', async (options, text) => {
  const { cluster, queue } = await ledQueue()
  cluster.shared.isUnavailable = true
  queue.delete(options, () => {})
  await cluster.quiet()
  expect((await cluster.take(queue)).text).toBe(text)
})

describe('a queue that ends', () => {
  const ENDS = {
    deleted: (queue: LocalQueue) => queue.close('queueDeleted'),
    moved: (queue: LocalQueue) => queue.close('leaderDown'),
    stopped: (queue: LocalQueue) => queue.stop(),
  }

  test.each(Object.entries(ENDS))('(%s) releases its selectors, and abandons its moves', async (_name, end) => {
    const { node, queue, change, subscribe } = await ledQueue()
    change({ settings: { selector: 'colour = 2' } })
    subscribe(1, SELECTIVE)
    const abandon = vi.spyOn(queue.operator.mover, 'close')
    end(queue)
    expect([node.directory.account.ofVhost('/').bytesOf('subscription'), abandon.mock.calls.length]).toEqual([0, 1])
  })

  test.each([
    ['queueDeleted', ['m'], 'notFound'],
    ['leaderDown', [], 'leaderDown'],
  ] as const)('with %s makes the deliveries %j, and answers later requests with %s', async (reason, seen, error) => {
    const { cluster, queue, subscribe } = await ledQueue({ durable: false })
    const sink = subscribe(1)
    cluster.publish(A, [queue], 'm')
    queue.close(reason)
    queue.close(reason === 'leaderDown' ? 'queueDeleted' : 'leaderDown')
    expect([sink.seen, sink.cancellation, queue.numbers().consumers]).toEqual([seen, reason, 0])
    const [[page, onPage], [consumers, onConsumers]] = [answer<unknown>(), answer<unknown>()]
    queue.browse(0, 1, onPage)
    queue.consumers(onConsumers)
    expect([page.error, consumers.error]).toEqual([error, 'notFound'])
  })

  test('by moving away releases its messages and annotations, deletes its notes, and is not deleted by a late expiry', async () => {
    const { cluster, node, queue, publish } = await ledQueue()
    await publish('m')
    const { index } = await cluster.take(queue)
    queue.annotate(index, ANNOTATIONS)
    queue.close('leaderDown')
    queue.leaseEnded()
    await cluster.quiet()
    expect([node.directory.account.ofVhost('/').bytesOf('annotations'), queue.notes.all()]).toEqual([0, []])
    expect([node.messageLog.liveMessages, node.directory.isKnown(queue.uid)]).toEqual([0, true])
  })

  test('by a deletion still dead-letters the messages that were rejected', async () => {
    const { cluster, queue, publish } = await ledQueue({
      arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' },
    })
    const dead = await cluster.declare('dead', A)
    await publish('m')
    queue.settle((await cluster.take(queue)).index, 'discard')
    queue.close('queueDeleted')
    await cluster.quiet()
    expect(await cluster.texts(cluster.handle(A, dead), 1)).toEqual(['m'])
  })

  test('by a deletion confirms the publishes that waited for its mirrors', async () => {
    const { cluster, queue } = await ledQueue({ mirrors: [B] })
    const tracker = new TestTracker()
    cluster.network.port(A).hold(B)
    cluster.publish(A, [queue], 'm', { tracker, persistent: false })
    queue.close('queueDeleted')
    expect(tracker.state).toBe('a')
  })

  test('as a mirror keeps its ready and unacknowledged messages, and their ids', async () => {
    const { cluster, node, uid, queue, publish, subscribe } = await ledQueue({ ...DEDUPLICATING, mirrors: [B] })
    const sink = subscribe(1)
    cluster.publish(A, [queue], 'unacked', WITH_ID)
    await publish('ready')
    cluster.network.port(B).hold(A)
    cluster.shared.commit({ kind: 'transferLeader', uid, to: B })
    await cluster.quiet()
    const { size, notes } = present(node.directory.replica(uid))
    expect([size, node.messageLog.liveMessages, notes.startingWith(NOTES.id).length]).toEqual([2, 2, 1])
    expect(sink.cancellation).toBe('leaderDown')
  })

  test('with its node leaves an exact delivery watermark', async () => {
    const { cluster, node, publish, subscribe, restart } = await ledQueue()
    await publish('m1', 'm2')
    subscribe(1)
    node.turn.run() // Writes a watermark that covers the first message.
    expect(await cluster.texts(await restart(), 2)).toEqual(['m1', 'm2'])
  })
})
