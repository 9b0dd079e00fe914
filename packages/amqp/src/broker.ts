/** One node's broker: puts its parts together, accepts connections, knows them, closes them. */

import {
  AuthChain,
  Authenticator,
  type BackendStep,
  type ChannelConsumerFacts,
  type ChannelFacts,
  type ConnectionFacts,
  ConnectionLimiter,
  type Credentials,
  type ExchangeCount,
  FailedLogins,
  type HeldDelivery,
  LimitTable,
  type LoginError,
  limitUsage,
  loginErrorText,
  type NoteLogin,
  type OwnerUsage,
  type PasswordHash,
  type Principal,
  PublishMeters,
  QueueDirectory,
  type QueueHandle,
  RouteCache,
  type SpanSink,
  Tracer,
  Turn,
} from '@warren/broker'
import type { DataLanes, MetadataAccess } from '@warren/cluster'
import { type BasicProperties, ByteWriter } from '@warren/codec'
import type { Clock, Log, NodeId, NodeName, QueueUid, Random, Result, Secrets, Timers, VhostName } from '@warren/kernel'
import type { MetadataEvent, QueueRecord, UserRecord } from '@warren/model'
import type { BrokerConfig, Transport } from '@warren/session'
import { type AlarmKind, Alarms, ExchangeCounts, Firehose, OutboxPool } from '@warren/session'
import type { MessageLog, RecoveredQueues } from '@warren/storage'
import { LRUCache } from 'lru-cache'
import type { BrokerContext } from './broker-context.ts'
import { BrokerCounters } from './broker-counters.ts'
import { channelSums } from './channel/channel-sums.ts'
import { DirectReplies } from './channel/delivering/direct-replies.ts'
import { tellHeld } from './channel/delivering/held-deliveries.ts'
import { contentError } from './channel/publishing/check-content.ts'
import { Connection } from './connection/connection.ts'
import { ConnectionTimer } from './connection/connection-timer.ts'
import { EventExchange } from './events/event-exchange.ts'

/** How long `stop` waits for the clients' close-ok. */
const STOP_WAIT_MS = 5_000
const OWNER_RETRY_MS = 5_000
/** Users times vhosts whose routes are kept. */
const ROUTE_CACHES_MAX = 256

export interface BrokerOptions {
  readonly metadata: MetadataAccess
  readonly lanes: DataLanes
  readonly messageLog: MessageLog
  /** What `MessageLog.open` found. */
  readonly recovered: RecoveredQueues
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  /** For the names of queues, consumers and reply addresses. */
  readonly secrets: Secrets
  readonly log: Log
  readonly hash: PasswordHash
  /** Who knows users, one after the other; undefined: the metadata alone. */
  readonly backends?: readonly BackendStep[] | undefined
  readonly noteLogin?: NoteLogin | undefined
  /** Takes the spans of traced queues. Absent: there are none. */
  readonly spans?: SpanSink | undefined
  readonly config: BrokerConfig
  readonly nodeId: NodeId
  readonly nodeName: NodeName
  readonly incarnation: number
}

export class Broker {
  readonly counters = new BrokerCounters()
  readonly turn: Turn
  readonly directory: QueueDirectory
  readonly #context: BrokerContext
  readonly #messageLog: MessageLog
  readonly #timers: Timers
  readonly #unsubscribe: () => void
  readonly #connections = new Map<number, Connection>()
  #state: 'accepting' | 'stopped' = 'accepting'
  readonly #connectionTimer: ConnectionTimer
  #allGone: (() => void) | undefined = undefined

