/** The limit on a queue's delivery rate, on virtual time. */
import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../../../test-support/queue-cluster.ts'

const QUORUM = { 'x-queue-type': 'quorum' }
const limit = (rate, burst = 1) => ({ 'x-max-delivery-rate': rate, 'x-max-delivery-burst': burst })

async function open(table, count = 20, nodes = ['a', 'b', 'c'], cluster?: QueueCluster) {
  cluster ??= await QueueCluster.open(...nodes)
  const uid = await cluster.declare('q', 'a', { arguments: table })
  const publish = async (messages) => {
    for (let i = 1; i <= messages; i += 1)
      cluster.publish('a', [cluster.handle('a', uid)], String(i), { persistent: true })
    await cluster.quiet()
  }
  const pass = async (ms, stepMs = 100) => {
    for (let passed = 0; passed < ms; passed += stepMs) {
      cluster.time.advance(stepMs)
      await cluster.quiet()
    }
  }
  const subscribe = async (node, wishes = {}, sink = new TestSink()) => {
    consume(cluster.handle(node, uid), sink, wishes)
    await cluster.quiet()
    return sink
  }
  const commit = async (command) => {
    cluster.shared.commit(command)
    await cluster.quiet()
  }
  const setPolicy = (definition) => {
    const policy = { vhost: VHOST, name: 'p', pattern: '', applyTo: 'queues', priority: 0 }
    return commit({ kind: 'setPolicy', ...policy, definition: JSON.stringify(definition) })
  }
  const leader = () => cluster.node(cluster.record(nodes.at(-1), uid).leader).directory.localQueue(uid)
  await publish(count)
  return { cluster, uid, publish, pass, subscribe, commit, setPolicy, leader }
}

test.each([
  ['classic', {}],
  ['quorum', QUORUM],
])('the consumers of a %s queue on three nodes share the burst and the rate evenly (RATE-1)', async (_, table) => {
  const { publish, pass, subscribe } = await open({ ...table, ...limit(2, 3) }, 0)
  const sinks = [await subscribe('a'), await subscribe('b'), await subscribe('c')]
  await publish(20)
  expect(sinks.map(({ seen }) => seen)).toEqual([['1'], ['2'], ['3']])
  await pass(3_000)
  expect(sinks.map(({ seen }) => seen.length)).toEqual([3, 3, 3])
})

test('consumers with selectors take turns too', async () => {
  const { publish, pass, subscribe } = await open(limit(1), 0)
  const selecting = (text) => subscribe('a', { arguments: plainToTable({ 'x-jms-selector': text }) })
  const sinks = [await selecting('TRUE'), await selecting('1 = 1'), await subscribe('a')]
  await publish(20)
  await pass(5_000)
  expect(sinks.map(({ seen }) => seen.length)).toEqual([2, 2, 2])
})

test('ten a minute is one message every six seconds, and idle time saves no more than the burst', async () => {
  const { pass, subscribe } = await open(limit('10/m'))
  await pass(60_000, 10_000)
  const sink = await subscribe('a')
  await pass(5_000, 1_000)
  expect(sink.seen).toEqual(['1'])
  await pass(1_000, 1_000)
  expect(sink.seen).toEqual(['1', '2'])
})

test('the default burst lets a queue reach a high rate', async () => {
  const { pass, subscribe } = await open({ 'x-max-delivery-rate': 2_000 }, 1_000, ['a'])
  const sink = await subscribe('a', { noAck: true })
  await pass(200, 20)
  expect(sink.seen).toHaveLength(200 + 400)
})

test.each(['a', 'b'])('basic.get on node %s finds the queue empty while it has no token', async (node) => {
  const { cluster, uid, pass, leader } = await open(limit(1, 2))
  const queue = cluster.handle(node, uid)
  expect(await cluster.texts(queue, 3)).toEqual(['1', '2', ''])
  expect(leader().machine.isRateLimited(cluster.time.nowMs())).toBe(true)
  await pass(1_000)
  expect(await cluster.texts(queue, 2)).toEqual(['3', ''])
})

