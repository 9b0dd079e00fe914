// The clients of a row of the `commits` benchmark on one system, with the queues that they use.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type Channel, type ChannelModel, type ConsumeMessage, connect, type Options } from 'amqplib'
import type { System } from '../messages/systems.ts'
import type { CommitRow } from './rows.ts'

const [SOURCE, TARGET] = ['commit-source', 'commit-target']
const BODY = Buffer.alloc(1024, 'x')
/** A client already has its next message when a commit ends. */
const PREFETCH = 10
/** The messages for each client that stay in the source, so that no client waits while others hold the last ones. */
export const SPARE_MESSAGES = 2 * PREFETCH
const FILL_WINDOW = 500
const DELIVERY_MS_MAX = 30_000
/** amqplib has no methods for the class tx. These are its ids of the requests; each response has the next id. */
const TX = { select: 0x5a_000a, commit: 0x5a_0014 } as const

/** Commits the next message by itself, as JMS and Spring listeners do. */
export type Worker = () => Promise<void>

export interface CommitClients {
  /** Each has a connection of its own. */
  readonly workers: readonly Worker[]
  /** Publishes this many messages to the source, and waits for their confirms. */
  fill(messages: number): Promise<void>
  /** Purges the target, which must be a classic or quorum queue if the row has one. */
  purgeTarget(): Promise<void>
  /** Disconnects the workers and deletes the queues. */
  close(): Promise<void>
}

/** Declares the queues, and subscribes `count` workers to the empty source. */
export async function connectCommitClients(system: System, row: CommitRow, count: number): Promise<CommitClients> {
  const [a = '', b = ''] = system.uris
  const sources = row.source === 'group' ? Array.from({ length: count }, (_, i) => `${SOURCE}-${i}`) : [SOURCE]

  await withConnection(a, (connection) => declareSource(connection, row, sources))
  if (row.target !== undefined) {
    const settings = { arguments: { 'x-queue-type': row.target } }
    await withConnection(b, async (connection) => (await connection.createChannel()).assertQueue(TARGET, settings))
  }

  const connections = await Promise.all(Array.from({ length: count }, () => open(a)))
  return {
    workers: await Promise.all(connections.map((connection) => subscribe(connection, row))),
    fill: (messages) => withConnection(a, (connection) => fill(connection, sources, messages)),
    async purgeTarget() {
      if (row.target === undefined) return
      await withConnection(b, async (connection) => (await connection.createChannel()).purgeQueue(TARGET))
    },
    async close() {
      await Promise.all(connections.map((connection) => connection.close()))
      await withConnection(a, async (connection) => {
        const channel = await connection.createChannel()
        await channel.deleteExchange(SOURCE)
        for (const queue of [...sources, TARGET]) await channel.deleteQueue(queue)
      })
    },
  }
}

/** The same properties as those of `warren-perf --properties`. */
function usualProperties(): Options.Publish {
  const id = randomUUID()
  return {
    persistent: true,
    contentType: 'application/json',
    headers: { 'event-type': 'order.created', version: 2, 'trace-id': id.replaceAll('-', '') },
    messageId: id,
    timestamp: Math.floor(Date.now() / 1000),
  }
}

async function subscribe(connection: ChannelModel, { source, target }: CommitRow): Promise<Worker> {
  const channel = await connection.createChannel()
  channel.on('error', (error) => console.error(String(error))) // The commit is rejected too.
  const raw = channel as Channel & { rpc(id: number, fields: object, responseId: number): Promise<unknown> }
  const request = (method: keyof typeof TX): Promise<unknown> => raw.rpc(TX[method], {}, TX[method] + 1)
  const received: ConsumeMessage[] = []
  const group = { 'x-stream-group': 'workers', 'x-stream-offset': 'first' }
  await request('select')
  await channel.prefetch(PREFETCH)
  await channel.consume(SOURCE, (message) => message && received.push(message), {
    arguments: source === 'group' ? group : {},
  })

  return async () => {
    if (received.length === 0) await once(channel, 'delivery', { signal: AbortSignal.timeout(DELIVERY_MS_MAX) })
    const message = received.shift()
    if (message === undefined) throw new Error('a worker was woken without a message')
    if (target !== undefined) channel.sendToQueue(TARGET, message.content, usualProperties())
    channel.ack(message)
    await request('commit')
  }
}

async function declareSource(connection: ChannelModel, { source }: CommitRow, names: readonly string[]): Promise<void> {
  const channel = await connection.createChannel()
  if (source !== 'group') {
    await channel.assertQueue(SOURCE, { arguments: { 'x-queue-type': source } })
    return
  }
  await channel.assertExchange(SOURCE, 'direct', { arguments: { 'x-super-stream': true } })
  for (const [order, name] of names.entries()) {
    await channel.assertQueue(name, { arguments: { 'x-queue-type': 'stream' } })
    await channel.bindQueue(name, SOURCE, String(order), { 'x-stream-partition-order': order })
  }
}

async function fill(connection: ChannelModel, queues: readonly string[], messages: number): Promise<void> {
  const channel = await connection.createConfirmChannel()
  for (let sent = 1; sent <= messages; sent += 1) {
    channel.sendToQueue(queues[sent % queues.length] ?? '', BODY, usualProperties())
    if (sent % FILL_WINDOW === 0 || sent === messages) await channel.waitForConfirms()
  }
}

async function withConnection(uri: string, use: (connection: ChannelModel) => Promise<unknown>): Promise<void> {
  const connection = await open(uri)
  await use(connection)
  await connection.close()
}

async function open(uri: string): Promise<ChannelModel> {
  const connection = await connect(uri, { noDelay: true })
  // Without a listener the process would end at once, and leave the brokers running. The pending request is rejected too.
  connection.on('error', (error) => console.error(String(error)))
  return connection
}