  /** Queues are open when this returns; the metadata must be caught up by then. */
  constructor(options: BrokerOptions) {
    const { metadata, lanes, messageLog, recovered, clock, timers, random, secrets, config, nodeId } = options
    this.#messageLog = messageLog
    this.#timers = timers
    this.#connectionTimer = new ConnectionTimer(this.#connections, { clock, timers })
    this.turn = new Turn(timers)
    const limits = new LimitTable(metadata)
    const tracer = options.spans && new Tracer({ clock, random, sink: options.spans })
    this.directory = new QueueDirectory({
      limits,
      tracer,
      nodeId,
      incarnation: options.incarnation,
      metadata,
      lanes,
      messageLog,
      recovered,
      turn: this.turn,
      clock,
      timers,
      random,
      log: options.log,
      unsyncedBytesMax: config.unsyncedBytesMax,
    })
    const authenticator = new Authenticator({ hash: options.hash, loopbackUsers: config.loopbackUsers })
    const routes = new LRUCache<string, RouteCache>({ max: ROUTE_CACHES_MAX })
    let serial = 0
    this.#context = {
      config,
      nodeId,
      incarnation: options.incarnation,
      clock,
      timers,
      random,
      secrets,
      log: options.log.scope('connection'),
      channelLog: options.log.scope('channel'),
      metadata,
      directory: this.directory,
      dispatcher: this.directory.dispatcher,
      turn: this.turn,
      authenticator,
      failedLogins: new FailedLogins(),
      ...notifiers(options, this.directory),
      logins: options.backends && new AuthChain(authenticator, metadata, options.backends),
      connectionLimiter: new ConnectionLimiter({ nodeId, metadata, limits, timers }),
      meters: new PublishMeters({ nodeId, metadata, limits, clock, timers }),
      tracer,
      outboxPool: new OutboxPool(),
      alarms: new Alarms(),
      replies: new DirectReplies({ nodeId, metadata, secrets, log: options.log.scope('channel') }),
      counters: this.counters,
      exchangeCounts: new ExchangeCounts(metadata),
      writer: new ByteWriter(),
      nextSerial: () => {
        serial += 1
        return serial
      },
      routesOf: (vhost, user) =>
        user.rights === undefined ? this.#routesOf(routes, vhost, user) : new RouteCache(this.#context, vhost, user),
      releaseOwner: (ownerId, done) => this.#releaseOwner(ownerId, done),
    }
    this.directory.open()
    this.#unsubscribe = this.#follow(metadata, nodeId)
  }

  /** Subscribes to metadata changes; returns the function that unsubscribes. */
  #follow(metadata: MetadataAccess, nodeId: NodeId): () => void {
    metadata.metadata.router.setLocalNode(nodeId)
    const stopRestores = metadata.onRestored(({ router }) => {
      router.setLocalNode(nodeId)
      this.#context.events.readVhosts()
    })
    const stopEvents = metadata.onEvents((events) => {
      for (let i = 0; i < events.length; i += 1) this.#onEvent(events[i] as MetadataEvent) // Within bounds.
    })
    return () => {
      stopRestores()
      stopEvents()
    }
  }

  /** A client has connected. The caller feeds the connection that is returned. */
  accept(transport: Transport): Connection {
    const { config, log } = this.#context
    const connection = new Connection(this.#context, transport, (gone) => this.#forget(gone))
    this.#connections.set(connection.serial, connection)
    this.counters.connectionsOpened += 1
    const { connectionsMax } = config
    const isOverLimit = connectionsMax !== undefined && this.#connections.size > connectionsMax
    if (this.#state !== 'accepting' || isOverLimit) {
      log.warn('connection refused', { connection: connection.name, reason: isOverLimit ? 'limit' : this.#state })
      connection.destroy()
    }
    this.#connectionTimer.begin()
    return connection
  }

  /**
   * For HTTP, as at the beginning of a connection. `done` is called once, perhaps before this returns; late for a refusal of an address that
   * tries one password after the other.
   */
  login(credentials: Credentials, peerHost: string, done: (login: Result<Principal, LoginError>) => void): void {
    const { authenticator, metadata, logins, noteLogin, failedLogins, clock, config } = this.#context
    const decided = (login: Result<Principal, LoginError>): void => {
      if (login.ok) this.counters.loggedIn('http', login.value.name, clock.wallMs())
      else this.counters.logins.http.failed += 1
      // Each request logs in: changes are noted where they are made.
      const problem = login.ok ? undefined : loginErrorText('HTTP', login.error)
      if (problem !== undefined)
        noteLogin?.({ protocol: 'http', user: credentials.user, peer: peerHost, mechanism: 'Basic', problem })
      if (login.ok || !failedLogins.note(peerHost, clock.nowMs())) done(login)
      else this.#timers.after(config.silentCloseDelayMs, () => done(login))
    }
    if (logins === undefined) decided(authenticator.login(metadata.metadata, credentials, peerHost))
    else logins.logIn({ ...credentials, peerHost }, decided)
  }

  /** For who has logged in over HTTP before, and shows a session. */
  admit(user: string, peerHost: string): Result<UserRecord, LoginError> {
    const { authenticator, metadata } = this.#context
    return authenticator.admit(metadata.metadata, user, peerHost)
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  /** What can be done with a queue, wherever it lives. */
  queue(record: QueueRecord): QueueHandle {
    return this.directory.get(record)
  }

  listConnections(): readonly ConnectionFacts[] {
    return [...this.eachConnection()]
  }

  /** Each is looked at when it is asked for, in whatever turn. `serials`: only those. */
  *eachConnection(serials?: ReadonlySet<number>): Iterable<ConnectionFacts> {
    for (const serial of serials ?? this.#connections.keys()) {
      const connection = this.#connections.get(serial)
      if (connection !== undefined) yield connection.facts()
    }
  }

  listChannels(): readonly ChannelFacts[] {
    return [...this.eachChannel()]
  }

  /** As `eachConnection`. */
  *eachChannel(serials?: ReadonlySet<number>): Iterable<ChannelFacts> {
    for (const connection of this.#connections.values()) {
      for (const channel of connection.session?.channels.all() ?? [])
        if (serials?.has(channel.serial) !== false) yield channel.facts()
    }
  }

  channelSums(): ReturnType<typeof channelSums> {
    return channelSums(this.counters, this.#connections.values())
  }

  /** Consumers whose channels are here, wherever their queues are. */
  listConsumers(): readonly ChannelConsumerFacts[] {
    const facts: ChannelConsumerFacts[] = []
    for (const connection of this.#connections.values()) {
      for (const channel of connection.session?.channels.all() ?? []) facts.push(...channel.consumerFacts())
    }
    return facts
  }

  /** The error with which a channel would refuse this content from `user`. */
  contentError(user: Principal, properties: BasicProperties, bodyBytes: number): Error | undefined {
    return contentError(this.#context.config.messageBytesMax, user, properties, bodyBytes)
  }

  /** Of clients of this node. O(channels + exchanges). */
  listExchangeCounts(): readonly ExchangeCount[] {
    for (const connection of this.#connections.values()) {
      for (const channel of connection.session?.channels.all() ?? []) channel.publisher.countRoute()
    }
    return this.#context.exchangeCounts.list()
  }

  /** What clients of this node hold of a queue, wherever it lives. O(unacknowledged). */
  tellHeld(uid: QueueUid, take: (delivery: HeldDelivery) => void): void {
    const nowMs = this.#context.clock.nowMs()
    for (const connection of this.#connections.values()) {
      for (const channel of connection.session?.channels.all() ?? []) tellHeld(channel, uid, nowMs, take)
    }
  }

  /** What vhosts and users have here of what can be limited. O(owners + queues in use). */
  listLimitUsage(): readonly OwnerUsage[] {
    const { connectionLimiter, meters } = this.#context
    return limitUsage({ connectionLimiter, meters, queues: this.directory.localQueues() })
  }

  /** Closes one connection with 320 `CONNECTION_FORCED - <reason>`; false when there is none with that serial or name. */
  closeConnection(serialOrName: number | string, reason: string): boolean {
    for (const connection of this.#connections.values()) {
      if (connection.serial !== serialOrName && connection.name !== serialOrName) continue
      connection.forceClose(reason)
      return true
    }
    return false
  }

  /** Closes those that `matches`, by default all; how many there were. */
  closeConnections(reason: string, matches: (facts: ConnectionFacts) => boolean = () => true): number {
    let closed = 0
    for (const connection of Array.from(this.#connections.values())) {
      if (!matches(connection.facts())) continue
      connection.forceClose(reason)
      closed += 1
    }
    return closed
  }

  /** A resource alarm somewhere in the cluster: publishers are blocked until all are over. */
  setAlarm(kind: AlarmKind, isRaised: boolean): void {
    const { alarms, log } = this.#context
    const before = alarms.reason
    alarms.set(kind, isRaised)
    if (alarms.reason === before) return
    this.#context.events.alarm(kind, isRaised)
    log.warn('resource alarms changed', { alarms: alarms.reason ?? 'none' })
    if (alarms.reason !== undefined) return
    for (const connection of this.#connections.values()) connection.session?.alarmsEnded()
  }

  /** A resource alarm lasts. */
  get isBlocked(): boolean {
    return this.#context.alarms.reason !== undefined
  }

  /** Publishes that ask for a durable confirm are nacked, and not taken, as long as this holds. */
  refuseConfirms(isRefusing: boolean): void {
    this.directory.dispatcher.refusesConfirms = isRefusing
  }

  /** 320 to every client, then waits, not for ever, until they have gone. The message log is the caller's to close. */
  stop(done: () => void): void {
    this.#state = 'stopped'
    const waiting = this.#timers.after(STOP_WAIT_MS, () => {
      for (const connection of this.#connections.values()) connection.destroy()
    })
    const giveUp = this.#timers.after(STOP_WAIT_MS * 2, () => this.#allGone?.())
    this.#allGone = (): void => {
      this.#allGone = undefined
      waiting.cancel()
      giveUp.cancel()
      this.#connectionTimer.end()
      this.turn.run()
      this.#unsubscribe()
      this.directory.close()
      this.#messageLog.flush()
      done()
    }
    this.closeConnections("broker forced connection closure with reason 'shutdown'")
    this.turn.run()
    if (this.#connections.size === 0) this.#allGone()
  }

  #forget(connection: Connection): void {
    if (!this.#connections.delete(connection.serial)) return
    const facts = connection.facts()
    this.counters.connectionClosed(facts)
    const vhost = connection.session?.vhost
    if (vhost !== undefined && this.#context.metadata.metadata.vhost(vhost) !== undefined)
      this.counters.vhostConnectionClosed(facts)
    if (connection.session !== undefined) this.#context.events.connection('closed', connection)
    if (this.#connections.size === 0) this.#allGone?.()
  }

  #onEvent(event: MetadataEvent): void {
    if (this.#state === 'stopped') return
    this.#context.events.metadataChanged(event)
    if (event.kind === 'exchangeDeleted') {
      this.#context.exchangeCounts.forget(event.exchange.vhost, event.exchange.name)
    } else if (event.kind === 'vhostDeleted') {
      const { name } = event.vhost
      this.#context.exchangeCounts.forgetVhost(name)
      this.counters.vhostBytes.delete(name)
      this.closeConnections(`vhost '${name}' is deleted`, (facts) => facts.vhost === name)
    } else if (event.kind === 'userDeleted') {
      const { name } = event.user
      this.closeConnections(`user '${name}' is deleted`, (facts) => facts.user === name)
    }
  }

  #releaseOwner(ownerId: string, done: () => void): void {
    this.#context.metadata.propose({ kind: 'connectionClosed', connection: ownerId }, (outcome) => {
      done()
      if (outcome.ok || this.#state === 'stopped') return
      this.#timers.after(OWNER_RETRY_MS, () => this.#releaseOwner(ownerId, () => {}))
    })
  }

  #routesOf(caches: LRUCache<string, RouteCache>, vhost: VhostName, user: Principal): RouteCache {
    const key = `${vhost.length}:${vhost}${user.name}`
    let cache = caches.get(key)
    if (cache === undefined) {
      cache = new RouteCache(this.#context, vhost, user)
      caches.set(key, cache)
    }
    return cache
  }
}

/** The parts that report what happens in the broker: the firehose tracer, the event exchange and the login record. */
function notifiers(
  options: BrokerOptions,
  directory: QueueDirectory,
): Pick<BrokerContext, 'firehose' | 'events' | 'noteLogin'> {
  const dependencies = { ...options, directory, dispatcher: directory.dispatcher, log: options.log.scope('channel') }
  const events = new EventExchange(dependencies)
  return {
    firehose: new Firehose(dependencies),
    events,
    noteLogin: (fact) => {
      options.noteLogin?.(fact)
      events.login(fact)
    },
  }
}
