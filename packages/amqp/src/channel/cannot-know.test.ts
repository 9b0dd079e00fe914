/** A node that cannot confirm that something is not there: nothing is answered ok, and nothing confirmed, that rests on it. */
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { bindOf, consumeOf, queueDeclare, type TestClient } from '../../test-support/test-client.ts'

const DOUBT = 'no majority answers'

async function open(): Promise<{ readonly cluster: BrokerCluster; readonly client: TestClient }> {
  const cluster = await BrokerCluster.open(['a'])
  const client = await cluster.open('a')
  await client.channel(1)
  await client.declareQueue(1, 'known')
  cluster.node().metadata.doubt = DOUBT
  return { cluster, client }
}

async function kinds(client: TestClient): Promise<readonly string[]> {
  return (await client.all()).map(({ method }) => method.kind)
}

test('a publish without a queue is nacked, one with a queue is confirmed, and so is each again when the node can tell', async () => {
  const { cluster, client } = await open()
  await client.call(1, { kind: 'confirm.select', noWait: false })
  client.publish(1, 'orders', 'one')
  expect(await kinds(client)).toEqual(['basic.nack'])
  client.publish(1, 'known', 'two')
  expect(await kinds(client)).toEqual(['basic.ack'])
  client.publish(1, 'orders', 'three', { mandatory: true })
  expect(await kinds(client)).toEqual(['basic.return', 'basic.nack'])
  cluster.node().metadata.doubt = undefined
  await cluster.pass(10)
  client.publish(1, 'orders', 'four')
  expect(await kinds(client)).toEqual(['basic.ack'])
})

test('a transaction with such a publish is not committed, nor anything of it', async () => {
  const { cluster, client } = await open()
  await client.call(1, { kind: 'tx.select' })
  client.publish(1, 'known', 'one')
  client.publish(1, 'orders', 'two')
  expect(await client.refusal(1, { kind: 'tx.commit' })).toContain('partial tx completion')
  cluster.node().metadata.doubt = undefined
  await client.channel(2)
  expect((await client.call(2, { kind: 'basic.get', queue: 'known', noAck: true })).method.kind).toBe('basic.get-empty')
})

test.each([
  ['queue.delete', { kind: 'queue.delete', queue: 'orders', ifUnused: false, ifEmpty: false, noWait: false }],
  ['exchange.delete', { kind: 'exchange.delete', exchange: 'orders', ifUnused: false, noWait: false }],
  ['queue.unbind', { ...bindOf('known', 'amq.direct', 'k'), kind: 'queue.unbind' }],
  ['a passive declare', queueDeclare('orders', { passive: true })],
  ['basic.consume', consumeOf('orders')],
] as const)('%s of what is not there is refused, with the reason', async (_name, method) => {
  const { client } = await open()
  const refusal = await client.refusal(1, method as never)
  expect(refusal).toContain(DOUBT)
  expect(refusal).not.toContain('NOT_FOUND - NOT_FOUND')
})
