// Publishers and consumers of AMQP 0-9-1, AMQP 1.0, MQTT and STOMP, whose messages use what only their protocol has.
import { once } from 'node:events'
import { connect as connectSocket } from 'node:net'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { connectAsync, connect as connectMqtt } from 'mqtt'
import rhea from 'rhea'

export const PROTOCOLS = ['amqp091', 'amqp10', 'mqtt', 'stomp'] as const
export type ProtocolName = (typeof PROTOCOLS)[number]
export type Ports = Readonly<Record<'amqp' | 'mqtt' | 'stomp', number>>

/** `id` is the protocol of the publisher, the kind of message and the round. `seen` is all that the consumer sees. */
export interface Received {
  readonly id: string
  readonly seen: unknown
}

export interface Publishers {
  /** Publishes to amq.topic, and waits for each confirm. */
  publish(round: number): Promise<void>
  close(): Promise<void>
}

const HOST = '127.0.0.1'
const ARRIVAL_MS = 90_000
const ID = /(?:amqp091|amqp10|mqtt|stomp)-[a-z]+-\d+/
const SESSION = {
  protocolVersion: 5,
  clean: false,
  reconnectPeriod: 0,
  properties: { sessionExpiryInterval: 3600 },
} as const
/** The messages of a round that a consumer receives. RabbitMQ cannot deliver a UUID property to every protocol. */
export const PER_ROUND: Readonly<Record<ProtocolName, number>> = { amqp091: 8, amqp10: 9, mqtt: 8, stomp: 8 }

export async function startPublishers(ports: Ports): Promise<Publishers> {
  const basic = await connect(`amqp://${HOST}:${ports.amqp}`)
  const channel = await basic.createConfirmChannel()
  const amqp10 = connectAmqp10(ports)
  const [toAll, toOwn] = ['all', 'amqp10'].map((key) => amqp10.open_sender(`/exchanges/amq.topic/${key}.from10`))
  const device = await connectAsync(`mqtt://${HOST}:${ports.mqtt}`, { protocolVersion: 5, reconnectPeriod: 0 })
  const stomp = await StompSocket.connect(ports.stomp)
  const send091 = async (key: string, id: string, options: object): Promise<void> => {
    channel.publish('amq.topic', key, Buffer.from(id), { persistent: true, ...options })
    await channel.waitForConfirms()
  }
  const send10 = async (sender: rhea.Sender | undefined, message: rhea.Message): Promise<void> => {
    if (sender === undefined) return
    if (!sender.sendable()) await once(sender, 'sendable')
    sender.send({ durable: true, ...message })
    await once(sender, 'accepted')
  }
  const data = (id: string): unknown => rhea.message.data_section(Buffer.from(id))
  return {
    async publish(round) {
      await send091(`all.order.${round}`, `amqp091-nested-${round}`, {
        ...{ contentType: 'text/plain', messageId: 'm', correlationId: 'c', replyTo: 'r', type: 't', appId: 'a' },
        timestamp: 1_700_000_000,
        priority: 3,
        headers: { limits: [1, null], stamps: { by: 'me' }, raw: Buffer.from('raw'), long: 'l'.repeat(5_000) },
      })
      await send10(toAll, {
        ...{
          body: `amqp10-value-${round}`,
          subject: 'created',
          to: '/queues/orders',
          group_id: 'g',
          group_sequence: 3,
        },
        creation_time: new Date(1_700_000_000_123),
        correlation_id: rhea.types.wrap_binary(Buffer.from([1, 2, 3])) as never, // rhea takes typed values, too.
        message_annotations: { 'x-opt-note': 'n' },
        application_properties: { when: new Date(1_700_000_000_456) },
      })
      await device.publishAsync(`all/meter/${round}`, `mqtt-request-${round}`, {
        qos: 1,
        properties: {
          ...{
            contentType: 'text/plain',
            responseTopic: 'reply/meter',
            correlationData: Buffer.from([0xff, round % 256]),
          },
          userProperties: { unit: 'kWh', area: 'north' },
        },
      })
      await send10(toAll, { body: data(`amqp10-simple-${round}`), message_id: 'm', application_properties: { n: 1 } })
      await stomp.request(
        `SEND\ndestination:/topic/all.note\npersistent:true\ncolour:red\ncontent-type:text/plain`,
        `stomp-text-${round}`,
      )
      await send10(toAll, { body: data(`amqp10-binary-${round}`), application_properties: { raw: Buffer.from('raw') } })
      await device.publishAsync('all/meter', `mqtt-text-${round}`, {
        qos: 1,
        properties: { correlationData: Buffer.from('c') },
      })
      await send091('all.plain', `amqp091-plain-${round}`, {})
      const key = rhea.types.wrap_uuid(Buffer.alloc(16, 7))
      await send10(toOwn, { body: data(`amqp10-uuid-${round}`), application_properties: { key } })
    },
    async close() {
      stomp.close()
      amqp10.close()
      await device.endAsync()
      await basic.close()
    },
  }
}

/** Creates a persistent MQTT session with a subscription, or adds one. */
export async function subscribeDevice(ports: Ports, clientId: string, filter: string): Promise<void> {
  const device = await connectAsync(`mqtt://${HOST}:${ports.mqtt}`, { ...SESSION, clientId })
  await device.subscribeAsync(filter, { qos: 1 })
  await device.endAsync()
}

