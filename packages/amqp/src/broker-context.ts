/** What connections and channels share on one node. Made by `Broker`. */

import type {
  AuthChain,
  Authenticator,
  ConnectionLimiter,
  FailedLogins,
  MessageDispatcher,
  NoteLogin,
  Principal,
  PublishMeters,
  QueueDirectory,
  RouteCache,
  Tracer,
  Turn,
} from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import type { ByteWriter } from '@warren/codec'
import type { Clock, Log, NodeId, Random, Secrets, Timers, VhostName } from '@warren/kernel'
import type { Alarms, BrokerConfig, ExchangeCounts, Firehose, OutboxPool } from '@warren/session'
import type { BrokerCounters } from './broker-counters.ts'
import type { DirectReplies } from './channel/delivering/direct-replies.ts'
import type { EventExchange } from './events/event-exchange.ts'

export interface BrokerContext {
  readonly config: BrokerConfig
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly secrets: Secrets
  /** Scope `connection`. */
  readonly log: Log
  /** Scope `channel`. */
  readonly channelLog: Log
  readonly metadata: MetadataAccess
  readonly directory: QueueDirectory
  readonly dispatcher: MessageDispatcher
  readonly turn: Turn
  readonly authenticator: Authenticator
  readonly failedLogins: FailedLogins
  readonly noteLogin: NoteLogin | undefined
  /** Undefined: users of the metadata alone may log in. */
  readonly logins: AuthChain | undefined
  readonly connectionLimiter: ConnectionLimiter
  readonly meters: PublishMeters
  readonly firehose: Firehose
  readonly events: EventExchange
  /** Undefined: nobody takes spans. */
  readonly tracer: Tracer | undefined
  readonly outboxPool: OutboxPool
  readonly alarms: Alarms
  readonly replies: DirectReplies
  readonly counters: BrokerCounters
  readonly exchangeCounts: ExchangeCounts
  /** For one method at a time: encode, copy, forget. */
  readonly writer: ByteWriter
  /** A number no other connection or channel of this incarnation has. */
  nextSerial(): number
  /** Has the exclusive queues of a connection deleted; `done` after the first try, which is repeated until it succeeds. */
  releaseOwner(ownerId: string, done: () => void): void
  /** The routes of one user in one vhost, shared by all its channels. */
  routesOf(vhost: VhostName, user: Principal): RouteCache
}
