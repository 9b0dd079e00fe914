import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { closeText, consumeOf } from '../../../test-support/test-client.ts'

const MINUTE_MS = 60_000
const timeoutOf = (minutes) => (minutes === undefined ? {} : { 'x-consumer-timeout': minutes * MINUTE_MS })

/** Node `a` leads the quorum queue `q`, which has one message. The timeouts are in minutes, and the node's is 5. */
async function open({ node = 'a', nodes = [node], queue, policy, heartbeat = 0, config } = {}) {
  const names = [...new Set(['a', ...nodes])]
  const cluster = await BrokerCluster.open(names, { consumerTimeoutMs: 5 * MINUTE_MS, ...config })
  if (policy !== undefined) {
    const definition = JSON.stringify({ 'consumer-timeout': policy * MINUTE_MS })
    await cluster.commit({
      kind: 'setPolicy',
      vhost: '/',
      name: 'p',
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition,
    })
  }
  const publisher = await cluster.open('a', { heartbeat: 0 })
  await publisher.channel(1)
  const declared = plainToTable({ 'x-queue-type': 'quorum', ...timeoutOf(queue) })
  await publisher.declareQueue(1, 'q', { durable: true, arguments: declared })
  publisher.publish(1, 'q', 'job')
  await cluster.pass(1_000)

  const worker = await cluster.open(node, { heartbeat })
  await worker.channel(1)
  const consume = async (minutes) => {
    worker.send(1, consumeOf('q', 't', { arguments: plainToTable(timeoutOf(minutes)) }))
    expect(await worker.kinds()).toEqual(['basic.consume-ok', 'basic.deliver'])
  }
  const pass = (minutes) => cluster.pass(minutes * MINUTE_MS)
  return { cluster, worker, consume, pass, broker: cluster.node(node).broker }
}

test.each([
  [{}, 5, 'configuration key consumer_timeout'],
  [{ queue: 8 }, 8, 'queue argument x-consumer-timeout'],
  [{ queue: 2, policy: 8 }, 2, 'queue argument x-consumer-timeout'],
  [{ queue: 8, policy: 2 }, 2, 'policy key consumer-timeout'],
  [{ consumer: 2, queue: 8 }, 2, 'consumer argument x-consumer-timeout'],
  [{ consumer: 8, queue: 2, policy: 2 }, 8, 'consumer argument x-consumer-timeout'],
  [{ consumer: 8, node: 'b' }, 8, 'consumer argument x-consumer-timeout'],
])('with %j, a delivery times out after %i minutes, and the error names the %s', async (given, minutes, setting) => {
  const { worker, consume, pass } = await open(given)
  await consume(given.consumer)
  await pass(minutes - 0.1)
  expect(await worker.all(), 'before the timeout').toEqual([])

  await pass(2.1)
  const text = closeText(await worker.next())
  expect(text).toContain(`Timeout value used: ${minutes * MINUTE_MS} ms`)
  expect(text).toMatch(new RegExp(`Increase the ${setting}$`))
})

test("a consumer keeps its own timeout at the queue's next leader", async () => {
  const { cluster, worker, consume, pass } = await open({ node: 'c', nodes: ['b', 'c'] })
  await consume(8)
  await cluster.stopApp('a')
  await pass(0.2)
  expect(await worker.kinds(), 'from the next leader').toEqual(['basic.deliver'])

  await pass(7.5)
  expect(await worker.all(), "after the node's timeout").toEqual([])
  await pass(2.5)
  expect(closeText(await worker.next())).toContain('Timeout value used: 480000 ms')
})

test('a short timeout of a consumer cancels it within ten seconds, and the history names the setting', async () => {
  const config = { consumerTimeoutMs: undefined, cancelsTimedOutConsumers: true }
  const { worker, consume, pass, broker } = await open({ config })
  await consume(0.1)
  await pass(0.3)
  expect(await worker.kinds()).toEqual(['basic.cancel'])
  expect([...broker.refusalHistory.entries()]).toMatchObject([
    { detail: 'no acknowledgement within 6000 ms: increase the consumer argument x-consumer-timeout' },
  ])
})

test.each([
  ['60000', 'expected integer, got longstr'],
  [-1, '{value_negative,-1}'],
])('x-consumer-timeout %j is refused', async (value, problem) => {
  const { worker } = await open()
  const text = await worker.refusal(
    1,
    consumeOf('q', 't', { arguments: plainToTable({ 'x-consumer-timeout': value }) }),
  )
  expect(text).toContain("406 PRECONDITION_FAILED - invalid arg 'x-consumer-timeout' for queue 'q'")
  expect(text).toContain(problem)
})

test('a delivery is reported from 80 % of its timeout until it is acknowledged', async () => {
  const { worker, consume, pass, broker } = await open()
  await consume(10)
  await pass(7.9)
  expect(broker.listLateDeliveries()).toEqual([])

  await pass(1.2)
  expect(broker.listLateDeliveries()).toMatchObject([
    { queue: { name: 'q' }, consumerTag: 't', user: 'guest', timeoutMs: 10 * MINUTE_MS },
  ])

  worker.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  worker.publish(1, 'q', 'next job')
  await pass(0.1)
  expect(await worker.kinds()).toEqual(['basic.deliver'])
  expect(broker.listLateDeliveries()).toEqual([])
})

test.each([
  [true, 'q'],
  [false, ''],
])('a close for missed heartbeats names a queue only if the client holds a delivery: %s', async (holds, queue) => {
  const { worker, consume, pass, broker } = await open({ heartbeat: 10 })
  await consume()
  if (!holds) worker.send(1, { kind: 'basic.ack', deliveryTag: 1, multiple: false })
  await pass(1)
  expect([...broker.refusalHistory.entries()]).toMatchObject([{ cause: 'missedHeartbeats', queue }])
})
