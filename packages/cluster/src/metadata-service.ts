/**
 * This node's seat in the cluster: drives Raft over the ports, keeps the local metadata replica, brings proposals to the
 * leader and their outcomes back, watches the peers. Synchronous: inputs are lane messages, store completions, timers
 * and calls; outputs are calls on the ports and the callers' callbacks. The simulator runs it as it is.
 *
 * M1 `propose`: `done` is called once, never inside the call. A success, or a domain error, was applied to the local
 *    replica before. 'unavailable' says nothing about whether the command takes effect.
 * M2 A command is applied at most once, however often it was sent: the state remembers (proposer, sequence).
 * M3 Outcomes come from the local apply only, never from the leader's answer: a node answers its client with a replica
 *    that shows the effect, and when all who serve clients show it (V1 in consensus/visibility).
 * M4 Events reach listeners in apply order, the same on every node, before the proposer's `done`.
 * M5 `barrier`: `done` without an error means that everything committed before the call is in the local replica.
 * M6 Only the Raft leader proposes nodeDown and changes of voters.
 *
 * A crash of the leader: its uncommitted proposals may be lost; each proposer sends again when it sees a new leader. A
 * lost answer: the proposer applies the entry when it arrives by replication, the answer only stopped it from sending
 * again early. A crash of the proposer: its proposals may be applied later, for nobody. A partition: the minority's
 * proposals and barriers fail at their deadline.
 */
import { fail, type Lineage, type NodeId, type Result } from '@warren/kernel'
import { type Command, drawLineage, FEATURE_FLAG_NAMES, FOUNDING_LINEAGE, type Metadata } from '@warren/model'
import { type LoneStart, MetadataReplica } from './consensus/metadata-replica.ts'
import { whyNotForced } from './consensus/recovered-node.ts'
import { type ClusterHost, makeClusterHost } from './host/cluster-host.ts'
import type { Alarm, OwnVitals, Peer, PeerVitals } from './interfaces/control.ts'
import {
  type BarrierDone,
  type ClusterSettings,
  type ClusterStatus,
  DEFAULT_CLUSTER_SETTINGS,
  type EventsListener,
  type MetadataAccess,
  type ProposeDone,
  type RequestDone,
  type RequestHandler,
} from './interfaces/metadata-access.ts'
import { subscribe, type Unsubscribe } from './interfaces/subscription.ts'
import { stopGracefully } from './membership/graceful-stop.ts'
import { LeaderDuties } from './membership/leader-duties.ts'
import { type ForgetError, forgetMember } from './membership/membership-client.ts'
import { MembershipCoordinator } from './membership/membership-coordinator.ts'
import { MembershipDoubt } from './membership/membership-doubt.ts'
import { type DeclaredDown, OwnStanding } from './membership/own-standing.ts'
import { type StartRefusal, StartUp } from './membership/start-up.ts'
import { IsolationDetector } from './partition/isolation-detector.ts'
import { PartitionMonitor } from './partition/partition-monitor.ts'
import { type PartitionEvent, PartitionNews } from './partition/partition-news.ts'
import { fullDisk } from './peers/full-disk.ts'
import { PeerWatch } from './peers/peer-watch.ts'
import type { MetadataServiceOptions } from './service-options.ts'
import { Ticker } from './ticker.ts'

const CUT_OFF_TEXT = 'no majority of the disc nodes can be reached'
const PARTED = { kind: 'unavailable', text: 'the other side of a partition may know of it' } as const
const NO_VITALS: OwnVitals = { connections: 0, alarms: [] }
const TICKS_OWED_MAX = 20 // Two election times: a leader that slept this long has been replaced for certain.

export class MetadataService implements MetadataAccess {
  readonly #options: MetadataServiceOptions
  readonly #settings: ClusterSettings
  readonly #watch: PeerWatch
  readonly #replica: MetadataReplica
  readonly #host: ClusterHost
  readonly #coordinator: MembershipCoordinator
  readonly #duties: LeaderDuties
  readonly #doubt: MembershipDoubt
  readonly #standing: OwnStanding
  readonly #partition: PartitionMonitor
  readonly #isolation: IsolationDetector
  readonly #ticker: Ticker
  readonly #leaderListeners = new Set<(leader: NodeId | undefined) => void>()
  readonly #partitionNews: PartitionNews
  #startUp: StartUp | undefined = undefined
  #state: 'new' | 'started' | 'stopping' | 'stopped' = 'new'

