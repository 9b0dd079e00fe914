import { CachedPermissions } from '@warren/auth'
import { plainToTable, tableToPlain } from '@warren/codec'
import { beforeEach, describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import {
  declarePartitions,
  declareStream,
  openClient,
  publishAll,
  StreamConsumer,
  streamOf,
} from '../../../test-support/stream-clients.ts'
import { bindOf, closeText, consumeOf, queueDeclare, type TestClient } from '../../../test-support/test-client.ts'

let cluster: BrokerCluster
let publisher: TestClient
const join = (given = {}, options = {}) =>
  StreamConsumer.open(cluster, 's', { 'x-stream-group': 'g', ...given }, options)

async function answerOf(ask) {
  let answer: unknown
  ask((result) => {
    answer = result
  })
  await cluster.quiet()
  return answer.value
}

const request = (name, message, node = 'a') =>
  answerOf((done) => cluster.node(node).broker.streamGroups.request(streamOf(cluster, name, node), message, done))
const groupOf = async (name = 's') => (await request(name, { kind: 'describe' })).groups[0]

async function storedOffset() {
  await cluster.pass(100)
  return answerOf((done) => streamOf(cluster, 's').tracked('offset', 'g', done))
}

describe('a group on a stream', () => {
  beforeEach(async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declareStream(publisher, 's')
  })

  test('an ack commits the offset below the lowest unacknowledged, and the next member continues there', async () => {
    const [first, second] = [await join(), await join({ 'x-stream-offset': 'first' })]
    await publishAll(publisher, 's', 'a b c d')
    expect([await first.bodies(), await second.bodies()]).toEqual(['a b c d', ''])
    for (const tag of [1, 2, 4]) first.ack(tag)
    expect(await storedOffset()).toBe(1n)
    first.client.vanish()
    await publishAll(publisher, 's', 'e')
    expect(await second.bodies()).toBe('c! d! e')
  })

  test('a group can start and commit although another user has stored the most offsets', async () => {
    const offsets = Array.from({ length: 65_535 }, (_, n) => ({ kind: 'offset', name: `n${n}`, value: 1n }))
    await answerOf((done) => streamOf(cluster, 's').track(offsets, done, 'other'))
    const member = await join()
    await publishAll(publisher, 's', 'a')
    expect(await member.bodies()).toBe('a')
    member.ackAll()
    expect(await storedOffset()).toBe(0n)
  })

  test('a group that started at next keeps its place while it has no member', async () => {
    await publishAll(publisher, 's', 'old')
    ;(await join()).client.vanish()
    await publishAll(publisher, 's', 'a b')
    expect(await (await join()).bodies()).toBe('a b')
  })

  test('a cancelled member keeps the stream until it has settled its messages', async () => {
    const [first, second] = [await join(), await join()]
    await publishAll(publisher, 's', 'a')
    await first.take()
    await first.client.call(1, { kind: 'basic.cancel', consumerTag: 'tag', noWait: false })
    await publishAll(publisher, 's', 'b')
    expect(await second.bodies()).toBe('')
    first.ackAll()
    expect([await second.bodies(), await first.bodies()]).toEqual(['b', ''])
  })

  test('requeued messages come again in order, before later ones (GROUPFEED-2)', async () => {
    const member = await join({}, { prefetch: 3 })
    await publishAll(publisher, 's', 'a b c d')
    await member.take()
    const reject = (deliveryTag) => ({ kind: 'basic.reject', deliveryTag, requeue: true })
    member.client.send(1, reject(3), reject(1), reject(2))
    expect(await member.bodies()).toBe('a! b! c!')
    expect(await storedOffset()).toBeUndefined()
  })

  test('a rejected message is committed only when its dead-letter queue has it', async () => {
    const full = plainToTable({ 'x-max-length': 1, 'x-overflow': 'reject-publish' })
    await publisher.declareQueue(1, 'dead', { arguments: full })
    await publisher.call(1, bindOf('dead', 'amq.direct', 'failed'))
    await publishAll(publisher, 'dead', 'blocker')
    await publisher.declareQueue(1, 'copies')
    await publisher.call(1, bindOf('copies', 'amq.direct', 'failed'))
    const member = await join({ 'x-dead-letter-exchange': 'amq.direct', 'x-dead-letter-routing-key': 'failed' })
    await publishAll(publisher, 's', 'a')
    member.reject(1, false)
    expect(await storedOffset()).toBeUndefined()
    const get = () => publisher.call(1, { kind: 'basic.get', queue: 'dead', noAck: true })
    await get()
    await cluster.pass(1_000)
    expect(await storedOffset()).toBe(0n)
    expect((await publisher.call(1, queueDeclare('copies'))).method.messageCount).toBe(1)
    expect(tableToPlain((await get()).properties.headers)).toMatchObject({
      'x-first-death-queue': 's',
      'x-first-death-reason': 'rejected',
      'x-stream-offset': 0,
    })
  })

  test('a rejected message without a target is retained before it is committed', async () => {
    const member = await join({ 'x-dead-letter-exchange': 'amq.direct', 'x-dead-letter-routing-key': 'failed' })
    await publishAll(publisher, 's', 'a b')
    for (const tag of [1, 2]) member.reject(tag, false)
    member.client.vanish()
    await cluster.pass(500)
    expect(await storedOffset()).toBe(1n)
    await cluster.restart('a', true)

    const client = await openClient(cluster)
    const get = () => client.call(1, { kind: 'basic.get', queue: 'amq.dropped.s', noAck: true })
    const [first, second] = [await get(), await get()]
    expect(`${first.body} ${second.body}`).toBe('a b')
    expect(first.method.routingKey).toBe('s')
    expect(tableToPlain(first.properties.headers)['x-first-death-reason']).toBe('rejected')
  })

  test('a rejected message is skipped without a dead-letter exchange', async () => {
    const member = await join()
    await publishAll(publisher, 's', 'a')
    member.reject(1, false)

    expect(await storedOffset()).toBe(0n)
    expect(cluster.node().metadata.current.queue('/', 'amq.dropped.s')).toBeUndefined()
  })

  test('a node that stops commits the last acknowledgements first', async () => {
    const member = await join()
    await publishAll(publisher, 's', 'a b')
    member.ack(1)
    await cluster.restart()
    await publishAll(await openClient(cluster), 's', 'c')
    expect(await (await join()).bodies()).toBe('b! c')
  })

  const answerTo = async (given) => (await join(given)).refusal ?? 'accepted'
  const COLOURS = { 'x-stream-filter': ['red', 'blue'] }
  const REFUSED = /406 .*'x-stream-group'.* have other filters/

  test.each([
    ['the same values in another order', { 'x-stream-filter': ['blue', 'red', 'blue'] }, /accepted/],
    ['other values in another group', { 'x-stream-filter': 'red', 'x-stream-group': 'h' }, /accepted/],
    ['other values', { 'x-stream-filter': 'red' }, REFUSED],
    ['no filter', {}, REFUSED],
    ['unfiltered messages too', { ...COLOURS, 'x-stream-match-unfiltered': true }, REFUSED],
    ['an expression too', { ...COLOURS, 'x-stream-filter-sql': 'a = 1' }, REFUSED],
    ['a selector too', { ...COLOURS, 'x-jms-selector': 'a = 1' }, REFUSED],
  ])('a second member with %s (GROUP-8)', async (_, given, expected) => {
    await join(COLOURS)

    expect(await answerTo(given)).toMatch(expected)
  })

  test('the filters can change once the members are cancelled, also before they have settled', async () => {
    const first = await join()
    await publishAll(publisher, 's', 'a')
    expect(await first.bodies()).toBe('a')
    await first.client.call(1, { kind: 'basic.cancel', consumerTag: 'tag', noWait: false })

    expect(await answerTo(COLOURS)).toBe('accepted')
    expect((await groupOf()).members).toHaveLength(2)
  })

  test('filtered messages advance the offset', async () => {
    await join({ 'x-stream-filter': 'red' })
    await publishAll(publisher, 's', 'a b c')
    expect(await storedOffset()).toBe(2n)
  })

  test.each([{}, { 'x-stream-compaction-key': 'id' }])(
    'an overtaken offset is kept, and the missed messages are counted (%j)',
    async (declared) => {
      await answerOf((done) => streamOf(cluster, 's').delete({}, done))
      await declareStream(publisher, 's', declared)
      ;(await join()).client.vanish()
      await publishAll(publisher, 's', 'a b c')
      await publishAll(publisher, 's', 'd')
      await answerOf((done) => streamOf(cluster, 's').truncate(3, done))
      expect(await groupOf()).toMatchObject({ position: 0, missed: 3 })
      const member = await join()
      expect(await member.bodies()).toBe('d')
      member.ackAll()
      await cluster.pass(100)
      expect(await groupOf()).toMatchObject({ position: 4, missed: 3 })
    },
  )

  test('a rewind wins over the acknowledgements of the running member', async () => {
    const member = await join()
    await publishAll(publisher, 's', 'a b c')
    await member.take()
    await request('s', { kind: 'rewind', group: 'g', position: 1 })
    member.ackAll()
    expect(await member.bodies()).toBe('b! c!')
    expect(await request('s', { kind: 'delete', group: 'g' })).toEqual({ refusal: 'inUse' })
  })
})

