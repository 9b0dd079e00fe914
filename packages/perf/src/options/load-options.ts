/** The validated options of a run, with defaults filled in. */
import type { FieldTable } from '@warren/codec'
import type { AmqpUri } from './amqp-uri.ts'

export interface LoadOptions {
  /** Connections use these round-robin. */
  readonly publishUris: readonly AmqpUri[]
  readonly consumeUris: readonly AmqpUri[]
  /** Queues are declared through these round-robin. */
  readonly declareUris: readonly AmqpUri[]
  /** Each publisher and each consumer has a connection of its own. */
  readonly publishers: number
  readonly consumers: number
  readonly queues: readonly string[]
  readonly exchange: string
  /** If undefined, the exchange must already exist. */
  readonly exchangeType: string | undefined
  /** If undefined, each queue's name is its routing key. */
  readonly routingKey: string | undefined
  readonly bodyBytes: number
  /** Messages per second for each publisher, or 0 for no limit. */
  readonly ratePerPublisher: number
  readonly persistent: boolean
  readonly durable: boolean
  /** The unconfirmed publishes allowed per publisher, or 0 to disable confirms. */
  readonly confirmWindow: number
  /** 0: no limit. */
  readonly prefetch: number
  readonly autoAck: boolean
  /** A consumer acknowledges this many deliveries with one multiple ack. */
  readonly multipleAck: number
  /** 0: until stopped. */
  readonly timeMs: number
  /** The total number of publishes, or of deliveries if there are no publishers. 0: no limit. */
  readonly messages: number
  readonly json: boolean
  readonly queueArguments: FieldTable
  readonly declare: boolean
  readonly delete: boolean
}
