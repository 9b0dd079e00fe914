/** Batch jobs, which send their messages and close in the same write, without waiting for confirms (SIM-CLOSE-1). */
import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import { type ExchangeName, present, type QueueName, type RoutingKey } from '@warren/kernel'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { Dialect } from '../clients/dialect.ts'
import { DIALECTS } from '../clients/dialects.ts'
import { RawClient } from '../clients/raw-client.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { type ProbeVhost, SERVICE_MS_MAX } from './probe-vhost.ts'

const QUEUE = 'batches' as QueueName
const STREAM = 'batch-stream'
/** At one message a second for each job, a batch outlasts the close timeout. */
const BATCH_MESSAGES = DEFAULT_BROKER_CONFIG.closeTimeoutMs / 1_000 + 10

interface Job {
  readonly client: RawClient
  /** The size of the responses that preceded the batch. */
  readonly loginBytes: number
}

/** With `rateLimited`, a job of each protocol waits for the vhost's rate limit. Otherwise one job sends two batches. */
export async function checkOrderlyClose(vhost: ProbeVhost, pace: 'unlimited' | 'rateLimited'): Promise<void> {
  const { world, cluster } = vhost
  const available = Object.values(DIALECTS)
  const drawn = present(world.pick(available))
  // A job's second connection has the same client id, so in MQTT it takes the first one over.
  const dialects = pace === 'rateLimited' ? [...available, DIALECTS.mqtt] : [drawn, drawn]
  if (dialects.includes(DIALECTS.mqtt)) cluster.choices.choose(vhost.name, 'takenOver')
  const hasStream = dialects.includes(DIALECTS.stream)
  await declareTarget(vhost)
  if (hasStream) await cluster.commit([vhost.declaration(STREAM, { 'x-queue-type': 'stream' })])
  if (pace === 'rateLimited') {
    const value = JSON.stringify({ 'max-messages-per-second': available.length })
    await cluster.commit([
      { kind: 'setParameter', component: 'vhost-limits', vhost: vhost.name, name: 'limits', value },
    ])
  }

  const received = new Map<string, number>()
  const consumer = vhost.connect(vhost.pickNode(), {
    setUp: (client) => {
      client.consume(QUEUE, { noAck: true })
      if (!hasStream) return
      client.setPrefetch(dialects.length * BATCH_MESSAGES)
      client.consume(STREAM, { arguments: plainToTable({ 'x-stream-offset': 'first' }) })
    },
    delivered: (batch) => received.set(batch, (received.get(batch) ?? 0) + 1),
  })
  const usualNode = vhost.pickNode()
  const clients = new Map<string, Job>()
  for (const [number, dialect] of dialects.entries()) {
    const batch = `batch ${number} (${dialect.protocol.title})`
    clients.set(batch, await sendBatch(vhost, world.chance(0.7) ? usualNode : vhost.pickNode(), dialect, batch))
  }

  await cluster.eventually(2 * SERVICE_MS_MAX, () =>
    [...clients].flatMap(([batch, { client, loginBytes }]) => {
      const count = received.get(batch) ?? 0
      if (count !== BATCH_MESSAGES)
        return `SIM-CLOSE-1: ${count} of ${BATCH_MESSAGES} messages of ${batch} have arrived`
      return client.isClosed || client.received.length > loginBytes
        ? []
        : `SIM-CLOSE-1: the close of ${batch} has no response`
    }),
  )
  for (const { client } of clients.values()) client.destroy()
  consumer.stop()
}

async function declareTarget(vhost: ProbeVhost): Promise<void> {
  const source = { source: 'amq.topic' as ExchangeName, routingKey: `${QUEUE}` as RoutingKey, arguments: EMPTY_TABLE }
  await vhost.cluster.commit([vhost.declaration(QUEUE)])
  await vhost.cluster.commit([
    { kind: 'bind', vhost: vhost.name, ...source, destination: { kind: 'queue', name: QUEUE } },
  ])
}

async function sendBatch(vhost: ProbeVhost, node: SimNode, dialect: Dialect, batch: string): Promise<Job> {
  const client = new RawClient(present(node.application), dialect.protocol)
  const topic = dialect === DIALECTS.stream ? STREAM : QUEUE
  for (const [index, step] of dialect
    .logIn({ clientId: 'job', user: vhost.name, vhost: vhost.name, topic })
    .entries()) {
    const before = client.received.length
    client.send(step)
    if (index === dialect.unansweredStep) continue
    await vhost.expect(`${node.id} responds to the login for ${batch}`, () => client.received.length > before)
  }

  const messages = Array.from({ length: BATCH_MESSAGES }, (_, number) => dialect.publish(topic, batch, number))
  client.send(Buffer.concat([...messages, dialect.close]))
  if (vhost.world.chance(0.5)) client.closeWhenSent()
  return { client, loginBytes: client.received.length }
}