test('a redelivery takes a token, and a new consumer gets no new burst', async () => {
  const { cluster, uid, pass, subscribe } = await open(limit(1))
  const first = await subscribe('a')
  first.handle.cancel(() => {})
  cluster.handle('a', uid).settle(first.indexes[0], 'requeue')
  const second = await subscribe('b')
  expect(second.seen).toEqual([])
  await pass(1_000)
  expect(second.seen).toEqual(['1*'])
})

test('a changed policy applies at once, and yields no new burst (RATE-2)', async () => {
  const { pass, subscribe, setPolicy } = await open({})
  await setPolicy({ 'max-delivery-rate': '1/h', 'max-delivery-burst': 2 })
  const sink = await subscribe('a')
  expect(sink.seen).toHaveLength(2)
  await setPolicy({ 'max-delivery-rate': 5, 'max-delivery-burst': 10 })
  expect(sink.seen).toHaveLength(2)
  await pass(1_000)
  expect(sink.seen).toHaveLength(7)
  await setPolicy({ 'max-length': 100 })
  expect(sink.seen).toHaveLength(20)
})

test.each([
  ['a failover', () => ({ kind: 'nodeDown', node: 'a', incarnation: 1 })],
  ['a planned change of the leader', (uid) => ({ kind: 'transferLeader', uid, to: 'b' })],
])('%s yields no new burst (RATE-3)', async (_, command) => {
  const { cluster, uid, pass, subscribe, commit } = await open({ ...QUORUM, ...limit('6/m', 5) })
  await pass(60_000, 1_000)
  expect(await cluster.texts(cluster.handle('c', uid), 6, true)).toEqual(['1', '2', '3', '4', '5', ''])
  await commit(command(uid))
  await pass(1_000)
  const sink = await subscribe('c')
  await pass(8_000, 500)
  expect(sink.seen).toEqual([])
  await pass(2_000, 500)
  expect(sink.seen).toHaveLength(1)
})

test('a restart yields no new burst, and tokens accrue from the start (RATE-3)', async () => {
  const { cluster, uid, pass } = await open(limit('6/m', 5), 20, ['a'])
  expect(await cluster.texts(cluster.handle('a', uid), 6, true)).toEqual(['1', '2', '3', '4', '5', ''])
  await pass(2_000, 1_000) // The log syncs the acknowledgements.
  await cluster.boot('a', cluster.node('a').disk)
  expect(await cluster.texts(cluster.handle('a', uid), 1)).toEqual([''])
  await pass(21_000, 1_000)
  expect(await cluster.texts(cluster.handle('a', uid), 3)).toEqual(['6', '7', ''])
})

test('a queue falls asleep only with a full bucket, and has its burst when it wakes (RATE-4)', async () => {
  const cluster = await QueueCluster.sleeping(100, ['a'])
  const { uid, pass } = await open(limit('6/m', 2), 20, ['a'], cluster)
  const get = (count) => cluster.texts(cluster.handle('a', uid), count, true)
  expect(await get(3)).toEqual(['1', '2', ''])
  await pass(5_000)
  expect(await get(1)).toEqual([''])
  await pass(16_000)
  expect(cluster.node('a').directory.dormant.size).toBe(1)
  expect(await get(3)).toEqual(['3', '4', ''])
})

test('messages expire and overflow while a consumer waits for a token (QUEUE-13)', async () => {
  const { publish, pass, subscribe, leader } = await open(
    { ...limit('1/h'), 'x-max-length': 2, 'x-message-ttl': 500 },
    0,
  )
  const sink = await subscribe('a')
  await publish(5)
  expect(leader().readyCount).toBe(2)
  await pass(600)
  expect(leader().readyCount).toBe(0)
  expect(sink.seen).toEqual(['1'])
})

test('the limit explains a backlog only while a consumer could take more', async () => {
  const { cluster, pass, subscribe, leader } = await open(limit(1))
  const isRateLimited = () => leader().machine.isRateLimited(cluster.time.nowMs())
  const sink = await subscribe('a', {}, new TestSink(1))
  expect(isRateLimited(), 'without credit').toBe(false)
  sink.give(1)
  expect(isRateLimited(), 'with credit').toBe(true)
  await pass(1_500)
  expect(isRateLimited(), 'while the consumer works on the next message').toBe(true)
  await pass(10_000, 1_000)
  expect(isRateLimited(), 'when the consumer is slower than the limit').toBe(false)
})
