/**
 * Receives every nack, drop and close of one node. Each is recorded on one node only: a nack where its publisher is
 * connected, and a drop on the last node that knows of the message.
 */
import type { Cause } from './causes.ts'

/**
 * `nack`: the publisher is told. `drop`: a queue or subscriber misses the message, and no client is told. `close`: of a
 * connection. `closeChannel`: of a channel, an AMQP 1.0 session or a publisher. `cancel`: of a consumer.
 */
export type RefusalOutcome = 'nack' | 'drop' | 'close' | 'closeChannel' | 'cancel'

export interface RefusedQueue {
  readonly vhost: string
  readonly name: string
}

/** It refers to no connection, so it may be kept. `vhost` and `user` are empty until the client has logged in. */
export interface RefusedClient {
  /** The connection's name, which begins with the peer's address and port. */
  readonly connection: string
  /** The name or client id that the client has given itself, or an empty text. */
  readonly name: string
  /** As in the `protocol` label of metrics. */
  readonly protocol: string
  readonly vhost: string
  readonly user: string
}

export interface RefusalEvent {
  readonly cause: Cause
  readonly outcome: RefusalOutcome
  readonly queue?: RefusedQueue | undefined
  readonly client?: RefusedClient | undefined
  /** The text of the error or limit. */
  readonly detail?: string | undefined
  /** The number of messages or consumers, if it is not 1. */
  readonly count?: number | undefined
}

/** The part of the recorder that the code which refuses needs. */
export type Refusals = Pick<RefusalRecorder, 'record'>

export class RefusalRecorder {
  readonly #watchers: ((event: RefusalEvent) => void)[] = []

  record(event: RefusalEvent): void {
    for (let i = 0; i < this.#watchers.length; i += 1) this.#watchers[i]?.(event)
  }

  /** `watcher` is called during each refusal, so it must not call the broker. */
  watch(watcher: (event: RefusalEvent) => void): void {
    this.#watchers.push(watcher)
  }
}
