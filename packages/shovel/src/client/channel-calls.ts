/** The AMQP calls with which shovels and federation links set up a connection. Each rejects if the broker refuses. */
import type { FieldTable, FieldValue } from '@warren/codec'
import type { AckMode, Declaration } from '../parameters/shovel-parameter.ts'
import { type ClientConnection, Refused } from './client-connection.ts'

const QUEUE = { kind: 'queue.declare', exclusive: false, autoDelete: false, noWait: false } as const
export const PASSIVE = { ...QUEUE, passive: true, durable: false, arguments: [] } as const

export const STREAM_OFFSET = 'x-stream-offset'

/** The offset takes precedence over the time. */
export interface StreamStart {
  readonly offset?: number
  readonly timeMs?: number
}

export function consumersOf(
  source: ClientConnection,
  { ackMode, ...consumer }: { readonly queue: string; readonly ackMode: AckMode; readonly arguments: FieldTable },
): Consumers {
  const noAck = ackMode === 'no-ack'
  return {
    async consume(consumerTag, prefetch, start) {
      const qos = { kind: 'basic.qos', prefetchSize: 0, prefetchCount: prefetch, global: false } as const
      if (!noAck) await source.call(qos, 'basic.qos-ok')
      const flags = { noLocal: false, noAck, exclusive: false, noWait: false }
      const table: FieldTable =
        start === undefined
          ? consumer.arguments
          : [
              ...consumer.arguments.filter(({ name }) => name !== STREAM_OFFSET),
              { name: STREAM_OFFSET, value: startField(start) },
            ]
      const consume = { kind: 'basic.consume', queue: consumer.queue, arguments: table, consumerTag, ...flags } as const
      await source.call(consume, 'basic.consume-ok')
    },
    async cancel(consumerTag) {
      await source.call({ kind: 'basic.cancel', consumerTag, noWait: false }, 'basic.cancel-ok')
    },
  }
}

/** A timestamp is rounded down to seconds, so that it skips nothing. */
function startField({ offset, timeMs = 0 }: StreamStart): FieldValue {
  return offset === undefined
    ? { type: 'timestamp', value: Math.floor(timeMs / 1000) }
    : { type: 'long', value: offset }
}

/** Starts and cancels the consumers of a source. */
export interface Consumers {
  /**
   * An empty tag lets the broker generate one. A prefetch count of 0 is unlimited. A source whose consumers each have
   * a position of their own starts at `start`.
   */
  consume(consumerTag: string, prefetch: number, start?: StreamStart): Promise<void>
  cancel(consumerTag: string): Promise<void>
}

/** Enables publisher confirms if the acknowledgement mode uses them. */
export async function askForConfirms(destination: ClientConnection, ackMode: AckMode): Promise<void> {
  if (ackMode === 'on-confirm') await destination.call({ kind: 'confirm.select', noWait: false }, 'confirm.select-ok')
}

export interface QueueCounts {
  readonly ready: number
  readonly consumers: number
}

/** The counts of a queue that must exist. */
export async function findQueue(connection: ClientConnection, queue: string): Promise<QueueCounts> {
  const answer = await connection.ask({ ...PASSIVE, queue }, 'queue.declare-ok')
  if (answer.kind !== 'queue.declare-ok') return { ready: 0, consumers: 0 }
  return { ready: answer.messageCount, consumers: answer.consumerCount }
}

/** 0 for a queue that does not exist. */
export async function countConsumers(connection: ClientConnection, queue: string): Promise<number> {
  try {
    return (await findQueue(connection, queue)).consumers
  } catch (error) {
    if (isNotFound(error)) return 0
    throw error
  }
}

/** Declares a durable queue if it does not exist, and returns the number of ready messages. */
export async function ensureQueue(connection: ClientConnection, queue: string, made: FieldTable): Promise<number> {
  try {
    return (await findQueue(connection, queue)).ready
  } catch (error) {
    if (!isNotFound(error)) throw error
    await connection.ask({ ...QUEUE, queue, passive: false, durable: true, arguments: made }, 'queue.declare-ok')
    return 0
  }
}

/** Resolves to the name of the last queue declared, which an empty queue name stands for. */
export async function declareAll(
  connection: ClientConnection,
  declarations: readonly Declaration[] = [],
): Promise<string> {
  let lastQueue = ''
  for (const declaration of declarations) {
    const answer = await connection.call(declaration, `${declaration.kind}-ok`)
    if (answer.kind === 'queue.declare-ok') lastQueue = answer.queue
  }
  return lastQueue
}

export async function isExchange(connection: ClientConnection, exchange: string): Promise<boolean> {
  const flags = { type: 'fanout', passive: true, durable: true, autoDelete: false, internal: false, noWait: false }
  try {
    await connection.ask({ kind: 'exchange.declare', exchange, ...flags, arguments: [] }, 'exchange.declare-ok')
    return true
  } catch (error) {
    if (isNotFound(error)) return false
    throw error
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof Refused && error.isNotFound
}
