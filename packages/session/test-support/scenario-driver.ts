// What a protocol implements in order to run the shared scenarios.

import type { PlainTable } from '@warren/codec'
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import type { SessionError } from '../src/index.ts'

export interface ScenarioLogin {
  readonly user: string
  readonly password: string
  readonly vhost: string
}

/** The methods only send. Successful logins, declarations and subscriptions produce no event. */
export interface ScenarioClient {
  declare(queue: string): void
  /** Persistent, mandatory and with a confirm. */
  publish(queue: string, body: string): void
  /** A session subscribes to `topic`, by default the name of the queue. */
  subscribe(queue: string, prefetch: number, topic?: string): void
  ack(tag: number): void
  /** Absent if the protocol has no transactions. */
  beginTransaction?(): Promise<{ publish(queue: string, body: string): void; commit(): void }>
  disconnect(): void
  /**
   * The events since the last call: `confirmed N`, `rejected N`, `returned`, `delivered BODY`, `redelivered BODY`,
   * `cancelled`, `blocked`, `unblocked`, `closed`, or the driver's form of an error.
   */
  events(): Promise<readonly unknown[]>
}

export interface ScenarioDriver {
  connect(cluster: BrokerCluster, node: string, login: ScenarioLogin): Promise<ScenarioClient>
  /** The event by which a client of this protocol sees the error. */
  shown(error: SessionError): unknown
  /** The events that the protocol cannot show. No scenario expects them. */
  readonly hiddenEvents?: readonly ('returned' | 'blocked' | 'unblocked')[]
  /**
   * The protocol has MQTT's sessions instead of channels and consumers: it has no queue on a
   * single node, and never sends a message twice on one connection.
   */
  readonly hasSessions?: true
  /** As in `ProtocolNames`. */
  readonly isExemptFromChannelRules?: true
  /** For a protocol that needs another type of queue, and to which only some subjects apply. */
  readonly queueArguments?: PlainTable
  readonly subjects?: readonly string[]
  /** The driver calls the session directly, so it has no input or output to charge. */
  readonly isDirect?: true
  /** Set by `runScenarios`. Scenarios open their cluster with it, so that each also runs with an asynchronous backend. */
  readonly open?: (names: readonly string[], config?: object) => Promise<BrokerCluster>
}
