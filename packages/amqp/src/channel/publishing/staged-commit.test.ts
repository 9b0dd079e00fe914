import { plainToTable } from '@warren/codec'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import { COMMIT_QUEUE, type Command } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import {
  beginTransaction,
  COMMIT,
  drainQueues,
  LARGE,
  PERSISTENT,
  ROLLED_BACK,
} from '../../../test-support/commit-clients.ts'
import { declareStream, openClient, StreamConsumer, streamOf } from '../../../test-support/stream-clients.ts'

const vhost = '/' as VhostName

/** Clients use node a. The other nodes lead the queues `in`, `out` and `limited`, and the streams `s` and `t`. */
async function open(nodes = ['a', 'b', 'c']) {
  const cluster = await BrokerCluster.open(nodes)
  const [own, second, third] = [
    await openClient(cluster),
    await openClient(cluster, nodes[1]),
    await openClient(cluster, nodes[2]),
  ]
  const limit = plainToTable({ 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  for (const name of ['in', 'out']) await second.declareQueue(1, name, { durable: true })
  await third.declareQueue(1, 'limited', { durable: true, arguments: limit })
  await declareStream(second, 's')
  await declareStream(third, 't')
  own.publish(1, 'in', 'order', PERSISTENT)
  await cluster.pass(1_000)
  const commitQueue = () => cluster.node().metadata.current.queue(vhost, COMMIT_QUEUE)
  return {
    cluster,
    own,
    commitQueue,
    /** Acknowledges the message in `in`. The bodies are numbered. */
    begin: (targets: readonly string[], padding = '') =>
      beginTransaction(
        cluster,
        'in',
        targets.map((queue, index) => [queue, `${index}${padding}`]),
      ),
    drain: (...queues: string[]) => drainQueues(own, queues),
    read: async (stream: string) =>
      (await StreamConsumer.open(cluster, stream, { 'x-stream-offset': 'first' })).bodies(),
    stagedCount(): number {
      const { uid, leader } = commitQueue()
      return cluster.node(leader).broker.directory.localQueue(uid).readyCount
    },
  }
}

describe.each([
  ['one node', ['a']],
  ['three nodes', ['a', 'b', 'c']],
])('on %s', (_, nodes) => {
  test('a refused commit leaves nothing in a stream, and a successful one all its messages (STAGED-1)', async () => {
    const { cluster, own, begin, drain, read, stagedCount } = await open(nodes)
    own.publish(1, 'limited', 'filler')
    expect(await (await begin(['s', 't', 's', 'limited'])).refusal(1, COMMIT)).toBe(ROLLED_BACK)
    expect([await read('s'), await read('t'), await drain('limited')]).toEqual(['', '', ['limited: filler']])
    const client = await begin(['s', 't', 's', 'limited'])
    expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    client.vanish()
    expect([await read('s'), await read('t'), await drain('in', 'limited')]).toEqual(['0 2', '1', ['limited: 3']])
    await cluster.pass(3_000)
    expect(stagedCount()).toBe(0)
  })

  test('a commit above 16 MiB is refused as a whole, or takes effect as a whole (STAGED-2)', async () => {
    const { begin, drain } = await open(nodes)
    expect(await (await begin(['out', 'limited', 'limited'], LARGE)).refusal(1, COMMIT)).toBe(ROLLED_BACK)
    expect(await drain('out', 'limited')).toEqual([])
    const client = await begin(['out', 'limited', 'out'], LARGE)
    expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    client.vanish()
    expect(await drain('in', 'out', 'limited')).toEqual(['out: 0 large', 'out: 2 large', 'limited: 1 large'])
  })
})

test('one message to one stream is not staged', async () => {
  const { own, commitQueue, read } = await open()
  own.send(1, { kind: 'tx.select' })
  own.publish(1, 's', 'alone')
  own.send(1, COMMIT)
  expect(await own.kinds()).toEqual(['tx.select-ok', 'tx.commit-ok'])
  expect([await read('s'), commitQueue()]).toEqual(['alone', undefined])
})

test('a commit succeeds only when its stream has the messages (STAGED-4)', async () => {
  const { cluster, begin, read } = await open()
  const client = await begin(['s', 'out'])
  const refusing = vi
    .spyOn(streamOf(cluster, 's'), 'publishAs')
    .mockImplementation((_publisher, _id, _message, tracker, seqNo = 0) =>
      tracker.partFailed(seqNo, { cause: 'leaderUnreachable' }),
    )
  client.send(1, COMMIT)
  await cluster.pass(500)
  expect(await client.kinds()).toEqual([])
  refusing.mockRestore()
  await cluster.pass(2_000)
  expect([await client.kinds(), await read('s')]).toEqual([['tx.commit-ok'], '0'])
})

test('a commit takes effect once, at whichever step the commit queue changes its leader', async () => {
  const { cluster, own, begin, drain, read, commitQueue } = await open()
  await (await begin(['t', 'out'])).call(1, COMMIT)
  await drain('out')
  let expected = ''
  for (let steps = 0, isAnswered = false; !isAnswered; steps += 1) {
    own.publish(1, 'in', 'order', PERSISTENT)
    await cluster.pass(1_000)
    const client = await begin(['s', 's', 'out'])
    client.send(1, COMMIT)
    for (let step = 0; step <= steps; step += 1) await cluster.step()
    isAnswered = cluster.node().broker.memory.shares.transaction.bytes === 0
    const { uid, leader } = commitQueue()
    await cluster.commit({ kind: 'transferLeader', uid, to: (leader === 'b' ? 'c' : 'b') as NodeId })
    await cluster.pass(3_000)
    expect(await client.kinds(), `after ${steps} steps`).toEqual(['tx.commit-ok'])
    client.vanish()
    expected = `${expected} 0 1`.trim()
    expect([await read('s'), await drain('in', 'out')], `after ${steps} steps`).toEqual([expected, ['out: 2']])
  }
})

test('the transfer of a stream with two replicas only delays a commit', async () => {
  const { cluster, begin, read } = await open(['a', 'b'])
  const client = await begin(['s', 'out'])
  const { uid } = cluster.node().metadata.current.queue(vhost, 's')
  cluster.network.port('a').hold('b') // So b cannot return to the sync set.
  await cluster.commit({ kind: 'transferLeader', uid, to: 'a' })
  expect(cluster.node().metadata.current.queueByUid(uid).syncSet).toEqual(['a'])

  client.send(1, COMMIT)
  await cluster.quiet()
  cluster.network.port('a').release('b')
  await cluster.pass(3_000)

  expect(await client.kinds()).toEqual(['tx.commit-ok'])
  expect(await read('s')).toBe('0')
})

test('a commit that stalls while it is staged is rolled back as a whole (STAGED-3)', async () => {
  const { cluster, begin, drain, stagedCount } = await open(['a'])
  const client = await begin(['out', 'out', 'out'], LARGE)
  const { dispatcher } = cluster.node().broker.directory
  const publish = dispatcher.publish.bind(dispatcher)
  let resume = (): void => {}
  dispatcher.publish = (targets, count, message, tracker, seqNo) => {
    if (stagedCount() !== 1) return publish(targets, count, message, tracker, seqNo)
    dispatcher.publish = publish
    resume = () => void publish(targets, count, message, tracker, seqNo)
    return undefined
  }
  client.send(1, COMMIT)
  await cluster.quiet()
  cluster.clocksAheadMs.set('a', 125_000)
  await cluster.pass(5_000)
  expect(stagedCount()).toBe(0)
  resume()
  expect([await client.kinds(), await drain('out')]).toEqual([['channel.close'], []])
})

test('a commit above the limit of its vhost leaves nothing in a stream', async () => {
  const { cluster, begin, read } = await open()
  const limit = { vhost, component: 'vhost-limits', name: 'limits', value: '{"max-length-bytes":1000}' }
  await cluster.commit({ kind: 'setParameter', ...limit })
  expect(await (await begin(['s', 's'], 'x'.repeat(600))).refusal(1, COMMIT)).toBe(
    `${ROLLED_BACK}: the limit max-length-bytes (1000) of vhost '/' is reached`,
  )
  expect(await read('s')).toBe('')
})

test('no client can publish to the commit queue or read it', async () => {
  const { own, begin, stagedCount, cluster } = await open(['a'])
  await (await begin(['s', 's'])).call(1, COMMIT)
  await cluster.pass(3_000)
  own.publish(1, COMMIT_QUEUE, '["out"]\n', { properties: { headers: plainToTable({ 'x-transaction-id': 'id' }) } })
  expect(await own.refusal(1, { kind: 'basic.get', queue: COMMIT_QUEUE as QueueName, noAck: true })).toContain('403')
  expect(stagedCount()).toBe(0)
})

test('one node of a pair commits to its stream while the other is down', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const client = await openClient(cluster)
  await declareStream(client, 's', { 'x-initial-cluster-size': 1 })
  await client.call(1, { kind: 'tx.select' })
  const commit = async (...bodies: string[]): Promise<string[]> => {
    for (const body of bodies) client.publish(1, 's', body)
    client.send(1, COMMIT)
    await cluster.pass(2_000)
    return client.kinds()
  }
  expect(await commit('1', '2')).toEqual(['tx.commit-ok'])
  await cluster.commit({ kind: 'nodeDown', node: 'b' as NodeId, incarnation: 1 as never })
  expect(await commit('3', '4')).toEqual(['tx.commit-ok'])
  expect(await (await StreamConsumer.open(cluster, 's', { 'x-stream-offset': 'first' })).bodies()).toBe('1 2 3 4')
})

test('a committed message that is still staged survives a crash', async () => {
  const { cluster, begin, read, drain } = await open(['a'])
  const client = await begin(['s', 'out'])
  vi.spyOn(streamOf(cluster, 's'), 'publishAs').mockImplementation((_name, _id, _message, tracker) =>
    tracker.partFailed(0, { cause: 'leaderUnreachable' }),
  )
  client.send(1, COMMIT)
  await cluster.pass(500)
  expect(await drain('out')).toEqual(['out: 1'])
  await cluster.restart('a', true)
  await cluster.pass(3_000)
  expect(await read('s')).toBe('0')
})

test('staged messages count against the limit of their vhost only once (QUOTA-2)', async () => {
  const { cluster, own, begin, read } = await open(['a'])
  const value = '{"max-length-bytes":1500,"max-queues":6}'
  await cluster.commit({ kind: 'setParameter', vhost, component: 'vhost-limits', name: 'limits', value })
  const client = await begin(['s', 's'], 'x'.repeat(400))
  client.send(1, COMMIT)
  await cluster.pass(3_000)
  expect([await client.kinds(), (await read('s')).replaceAll('x', '')]).toEqual([['tx.commit-ok'], '0 1'])
  expect(await own.declareQueue(1, 'sixth')).toBe('sixth')
})

test.each(['stream', 'queue'])(
  'a %s that is renamed after the staging receives its messages (STAGED-5)',
  async (type) => {
    const { cluster, begin, read, drain, commitQueue, stagedCount } = await open()
    const [name, other] = (type === 'stream' ? ['s', 't'] : ['out', 'limited']) as [QueueName, QueueName]
    const client = await begin([name, name, name], type === 'stream' ? '' : LARGE)
    client.send(1, COMMIT)
    while (commitQueue() === undefined || stagedCount() === 0) await cluster.step()
    const rename = (from: QueueName, to: string): Command => {
      const { uid, arguments: declared } = cluster.node().metadata.current.queue(vhost, from)
      return { kind: 'changeQueue', uid, name: to as QueueName, arguments: declared, forgets: true }
    }
    await Promise.all([rename(name, 'renamed'), rename(other, name)].map((command) => cluster.commit(command)))
    await cluster.pass(2_000)
    expect(await client.kinds()).toEqual(['tx.commit-ok'])
    if (type === 'stream') expect([await read('renamed'), await read(name)]).toEqual(['0 1 2', ''])
    else expect(await drain('renamed', name)).toEqual([0, 1, 2].map((index) => `renamed: ${index} large`))
  },
)
