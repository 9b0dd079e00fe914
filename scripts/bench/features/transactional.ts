// Measures transactions on one node: the rate of prepare, commit and delivery with a fixed number in flight, and the memory
// of pending transactions. Each transaction has one message, and is committed once that message is confirmed.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { longstr } from '@warren/codec'
import { logIn, publishFrames, RawClient } from '@warren/testkit/clients'
import { type LocalNode, processorMs, residentMib, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../../command-line.ts'

const USAGE = 'Usage: npm run bench -- transactional [--transactions N] [--in-flight N] [--pending N] [--size BYTES]'
/** The placeholder for an id, as long as a UUID. */
const MARK = '#'.repeat(36)
const SERIAL_DIGITS = 10
const WAIT_MS = 600_000

const flags = readFlags(USAGE, {
  transactions: { type: 'string', default: '600000' },
  'in-flight': { type: 'string', default: '1000' },
  pending: { type: 'string', default: '1000000' },
  size: { type: 'string', default: '100' },
})
const [transactions, inFlight, pending, bodyBytes] = [
  flags.transactions,
  flags['in-flight'],
  flags.pending,
  flags.size,
].map((text) => wholeNumber(text, { min: 0, max: 4_000_000, usage: USAGE })) as [number, number, number, number]

if (transactions > 0) await onNewNode(measureRate)
if (pending > 0) await onNewNode(measureMemory)

async function onNewNode(measure: (node: LocalNode, delivered: () => Promise<number>) => Promise<void>): Promise<void> {
  const cluster = await startCluster(1, { joined: false })
  try {
    const connection = await connect(cluster.node(1).uri)
    const channel = await connection.createChannel()
    const settings = { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks', 'x-check-after': WAIT_MS }
    await channel.assertExchange('orders', 'x-transactional', { arguments: settings })
    await channel.assertQueue('committed', { durable: true })
    await channel.bindQueue('committed', 'orders', '')
    await measure(cluster.node(1), async () => (await channel.checkQueue('committed')).messageCount)
    await connection.close()
  } finally {
    await cluster.close()
  }
}

async function measureRate(node: LocalNode, delivered: () => Promise<number>): Promise<void> {
  const [startedMs, usedMs] = [performance.now(), processorMs([node.processId])]
  await run(node, transactions, true)
  await until('all are in the queue', async () => (await delivered()) >= transactions, WAIT_MS)
  const rate = Math.round((transactions / (performance.now() - startedMs)) * 1000)
  const micros = ((processorMs([node.processId]) - usedMs) * 1000) / transactions
  console.log(`${transactions} transactions of ${bodyBytes} bytes, ${inFlight} in flight: ${rate} per second`)
  console.log(`  ${micros.toFixed(1)} µs of broker CPU each; ${await delivered()} messages in the queue`)
}

async function measureMemory(node: LocalNode): Promise<void> {
  await run(node, pending, false)
  const megabytes = Math.round((residentMib(node.processId ?? 0) * 1024 ** 2) / 1e6)
  console.log(`${pending} pending transactions of ${bodyBytes} bytes: ${megabytes} MB resident`)
}

/** Returns a function that makes the frames of one publish. */
function framesOf(isCommit: boolean): (serial: number) => Buffer {
  const headers = [{ name: 'x-transaction-id', value: longstr(MARK) }]
  if (isCommit) headers.push({ name: 'x-transaction-outcome', value: longstr('commit') })
  const body = Buffer.alloc(isCommit ? 0 : bodyBytes)
  const template = publishFrames(1, {
    exchange: 'orders',
    routingKey: '',
    body,
    properties: { headers, deliveryMode: 2 },
  })
  const idAt = template.indexOf(MARK)
  return (serial) => {
    const frames = Buffer.from(template)
    frames.write(String(serial).padStart(SERIAL_DIGITS, '0'), idAt, 'latin1')
    return frames
  }
}

async function run(node: LocalNode, count: number, commits: boolean): Promise<void> {
  const socket = createConnection({ port: node.options.amqpPort, host: '127.0.0.1', noDelay: true })
  await once(socket, 'connect')
  const client = new RawClient(socket)
  await logIn(client)
  client.send(1, { kind: 'channel.open' }, { kind: 'confirm.select', noWait: false })
  for (const _ of ['channel.open-ok', 'confirm.select-ok']) await client.next(1, WAIT_MS)
  const [prepare, commit] = [framesOf(false), framesOf(true)]
  /** For each publish, the serial of the transaction to commit next, or 0 if its confirm ends the transaction. */
  const published: number[] = []
  let [begun, ended, confirmed] = [0, 0, 0]
  let frames: Buffer[] = []
  while (ended < count) {
    for (; begun < count && begun - ended < Math.max(1, inFlight); begun += 1) {
      frames.push(prepare(begun + 1))
      published.push(commits ? begun + 1 : 0)
    }
    if (frames.length > 0) socket.write(Buffer.concat(frames))
    frames = []
    const received = await client.next(1, WAIT_MS)
    if (received?.kind !== 'method' || received.method.kind !== 'basic.ack')
      throw new Error('a publish was not confirmed')
    for (; confirmed < received.method.deliveryTag; confirmed += 1) {
      const serial = published[confirmed] ?? 0
      if (serial === 0) ended += 1
      else {
        frames.push(commit(serial))
        published.push(0)
      }
    }
  }
  client.destroy()
}
