// AMQP 0-9-1 with amqplib.
import type { Duplex } from 'node:stream'
import { type Channel, type ConfirmChannel, connect, type Message } from 'amqplib'
import { sleep } from '../machine/virtual-time.ts'
import type { Publisher, Queue, Worker } from '../script.ts'
import { type Connect, type Connection, type Delivery, PASSWORD, type Send, without } from './connection.ts'

/** amqplib has no API for transactions, but encodes their methods. A response's id is that of its request plus one. */
const TX_SELECT = (90 << 16) + 10
const TX_COMMIT = (90 << 16) + 20
const PROPERTIES = { contentType: 'text/plain', correlationId: 'order', headers: { region: 'north', attempt: 1 } }

export interface AmqpConnection extends Connection {
  readonly channel: Channel
  /** Holds the output back until `exitAfter`, so that the node receives it in one read with the close. */
  cork(): void
  /** Sends the close, and exits without an answer after this time. */
  exitAfter(patienceMs: number): Promise<void>
}

export const connectAmqp: Connect<AmqpConnection> = async (client, port, events) => {
  const failed = (error: (Error & { code?: unknown }) | undefined): void => {
    if (typeof error?.code === 'number') events.failed(String(error.code))
  }
  const { name: hostname, user: username, options } = client
  const model = await connect({ hostname, port, username, password: PASSWORD, ...options })
  model.on('error', failed).on('close', (error) => {
    failed(error)
    events.closed()
  })
  const hasConfirms = 'mode' in client && client.mode === 'confirmed'
  const channel: Channel = await (hasConfirms ? model.createConfirmChannel() : model.createChannel())
  let isOpen = true
  channel.on('error', failed).on('close', () => {
    isOpen = false
  })

  const socket: Duplex = Reflect.get(model.connection, 'stream')
  return {
    channel,
    cork: () => socket.cork(),
    async exitAfter(patienceMs) {
      void sleep(patienceMs / 2).then(() => socket.uncork())
      await Promise.race([model.close(), sleep(patienceMs)])
      socket.destroy()
    },
    async openPublisher(publisher) {
      if (publisher.mode === 'transaction') await call(channel, TX_SELECT)
      const send = sender(channel, publisher)
      return (messages) => isOpen && send(messages)
    },
    async subscribe(worker, delivered) {
      const queue = await recoverTopology(channel, worker)
      await channel.prefetch(worker.prefetch)
      const consumerArguments = worker.queue?.type === 'stream' ? { 'x-stream-offset': 'first' } : {}
      await channel.consume(
        queue,
        (message) => (message ? delivered(deliveryOf(channel, message, () => isOpen)) : events.failed('basic.cancel')),
        { noAck: worker.acknowledges === 'auto', arguments: consumerArguments },
      )
    },
    async close() {
      // The connection's close would overtake the frames that the channel has buffered.
      const closing = isOpen ? channel.close() : undefined
      isOpen = false
      await closing
      await model.close()
    },
  }
}

export async function declareQueue(channel: Channel, queue: Queue): Promise<void> {
  const { name, type, isAutoDelete } = queue
  await channel.assertQueue(name, {
    durable: type !== 'transient',
    autoDelete: isAutoDelete,
    arguments: queue.arguments,
  })
  for (const key of queue.keys) await channel.bindQueue(name, 'amq.topic', key)
}

/** Declares a queue that may have gone with the previous connection or its node. Returns the queue's name. */
async function recoverTopology(channel: Channel, { queue, key }: Worker): Promise<string> {
  if (queue === undefined) {
    const own = await channel.assertQueue('', { exclusive: true, durable: false })
    await channel.bindQueue(own.queue, 'amq.topic', key)
    return own.queue
  }
  if (queue.isAutoDelete || queue.type === 'transient') await declareQueue(channel, queue)
  return queue.name
}

function sender(channel: Channel, { key, mode, isPersistent }: Publisher): Send {
  const options = { ...PROPERTIES, persistent: isPersistent }
  const publish: Send = (messages) => {
    for (const { body, answered } of messages) {
      // A channel without confirms ignores the callback.
      ;(channel as ConfirmChannel).publish('amq.topic', key, Buffer.from(body), options, (error: Error | null) => {
        if (error === null) answered('confirmed')
        else if (error.message.includes('nacked')) answered('nacked')
      })
    }
  }
  if (mode !== 'transaction') return publish

  let previous = Promise.resolve()
  return (messages) => {
    const commit = async (): Promise<void> => {
      publish(messages)
      await call(channel, TX_COMMIT)
      for (const { answered } of messages) answered('confirmed')
    }
    previous = previous.then(commit).catch((error: unknown) => {
      // The channel's events report the broker's errors. An unhandled rejection fails the run.
      if (error instanceof TypeError || error instanceof ReferenceError) throw error
    })
  }
}

function call(channel: Channel, method: number): Promise<unknown> {
  return Reflect.get(channel, 'rpc').call(channel, method, {}, method + 1)
}

function deliveryOf(channel: Channel, message: Message, isOpen: () => boolean): Delivery {
  const { content, fields, properties } = message
  const headers = without(properties.headers, 'x-stream-offset')
  return {
    body: content.toString(),
    isRedelivered: fields.redelivered,
    properties: { exchange: fields.exchange, key: fields.routingKey, ...properties, headers },
    settle(outcome) {
      if (!isOpen()) return
      if (outcome === 'ack') channel.ack(message)
      else channel.reject(message, outcome === 'requeue')
    },
  }
}
