/** Creates the parts of one node's broker and connects them. */

import {
  AuthChain,
  Authenticator,
  type BackendStep,
  FailedLogins,
  type NoteLogin,
  type PasswordHash,
  type Principal,
} from '@warren/auth'
import {
  QueueDirectory,
  RouteCache,
  ScheduleRequests,
  type SpanSink,
  Tracer,
  Turn,
  type WaitingFolder,
  type WatchEndings,
} from '@warren/broker'
import type { DataLanes, MetadataAccess } from '@warren/cluster'
import { ByteWriter, type Decompress } from '@warren/codec'
import {
  type Clock,
  type Log,
  type NodeId,
  type NodeName,
  type Random,
  type RefusalHistory,
  RefusalRecorder,
  Scheduler,
  type Secrets,
  type Timers,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import { ConnectionLimiter, LimitTable, NodeMemory, PublishMeters } from '@warren/resources'
import type { MessageLog, RecoveredQueues } from '@warren/storage'
import { StreamConsumers, StreamDirectory, StreamGroups, type StreamOptions } from '@warren/streams'
import { CommitServer, Committer, NodeTransactions } from '@warren/transactions'
import { LRUCache } from 'lru-cache'
import { ChangeReporter, type NoteChange } from './events/change-reporter.ts'
import { EventExchange } from './events/event-exchange.ts'
import { Firehose } from './events/firehose.ts'
import { Alarms } from './node/alarms.ts'
import type { BrokerConfig } from './node/broker-config.ts'
import type { BrokerContext } from './node/broker-context.ts'
import { BrokerCounters } from './node/broker-counters.ts'
import { DirectReplies } from './node/direct-replies.ts'
import { ExchangeCounts } from './node/exchange-counts.ts'

/** The number of user and vhost pairs whose routes are cached. */
const ROUTE_CACHES_MAX = 256

/** A protocol's state that outlives its connections. Every node runs it, even without a listener, to answer its peers. */
export interface BrokerExtension {
  /** Called after the broker has begun to close all of its connections. */
  closingAllConnections(): void
  /** Called before the broker closes the connections that cannot continue after an absence (`OwnAbsence`). */
  declaredUnreachable(): void
  userDeleted(name: UserName): void
  /** Called while the node stops, after its last connection has closed. The broker waits for `done`, with a deadline. */
  drain(done: () => void): void
  stop(): void
}

export type BrokerExtensionClass<Extension = BrokerExtension> = new (context: BrokerContext) => Extension

export interface BrokerOptions {
  /** The broker creates one of each, after it has opened its queues. */
  readonly extensions: readonly BrokerExtensionClass[]
  readonly metadata: MetadataAccess
  readonly lanes: DataLanes
  readonly messageLog: MessageLog
  /** The queues that `MessageLog.open` recovered. */
  readonly recovered: RecoveredQueues
  /** As in `QueueDirectoryOptions`. */
  readonly waitingFolder?: WaitingFolder | undefined
  /** From `openStreamStorage`. It may be absent only where no stream is ever used. */
  readonly streams?: StreamOptions | undefined
  readonly clock: Clock
  readonly timers: Timers
  /** If absent, the broker has a scheduler of its own. */
  readonly scheduler?: Scheduler | undefined
  /** It outlasts restarts of the application. If absent, the broker has one of its own. */
  readonly refusalHistory?: RefusalHistory | undefined
  readonly random: Random
  /** For the names of queues, consumers and reply addresses. */
  readonly secrets: Secrets
  readonly log: Log
  readonly hash: PasswordHash
  /** The authentication backends in order; undefined for internal users only. */
  readonly backends?: readonly BackendStep[] | undefined
  /** The same for the HTTP API. */
  readonly apiBackends?: readonly BackendStep[] | undefined
  readonly noteLogin?: NoteLogin | undefined
  /** Receives the changes that this node reports: see `ChangeReporter`. */
  readonly noteChange?: NoteChange | undefined
  /** Receives the spans of traced queues. */
  readonly spans?: SpanSink | undefined
  /** Without it, compressed sub-batches of streams are reported as unreadable. */
  readonly decompress?: Decompress | undefined
  /** For the simulator's checks: called when a message leaves a queue. */
  readonly watchEndings?: WatchEndings | undefined
  /** For the simulator: see `QueueDirectoryOptions`. */
  readonly lastPeerId?: number | undefined
  readonly config: BrokerConfig
  readonly nodeId: NodeId
  readonly nodeName: NodeName
  readonly incarnation: number
}

interface BrokerParts {
  readonly memory: NodeMemory
  readonly sharedRoutes: LRUCache<string, RouteCache>
  readonly context: BrokerContext
  readonly transactions: NodeTransactions
  readonly commits: CommitServer
}

/** Leaves the queue directory unopened, because opening it calls back into the other parts. */
export function assembleBroker(options: BrokerOptions, releaseOwner: BrokerContext['releaseOwner']): BrokerParts {
  const { metadata, clock, timers, random, secrets, config, nodeId, decompress } = options
  const turn = new Turn(timers, options.scheduler ?? new Scheduler(timers, clock))
  const limits = new LimitTable(metadata)
  const refusals = new RefusalRecorder()
  const tracer = options.spans && new Tracer({ clock, random, sink: options.spans })
  const { directory, memory, streamGroups, streamConsumers, transactions, commits, schedule } = createQueues(
    options,
    turn,
    limits,
    tracer,
    refusals,
  )
  const { deaths } = directory.counts
  refusals.watch((event) => deaths.refused(event, metadata.current, clock))
  const routes = new LRUCache<string, RouteCache>({ max: ROUTE_CACHES_MAX })
  const channelLog = options.log.scope('channel')
  let serial = 0
  const context: BrokerContext = {
    config,
    nodeId,
    incarnation: options.incarnation,
    clock,
    timers,
    random,
    secrets,
    log: options.log.scope('connection'),
    channelLog,
    metadata,
    directory,
    dispatcher: directory.dispatcher,
    committer: new Committer(
      { directory, metadata, clock, timers },
      limits,
      commits.ask,
      `${nodeId}.${options.incarnation}`,
    ),
    schedule,
    turn,
    account: directory.account,
    ...loginServices(options),
    ...notifiers(options, directory),
    connectionLimiter: new ConnectionLimiter({ nodeId, metadata, limits, timers }),
    meters: new PublishMeters({ nodeId, metadata, limits, clock, timers }),
    tracer,
    decompress,
    streamGroups,
    streamConsumers,
    alarms: new Alarms(),
    replies: new DirectReplies({ nodeId, metadata, secrets, refusals }),
    counters: new BrokerCounters(),
    refusals,
    exchangeCounts: new ExchangeCounts(metadata),
    writer: new ByteWriter(),
    nextSerial: () => ++serial,
    routesOf: (vhost, user) =>
      user.permissions === undefined
        ? sharedRoutes(routes, context, vhost, user)
        : new RouteCache(context, vhost, user),
    releaseOwner,
  }
  return { context, memory, transactions, commits, sharedRoutes: routes }
}

function loginServices(
  options: BrokerOptions,
): Pick<BrokerContext, 'authenticator' | 'failedLogins' | 'logins' | 'apiLogins'> {
  const { metadata, timers, hash, config } = options
  const { loopbackUsers, privateAddressUsers } = config
  const authenticator = new Authenticator({ hash, clock: options.clock, loopbackUsers, privateAddressUsers })
  const failover = { timers, withinMs: config.loginFailoverMs }
  const chainOf = (steps: readonly BackendStep[] | undefined): AuthChain | undefined =>
    steps && new AuthChain(authenticator, metadata, steps, failover)
  return {
    authenticator,
    failedLogins: new FailedLogins(),
    logins: chainOf(options.backends),
    apiLogins: chainOf(options.apiBackends),
  }
}

/** The queue directory and the services that it calls, which in turn publish through it. */
function createQueues(
  options: BrokerOptions,
  turn: Turn,
  limits: LimitTable,
  tracer: Tracer | undefined,
  refusals: RefusalRecorder,
): Pick<BrokerContext, 'directory' | 'streamGroups' | 'streamConsumers' | 'schedule'> &
  Pick<BrokerParts, 'memory' | 'transactions' | 'commits'> {
  const { nodeId, incarnation, metadata, lanes, messageLog, recovered, clock, timers, random, log } = options
  const streamGroups: StreamGroups = new StreamGroups({
    ...options,
    commits: { inquire: (part, done) => commits.inquire(part, done), isDeleted: (uid) => commits.isDeleted(uid) },
  })
  const streams: StreamOptions | undefined = options.streams && {
    ...options.streams,
    coordinator: (host) => streamGroups.coordinate(host),
    settle: (stream, index, outcome) => streamConsumers.settle(stream, index, outcome),
  }
  const memory = new NodeMemory(timers)
  const directory: QueueDirectory = new QueueDirectory({
    refusals,
    limits,
    tracer,
    nodeId,
    incarnation,
    metadata,
    account: memory.open(),
    lanes,
    messageLog,
    recovered,
    waitingFolder: options.waitingFolder,
    turn,
    clock,
    timers,
    random,
    log,
    unsyncedBytesMax: options.config.unsyncedBytesMax,
    dormantAfterMs: options.config.dormantAfterMs,
    unroutableBytesMax: options.config.unroutableBytesMax,
    mirrorSyncBytesPerSecond: options.config.mirrorSyncBytesPerSecond,
    standbySyncBytesPerSecond: options.config.standbySyncBytesPerSecond,
    lastPeerId: options.lastPeerId,
    ...(options.watchEndings && { watchEndings: options.watchEndings }),
    transactions: { transactionAdmissionOf: (uid) => transactions.of(uid), tick: () => transactions.tick() },
    commits: {
      answer: (queue, request, done) => commits.answer(queue, request, done),
      opened: (queue) => commits.opened(queue),
      askStaged: (target, done) => commits.askStaged(target, done),
      askSchedule: (target, done) => schedule.askSchedule(target, done),
      parts: () => commits.parts(),
      tick: () => commits.tick(),
    },
    createStreams: streams && ((host) => new StreamDirectory(host, streams)),
  })
  const commits = new CommitServer({ directory, metadata, timers }, streamGroups)
  const schedule = new ScheduleRequests({ metadata, timers }, directory)
  const transactions = new NodeTransactions({ ...directory.publishing, directory })
  const streamConsumers = new StreamConsumers({
    ...directory.publishing,
    decompress: options.decompress,
    account: directory.account,
    turn,
    groups: streamGroups,
    frameBytesMax: options.config.frameMax,
    streamOf: (record) => directory.streams.get(record),
  })
  return { directory, memory, streamGroups, streamConsumers, transactions, commits, schedule }
}

function sharedRoutes(
  caches: LRUCache<string, RouteCache>,
  context: BrokerContext,
  vhost: VhostName,
  user: Principal,
): RouteCache {
  // Only an administrator may publish to the schedule, and two connections of one user can differ in that tag.
  const key = `${user.tags.includes('administrator')}:${vhost.length}:${vhost}${user.name}`
  let cache = caches.get(key)
  if (cache === undefined) {
    cache = new RouteCache(context, vhost, user, true)
    caches.set(key, cache)
  }
  return cache
}

/** The parts that report what happens in the broker: the firehose tracer, the event exchange, changes and logins. */
function notifiers(
  options: BrokerOptions,
  directory: QueueDirectory,
): Pick<BrokerContext, 'firehose' | 'events' | 'changes' | 'noteLogin'> {
  const dependencies = { ...options, directory, log: options.log.scope('channel') }
  const events = new EventExchange({ ...dependencies, usesAnnotations: options.config.annotatesEvents === true })
  return {
    firehose: new Firehose(dependencies),
    events,
    changes: new ChangeReporter({
      ...dependencies,
      reported: (entry, isCount) => {
        options.noteChange?.(entry, isCount)
        events.changeReported(entry)
      },
    }),
    noteLogin: (fact) => {
      options.noteLogin?.(fact)
      events.login(fact)
    },
  }
}
