/** Node `b` publishes to queues that `a` leads, and that `b` and `c` mirror. */
import { plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'
import { REFERENCED_BYTES_MAX } from './message-references.ts'

const BYTES = 100_000

async function open(names = ['q'], table = {}) {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  for (const name of names) {
    const facts = { ...flags, arguments: plainToTable(table), leader: 'a', mirrors: ['b', 'c'] }
    await cluster.commit({ kind: 'declareQueue', vhost: VHOST, name, ...facts })
  }
  const uids = names.map((name) => cluster.shared.committed.queue(VHOST, name).uid)
  const tracker = new TestTracker()

  async function publish(texts, options = {}) {
    const handles = uids.map((uid) => cluster.handle('b', uid))
    for (const text of texts) cluster.publish('b', handles, text, { tracker, ...options })
    await cluster.quiet()
  }

  /** The heads and contents of a node's copy, by index. */
  function records(node, uid = uids[0]) {
    const { directory, messageLog } = cluster.node(node)
    const copy = directory.replica(uid) ?? directory.localHandle(uid).queue
    const { firsts, counts } = copy.storedRuns()
    const indexes = [...firsts].flatMap((first, run) => Array.from({ length: counts[run] }, (_, i) => first + i))
    return indexes.map((index) => {
      messageLog.locate(copy.positionOf(index))
      const { buffer, recordStart, contentEnd } = messageLog.located
      return [index, buffer.toString('base64', recordStart, contentEnd)]
    })
  }

  const { references } = cluster.node('b').directory
  return { cluster, uids, uid: uids[0], tracker, publish, records, references, fromLeader: cluster.network.port('a') }
}

/** The next reference names a publish that the buffer lacks. */
function missNext(references) {
  const resolve = references.resolve.bind(references)
  vi.spyOn(references, 'resolve').mockImplementationOnce((uid, _sequence, bytes) => resolve(uid, 0, bytes))
}

test('the leader sends the content only to the other mirror (REFERENCE-1)', async () => {
  const { cluster, publish, records, tracker, fromLeader } = await open()
  fromLeader.hold('b')
  fromLeader.hold('c')
  await publish(['one'], { bytes: BYTES })
  expect(fromLeader.bytesTo('b')).toBeLessThan(1_000)
  expect(fromLeader.bytesTo('c')).toBeGreaterThan(BYTES)

  fromLeader.release('b')
  fromLeader.release('c')
  await cluster.quiet()
  expect(tracker.state).toBe('a')
  expect(records('b')).toEqual(records('a'))
})

test.each([
  ['a transient message', { persistent: false }],
  ['a TTL and a priority', { properties: { expiration: '60000', priority: 3 } }],
  ['a large message with BCC keys', { hiddenKeys: ['k'.repeat(200), 'l'.repeat(20)], bytes: BYTES }],
  ['an extension', { extension: 'mqtt' }],
  ['a publish without a confirm', { tracker: undefined }],
])("the mirror stores the leader's record of %s (REFERENCE-2)", async (_, options) => {
  const { cluster, publish, records, references, fromLeader } = await open()
  fromLeader.hold('b')
  await publish(['one', 'two'], options)
  cluster.time.advance(5) // The publishes age in their buffer.
  fromLeader.release('b')
  await cluster.quiet()

  expect(references.counts).toEqual({ resolved: 2, missed: 0 })
  expect(records('b')).toHaveLength(2)
  expect(records('b')).toEqual(records('a'))
})

test('the queues of a fan-out take their messages from one shared body', async () => {
  const { publish, records, references, uids } = await open(['q', 'r', 's'])
  await publish(['one', 'two'], { bytes: BYTES })

  expect(references.counts).toEqual({ resolved: 6, missed: 0 })
  for (const uid of uids) expect(records('b', uid)).toEqual(records('a', uid))
})

test('a very large message is sent with its content', async () => {
  const { publish, references, tracker } = await open()
  await publish(['one'], { bytes: REFERENCED_BYTES_MAX })

  expect(tracker.state).toBe('a')
  expect(references.counts.resolved).toBe(0)
})

test('a reference that is lost with its lane is replaced by the content', async () => {
  const { cluster, publish, records, references, tracker, fromLeader } = await open()
  fromLeader.hold('b')
  await publish(['one', 'two'])
  cluster.network.break('a', 'b')
  cluster.network.connect('a', 'b')
  await cluster.quiet() // The mirror gets no reference while it catches up (DEFERRED-3).
  await publish(['three'])

  expect(tracker.state).toBe('aaa')
  expect(references.counts).toEqual({ resolved: 1, missed: 0 })
  expect(records('b')).toEqual(records('a'))
})

test('a publish that was resolved is intact when it is resent to the next leader', async () => {
  const { cluster, publish, records, tracker, uid, fromLeader } = await open()
  fromLeader.hold('c')
  await publish(['one', 'two'], { bytes: BYTES })
  cluster.halt('a')
  await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
  await cluster.pass(1_000)

  expect(tracker.state).toBe('aa')
  expect(records('b')).toEqual(records('c'))
  const texts = await cluster.texts(cluster.handle('b', uid), 3, true)
  expect(texts.map((text) => text.replace('*', ''))).toEqual(['one', 'two', ''])
})

describe('a mirror that lacks the publish (REFERENCE-3)', () => {
  test('acknowledges no later message, until a new session has sent them all', async () => {
    const { cluster, publish, records, references, tracker, uid, fromLeader } = await open()
    await publish(['one'])
    missNext(references)
    fromLeader.hold('b')
    await publish(['two', 'three'])
    cluster.network.port('b').hold('a')
    fromLeader.release('b')
    await cluster.quiet()
    expect(records('b')).toHaveLength(1)

    fromLeader.hold('b')
    cluster.network.port('b').release('a')
    await cluster.quiet()
    expect(cluster.node('a').directory.localHandle(uid).queue.mirrors.safe).toBe(records('b')[0][0])

    fromLeader.release('b')
    await cluster.quiet()
    expect(tracker.state).toBe('aaa')
    expect(records('b')).toEqual(records('a'))
    expect(cluster.record('a', uid).syncSet).toContain('b')
  })

  test("keeps its node's consumer, which gets the messages in order", async () => {
    const { cluster, publish, references, uid } = await open()
    const sink = new TestSink()
    consume(cluster.handle('b', uid), sink)
    await publish(['one'])
    missNext(references)
    await publish(['two', 'three'])

    expect(references.counts.missed).toBe(1)
    expect(sink.cancellation).toBeUndefined()
    expect(sink.seen.map((text) => text.replace('*', ''))).toEqual(['one', 'two', 'three'])
  })
})

describe('a deletion that overtakes the references (REFERENCE-4)', () => {
  /** The leader has delivered two messages to a consumer on `b`, and its lane to `b` still holds them. */
  async function withDeliveriesInTransit(table = {}) {
    const opened = await open(['q'], table)
    const { cluster, publish, uid, fromLeader } = opened
    const sink = new TestSink()
    consume(cluster.handle('b', uid), sink, { noAck: true })
    await publish(['one'])

    const { resendBuffer } = cluster.handle('b', uid)
    fromLeader.hold('b')
    await publish(['two', 'three'], { bytes: BYTES })
    return { ...opened, sink, bufferedBytes: () => resendBuffer.vhostBytes }
  }

  test.each(['a', 'b', 'c'])('through node %s lets the consumer receive every delivered message', async (node) => {
    const { cluster, references, tracker, uid, fromLeader, sink, bufferedBytes } = await withDeliveriesInTransit()
    cluster.handle(node, uid).delete({ ifUnused: false, ifEmpty: false }, () => {})
    await cluster.quiet()
    expect(tracker.state, 'the deletion confirms the publishes').toBe('aaa')
    const keptBytes = bufferedBytes()

    fromLeader.release('b')
    await cluster.quiet()
    expect(sink.seen).toEqual(['one', 'two', 'three'])
    expect(sink.cancellation).toBe('queueDeleted')
    expect(references.counts.missed).toBe(0)
    expect(keptBytes, 'the content counts while it is kept').toBeGreaterThan(2 * BYTES)
    expect(bufferedBytes(), "the leader's answers release the content").toBe(0)
  })

  test('releases the content with the replica if the leader does not answer', async () => {
    const { cluster, uid, bufferedBytes } = await withDeliveriesInTransit()
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', force: true })
    await cluster.pass(7_000)

    expect(cluster.node('b').directory.replica(uid)).toBeUndefined()
    expect(bufferedBytes()).toBe(0)
  })

  test('keeps the content if a former leader answers late (RESEND-3)', async () => {
    const { cluster, publish, uid, fromLeader } = await open(['q'], { 'x-queue-type': 'quorum' })
    const { resendBuffer } = cluster.handle('b', uid)
    cluster.network.port('c').hold('a')
    await publish(['one'], { bytes: BYTES })
    fromLeader.hold('b')
    cluster.network.port('c').release('a')
    await cluster.quiet()
    expect(fromLeader.bytesTo('b'), "the leader's lane holds its answer").toBeGreaterThan(0)

    cluster.network.port('b').hold('c')
    await cluster.commit({ kind: 'transferLeader', uid, to: 'c' })
    consume(cluster.handle('b', uid), new TestSink(), { noAck: true })
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', force: true })

    fromLeader.release('b')
    await cluster.quiet()
    expect(resendBuffer.vhostBytes).toBeGreaterThan(BYTES)

    cluster.network.port('b').release('c')
    await cluster.quiet()
    expect(resendBuffer.vhostBytes).toBe(0)
  })

  test('fails the publishes of a queue with a lossless expiry, but keeps their content (EXPIRY-3)', async () => {
    const table = { 'x-expires': 60_000, 'x-expires-strategy': 'when-empty' }
    const { cluster, references, tracker, fromLeader, sink, bufferedBytes } = await withDeliveriesInTransit(table)
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', force: true })
    expect(tracker.state).toBe('ann')

    fromLeader.release('b')
    await cluster.quiet()
    expect(tracker.state).toBe('ann')
    expect(sink.seen).toEqual(['one', 'two', 'three'])
    expect(references.counts.missed).toBe(0)
    expect(bufferedBytes()).toBe(0)
  })

  test('resets no lane if the replica misses a reference', async () => {
    const { cluster, references, tracker, fromLeader, bufferedBytes } = await withDeliveriesInTransit()
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', force: true })
    missNext(references)

    fromLeader.release('b')
    await cluster.quiet()
    expect(references.counts.missed).toBe(1)
    expect(tracker.state).toBe('aaa')
    expect(bufferedBytes()).toBe(0)
    const logLines = ['a', 'b'].flatMap((node) => cluster.node(node).logLines)
    expect(logLines.filter((line) => line.includes('reset'))).toEqual([])
  })

  test('releases the content at once if the node has no consumer, and resets no lane', async () => {
    const { cluster, publish, tracker, uid, fromLeader } = await open()
    const { resendBuffer } = cluster.handle('b', uid)
    fromLeader.hold('b')
    await publish(['one'])
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', force: true })
    expect(resendBuffer.vhostBytes).toBe(0)

    fromLeader.release('b')
    await cluster.quiet()
    expect(tracker.state).toBe('a')
    expect(cluster.node('b').logLines.filter((line) => line.includes('reset'))).toEqual([])
  })
})
