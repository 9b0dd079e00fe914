import { present, EPOCH_INDEXES as RANGE, SILENT_LOG } from '@warren/kernel'
import { lastRangeOf, RANGES_USABLE } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { consume, QueueCluster, TestSink, TestTracker } from '../../../../test-support/queue-cluster.ts'
import { A, recordWith } from '../../../../test-support/queue-fakes.ts'
import { IndexReservations, indexAfterTakeover } from './index-reservations.ts'

const REVIEW_MS = 1_000
const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }

/** A queue that A leads, in a cluster with the nodes b and c. */
async function queueOnThree(declaration = {}, dormantAfterMs = Number.POSITIVE_INFINITY) {
  const cluster = await QueueCluster.sleeping(dormantAfterMs, [A, 'b', 'c'])
  const uid = await cluster.declare('q', A, declaration)
  const tracker = new TestTracker()
  const leading = (node = A) => cluster.handle(node, uid).awake()
  return {
    cluster,
    uid,
    tracker,
    leading,
    record: () => present(cluster.shared.committed.queueByUid(uid)),
    send: (node: string, text: string) => cluster.publish(node, [cluster.handle(node, uid)], text, { tracker }),
    /** As if the queue had carried the messages up to `index`. */
    async ageTo(index: number, node = A): Promise<void> {
      leading(node).machine.skipTo(index)
      await cluster.pass(REVIEW_MS)
    },
  }
}

describe.each([
  ['a transient queue', { durable: false }],
  ['a durable queue', {}],
  ['a quorum queue', QUORUM],
])('%s', (_, declaration) => {
  test('continues into its next ranges without an effect on clients (RESERVE-1)', async () => {
    const { cluster, uid, tracker, record, send, ageTo } = await queueOnThree(declaration)
    const sink = new TestSink()
    consume(cluster.handle('b', uid), sink)
    const sent: string[] = []
    for (const range of [1, 2, 3]) {
      await ageTo((range + 0.5) * RANGE - 1)
      expect(lastRangeOf(record()), 'half a range remains').toBe(range)
      for (const index of [(range + 0.5) * RANGE, (range + 1) * RANGE - 2]) {
        for (const node of ['c', 'c', 'c']) {
          sent.push(`m${sent.length}`)
          send(node, sent.at(-1))
        }
        await ageTo(index) // The publishes are in flight meanwhile.
      }
    }

    expect(lastRangeOf(record())).toBe(4)
    expect(record().epoch).toBe(1)
    expect(tracker.state).toBe('a'.repeat(sent.length))
    expect(sink.seen).toEqual(sent)
    expect(sink.cancellation).toBeUndefined()
  })

  test('refuses publishes before its range ends without a quorum, and recovers (RESERVE-2)', async () => {
    const { cluster, uid, tracker, leading, send, ageTo } = await queueOnThree(declaration)
    cluster.shared.isUnavailable = true
    await ageTo(1.5 * RANGE)
    await ageTo(2 * RANGE - 2 ** 28 - 1)
    send(A, 'accepted')
    await cluster.pass(REVIEW_MS)
    send('b', 'refused')
    cluster.publish(A, [leading()], 'dropped')
    await cluster.pass(REVIEW_MS)
    expect(tracker.state).toBe('an')
    expect(leading().admission.askAll({ count: 1, bodyBytes: 1 }), 'a commit').toBe('unsafe')
    expect(cluster.node(A).logLines.filter((line) => line.startsWith('error queue cannot reserve'))).toHaveLength(1)
    expect(await cluster.texts(cluster.handle(A, uid), 2, true)).toEqual(['accepted', ''])

    cluster.shared.isUnavailable = false
    await cluster.pass(REVIEW_MS)
    send('b', 'accepted again')
    await cluster.quiet()

    expect(tracker.state).toBe('ana')
  })
})

test('a queue that wakes stays open until its reservation is committed (RESERVE-1)', async () => {
  const { cluster, uid, leading, record } = await queueOnThree({}, 100)
  cluster.shared.isUnavailable = true
  leading().machine.skipTo(1.5 * RANGE)
  await cluster.pass(REVIEW_MS / 2)
  expect(cluster.handle(A, uid).dormant, 'it has fallen asleep before its review').toBeDefined()
  leading()
  await cluster.pass(10_000)
  cluster.shared.isUnavailable = false
  await cluster.pass(10_000)

  expect(lastRangeOf(record())).toBe(2)
  expect(cluster.handle(A, uid).dormant).toBeDefined()
})

