import { CachedPermissions } from '@warren/auth'
import { type Method, plainToTable } from '@warren/codec'
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { closeText } from '../../../test-support/test-client.ts'

const vhost = '/' as VhostName
const GET: Method = { kind: 'basic.get', queue: 'q', noAck: false }
const COMMIT: Method = { kind: 'tx.commit' }
const ROLLBACK: Method = { kind: 'tx.rollback' }

async function open() {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  const other = await cluster.open()
  await client.channel(1)
  await other.channel(1)
  await client.declareQueue(1, 'q', { durable: true })
  await client.call(1, { kind: 'tx.select' })
  const count = async (): Promise<number> => {
    const { method } = await other.call(1, { kind: 'queue.purge', queue: 'q', noWait: false })
    return method.kind === 'queue.purge-ok' ? method.messageCount : -1
  }
  return { cluster, client, other, count }
}

test('publishes appear at the commit, in order, and not after a rollback', async () => {
  const { client, count } = await open()
  client.publish(1, 'q', 'a')
  client.publish(1, 'q', 'b')
  await client.all()
  expect(await count()).toBe(0)
  expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  expect(await count()).toBe(2)
  client.publish(1, 'q', 'c')
  expect((await client.call(1, ROLLBACK)).method.kind).toBe('tx.rollback-ok')
  expect((await client.call(1, COMMIT)).method.kind).toBe('tx.commit-ok')
  expect(await count()).toBe(0)
})

test.each([
  ['its routing key', 'secret', [], 'channel.close'],
  ['a BCC key', 'open', ['secret'], 'channel.close'],
  ['another key', 'open', [], 'tx.commit-ok'],
])('a topic permission for %s is revoked before the commit', async (_, key, BCC, answer) => {
  const { cluster, client } = await open()
  client.publish(1, key, 'a', { exchange: 'amq.topic', properties: { headers: plainToTable({ BCC }) } })
  await client.all()
  const patterns = { exchange: 'amq.topic', write: '^open$', read: '.*' }
  await cluster.commit({ kind: 'setTopicPermissions', user: 'guest', vhost, ...patterns })
  expect((await client.call(1, COMMIT)).method.kind).toBe(answer)
})

test('an authentication backend can revoke the permission of an idle transaction', async () => {
  let mayWrite = true
  const logIn = ({ user }, done) => {
    const ask = ({ kind }, answer) => cluster.time.soon(() => answer(kind === 'vhost' || mayWrite))
    const permissions = new CachedPermissions({ ask, clock: cluster.time, holdsMs: 1_000, changed() {} })
    done({ kind: 'accepted', name: user, tags: [], permissions })
  }
  const cluster = await BrokerCluster.open(['a'], {}, [{ authn: { logIn }, authz: [] }])
  const client = await cluster.open()
  await client.channel(1)
  await client.call(1, { kind: 'tx.select' })
  client.publish(1, 'q', 'a')
  await cluster.pass(60_000)
  mayWrite = false
  await cluster.pass(60_000)
  expect(closeText(await client.call(1, COMMIT))).toContain('partial tx completion')
})

test('commit-ok waits for the disk', async () => {
  const { cluster, client } = await open()
  const { disk } = cluster.node()
  disk.hold()
  client.publish(1, 'q', 'a', { properties: { deliveryMode: 2 } })
  client.send(1, COMMIT)
  expect(await client.kinds()).toEqual([])
  disk.proceed()
  expect(await client.kinds()).toEqual(['tx.commit-ok'])
})

test('acknowledgements count at the commit; a rollback takes them back without delivering again', async () => {
  const { client, other, count } = await open()
  other.publish(1, 'q', 'a')
  other.publish(1, 'q', 'b')
  client.send(1, GET, GET, { kind: 'basic.ack', deliveryTag: 2, multiple: true }, ROLLBACK)
  expect(await client.kinds()).toEqual(['basic.get-ok', 'basic.get-ok', 'tx.rollback-ok'])
  client.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false }, COMMIT)
  client.send(1, { kind: 'basic.nack', deliveryTag: 2, multiple: false, requeue: true })
  await client.all()
  expect(await count()).toBe(0)
  await client.call(1, COMMIT)
  expect(await count()).toBe(1)
})

test('an unknown tag, or one twice in a transaction, is refused at once', async () => {
  const { client, other } = await open()
  other.publish(1, 'q', 'a')
  client.send(1, GET, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  await client.all()
  expect(await client.refusal(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })).toBe(
    'channel 60/80: 406 PRECONDITION_FAILED - unknown delivery tag 1',
  )
})

test('checks of a publish are made when it comes, returns are sent at the commit', async () => {
  const { client } = await open()
  client.publish(1, 'nowhere', 'x', { mandatory: true })
  expect(await client.kinds()).toEqual([])
  client.send(1, COMMIT)
  expect(await client.kinds()).toEqual(['basic.return', 'tx.commit-ok'])
  client.publish(1, 'q', 'x', { exchange: 'nox' })
  expect(closeText(await client.next())).toContain('404 NOT_FOUND')
})

test('a mandatory message whose queue has gone by the commit is returned', async () => {
  const { client, other } = await open()
  client.publish(1, 'q', 'x', { mandatory: true })
  await client.all()
  await other.call(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
  client.send(1, COMMIT)
  expect(await client.kinds()).toEqual(['basic.return', 'tx.commit-ok'])
})

test('a channel that closes forgets its transaction', async () => {
  const { client, count } = await open()
  client.publish(1, 'q', 'a')
  await client.call(1, { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  expect(await count()).toBe(0)
})

test('basic.recover leaves alone what the transaction has acknowledged', async () => {
  const { client, other, count } = await open()
  other.publish(1, 'q', 'a')
  other.publish(1, 'q', 'b')
  client.send(1, GET, GET, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  client.send(1, { kind: 'basic.recover', requeue: true }, COMMIT)
  expect(await client.kinds()).toEqual(['basic.get-ok', 'basic.get-ok', 'basic.recover-ok', 'tx.commit-ok'])
  expect(await count()).toBe(1)
})

test.each(['a', 'b'])(
  'a client at %s commits to a queue that has passed to another leader, or was deleted',
  async (at) => {
    const cluster = await BrokerCluster.open(['a', 'b'])
    for (const name of ['moved', 'gone'] as QueueName[]) {
      await cluster.commit({
        kind: 'declareQueue',
        vhost,
        name,
        durable: true,
        autoDelete: false,
        exclusive: false,
        serverNamed: false,
        arguments: [],
        leader: 'a' as NodeId,
        mirrors: ['b' as NodeId],
      })
    }
    const client = await cluster.open(at)
    await client.channel(1)
    client.send(1, { kind: 'tx.select' })
    for (const name of ['moved', 'gone']) client.publish(1, name, 'x', { properties: { deliveryMode: 2 } })
    await client.all()
    for (const { name, uid } of [...cluster.node('a').metadata.current.queues(vhost)]) {
      if (name === 'moved') await cluster.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
      else await cluster.commit({ kind: 'deleteQueue', vhost, name, uid, force: false })
    }
    await cluster.pass(1000)
    client.send(1, COMMIT, { kind: 'basic.get', queue: 'moved', noAck: true })
    expect(await client.kinds()).toEqual(['tx.commit-ok', 'basic.get-ok'])
  },
)
