import { LIMITS_NAME, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { limitRate, SLOW_BATCH, SLOW_BATCH_MS } from '../../test-support/limit-rate.ts'
import { queueDeclare, type TestClient } from '../../test-support/test-client.ts'

const VHOST = { component: VHOST_LIMITS, vhost: '/' as never, name: LIMITS_NAME }
const USER = { component: USER_LIMITS, vhost: '' as const, name: 'guest' }

async function publisher(cluster: BrokerCluster, node = 'a'): Promise<TestClient> {
  const client = await cluster.open(node)
  await client.channel()
  await client.declareQueue(1, 'q')
  return client
}

/** Each sends one message after the other for as long as the broker reads; how many that were. */
async function flood(
  cluster: BrokerCluster,
  clients: readonly TestClient[],
  ms: number,
  body: Buffer = Buffer.from('x'),
): Promise<number> {
  let sent = 0
  for (let passed = 0; passed < ms; passed += 10) {
    for (const client of clients) {
      for (let i = 0; i < 1_000 && !client.transport.isPaused; i += 1) {
        client.publish(1, 'q', body)
        sent += 1
        cluster.time.step() // Each read has a turn of its own, so only a rate limit pauses the connection.
      }
    }
    cluster.time.advance(10)
    await cluster.quiet()
  }
  return sent
}

test('publishers are held back to the rate of their vhost, and go on when it is lifted', async () => {
  const cluster = await BrokerCluster.open()
  const client = await publisher(cluster)
  await cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-messages-per-second":100}' })
  const sent = await flood(cluster, [client], 1_000)
  expect([sent > 90, sent < 125, sent]).toEqual([true, true, sent])
  await cluster.commit({ kind: 'clearParameter', ...VHOST })
  await flood(cluster, [client], 1_000) // Whoever was held back notices within a second.
  expect(await flood(cluster, [client], 10)).toBe(1_000)
})

test('a user may publish so many octets a second', async () => {
  const cluster = await BrokerCluster.open()
  const client = await publisher(cluster)
  await cluster.commit({ kind: 'setParameter', ...USER, value: '{"max-bytes-per-second":10000}' })
  const sent = await flood(cluster, [client], 2_000, Buffer.alloc(500))
  expect([sent > 37, sent < 47, sent]).toEqual([true, true, sent])
})

test('a rate is divided among the nodes on which there are publishers', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const clients = [await publisher(cluster, 'a'), await publisher(cluster, 'b')]
  await cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-messages-per-second":200}' })
  await flood(cluster, clients, 3_000)
  const sent = await flood(cluster, clients, 2_000)
  expect([sent > 360, sent < 440, sent]).toEqual([true, true, sent])
})

test('publishers that start on three nodes at once share the rate from the start (RATESHARE-1)', async () => {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const clients = [await publisher(cluster, 'a'), await publisher(cluster, 'b'), await publisher(cluster, 'c')]
  await cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-messages-per-second":300}' })
  const sent = await flood(cluster, clients, 1_000)
  expect(sent).toBeGreaterThan(280)
  expect(sent).toBeLessThan(350)
})

test('short connections wait in line, and leave no debt to other publishers (METER-1, METER-2)', async () => {
  const cluster = await BrokerCluster.open()
  const other = await publisher(cluster)
  await cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-messages-per-second":2}' })
  const stored = () => cluster.node().broker.queue(cluster.node().metadata.current.queue('/', 'q')).readyCount
  for (let i = 0; i < 10; i += 1) (await publisher(cluster)).publish(1, 'q', 'x')
  await cluster.pass(2_000)
  expect(stored(), 'after two seconds').toBe(5)

  await other.call(1, { kind: 'confirm.select', noWait: false })
  other.publish(1, 'q', 'last')
  await cluster.pass(2_500)
  expect([stored(), await other.kinds()], 'the others go first').toEqual([10, []])
  await cluster.pass(500)
  expect(await other.kinds()).toEqual(['basic.ack'])
})

test('a change of other limits does not give each node the whole rate again', async () => {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const clients = [await publisher(cluster, 'a'), await publisher(cluster, 'b'), await publisher(cluster, 'c')]
  await cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-messages-per-second":300}' })
  await flood(cluster, clients, 3_000)
  let sent = 0
  for (let change = 0; change < 20; change += 1) {
    await cluster.commit({ kind: 'setParameter', ...USER, value: `{"max-channels":${100 + change}}` })
    sent += await flood(cluster, clients, 100)
  }
  expect(sent).toBeGreaterThan(540)
  expect(sent).toBeLessThan(660)
})

