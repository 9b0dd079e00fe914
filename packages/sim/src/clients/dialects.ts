/** The bytes with which a client of each protocol logs in, publishes to `amq.topic` without confirms, and closes. */
import { AMQP_0_9_1 } from '@warren/amqp'
import { amqp10Protocol, Code, FRAME_SASL } from '@warren/amqp10'
import { Descriptor, symbolValue, type Value, writeValue } from '@warren/amqp10-codec'
import { ByteWriter, EMPTY_TABLE } from '@warren/codec'
import { DEFAULT_MQTT_CONFIG, mqttProtocol } from '@warren/mqtt'
import { DEFAULT_STOMP_CONFIG, stompProtocol } from '@warren/stomp'
import { framesOf, PASSWORD } from './amqp-client.ts'
import type { Dialect } from './dialect.ts'
import { framePacket } from './mqtt-packets.ts'
import { STREAM_DIALECT } from './stream-dialect.ts'

const WINDOW = 100_000
const NULL: Value = { type: 'null' }
const SETTLED: Value = { type: 'ubyte', value: 1 }
const MQTT_PACKET = { connect: 0x10, publish: 0x30, retain: 0x31, subscribe: 0x82, disconnect: 0xe0 }
/** Version 3.1.1; a user name, a password and a clean session; no keep-alive. */
const MQTT_CONNECT_OPTIONS = Buffer.of(4, 0xc2, 0, 0)

const text = (value: string): Buffer => Buffer.from(value, 'latin1')
const uint = (value: number): Value => ({ type: 'uint', value })
const string = (value: string): Value => ({ type: 'string', value })
const boolean = (value: boolean): Value => ({ type: 'boolean', value })
const binary = (value: string): Value => ({ type: 'binary', value: text(value) })

const amqp: Dialect = {
  protocol: AMQP_0_9_1,
  logIn: ({ user, vhost }) => [
    text('AMQP\0\0\x09\x01'),
    framesOf(0, {
      kind: 'connection.start-ok',
      clientProperties: EMPTY_TABLE,
      mechanism: 'PLAIN',
      response: text(`\0${user}\0${PASSWORD}`),
      locale: 'en_US',
    }),
    framesOf(0, { kind: 'connection.tune-ok', channelMax: 1, frameMax: 131_072, heartbeat: 0 }),
    framesOf(0, { kind: 'connection.open', virtualHost: vhost }),
    framesOf(1, { kind: 'channel.open' }),
  ],
  unansweredStep: 2,
  publish: (routingKey, body) =>
    framesOf(
      1,
      { kind: 'basic.publish', exchange: 'amq.topic', routingKey, mandatory: false, immediate: false },
      { properties: {}, body: text(body) },
    ),
  close: framesOf(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 }),
}

const stomp: Dialect = {
  // The digest only names the queues of durable subscriptions, which these clients do not use.
  protocol: stompProtocol(DEFAULT_STOMP_CONFIG, (bytes) => Buffer.from(bytes)),
  logIn: ({ user, vhost }) => [
    text(`CONNECT\naccept-version:1.2\nhost:${vhost}\nlogin:${user}\npasscode:${PASSWORD}\n\n\0`),
  ],
  publish: (topic, body) => text(`SEND\ndestination:/topic/${topic}\n\n${body}\0`),
  close: text('DISCONNECT\n\n\0'),
  subscription: {
    steps: (login) => [
      ...stomp.logIn(login),
      text(`SUBSCRIBE\nid:1\ndestination:/amq/queue/${login.topic}\nreceipt:1\n\n\0`),
    ],
    refusals: ['ERROR\n'],
    cancel: () => 'Server cancelled subscription',
  },
}

const mqtt: Dialect = {
  protocol: mqttProtocol(DEFAULT_MQTT_CONFIG),
  logIn: ({ clientId, user, vhost }) => [
    mqttPacket('connect', [
      mqttText('MQTT'),
      MQTT_CONNECT_OPTIONS,
      ...[clientId, `${vhost}:${user}`, PASSWORD].map(mqttText),
    ]),
  ],
  publish: (topic, body) => mqttPacket('publish', [mqttText(topic), text(body)]),
  close: mqttPacket('disconnect', []),
}

