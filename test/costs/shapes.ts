/** The shapes of client whose costs are recorded. All messages are persistent, confirmed and acknowledged. */
import type { DIALOGUES } from './dialogues.ts'

export interface Shape {
  readonly protocol: keyof typeof DIALOGUES
  /** Each queue has one consumer with a connection of its own. */
  readonly queues: number
  /** An MQTT subscriber has its session's queue instead of a declared one. */
  readonly queueType: 'classic' | 'mirrored' | 'quorum' | 'stream' | 'session'
  /**
   * `connections`: each queue has a publisher with a connection of its own. `channels`: these publishers share one
   * connection. `roundRobin`: one publisher sends to each queue in turn. `fanout`: one publisher sends to all queues.
   */
  readonly publishers: 'connections' | 'channels' | 'roundRobin' | 'fanout'
  /** The limit on a publisher's unconfirmed messages, and a consumer's prefetch. */
  readonly inFlight: number
  readonly bodyBytes: number
  readonly messagesPerQueue: number
}

const COMMON = { protocol: 'amqp', queueType: 'classic', publishers: 'connections', bodyBytes: 1024 } as const
const PIPELINED: Shape = { ...COMMON, queues: 1, inFlight: 1000, messagesPerQueue: 6000 }
const SMALL_CLIENTS: Shape = { ...COMMON, queues: 200, inFlight: 1, messagesPerQueue: 8 }

export const SHAPES: Readonly<Record<string, Shape>> = {
  pipelined: PIPELINED,
  'pipelined-mirrored': { ...PIPELINED, queueType: 'mirrored' },
  'pipelined-64k': { ...PIPELINED, inFlight: 50, bodyBytes: 65_536, messagesPerQueue: 1000 },
  'one-at-a-time': { ...SMALL_CLIENTS, queueType: 'quorum', queues: 1, messagesPerQueue: 100 },
  'fanout-200': { ...SMALL_CLIENTS, publishers: 'fanout', inFlight: 50, bodyBytes: 100, messagesPerQueue: 150 },
  'round-robin-200': { ...SMALL_CLIENTS, publishers: 'roundRobin', inFlight: 1000, messagesPerQueue: 30 },
  'channels-200': { ...SMALL_CLIENTS, publishers: 'channels' },
  'clients-200': SMALL_CLIENTS,
  'clients-200-quorum': { ...SMALL_CLIENTS, queueType: 'quorum' },
  'clients-200-amqp10': { ...SMALL_CLIENTS, protocol: 'amqp10' },
  'clients-200-mqtt': { ...SMALL_CLIENTS, protocol: 'mqtt', queueType: 'session' },
  'clients-200-stomp': { ...SMALL_CLIENTS, protocol: 'stomp' },
  'clients-100-stream': { ...SMALL_CLIENTS, protocol: 'stream', queueType: 'stream', queues: 100 },
  'clients-2000': { ...SMALL_CLIENTS, queues: 2000, messagesPerQueue: 4 },
}
