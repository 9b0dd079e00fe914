// Measures the publish rate and the lateness of delayed messages on one node. All messages are published with confirms,
// and then `--rate` of them are due per second. They use `x-deliver-at`, because an `x-delay` starts when the broker
// reads the message, up to 0.3 s after the publisher wrote it.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { logIn, publishFrames, RawClient } from '@warren/testkit/clients'
import { type LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../../command-line.ts'

const USAGE = 'Usage: npm run bench -- delayed [--messages N] [--rate N]'
const BODY_BYTES = 1024
const PUBLISHES_AT_ONCE = 500
/** The placeholder for the due time. */
const MARK = 0x7a7b7c7d
/** The time allowed for publishing before the first message is due. */
const START_MS = 30_000

const flags = readFlags(USAGE, {
  messages: { type: 'string', default: '1000000' },
  rate: { type: 'string', default: '5000' },
})
const [messages, rate] = [flags.messages, flags.rate].map((text) =>
  wholeNumber(text, { min: 1, max: 10_000_000, usage: USAGE }),
) as [number, number]

const cluster = await startCluster(1, { joined: false })
try {
  await measure(cluster.node(1))
} finally {
  await cluster.close()
}

async function measure(node: LocalNode): Promise<void> {
  const reader = await connect(node.uri)
  const channel = await reader.createChannel()
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
  await channel.assertQueue('due', { durable: true })
  await channel.bindQueue('due', 'later', '')
  const latenessMs: number[] = []
  const take = (content: Buffer): void => {
    latenessMs.push(Date.now() - Number(content.readBigUInt64BE()))
  }
  await channel.consume('due', (message) => message !== null && take(message.content), { noAck: true })
  const startedMs = Date.now()
  await publishAll(node.options.amqpPort, startedMs + START_MS)
  const tookMs = Date.now() - startedMs
  console.log(`in: ${messages} messages of ${BODY_BYTES} octets, ${Math.round((messages / tookMs) * 1000)} a second`)
  if (tookMs > START_MS) console.log(`  the first were due ${tookMs - START_MS} ms before the last was in`)
  await until('all have come', () => latenessMs.length >= messages, START_MS + (messages / rate) * 1000 + 60_000)
  await sleep(500) // Waits for duplicates.
  latenessMs.sort((one, other) => one - other)
  const at = (share: number): number => latenessMs[Math.floor((latenessMs.length - 1) * share)] ?? 0
  console.log(
    `out: ${latenessMs.length} at ${rate} a second; late by ${at(0.5)} ms (median), ${at(0.99)} ms (p99), ${at(1)} ms at most`,
  )
  console.log(`  early: ${latenessMs.filter((ms) => ms < 0).length}`)
  await reader.close()
}

/** The due times are random, start at `fromMs` and average `rate` per second. */
async function publishAll(port: number, fromMs: number): Promise<void> {
  const socket = createConnection({ port, host: '127.0.0.1' })
  await once(socket, 'connect')
  const client = new RawClient(socket)
  await logIn(client)
  client.send(1, { kind: 'channel.open' }, { kind: 'confirm.select', noWait: false })
  for (const _ of ['channel.open-ok', 'confirm.select-ok']) await client.next(1, 10_000)
  const headers = [{ name: 'x-deliver-at', value: { type: 'long', value: MARK } as const }]
  const one = publishFrames(1, {
    exchange: 'later',
    routingKey: '',
    body: Buffer.alloc(BODY_BYTES),
    properties: { headers, deliveryMode: 2 },
  })
  const timeAt = one.indexOf(Buffer.of(0, 0, 0, 0, 0x7a, 0x7b, 0x7c, 0x7d))
  const bodyAt = one.length - 1 - BODY_BYTES
  const spanMs = (messages / rate) * 1000
  let confirmed = 0
  for (let sent = 0; sent < messages; ) {
    const count = Math.min(PUBLISHES_AT_ONCE, messages - sent)
    const block = Buffer.allocUnsafe(count * one.length)
    for (let i = 0; i < count; i += 1) {
      const dueMs = Math.floor(fromMs + Math.random() * spanMs)
      const at = i * one.length
      one.copy(block, at)
      block.writeBigUInt64BE(BigInt(dueMs), at + timeAt)
      block.writeBigUInt64BE(BigInt(dueMs), at + bodyAt)
    }
    sent += count
    if (!socket.write(block)) await once(socket, 'drain')
    confirmed = Math.max(confirmed, lastConfirmed(client))
  }
  await until(
    'all are confirmed',
    () => {
      confirmed = Math.max(confirmed, lastConfirmed(client))
      return confirmed === messages
    },
    120_000,
  )
  client.destroy()
}

function lastConfirmed(client: RawClient): number {
  const acks = client.rest().flatMap((received) => {
    if (received.kind !== 'method' || received.method.kind !== 'basic.ack') return []
    return [received.method.deliveryTag]
  })
  return Math.max(0, ...acks)
}
