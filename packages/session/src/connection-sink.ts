/** The contract between a wire protocol and the node's connections. */

import type { ConnectionFacts } from '@warren/broker'
import type { Cause } from '@warren/kernel'
import type { Json } from '@warren/model'
import type { SessionError } from './node/session-error.ts'
import type { Backpressure } from './transport/outbox.ts'

/** The parts of `ConnectionFacts` that only the protocol knows. The session refines the state `running`. */
export type ProtocolFacts = Omit<
  ConnectionFacts,
  | 'serial'
  | 'name'
  | 'transport'
  | 'protocolLabel'
  | 'user'
  | 'vhost'
  | 'authMechanism'
  | 'usesOldPassword'
  | 'channels'
  | 'connectedAtMs'
  | 'blocked'
>

/** The protocol's side of a connection. */
export interface ConnectionSink {
  /** The protocol has ended the connection, and only waits for the socket to close. It is no longer listed. */
  readonly isEnded?: boolean
  /** The connection has subscriptions that are not consumers of a channel. */
  readonly isConsuming?: boolean
  /** Deliveries pause while the client does not read. */
  readonly output: Backpressure
  /** The current request (login, vhost access, a new channel) failed, and its `done` is not called. */
  refused(error: SessionError): void
  /** Input that was already read must wait until each hold has been followed by `resumeInput`. */
  holdInput(): void
  resumeInput(): void
  /** A resource alarm has blocked the connection's publishes; undefined when it is unblocked. */
  blocked(reason: string | undefined): void
  /** For a protocol that stops its publishers itself during an alarm, and keeps reading. */
  alarmsChanged?(): void
  /** The sessions of an AMQP 1.0 connection, with the fields of RabbitMQ's HTTP API. */
  sessionFacts?(): readonly Json[]
  /** An operator, a deleted user or vhost, or the node's shutdown ends the connection. */
  forceClose(reason: string, cause: Cause): void
  /** Called twice a second, for heartbeats and deadlines. Returns true if it has closed the connection. */
  tick(nowMs: number, stallMs: number): boolean
  facts(): ProtocolFacts
}
