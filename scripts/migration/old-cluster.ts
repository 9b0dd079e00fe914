// The source of a migration: two real RabbitMQ nodes with queues of every kind.

import { freePort } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import { type ConfirmChannel, connect, type Options } from 'amqplib'

export interface OldCluster {
  readonly uri: string
  /** The address of its HTTP API. */
  readonly api: string
  stop(): Promise<void>
}

/** Each kind makes up an equal share of the queues. */
export const KINDS: readonly Options.AssertQueue[] = [
  {},
  { arguments: { 'x-queue-type': 'quorum' } },
  { arguments: { 'x-queue-mode': 'lazy' } },
  { arguments: { 'x-max-priority': 5 } },
  { arguments: { 'x-message-ttl': 86_400_000, 'x-dead-letter-exchange': 'dead' } },
]
const BATCH = 2_000
/** Filling one queue at a time would take RabbitMQ 15 minutes. */
const FILLED_AT_ONCE = 8

export async function startOldCluster(): Promise<OldCluster> {
  const apiPort = await freePort()
  const { first, stop } = await startRabbitmqCluster(`old${process.pid}-`, 2, undefined, {
    plugins: ['rabbitmq_management'],
    settings: [`management.tcp.port = ${apiPort}`, 'management.tcp.ip = 127.0.0.1'],
  })
  try {
    const definition = '{"ha-mode":"all","ha-sync-mode":"automatic"}'
    if (first.hasMirroredQueues) first.ctl('set_policy', '--apply-to', 'queues', 'mirrored', '^mirrored-', definition)
    return { uri: first.uri, api: `http://guest:guest@127.0.0.1:${apiPort}`, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Fills `count` queues with numbered messages and returns their names. */
export async function fillQueues(uri: string, count: number, messages: number): Promise<readonly string[]> {
  const client = await connect(uri)
  const channel = await client.createConfirmChannel()
  await channel.assertExchange('dead', 'fanout')
  const names = Array.from({ length: count }, (_, at) => `${at % 4 === 3 ? 'mirrored-' : ''}queue-${at}`)
  for (const [at, name] of names.entries())
    await channel.assertQueue(name, { durable: true, ...KINDS[at % KINDS.length] })
  const left = names.values()
  const fill = async (): Promise<void> => {
    const own = await client.createConfirmChannel()
    for (const name of left) await publish(own, name, Math.floor(messages / count))
  }
  await Promise.all(Array.from({ length: FILLED_AT_ONCE }, fill))
  await client.close()
  return names
}

async function publish(channel: ConfirmChannel, queue: string, count: number): Promise<void> {
  for (let number = 0; number < count; number += 1) {
    channel.sendToQueue(queue, Buffer.from(`${queue} ${number}`), { persistent: true })
    if (number % BATCH === BATCH - 1) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
}
