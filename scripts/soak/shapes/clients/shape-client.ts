// The interface that a shape needs from the client library of each protocol.
import type { PublisherShape, TargetShape } from '../shape.ts'

export const LOGIN = { username: 'guest', password: 'guest' } as const
export const HOST = '127.0.0.1'
export const EXCHANGE = 'amq.topic'

export interface ClientAddress {
  readonly port: number
  /** Reports a nack, a cancelled consumer, or a connection that the client has not closed itself. */
  failed(problem: string): void
}

export interface Closable {
  /** Closes the connection in an orderly way. */
  close(): Promise<unknown>
}

export interface ShapePublisher extends Closable {
  /** Resolves at the confirm, or without confirms when the library has taken the message. */
  publish(body: Buffer): Promise<unknown>
}

export interface ShapeClient {
  /** `destination` is the routing key or topic. For the stream protocol, it is the name of the stream. */
  openPublisher(address: ClientAddress, shape: PublisherShape, destination: string): Promise<ShapePublisher>
  /** Consumes from the first message on, and acknowledges each one after `delivered`. */
  openConsumer(
    address: ClientAddress,
    target: TargetShape,
    delivered: (body: Buffer, isRedelivered: boolean) => void,
  ): Promise<Closable>
}