test("the queues that a user has declared refuse publishes once they hold as much as it may, others' do not", async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  await cluster.addUser('ann', { configure: '.*', write: '.*', read: '.*' })
  const [ann, guest] = [await cluster.open('a', { user: 'ann' }), await cluster.open('b')]
  for (const client of [ann, guest]) {
    await client.channel()
    await client.call(1, { kind: 'confirm.select', noWait: false })
  }
  await ann.declareQueue(1, 'hers')
  await guest.declareQueue(1, 'his')
  await cluster.commit({ kind: 'setParameter', ...USER, name: 'ann', value: '{"max-length-bytes":1000}' })
  // Whoever publishes: it counts where the queue was declared.
  const publish = async (client: TestClient, queue: string): Promise<readonly string[]> => {
    client.publish(1, queue, Buffer.alloc(600))
    return client.kinds()
  }
  expect(await publish(guest, 'hers')).toEqual(['basic.ack'])
  expect(await publish(ann, 'hers')).toEqual(['basic.nack'])
  expect(await publish(ann, 'his')).toEqual(['basic.ack'])
  await ann.call(1, { kind: 'queue.purge', queue: 'hers', noWait: false })
  await cluster.pass(1_500)
  await guest.all()
  expect(await publish(guest, 'hers')).toEqual(['basic.ack'])
})

test('a vhost that holds as much as it may refuses publishes, until it has room', async () => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  const [one, other] = [await publisher(cluster, 'a'), await publisher(cluster, 'b')]
  await other.declareQueue(1, 'r')
  await one.call(1, { kind: 'confirm.select', noWait: false })
  await cluster.commit({ kind: 'setParameter', ...VHOST, value: '{"max-length-bytes":1000}' })
  for (let i = 0; i < 3; i += 1) one.publish(1, 'r', Buffer.alloc(250))
  expect(await one.kinds()).toEqual(expect.arrayContaining(['basic.ack']))
  one.publish(1, 'q', Buffer.alloc(50))
  await cluster.pass(1_500) // The node of q hears of those in r.
  await one.all()
  one.publish(1, 'q', Buffer.alloc(100))
  expect(await one.kinds()).toEqual(['basic.nack'])
  await other.call(1, { kind: 'queue.purge', queue: 'r', noWait: false })
  await cluster.pass(1_500)
  one.publish(1, 'q', Buffer.alloc(100))
  await one.all()
  await cluster.pass(1_500)
  one.publish(1, 'q', Buffer.alloc(100))
  expect(await one.kinds()).toEqual(['basic.ack'])
})

test.each(['closes', 'vanishes'])('a publisher that %s loses nothing to the rate (FINISH-1, FINISH-2)', async (how) => {
  const cluster = await BrokerCluster.open()
  const client = await publisher(cluster)
  await limitRate(cluster)

  for (let i = 0; i < SLOW_BATCH; i += 1) client.publish(1, 'q', Buffer.from('m'))
  if (how === 'closes')
    client.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  else client.vanish()
  await cluster.pass(SLOW_BATCH_MS)

  expect(await client.kinds()).toEqual(how === 'closes' ? ['connection.close-ok'] : [])
  const { method } = await (await publisher(cluster)).call(1, queueDeclare('q'))
  expect(method).toMatchObject({ messageCount: SLOW_BATCH })
})

test.each([
  [3, 3],
  [SLOW_BATCH, 6],
])('a stop gives an orderly close a few seconds for its %i publishes (FINISH-1)', async (count, storedMin) => {
  const cluster = await BrokerCluster.open()
  const client = await cluster.open()
  await client.channel()
  await client.declareQueue(1, 'kept', { durable: true })
  await limitRate(cluster)

  for (let i = 0; i < count; i += 1) client.publish(1, 'kept', Buffer.from('m'), { properties: { deliveryMode: 2 } })
  client.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  client.vanish()
  await cluster.quiet()
  await cluster.restart()

  const { method } = await (await publisher(cluster)).call(1, queueDeclare('kept', { durable: true }))
  expect(method.messageCount).toBeGreaterThanOrEqual(storedMin)
})

test('a drain ends an orderly close that takes longer than a few seconds (FINISH-1)', async () => {
  const cluster = await BrokerCluster.open()
  const client = await publisher(cluster)
  await limitRate(cluster)
  for (let i = 0; i < SLOW_BATCH; i += 1) client.publish(1, 'q', Buffer.from('m'))
  client.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  client.vanish()
  await cluster.quiet()
  const { broker } = cluster.node()

  expect(broker.closeConnections('drained', 'maintenance')).toBe(1)
  expect(broker.connectionCount).toBe(1)
  await cluster.pass(6_000)
  expect(broker.connectionCount).toBe(0)
})

test('a lost publisher is removed at the close timeout if the rate lets nothing pass (FINISH-2)', async () => {
  const cluster = await BrokerCluster.open()
  const client = await publisher(cluster)
  await limitRate(cluster, 0)

  for (let i = 0; i < 3; i += 1) client.publish(1, 'q', Buffer.from('m'))
  client.vanish()
  await cluster.pass(SLOW_BATCH_MS)

  expect(cluster.node().broker.connectionCount).toBe(0)
})