const amqp10: Dialect = {
  protocol: amqp10Protocol({ sessionsMax: 1, linksMax: 1, defaultVhost: '/', anonymousLogin: undefined }),
  logIn: ({ clientId, user, vhost, topic }) => {
    const ends = [composite(Code.source, []), composite(Code.target, [string(`/exchanges/amq.topic/${topic}`)])]
    return [
      text('AMQP\x03\x01\0\0'),
      amqp10Frame(Code.saslInit, [symbolValue('PLAIN'), binary(`\0${user}\0${PASSWORD}`)]),
      Buffer.concat([text('AMQP\0\x01\0\0'), amqp10Frame(Code.open, [string(clientId), string(`vhost:${vhost}`)])]),
      amqp10Frame(Code.begin, [NULL, uint(0), uint(WINDOW), uint(WINDOW)]),
      amqp10Frame(Code.attach, [
        string(clientId),
        uint(0),
        boolean(false),
        SETTLED,
        NULL,
        ...ends,
        NULL,
        NULL,
        uint(0),
      ]),
    ]
  },
  publish: (_topic, body, number) =>
    amqp10Frame(
      Code.transfer,
      [uint(0), uint(number), binary('t'), uint(0), boolean(true)],
      described(Descriptor.DATA, binary(body)),
    ),
  close: amqp10Frame(Code.close, []),
  subscription: {
    steps: (login) => {
      const ends = [composite(Code.source, [string(`/queues/${login.topic}`)]), composite(Code.target, [])]
      const attach = amqp10Frame(Code.attach, [string(login.clientId), uint(0), boolean(true), SETTLED, NULL, ...ends])
      const flow = amqp10Frame(Code.flow, [NULL, uint(WINDOW), uint(0), uint(WINDOW), uint(0), uint(0), uint(WINDOW)])
      return amqp10.logIn(login).with(-1, Buffer.concat([attach, flow]))
    },
    // The descriptor of an error.
    refusals: ['\0\x53\x1d'],
    cancel: (queue) => `queue '${queue}' was deleted or is unavailable`,
  },
}

export const DIALECTS = { amqp, stomp, mqtt, amqp10, stream: STREAM_DIALECT } as const

/** At QoS 0. */
export function mqttRetain(topic: string, body: string): Buffer {
  return mqttPacket('retain', [mqttText(topic), text(body)])
}

/** At QoS 0, with the packet id 1. */
export function mqttSubscribe(filter: string): Buffer {
  return mqttPacket('subscribe', [Buffer.of(0, 1), mqttText(filter), Buffer.of(0)])
}

function mqttText(value: string): Buffer {
  return Buffer.concat([Buffer.of(0, value.length), text(value)])
}

function mqttPacket(type: keyof typeof MQTT_PACKET, parts: readonly Buffer[]): Buffer {
  return framePacket(MQTT_PACKET[type], Buffer.concat(parts))
}

function described(code: number, value: Value): Value {
  return { type: 'described', descriptor: { type: 'ulong', value: code }, value }
}

function composite(code: number, fields: readonly Value[]): Value {
  return described(code, { type: 'list', value: fields })
}

function amqp10Frame(code: number, fields: readonly Value[], payload?: Value): Buffer {
  const writer = new ByteWriter(256)
  // The header has the size, the offset of the body in words, the type and the channel.
  writer.bytes(Buffer.of(0, 0, 0, 0, 2, code === Code.saslInit ? FRAME_SASL : 0, 0, 0))
  writeValue(writer, composite(code, fields))
  if (payload !== undefined) writeValue(writer, payload)
  const frame = writer.toBuffer()
  frame.writeUInt32BE(frame.length)
  return frame
}
