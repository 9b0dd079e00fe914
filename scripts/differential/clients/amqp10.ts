// AMQP 1.0 with rhea.
import { once } from 'node:events'
import net from 'node:net'
import { present } from '@warren/kernel'
import rhea from 'rhea'
import { sleep } from '../machine/virtual-time.ts'
import type { Publisher, Worker } from '../script.ts'
import { type Connect, type Delivery, type Outgoing, PASSWORD, type Send, without } from './connection.ts'

const PROPERTIES = { content_type: 'text/plain', correlation_id: 'order', application_properties: { region: 'north' } }
const UNSETTLED = 0
const SETTLED = 1
const POLL_MS = 50

export const connectAmqp10: Connect = async ({ name: host, user }, port, events) => {
  const container = rhea.create_container({ id: host })
  let isUsable = true
  for (const endpoint of ['connection', 'session', 'sender', 'receiver'] as const) {
    container.on(`${endpoint}_close`, (context: rhea.EventContext) => {
      const error = context[endpoint]?.error as rhea.AmqpError | undefined
      isUsable = false
      if (endpoint !== 'connection' || error?.condition !== undefined) events.failed(error?.condition ?? 'detached')
    })
  }
  container.on('error', (error: rhea.AmqpError) => events.failed(error.condition ?? 'error'))
  const closed = (): void => {
    isUsable = false
    events.closed()
  }
  container.on('disconnected', closed)
  const connect = (_port: number, _host: string, _options: unknown, connected: () => void): net.Socket =>
    net.connect({ host, port }, connected).on('close', closed)
  const options = { host, port, username: user, password: PASSWORD, reconnect: false, connect }
  const connection = container.connect(options)
  await once(connection, 'connection_open')

  return {
    openPublisher: (publisher) => openPublisher(connection, publisher),
    subscribe: (worker, delivered) => subscribe(connection, worker, delivered),
    async close() {
      await new Promise((resolve) => process.nextTick(resolve)) // rhea sends in the next tick.
      while (isUsable && connection.find_sender(waitsForCredit) !== undefined) await sleep(POLL_MS)
      connection.close()
      await new Promise((resolve) => container.once('connection_close', resolve))
    },
  }
}

function waitsForCredit({ session }: rhea.Sender): boolean {
  const outgoing = Reflect.get(session, 'outgoing')
  return outgoing.next_pending_delivery < outgoing.next_delivery_id
}

async function openPublisher(connection: rhea.Connection, { key, mode, isPersistent }: Publisher): Promise<Send> {
  const target = `/exchanges/amq.topic/${key}`
  const sender = connection.open_sender({ target, snd_settle_mode: mode === 'unconfirmed' ? SETTLED : UNSETTLED })
  const sent = new Map<rhea.Delivery | undefined, Outgoing>()
  for (const outcome of ['accepted', 'rejected', 'released']) {
    const answer = outcome === 'accepted' ? 'confirmed' : `nacked ${outcome}`
    sender.on(outcome, ({ delivery }: rhea.EventContext) => sent.get(delivery)?.answered(answer))
  }
  await once(sender, 'sender_open')
  return (messages) => {
    if (!sender.is_open()) return
    for (const message of messages) {
      const body = rhea.message.data_section(Buffer.from(message.body))
      sent.set(sender.send({ ...PROPERTIES, durable: isPersistent, body }), message)
    }
  }
}

async function subscribe(
  connection: rhea.Connection,
  worker: Worker,
  delivered: (delivery: Delivery) => void,
): Promise<void> {
  const { queue, key, prefetch } = worker
  const isAuto = worker.acknowledges === 'auto'
  const offset = 'rabbitmq:stream-offset-spec'
  const filter = queue?.type === 'stream' && { filter: { [offset]: rhea.types.wrap_described('first', offset) } }
  const receiver = connection.open_receiver({
    source: { address: queue ? `/queues/${queue.name}` : `/topic/${key}`, ...filter },
    snd_settle_mode: isAuto ? SETTLED : UNSETTLED,
    autoaccept: isAuto,
    credit_window: isAuto ? prefetch : 0,
  })
  if (!isAuto) receiver.add_credit(prefetch)

  // rhea can merge different outcomes of one tick into one disposition, so each outcome gets a tick of its own.
  const settle = (delivery: rhea.Delivery, outcome: string): void => {
    if (!receiver.is_open()) return
    if (outcome === 'ack') delivery.accept()
    else if (outcome === 'requeue') delivery.release()
    else delivery.reject()
    receiver.add_credit(1)
  }
  receiver.on('message', (context: rhea.EventContext) => {
    const message = present(context.message)
    const annotations = without(message.message_annotations, 'x-stream-offset')
    delivered({
      body: String(message.body.content),
      isRedelivered: queue?.type !== 'stream' && message.first_acquirer !== true,
      properties: { ...without(message, 'body'), message_annotations: annotations },
      settle: (outcome) => setImmediate(settle, present(context.delivery), outcome),
    })
  })
  await once(receiver, 'receiver_open')
  // A refusal is an attach without a source. The detach that follows has the reason.
  if (!receiver.source?.address) await new Promise(() => {})
}
