/** One node's broker: registers, lists and closes the connections of all protocols. */

import { type Credentials, type LoginError, loginErrorText, type Principal } from '@warren/auth'
import type {
  ChannelConsumerFacts,
  ChannelFacts,
  ConnectionFacts,
  ExchangeCount,
  QueueDirectory,
  QueueHandle,
  StreamClientFacts,
  Turn,
  UnackedDelivery,
  WaitingFacts,
} from '@warren/broker'
import type { MetadataAccess, VhostAlarm } from '@warren/cluster'
import type { Decompress } from '@warren/codec'
import {
  type Cause,
  fail,
  type NodeId,
  present,
  type QueueUid,
  RefusalHistory,
  RefusalLog,
  type RefusalRecorder,
  type Result,
  type Timers,
  type VhostName,
  type WorkSource,
} from '@warren/kernel'
import type { Json, MetadataEvent, Proposal, QueueRecord, UserRecord } from '@warren/model'
import { limitUsage, type NodeMemory, type OwnerUsage, type VhostUse, vhostUse } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import type { StreamGroups } from '@warren/streams'
import type { CommitServer, NodeTransactions } from '@warren/transactions'
import {
  assembleBroker,
  type BrokerExtension,
  type BrokerExtensionClass,
  type BrokerOptions,
} from './broker-assembly.ts'
import { type ClientConnection, OpenConnection, type ProtocolNames } from './client-connection.ts'
import type { ConnectionSink } from './connection-sink.ts'
import { ConnectionTimer } from './connection-timer.ts'
import type { AlarmKind } from './node/alarms.ts'
import type { BrokerContext } from './node/broker-context.ts'
import { type BrokerCounters, countsChurn, type ProtocolCounters, type ProtocolSums } from './node/broker-counters.ts'
import { keepRefusals } from './node/keep-refusals.ts'
import { whenAll } from './node/when-all.ts'
import { OwnAbsence } from './own-absence.ts'
import { applyPermissionChanges } from './permission-changes.ts'
import { releaseOwner } from './release-owner.ts'
import { RouteSweeper } from './route-sweeper.ts'
import type { LateChannelDelivery, OpenChannel } from './session-channel.ts'
import { answerSubscriptions } from './subscription-answers.ts'
import { MemoryGuard } from './transport/memory-guard.ts'
import { Outbox } from './transport/outbox.ts'
import { OutboxPool } from './transport/outbox-pool.ts'
import type { ClientTransport, Transport } from './transport/transport.ts'

/** How long `stop` waits for clients to close their connections. */
const STOP_WAIT_MS = 5_000

/** A wire protocol that a listener can serve. */
export interface Protocol extends ProtocolNames {
  /** As operators see it: `AMQP 0-9-1`. */
  readonly title: string
  /** Takes a new client, and registers it with `broker.connect`. */
  accept(transport: Transport, broker: Broker): ProtocolConnection
}

/** The callbacks from a transport to its protocol. */
export interface ProtocolConnection {
  /** `chunk` from 0 to `length` is valid only during the call. Never throws because of a client's input. */
  receive(chunk: Buffer, length: number): void
  transportClosed(error?: Error): void
}

type ConfirmRefusal = 'noDiscNode' | 'switchover'

export class Broker {
  readonly counters: BrokerCounters
  readonly refusals: RefusalRecorder
  readonly refusalHistory: RefusalHistory
  readonly changes: BrokerContext['changes']
  readonly turn: Turn
  readonly memory: NodeMemory
  readonly directory: QueueDirectory
  readonly streamGroups: StreamGroups
  readonly decompress: Decompress | undefined
  readonly transactions: NodeTransactions
  readonly commits: CommitServer
  /** For the simulator's reports. */
  readonly commitGroups: BrokerContext['committer']['groupCounts']
  /** The node's services that a protocol needs besides its sessions. */
  readonly services: Pick<BrokerContext, 'config' | 'clock' | 'timers' | 'log' | 'channelLog' | 'writer' | 'secrets'>
  /** Whether the memory alarm is raised on this node, and not only on another. The node replaces it. */
  hasOwnMemoryAlarm = (): boolean => true
  /** The cause under which a stop closes the clients. The node sets it before a restart that a failure has forced. */
  stopCause: Cause = 'maintenance'
  readonly #context: BrokerContext
  readonly #extensions: readonly BrokerExtension[]
  readonly #outboxPool: OutboxPool
  readonly #guard: MemoryGuard
  readonly #messageLog: MessageLog
  readonly #timers: Timers
  readonly #subscriptions: readonly (() => void)[]
  readonly #connections = new Map<number, OpenConnection>()
  #state: 'accepting' | 'stopped' = 'accepting'
  #connectionRefusal: string | undefined = undefined
  readonly #confirmRefusals = new Set<ConfirmRefusal>()
  readonly #connectionTimer: ConnectionTimer
  readonly #routeSweeper: RouteSweeper
  readonly #refusalLog: RefusalLog
  #allClosed: (() => void) | undefined = undefined

