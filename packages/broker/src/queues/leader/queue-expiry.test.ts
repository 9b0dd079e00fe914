import type { PlainTable } from '@warren/codec'
import type { NodeId, PolicyName } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { answer, consume, get, QueueCluster, TestSink, VHOST } from '../../../test-support/queue-cluster.ts'
import type { GotMessage, QueueStatistics } from '../../queue-operations.ts'

async function expiring(names: readonly string[], declared: PlainTable = { 'x-expires': 1000 }) {
  const cluster = await QueueCluster.open(...names)
  const uid = await cluster.declare('q', 'a', { arguments: declared })
  return {
    cluster,
    uid,
    isThere: (node = 'a') => cluster.node(node).metadata.current.queueByUid(uid) !== undefined,
    async after(ms: number): Promise<void> {
      cluster.time.advance(ms)
      await cluster.quiet()
    },
  }
}

test('a queue that nobody uses expires, whether it has ever been opened or not', async () => {
  const { after, isThere } = await expiring(['a'])
  await after(999)
  expect(isThere()).toBe(true)
  await after(1)
  expect(isThere()).toBe(false)
})

test('declaring and getting renew the lease, publishing, purging and looking do not', async () => {
  const { cluster, uid, after, isThere } = await expiring(['a', 'b'])
  const uses = [
    () => cluster.handle('a', uid).declared(() => {}),
    () => cluster.handle('b', uid).declared(() => {}),
    () => get(cluster.handle('b', uid)),
  ]
  for (const use of uses) {
    await after(900)
    use()
    await cluster.quiet()
  }
  await after(900)
  expect(isThere()).toBe(true)
  const queue = cluster.handle('a', uid)
  cluster.publish('a', [queue], 'one')
  queue.purge(() => {})
  queue.statistics(() => {})
  await after(100)
  expect(isThere()).toBe(false)
})

test('a get renews the lease when it arrives, although it has to wait for its answer', async () => {
  const { cluster, uid, after, isThere } = await expiring(['a'])
  const queue = cluster.handle('a', uid)
  await after(900)
  vi.spyOn(queue.awake().pump, 'afterDeliveries').mockImplementation(() => {})
  get(queue)
  await after(999)
  expect(isThere()).toBe(true)
})

test('a queue does not expire while it has consumers, and anew after the last one', async () => {
  const { cluster, uid, after, isThere } = await expiring(['a'])
  const sink = new TestSink()
  consume(cluster.handle('a', uid), sink)
  await after(5000)
  sink.handle?.cancel(() => {})
  await after(999)
  expect(isThere()).toBe(true)
  await after(1)
  expect(isThere()).toBe(false)
})

test('a policy gives and takes a lease, of queues that nobody has opened too', async () => {
  const { cluster, after, isThere } = await expiring(['a'], {})
  const policy = async (definition: object): Promise<void> => {
    cluster.shared.commit({
      kind: 'setPolicy',
      vhost: VHOST,
      name: 'p' as PolicyName,
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition: JSON.stringify(definition),
    })
    await cluster.quiet()
  }
  await policy({ expires: 1000 })
  await after(900)
  await policy({ 'max-length': 5 })
  await after(5000)
  expect(isThere()).toBe(true)
  await policy({ expires: 1000 })
  await after(1000)
  expect(isThere()).toBe(false)
})

test('who declares a queue that expires just then learns that it has gone', async () => {
  const { cluster, uid, isThere } = await expiring(['a'])
  const queue = cluster.handle('a', uid)
  cluster.time.advance(1000)
  const [received, done] = answer<QueueStatistics>()
  queue.declared(done)
  expect(received.count).toBe(0)
  await cluster.quiet()
  expect([isThere(), received.error]).toEqual([false, 'notFound'])
})

test('who gets from a queue that expires just then has no message of it, but learns that it has gone', async () => {
  const { cluster, uid } = await expiring(['a'])
  const queue = cluster.handle('a', uid)
  cluster.publish('a', [queue], 'one')
  cluster.time.advance(1000)
  const [received, done] = answer<GotMessage | undefined>()
  queue.get(false, done)
  expect(received.count).toBe(0)
  await cluster.quiet()
  expect(received.error).toBe('notFound')
})

test('without a majority nobody uses a queue that has expired, for it may go at any time; it goes when there is one (DELETE-2)', async () => {
  const { cluster, uid, after, isThere } = await expiring(['a'])
  const queue = cluster.handle('a', uid)
  cluster.publish('a', [queue], 'one')
  cluster.shared.isUnavailable = true
  await after(1500)
  expect((await cluster.take(queue)).text).toBe('error unavailable')
  expect(consume(queue, new TestSink()).refused?.kind).toBe('notFound')
  const [received, done] = answer<QueueStatistics>()
  queue.declared(done)
  expect(received.error).toBe('unavailable')
  cluster.shared.isUnavailable = false
  expect(isThere()).toBe(true)
  await after(1000)
  expect(isThere()).toBe(false)
})

test('a leader that has been replaced lets no queue expire, however late it hears of that (DELETE-1)', async () => {
  const { cluster, uid, after, isThere } = await expiring(['a', 'b'])
  cluster.shared.commit({
    kind: 'setPolicy',
    vhost: VHOST,
    name: 'ha' as PolicyName,
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition: JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' }),
  })
  await cluster.quiet()
  cluster.node('a').metadata.isLagging = true
  await after(600)
  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  await cluster.quiet()
  cluster.publish('b', [cluster.handle('b', uid)], 'one')
  await after(600)
  expect(isThere('b')).toBe(true)
  cluster.node('a').metadata.isLagging = false
  await cluster.quiet()
  expect((await cluster.take(cluster.handle('b', uid))).text).toBe('one')
  await after(1000)
  expect(isThere('b')).toBe(false)
})

test('a queue does not expire before its dead letters are where they must be', async () => {
  const declared = {
    'x-expires': 1000,
    'x-message-ttl': 500,
    'x-dead-letter-exchange': '',
    'x-dead-letter-routing-key': 'd',
  }
  const { cluster, uid, after, isThere } = await expiring(['a', 'b'], declared)
  const deadLetterQueue = await cluster.declare('d', 'b')
  cluster.network.break('a' as NodeId, 'b' as NodeId)
  await cluster.quiet()
  cluster.publish('a', [cluster.handle('a', uid)], 'one')
  await after(5000)
  expect(isThere()).toBe(true)
  cluster.network.connect('a' as NodeId, 'b' as NodeId)
  for (let second = 1; second <= 4; second += 1) await after(1000)
  expect([isThere(), (await cluster.take(cluster.handle('b', deadLetterQueue))).text]).toEqual([false, 'one'])
})
