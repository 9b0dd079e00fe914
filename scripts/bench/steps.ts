// Measures the longest stall of one node during the operations that copy or encode a large message.
import { randomBytes } from 'node:crypto'
import { freePort, startCluster } from '@warren/testkit/nodes'
import { connect, type Options } from 'amqplib'
import { readFlags } from '../command-line.ts'
import { StallWatch } from './scale/stall-watch.ts'

const MIB = 1024 ** 2
const LARGE_BYTES = 100 * MIB
/** The tracer skips messages above 64 MiB. */
const TRACED_BYTES = 60 * MIB
/** In base64, this fills the 10 MB that the HTTP API accepts by default. */
const HTTP_PUBLISH_BYTES = 7_400_000

readFlags('Usage: npm run bench -- steps', {})

const httpPort = await freePort()
const flags = ['--http-host', '127.0.0.1', '--http-port', String(httpPort)]
const cluster = await startCluster(1, { joined: false, flags })
const node = cluster.node(1)
const watch = new StallWatch(cluster.nodes)
const body = Buffer.alloc(LARGE_BYTES, randomBytes(1021))
const connection = await connect(node.uri)
const channel = await connection.createConfirmChannel()
try {
  await channel.assertQueue('q')
  await httpApi()
  await tracer()
  await transactionalExchange()
  await stream()
  await connection.close()
} finally {
  await watch.stop()
  await cluster.close()
}

async function httpApi(): Promise<void> {
  const payload = body.toString('base64', 0, HTTP_PUBLISH_BYTES)
  const message = { routing_key: 'q', properties: {}, payload, payload_encoding: 'base64' }
  await watch.phase('HTTP publish of 10 MB', () => post('exchanges/%2F/amq.default/publish', message))
  await channel.purgeQueue('q')

  await publish('', 'q', body)
  const request = { ackmode: 'ack_requeue_false', count: 1, encoding: 'auto' }
  await watch.phase('HTTP get of 100 MiB', () => post('queues/%2F/q/get', request))
}

async function tracer(): Promise<void> {
  await channel.bindQueue('q', 'amq.rabbitmq.trace', 'publish.#')
  await node.mustCtl('trace_on')
  await watch.phase('trace of 60 MiB', () =>
    Promise.all([receive(TRACED_BYTES), publish('amq.direct', '', body.subarray(0, TRACED_BYTES))]),
  )
  await node.mustCtl('trace_off')
}

async function transactionalExchange(): Promise<void> {
  const settings = { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' }
  await channel.assertExchange('tx', 'x-transactional', { arguments: settings })
  await channel.bindQueue('q', 'tx', '')
  await watch.phase('100 MiB through a transactional exchange', async () => {
    const headers = { 'x-transaction-id': 'id' }
    await publish('tx', '', body, { headers })
    await publish('tx', '', Buffer.alloc(0), { headers: { ...headers, 'x-transaction-outcome': 'commit' } })
    await receive(LARGE_BYTES)
  })
}

async function stream(): Promise<void> {
  await channel.assertQueue('stream', { arguments: { 'x-queue-type': 'stream' } })
  for (const mib of [16, 100])
    await watch.phase(`${mib} MiB to a stream`, () => publish('', 'stream', body.subarray(0, mib * MIB)))
}

function publish(exchange: string, routingKey: string, content: Buffer, options: Options.Publish = {}): Promise<void> {
  channel.publish(exchange, routingKey, content, options)
  return channel.waitForConfirms()
}

async function receive(bytes: number): Promise<void> {
  const delivery = Promise.withResolvers<Buffer | undefined>()
  const { consumerTag } = await channel.consume('q', (got) => delivery.resolve(got?.content), { noAck: true })
  if (!(await delivery.promise)?.equals(body.subarray(0, bytes))) throw new Error('the message has a wrong body')
  await channel.cancel(consumerTag)
}

async function post(path: string, json: unknown): Promise<void> {
  const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
  const url = `http://127.0.0.1:${httpPort}/api/${path}`
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(json) })
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
  await response.arrayBuffer()
}