  /** Queues are open when this returns; the metadata must be caught up by then. */
  constructor(options: BrokerOptions) {
    const { metadata, messageLog, clock, timers, nodeId } = options
    const { context, memory, transactions, commits, sharedRoutes } = assembleBroker(options, (ownerId, done, actor) =>
      releaseOwner(this.#context, { ownerId, actor, isStopped: () => this.isStopped }, done),
    )
    this.#context = context
    this.#messageLog = messageLog
    this.#outboxPool = new OutboxPool(messageLog.buffers, context.account)
    this.#guard = new MemoryGuard({
      ...context,
      pool: this.#outboxPool,
      messageBytesMax: context.config.messageBytesMax,
      hasOwnMemoryAlarm: () => this.hasOwnMemoryAlarm(),
    })
    this.#timers = timers
    this.#connectionTimer = new ConnectionTimer(
      this.#connections,
      { clock, timers },
      context.config.cancelsTimedOutConsumers,
    )
    this.#routeSweeper = new RouteSweeper({ sharedRoutes, connections: this.#connections }, timers)
    this.counters = context.counters
    this.refusals = context.refusals
    this.refusalHistory = options.refusalHistory ?? new RefusalHistory(clock)
    this.#refusalLog = new RefusalLog(context.channelLog, timers)
    keepRefusals(this.refusals, this.refusalHistory)
    this.refusals.watch((event) => this.#refusalLog.add(event))
    this.#forgetDeletedVhosts()
    this.changes = context.changes
    this.turn = context.turn
    this.memory = memory
    this.directory = context.directory
    this.streamGroups = context.streamGroups
    this.decompress = context.decompress
    this.transactions = transactions
    this.commits = commits
    this.commitGroups = context.committer.groupCounts
    this.services = context
    answerSubscriptions(metadata, this.#connections)
    // Listeners are called in the order of their subscription, and the directory subscribes when it opens.
    const absence = new OwnAbsence(context, this.#connections)
    const beforeQueues = [
      metadata.onEvents((events, _index, proposal) => {
        this.changes.countRemovedMessages(events, proposal)
        absence.onEvents(events)
      }),
      metadata.onRestored(() => absence.onRestored()),
    ]
    this.directory.open()
    this.#extensions = options.extensions.map((Extension) => new Extension(context))
    this.#subscriptions = [...beforeQueues, this.#follow(metadata, nodeId, absence)]
  }

  /** Subscribes to metadata changes; returns the function that unsubscribes. */
  #follow(metadata: MetadataAccess, nodeId: NodeId, absence: OwnAbsence): () => void {
    metadata.current.router.setLocalNode(nodeId)
    const stopRestores = metadata.onRestored(({ router }) => {
      router.setLocalNode(nodeId)
      this.#routeSweeper.schedule()
      this.#context.events.readVhosts()
      this.#forgetDeletedVhosts()
      absence.closeSelected(this.#extensions)
      applyPermissionChanges(this.#connections)
    })
    const stopEvents = metadata.onEvents((events, _index, proposal) => {
      for (let i = 0; i < events.length; i += 1) this.#onEvent(events[i] as MetadataEvent, proposal) // Within bounds.
      absence.closeSelected(this.#extensions)
      applyPermissionChanges(this.#connections, events)
    })
    return () => {
      stopRestores()
      stopEvents()
    }
  }

  /** The instance of a class in `BrokerOptions.extensions`. */
  extension<Extension extends BrokerExtension>(kind: BrokerExtensionClass<Extension>): Extension {
    const found = this.#extensions.find((extension): extension is Extension => extension instanceof kind)
    return present(found, 'the broker was created with the extension')
  }

  get nodeName(): string {
    const { metadata, nodeId } = this.#context
    return metadata.current.member(nodeId)?.name ?? nodeId
  }

  get clusterName(): string {
    return this.#context.metadata.current.clusterName
  }

  get isStopped(): boolean {
    return this.#state === 'stopped'
  }

  /** The JSON value of a global parameter. */
  globalParameter(name: string): string | undefined {
    return this.#context.metadata.current.parameter({ component: '', vhost: '', name })?.value
  }

  /** A buffer that sends one write per turn. `drained` is called when it has room again after refusing. */
  createOutbox(transport: Transport, drained: () => void): Outbox {
    return new Outbox(transport, this.turn, this.#outboxPool, drained)
  }

  /** Registers a client until `release`. Above the node's connection limit, or after `stop`, its transport is destroyed. */
  connect(protocol: ProtocolNames, transport: ClientTransport, sink: ConnectionSink): ClientConnection {
    const { config, log } = this.#context
    const connection: OpenConnection = new OpenConnection(this.#context, protocol, transport, sink, this.#guard, () =>
      this.#forget(connection),
    )
    this.#connections.set(connection.serial, connection)
    this.counters.connectionsOpened += 1
    const { connectionsMax } = config
    const isOverLimit = connectionsMax !== undefined && this.counters.limitedConnections > connectionsMax
    const refusal = this.isStopped ? 'stopped' : this.#connectionRefusal
    if (refusal !== undefined || isOverLimit) {
      log.warn('connection refused', { connection: connection.name, reason: refusal ?? 'limit' })
      connection.destroy(refusal === undefined ? 'countLimit' : this.stopCause, refusal ?? 'connection_max is reached')
    }
    this.#connectionTimer.begin()
    return connection
  }

  /**
   * Authenticates an HTTP request with the backends of the HTTP API. Without `request` it checks a password for ctl, with
   * those of the protocols. `done` may be called at once; it is delayed for an address with many failed logins.
   */
  login(
    credentials: Credentials,
    peerHost: string,
    done: (login: Result<Principal, LoginError>) => void,
    request?: { readonly isProxied: boolean },
  ): void {
    const { authenticator, metadata, noteLogin, failedLogins, clock, config } = this.#context
    const logins = request === undefined ? this.#context.logins : this.#context.apiLogins
    const decided = (outcome: Result<Principal, LoginError>): void => {
      const login = authenticator.refuseIfProxied(outcome, request?.isProxied === true)
      if (login.ok) this.counters.loggedIn('http', login.value.name, clock.wallMs())
      else this.counters.logins.http.failed += 1
      // Every request is a login, so only failures are recorded.
      const problem = login.ok ? undefined : loginErrorText('HTTP', login.error)
      if (problem !== undefined)
        noteLogin({ protocol: 'http', user: credentials.user, peer: peerHost, mechanism: 'Basic', problem })
      if (login.ok || !failedLogins.note(peerHost, clock.nowMs())) done(login)
      else this.#timers.after(config.silentCloseDelayMs, () => done(login))
    }
    if (logins === undefined) decided(authenticator.login(metadata.current, credentials, peerHost))
    else logins.logIn({ ...credentials, peerHost }, decided)
  }

  /** Authenticates an HTTP request that has the console session of an internal user. */
  admit(user: string, peerHost: string, isProxied = false): Result<UserRecord, LoginError> {
    const { authenticator, metadata, apiLogins } = this.#context
    // The session may have begun on a node with other backends, or before they were changed.
    if (apiLogins?.acceptsInternalUsers === false) return fail({ kind: 'unknownUser', user })
    return authenticator.refuseIfProxied(authenticator.admit(metadata.current, user, peerHost), isProxied)
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  /** The handle of a queue, whichever node leads it. */
  queue(record: QueueRecord): QueueHandle {
    return this.directory.get(record)
  }

  listConnections(): readonly ConnectionFacts[] {
    return [...this.eachConnection()]
  }

  /** Reads each connection lazily, possibly in a later turn. `serials` selects connections. */
  *eachConnection(serials?: ReadonlySet<number>): Iterable<ConnectionFacts> {
    for (const serial of serials ?? this.#connections.keys()) {
      const connection = this.#connections.get(serial)
      if (connection !== undefined && connection.sink.isEnded !== true) yield connection.facts()
    }
  }

  /** The open connections among these sources, each as a function that reads its facts. O(connections). */
  connectionsByWork(sources: ReadonlyMap<WorkSource, unknown>): ReadonlyMap<WorkSource, () => ConnectionFacts> {
    const found = new Map<WorkSource, () => ConnectionFacts>()
    for (const connection of this.#connections.values()) {
      const { work, sink } = connection
      if (sources.has(work) && sink.isEnded !== true) found.set(work, () => connection.facts())
    }
    return found
  }

  /** Undefined if the connection is gone, or its protocol has no sessions. */
  listSessions(serial: number): readonly Json[] | undefined {
    return this.#connections.get(serial)?.sink.sessionFacts?.()
  }

  listChannels(): readonly ChannelFacts[] {
    return [...this.eachChannel()]
  }

  /** As `eachConnection`. */
  *eachChannel(serials?: ReadonlySet<number>): Iterable<ChannelFacts> {
    for (const channel of this.#channels()) if (serials?.has(channel.serial) !== false) yield channel.facts()
  }

  /** The totals of each protocol that has had a client, without building a list: metrics ask every few seconds. */
  protocolSums(): readonly ProtocolSums[] {
    const all = new Map<ProtocolCounters, ProtocolSums>()
    for (const [protocol, counters] of this.counters.protocols) {
      const sums = { ...counters.closedChannels, connections: 0, channels: 0, consumers: 0, publishers: 0 }
      all.set(counters, { protocol, sums, ofQuorum: counters.ofQuorum, messageBytes: counters.messageBytes })
    }
    for (const { counters, session } of this.#connections.values()) {
      const { sums } = present(all.get(counters), "a connection's counters are registered")
      sums.connections += 1
      for (const channel of session?.channels ?? []) {
        const { published } = sums
        channel.addTo(sums)
        sums.channels += 1
        sums.consumers += channel.consumerCount
        if (sums.published > published) sums.publishers += 1
      }
    }
    return [...all.values()]
  }

  /** The consumers of this node's clients, whichever node leads their queues. */
  listConsumers(): readonly ChannelConsumerFacts[] {
    return [...this.#channels()].flatMap((channel) => channel.consumerFacts())
  }

  /** The publishers and subscriptions of this node's stream protocol connections. */
  listStreamClients(): readonly StreamClientFacts[] {
    return [...this.#channels()].flatMap((channel) => channel.streamFacts() ?? [])
  }

  /** The publishes of this node's clients. O(channels + exchanges). */
  listExchangeCounts(): readonly ExchangeCount[] {
    for (const channel of this.#channels()) channel.countRoute()
    return this.#context.exchangeCounts.list()
  }

  /** The unacknowledged deliveries of this node's clients from one queue. O(unacknowledged). */
  forEachUnacked(uid: QueueUid, take: (delivery: UnackedDelivery) => void): void {
    const nowMs = this.#context.clock.nowMs()
    for (const channel of this.#channels()) channel.listUnacked(uid, nowMs, take)
  }

  /** The deliveries to this node's clients that are close to their consumer timeout. Usually O(channels + consumers). */
  listLateDeliveries(): readonly LateChannelDelivery[] {
    const nowMs = this.#context.clock.nowMs()
    const late: LateChannelDelivery[] = []
    for (const channel of this.#channels()) for (const delivery of channel.lateDeliveries(nowMs)) late.push(delivery)
    return late
  }

  /** The publishes without confirms that wait on this node, by queue. */
  listWaitingPublishes(): readonly WaitingFacts[] {
    return this.directory.dispatcher.waiting.facts()
  }

  /** Returns the number of dropped messages. */
  purgeWaitingPublishes(uid: QueueUid): number {
    return this.directory.dispatcher.waiting.purge(uid)
  }

  /** This node's share of the limited resources of vhosts and users. O(owners + queues in use). */
  listLimitUsage(): readonly OwnerUsage[] {
    const { connectionLimiter, meters } = this.#context
    return limitUsage({ connectionLimiter, meters, stored: this.directory.stored })
  }

  /** The memory and disk space that each vhost uses on this node. O(vhosts). */
  listVhostUse(): readonly VhostUse[] {
    const { stored, messageLog } = this.directory
    return vhostUse(this.#context.metadata.current.vhosts(), { memory: this.memory, stored, messageLog })
  }

  /** Returns false if there is no connection with that serial or name. */
  closeConnection(serialOrName: number | string, reason: string): boolean {
    for (const connection of this.#connections.values()) {
      if (connection.serial !== serialOrName && connection.name !== serialOrName) continue
      connection.sink.forceClose(reason, 'closedByOperator')
      return true
    }
    return false
  }

  /** Closes the matching connections, by default all, and returns their number. */
  closeConnections(reason: string, cause: Cause, matches?: (facts: ConnectionFacts) => boolean): number {
    let closed = 0
    for (const connection of Array.from(this.#connections.values())) {
      if (matches?.(connection.facts()) === false) continue
      const close = (): void => connection.sink.forceClose(reason, cause)
      if (cause === 'maintenance' && connection.hasOrderlyEnd) {
        // FINISH-1. The client may have left already, and would not learn that its last publishes were discarded.
        connection.finishDeadline ??= this.#timers.after(STOP_WAIT_MS, close)
        if (!connection.passAlarm() && connection.isBlocked) close()
      } else close()
      closed += 1
    }
    if (matches === undefined) for (const extension of this.#extensions) extension.closingAllConnections()
    return closed
  }

  /** Called when this node is about to be declared down, which reassigns its clients' message groups immediately. */
  abortGroupHolders(): void {
    this.directory.groupHolders.abortAll()
  }

  /** Raises or clears a cluster-wide resource alarm. Publishers are blocked until all alarms are cleared. */
  setAlarm(kind: AlarmKind, isRaised: boolean): void {
    const { alarms, log } = this.#context
    const before = alarms.reason
    alarms.set(kind, isRaised)
    if (alarms.reason === before) return
    this.#context.events.alarm(kind, isRaised)
    log.warn('resource alarms changed', { alarms: alarms.reason ?? 'none' })
    this.#alarmsChanged([...this.#connections.values()])
  }

  /** Replaces the cluster-wide alarms of single vhosts, which block only the publishers of their vhosts. */
  setVhostAlarms(vhostAlarms: readonly VhostAlarm[]): void {
    const { alarms, log } = this.#context
    const changed = alarms.setOfVhosts(vhostAlarms)
    if (changed.size === 0) return

    for (const [vhost, reason] of changed) log.warn('resource alarms changed', { vhost, alarms: reason ?? 'none' })
    const connections = [...this.#connections.values()]
    this.#alarmsChanged(connections.filter(({ session }) => session !== undefined && changed.has(session.vhost)))
  }

  #alarmsChanged(connections: readonly OpenConnection[]): void {
    for (const { sink } of connections) sink.alarmsChanged?.()
    for (const { session } of connections) if (session?.alarmReason === undefined) session?.alarmsEnded()
  }

  /** Sizes the shares of the node's memory account. */
  setWatermark(bytes: number): void {
    this.memory.setWatermark(bytes)
  }

  /** True during a resource alarm of a node or of the vhost. */
  isBlocked(vhost: string): boolean {
    return this.#context.alarms.reasonFor(vhost) !== undefined
  }

  /** While it is set for any cause, publishes that need a durable confirm are nacked and not enqueued. */
  refuseConfirms(isRefusing: boolean, cause: ConfirmRefusal = 'noDiscNode'): void {
    if (isRefusing) this.#confirmRefusals.add(cause)
    else this.#confirmRefusals.delete(cause)
    const { dispatcher } = this.directory
    dispatcher.refusesConfirms = this.#confirmRefusals.size > 0
    dispatcher.confirmRefusalCause = this.#confirmRefusals.has('switchover') ? 'maintenance' : 'noMetadataQuorum'
  }

  /** Refuses new connections, including those of HTTP requests and shovels, until it is called with undefined. */
  refuseConnections(reason: string | undefined): void {
    this.#connectionRefusal = reason
  }

  get connectionRefusal(): string | undefined {
    return this.#connectionRefusal
  }

  /** Ends all connections without waiting for their clients. */
  destroyConnections(cause: Cause = this.stopCause): void {
    for (const connection of this.#connections.values()) connection.destroy(cause)
  }

  /** Closes the clients, and then the queues. The caller closes the message log. */
  stop(done: () => void): void {
    const stopQueues = (): void => this.#stopQueues(done)
    const replicate = (): void => this.directory.awaitReplication(stopQueues, this.stopCause === 'maintenance')
    this.stopClients(() => this.directory.pauseWaiting(replicate))
  }

  #stopQueues(done: () => void): void {
    this.#connectionTimer.end()
    this.#routeSweeper.stop()
    this.changes.stop()
    for (const extension of this.#extensions) extension.stop()
    this.transactions.close()
    this.commits.stop()
    this.turn.stop() // The queues write their settlements.
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    this.#context.streamConsumers.close()
    this.streamGroups.close()
    this.directory.close(() => this.#saveWaiting(done))
  }

  #saveWaiting(done: () => void): void {
    this.#messageLog.flush()
    this.directory.dispatcher.waiting.save(() => {
      this.#refusalLog.stop()
      done()
    })
  }

  /** Closes every connection for good and waits, with a deadline, until they are gone. Other nodes are still served. */
  stopClients(done: () => void): void {
    this.#allClosed?.() // An earlier call must not wait indefinitely.
    this.#state = 'stopped'
    const waiting = this.#timers.after(STOP_WAIT_MS, () => this.destroyConnections())
    const giveUp = this.#timers.after(STOP_WAIT_MS * 2, () => this.#allClosed?.())
    this.#allClosed = (): void => {
      this.#allClosed = undefined
      waiting.cancel()
      giveUp.cancel()
      done()
    }
    this.closeConnections("broker forced connection closure with reason 'shutdown'", this.stopCause)
    this.turn.run()
    this.#finishStopIfClosed()
  }

  #finishStopIfClosed(): void {
    if (this.#connections.size > 0 || this.#allClosed === undefined) return
    const drain = (extension: BrokerExtension, done: () => void): void => extension.drain(done)
    this.streamGroups.afterLeaving(() => whenAll(this.#extensions, drain, () => this.#allClosed?.()))
  }

  *#channels(): Iterable<OpenChannel> {
    for (const { session } of this.#connections.values()) if (session !== undefined) yield* session.channels
  }

  #forget(connection: OpenConnection): void {
    if (!this.#connections.delete(connection.serial)) return
    connection.finishDeadline?.cancel()
    const facts = connection.facts()
    this.counters.connectionClosed(facts)
    const vhost = connection.session?.vhost
    if (vhost !== undefined && this.#context.metadata.current.vhost(vhost) !== undefined)
      this.counters.vhostConnectionClosed(facts)
    connection.announce(false)
    this.#finishStopIfClosed()
  }

  #onEvent(event: MetadataEvent, proposal: Proposal | undefined): void {
    if (this.#state === 'stopped') return
    this.#context.events.metadataChanged(event, proposal)
    if (event.kind === 'queueDeclared') {
      if (countsChurn(this.#context.metadata.current, event.queue, this.#context)) this.counters.queuesCreated += 1
    } else if (event.kind === 'queueDeleted') {
      this.#routeSweeper.schedule()
      if (countsChurn(this.#context.metadata.current, event.queue, this.#context)) this.counters.queuesDeleted += 1
    } else if (event.kind === 'exchangeDeleted') {
      this.#context.exchangeCounts.forget(event.exchange.vhost, event.exchange.name)
    } else if (event.kind === 'vhostAdded') {
      // An earlier vhost of this name may have had refusals after its deletion, while its queues and clients closed.
      this.refusalHistory.forgetVhosts((name) => name !== event.vhost.name)
    } else if (event.kind === 'vhostDeleted') {
      const { name } = event.vhost
      this.#context.exchangeCounts.forgetVhost(name)
      this.counters.vhostBytes.delete(name)
      this.turn.scheduler.forgetVhost(name)
      this.closeConnections(`vhost '${name}' is deleted`, 'closedByOperator', (facts) => facts.vhost === name)
      this.#forgetDeletedVhosts()
    } else if (event.kind === 'userDeleted') {
      const { name } = event.user
      for (const extension of this.#extensions) extension.userDeleted(name)
      this.closeConnections(`user '${name}' is deleted`, 'closedByOperator', (facts) => facts.user === name)
    }
  }

  #forgetDeletedVhosts(): void {
    const { current: metadata } = this.#context.metadata
    this.refusalHistory.forgetVhosts((name) => metadata.vhost(name as VhostName) !== undefined) // Only looked up.
  }
}
