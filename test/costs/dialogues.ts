/** How a client of each protocol publishes with confirms, and consumes with acknowledgements. */
import { Reader } from '@warren/amqp10-codec'
import { FRAME_METHOD, readU64 } from '@warren/codec'
import { offsetSpec, publishFrame, STREAM_COMMANDS, sized, streamFrame, u8, u16, u32 } from '@warren/testkit/streams'
import { generate } from 'mqtt-packet'
import { consumeOf, methodFrame, publishFrames } from '../../packages/amqp/test-support/test-client.ts'
import { described, frameOf, messageOf, typed } from '../../packages/amqp10/test-support/test-client.ts'
import { DIALECTS } from '../sim/greedy/dialects.ts'

/** The destination that stands for the exchange of this name. */
export const FANOUT = 'amq.fanout'

export interface Listener {
  /** `isMultiple` includes all earlier messages. */
  confirmed(channel: number, number: number, isMultiple?: boolean): void
  delivered(count: number, acknowledgement: Buffer): void
}

/** Channels and messages are numbered from 1. The node has time to respond after each step of an `open` method. */
export interface Dialogue {
  openPublisher(queue: string, channels: number): readonly Buffer[]
  openConsumer(queue: string, prefetch: number): readonly Buffer[]
  publish(queue: string, body: string, number: number, channel: number): Buffer
  /** Handles the frame at `at`, and returns its end. */
  read(bytes: Buffer, at: number, listener: Listener, prefetch: number): number
}

const text = (value: string): Buffer => Buffer.from(value, 'latin1')

const [BASIC_DELIVER, BASIC_ACK] = [0x3c003c, 0x3c0050]

const amqp: Dialogue = {
  openPublisher(queue, channels) {
    const numbers = Array.from({ length: channels }, (_, index) => index + 1)
    const tuneOk = methodFrame(0, { kind: 'connection.tune-ok', channelMax: channels, frameMax: 131_072, heartbeat: 0 })
    return [
      ...DIALECTS.amqp.logIn(queue).with(2, tuneOk),
      Buffer.concat(numbers.slice(1).map((channel) => methodFrame(channel, { kind: 'channel.open' }))),
      Buffer.concat(numbers.map((channel) => methodFrame(channel, { kind: 'confirm.select', noWait: false }))),
    ]
  },
  openConsumer: (queue, prefetchCount) => [
    ...DIALECTS.amqp.logIn(queue),
    methodFrame(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false }),
    methodFrame(1, consumeOf(queue, 'c')),
  ],
  publish: (queue, body, _number, channel) =>
    publishFrames(channel, queue, body, { exchange: queue === FANOUT ? FANOUT : '', properties: { deliveryMode: 2 } }),
  read(bytes, at, listener) {
    const method = bytes[at] === FRAME_METHOD ? bytes.readUInt32BE(at + 7) : undefined
    if (method === BASIC_ACK) {
      const isMultiple = bytes[at + 19] === 1
      listener.confirmed(bytes.readUInt16BE(at + 1), readU64(bytes, at + 11), isMultiple)
    } else if (method === BASIC_DELIVER) {
      const deliveryTag = readU64(bytes, at + 13)
      listener.delivered(1, methodFrame(1, { kind: 'basic.ack', deliveryTag, multiple: false }))
    }
    return at + 8 + bytes.readUInt32BE(at + 3)
  },
}

const [TRANSFER, DISPOSITION] = [0x14, 0x15]
const SESSION_WINDOW = 100_000

function attach(queue: string, isReceiver: boolean): Buffer[] {
  const address = [`/queues/${queue}`]
  const ends = [described('source', isReceiver ? address : []), described('target', isReceiver ? [] : address)]
  const link = frameOf('attach', [queue, 0, isReceiver, typed('ubyte', 0), null, ...ends, null, null, 0])
  return DIALECTS.amqp10.logIn(`${queue}-${isReceiver}`).with(-1, link)
}

function flow(received: number, credit: number): Buffer {
  return frameOf('flow', [null, SESSION_WINDOW, 0, SESSION_WINDOW, 0, received, credit])
}

