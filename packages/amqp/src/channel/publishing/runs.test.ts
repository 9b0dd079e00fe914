// The rules that act on each message, and so keep the publishes of one read from forming a run (decision 0105).
import { plainToTable, tableLookup } from '@warren/codec'
import { LIMITS_NAME, SELECTOR_ARGUMENT, TRACE_EXCHANGE, TRACING, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { drainQueues } from '../../../test-support/commit-clients.ts'
import { bindOf, consumeOf, publishFrames } from '../../../test-support/test-client.ts'

const CLIENT_ID = 'x-opt-mqtt-client-id'
const COUNT = 20
const NUMBERS = Array.from({ length: COUNT }, (_, number) => number)

async function open(config = {}, queueArguments = {}) {
  const cluster = await BrokerCluster.open(['a'], config)
  const [publisher, other] = [await cluster.open(), await cluster.open()]
  for (const client of [publisher, other]) await client.channel()
  await publisher.call(1, { kind: 'confirm.select', noWait: false })
  await other.declareQueue(1, 'q', { arguments: plainToTable(queueArguments) })
  // A consumer opens the queue, because no run forms for a dormant one.
  await other.call(1, consumeOf('q', 'opener'))
  await other.call(1, { kind: 'basic.cancel', consumerTag: 'opener', noWait: false })

  /** Publishes `COUNT` messages with one write. They differ only in the header `number` and in the body. */
  const burst = async (bodyBytes = 0) => {
    const framesOf = (number: number) =>
      publishFrames(1, 'q', String(number).padEnd(bodyBytes), { properties: { headers: plainToTable({ number }) } })
    publisher.bytes(Buffer.concat(NUMBERS.map(framesOf)))
    await cluster.quiet()
  }
  const limitVhost = (limits: object) => {
    const parameter = { component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME, value: JSON.stringify(limits) }
    return cluster.commit({ kind: 'setParameter', ...parameter })
  }
  return { cluster, publisher, other, burst, limitVhost }
}

test('without such a rule, the publishes of one read are one run', async () => {
  const { cluster, burst } = await open()
  const lengths: number[] = []
  cluster.node().turn.scheduler.onRun = (_kind, length) => lengths.push(length)
  await burst()
  expect(lengths).toEqual([COUNT])
})

test('the firehose copies each message of one read', async () => {
  const { cluster, other, burst } = await open()
  await other.declareQueue(1, 'traces')
  await other.call(1, bindOf('traces', TRACE_EXCHANGE, 'publish.#'))
  await cluster.commit({ kind: 'setParameter', component: TRACING, vhost: '/', name: TRACING, value: 'true' })
  await burst()
  expect(await drainQueues(other, ['traces'])).toEqual(NUMBERS.map((number) => `traces: ${number}`))
})

test('a rate limit counts each message of one read', async () => {
  const { cluster, other, burst, limitVhost } = await open()
  await limitVhost({ 'max-messages-per-second': 5 })
  await burst()
  await cluster.pass(1_000)
  const early = await drainQueues(other, ['q'])
  expect(early.length, 'after a second').toBeLessThan(COUNT)

  await cluster.pass(10_000)
  expect([...early, ...(await drainQueues(other, ['q']))]).toEqual(NUMBERS.map((number) => `q: ${number}`))
})

test("a vhost's storage limit refuses the messages of one read that do not fit (PUBLISHRUN-3)", async () => {
  const { publisher, other, burst, limitVhost } = await open()
  await limitVhost({ 'max-length-bytes': 5_000 })
  await burst(1_000)
  expect(await publisher.kinds()).toContain('basic.nack')
  expect(await drainQueues(other, ['q'])).toHaveLength(4)
})

test("a queue's selector is applied to each message of one read (PUBLISHRUN-3)", async () => {
  const { other, burst } = await open({}, { [SELECTOR_ARGUMENT]: 'number < 2' })
  await burst()
  expect(await drainQueues(other, ['q'])).toEqual(['q: 0', 'q: 1'])
})

test.each([
  ['adds a header', { routingNode: { overwrites: true } }],
  ['removes a header from later messages only', { stampsClientId: true }],
])('an interceptor that %s sees each message of one read', async (_, interceptors) => {
  const { publisher, other } = await open({ incomingInterceptors: { stampsClientId: false, ...interceptors } })
  const headers = plainToTable({ [CLIENT_ID]: 'another client' })
  const claiming = publishFrames(1, 'q', 'second', { properties: { headers } })
  publisher.bytes(Buffer.concat([publishFrames(1, 'q', 'first'), claiming]))
  other.send(1, consumeOf('q', 'tag', { noAck: true }))

  const second = (await other.all()).at(-1)
  const has = (name: string) => tableLookup(second.properties.headers ?? [], name) !== undefined
  expect(String(second.body)).toBe('second')
  expect(has('x-routed-by'), 'x-routed-by').toBe('routingNode' in interceptors)
  expect(has(CLIENT_ID), CLIENT_ID).toBe(!('stampsClientId' in interceptors))
})
