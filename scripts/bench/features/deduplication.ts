// Measures the cost of deduplication. Persistent messages with unique ids are published in turn to a queue that
// deduplicates and to a plain queue.
import { once } from 'node:events'
import { createConnection, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { logIn, publishFrames, RawClient } from '@warren/testkit/clients'
import { type LocalNode, startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../../command-line.ts'

const USAGE = 'Usage: npm run bench -- deduplication [--messages N] [--pairs N]'
const BODY_BYTES = 1024
const AT_ONCE = 500
/** The placeholder for the number in an id. */
const MARK = '##########'
const QUEUES = [
  ['without', {}],
  ['with', { 'x-message-deduplication': true, 'x-cache-size': 1_000_000 }],
] as const

const flags = readFlags(USAGE, {
  messages: { type: 'string', default: '50000' },
  pairs: { type: 'string', default: '4' },
})
const [messages, pairs] = [flags.messages, flags.pairs].map((text) =>
  wholeNumber(text, { min: 1, max: 1_000_000, usage: USAGE }),
) as [number, number]

let lastId = 0
const cluster = await startCluster(1, { joined: false })
try {
  await measure(cluster.node(1))
} finally {
  await cluster.close()
}

async function measure(node: LocalNode): Promise<void> {
  const socket = createConnection({ port: node.options.amqpPort, host: '127.0.0.1' })
  await once(socket, 'connect')
  const client = new RawClient(socket)
  await logIn(client)
  client.send(1, { kind: 'channel.open' }, { kind: 'confirm.select', noWait: false })
  for (const _ of ['channel.open-ok', 'confirm.select-ok']) await client.next(1, 10_000)
  const operator = await connect(node.uri)
  const channel = await operator.createChannel()
  let published = 0
  for (let pair = 0; pair <= pairs; pair += 1) {
    const rates: string[] = []
    for (const [queue, table] of QUEUES) {
      await channel.assertQueue(queue, { durable: true, arguments: table })
      const startedMs = performance.now()
      published += messages
      await publish(socket, client, queue, published)
      rates.push(`${Math.round(messages / ((performance.now() - startedMs) / 1000))}/s ${queue}`)
      await channel.purgeQueue(queue)
    }
    console.log(pair === 0 ? `warming up: ${rates.join(', ')}` : rates.join(', '))
  }
  client.destroy()
  await operator.close()
}

async function publish(socket: Socket, client: RawClient, queue: string, total: number): Promise<void> {
  const one = publishFrames(1, {
    exchange: '',
    routingKey: queue,
    body: Buffer.alloc(BODY_BYTES),
    properties: {
      headers: [{ name: 'x-deduplication-header', value: { type: 'longstr', value: MARK } as const }],
      deliveryMode: 2,
    },
  })
  const idAt = one.indexOf(MARK)
  for (let sent = 0; sent < messages; ) {
    const count = Math.min(AT_ONCE, messages - sent)
    const block = Buffer.allocUnsafe(count * one.length)
    for (let i = 0; i < count; i += 1) {
      lastId += 1
      one.copy(block, i * one.length)
      block.write(String(lastId).padStart(MARK.length, '0'), i * one.length + idAt, 'latin1')
    }
    sent += count
    if (!socket.write(block)) await once(socket, 'drain')
  }
  for (let confirmed = 0; confirmed < total; await sleep(1)) {
    for (const received of client.rest()) {
      if (received.kind !== 'method' || received.method.kind !== 'basic.ack') continue
      confirmed = Math.max(confirmed, received.method.deliveryTag)
    }
  }
}
