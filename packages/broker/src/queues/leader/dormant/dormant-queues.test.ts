import { plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { answer, consume, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'
import { DORMANT_MESSAGES_MAX } from '../dormant-queue.ts'

const DORMANT_AFTER_MS = 20
const WITH_ID = { properties: { headers: plainToTable({ 'x-deduplication-header': 'one' }) } }
const DEAD_LETTERING = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }

/** Node `a` leads the queue `q`. */
async function open(declaration = {}, { nodes = ['a'], messageLog = {} } = {}) {
  const cluster = await QueueCluster.sleeping(DORMANT_AFTER_MS, nodes, messageLog)
  const uid = await cluster.declare('q', 'a', declaration)
  const directory = () => cluster.node('a').directory
  const handle = () => cluster.handle('a', uid)
  const idle = async () => {
    for (let check = 0; check < 4; check += 1) await cluster.pass(DORMANT_AFTER_MS / 2)
  }
  return {
    cluster,
    uid,
    directory,
    handle,
    idle,
    isDormant: () => directory().dormant.find(uid) !== undefined,
    async publish(text, options) {
      cluster.publish('a', [handle()], text, options)
      await cluster.quiet()
    },
    /** Kills the node once its log has caught up. */
    async restart() {
      await idle()
      await cluster.boot('a', cluster.node('a').disk)
      await cluster.quiet()
    },
    setPolicy(definition) {
      const policy = { vhost: VHOST, name: 'p', pattern: '^q$', applyTo: 'queues', priority: 0 }
      return cluster.commit({ kind: 'setPolicy', ...policy, definition: JSON.stringify(definition) })
    },
  }
}

describe('DORMANT-1: a queue', () => {
  test('stays open while it has a consumer or an unacknowledged message, and keeps its handle when it sleeps', async () => {
    const { cluster, handle, publish, idle, isDormant, directory } = await open()
    const queue = handle()
    const sink = new TestSink()
    consume(queue, sink)
    await idle()
    expect(isDormant(), 'with a consumer').toBe(false)

    await publish('m')
    sink.handle.cancel(() => {})
    await idle()
    expect(isDormant(), 'with an unacknowledged message').toBe(false)

    const { generation } = directory()
    queue.settle(sink.indexes[0], 'requeue')
    await idle()
    expect(isDormant()).toBe(true)
    expect(await cluster.texts(queue, 2)).toEqual(['m*', ''])
    expect(handle()).toBe(queue)
    expect(directory().generation, 'cached routes stay valid').toBe(generation)
  })

  test('stays open while a commit has reserved space in it', async () => {
    const { handle, idle, isDormant } = await open()
    const { commits } = handle()
    const reservation = commits.reserve({ count: 1, bodyBytes: 1 })
    await idle()
    expect(isDormant()).toBe(false)

    reservation.release()
    await idle()
    expect(isDormant()).toBe(true)
    expect(commits.isClosed).toBe(false)
    expect(handle().commits).toBe(commits)
  })

  test('with a long backlog stays open', async () => {
    const { cluster, handle, idle, isDormant } = await open()
    for (let i = 0; i <= DORMANT_MESSAGES_MAX; i += 1) cluster.publish('a', [handle()], 'm')
    await idle()
    expect(isDormant()).toBe(false)
    expect(handle().numbers().messagesReady).toBe(DORMANT_MESSAGES_MAX + 1)
  })

  test('takes the acknowledgements of another node after it has slept', async () => {
    const { cluster, uid, publish, idle, isDormant } = await open({}, { nodes: ['a', 'b'] })
    const remote = cluster.handle('b', uid)
    for (const text of ['first', 'second']) {
      await publish(text)
      remote.settle((await cluster.take(remote)).index, 'ack')
      await idle()
      expect(isDormant(), text).toBe(true)
    }
    expect(cluster.node('a').messageLog.liveMessages).toBe(0)
  })
})

describe('DORMANT-3: a dormant queue', () => {
  test('confirms plain messages of any node, and reports them, without waking', async () => {
    const { cluster, uid, handle, directory } = await open({}, { nodes: ['a', 'b'] })
    const tracker = new TestTracker()
    cluster.publish('a', [handle()], 'one', { tracker })
    cluster.publish('b', [cluster.handle('b', uid)], 'two', { tracker, ttlMs: 5_000 })
    expect(tracker.state, 'before the sync').toBe('ww')
    await cluster.quiet()

    const [statistics, done] = answer()
    cluster.handle('b', uid).declared(done)
    await cluster.quiet()
    expect(tracker.state).toBe('aa')
    expect(statistics.value).toMatchObject({ messagesReady: 2, published: 2, messageBytesReady: 64 })
    expect(directory().dormant.counts.wakes).toBe(0)
    expect(await cluster.texts(handle(), 2)).toEqual(['one', 'two'])
  })

  test.each([
    ['a priority', { 'x-max-priority': 5 }, { properties: { priority: 3 } }],
    ['a deduplication id', { 'x-message-deduplication': true }, WITH_ID],
    ['a group', { 'x-message-group-key': 'group' }, {}],
    ['the length limit', { 'x-max-length': 0 }, {}],
    ['the size limit', { 'x-max-length-bytes': 31 }, {}],
  ])('wakes for a decision about %s', async (_, table, options) => {
    const { publish, directory } = await open({ arguments: table })
    await publish('m', options)
    expect(directory().dormant.counts.wakes).toBe(1)
  })

  test('shares one stored message with open queues', async () => {
    const { cluster, handle } = await open()
    const other = cluster.handle('a', await cluster.declare('other', 'a'))
    const sink = new TestSink()
    consume(other, sink, { noAck: true })
    cluster.publish('a', [handle(), other], 'm')
    await cluster.quiet()
    expect(sink.seen).toEqual(['m'])
    expect(await cluster.texts(handle(), 1, true)).toEqual(['m'])
    expect(cluster.node('a').messageLog.liveMessages).toBe(0)
  })
})

describe('DORMANT-4: a message that a dormant queue has taken', () => {
  test('is not marked as redelivered after restarts', async () => {
    const { cluster, handle, publish, restart } = await open()
    await publish('m')
    for (let start = 0; start < 3; start += 1) await restart()
    expect(await cluster.texts(handle(), 1)).toEqual(['m'])
  })

  test('leaves the redelivered flag of an older message, although the queue wakes before the restart', async () => {
    const { cluster, handle, publish, idle, restart } = await open()
    await publish('requeued')
    handle().settle((await cluster.take(handle())).index, 'requeue')
    await idle()
    await publish('waiting')
    handle().awake()
    await restart()
    expect(await cluster.texts(handle(), 2)).toEqual(['requeued*', 'waiting'])
  })

  test('keeps the TTL of its policy after a restart', async () => {
    const { cluster, handle, publish, restart, setPolicy } = await open()
    await setPolicy({ 'message-ttl': 5_000 })
    await publish('m')
    await restart()
    await cluster.pass(5_000)
    expect(handle().numbers().messagesReady).toBe(0)
  })
})

describe('DORMANT-5: a dormant queue', () => {
  test('dead-letters a message on time, and then sleeps again', async () => {
    const { cluster, publish, idle, isDormant } = await open({
      arguments: { 'x-message-ttl': 1_000, ...DEAD_LETTERING },
    })
    const dead = cluster.handle('a', await cluster.declare('dead', 'a'))
    await publish('m')
    await cluster.pass(999)
    expect(dead.numbers().messagesReady).toBe(0)
    await cluster.pass(1)
    expect(dead.numbers().messagesReady).toBe(1)
    await idle()
    expect(isDormant()).toBe(true)
  })

  test('expires, unless a declaration renews it', async () => {
    const { cluster, uid, handle, publish, directory } = await open({ arguments: { 'x-expires': 1_000 } })
    await publish('m')
    await cluster.pass(900)
    handle().declared(() => {})
    await cluster.pass(900)
    expect(directory().isKnown(uid)).toBe(true)
    await cluster.pass(100)
    expect(directory().isKnown(uid)).toBe(false)
    expect(cluster.node('a').messageLog.liveMessages).toBe(0)
  })

  test('drops the messages above a new length limit, and is not woken by a policy while it is empty', async () => {
    const { handle, publish, setPolicy, directory } = await open()
    handle()
    await setPolicy({ 'max-length': 5 })
    expect(directory().dormant.counts.wakes).toBe(0)
    for (const text of ['m1', 'm2']) await publish(text)
    await setPolicy({ 'max-length': 1 })
    expect(handle().numbers().messagesReady).toBe(1)
  })

  test('gives its messages to a new mirror', async () => {
    const { cluster, uid, publish, setPolicy } = await open({}, { nodes: ['a', 'b'] })
    await publish('m')
    await setPolicy({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    await cluster.pass(100)
    expect(cluster.node('b').directory.replicaSize(uid)).toBe(1)
  })

  test('releases its messages when it is deleted, and its handle then finds nothing', async () => {
    const { cluster, uid, handle, publish, directory } = await open()
    const queue = handle()
    await publish('m')
    await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: false })
    expect(cluster.node('a').messageLog.liveMessages).toBe(0)
    expect(directory().dormantTotals).toEqual({ messages: 0, bytes: 0, idBytes: 0 })
    expect(await cluster.texts(queue, 1)).toEqual(['error notFound'])
  })
})

describe('DORMANT-6: a start', () => {
  test('opens no queue with a small backlog, which keeps its flags and its ids', async () => {
    const { cluster, uid, handle, publish, restart, directory } = await open({
      arguments: { 'x-message-deduplication': true },
    })
    await publish('delivered', WITH_ID)
    await publish('waiting')
    await cluster.take(handle())
    await restart()
    expect([...directory().localQueues()]).toEqual([])
    expect(present(directory().observe(uid)).deduplicationFacts.idsRemembered).toBe(1)
    expect(directory().dormant.counts).toEqual({ sleeps: 0, wakes: 0, recovered: 1, promotions: 0 })

    await publish('duplicate', WITH_ID)
    expect(await cluster.texts(handle(), 3)).toEqual(['delivered*', 'waiting', ''])
  })

  test('forgets the id of a transient message, which is gone', async () => {
    const { cluster, handle, publish, restart } = await open({
      arguments: { 'x-message-deduplication': true, 'x-cache-size': 10 },
    })
    await publish('lost', { ...WITH_ID, persistent: false })
    await publish('kept')
    await restart()
    await publish('again', WITH_ID)
    expect(await cluster.texts(handle(), 2)).toEqual(['kept', 'again'])
  })
})

describe('DORMANT-7: the messages of a dormant queue', () => {
  test('survive the compaction of the segment that they share with other queues', async () => {
    const messageLog = { segmentBytes: 8_192, pageBytes: 2_048, diskSlackBytes: 8_192 }
    const { cluster, handle, restart, directory } = await open({}, { messageLog })
    const busy = cluster.handle('a', await cluster.declare('busy', 'a'))
    consume(busy, new TestSink(), { noAck: true })
    cluster.publish('a', [handle(), busy], 'kept')
    for (let round = 0; round < 8; round += 1) {
      for (let i = 0; i < 10; i += 1) cluster.publish('a', [busy], 'filler', { bytes: 1_000 })
      await cluster.pass(1_000)
    }
    expect(cluster.node('a').messageLog.diskBytes, 'the log was compacted').toBeLessThan(60_000)
    expect(directory().dormant.find(handle().uid).size).toBe(1)

    await restart()
    expect(await cluster.texts(handle(), 1)).toEqual(['kept'])
  })

  test('count against the length limit of their vhost', async () => {
    const { cluster, uid, publish, restart, isDormant, directory } = await open()
    await publish('m1')
    await restart()
    const value = JSON.stringify({ 'max-length-bytes': Math.ceil(directory().stored.bytesOf(uid) * 2.5) })
    const limits = { component: 'vhost-limits', name: 'limits', value }
    await cluster.commit({ kind: 'setParameter', vhost: VHOST, ...limits })
    const tracker = new TestTracker()
    const partFailed = vi.spyOn(tracker, 'partFailed')
    for (const text of ['m2', 'm3']) await publish(text, { tracker })
    expect(tracker.state).toBe('an')
    expect(partFailed.mock.lastCall[1].limit).toContain('the limit max-length-bytes')
    expect(isDormant()).toBe(true)
  })
})
