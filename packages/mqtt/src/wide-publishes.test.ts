/** The broker's own messages go to many queues in slices (INTERNAL-2). */
import { plainToTable } from '@warren/codec'
import { TRACE_EXCHANGE, TRACING } from '@warren/model'
import { expect, test } from 'vitest'
import { bindOf, consumeOf, queueDeclare } from '../../amqp/test-support/test-client.ts'
import { MqttWorld } from '../test-support/test-client.ts'

const QUEUES = 60
const MESSAGES = 40
/** Fourteen publishes to one queue each. */
const SLICE = 128
const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index))

async function start(exchange: string) {
  const world = await MqttWorld.open(5)
  const { cluster } = world
  const commit = (command: object) => cluster.commit({ vhost: '/', ...command })
  const client = await cluster.open('a')
  await client.channel()
  const names = numbers(QUEUES).map((number) => `q${number}`)
  for (const name of names) client.send(1, queueDeclare(name))
  for (const name of names) client.send(1, bindOf(name, exchange, '#'))
  await client.all()

  const { broker, metadata } = cluster.node('a')
  const queues = names.map((name) => broker.directory.localHandle(metadata.current.queue('/', name).uid))
  const total = () => queues.reduce((sum, queue) => sum + queue.readyCount, 0)

  /** Returns the most copies that the queues have received in one turn. */
  const widestTurn = async (act: () => unknown) => {
    const { scheduler } = broker.turn
    let [before, widest] = [total(), 0]
    scheduler.sliceUnits = SLICE
    scheduler.onTurnEnd = () => {
      widest = Math.max(widest, total() - before)
      before = total()
    }
    await act()
    await cluster.pass(100)
    return widest
  }
  const bodiesOfLastQueue = async () => {
    await client.all()
    client.send(1, consumeOf(names.at(-1), '', { noAck: true }))
    return (await client.all()).slice(1).map(({ body }) => String(body))
  }
  return { world, client, commit, total, widestTurn, bodiesOfLastQueue }
}

test('the wills of many clients', async () => {
  const { world, total, widestTurn, bodiesOfLastQueue } = await start('amq.topic')
  const devices = []
  for (const payload of numbers(MESSAGES))
    devices.push(await world.connect({ clientId: `d${payload}`, will: { topic: 'status', payload, qos: 1 } }))

  const widest = await widestTurn(() => devices.map((device) => device.vanish()))
  expect(total()).toBe(QUEUES * MESSAGES)
  expect(widest).toBeLessThan(QUEUES)
  expect(await bodiesOfLastQueue()).toEqual(numbers(MESSAGES))
})

test('traces', async () => {
  const { client, commit, total, widestTurn, bodiesOfLastQueue } = await start(TRACE_EXCHANGE)
  await client.declareQueue(1, 'traced')
  await commit({ kind: 'setParameter', component: TRACING, name: TRACING, value: 'true' })

  const widest = await widestTurn(() => numbers(MESSAGES).map((body) => client.publish(1, 'traced', body)))
  expect(total()).toBe(QUEUES * MESSAGES)
  expect(widest).toBeLessThan((QUEUES * MESSAGES) / 2)
  await commit({ kind: 'clearParameter', component: TRACING, name: TRACING })
  expect(await bodiesOfLastQueue()).toEqual(numbers(MESSAGES))
})

test('the history for a newly bound exchange', async () => {
  const { client, commit, total, widestTurn, bodiesOfLastQueue } = await start('amq.fanout')
  const flags = { durable: true, autoDelete: false, internal: false }
  const length = plainToTable({ 'x-recent-history-length': MESSAGES })
  await commit({ kind: 'declareExchange', name: 'news', type: 'x-recent-history', ...flags, arguments: length })
  for (const body of numbers(MESSAGES)) client.publish(1, '', body, { exchange: 'news' })
  await client.all()

  const destination = { kind: 'exchange', name: 'amq.fanout' }
  const widest = await widestTurn(() =>
    commit({ kind: 'bind', source: 'news', destination, routingKey: '', arguments: [] }),
  )
  expect(total()).toBe(QUEUES * MESSAGES)
  expect(widest).toBeLessThan(QUEUES)
  expect(await bodiesOfLastQueue()).toEqual(numbers(MESSAGES))
})

test("the messages that a member of a stream's group rejects", async () => {
  const { client, total, widestTurn, bodiesOfLastQueue } = await start('amq.fanout')
  const type = plainToTable({ 'x-queue-type': 'stream' })
  await client.call(1, queueDeclare('log', { durable: true, arguments: type }))
  for (const body of numbers(MESSAGES)) client.publish(1, 'log', body)
  await client.call(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: MESSAGES, global: false })
  const group = { 'x-stream-group': 'g', 'x-stream-offset': 'first', 'x-dead-letter-exchange': 'amq.fanout' }
  client.send(1, consumeOf('log', 'member', { arguments: plainToTable(group) }))
  await client.all()

  const rejectAll = { kind: 'basic.nack', deliveryTag: MESSAGES, multiple: true, requeue: false }
  const widest = await widestTurn(() => client.send(1, rejectAll))
  expect(total()).toBe(QUEUES * MESSAGES)
  expect(widest).toBeLessThan(QUEUES)
  expect(await bodiesOfLastQueue()).toEqual(numbers(MESSAGES))
})