describe('a group on three nodes', () => {
  const cutOff = (node) => {
    for (const other of ['a', 'b', 'c']) if (other !== node) cluster.network.break(node, other)
  }

  beforeEach(async () => {
    cluster = await BrokerCluster.open(['a', 'b', 'c'])
    await declareStream(await openClient(cluster), 's')
    publisher = await openClient(cluster, 'c')
  })

  test('a leader change neither moves the stream nor loses an acknowledgement', async () => {
    const holder = await join({}, { node: 'c' })
    const waiting = await join({}, { node: 'b' })
    await publishAll(publisher, 's', 'a b')
    await holder.take()
    cutOff('a')
    holder.ack(1)
    await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
    await publishAll(publisher, 's', 'c')
    await cluster.pass(2_000)
    expect([await holder.bodies(), await waiting.bodies()]).toEqual(['c', ''])
    holder.client.vanish()
    expect(await waiting.bodies()).toBe('b! c!')
  })

  test('a member on a node that is cut off is fenced before the next one starts', async () => {
    const holder = await join({}, { node: 'b', prefetch: 1 })
    const waiting = await join({}, { node: 'c' })
    await publishAll(publisher, 's', 'a b')
    expect(await holder.bodies()).toBe('a')
    cutOff('b')
    await cluster.pass(3_000)
    expect(await waiting.bodies()).toBe('')
    Object.assign(cluster.node('b').metadata, { hasLease: false, isLagging: true })
    await cluster.commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })
    await cluster.pass(1_000)
    holder.ackAll()
    expect([await holder.bodies(), await waiting.bodies()]).toEqual(['', 'a! b!'])
  })

  test('a member continues when its node has its lease again', async () => {
    const holder = await join({}, { node: 'b' })
    cluster.node('b').metadata.hasLease = false
    await publishAll(publisher, 's', 'a')
    expect(await holder.bodies()).toBe('')
    cluster.node('b').metadata.hasLease = true
    await cluster.pass(100)
    expect(await holder.bodies()).toBe('a')
  })

  test('a member that left while its node was disconnected does not block the group (GROUP-5)', async () => {
    const holder = await join({}, { node: 'b' })
    const waiting = await join({}, { node: 'c' })
    cluster.network.break('a', 'b')
    holder.client.vanish()
    await cluster.quiet()
    cluster.network.connect('a', 'b')
    await publishAll(publisher, 's', 'a')
    await cluster.pass(1_000)
    expect(await waiting.bodies()).toBe('a')
  })

  test('a member whose node cannot reach only the leader hands over after it has settled its messages', async () => {
    const holder = await join({}, { node: 'b' })
    const waiting = await join({}, { node: 'c' })
    await publishAll(publisher, 's', 'a')
    expect(await holder.bodies()).toBe('a')
    cluster.network.break('a', 'b')
    await publishAll(publisher, 's', 'b')
    await cluster.pass(10_000)
    expect(await waiting.bodies()).toBe('')
    holder.ackAll()
    await cluster.pass(2_000)
    expect(await waiting.bodies()).toBe('b')
    cluster.network.connect('a', 'b')
    await publishAll(publisher, 's', 'c')
    await cluster.pass(2_000)
    expect([await holder.bodies(), await waiting.bodies()]).toEqual(['', 'c'])
  })

  test('a relayed report that arrives after its node has reconnected takes the stream from nobody', async () => {
    const holder = await join({}, { node: 'b' })
    cluster.network.break('a', 'b')
    cluster.network.port('b').hold('c')
    await cluster.pass(10_000)
    cluster.network.connect('a', 'b')
    await cluster.pass(2_000)
    const waiting = await join({}, { node: 'c' })
    await publishAll(publisher, 's', 'a')
    cluster.network.port('b').release('c')
    await cluster.pass(2_000)
    expect([await holder.bodies(), await waiting.bodies()]).toEqual(['a', ''])
  })

  test('a grant that is committed after its member has handed over is not sent', async () => {
    const first = await join()
    const detached = await join({}, { node: 'b' })
    const next = await join({}, { node: 'c' })
    cluster.network.port('a').hold('b')
    cluster.network.port('a').hold('c') // Nothing is committed from here on.
    first.client.vanish()
    await cluster.quiet()
    cluster.network.break('a', 'b')
    await cluster.pass(10_000)
    cluster.network.connect('a', 'b')
    for (const node of ['b', 'c']) cluster.network.port('a').release(node)
    await cluster.pass(2_000)
    await publishAll(publisher, 's', 'a')
    await cluster.pass(2_000)
    expect([await detached.bodies(), await next.bodies()]).toEqual(['', 'a'])
  })

  test('a grant is sent only when a majority has it', async () => {
    const holder = await join()
    const waiting = await join()
    await publishAll(publisher, 's', 'a')
    for (const node of ['b', 'c']) cluster.network.port('a').hold(node)
    holder.client.vanish()
    expect(await waiting.bodies()).toBe('')
    for (const node of ['b', 'c']) cluster.network.port('a').release(node)
    expect(await waiting.bodies()).toBe('a!')
  })

  test('a single active consumer with the same name shares the stream and the offset with the group', async () => {
    const events = []
    const sink = { activate: () => events.push('active'), deactivate: (done) => done() }
    const stream = streamOf(cluster, 's', 'b')
    const holder = await join()
    const claim = cluster.node('b').broker.streamGroups.join(stream, { group: 'g', label: 'b' }, sink)
    await publishAll(publisher, 's', 'a b c')
    await cluster.pass(1_500)
    expect([await holder.bodies(), events]).toEqual(['a b c', []])
    holder.ack(1)
    await cluster.quiet()
    holder.client.vanish()
    const next = await join({}, { node: 'c' })
    expect([await storedOffset(), events, await next.bodies()]).toEqual([0n, ['active'], ''])
    stream.track([{ kind: 'offset', name: 'g', value: 1n }])
    claim.leave()
    expect(await next.bodies()).toBe('c!')
  })

  test('the single active consumer of a partition is chosen by its index, after the previous one has stopped', async () => {
    const events = []
    const stops = []
    const member = (node) =>
      cluster
        .node(node)
        .broker.streamGroups.join(
          streamOf(cluster, 's', node),
          { group: 'g', label: node, partitionIndex: 1 },
          { activate: () => events.push(`${node} active`), deactivate: (done) => stops.push(done) },
        )
    member('b')
    await cluster.pass(1_500)
    const second = member('c')
    await cluster.quiet()
    expect([events, stops.length]).toEqual([['b active'], 1])
    stops[0]()
    await cluster.quiet()
    second.leave()
    await cluster.quiet()
    expect(events).toEqual(['b active', 'c active', 'b active'])
  })
})

