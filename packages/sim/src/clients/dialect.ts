/** The bytes that a simulated client of one protocol sends and looks for. */
import type { Protocol } from '@warren/session'

export interface Login {
  readonly clientId: string
  readonly user: string
  readonly vhost: string
  /** The routing key of the client's messages, or the name of its queue or stream. */
  readonly topic: string
}

export interface Dialect {
  readonly protocol: Protocol
  /** The node responds to each step except `unansweredStep`. */
  logIn(login: Login): readonly Buffer[]
  readonly unansweredStep?: number
  /** `number` counts from 0. */
  publish(topic: string, body: string, number: number): Buffer
  readonly close: Buffer
  /** For a protocol in which the node can end a subscription and leave its connection open. */
  readonly subscription?: {
    /** As `logIn`. The last step subscribes. */
    steps(login: Login): readonly Buffer[]
    /** The output of an error contains one of these texts. */
    readonly refusals: readonly string[]
    /** The output contains this text if the node has ended the subscription. */
    cancel(queue: string): string
  }
}
