/** Implements operators' requests to the running application on the metadata service and the broker, as promises. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Credentials, LoginError, Principal } from '@warren/auth'
import { BackupService } from '@warren/backup'
import {
  type Discards,
  type ExpiredArrivals,
  type FutureStream,
  IDLE_STATISTICS,
  type LeaderQueue,
  type MessagePeek,
  type ObservedQueue,
  type QueueConsumerFacts,
  type QueueError,
  type QueueStatistics,
  type StreamDamageFacts,
} from '@warren/broker'
import {
  answerPeers,
  askPeer,
  type ForgetError,
  jsonPayload,
  type MetadataService,
  type Peer,
  type ProposeOutcome,
  type RequestType,
  type Unavailable,
} from '@warren/cluster'
import { fail, type Incarnation, type NodeId, type NodeName, ok, type QueueUid, type Result } from '@warren/kernel'
import {
  type Command,
  type CommandOk,
  commandSubject,
  type DomainError,
  type Metadata,
  type QueueRecord,
  queueSubject,
  type UserRecord,
} from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import {
  type AppControl,
  type ClientControl,
  currentActor,
  type FederationControl,
  Jobs,
  LastSizes,
  type LeaderQueueState,
  type LeaderStatistics,
  type MembershipControl,
  type NodeTotals,
  type NodeView,
  recordedKind,
  reportRefusal,
  type ScrapedFacts,
  type ShovelControl,
  TakenMessages,
} from '@warren/operations'
import { BACKGROUND_TIMERS } from '@warren/platform'
import type { Json } from '@warren/rpc'
import type { Broker } from '@warren/session'
import type { Application } from '../application/application.ts'
import type { Booting } from '../lifecycle/application-runner.ts'
import { awaited } from '../lifecycle/start-order.ts'
import { nodeTotals } from './node-totals.ts'
import { scrapedFacts } from './scraped-facts.ts'

const ANY_JSON = jsonPayload<Json>(() => true)
/** The request type of ctl queries between members. Each action replaces the timeout with its own. */
const CTL_REQUEST: RequestType<Json, Json> = { name: 'ctl', question: ANY_JSON, answer: ANY_JSON, timeoutMs: 5_000 }
const BARRIER_MS = 2_000
/** A destroyed socket closes in the next turn, but its remaining input may wait behind an alarm. */
const DROP_MS = 5_000
const PRIMARY_UNREACHABLE: Unavailable = { kind: 'unavailable', text: 'the primary site is unreachable' }

interface RunningAppOptions {
  readonly application: Application
  readonly incarnation: Incarnation
  readonly self: NodeId
  readonly answerPeer: (query: Json) => Promise<Json>
  readonly proposalRules: AppControl['proposalRules']
}

export class RunningApp implements AppControl {
  readonly incarnation: Incarnation
  readonly backup: BackupService
  readonly proposalRules: AppControl['proposalRules']
  readonly jobs = new Jobs()
  readonly lastSizes = new LastSizes((uid) => this.metadata.queueByUid(uid) !== undefined)
  readonly timers = BACKGROUND_TIMERS
  readonly taken = new TakenMessages(this.timers)
  stopWaits = 0
  sitesChangedAtMs = Date.now()
  readonly #application: Application
  readonly #self: NodeId
  /** When each peer became unreachable, if that was during this run. In milliseconds since 1970, for display only. */
  readonly #unreachableSinceMs = new Map<NodeId, number>()
  #isStopping = false
  #isServing = false

