// Commits that form a group (`CommitGrouper`), on whole brokers. Workers use node a, and move messages from `in` to `out`.

import { plainToTable } from '@warren/codec'
import { LIMITS_NAME, VHOST_LIMITS } from '@warren/model'
import { ALONE_MAX } from '@warren/transactions'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { beginTransaction, COMMIT, drainQueues, PERSISTENT } from '../../../test-support/commit-clients.ts'
import { openClient } from '../../../test-support/stream-clients.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

const [OK, ROLLED_BACK] = ['tx.commit-ok', 'channel.close']
const NAMES = ['x', 'y', 'z']

/** Each place is a leader, followed by its mirrors. */
async function open(places = { in: 'a', out: 'b' }, outArguments = {}) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  for (const [name, [leader, ...mirrors]] of Object.entries(places)) {
    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const table = plainToTable(name === 'out' ? outArguments : {})
    await cluster.commit({ kind: 'declareQueue', vhost: '/', name, ...flags, arguments: table, leader, mirrors })
  }
  await cluster.pass(1_000)
  const other = await openClient(cluster, 'a')

  /** A worker that has taken the next message of `in`, and has published `result`. */
  const take = (result: string, node = 'a') => beginTransaction(cluster, 'in', [['out', result]], node)
  const worker = async (name: string, result = name) => {
    other.publish(1, 'in', name, PERSISTENT)
    await other.all()
    return take(result)
  }
  const workers = async (names = NAMES) => {
    const all = []
    for (const name of names) all.push(await worker(name))
    return all
  }

  // The commits of these workers run alone, and make the later ones wait. `drain` omits their results.
  const first = await workers(new Array(ALONE_MAX).fill('first'))
  const commitTogether = (members) => {
    for (const client of [...first, ...members]) client.send(1, COMMIT)
  }
  const outcomesOf = async (members, ms = 1_000) => {
    await cluster.pass(ms)
    const outcomes = []
    for (const client of members) outcomes.push(...(await client.kinds()))
    return outcomes
  }
  const drain = async () => (await drainQueues(other, ['in', 'out'])).filter((text) => text !== 'out: first')
  return { cluster, other, take, worker, workers, commitTogether, outcomesOf, drain }
}

function countsOf(cluster: BrokerCluster) {
  return cluster.node().broker.commitGroups
}

/** Steps until the waiting commits have started as a group. */
async function startGroup(cluster: BrokerCluster): Promise<void> {
  await cluster.quiet()
  while (countsOf(cluster).commitGroups === 0) cluster.time.advance(1)
}

/** The leader of `in` requeues the messages of node a's workers, which can still acknowledge them. */
async function requeueAll(cluster: BrokerCluster): Promise<void> {
  cluster.network.break('a', 'b')
  await cluster.pass(1_000)
  cluster.network.connect('a', 'b')
  await cluster.pass(1_000)
}

test.each([
  { in: 'a', out: 'b' },
  { in: 'b', out: 'c' },
  { in: 'ab', out: 'bc' },
])('concurrent commits on %j are one commit, and leave nothing behind', async (places) => {
  const { cluster, workers, commitTogether, outcomesOf, drain } = await open(places)
  const members = await workers()
  commitTogether(members)
  expect(await outcomesOf(members)).toEqual([OK, OK, OK])
  expect(countsOf(cluster)).toEqual({ commitGroups: 1, groupedCommits: 3, dissolvedGroups: 0 })
  for (const client of members) client.vanish()
  expect(await drain()).toEqual(['out: x', 'out: y', 'out: z'])
  for (const { broker } of cluster.nodes) {
    expect(broker.commits.size).toBe(0)
    expect(broker.memory.shares.transaction.bytes).toBe(0)
  }
})

test("a client's next transaction follows its waiting commit (GROUPED-8)", async () => {
  const { workers, commitTogether, outcomesOf, drain } = await open()
  const members = await workers()
  commitTogether(members)
  members[0].publish(1, 'out', 'later', PERSISTENT)
  members[0].send(1, COMMIT)
  expect(await outcomesOf(members)).toEqual([OK, OK, OK, OK])
  expect(await drain()).toEqual(['out: x', 'out: y', 'out: z', 'out: later'])
})

