import { plainToTable } from '@warren/codec'
import { type NodeId, ok, type QueueName, type VhostName } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { COMMIT, drainQueues, LARGE, PERSISTENT, ROLLED_BACK } from '../../../test-support/commit-clients.ts'
import {
  declarePartitions,
  declareStream,
  openClient,
  publishAll,
  StreamConsumer,
  streamOf,
} from '../../../test-support/stream-clients.ts'
import { bindOf } from '../../../test-support/test-client.ts'

const vhost = '/' as VhostName
/** The uid of a queue that was declared at index 5 of a lineage that the cluster does not know. */
const OF_LOST_LINEAGE = 7 * 2 ** 32 + 5
const DEAD_LETTERING = { 'x-dead-letter-exchange': 'amq.direct', 'x-dead-letter-routing-key': 'dead' }

/** Workers use node a. Node b leads the streams `s` and `t`, and node c the queues. `s` has four messages. */
async function open() {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const [second, third] = [await openClient(cluster, 'b'), await openClient(cluster, 'c')]
  for (const name of ['s', 't']) await declareStream(second, name)
  await third.declareQueue(1, 'out', { durable: true })
  const limit = plainToTable({ 'x-max-length': 1, 'x-overflow': 'reject-publish' })
  await third.declareQueue(1, 'full', { durable: true, arguments: limit })
  third.publish(1, 'full', 'filler')
  await cluster.pass(1_000)
  await publishAll(second, 's', 'a b c d')
  const join = (node: string, given = {}, stream = 's') =>
    StreamConsumer.open(cluster, stream, { 'x-stream-group': 'g', 'x-stream-offset': 'first', ...given }, { node })
  const recordOf = (name: string) => cluster.node('c').metadata.current.queue(vhost, name as QueueName)
  return {
    cluster,
    third,
    join,
    recordOf,
    drain: (...queues: string[]) => drainQueues(third, queues),
    /** A member whose transaction acknowledges the tags, and publishes to the targets. */
    async begin(tags: readonly number[], targets: readonly string[], given = {}, stream = 's') {
      const worker = await join('a', given, stream)
      await worker.take()
      await worker.client.call(1, { kind: 'tx.select' })
      for (const tag of tags) worker.ack(tag)
      for (const target of targets) worker.client.publish(1, target, 'result', PERSISTENT)
      await cluster.quiet()
      return worker
    },
    async kill(name: string): Promise<void> {
      const { id, incarnation } = cluster.node(name)
      cluster.halt(name)
      await cluster.commit({ kind: 'nodeDown', node: id, incarnation })
    },
    moveStream: (to: string) => cluster.commit({ kind: 'transferLeader', uid: recordOf('s').uid, to: to as NodeId }),
    request(request: object): void {
      cluster.node('b').broker.streamGroups.request(streamOf(cluster, 's', 'b'), request, () => {})
    },
    /** Delays the coordinator's requests of this kind to the stream, until the returned function is called. */
    delay(kind: 'prepare' | 'apply'): () => Promise<void> {
      const groups = cluster.node('c').broker.streamGroups
      const send = groups.request.bind(groups)
      const delayed = []
      const spy = vi
        .spyOn(groups, 'request')
        .mockImplementation((...call) => (call[1].kind === kind ? delayed.push(call) : send(...call)))
      return () => {
        spy.mockRestore()
        for (const call of delayed) send(...call)
        return cluster.pass(3_000)
      }
    },
  }
}

