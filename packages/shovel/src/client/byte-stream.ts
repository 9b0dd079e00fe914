/** The port for a connection to a broker: TCP, TLS or in-process. */
import type { BrokerAddress } from '../addresses/broker-address.ts'

export interface ByteStream {
  /** Takes ownership of `bytes`. Writes are buffered until the connection is open. */
  write(bytes: Buffer): void
  /** The bytes that were written but have not left this process. */
  readonly unsentBytes: number
  /** Stops `received` calls until `resume`, except for data already read. */
  pause(): void
  resume(): void
  /** Closes at once and discards unsent bytes. The owner gets no further calls. */
  destroy(): void
}

/** None of these methods is called inside a method of the stream. */
export interface StreamOwner {
  /** The first `bytes` of `buffer` are valid only during the call. */
  received(buffer: Buffer, bytes: number): void
  /** Called when everything written has been sent. */
  drained(): void
  /** Called once, with a reason for the operator. */
  closed(reason: string): void
}

export interface Dialer {
  /** The protocol matters only to an in-process connection. The default is AMQP 0-9-1. */
  dial(address: BrokerAddress, owner: StreamOwner, protocol?: 'amqp10'): ByteStream
}