test('a queue with space for some members refuses only the others (GROUPED-3, GROUPED-6)', async () => {
  const limit = { 'x-max-length': ALONE_MAX + 2, 'x-overflow': 'reject-publish' }
  const { cluster, workers, commitTogether, outcomesOf, drain } = await open(undefined, limit)
  const members = await workers()
  commitTogether(members)
  expect(await outcomesOf(members)).toEqual([OK, OK, ROLLED_BACK])
  expect(countsOf(cluster).dissolvedGroups).toBe(1)
  expect(await drain()).toEqual(['in: z', 'out: x', 'out: y'])
})

test("a message that exceeds the vhost's storage limit fails only its own commit (GROUPED-3)", async () => {
  const { cluster, worker, commitTogether, outcomesOf, drain } = await open()
  const members = [await worker('x'), await worker('y', 'y'.repeat(12_000)), await worker('z')]
  const value = JSON.stringify({ 'max-length-bytes': 10_000 })
  await cluster.commit({ kind: 'setParameter', component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME, value })
  commitTogether(members)
  expect(await outcomesOf(members)).toEqual([OK, ROLLED_BACK, OK])
  expect(countsOf(cluster).dissolvedGroups).toBe(1)
  expect(await drain()).toEqual(['in: y', 'out: x', 'out: z'])
})

test('a revoked permission fails only the commit of its user', async () => {
  const { cluster, other, workers, commitTogether, outcomesOf, drain } = await open()
  const [x, z] = await workers(['x', 'z'])
  const all = { configure: '.*', write: '.*', read: '.*' }
  await cluster.addUser('ann', all)
  const ann = await cluster.open('a', { user: 'ann', password: 'ann' })
  await ann.channel(1)
  other.publish(1, 'in', 'y', PERSISTENT)
  await ann.call(1, { kind: 'tx.select' })
  await ann.call(1, { kind: 'basic.get', queue: 'in', noAck: false })
  ann.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  ann.publish(1, 'out', 'y', PERSISTENT)
  await cluster.commit({ kind: 'setPermissions', user: 'ann', vhost: '/', ...all, write: '^$' })

  commitTogether([x, ann, z])
  expect(await outcomesOf([x, ann, z])).toEqual([OK, ROLLED_BACK, OK])
  expect(await drain()).toEqual(['in: y', 'out: x', 'out: z'])
})

test('a stale acknowledgement fails only its own commit (GROUPED-3)', async () => {
  const { cluster, take, workers, commitTogether, outcomesOf, drain } = await open({ in: 'b', out: 'c' })
  const members = await workers()
  await requeueAll(cluster)
  for (let left = ALONE_MAX; left > 0; left -= 1) await take('held', 'c')
  expect((await (await take('x again', 'c')).call(1, COMMIT)).method.kind).toBe(OK)

  commitTogether(members)
  expect(await outcomesOf(members)).toEqual([ROLLED_BACK, OK, OK])
  expect(await drain()).toEqual(['out: x again', 'out: y', 'out: z'])
})

test('a message that a stalled commit has locked delays only the commit that acknowledges it (GROUPED-3)', async () => {
  const { cluster, take, workers, commitTogether, outcomesOf } = await open({ in: 'b', out: 'a', slow: 'c' })
  const members = await workers()
  await requeueAll(cluster)
  for (let left = ALONE_MAX; left > 0; left -= 1) await take('held', 'b')
  const stalled = await beginTransaction(cluster, 'in', [['slow', 'x again']], 'c')
  cluster.node('c').disk.hold()
  stalled.send(1, COMMIT)
  await cluster.quiet()

  commitTogether(members)
  expect(await outcomesOf(members.slice(1))).toEqual([OK, OK])
  expect(await outcomesOf([members[0]]), 'the lock is still held').toEqual([])
  cluster.node('c').disk.proceed()
  expect(await outcomesOf([stalled, members[0]])).toEqual([OK, ROLLED_BACK])
})

test('of two members that hold the same message, only one publishes its result (GROUPED-5)', async () => {
  const { cluster, take, workers, commitTogether, outcomesOf, drain } = await open({ in: 'b', out: 'c' })
  const [x, y] = await workers(['x', 'y'])
  await requeueAll(cluster)
  for (let left = ALONE_MAX; left > 0; left -= 1) await take('held', 'c')
  const again = await take('x')

  commitTogether([x, again, y])
  expect(await outcomesOf([y])).toEqual([OK])
  expect((await outcomesOf([x, again])).sort()).toEqual([ROLLED_BACK, OK])
  expect((await drain()).sort()).toEqual(['out: x', 'out: y'])
})

