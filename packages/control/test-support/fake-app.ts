/** The running application of a `FakeNode`: real metadata, everything else in memory. */
import type {
  ChannelConsumerFacts,
  ChannelFacts,
  ConnectionFacts,
  ExchangeCount,
  LeaderQueue,
  ObservedQueue,
  QueueConsumerFacts,
  QueueContents,
  QueueError,
  QueueStatistics,
} from '@warren/broker'
import type { ForgetError, Unavailable } from '@warren/cluster'
import { fake } from '@warren/fakes'
import {
  fail,
  type Incarnation,
  type NodeId,
  type NodeName,
  ok,
  type QueueUid,
  RefusalHistory,
  type Result,
  type UserName,
} from '@warren/kernel'
import {
  type Command,
  type CommandOk,
  type DomainError,
  Metadata,
  type QueueRecord,
  validateCommand,
} from '@warren/model'
import { type AppControl, Jobs, LastSizes, type LeaderStatistics, TakenMessages } from '@warren/operations'
import type { Json } from '@warren/rpc'
import type { CarriedReport, ShovelStatus } from '@warren/shovel'
import { BACKGROUND_TIMERS } from '../../platform/src/node-clock.ts'

export const NAMES = { a: 'rabbit@a' as NodeName, b: 'rabbit@b' as NodeName, c: 'rabbit@c' as NodeName }
export const IDS = { a: 'id-a' as NodeId, b: 'id-b' as NodeId, c: 'id-c' as NodeId }

export const IDLE: QueueStatistics = {
  messagesReady: 0,
  messagesUnacknowledged: 0,
  messageBytesReady: 0,
  messageBytesUnacknowledged: 0,
  consumers: 0,
  published: 0,
  delivered: 0,
  acknowledged: 0,
  redelivered: 0,
  got: 0,
}

export class FakeApp implements AppControl {
  readonly incarnation = 1 as Incarnation
  metadata = new Metadata()
  get backup(): never {
    throw new Error('backups are tested on whole brokers')
  }
  #index = 0
  connections: ConnectionFacts[] = []
  channels: ChannelFacts[] = []
  consumers: ChannelConsumerFacts[] = []
  statistics = new Map<number, LeaderStatistics>()
  queueConsumerFacts: readonly QueueConsumerFacts[] = []
  queueError: QueueError | undefined
  deleted: { name: string; ifUnused: boolean; ifEmpty: boolean }[] = []
  purged: string[] = []
  closed: { serial: number | string; reason: string }[] = []
  unavailable: Unavailable | undefined
  forgotten: NodeId[] = []
  forgetError: ForgetError | undefined
  partitionList: ReturnType<AppControl['partitions']> = []
  quorumAdvice: string | undefined = undefined
  view(): ReturnType<AppControl['view']> {
    return { leader: NAMES.a, reaches: [NAMES.a, NAMES.b, NAMES.c], partition: null, misses_since: {}, way_out: null }
  }
  stopWaits = 0
  /** How the other node answers. */
  peer: (query: { readonly kind: string }) => Promise<Json> = () => Promise.reject(new Error('no answer'))

