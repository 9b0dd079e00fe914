// One client library for each of the five protocols, behind one interface. Each client publishes persistent messages
// with confirms to a queue of its own, and consumes that queue with manual acknowledgements.
import { once } from 'node:events'
import { Client as StompClient } from '@stomp/stompjs'
import { connect as connectAmqp } from 'amqplib'
import { connect as connectMqtt, type MqttClient } from 'mqtt'
import { connect as connectStream, Offset } from 'rabbitmq-stream-js-client'
import rhea from 'rhea'

/** Each node has its own network, so all use the default ports. */
export const CLIENT_PORTS = { mqtt: 1883, stream: 5552, 'web-stomp': 15_674 } as const
export const AMQP_PORT = 5672
export const PREFETCH = 20
export const STREAM = 'events'
const STREAM_CONSUMER = 'billing'
/** The stream client has the response code only in the text of its error. */
const NO_STORED_OFFSET = /code 19$/
const LOGIN = { username: 'guest', password: 'guest' }

/** The queues and their types. The MQTT client uses the queue of its session. */
export const QUEUE_TYPES = { orders: 'quorum', invoices: 'classic', notes: 'quorum', [STREAM]: 'stream' } as const

export interface Delivery {
  readonly body: string
  /** Undefined if the protocol has no such mark. */
  readonly isRedelivered: boolean | undefined
  ack(): void
}

export interface ClientEvents {
  delivered(delivery: Delivery): void
  /** A connection has failed, or the broker has cancelled the consumer. */
  failed(): void
  /** Registers a step that closes the client, so that a half-opened client is closed too. */
  onClose(close: () => unknown): void
}

/** Resolves at the confirm. After a nack or a lost connection it rejects, or never settles. */
export type Publish = (body: string) => Promise<unknown>
export type Connect = (host: string, events: ClientEvents) => Promise<Publish>

export const CLIENTS = {
  'AMQP 0-9-1': amqp091Client,
  'AMQP 1.0': amqp10Client,
  MQTT: mqttClient,
  STOMP: stompClient,
  stream: streamClient,
} as const satisfies Record<string, Connect>

async function amqp091Client(host: string, { delivered, failed, onClose }: ClientEvents): Promise<Publish> {
  const connection = await connectAmqp(`amqp://${host}`, { noDelay: true })
  connection.on('error', failed).on('close', failed)
  onClose(() => connection.close())

  const channel = await connection.createConfirmChannel()
  channel.on('error', failed).on('close', failed)
  await channel.prefetch(PREFETCH)
  await channel.consume('orders', (message) => {
    if (message === null) return failed()
    const { content, fields } = message
    delivered({ body: content.toString(), isRedelivered: fields.redelivered, ack: () => channel.ack(message) })
  })

  return (body) =>
    new Promise((resolve, reject) => {
      const answered = (error: unknown): void => (error === null ? resolve(undefined) : reject(error))
      channel.sendToQueue('orders', Buffer.from(body), { persistent: true }, answered)
    })
}

async function amqp10Client(host: string, { delivered, failed, onClose }: ClientEvents): Promise<Publish> {
  const container = rhea.create_container()
  for (const event of ['error', 'disconnected', 'connection_close', 'session_close', 'sender_close', 'receiver_close'])
    container.on(event, failed)
  const connection = container.connect({ host, port: AMQP_PORT, ...LOGIN, reconnect: false })
  onClose(() => connection.close())

  const receiver = connection.open_receiver({ source: '/queues/invoices', autoaccept: false, credit_window: 0 })
  receiver.add_credit(PREFETCH)
  receiver.on('message', ({ message, delivery }: rhea.EventContext) => {
    const ack = (): void => {
      delivery?.accept()
      receiver.add_credit(1)
    }
    delivered({ body: String(message?.body), isRedelivered: message?.first_acquirer !== true, ack })
  })

  const sender = connection.open_sender('/queues/invoices')
  const confirms = new WeakMap<rhea.Delivery, (value: undefined) => void>()
  sender.on('accepted', ({ delivery }: rhea.EventContext) => delivery && confirms.get(delivery)?.(undefined))
  await once(sender, 'sendable')
  return (body) => new Promise((resolve) => confirms.set(sender.send({ durable: true, body }), resolve))
}