test("a member whose message is another member's duplicate succeeds, and the queue has one copy", async () => {
  const { cluster, workers, commitTogether, outcomesOf, drain } = await open(undefined, {
    'x-message-deduplication': true,
  })
  const members = await workers(['x', 'y'])
  const properties = { headers: plainToTable({ 'x-deduplication-header': 'id' }) }
  for (const client of members) client.publish(1, 'out', 'once', { properties })
  commitTogether(members)
  expect(await outcomesOf(members)).toEqual([OK, OK])
  expect(countsOf(cluster).groupedCommits).toBe(2)
  expect(await drain()).toEqual(['out: x', 'out: once', 'out: y'])
})

test('the message of a member that is closed while it waits is not delivered again (GROUPED-7)', async () => {
  const { cluster, other, workers, commitTogether, outcomesOf, drain } = await open()
  const [x, y, z] = await workers()
  cluster.node('b').disk.hold()
  commitTogether([x, y, z])
  await cluster.quiet()
  y.connection.forceClose('closed by an operator', 'closedByOperator') // A lost connection would wait for its commit.
  await cluster.quiet()
  expect(await drainQueues(other, ['in'])).toEqual([])

  cluster.node('b').disk.proceed()
  expect(await outcomesOf([x, z])).toEqual([OK, OK])
  expect(await drain()).toEqual(['out: x', 'out: y', 'out: z'])
})

test.each([
  { in: 'a', out: 'b' },
  { in: 'b', out: 'a' },
  { in: 'b', out: 'c' },
])('a closed member of a rolled-back group on %j leaves its message to the next worker (GROUPED-7)', async (places) => {
  const limit = { 'x-max-length-bytes': 1_000, 'x-overflow': 'reject-publish' }
  const { cluster, worker, commitTogether, outcomesOf, drain } = await open(places, limit)
  const [x, y] = [await worker('x', 'x'.repeat(2_000)), await worker('y')]
  const next = await beginTransaction(cluster, undefined, [])
  await next.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1, global: false })
  await next.call(1, consumeOf('in', 'next'))
  commitTogether([x, y])
  y.connection.forceClose('closed by an operator', 'closedByOperator')
  expect(await outcomesOf([x])).toEqual([ROLLED_BACK])
  expect(countsOf(cluster).dissolvedGroups).toBe(1)

  expect(String((await next.next()).body)).toBe('y')
  next.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  next.publish(1, 'out', 'y again', PERSISTENT)
  next.send(1, COMMIT)
  expect(await outcomesOf([next])).toContain(OK)
  next.vanish()
  await cluster.quiet()
  expect(await drain()).toEqual(['in: x', 'out: y again'])
})

test("a group succeeds once, at whichever step its queues' leader is killed", async () => {
  for (let steps = 0, isAnswered = false; !isAnswered; steps += 3) {
    const { cluster, workers, commitTogether, outcomesOf, drain } = await open({ in: 'bc', out: 'bc' })
    const members = await workers(['x', 'y'])
    commitTogether(members)
    await startGroup(cluster)
    for (let step = 0; step < steps; step += 1) await cluster.step()
    isAnswered = cluster.node().broker.memory.shares.transaction.bytes === 0

    const { id, incarnation } = cluster.node('b')
    cluster.halt('b')
    await cluster.commit({ kind: 'nodeDown', node: id, incarnation })
    expect(await outcomesOf(members, 2_000), `after ${steps} steps`).toEqual([OK, OK])
    for (const client of members) client.vanish()
    expect(await drain(), `after ${steps} steps`).toEqual(['out: x', 'out: y'])
  }
})

test('a group whose outcome is unknown takes effect once, and is not reported as rolled back (GROUPED-4)', async () => {
  const { cluster, workers, commitTogether, outcomesOf, drain } = await open()
  const members = await workers(['x', 'y'])
  commitTogether(members)
  await startGroup(cluster)
  cluster.node('b').disk.hold()
  expect(await outcomesOf(members, 29_000)).toEqual([])
  expect(await outcomesOf(members, 1_000)).toEqual(['connection.close', 'connection.close'])

  cluster.node('b').disk.proceed()
  await cluster.pass(3_000)
  expect(countsOf(cluster).dissolvedGroups).toBe(0)
  expect(await drain()).toEqual(['out: x', 'out: y'])
})
