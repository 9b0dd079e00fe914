/** The state that the connections and channels of one node share. `Broker` creates it. */

import type { AuthChain, Authenticator, FailedLogins, NoteLogin, Principal } from '@warren/auth'
import type { MessageDispatcher, QueueDirectory, RouteCache, ScheduleRequests, Tracer, Turn } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import type { ByteWriter, Decompress } from '@warren/codec'
import type { Clock, Log, NodeId, Random, RefusalRecorder, Secrets, Timers, VhostName } from '@warren/kernel'
import type { Actor } from '@warren/model'
import type { Account, ConnectionLimiter, PublishMeters } from '@warren/resources'
import type { StreamConsumers, StreamGroups } from '@warren/streams'
import type { Committer } from '@warren/transactions'
import type { ChangeReporter } from '../events/change-reporter.ts'
import type { EventExchange } from '../events/event-exchange.ts'
import type { Firehose } from '../events/firehose.ts'
import type { Alarms } from './alarms.ts'
import type { BrokerConfig } from './broker-config.ts'
import type { BrokerCounters } from './broker-counters.ts'
import type { DirectReplies } from './direct-replies.ts'
import type { ExchangeCounts } from './exchange-counts.ts'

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
  /** For the memory that outlives a connection. Each connection has an account of its own. */
  readonly account: Account
  readonly authenticator: Authenticator
  readonly failedLogins: FailedLogins
  readonly noteLogin: NoteLogin
  /** Undefined if only internal users can log in. */
  readonly logins: AuthChain | undefined
  /** The same for the HTTP API. */
  readonly apiLogins: AuthChain | undefined
  readonly connectionLimiter: ConnectionLimiter
  readonly meters: PublishMeters
  readonly firehose: Firehose
  readonly events: EventExchange
  readonly changes: ChangeReporter
  /** Undefined if tracing is not configured. */
  readonly tracer: Tracer | undefined
  readonly decompress: Decompress | undefined
  readonly committer: Committer
  readonly schedule: ScheduleRequests
  readonly streamGroups: StreamGroups
  readonly streamConsumers: StreamConsumers
  readonly alarms: Alarms
  readonly replies: DirectReplies
  readonly counters: BrokerCounters
  readonly refusals: RefusalRecorder
  readonly exchangeCounts: ExchangeCounts
  /** Scratch space for encoding one frame, which is copied out immediately. */
  readonly writer: ByteWriter
  /** A number no other connection or channel of this incarnation has. */
  nextSerial(): number
  /** Deletes a connection's exclusive queues, retrying until it succeeds. `done` is called after the first attempt. */
  releaseOwner(ownerId: string, done: () => void, actor?: Actor): void
  /** The routes of one user in one vhost, shared by all its channels. */
  routesOf(vhost: VhostName, user: Principal): RouteCache
}