  /** Applies at once, as if alone. */
  do(command: Command): Result<CommandOk, DomainError> {
    this.#index += 1
    return this.metadata.apply(this.#index, {
      proposer: 'test',
      sequence: this.#index,
      floor: this.#index - 1,
      command,
    }).outcome
  }
  proposalRules(): ReturnType<AppControl['proposalRules']> {
    return { filters: [], countsAllVhosts: false }
  }

  readonly changes = { report(): void {} }

  async propose(command: Command): Promise<Result<CommandOk, DomainError | Unavailable>> {
    const valid = validateCommand(command)
    if (!valid.ok) return valid
    return this.unavailable === undefined ? this.do(valid.value) : fail(this.unavailable)
  }
  async barrier(): Promise<Result<void, Unavailable>> {
    return this.unavailable === undefined ? ok(undefined) : fail(this.unavailable)
  }
  ownFaults(): ReturnType<AppControl['ownFaults']> {
    return { isDeclaredDown: false, diskFailure: undefined }
  }

  health(): ReturnType<AppControl['health']> {
    return { state: 'healthy', part: undefined, isDemoted: false, syncMs: 0, oldestWriteMs: 0 }
  }

  peerLateness(): ReturnType<AppControl['peerLateness']> {
    return []
  }

  partitions(): ReturnType<AppControl['partitions']> {
    return this.partitionList
  }
  async askPeer(_id: NodeId, query: { readonly kind: string }): Promise<Result<Json, Unavailable>> {
    try {
      return ok(JSON.parse(JSON.stringify(await this.peer(query))) as Json)
    } catch (error) {
      return fail({ kind: 'unavailable', text: error instanceof Error ? error.message : String(error) })
    }
  }
  async forgetMember(id: NodeId): Promise<Result<void, ForgetError>> {
    this.forgotten.push(id)
    return this.forgetError === undefined ? ok(undefined) : fail(this.forgetError)
  }
  async login({ user, password }: Parameters<AppControl['login']>[0]): ReturnType<AppControl['login']> {
    const record = this.metadata.user(user as UserName) // Looked up.
    const isRight = password !== '' && record?.passwordHash === `hash of ${password}`
    return isRight ? ok(record) : fail({ kind: 'wrongPassword', user })
  }
  admit(): ReturnType<AppControl['admit']> {
    return fail({ kind: 'unknownUser', user: '' })
  }
  readonly servingBroker = undefined
  readonly streams = fake<AppControl['streams']>({ listStreamClients: () => [] })
  readonly memory = fake<AppControl['memory']>({})
  readonly dialer = fake<AppControl['dialer']>({})
  totals(): ReturnType<AppControl['totals']> {
    throw new Error('not asked by control commands')
  }
  scraped(): ReturnType<AppControl['scraped']> {
    throw new Error('not asked by control commands')
  }
  forgetLogins(): void {}
  exchangeCounts: readonly ExchangeCount[] = []
  /** The open connections by their sources of work. */
  readonly byWork = new Map()
  readonly clients: AppControl['clients'] = {
    extension: () => {
      throw new Error('the fake has no extensions')
    },
    connectionsByWork: () => this.byWork,
    eachConnection: () => this.connections,
    eachChannel: () => this.channels,
    listConsumers: () => this.consumers,
    listExchangeCounts: () => this.exchangeCounts,
    listLimitUsage: () => [],
    listSessions: () => undefined,
    listVhostUse: () => [],
    closeConnection: (serial, reason) => this.closed.push({ serial, reason }) > 0,
    forEachUnacked: () => undefined,
    listLateDeliveries: () => [],
    listWaitingPublishes: () => [],
    purgeWaitingPublishes: () => 0,
    refusalHistory: new RefusalHistory({ nowMs: () => 0, wallMs: () => 0 }),
  }
  lastLogins(): ReturnType<AppControl['lastLogins']> {
    return []
  }
  /** Why clients cannot come again, if they cannot. */
  openingError: Unavailable | undefined
  isOpenToClients = true

  closeToClients(): number {
    this.isOpenToClients = false
    return this.connections.length
  }
  isStandby = false
  hasStandbyVoters = false
  /** A test of a standby site replaces it. */
  standby = fake<AppControl['standby']>({ status: () => ({ alarms: [] }) })
  sitesChangedAtMs = 0
  readonly savedMessages = { list: noneSaved, republish: noneSaved, discard: noneSaved, keptCount: () => 0 }
  isSuspended = false
  async checkResources(): Promise<void> {}
  suspendListeners(): void {
    this.isSuspended = true
  }
  async resumeListeners(): Promise<Result<void, Unavailable>> {
    this.isSuspended = false
    return ok(undefined)
  }
  async openToClients(): Promise<Result<void, Unavailable>> {
    if (this.openingError !== undefined) return fail(this.openingError)
    this.isOpenToClients = true
    return ok(undefined)
  }
  /** What was asked of mirrors here, and how many it concerned. */
  readonly mirrorSyncs: string[] = []
  laggingMirrors = 0
  /** The queues that were prepared for a leader change, and their leaders at that time. */
  readonly handOvers: { readonly name: string; readonly leader: NodeId }[] = []
  /** The names of the queues without a consumer. Every other queue has one. */
  readonly unconsumed = new Set<string>()

  observedQueue(uid: QueueUid): ObservedQueue {
    const consumers = this.unconsumed.has(this.metadata.queueByUid(uid)?.name ?? '') ? 0 : 1
    return fake<ObservedQueue>({ numbers: () => ({ consumers }) })
  }
  leaderQueue(uid: QueueUid): LeaderQueue {
    const record = (action: string) => (): number => {
      this.mirrorSyncs.push(action)
      return this.laggingMirrors
    }
    const prepareHandOver = async (): Promise<void> => {
      const queue = this.metadata.queueByUid(uid)
      if (queue !== undefined) this.handOvers.push({ name: queue.name, leader: queue.leader })
    }
    return fake<LeaderQueue>({
      mirrors: { sync: record('sync'), cancelSync: record('cancel') },
      prepareHandOver,
    })
  }
  ledQueue(): undefined {}
  vhostAlarms(): readonly never[] {
    return []
  }
  unroutableLimit(): number {
    return 0
  }
  futureStreams(): readonly never[] {
    return []
  }

  discards(): readonly never[] {
    return []
  }

  expiredArrivals(): readonly never[] {
    return []
  }

  streamDamage(): readonly never[] {
    return []
  }
  queueActivity() {
    return { openCount: 0, dormantSessionBacklogs: 0 }
  }

  ledQueues(): Iterable<never> {
    return []
  }
  readonly jobs = new Jobs()
  readonly lastSizes = new LastSizes(() => true)
  readonly timers = BACKGROUND_TIMERS
  readonly taken = new TakenMessages(this.timers)
  shovelStatuses: readonly ShovelStatus[] = []
  carriedReport: CarriedReport = { sinceMs: 0, links: [] }
  readonly restartedShovels: string[] = []
  readonly federationLinks = { list: () => [], restart: () => false }
  readonly shovels: AppControl['shovels'] = {
    list: () => this.shovelStatuses,
    carried: () => this.carriedReport,
    restart: (_vhost, name) => {
      const isHere = this.shovelStatuses.some((shovel) => shovel.name === name)
      if (isHere) this.restartedShovels.push(name)
      return isHere
    },
  }
  messages(): undefined {}
  scanMessages(): undefined {}

  contents: QueueContents | undefined
  async queueStatistics(uid: QueueUid, contents: boolean): Promise<LeaderStatistics | undefined> {
    const statistics = this.statistics.get(uid)
    return statistics && { ...statistics, ...(contents && this.contents) }
  }
  async queueConsumers(): Promise<Result<readonly QueueConsumerFacts[], QueueError>> {
    return this.queueError === undefined ? ok(this.queueConsumerFacts) : fail(this.queueError)
  }
  async deleteQueue(
    record: QueueRecord,
    options: { readonly ifUnused: boolean; readonly ifEmpty: boolean },
  ): Promise<Result<number, QueueError>> {
    if (this.queueError !== undefined) return fail(this.queueError)
    this.deleted.push({ name: record.name, ...options })
    return ok(3)
  }
  async purgeQueue(record: QueueRecord): Promise<Result<number, QueueError>> {
    if (this.queueError !== undefined) return fail(this.queueError)
    this.purged.push(record.name)
    return ok(3)
  }
}

async function noneSaved() {
  return { entries: [], unanswered: [], isRepublishing: false }
}