  constructor({ application, incarnation, self, answerPeer, proposalRules }: RunningAppOptions) {
    this.proposalRules = proposalRules
    this.incarnation = incarnation
    this.#application = application
    this.#self = self
    const { metadata, broker } = application
    const { clock } = broker.services
    const { retained } = broker.extension(MqttService)
    this.backup = new BackupService({
      nodeId: self,
      incarnation,
      metadata,
      broker,
      retained,
      currentActor,
      clock,
      timers: this.timers,
    })
    application.metadata.onReachable((node, isReachable) => {
      if (isReachable) this.#unreachableSinceMs.delete(node)
      else if (!this.#unreachableSinceMs.has(node)) this.#unreachableSinceMs.set(node, Date.now())
    })
    application.metadata.onEvents((events) => {
      if (events.some(({ kind }) => kind === 'sitesChanged')) this.sitesChangedAtMs = Date.now()
    })
    answerPeers(application.metadata, CTL_REQUEST, (query, answer) => {
      // Answering the query and encoding a very large answer may both throw.
      const respond = async () => answer(ok(await answerPeer(query)))
      respond().catch((error: unknown) => answer(fail(Error.isError(error) ? error.message : String(error))))
    })
  }

  get metadata(): Metadata {
    return this.#application.metadata.current
  }

  /** True while partition handling refuses clients. */
  get isPaused(): boolean {
    return this.#application.metadata.status().isPaused
  }

  /** True if the application runs as a standby member, which accepts no client. */
  get isStandby(): boolean {
    return this.#application.metadata.isStandby
  }

  get hasStandbyVoters(): boolean {
    return this.#application.metadata.status().standbyVoters.length > 0
  }

  get standby(): AppControl['standby'] {
    return this.#application.standby
  }

  get savedMessages(): AppControl['savedMessages'] {
    return this.#application.savedMessages
  }

  /** False while the node waits for its definitions, and accepts no client. */
  get isServing(): boolean {
    return this.#isServing
  }

  async serve(): Promise<void> {
    if (this.#isStopping) return
    await this.#application.serve()
    this.#isServing = true
  }

  /** True while a cluster that is still forming, or a switchover, refuses clients on open listeners. */
  get refusesConnections(): boolean {
    return this.#application.broker.connectionRefusal !== undefined
  }

  /** The first step of a node group's stop. The queues still serve the other nodes. */
  closeClients(): Promise<void> {
    const { clientListeners, shovels, broker } = this.#application
    clientListeners.close('stopped')
    shovels.stop()
    return new Promise((resolve) => broker.stopClients(resolve))
  }

  /** Closes every client connection without a closing handshake. Resolves when the node has released them. */
  async dropConnections(): Promise<void> {
    const { broker } = this.#application
    const serials = new Set(broker.listConnections().map(({ serial }) => serial))
    broker.destroyConnections('closedByOperator')
    const deadlineMs = performance.now() + DROP_MS
    while ([...broker.eachConnection(serials)].length > 0 && performance.now() < deadlineMs) await sleep(1)
    await this.barrier() // The connections' exclusive queues are deleted by then.
  }

  stop(): Promise<void> {
    this.#isStopping = true
    return this.#application.stop()
  }

  get changes(): AppControl['changes'] {
    return this.#application.broker.changes
  }

  async propose(command: Command): Promise<Result<CommandOk, DomainError | Unavailable>> {
    const actor = currentActor()
    const { metadata } = this.#application
    const outcome = await new Promise<ProposeOutcome>((resolve) => metadata.propose(command, resolve, { actor }))
    if (outcome.ok || actor === undefined) return outcome
    const subject = commandSubject(command, this.metadata)
    if (subject !== undefined) reportRefusal(this, subject, recordedKind(outcome.error))
    return outcome
  }

  barrier(): Promise<Result<void, Unavailable>> {
    if (this.#isPrimarySiteLost()) return Promise.resolve(fail(PRIMARY_UNREACHABLE))

    return new Promise((resolve) => {
      const timer = setTimeout(
        () => resolve(fail({ kind: 'unavailable', text: 'no leader answered in time' })),
        BARRIER_MS,
      )
      this.#application.metadata.barrier((error) => {
        clearTimeout(timer)
        resolve(error === undefined ? ok(undefined) : fail(error))
      })
    })
  }

  partitions(): readonly { readonly node: NodeName; readonly cannotReach: readonly NodeName[] }[] {
    const { members, partitioned, isPaused } = this.#application.metadata.status()
    const self = members.find(({ record }) => record.id === this.#self)
    // A member that was declared down counts only if it is known to be on another side, or if this node is paused and
    // so cannot tell.
    const cannotReach = members
      .filter(({ record, reachable }) => !reachable && (record.running || isPaused || partitioned.includes(record.id)))
      .map(({ record }) => record.name)
    return self === undefined || cannotReach.length === 0 ? [] : [{ node: self.record.name, cannotReach }]
  }

  view(): NodeView {
    const { leader, members, isPaused, servesAlone, quorumAdvice } = this.#application.metadata.status()
    const missed = members.flatMap(({ record, reachable }) => {
      const sinceMs = reachable ? undefined : this.#unreachableSinceMs.get(record.id)
      return sinceMs === undefined ? [] : [[record.name, sinceMs] as const]
    })
    return {
      leader: (leader && this.metadata.member(leader)?.name) ?? null,
      reaches: members.filter(({ reachable }) => reachable).map(({ record }) => record.name),
      misses_since: Object.fromEntries(missed),
      partition: isPaused ? 'paused' : servesAlone ? 'alone' : null,
      way_out: quorumAdvice ?? null,
    }
  }

  ownFaults(): ReturnType<AppControl['ownFaults']> {
    return this.#application.metadata.status()
  }

  health(member: NodeId): ReturnType<AppControl['health']> {
    return this.#application.metadata.health(member)
  }

  peerLateness(): ReturnType<AppControl['peerLateness']> {
    return this.#application.broker.directory.peerLateness()
  }

  get quorumAdvice(): string | undefined {
    return this.#application.metadata.status().quorumAdvice
  }

  askPeer(id: NodeId, query: { readonly kind: string }, timeoutMs: number): Promise<Result<Json, Unavailable>> {
    // The metadata of a standby member lists the nodes of a lost site as running until a promotion.
    if (this.isStandby && !this.#application.metadata.reachable(id)) {
      return Promise.resolve(fail({ kind: 'unavailable', text: 'it is unreachable' }))
    }

    return new Promise((resolve) => {
      askPeer(this.#application.metadata, id, { ...CTL_REQUEST, timeoutMs }, query, (answer) =>
        resolve(answer.ok ? answer : fail({ kind: 'unavailable', text: answer.error.text })),
      )
    })
  }

  forgetMember(id: NodeId): Promise<Result<void, ForgetError>> {
    return new Promise((resolve) => this.#application.metadata.forget(id, resolve, { actor: currentActor() }))
  }

  login(
    credentials: Credentials,
    peerHost: string,
    request?: { readonly isProxied: boolean },
  ): Promise<Result<Principal, LoginError>> {
    return new Promise((done) => this.#application.broker.login(credentials, peerHost, done, request))
  }

  admit(user: string, peerHost: string, isProxied?: boolean): Result<UserRecord, LoginError> {
    return this.#application.broker.admit(user, peerHost, isProxied)
  }

  totals(): NodeTotals {
    return nodeTotals(this.#application.broker)
  }

  scraped(): Promise<ScrapedFacts> {
    const { broker, metadata, spans } = this.#application
    return scrapedFacts(broker, metadata.status(), spans.counts)
  }

  forgetLogins(): void {
    for (const counts of Object.values(this.#application.broker.counters.logins)) {
      counts.succeeded = 0
      counts.failed = 0
    }
  }

  get federationLinks(): FederationControl {
    return this.#application.shovels.federationLinks
  }

  get shovels(): ShovelControl {
    return this.#application.shovels.shovels
  }

  get dialer(): AppControl['dialer'] {
    return this.#application.shovels.dialer
  }

  get streams(): AppControl['streams'] {
    return this.#application.broker
  }

  vhostAlarms(): ReturnType<AppControl['vhostAlarms']> {
    return this.#application.resources.vhostAlarms
  }

  get memory(): AppControl['memory'] {
    return this.#application.broker.memory
  }

  get servingBroker(): AppControl['servingBroker'] {
    const { broker, standby } = this.#application
    if (broker.connectionRefusal !== undefined) return undefined
    return this.isPaused || this.isStandby || standby.isPaused || !this.#isServing ? undefined : broker
  }

  get clients(): ClientControl {
    return this.#application.broker
  }

  lastLogins(): Iterable<readonly [user: string, atMs: number]> {
    return this.#application.broker.counters.lastLogins.entries()
  }

  closeToClients(): number {
    this.#application.clientListeners.close('drained')
    return this.#application.broker.closeConnections('Node was put into maintenance mode', 'maintenance')
  }

  openToClients(): Promise<Result<void, Unavailable>> {
    return opened(this.#application.clientListeners.open('drained'))
  }

  checkResources(): Promise<void> {
    return this.#application.resources.sample()
  }

  suspendListeners(): void {
    this.#application.clientListeners.close('suspended')
  }

  resumeListeners(): Promise<Result<void, Unavailable>> {
    return opened(this.#application.clientListeners.open('suspended'))
  }

  async queueStatistics(uid: QueueUid, contents: boolean): Promise<LeaderStatistics | undefined> {
    const record = this.#ledHere(uid)
    if (record === undefined) return undefined
    const { directory } = this.#application.broker
    const exclusion = directory.excludesReplica(record) ? { excludesReplica: true } : undefined
    if (directory.isIdle(record))
      return Object.assign({ activity: directory.activityOf(uid) }, IDLE_STATISTICS, exclusion)
    const statistics = await new Promise<Result<QueueStatistics, QueueError>>((resolve) => {
      directory.get(record).statistics(resolve)
    })
    if (!statistics.ok) return undefined
    const queue = directory.observe(uid)
    const syncing = queue?.mirrors?.syncedCount
    const recent = directory.counts.trends.recent(uid)
    const deaths = directory.counts.deaths.of(uid)
    const isReplicated = record.settings.type === 'quorum' || record.mirrors.length > 0
    // A list may cover ten thousand queues, and a spread costs several times as much as `Object.assign`.
    return Object.assign(
      Object.assign({}, statistics.value, queue?.waits.facts(), queue?.deduplicationFacts),
      { activity: directory.activityOf(uid, statistics.value.stream?.activity) },
      contents ? queue?.contents() : undefined,
      syncing === undefined ? undefined : { syncing },
      queue?.mirrors?.isMovePaused === true ? { isMovePaused: true } : undefined,
      recent === undefined ? undefined : { recent },
      deaths === undefined ? undefined : { deaths },
      exclusion,
      isReplicated && queue !== undefined ? { replication: queue.replication() } : undefined,
    )
  }

  ledQueue(uid: QueueUid): LeaderQueueState | undefined {
    const queue = this.observedQueue(uid)
    return queue && sightOf(queue, this.#application.broker)
  }

  *ledQueues(): Iterable<LeaderQueueState> {
    const { broker } = this.#application
    for (const queue of broker.directory.observeActive()) yield sightOf(queue, broker)
  }

  queueActivity(): ReturnType<AppControl['queueActivity']> {
    const { openCount, counts } = this.#application.broker.directory
    return { openCount, dormantSessionBacklogs: counts.dormantBacklogs.sessionCount }
  }

  discards(wallMs: number): readonly Discards[] {
    return this.#application.broker.directory.counts.deaths.discards(wallMs)
  }

  expiredArrivals(wallMs: number): readonly ExpiredArrivals[] {
    return this.#application.broker.directory.counts.deaths.expiredArrivals(wallMs)
  }

  streamDamage(): readonly StreamDamageFacts[] {
    return this.#application.broker.directory.streams.damage()
  }

  unroutableLimit(source: QueueRecord): number {
    return this.#application.broker.directory.unroutable.capacityFor(source)
  }

  futureStreams(): readonly FutureStream[] {
    return this.#application.broker.directory.streams.futureStreams()
  }

  observedQueue(uid: QueueUid): ObservedQueue | undefined {
    return this.#ledHere(uid) && this.#application.broker.directory.observe(uid)
  }

  leaderQueue(uid: QueueUid): LeaderQueue | undefined {
    return this.#ledHere(uid) && this.#application.broker.directory.localQueue(uid)?.operator
  }

  messages(uid: QueueUid): MessagePeek | undefined {
    const record = this.#ledHere(uid)
    const { directory } = this.#application.broker
    return record === undefined || directory.isBlank(record) ? undefined : directory.localQueue(uid)?.operator.peek()
  }

  scanMessages(record: QueueRecord): ReturnType<AppControl['scanMessages']> {
    const { directory } = this.#application.broker
    return directory.isBlank(record) ? undefined : directory.scan(record.uid)
  }

  queueConsumers(record: QueueRecord): Promise<Result<readonly QueueConsumerFacts[], QueueError>> {
    return new Promise((resolve) => this.#application.broker.directory.get(record).consumers(resolve))
  }

  /** False if every queue of the cluster has reported that it is empty. */
  async mayHaveMessages(): Promise<boolean> {
    const { directory } = this.#application.broker
    for (const record of [...this.metadata.queues()]) {
      if (record.leader === this.#self && directory.isIdle(record)) continue
      const statistics = await new Promise<Result<QueueStatistics, QueueError>>((resolve) =>
        directory.get(record).statistics(resolve),
      )
      if (!statistics.ok) return true
      const { messagesReady, messagesUnacknowledged, messagesDelayed = 0, messagesDeadLettered = 0 } = statistics.value
      if (messagesReady + messagesUnacknowledged + messagesDelayed + messagesDeadLettered > 0) return true
    }
    return false
  }

  async deleteQueue(
    record: QueueRecord,
    options: { readonly ifUnused: boolean; readonly ifEmpty: boolean },
  ): Promise<Result<number, QueueError>> {
    const initiator = { actor: currentActor() }
    const queue = this.#application.broker.directory.get(record)
    const outcome = await new Promise<Result<number, QueueError>>((resolve) =>
      queue.delete({ ...options, initiator }, resolve),
    )
    if (!outcome.ok) reportRefusal(this, queueSubject('delete', record), outcome.error.kind)
    return outcome
  }

  purgeQueue(record: QueueRecord): Promise<Result<number, QueueError>> {
    return new Promise((resolve) => this.#application.broker.directory.get(record).purge(resolve))
  }

  /** A standby member is used most after a disaster, so its commands must not wait for the primary site. */
  #isPrimarySiteLost(): boolean {
    if (!this.isStandby || this.hasStandbyVoters) return false
    return !this.#application.metadata.status().members.some(({ reachable }) => reachable)
  }

  /** Undefined for every queue while the application stops, which ends the running jobs. */
  #ledHere(uid: QueueUid): QueueRecord | undefined {
    if (this.#isStopping) return undefined
    const record = this.metadata.queueByUid(uid)
    return record?.leader === this.#self ? record : undefined
  }
}

async function opened(opening: Promise<void>): Promise<Result<void, Unavailable>> {
  try {
    await opening
    return ok(undefined)
  } catch (error) {
    return fail({ kind: 'unavailable', text: Error.isError(error) ? error.message : String(error) })
  }
}

/** For a node whose start waits for the required feature flags. */
export function membershipControl(service: MetadataService): MembershipControl {
  return {
    get metadata() {
      return service.current
    },
    barrier: () => new Promise((resolve) => service.barrier((error) => resolve(error ? fail(error) : ok(undefined)))),
    forgetMember: (id) => new Promise((resolve) => service.forget(id, resolve, { actor: currentActor() })),
  }
}

/** Describes why a start is waiting. Undefined if it is not waiting for other nodes. */
export function awaitedBy({ service, waitsFor }: Booting, contacts: readonly Peer[]): string | undefined {
  return awaited(service, contacts) ?? (waitsFor === undefined ? undefined : `waiting for ${waitsFor}`)
}

/** The state of a queue that this node leads, for diagnosing why it grows. */
function sightOf(queue: ObservedQueue, { directory, transactions }: Broker): LeaderQueueState {
  const { record } = queue
  const numbers = queue.numbers()
  const trend = directory.counts.trends.of(queue.uid)
  const blocking = [...queue.blockingQueues, ...(transactions.of(queue.uid)?.blockingQueues ?? [])]
  return {
    record,
    numbers,
    trend,
    lacksConsumerCredit: queue.lacksConsumerCredit,
    isRateLimited: queue.isRateLimited(directory.publishing.clock.nowMs()),
    isOneServed: record.settings.singleActiveConsumer,
    lost: queue.lostMessages(),
    deadLetterArrivals: directory.counts.deaths.arrivalsOf(queue.uid),
    transactions: transactions.of(queue.uid)?.summary,
    blockingQueues: blocking.flatMap((uid) => directory.publishing.metadata.current.queueByUid(uid)?.name ?? []),
  }
}