test('a queue that is several ranges ahead reserves them all, and refuses nothing meanwhile (RESERVE-3)', async () => {
  const { cluster, tracker, record, send, ageTo } = await queueOnThree(QUORUM)
  cluster.shared.isUnavailable = true
  await ageTo(5.25 * RANGE)
  send(A, 'accepted')
  cluster.shared.isUnavailable = false
  await cluster.pass(REVIEW_MS)

  expect(tracker.state).toBe('a')
  expect(lastRangeOf(record())).toBe(5)
})

test('a queue that is not in the metadata needs no reservation (RESERVE-6)', () => {
  const record = recordWith({})
  const propose = vi.fn()
  const reservations = new IndexReservations({ current: { queueByUid: () => undefined }, propose }, SILENT_LOG)
  const queue = { record, lastIndex: 0, admission: { isOutOfIndexes: false }, pins: 0 }
  for (const ranges of [1.5, 3, 4]) reservations.review(Object.assign(queue, { lastIndex: ranges * RANGE }))

  expect(propose).not.toHaveBeenCalled()
  expect(queue.admission.isOutOfIndexes).toBe(false)
})

test.each([
  ['has reserved its ranges (RANGE-1)', false],
  ['is beyond its ranges (RESERVE-5)', true],
])('the successor of a leader that %s assigns none of its indexes again', async (_, isUnreserved) => {
  const { cluster, uid, tracker, leading, record, send, ageTo } = await queueOnThree(QUORUM)
  cluster.shared.isUnavailable = isUnreserved
  await ageTo(4.25 * RANGE)
  send(A, 'replicated')
  await cluster.quiet()
  cluster.network.break(A, 'b')
  cluster.network.break(A, 'c')
  for (let count = 0; count < 100; count += 1) cluster.publish(A, [leading()], 'only on the leader')
  await cluster.quiet()
  const { lastIndex } = leading()

  await cluster.commit({ kind: 'transferLeader', uid, to: 'b' })

  expect(record().leader).toBe('b')
  expect(tracker.state).toBe('a')
  expect(leading('b').nextIndex).toBeGreaterThan(lastIndex)
})

test('a dormant successor keeps the same distance (RESERVE-5)', async () => {
  const { cluster, uid, leading, send } = await queueOnThree({}, 100)
  cluster.shared.isUnavailable = true
  leading().machine.skipTo(4 * RANGE)
  send(A, 'logged')
  await cluster.quiet()
  const { directory, messageLog, disk } = cluster.node(A)
  directory.close()
  await messageLog.close()

  await cluster.boot(A, disk)
  await cluster.quiet()

  expect(cluster.handle(A, uid).dormant.lastIndex).toBeGreaterThan(4 * RANGE + 2 ** 25)
})

test('two successive leaders that know the same last index start far apart (RESERVE-5)', () => {
  const [second, third] = [2, 3].map((epoch) => indexAfterTakeover(recordWith({ epoch }), 9 * RANGE))

  expect(third - second).toBeGreaterThanOrEqual(2 ** 25)
})

test.each([2, 63, 64, 1000])('epoch %i starts at its base if half a range was left (RESERVE-5)', (epoch) => {
  expect(indexAfterTakeover(recordWith({ epoch }), (epoch - 0.5) * RANGE)).toBe(epoch * RANGE)
})

test('a queue that has used all ranges refuses publishes, and keeps its messages through a restart (RANGE-3)', async () => {
  const { cluster, uid, queue, publish, restart } = await ledQueue()
  await publish('first')
  queue.machine.skipTo((RANGES_USABLE - 0.5) * RANGE)
  await publish('last')
  await cluster.pass(REVIEW_MS)

  const recovered = await restart()
  const tracker = new TestTracker()
  cluster.publish(A, [recovered], 'refused', { tracker })
  await cluster.quiet()

  expect(tracker.state).toBe('n')
  expect(await cluster.texts(cluster.handle(A, uid), 3)).toEqual(['first', 'last', ''])
})