const amqp10: Dialogue = {
  openPublisher: (queue) => attach(queue, false),
  openConsumer: (queue, prefetch) => [...attach(queue, true), flow(0, prefetch)],
  publish: (_queue, body, number) =>
    frameOf('transfer', [0, number - 1, text('t'), 0, false], { payload: messageOf(body) }),
  read(bytes, at, listener, prefetch) {
    const end = at + bytes.readUInt32BE(at)
    const reader = new Reader().reset(bytes, at + 8, end)
    const code = reader.descriptor()
    if (code !== TRANSFER && code !== DISPOSITION) return end

    reader.list()
    reader.skip() // The handle or the role.
    const id = reader.number(0)
    if (code === DISPOSITION) listener.confirmed(1, reader.number(id) + 1, true)
    else {
      const accepted = frameOf('disposition', [true, id, null, true, described('accepted')])
      listener.delivered(1, Buffer.concat([accepted, flow(id + 1, prefetch)]))
    }
    return end
  },
}

const [PUBLISH, PUBACK] = [3, 4]
const MQTT_5 = { protocolVersion: 5 } as const

const mqtt: Dialogue = {
  openPublisher: (topic) => DIALECTS.mqtt.logIn(`to-${topic}`),
  openConsumer(topic, receiveMaximum) {
    const login = { clientId: topic, keepalive: 0, username: 'guest', password: 'guest' }
    return [
      generate({ cmd: 'connect', ...MQTT_5, ...login, properties: { receiveMaximum, sessionExpiryInterval: 3600 } }),
      generate({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 1 }] }, MQTT_5),
    ]
  },
  publish: (topic, payload, messageId) => generate({ cmd: 'publish', topic, payload, qos: 1, messageId }),
  read(bytes, at, listener) {
    let body = at + 1
    let length = 0
    for (let shift = 0, hasMore = true; hasMore; shift += 7, body += 1) {
      length += (bytes[body] & 0x7f) << shift
      hasMore = bytes[body] > 0x7f
    }

    const type = bytes[at] >> 4
    if (type === PUBACK) listener.confirmed(1, bytes.readUInt16BE(body))
    else if (type === PUBLISH) {
      const messageId = bytes.readUInt16BE(body + 2 + bytes.readUInt16BE(body))
      listener.delivered(1, generate({ cmd: 'puback', messageId }))
    }
    return body + length
  },
}

const stomp: Dialogue = {
  openPublisher: (queue) => DIALECTS.stomp.logIn(queue),
  openConsumer: (queue, prefetch) => [
    ...DIALECTS.stomp.logIn(queue),
    text(`SUBSCRIBE\nid:1\ndestination:/amq/queue/${queue}\nack:client-individual\nprefetch-count:${prefetch}\n\n\0`),
  ],
  publish: (queue, body, number) =>
    text(`SEND\ndestination:/amq/queue/${queue}\npersistent:true\nreceipt:${number}\n\n${body}\0`),
  read(bytes, at, listener) {
    if (bytes[at] === 0x0a) return at + 1 // A line feed may follow a frame.
    const end = bytes.indexOf(0, at) + 1
    const frame = bytes.toString('latin1', at, end)
    if (frame.startsWith('RECEIPT')) listener.confirmed(1, Number(/^receipt-id:(.*)/m.exec(frame)?.[1]))
    else if (frame.startsWith('MESSAGE')) listener.delivered(1, text(`ACK\nid:${/^ack:(.*)/m.exec(frame)?.[1]}\n\n\0`))
    return end
  },
}

const stream: Dialogue = {
  openPublisher: (name) =>
    DIALECTS.stream.logIn(name).with(-1, streamFrame('declarePublisher', [u32(3), u8(0), '', name])),
  openConsumer: (name, credit) =>
    DIALECTS.stream
      .logIn(name)
      .with(-1, streamFrame('subscribe', [u32(3), u8(0), name, offsetSpec('first'), u16(credit), {}])),
  publish: (_name, body, number) => publishFrame(0, [[number, sized(body)]]),
  read(bytes, at, listener) {
    const end = at + 4 + bytes.readUInt32BE(at)
    const command = STREAM_COMMANDS[bytes.readUInt16BE(at + 4)]
    if (command === 'confirm') listener.confirmed(1, readU64(bytes, end - 8), true)
    else if (command === 'deliver')
      listener.delivered(bytes.readUInt32BE(at + 13), streamFrame('credit', [u8(0), u16(1)]))
    return end
  },
}

export const DIALOGUES = { amqp, amqp10, mqtt, stomp, stream }
