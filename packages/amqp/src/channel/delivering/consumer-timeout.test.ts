import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { closeText, consumeOf, type TestClient } from '../../../test-support/test-client.ts'

/** Short timeouts are checked every five seconds, and the first check only notes the delivery. */
const UNTIL_TIMEOUT_MS = 11_000

/** Node `a` leads `slow`, which has a timeout and two messages, and `other`, which has one message and no timeout. */
async function open(node = 'a', capabilities?: string[], type = 'quorum') {
  const config = { consumerTimeoutMs: undefined, cancelsTimedOutConsumers: true }
  const cluster = await BrokerCluster.open([...new Set(['a', node])], config)
  const publisher = await cluster.open('a', { heartbeat: 0 })
  await publisher.channel(1)
  const declared = plainToTable({ 'x-queue-type': type, 'x-consumer-timeout': 1_000 })
  await publisher.declareQueue(1, 'slow', { durable: true, arguments: declared })
  await publisher.declareQueue(1, 'other')
  for (const queue of ['other', 'slow', 'slow']) publisher.publish(1, queue, queue)
  const worker = await cluster.open(node, { heartbeat: 0, capabilities })
  await worker.channel(1)
  const ready = async (queue: string) => {
    const declare = { kind: 'queue.declare', queue, passive: true, arguments: [] }
    return (await publisher.call(1, declare as never)).method.messageCount
  }
  return { cluster, publisher, worker, ready }
}

async function consume(worker: TestClient, queue: string): Promise<void> {
  worker.send(1, consumeOf(queue, queue))
  await worker.all()
}

const ack = (deliveryTag: number, multiple = false) => ({ kind: 'basic.ack', deliveryTag, multiple }) as const

test.each([
  ['a', 'quorum'],
  ['b', 'quorum'],
  ['b', 'classic'],
])('on node %s, a late consumer of a %s queue is cancelled alone (REVOKE-1, REVOKE-2)', async (node, type) => {
  const { cluster, worker, ready } = await open(node, undefined, type)
  await consume(worker, 'other')
  await consume(worker, 'slow')
  await cluster.pass(UNTIL_TIMEOUT_MS)
  expect((await worker.all()).map(({ method }) => method)).toEqual([
    { kind: 'basic.cancel', consumerTag: 'slow', noWait: true },
  ])
  expect(await ready('slow'), 'requeued').toBe(2)
  expect(await ready('other'), 'still unacknowledged').toBe(0)

  worker.send(1, consumeOf('slow', 'slow'))
  expect((await worker.all()).map(({ method }) => method.redelivered)).toEqual([undefined, true, true])
  worker.send(1, { kind: 'basic.reject', deliveryTag: 2, requeue: true }, ack(2), ack(3, true))
  expect(await worker.all(), 'no error and no further redelivery').toEqual([])
  await worker.call(1, { kind: 'channel.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  expect(await ready('slow'), 'the late acknowledgements have removed nothing').toBe(2)
  expect(await ready('other'), 'the cumulative one has covered the earlier delivery').toBe(0)
})

test('a tag that was never delivered is still an error', async () => {
  const { cluster, worker } = await open()
  await consume(worker, 'slow')
  await cluster.pass(UNTIL_TIMEOUT_MS)
  await worker.all()
  expect(await worker.refusal(1, ack(3))).toContain('unknown delivery tag 3')
})

test("the revoked deliveries no longer count against the channel's prefetch limit", async () => {
  const { cluster, worker } = await open('a', undefined, 'classic')
  await worker.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 2, global: true })
  await consume(worker, 'slow')
  await consume(worker, 'other')
  await cluster.pass(UNTIL_TIMEOUT_MS)
  expect(await worker.kinds()).toEqual(['basic.cancel', 'basic.deliver'])
})

test('the deliveries of a consumer that the client has cancelled are requeued without a notification', async () => {
  const { cluster, worker, ready } = await open()
  await consume(worker, 'slow')
  await worker.call(1, { kind: 'basic.cancel', consumerTag: 'slow', noWait: false })
  await cluster.pass(UNTIL_TIMEOUT_MS)
  expect(await worker.all()).toEqual([])
  expect(await ready('slow')).toBe(2)
})

test.each([
  ['without consumer_cancel_notify', [], consumeOf('slow')],
  ['that polls', undefined, { kind: 'basic.get', queue: 'slow', noAck: false } as const],
])('a client %s loses its channel', async (_, capabilities, method) => {
  const { cluster, worker } = await open('a', capabilities)
  worker.send(1, method)
  await worker.all()
  await cluster.pass(UNTIL_TIMEOUT_MS)
  expect(closeText(await worker.next())).toContain('delivery acknowledgement on channel 1 timed out')
})

test.each([
  ['before the timeout', ack(1), undefined],
  ['after it', undefined, ack(1)],
  ['cumulatively after it', undefined, ack(0, true)],
])('a transaction that acknowledges a revoked delivery %s is rolled back (REVOKE-3)', async (_, early, late) => {
  const { cluster, worker, ready } = await open()
  await worker.call(1, { kind: 'tx.select' })
  await consume(worker, 'slow')
  worker.publish(1, 'other', 'result')
  if (early) worker.send(1, early)
  await cluster.pass(UNTIL_TIMEOUT_MS)
  if (late) worker.send(1, late)
  expect(await worker.kinds()).toEqual(['basic.cancel'])
  expect(await worker.refusal(1, { kind: 'tx.commit' })).toContain('partial tx completion')
  expect(await ready('other'), 'without the result').toBe(1)
  expect(await ready('slow')).toBe(2)
})

test.each(['a', 'b'])('on node %s, timeouts never move a message to the back (RETURNS-3)', async (node) => {
  const { cluster, publisher, worker } = await open(node)
  publisher.publish(1, 'slow', 'last')
  await worker.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 2, global: false })
  for (let round = 0; round < 22; round += 1) {
    worker.send(1, consumeOf('slow', 'slow'))
    const bodies = (await worker.all()).slice(1).map(({ body }) => String(body))
    expect(bodies).toEqual(['slow', 'slow'])
    await cluster.pass(UNTIL_TIMEOUT_MS)
    expect(await worker.kinds()).toEqual(['basic.cancel'])
  }
})