/** Consumes until `count` different messages have arrived. For MQTT, `queue` is the client id. */
export async function receive(
  protocol: ProtocolName,
  ports: Ports,
  queue: string,
  count: number,
): Promise<readonly Received[]> {
  const received = new Map<string, Received>()
  const add = (body: unknown, seen: unknown): void => {
    const id = ID.exec(String(body))?.[0] ?? String(body)
    if (!received.has(id)) received.set(id, { id, seen })
  }
  const close = await CONSUMERS[protocol](ports, queue, add)
  try {
    await until(queue, () => received.size >= count, ARRIVAL_MS)
  } catch (cause) {
    throw new Error(`${received.size} of ${count} messages arrived in ${queue}`, { cause })
  } finally {
    await close()
  }
  return [...received.values()]
}

type Consumer = (
  ports: Ports,
  queue: string,
  add: (body: unknown, seen: unknown) => void,
) => Promise<() => Promise<unknown>>

/** Each omits the exchange, which a migration changes, and what describes the delivery rather than the message. */
const CONSUMERS: Readonly<Record<ProtocolName, Consumer>> = {
  async amqp091(ports, queue, add) {
    const client = await connect(`amqp://${HOST}:${ports.amqp}`)
    const channel = await client.createChannel()
    await channel.consume(queue, (message) => {
      if (message === null) return
      const { content, properties, fields } = message
      const headers = without(properties.headers, 'x-delivery-count')
      add(content, { ...properties, headers, content, key: fields.routingKey })
      channel.ack(message)
    })
    return () => channel.close().then(() => client.close())
  },
  async amqp10(ports, queue, add) {
    const client = connectAmqp10(ports)
    client.open_receiver(`/queues/${queue}`).on('message', ({ message }: rhea.EventContext) => {
      const annotations = without(message?.message_annotations, 'x-exchange', 'x-delivery-count')
      const seen = { ...without(message, 'first_acquirer', 'delivery_count'), message_annotations: annotations }
      add(message?.body?.content ?? message?.body, JSON.parse(JSON.stringify(seen)))
    })
    return () => {
      client.close()
      return once(client, 'connection_close')
    }
  },
  async mqtt(ports, clientId, add) {
    const device = connectMqtt(`mqtt://${HOST}:${ports.mqtt}`, { ...SESSION, clientId })
    device.on('message', (topic, payload, { properties = {}, qos }) => {
      // As entries, so that their order is compared.
      const userProperties = Object.entries(without(properties.userProperties, 'x-delivery-count'))
      add(payload, { topic, payload, qos, ...properties, userProperties })
    })
    return () => device.endAsync()
  },
  async stomp(ports, queue, add) {
    const client = await StompSocket.connect(ports.stomp)
    client.onMessage = (headers, body) => {
      const key = headers['destination']?.split('/').at(-1)
      add(body, {
        ...without(headers, 'destination', 'message-id', 'redelivered', 'receipt', 'x-delivery-count'),
        key,
        body,
      })
    }
    await client.request(`SUBSCRIBE\nid:0\ndestination:/amq/queue/${queue}\nack:auto`, '')
    return () => client.request('DISCONNECT', '').then(() => client.close())
  },
}

export function connectAmqp10({ amqp: port }: Pick<Ports, 'amqp'>): rhea.Connection {
  const login = { username: 'guest', password: 'guest' }
  const connection = rhea.create_container().connect({ host: HOST, port, ...login, reconnect: false })
  return connection.on('disconnected', () => undefined) // A lost connection shows as missing messages.
}

function without(fields: object | undefined, ...names: readonly string[]): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields ?? {}).filter(([name]) => !names.includes(name)))
}

class StompSocket {
  onMessage: (headers: Readonly<Record<string, string>>, body: string) => void = () => undefined
  readonly #socket: ReturnType<typeof connectSocket>
  #input = ''

  constructor(port: number) {
    this.#socket = connectSocket({ host: HOST, port, noDelay: true }).setEncoding('latin1')
    this.#socket.on('data', (text: string) => {
      this.#input += text
      for (let hasFrame = true; hasFrame;) hasFrame = this.#readFrame()
    })
  }

  static async connect(port: number): Promise<StompSocket> {
    const client = new StompSocket(port)
    client.#socket.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
    await once(client.#socket, 'CONNECTED')
    return client
  }

  async request(head: string, body: string): Promise<void> {
    this.#socket.write(`${head}\nreceipt:r\n\n${body}\0`)
    await once(this.#socket, 'RECEIPT', { signal: AbortSignal.timeout(ARRIVAL_MS) })
  }

  close(): void {
    this.#socket.destroy()
  }

  #readFrame(): boolean {
    const input = this.#input.replace(/^\n+/, '')
    const headEnd = input.indexOf('\n\n')
    const [command = '', ...lines] = input.slice(0, headEnd).split('\n')
    const headers = Object.fromEntries(lines.map((line) => line.split(/:(.*)/s, 2)))
    const end = input.indexOf('\0', headEnd + 2 + Number(headers['content-length'] ?? 0))
    if (headEnd < 0 || end < 0) return false
    this.#input = input.slice(end + 1)
    if (command === 'MESSAGE') this.onMessage(headers, input.slice(headEnd + 2, end))
    else this.#socket.emit(command)
    return true
  }
}