describe('after a successful commit and a crash of the member', () => {
  test.each([
    ['a queue', ['out']],
    ['a stream', ['t']],
    ['nothing', []],
  ])('the acknowledgements of a commit that publishes to %s are stored (COMMIT-6)', async (_, targets) => {
    const { begin, join, kill } = await open()
    const { client } = await begin([1, 2], targets)
    expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    await kill('a')
    expect(await (await join('b')).bodies()).toBe('c! d!')
  })

  test('acknowledgements above an unacknowledged message are stored (GROUPFEED-5)', async () => {
    const { cluster, begin, join, kill, drain } = await open()
    const worker = await begin([2], ['out'])
    await worker.client.call(1, COMMIT)
    worker.ack(4)
    await worker.client.call(1, COMMIT)
    await kill('a')
    const next = await join('b')
    expect([await next.bodies(), await drain('out')]).toEqual(['a! c!', ['out: result']])
    next.ackAll()
    await cluster.pass(200)
    const stored = vi.fn()
    streamOf(cluster, 's', 'b').tracking(stored)
    await cluster.quiet()
    const { offsets, states } = stored.mock.calls[0][0].value
    expect([offsets.get('g'), /finished|amq\.commit/.test([...states].join())]).toEqual([3n, false])
  })

  test('the next member dead-letters a rejected message, and does not deliver it', async () => {
    const { cluster, third, begin, join, kill, drain } = await open()
    await third.call(1, bindOf('full', 'amq.direct', 'dead'))
    const worker = await begin([2], ['out'], DEAD_LETTERING)
    worker.reject(1, false)
    expect((await worker.client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    await kill('a')
    expect(await drain('full')).toEqual(['full: filler'])
    expect(await (await join('b', DEAD_LETTERING)).bodies()).toBe('c! d!')
    await cluster.pass(1_000)
    expect(await drain('full')).toEqual(['full: a'])
  })

  test('the acknowledgements of all partitions of a super stream are stored', async () => {
    const { cluster, third, begin, join, kill } = await open()
    await declarePartitions(third, 'orders', 0, 2)
    await cluster.pass(1_000)
    for (const name of ['orders-0', 'orders-1']) await publishAll(third, name, 'old')
    await (await begin([1, 2], ['out'], {}, 'orders')).client.call(1, COMMIT)
    await kill('a')
    for (const name of ['orders-0', 'orders-1']) await publishAll(third, name, 'new')
    expect(await (await join('b', {}, 'orders')).bodies()).toBe('new new')
  })
})

test('a commit that a full queue refuses acknowledges nothing', async () => {
  const { begin, join, drain } = await open()
  expect(await (await begin([1, 3], ['out', 'full'])).client.refusal(1, COMMIT)).toBe(ROLLED_BACK)
  expect([await (await join('b')).bodies(), await drain('out')]).toEqual(['a! b! c! d!', []])
})

test('a commit is rolled back if its partition was reassigned before it was prepared (SETTLE-1)', async () => {
  const { cluster, begin, join, kill, delay, drain } = await open()
  const { client } = await begin([1], ['out'])
  const proceed = delay('prepare')
  client.send(1, COMMIT)
  await cluster.quiet()
  await kill('a')
  expect(await (await join('b')).bodies()).toBe('a! b! c! d!')
  await proceed()
  expect(await drain('out')).toEqual([])
})

describe('while a decided commit has not reached the stream', () => {
  async function decide() {
    const opened = await open()
    const { client } = await opened.begin([1, 3], ['out'])
    const proceed = opened.delay('apply')
    client.send(1, COMMIT)
    expect([await client.kinds(), await opened.drain('out')]).toEqual([[], ['out: result']])
    return { ...opened, client, proceed }
  }

  test('no other member gets the partition, also from a new leader (SETTLE-2)', async () => {
    const { cluster, join, kill, moveStream, proceed } = await decide()
    await kill('a')
    const next = await join('b')
    await moveStream('c')
    await cluster.pass(5_000)
    expect(await next.bodies()).toBe('')
    await proceed()
    expect(await next.bodies()).toBe('b! d!')
  })

  test("the commit is applied although the stream's leader is killed", async () => {
    const { client, join, kill, proceed } = await decide()
    await kill('b')
    await proceed()
    client.vanish()
    expect(await (await join('c')).bodies()).toBe('b! d!')
  })

  test('a restarted coordinator finishes the commit', async () => {
    const { cluster, client, join } = await decide()
    client.vanish()
    await cluster.restart('c', true)
    await cluster.pass(3_000)
    expect(await (await join('b')).bodies()).toBe('b! d!')
  })

  test('a rejection waits for the stream, and a timeout is reported as an unknown outcome (DECIDE-5)', async () => {
    const { cluster, begin, delay } = await open()
    const { client } = await begin([1], ['out'], DEAD_LETTERING)
    delay('apply')
    client.send(1, { kind: 'basic.reject', deliveryTag: 3, requeue: false }, COMMIT)
    await cluster.pass(31_000)
    expect((await client.all()).map(({ method }) => [method.kind, method.replyCode])).toEqual([
      ['connection.close', 541],
    ])
  })

  test('a rewind overrides the commit (SETTLE-4)', async () => {
    const { join, kill, request, proceed } = await decide()
    await kill('a')
    const next = await join('b')
    request({ kind: 'rewind', group: 'g', position: 0 })
    await proceed()
    expect(await next.bodies()).toBe('a! b! c! d!')
  })
})

test('the stream aborts its part if the coordinator has lost an undecided commit', async () => {
  const { cluster, begin, join, kill } = await open()
  const { client } = await begin([1], ['out'])
  const groups = cluster.node('c').broker.streamGroups
  const send = groups.request.bind(groups)
  vi.spyOn(groups, 'request').mockImplementation((stream, request) => send(stream, request, () => {}))
  client.send(1, COMMIT)
  await cluster.quiet()
  await kill('a')
  const next = await join('b')
  expect(await next.bodies()).toBe('')
  await cluster.restart('c', true)
  await cluster.pass(3_000)
  expect(await next.bodies()).toBe('a! b! c! d!')
  expect(await drainQueues(await openClient(cluster, 'b'), ['out'])).toEqual([])
})

test('the stream aborts its part if the coordinator was declared on the losing side of a partition', async () => {
  const { cluster, begin, join, kill } = await open()
  const { client } = await begin([1], ['out'])
  const groups = cluster.node('c').broker.streamGroups
  const send = groups.request.bind(groups)
  vi.spyOn(groups, 'request').mockImplementation((stream, request) =>
    send(stream, { ...request, coordinator: OF_LOST_LINEAGE }, () => {}),
  )
  client.send(1, COMMIT)
  await cluster.quiet()
  await kill('a')
  const next = await join('b')
  expect(await next.bodies()).toBe('')
  await cluster.pass(3_000)
  expect(await next.bodies()).toBe('a! b! c! d!')
})

describe('a commit whose only part is one stream (SETTLE-5)', () => {
  test('is stored without the commit queue', async () => {
    const { begin, join, kill, recordOf } = await open()
    expect((await (await begin([1, 3], [])).client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    await kill('a')
    expect([await (await join('b')).bodies(), recordOf(COMMIT_QUEUE)]).toEqual(['b! d!', undefined])
  })

  test("succeeds although the stream's leader is killed", async () => {
    const { cluster, begin, join, kill } = await open()
    const { client } = await begin([1, 3], [])
    client.send(1, COMMIT)
    await kill('b')
    await cluster.pass(3_000)
    expect(await client.kinds()).toEqual(['tx.commit-ok'])
    client.vanish()
    expect(await (await join('c')).bodies()).toBe('b! d!')
  })

  test('has an unknown outcome if the partition was reassigned, because the request may be a repetition', async () => {
    const { cluster, begin } = await open()
    const { client } = await begin([1], [])
    const groups = cluster.node('a').broker.streamGroups
    vi.spyOn(groups, 'request').mockImplementation((_stream, _request, done) => done(ok({ obstacle: 'reassigned' })))
    client.send(1, COMMIT)
    expect((await client.all()).map(({ method }) => [method.kind, method.replyCode])).toEqual([
      ['connection.close', 541],
    ])
  })
})

test('the commit queue stores the decision of a commit that only acknowledges on two partitions', async () => {
  const { cluster, third, begin, join, kill, recordOf } = await open()
  await declarePartitions(third, 'orders', 0, 2)
  await cluster.pass(1_000)
  for (const name of ['orders-0', 'orders-1']) await publishAll(third, name, 'old')
  expect((await (await begin([1, 2], [], {}, 'orders')).client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  await kill('a')
  expect([await (await join('b', {}, 'orders')).bodies(), recordOf(COMMIT_QUEUE)?.name]).toEqual(['', COMMIT_QUEUE])
})

test('a consumer that is cancelled before the commit keeps its partition until then', async () => {
  const { begin, join } = await open()
  const { client } = await begin([1, 2, 3, 4], ['out'])
  await client.call(1, { kind: 'basic.cancel', consumerTag: 'tag', noWait: false })
  const next = await join('b')
  expect([(await client.call(1, COMMIT)).method.kind, await next.bodies()]).toEqual(['tx.commit-ok', ''])
})

test('a commit publishes its messages although the stream was deleted', async () => {
  const { third, begin, drain } = await open()
  const { client } = await begin([1], ['out'])
  await third.call(1, { kind: 'queue.delete', queue: 's', ifUnused: false, ifEmpty: false, noWait: false })
  await client.all()
  expect([(await client.call(1, COMMIT)).method.kind, await drain('out')]).toEqual(['tx.commit-ok', ['out: result']])
})

test("a large commit includes the group's acknowledgements", async () => {
  const { begin, join, kill } = await open()
  const { client } = await begin([1, 3], [])
  for (let count = 0; count < 3; count += 1) client.publish(1, 'out', LARGE, PERSISTENT)
  expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  await kill('a')
  expect(await (await join('b')).bodies()).toBe('b! d!')
})

test('a rewind forgets the acknowledgements above the offset', async () => {
  const { cluster, begin, join, request } = await open()
  const { client } = await begin([2], ['out'])
  await client.call(1, COMMIT)
  client.vanish()
  await cluster.quiet()
  request({ kind: 'rewind', group: 'g', position: 0 })
  expect(await (await join('b')).bodies()).toBe('a! b! c! d!')
})

test('a temporary queue does not store the decision', async () => {
  const { third, begin, recordOf } = await open()
  await third.declareQueue(1, 'replies', { exclusive: true })
  expect((await (await begin([1], ['replies'])).client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  expect(recordOf(COMMIT_QUEUE)).toBeDefined()
})