describe('a group on a super stream', () => {
  /** Publishes to every partition, and returns the partitions that each member reads. */
  async function shares(members, count) {
    for (let index = 0; index < count; index += 1) await publishAll(publisher, String(index), 'm', {}, 's')
    const found = []
    for (const member of members) {
      found.push(
        (await member.take())
          .map(({ headers }) => headers['x-stream-partition'].slice(2))
          .sort()
          .join(''),
      )
      member.ackAll()
    }
    return found
  }

  test('partitions are shared evenly, few of them move, and none moves when their leader fails', async () => {
    cluster = await BrokerCluster.open(['a', 'b', 'c'])
    await declarePartitions(await openClient(cluster), 's', 0, 6)
    publisher = await openClient(cluster, 'b')
    const members = [await join({}, { node: 'b' }), await join({}, { node: 'c' })]
    expect(await shares(members, 6)).toEqual(['012', '345'])
    members.push(await join({}, { node: 'b' }))
    expect(await shares(members, 6)).toEqual(['01', '34', '25'])
    for (const node of ['b', 'c']) cluster.network.break('a', node)
    await cluster.commit({ kind: 'nodeDown', node: 'a', incarnation: 1 })
    await cluster.pass(2_000)
    expect(await shares(members, 6)).toEqual(['01', '34', '25'])
    members.shift().client.vanish()
    expect(await shares(members, 6)).toEqual(['134', '025'])
  })

  test('a partition goes to another member while its leader is unreachable for the assigned one', async () => {
    cluster = await BrokerCluster.open(['a', 'b', 'c'])
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 2)
    const members = [await join(), await join({}, { node: 'b' })]
    await cluster.commit({ kind: 'transferLeader', uid: streamOf(cluster, 's-1').record.uid, to: 'c' })
    expect(await shares(members, 2)).toEqual(['0', '1'])
    cluster.network.break('b', 'c')
    await cluster.pass(12_000)
    expect(await shares(members.slice(0, 1), 2)).toEqual(['01'])
    cluster.network.connect('b', 'c')
    await cluster.pass(3_000)
    expect((await shares(members, 2)).toSorted()).toEqual(['0', '1'])
  })

  test('an added partition is read only after its parent, so that each key stays in order', async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    const member = await join()
    const key = { 'x-stream-key': 'hello' }
    await publishAll(publisher, '', 'a b', key, 's')
    await declarePartitions(publisher, 's', 1, 2)
    streamOf(cluster, 's-1').track([{ kind: 'state', name: 'parent-end', value: '2' }])
    await publishAll(publisher, '', 'c', key, 's')
    member.ack(1)
    await cluster.pass(1_000)
    expect(await member.bodies()).toBe('a b')
    member.ackAll()
    await cluster.pass(1_000)
    expect(await member.take()).toMatchObject([{ body: 'c', headers: { 'x-stream-partition': 's-1' } }])
  })

  test('a key that moves while its transaction is open stays in order', async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    const [member, transactional] = [await join(), await openClient(cluster)]
    const key = { 'x-stream-key': 'hello' }
    await transactional.call(1, { kind: 'tx.select' })
    await publishAll(transactional, '', 'a', key, 's')
    await declarePartitions(publisher, 's', 1, 2)
    streamOf(cluster, 's-1').track([{ kind: 'state', name: 'parent-end', value: '0' }])
    await publishAll(transactional, '', 'b', key, 's')
    await transactional.call(1, { kind: 'tx.commit' })
    await cluster.pass(1_000)
    const headers = { 'x-stream-partition': 's-1' }
    expect(await member.take()).toMatchObject(['a', 'b'].map((body) => ({ body, headers })))
  })

  test('the end of a parent is read only after the commits that are under way', async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    await publisher.call(1, { kind: 'tx.select' })
    await publishAll(publisher, '', 'a b', { 'x-stream-key': 'hello' }, 's')
    publisher.send(1, { kind: 'tx.commit' })
    const parent = streamOf(cluster, 's-0')
    expect(await answerOf((done) => parent.flush(() => parent.resolve({ kind: 'next' }, done)))).toBe(2)
  })

  test('an added partition does not wait for messages that were removed from its parent', async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    ;(await join()).client.vanish()
    await publishAll(publisher, '0', 'a b', {}, 's')
    await declarePartitions(publisher, 's', 1, 2)
    streamOf(cluster, 's-1').track([{ kind: 'state', name: 'parent-end', value: '2' }])
    await publishAll(publisher, '1', 'c', {}, 's')
    await answerOf((done) => streamOf(cluster, 's-0').purge(done))
    const member = await join()
    await cluster.pass(1_000)
    expect(await member.bodies()).toBe('c')
  })

  test('a member needs the read permission on every partition, also on added ones', async () => {
    cluster = await BrokerCluster.open()
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    await cluster.addUser('reader', { configure: '', write: '', read: '^s(-0)?$' })
    const member = await join({}, { user: 'reader' })
    await declarePartitions(publisher, 's', 1, 2)
    await member.take()
    expect(member.isCancelled).toBe(true)
    expect((await join({}, { user: 'reader' })).refusal).toContain("403 ACCESS_REFUSED - access to queue 's-1'")
  })

  test('a partition that is added while the consumer is being accepted needs the permission too', async () => {
    cluster = await BrokerCluster.open(['a', 'b'])
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    await cluster.addUser('reader', { configure: '', write: '', read: '^s(-0)?$' })
    await declareStream(publisher, 's-1')
    const client = await openClient(cluster, 'b', { user: 'reader' })
    await client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1, global: false })
    cluster.network.port('b').hold('a')
    client.send(1, consumeOf('s', 'tag', { arguments: plainToTable({ 'x-stream-group': 'g' }) }))
    await cluster.quiet()
    await publisher.call(1, bindOf('s-1', 's', '1'))
    cluster.network.port('b').release('a')
    expect((await client.all()).map(({ method }) => method.kind)).toEqual(['basic.consume-ok', 'basic.cancel'])
  })

  test('an authentication backend is asked about an added partition, and can revoke it', async () => {
    const refused = new Set()
    const logIn = ({ user }, done) => {
      const ask = ({ name }, answer) => cluster.time.soon(() => answer(!refused.has(name)))
      const permissions = new CachedPermissions({ ask, clock: cluster.time, holdsMs: 1_000, changed() {} })
      done({ kind: 'accepted', name: user, tags: [], permissions })
    }
    cluster = await BrokerCluster.open(['a'], {}, [{ authn: { logIn }, authz: [] }])
    publisher = await openClient(cluster)
    await declarePartitions(publisher, 's', 0, 1)
    const member = await join()
    await declarePartitions(publisher, 's', 1, 2)
    streamOf(cluster, 's-1').track([{ kind: 'state', name: 'parent-end', value: '0' }])
    await cluster.pass(1_000)
    expect(await shares([member], 2)).toEqual(['01'])
    refused.add('s-1')
    await cluster.pass(11_000)
    expect(closeText((await member.client.all())[0])).toContain("queue 's-1'")
  })
})
