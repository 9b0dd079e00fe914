// Commits above 16 MiB to transactional exchanges, and those that replace deduplicated messages.
import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { beginTransaction, COMMIT, drainQueues, LARGE, ROLLED_BACK } from '../../../test-support/commit-clients.ts'
import { openClient } from '../../../test-support/stream-clients.ts'
import { bindOf, exchangeDeclare, type TestClient } from '../../../test-support/test-client.ts'

const RELEASED = ['out: 0 large', 'out: 1 large', 'out: 2 large']

/** The last node leads the queues, and the queue of the transactional exchange `tx`, to which `out` is bound. */
async function open(nodes: readonly string[], settings = {}) {
  const cluster = await BrokerCluster.open(nodes)
  const other = await openClient(cluster, nodes.at(-1))
  const declared = plainToTable({ 'x-transactional-type': 'fanout', 'x-check-queue': 'checks', ...settings })
  await other.call(1, exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: declared }))
  const queues = {
    out: {},
    full: { 'x-max-length': 0, 'x-overflow': 'reject-publish' },
    unique: { 'x-message-deduplication': true, 'x-cache-ttl': 60_000 },
  }
  for (const [name, table] of Object.entries(queues))
    await other.declareQueue(1, name, { durable: true, arguments: plainToTable(table) })
  await other.call(1, bindOf('out', 'tx', ''))
  await cluster.pass(1_000)
  return {
    cluster,
    other,
    /** Publishes three large messages of the transaction `id`. */
    async begin(refusing: readonly string[] = []): Promise<TestClient> {
      const client = await beginTransaction(
        cluster,
        undefined,
        refusing.map((queue) => [queue, '']),
      )
      for (const index of [0, 1, 2]) publish(client, `${index}${LARGE}`)
      return client
    },
    async drain(queue = 'out'): Promise<string[]> {
      await cluster.pass(3_000)
      return drainQueues(other, [queue])
    },
  }
}

function publish(client: TestClient, body: string, headers = {}): void {
  const properties = { deliveryMode: 2, headers: plainToTable({ 'x-transaction-id': 'id', ...headers }) }
  client.publish(1, '', body, { exchange: 'tx', properties })
}

const decide = (client: TestClient, outcome: string): void => publish(client, '', { 'x-transaction-outcome': outcome })

describe.each([
  ['one node', ['a']],
  ['two nodes', ['a', 'b']],
])('on %s', (_, nodes) => {
  test('a transactional exchange receives all messages of a commit or none', async () => {
    const { other, begin, drain } = await open(nodes)
    expect(await (await begin(['full'])).refusal(1, COMMIT)).toBe(ROLLED_BACK)
    expect((await (await begin()).call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    expect(await drain()).toEqual([])
    decide(other, 'commit')
    expect(await drain()).toEqual(RELEASED)
  })

  test('a commit is rolled back if its transaction was rolled back in the exchange', async () => {
    const { other, begin, drain } = await open(nodes)
    const client = await begin(['out'])
    publish(other, 'first')
    decide(other, 'rollback')
    await other.all()
    expect([await client.refusal(1, COMMIT), await drain()]).toEqual([ROLLED_BACK, []])
  })

  test('a commit replaces the deduplicated messages that it acknowledges', async () => {
    const { cluster, other, drain } = await open(nodes)
    const client = await beginTransaction(cluster, undefined, [])
    for (const id of [0, 1, 2]) {
      const properties = { deliveryMode: 2, headers: plainToTable({ 'x-deduplication-header': `id ${id}` }) }
      other.publish(1, 'unique', 'old', { properties })
      await other.all()
      await client.call(1, { kind: 'basic.get', queue: 'unique', noAck: false })
      client.send(1, { kind: 'basic.ack', deliveryTag: id + 1, multiple: false })
      client.publish(1, 'unique', `${id}${LARGE}`, { properties })
    }
    expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
    await client.vanish()
    expect(await drain('unique')).toEqual(['unique: 0 large', 'unique: 1 large', 'unique: 2 large'])
  })
})

/** Commits, and returns a function that lets the commit queue release its messages to the exchange. */
async function commitUnreleased(cluster: BrokerCluster, client: TestClient, isStored = false): Promise<() => void> {
  const { dispatcher } = cluster.node().broker.directory
  const original = dispatcher.publish.bind(dispatcher)
  dispatcher.publish = (targets, count, message, tracker, seqNo) => {
    if (!message.isCommitted) return original(targets, count, message, tracker, seqNo)
    if (isStored) original(targets, count, message, undefined, 0)
    tracker.expect(seqNo, 1)
    tracker.partFailed(seqNo, { cause: 'leaderUnreachable' })
    return undefined
  }
  client.send(1, COMMIT)
  await cluster.pass(3_000)
  expect(await client.kinds()).toEqual([])
  return () => {
    dispatcher.publish = original
  }
}

test('a transactional exchange stores a staged message once, although its confirm was lost', async () => {
  const { cluster, other, begin, drain } = await open(['a'])
  const client = await begin()
  const resume = await commitUnreleased(cluster, client, true)
  resume()
  expect([await drain(), await client.kinds()]).toEqual([[], ['tx.commit-ok']])
  decide(other, 'commit')
  expect(await drain()).toEqual(RELEASED)
})

test.each([
  ['no contrary decision overtakes it', {}],
  ['the exchange may forget it meanwhile', { 'x-decision-ttl': 1 }],
])("a commit's decision applies to its staged messages: %s (STAGED-6)", async (_, settings) => {
  const { cluster, other, begin, drain } = await open(['a'], settings)
  const client = await begin()
  decide(client, 'commit')
  const resume = await commitUnreleased(cluster, client)
  if (!('x-decision-ttl' in settings)) {
    publish(other, 'late')
    decide(other, 'rollback')
    await other.all()
  }
  resume()
  expect((await drain()).filter((body) => body !== 'out: late')).toEqual(RELEASED)
  expect(await client.kinds()).toEqual(['tx.commit-ok'])
})

test('a rollback between the commit and the release discards the messages, and blocks nothing', async () => {
  const { cluster, other, begin, drain } = await open(['a'])
  const client = await begin()
  const resume = await commitUnreleased(cluster, client)
  publish(other, 'first')
  decide(other, 'rollback')
  await other.all()
  resume()
  expect([await drain(), await client.kinds()]).toEqual([[], ['tx.commit-ok']])
})

test('a transactional exchange on another node takes one message above 16 MiB', async () => {
  const { cluster, other, drain } = await open(['a', 'b'])
  const { leader } = cluster.node().metadata.current.queue('/', 'amq.transactions.tx')
  const client = await beginTransaction(cluster, undefined, [], leader === 'a' ? 'b' : 'a')
  publish(client, LARGE.repeat(3))
  expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  decide(other, 'commit')
  expect((await drain()).length).toBe(1)
})

test('a commit whose decisions exceed 16 MiB is rolled back', async () => {
  const { begin, drain } = await open(['a'])
  const client = await begin()
  const headers = { 'x-transaction-outcome': 'commit', padding: 'x'.repeat(100_000) }
  for (let count = 0; count < 170; count += 1) publish(client, '', headers)
  expect([await client.refusal(1, COMMIT), await drain()]).toEqual([ROLLED_BACK, []])
})