/** MQTT.js reads nothing while it withholds an acknowledgement, so the publisher has a connection of its own. */
async function mqttClient(host: string, { delivered, failed, onClose }: ClientEvents): Promise<Publish> {
  const open = (options: object): MqttClient => {
    const client = connectMqtt(`mqtt://${host}`, { protocolVersion: 5, reconnectPeriod: 0, keepalive: 0, ...options })
    onClose(() => client.end(true))
    return client.on('error', failed).on('close', failed)
  }

  const properties = { sessionExpiryInterval: 86_400, receiveMaximum: PREFETCH }
  const subscriber = open({ clientId: 'dashboard', clean: false, properties })
  subscriber.handleMessage = ({ payload }, ack) =>
    delivered({ body: payload.toString(), isRedelivered: undefined, ack: () => ack() })
  const { sessionPresent } = await new Promise<{ sessionPresent: boolean }>((resolve) =>
    subscriber.once('connect', resolve),
  )
  if (!sessionPresent) await subscriber.subscribeAsync('readings', { qos: 1 })

  const publisher = open({})
  await new Promise((resolve) => publisher.once('connect', resolve))
  return (body) => publisher.publishAsync('readings', body, { qos: 1 })
}

async function stompClient(host: string, { delivered, failed, onClose }: ClientEvents): Promise<Publish> {
  const client = new StompClient({
    brokerURL: `ws://${host}:${CLIENT_PORTS['web-stomp']}/ws`,
    connectHeaders: { login: LOGIN.username, passcode: LOGIN.password },
    reconnectDelay: 0,
    heartbeatIncoming: 0,
    heartbeatOutgoing: 0,
    onStompError: failed,
    onWebSocketError: failed,
    onWebSocketClose: failed,
  })
  onClose(() => client.deactivate({ force: true }))
  await new Promise((resolve) => {
    client.onConnect = resolve
    client.activate()
  })

  const destination = '/amq/queue/notes'
  client.subscribe(
    destination,
    (message) => {
      const isRedelivered = message.headers['redelivered'] === 'true'
      delivered({ body: message.body, isRedelivered, ack: () => message.ack() })
    },
    { ack: 'client-individual', 'prefetch-count': String(PREFETCH) },
  )

  let receipts = 0
  return (body) =>
    new Promise((resolve) => {
      receipts += 1
      client.watchForReceipt(String(receipts), resolve)
      client.publish({ destination, body, headers: { persistent: 'true', receipt: String(receipts) } })
    })
}

/** The consumer acknowledges by storing its offset, and resumes after the stored offset. */
async function streamClient(host: string, { delivered, failed, onClose }: ClientEvents): Promise<Publish> {
  const listeners = { connection_closed: failed, metadata_update: failed }
  const client = await connectStream({ hostname: host, port: CLIENT_PORTS.stream, ...LOGIN, vhost: '/', listeners })
  onClose(() => client.close())

  const stored = await client.queryOffset({ reference: STREAM_CONSUMER, stream: STREAM }).catch((error: unknown) => {
    if (NO_STORED_OFFSET.test(String(error))) return undefined
    throw error
  })
  const offset = stored === undefined ? Offset.first() : Offset.offset(stored + 1n)
  const link = { stream: STREAM, connectionClosedListener: failed }
  const subscribing = client.declareConsumer({ ...link, consumerRef: STREAM_CONSUMER, offset }, (message) => {
    const ack = (): void => void subscribing.then((consumer) => consumer.storeOffset(message.offset)).catch(failed)
    delivered({ body: message.content.toString(), isRedelivered: undefined, ack })
  })
  await subscribing

  const publisher = await client.declarePublisher(link)
  const confirms = new Map<bigint, (value: undefined) => void>()
  publisher.on('publish_confirm', (error, ids) => {
    if (error !== null) return failed()
    for (const id of ids) confirms.get(id)?.(undefined)
  })
  return (body) =>
    new Promise((resolve, reject) => {
      const id = BigInt(confirms.size + 1)
      confirms.set(id, resolve)
      publisher.basicSend(id, Buffer.from(body)).catch(reject)
    })
}
