/**
 * Receives every nack, drop and close of one node. Each is recorded on one node only: a nack where its publisher is
 * connected, and a drop on the last node that knows of the message.
 */
import type { QueueUid } from '../ids.ts'
import type { Cause } from './causes.ts'

/**
 * `nack`: the publisher is told. `drop`: a queue or subscriber misses the message, and no client is told. `close`: of a
 * connection. `closeChannel`: of a channel, an AMQP 1.0 session or a publisher. `cancel`: of a consumer.
 */
export type RefusalOutcome = 'nack' | 'drop' | 'close' | 'closeChannel' | 'cancel'

export interface RefusedQueue {
  readonly vhost: string
  readonly name: string
  /** Absent if only the name is known. */
  readonly uid?: QueueUid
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
  /**
   * The number of messages or consumers, if it is not 1. With 0, the event only names the message of a refusal that is
   * recorded where the message is no longer at hand.
   */
  readonly count?: number | undefined
}

/** The content of a refused message, in wire form. It is valid only during the call that it is passed to. */
export interface RefusedMessage {
  readonly source: Buffer
  readonly contentStart: number
  /** If present, it must be called before the other fields are read. Returns false if the content is not in memory. */
  load?(): boolean
}

type MessageWatcher = (event: RefusalEvent, message: RefusedMessage | undefined) => void

/** The part of the recorder that the code which refuses needs. */
export type Refusals = Pick<RefusalRecorder, 'record'>

export class RefusalRecorder {
  readonly #watchers: ((event: RefusalEvent) => void)[] = []
  #messageWatcher: MessageWatcher | undefined = undefined

  record(event: RefusalEvent, message?: RefusedMessage): void {
    this.#messageWatcher?.(event, message)
    if (event.count === 0) return
    for (let i = 0; i < this.#watchers.length; i += 1) this.#watchers[i]?.(event)
  }

  /** `watcher` is called during each refusal, so it must not call the broker. */
  watch(watcher: (event: RefusalEvent) => void): void {
    this.#watchers.push(watcher)
  }

  /** As `watch`, for the one watcher that also gets the messages, and the events that only name a message. */
  watchMessages(watcher: MessageWatcher): void {
    this.#messageWatcher = watcher
  }
}