  constructor(options: MetadataServiceOptions) {
    const { self, contacts, lanes, clock, timers } = options
    const log = options.log.scope('cluster')
    this.#options = options
    this.#settings = { ...DEFAULT_CLUSTER_SETTINGS, ...options.settings }
    this.#standing = new OwnStanding({ self, metadata: () => this.#replica.metadata, log })
    this.#watch = new PeerWatch({
      self,
      contacts,
      metadata: () => this.#replica.metadata,
      lanes,
      clock,
      timers,
      log,
      heartbeatMs: this.#settings.heartbeatMs,
      onRaftMessage: (message) => this.#replica.step(message),
      onVisibilityMessage: (from, message) => this.#replica.visibility.receive(from, message),
      lineage: () => this.#replica.lineage,
      ownVitals: () => this.#ownVitals(),
    })
    this.#replica = this.#createReplica()
    this.#host = makeClusterHost({
      ...options,
      log,
      replica: this.#replica,
      watch: this.#watch,
      ownVitals: () => this.#ownVitals(),
      goAlone: (lineage, apart) => this.#goAlone(lineage, { forgotten: [], apart }),
      isStopping: (node, incarnation) => this.#coordinator.isStopping(node, incarnation),
      isYielding: () => this.#partition.isYielding,
      isParted: () => this.#partition.others().length > 0,
    })
    this.#watch.onReachable((node, isReachable) => {
      if (isReachable || node !== this.leaderId) return
      this.#replica.node.leaderGone() // Its process has ended, or it is silent for much longer than an election takes.
      this.#replica.wake()
    })
    const { tickMs } = this.#settings
    this.#ticker = new Ticker({ clock, timers, tickMs, onTick: (nowMs, owed) => this.#tick(nowMs, owed) })
    this.#coordinator = new MembershipCoordinator(this.#host)
    this.#isolation = new IsolationDetector(self.id, this.#watch.detector, this.#settings.heartbeatMs)
    this.#duties = new LeaderDuties(this.#host)
    this.#doubt = new MembershipDoubt(this.#host, () => this.#standing.declareDown('removed'))
    this.#partitionNews = new PartitionNews({
      self,
      standing: this.#standing,
      startUp: () => this.#startUp,
      refusing: () => this.#replica.failPending(CUT_OFF_TEXT),
    })
    this.#partition = new PartitionMonitor(
      this.#host,
      options.partitionHandling ?? { kind: 'auto' },
      this.#partitionNews,
    )
  }

  #createReplica(): MetadataReplica {
    const { self, store, recovery, lanes, clock, timers, random, log, lineage, onFailure } = this.#options
    return new MetadataReplica({
      self,
      store,
      recovery,
      requests: this.#watch.requests,
      clock,
      timers,
      random,
      log: log.scope('raft'),
      settings: this.#settings,
      lineage: lineage ?? FOUNDING_LINEAGE,
      isOfOurs: (node) => this.#watch.isReachable(node),
      fullDisk: () => fullDisk(this.#replica.metadata, (node) => this.#alarmsOf(node)),
      send: (message) => lanes.send(message.to as NodeId, { kind: 'raft', lineage: this.#replica.lineage, message }),
      tell: (node, message) => lanes.send(node, message),
      membersChanged: () => this.#membersChanged(),
      leaderChanged: (leader) => {
        for (const listener of this.#leaderListeners) listener(leader)
      },
      onFailure: (error) => {
        this.#halt()
        onFailure(error)
      },
    })
  }

  get metadata(): Metadata {
    return this.#replica.metadata
  }

  get isLeader(): boolean {
    return this.#replica.node.role === 'leader'
  }

  get leaderId(): NodeId | undefined {
    return this.#replica.node.leader as NodeId | undefined
  }

  /**
   * Dials the peers and takes part in Raft. `done` once the local replica has caught up with what was committed when the
   * start began, or why that cannot be. After a refusal: `stop`.
   */
  start(timeoutMs: number, done: (started: Result<undefined, StartRefusal>) => void): void {
    const { random, forced } = this.#options
    this.#state = 'started'
    this.#watch.start()
    this.#replica.start()
    if (forced !== undefined) this.#force(drawLineage(random), forced.forget)
    this.#ticker.start()
    this.#startUp = new StartUp(this.#host, timeoutMs, (started) => {
      this.#startUp = undefined
      if (started.ok) {
        this.#standing.caughtUp()
        this.#watch.settled()
      }
      done(started)
    })
  }

  /** Tells the cluster that this node serves from now on, with its addresses; after `start` succeeded. */
  announce(done: ProposeDone): void {
    const { id, incarnation, host, clusterPort, amqpPort, version } = this.#options.self
    const hears = this.#watch.heard()
    const { featureFlags = FEATURE_FLAG_NAMES } = this.#options.self
    const facts = { host, clusterPort, amqpPort, version, hears, featureFlags }
    this.propose({ kind: 'nodeUp', node: id, incarnation, ...facts }, (outcome) => {
      if (outcome.ok) this.#standing.announced()
      done(outcome)
    })
  }

  /** Hands over what it can, then takes no more part in anything. `done` within ten seconds. */
  stop(done: () => void): void {
    this.#startUp?.stop()
    // Nobody waits for word of a node that was taken out, and no leader would answer it.
    if (this.#state !== 'started' || this.#standing.isRemoved) {
      this.#halt()
      this.#options.timers.soon(done)
      return
    }
    this.#state = 'stopping'
    this.#standing.stop()
    stopGracefully(this.#host, () => {
      this.#halt()
      done()
    })
  }

  propose(command: Command, done: ProposeDone): void {
    if (this.#partitionNews.isRefusing)
      this.#options.timers.soon(() => done(fail({ kind: 'unavailable', text: CUT_OFF_TEXT })))
    else this.#filter(0, command, done)
  }

  #filter(at: number, command: Command, done: ProposeDone): void {
    const filter = this.#options.proposalFilters?.[at]
    if (filter === undefined) this.#replica.propose(command, done)
    else filter(command, done, { metadata: this.metadata, propose: (next, then) => this.#filter(at + 1, next, then) })
  }

  barrier(done: BarrierDone): void {
    if (this.#partitionNews.isRefusing)
      this.#options.timers.soon(() => done({ kind: 'unavailable', text: CUT_OFF_TEXT }))
    else this.#replica.barrier(done)
  }

  whenSeen(done: BarrierDone): void {
    this.#replica.visibility.whenSeen(done)
  }

  /** Whether all that any node has answered to its clients is in the local replica now. `nowMs`: by the service's clock; cheap. */
  isCurrent(nowMs: number): boolean {
    return this.#replica.visibility.isCurrent(nowMs)
  }

  /**
   * Whether requests of clients may be carried out now; else they wait. A node that is cut off serves as its policy says, current or
   * not; where that sends the clients away, they may say goodbye.
   */
  mayServe(nowMs: number): boolean {
    return this.isCurrent(nowMs) || this.#partition.isCutOff || this.#partition.isPaused
  }

  confirmAbsence(done: BarrierDone): void {
    this.barrier((error) => done(error ?? (this.metadata.apart.length > 0 ? PARTED : undefined)))
  }

  onEvents(listener: EventsListener): Unsubscribe {
    return this.#replica.onEvents(listener)
  }

  onRestored(listener: (metadata: Metadata) => void): Unsubscribe {
    return this.#replica.onRestored(listener)
  }

  /** All members with their addresses, this node too, whenever they changed: kept as the next start's `contacts`. */
  onMembers(listener: (members: readonly Peer[]) => void): Unsubscribe {
    return this.#watch.onMembers(listener)
  }

  /** As this node sees it; undefined: none, so nothing can be committed or confirmed by a barrier from here. */
  onLeader(listener: (leader: NodeId | undefined) => void): Unsubscribe {
    return subscribe(this.#leaderListeners, listener)
  }

  /**
   * The cluster has taken this node for dead, or taken it out, although it runs: its queues have passed to others. This
   * incarnation never comes back; stop the application, and start it anew unless it was taken out. Called once.
   */
  onDeclaredDown(listener: (reason: DeclaredDown) => void): Unsubscribe {
    return this.#standing.onDeclaredDown(listener)
  }

  /** What a partition asks of the application; see PartitionEvent. */
  onPartition(listener: (event: PartitionEvent) => void): Unsubscribe {
    return this.#partitionNews.listen(listener)
  }

  /** A disc node is heard (or this is one): where none is, nothing durable may be confirmed. */
  get reachesDisc(): boolean {
    return this.#partition.reachesDisc
  }

  /** What a member that is heard last said of itself. */
  vitals(node: NodeId): PeerVitals | undefined {
    return node === this.#options.self.id ? this.#ownVitals() : this.#watch.vitals(node)
  }

  /** What this node says of itself has changed, and the others are to hear it now. */
  tellVitals(): void {
    this.#watch.beat()
  }

  request(node: NodeId, name: string, payload: Uint8Array, done: RequestDone, timeoutMs?: number): void {
    this.#watch.requests.request(node, name, payload, done, timeoutMs)
  }

  handle(name: string, handler: RequestHandler): void {
    this.#watch.requests.handle(name, handler)
  }

  reachable(node: NodeId, as?: number): boolean {
    return this.#watch.isReachable(node, as)
  }

  /** This node has been cut off from the majority, which is about to declare it down. Called once for each cut. */
  onIsolated(listener: () => void): Unsubscribe {
    return this.#isolation.listen(listener)
  }

  onReachable(listener: (node: NodeId, reachable: boolean) => void): Unsubscribe {
    return this.#watch.onReachable(listener)
  }

  /** Takes a member out whose application is stopped (forget_cluster_node). */
  forget(node: NodeId, done: (forgotten: Result<undefined, ForgetError>) => void): void {
    forgetMember(this.#host, node, done)
  }

  status(): ClusterStatus {
    const [replica, partition] = [this.#replica, this.#partition]
    const { node, metadata, appliedIndex } = replica
    const members = Array.from(metadata.members(), (record) => ({ record, reachable: this.reachable(record.id) }))
    return {
      self: this.#options.self.id,
      leader: node.leader as NodeId | undefined,
      raftRole: node.role,
      term: node.term,
      commitIndex: node.commitIndex,
      appliedIndex,
      lastIndex: node.lastIndex,
      snapshotIndex: node.firstIndex - 1,
      commitLatencyMs: replica.commitLatencyMs,
      voters: node.configuration.voters as readonly NodeId[],
      clusterName: metadata.clusterName,
      lineage: replica.appliedLineage,
      isPaused: partition.isPaused,
      servesAlone: partition.servesAlone,
      partitioned: partition.others().map(({ id }) => id),
      wayOut: partition.wayOut,
      members,
    }
  }

  #membersChanged(): void {
    this.#watch.membersChanged()
    this.#standing.membersChanged()
  }

  #force(lineage: Lineage, forgotten: readonly NodeId[]): void {
    const log = this.#options.log.scope('cluster')
    const obstacle = whyNotForced(this.#replica.node.lastIndex > 0 && this.#replica.isWhole, this.#options.recovery)
    if (obstacle === undefined) {
      log.warn('this node goes on alone, as it was told', { from: this.#replica.lineage, to: lineage, forgotten })
      this.#goAlone(lineage, { forgotten, takesOver: true })
    } else log.error('the start cannot be forced', { reason: obstacle })
  }

  #goAlone(lineage: Lineage, how: LoneStart): void {
    this.#replica.goAlone(lineage, how)
    this.#watch.beat() // Before the first Raft message of the new history.
  }

  #ownVitals(): PeerVitals {
    const { lineage, metadata } = this.#replica
    const hears = this.#watch.heard().map(({ node }) => node)
    const { vitals = () => NO_VITALS } = this.#options
    return { lineage, generation: metadata.lineages.length, isRunning: this.#standing.isAnnounced, hears, ...vitals() }
  }

  #alarmsOf(node: NodeId): readonly Alarm[] | undefined {
    if (node === this.#options.self.id) return this.#options.vitals?.().alarms
    return this.reachable(node) ? this.#watch.vitals(node)?.alarms : undefined
  }

  #tick(nowMs: number, owed: number): void {
    // A leader that did not run for a while (suspended, or a long turn) must find out that it may have been replaced before
    // it acts on anything; for a follower the same time says only that it was deaf.
    const ticks = this.isLeader ? Math.max(1, Math.min(owed, TICKS_OWED_MAX)) : 1
    this.#replica.tick(nowMs, ticks)
    this.#watch.tick(nowMs)
    this.#coordinator.tick(nowMs)
    this.#duties.tick()
    if (this.#state !== 'started') return
    this.#isolation.tick(nowMs, this.#replica.node.configuration.voters as readonly NodeId[], this.isCurrent(nowMs))
    this.#partition.tick(nowMs, this.#standing.isAnnounced)
    if (this.#standing.isStarted) this.#doubt.tick(nowMs)
  }

  #halt(): void {
    if (this.#state === 'stopped') return
    this.#state = 'stopped'
    this.#standing.stop()
    this.#ticker.stop()
    this.#replica.stop()
    this.#watch.stop()
  }
}
