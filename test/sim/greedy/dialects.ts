/** The simulator's publishers and one of the stream protocol, and the bytes with which a client subscribes. */
import type { Protocol } from '@warren/session'
import { DIALECTS as SHARED } from '@warren/sim'
import { streamProtocol } from '@warren/stream-protocol'
import { publishFrame, sized, streamFrame, u8, u32 } from '@warren/testkit/streams'
import { generate } from 'mqtt-packet'
import { consumeOf, methodFrame } from '../../../packages/amqp/test-support/test-client.ts'
import { DEFAULT_STREAM_PROTOCOL_CONFIG } from '../../../packages/stream-protocol/src/config.ts'

/** The routing key on `amq.topic` that reaches every queue and subscription. */
export const TOPIC = 'wide'
export const STREAM = 'stream'

export interface Dialect {
  readonly protocol: Protocol
  /** The node has time to respond after each step. */
  logIn(name: string): readonly Buffer[]
  /** `number` counts from 0. */
  publish(body: string, number: number): Buffer
  subscribe?: Buffer
}

function asGuest({ protocol, logIn, publish }: typeof SHARED.amqp): Dialect {
  return {
    protocol,
    logIn: (clientId) => logIn({ clientId, user: 'guest', vhost: '/', topic: TOPIC }),
    publish: (body, number) => publish(TOPIC, body, number),
  }
}

export const AMQP = asGuest(SHARED.amqp)

export function consumeFrame(queue: string, consumerArguments = []): Buffer {
  const qos = methodFrame(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 60_000, global: false })
  const options = { noAck: queue !== STREAM, arguments: consumerArguments }
  return Buffer.concat([qos, methodFrame(1, consumeOf(queue, '', options))])
}

export const DIALECTS: Readonly<Record<string, Dialect>> = {
  amqp: AMQP,
  stomp: { ...asGuest(SHARED.stomp), subscribe: Buffer.from(`SUBSCRIBE\nid:1\ndestination:/topic/${TOPIC}\n\n\0`) },
  mqtt: {
    ...asGuest(SHARED.mqtt),
    subscribe: generate({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: TOPIC, qos: 0 }] }),
  },
  amqp10: asGuest(SHARED.amqp10),
  stream: {
    protocol: streamProtocol(DEFAULT_STREAM_PROTOCOL_CONFIG),
    logIn: () => [
      streamFrame('saslAuthenticate', [u32(1), 'PLAIN', sized('\0guest\0guest')]),
      streamFrame('tune', [u32(0), u32(0)]),
      streamFrame('open', [u32(2), '/']),
      streamFrame('declarePublisher', [u32(3), u8(0), '', STREAM]),
    ],
    publish: (body, number) => publishFrame(0, [[number + 1, sized(body)]]),
  },
}
