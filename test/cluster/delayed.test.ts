// Delayed messages on three nodes: the node that keeps them is killed while they wait. Exchanges and headers as frameworks declare and send them.

import { open } from '@warren/testkit/clients'
import { type ProcessCluster, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const DELAY_MS = 6_000
let cluster: ProcessCluster

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
})
afterAll(() => cluster.close())

interface Framework {
  /** Of its queue, too. */
  readonly name: string
  readonly exchange: string
  readonly type: string
  readonly isTransient?: true
  /** Between the delayed exchange and the queue, which is bound to it. */
  readonly target?: string
  readonly key: string
  readonly bindingKey?: string
  readonly headers: Readonly<Record<string, unknown>>
}

/** As their sources have it: what they declare by default, and how they send the delay. */
const FRAMEWORKS: readonly Framework[] = [
  {
    // MassTransit: the exchange of the receiver gets it from one beside it, `_delay`.
    name: 'submit-order',
    exchange: 'submit-order_delay',
    type: 'fanout',
    target: 'submit-order',
    key: '',
    headers: { 'x-delay': { '!': 'long', value: DELAY_MS }, 'Content-Type': 'application/vnd.masstransit+json' },
  },
  {
    // Rebus: all headers are text.
    name: 'receiver',
    exchange: 'RebusDelayed',
    type: 'direct',
    key: 'receiver',
    headers: { 'x-delay': String(DELAY_MS), 'rbs2-msg-id': '5', 'rbs2-content-type': 'application/json;charset=utf-8' },
  },
  {
    // Spring AMQP, since its delays may be longer than a month.
    name: 'spring',
    exchange: 'scheduled',
    type: 'topic',
    key: 'orders.new',
    bindingKey: 'orders.*',
    headers: { 'x-delay': { '!': 'long', value: DELAY_MS }, __TypeId__: 'com.example.Order' },
  },
  {
    name: 'spring-older',
    exchange: 'scheduled',
    type: 'topic',
    key: 'bills.new',
    bindingKey: 'bills.*',
    headers: { 'x-delay': { '!': 'int', value: DELAY_MS } },
  },
  {
    // Brighter: its exchange is not durable.
    name: 'greetings',
    exchange: 'paramore.brighter.exchange',
    type: 'direct',
    isTransient: true,
    key: 'greeting',
    headers: {
      'x-delay': { '!': 'int', value: DELAY_MS },
      MessageType: 'MT_COMMAND',
      Topic: 'greeting',
      HandledCount: 0,
    },
  },
]

test('what waits survives the node that keeps it, and comes when its time has come', async () => {
  const victim = cluster.node(2)
  const survivor = cluster.node(3)
  const connection = await open(survivor.uri)
  const channel = await connection.createConfirmChannel()
  const came = new Map<string, number>()
  for (const { name, exchange, type, isTransient, target, key, bindingKey = key } of FRAMEWORKS) {
    const declared = { durable: isTransient !== true, arguments: { 'x-delayed-type': type } }
    await channel.assertExchange(exchange, 'x-delayed-message', declared)
    await channel.assertQueue(name, { durable: true, arguments: { 'x-queue-type': 'quorum' } })
    if (target !== undefined) {
      await channel.assertExchange(target, type, { durable: true })
      await channel.bindExchange(target, exchange, '')
    }
    await channel.bindQueue(name, target ?? exchange, bindingKey)
    await channel.consume(name, (message) => {
      if (message === null) return
      came.set(message.content.toString(), Date.now())
      channel.ack(message)
    })
  }
  const kept = new Set(FRAMEWORKS.map(({ exchange }) => `amq.delayed.${exchange}`))
  for (const queue of kept) {
    const isInSync = async (): Promise<boolean> =>
      ((await queueFacts(survivor, queue, 'sync_set'))?.sync_set as unknown[] | undefined)?.length === 3
    await until(`${queue} is in sync everywhere`, isInSync)
    const leader = (await queueFacts(survivor, queue, 'leader'))?.leader
    if (leader !== victim.name) await survivor.mustCtl('transfer_leader', queue, victim.name)
  }
  const startedMs = Date.now()
  for (const { name, exchange, key, headers } of FRAMEWORKS)
    channel.publish(exchange, key, Buffer.from(name), { headers, persistent: true })
  await channel.waitForConfirms()
  await victim.kill()
  await until('all have come', () => came.size === FRAMEWORKS.length, 60_000)
  expect(Math.min(...came.values()) - startedMs).toBeGreaterThanOrEqual(DELAY_MS)
  await connection.close()
})
