/**
 * This node's part in the cluster: runs Raft over the ports, maintains the local metadata replica, forwards proposals
 * to the leader and monitors the peers. It is synchronous, so the simulator runs it unchanged: inputs are lane
 * messages, store completions, timers and calls; outputs are calls to the ports and callbacks.
 *
 * METADATA-1 `propose` calls `done` once, never inside the call. A success or a domain error from the log has been
 * applied to the local replica by then. After 'unavailable', the command may or may not take effect.
 * METADATA-2 A command is applied at most once, however often it was sent: the state records (proposer, sequence).
 * METADATA-3 Outcomes come from the local apply, never from the leader's response. A client gets its response only when
 * the change is visible on this node and on all others that serve clients (VISIBLE-1 in consensus/visibility).
 * METADATA-4 Listeners receive events in apply order, which is the same on every node, before the proposer's `done`.
 * METADATA-5 When `barrier` succeeds, the local replica has everything that was committed before the call.
 * METADATA-6 Only the Raft leader changes the voters or declares another node down or unreachable.
 *
 * Failures:
 * - The leader crashes: its uncommitted proposals may be lost, so each proposer resends them to the new leader.
 * - A response is lost: the proposer still applies the entry when it is replicated. It may send a harmless duplicate.
 * - The proposer crashes: its proposals may still be applied, with no caller to notify.
 * - A partition: proposals and barriers on the minority side fail at their deadline.
 */

import { fail, type Lineage, type Log, type NodeId, type QueueUid, type Result } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, FOUNDING_LINEAGE, type Initiator, type Metadata } from '@warren/model'
import type { Message } from '@warren/raft'
import { clusterStatus } from './cluster-status.ts'
import { logHistoryOf } from './consensus/log-history.ts'
import { type LineageStart, MetadataReplica } from './consensus/metadata-replica.ts'
import { newContactsOf } from './consensus/recovered-node.ts'
import { Demotions } from './health/demotions.ts'
import { HealthWatch } from './health/health-watch.ts'
import { type ClusterHost, makeClusterHost } from './host/cluster-host.ts'
import { forceStart } from './host/forced-start.ts'
import { acknowledgesUnstored, fullDisk } from './host/full-disk.ts'
import { LocalVitals } from './host/local-vitals.ts'
import type { Heartbeat, Peer, PeerMismatch, PeerVitals } from './interfaces/control.ts'
import type { MemberHealth } from './interfaces/health.ts'
import type { DataLanes } from './interfaces/lane.ts'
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
import { Absences, absenceTimeoutMs } from './membership/absences.ts'
import { isAboutToFollow } from './membership/follow-lineage.ts'
import { stopAsStandby, stopGracefully } from './membership/graceful-stop.ts'
import { IntactMajority } from './membership/intact-majority.ts'
import { LeaderDuties } from './membership/leader-duties.ts'
import { MembershipCheck } from './membership/membership-check.ts'
import { type ForgetError, forgetMember } from './membership/membership-client.ts'
import { MembershipCoordinator } from './membership/membership-coordinator.ts'
import { OwnLabels } from './membership/own-labels.ts'
import { type DeclaredDown, OwnStanding } from './membership/own-standing.ts'
import { RequiredFlags } from './membership/required-flags.ts'
import { type StartRefusal, StartUp } from './membership/start-up.ts'
import { IsolationDetector } from './partition/isolation-detector.ts'
import { PartitionMonitor } from './partition/partition-monitor.ts'
import { type PartitionEvent, PartitionNotifier } from './partition/partition-notifier.ts'
import { PeerWatch } from './peers/peer-watch.ts'
import { PromotionCount } from './peers/promotion-count.ts'
import { proposeThrough } from './proposal-filters.ts'
import type { PromotionRequest, PromotionResult } from './protocol/promotion-messages.ts'
import { ReplicaRebuilder } from './replicas/replica-rebuilder.ts'
import type { MetadataServiceOptions } from './service-options.ts'
import { ComparedLanes } from './sites/compared-lanes.ts'
import { appendLogMarker } from './sites/log-marker.ts'
import { StandbyMember } from './sites/standby-member.ts'
import { Ticker } from './ticker.ts'

const CUT_OFF_TEXT = 'no majority of the disc nodes can be reached'
const PARTITIONED = { kind: 'unavailable', text: 'the object may exist on the other side of a partition' } as const
const TICKS_OWED_MAX = 20 // The longest election timeout. A leader that was suspended for this long has been replaced.

export class MetadataService implements MetadataAccess {
  readonly #options: MetadataServiceOptions
  readonly #settings: ClusterSettings
  readonly #promotions: PromotionCount
  readonly #watch: PeerWatch
  readonly #replica: MetadataReplica
  readonly #vitals: LocalVitals
  readonly #host: ClusterHost
  readonly #coordinator: MembershipCoordinator
  readonly #absences: Absences
  readonly #duties: LeaderDuties
  readonly #health: HealthWatch
  readonly #demotions: Demotions
  readonly #labels: OwnLabels
  readonly #rebuilder: ReplicaRebuilder
  readonly #membershipCheck: MembershipCheck
  readonly #standing: OwnStanding
  readonly #standby: StandbyMember
  readonly #partition: PartitionMonitor
  readonly #isolation: IsolationDetector
  readonly #ticker: Ticker
  readonly majority: IntactMajority
  readonly requiredFlags: RequiredFlags
  readonly pair: Pick<PartitionMonitor['pair'], 'isReady'>
  readonly #leaderListeners = new Set<(leader: NodeId | undefined) => void>()
  readonly #partitionNotifier: PartitionNotifier
  #startUp: StartUp | undefined = undefined
  /** The latest term in which this node has sent heartbeats as the leader. */
  #describedTerm = 0
  #state: 'new' | 'started' | 'stopping' | 'stopped' = 'new'

  constructor(options: MetadataServiceOptions) {
    const { self, clock, timers } = options
    const log = options.log.scope('cluster')
    this.#options = options
    this.#settings = { ...DEFAULT_CLUSTER_SETTINGS, ...options.settings }
    this.#standing = new OwnStanding({ self, metadata: () => this.#replica.metadata, log })
    this.#promotions = new PromotionCount({
      stored: options.promotions ?? {},
      lineage: () => this.#replica.lineage,
      metadata: () => this.#replica.metadata,
      onOutranked: () => this.#outranked(),
    })
    this.#watch = this.#createWatch(log)
    this.#replica = this.#createReplica()
    this.#vitals = this.#createVitals()
    this.#host = makeClusterHost({
      ...options,
      log,
      replica: this.#replica,
      watch: this.#watch,
      promotions: this.#promotions,
      ownVitals: () => this.#vitals.current(),
      isDiskFull: (node) => this.#vitals.isDiskFull(node),
      startOwnLineage: (lineage, others) => this.#startOwnLineage(lineage, { forgotten: [], ...others }),
      promoteSite: (lineage, unreachable, initiator) => this.#promote(lineage, unreachable, initiator),
      isStopping: (node, incarnation) => this.#coordinator.isStopping(node, incarnation),
      isYielding: () => this.#partition.isYielding,
      isSeparate: (lineage) => this.#partition.isSeparate(lineage),
      isPartitioned: () => this.#partition.membersOfOtherLineages().length > 0,
    })
    this.#watch.onReachable((node, isReachable) => {
      if (isReachable || node !== this.leaderId) return
      // The leader's process has ended, or it has been unreachable for longer than an election takes.
      this.#replica.node.leaderGone()
      this.#replica.wake()
    })
    const { tickMs } = this.#settings
    const isAlone = (): boolean => this.isLeader && this.#standing.isAnnounced && this.#watch.peers().length === 0
    this.#ticker = new Ticker({ clock, timers, tickMs, isAlone, onTick: (nowMs, owed) => this.#tick(nowMs, owed) })
    this.#coordinator = new MembershipCoordinator(this.#host, () => this.#partition.startsLineages)
    this.#isolation = new IsolationDetector(self.id, this.#watch.detector, this.#watch.settings)
    this.#absences = new Absences(this.#host, () => absenceTimeoutMs(this.#settings, this.#watch.settings))
    this.#duties = new LeaderDuties(this.#host, this.#absences, () => this.#partition.startsLineages)
    this.#health = new HealthWatch(this.#host, { ...options, sendHeartbeats: () => this.#watch.beat() })
    this.#demotions = new Demotions(this.#host, this.#health)
    this.majority = new IntactMajority(this.#host, (by) => this.#partitionNotifier.superseded(by))
    this.requiredFlags = new RequiredFlags(this.#host)
    this.#labels = new OwnLabels(this.#host)
    this.#rebuilder = new ReplicaRebuilder(this, options.rebuild ?? {}, log)
    this.#membershipCheck = new MembershipCheck(this.#host, () => this.#standing.declareDown('removed'))
    this.#standby = new StandbyMember(this.#host, {
      onCutOff: () => this.#replica.failPending(CUT_OFF_TEXT),
      checkStart: options.checkStandbyStart,
      onRestored: () => this.#standing.declareDown('down'),
    })
    this.#partitionNotifier = new PartitionNotifier({
      standing: this.#standing,
      startUp: () => this.#startUp,
      refusing: () => this.#replica.failPending(CUT_OFF_TEXT),
    })
    const { partitionHandling = { kind: 'auto' } } = options
    this.#partition = new PartitionMonitor(this.#host, partitionHandling, this.#partitionNotifier)
    this.pair = this.#partition.pair
  }

  #createWatch(log: Log): PeerWatch {
    const { self } = this.#options
    return new PeerWatch({
      ...this.#options,
      metadata: () => this.#replica.metadata,
      log,
      heartbeatMs: this.#settings.heartbeatMs,
      formerHeartbeatMs: this.#options.formerHeartbeatMs,
      startsLineages: () => this.#startUp === undefined && self.role === 'disc' && this.#partition.startsOwnLineages,
      tickMs: this.#settings.tickMs,
      isCurrentWith: (peer, nowMs) => this.#partition.pair.includes(peer) && this.isCurrent(nowMs),
      onRaftMessage: (message) => this.#replica.step(message),
      onVisibilityMessage: (from, message) => this.#replica.visibility.receive(from, message),
      onVitals: (vitals) => {
        this.#health.received(vitals.health)
        this.#promotions.learn(vitals)
      },
      onHeartbeat: this.#options.onHeartbeat,
      onLoss: () => this.#duties.checkMembers(),
      lineage: () => this.#replica.lineage,
      ownVitals: () => this.#vitals.current(),
      history: () => logHistoryOf(this.#replica.node, this.#replica),
      onDivergedLeader: (leader, heartbeat) => this.#divergedFrom(leader, heartbeat),
    })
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
      leases: this.#watch.settings,
      mayBeLeftBehind: () => this.#partition.pair.mayBeLeftBehind,
      lineage: lineage ?? FOUNDING_LINEAGE,
      isSameLineage: (node) => this.#watch.isReachable(node),
      fullDisk: () => fullDisk(this.#host),
      mayWriteBehind: () => this.#health.mayWriteBehind,
      send: (message) => this.#sendRaftMessage(message),
      tell: (node, message) => lanes.send(node, message),
      membersChanged: () => this.#membersChanged(),
      leaderChanged: (leader) => {
        for (const listener of this.#leaderListeners) listener(leader)
        this.#duties.checkMembers()
      },
      onFailure: (error) => {
        this.#halt()
        onFailure(error)
      },
    })
  }

  #createVitals(): LocalVitals {
    return new LocalVitals({
      replica: this.#replica,
      store: this.#options.store,
      watch: this.#watch,
      promotions: this.#promotions,
      isRunning: () => this.#standing.isAnnounced,
      awaitsFlags: () => this.requiredFlags.awaited !== undefined && !this.#host.isStandby(this.#options.self.id),
      health: () => this.#health.reportOf(this.#options.self.id),
      applicationLoad: () => this.#options.vitals?.(),
    })
  }

  get current(): Metadata {
    return this.#replica.metadata
  }

  get isLeader(): boolean {
    return this.#replica.node.role === 'leader'
  }

  /** Whether the node has started as a standby member. It does not change until the service stops (LEARNER-5). */
  get isStandby(): boolean {
    return this.#standing.isStandby
  }

  get timing(): Pick<PeerWatch, 'settings' | 'clockAheadMs' | 'setHeartbeatMs'> {
    return this.#watch
  }

  get leaderId(): NodeId | undefined {
    return this.#replica.node.leader as NodeId | undefined
  }

  /**
   * Dials the peers and starts Raft. Calls `done` when the local replica has everything that was committed before the
   * start, or with the reason why it cannot. A standby member needs only its own log. After a refusal, the caller must call `stop`.
   */
  start(timeoutMs: number, done: (started: Result<undefined, StartRefusal>) => void): void {
    const { forced, contacts, recovery } = this.#options
    this.#state = 'started'
    this.#watch.start()
    this.majority.start(contacts.length)
    this.#replica.start()
    if (forced !== undefined) forceStart(this.#host, recovery, forced, this.#startOwnLineage.bind(this))
    this.#ticker.start()
    const needsLeader = forced !== undefined || this.#options.hasLostHistory === true
    this.#standby.isMerging = this.#options.hasLostHistory === true
    const how = { newContacts: newContactsOf(recovery, contacts), timeoutMs, needsLeader }
    this.#startUp = new StartUp(this.#host, this.requiredFlags, how, (started) => {
      this.#startUp = undefined
      if (started.ok) {
        this.#standing.caughtUp()
        this.#watch.settled()
        this.#watch.beat() // The standby members must compare the current log before the data lanes open (DIVERGENCE-3).
      }
      done(started)
    })
  }

  /** With `hasLostHistory`, must be called once the definitions of that history have been merged (LEARNER-6). */
  definitionsMerged(): void {
    this.#standby.isMerging = false
  }

  /** Proposes nodeUp with this node's addresses. Must be called after `start` has succeeded, unless `isStandby`. */
  announce(done: ProposeDone): void {
    const { id, incarnation, host, clusterPort, amqpPort, version } = this.#options.self
    const reachableNodes = this.#watch.reachablePeers()
    const { featureFlags = FEATURE_FLAG_NAMES } = this.#options.self
    const facts = { host, clusterPort, amqpPort, version, reachableNodes, featureFlags }
    this.#labels.publish() // Before nodeUp, which places mirrors on this node.
    this.propose({ kind: 'nodeUp', node: id, incarnation, ...facts }, (outcome) => {
      if (outcome.ok) this.#standing.announced()
      done(outcome)
    })
  }

  /** Stops gracefully if possible. Calls `done` within ten seconds. */
  stop(done: () => void): void {
    this.#startUp?.stop()
    // A removed node has nothing to hand over, and no leader would respond to it.
    if (this.#state !== 'started' || this.#standing.isRemoved) {
      this.#halt()
      this.#options.timers.soon(done)
      return
    }
    this.#state = 'stopping'
    this.#standing.stop()
    const stop = this.isStandby || this.#host.isStandby(this.#options.self.id) ? stopAsStandby : stopGracefully
    stop(this.#host, () => {
      this.#halt()
      done()
    })
  }

  propose(command: Command, done: ProposeDone, initiator?: Initiator): void {
    const { timers, proposalFilters = [], isStarting } = this.#options
    const guarded = isStarting?.() === true ? done : this.#partition.pair.guardRevocation(command, done)
    if (this.#isCutOff) timers.soon(() => done(fail({ kind: 'unavailable', text: CUT_OFF_TEXT, isNotSubmitted: true })))
    else proposeThrough(proposalFilters, this.#replica, command, guarded, initiator)
  }

  /** See `appendLogMarker`. */
  markLog(): boolean {
    return this.#state === 'started' && appendLogMarker(this.#host)
  }

  barrier(done: BarrierDone): void {
    if (this.#isCutOff) this.#options.timers.soon(() => done({ kind: 'unavailable', text: CUT_OFF_TEXT }))
    else this.#replica.barrier(done)
  }

  whenVisible(done: BarrierDone): void {
    this.#replica.visibility.whenVisible(done)
  }

  /** Whether the local replica has every change acknowledged to any client. Cheap; `nowMs` is the service's clock. */
  isCurrent(nowMs: number): boolean {
    return !this.isStandby && this.#replica.visibility.isCurrent(nowMs) // A standby member holds no lease.
  }

  /**
   * Whether client requests may be handled now; otherwise they wait. A node without a quorum follows its partition
   * policy even if it is not current, and a paused node still lets its clients close their connections.
   */
  mayServe(nowMs: number): boolean {
    return this.isCurrent(nowMs) || this.#partition.isCutOff || this.#partition.isPaused
  }

  get ownDisk(): MetadataAccess['ownDisk'] {
    return this.#health
  }

  isStored(uid: QueueUid): boolean {
    return this.#replica.storeProgress.isStored(uid)
  }

  confirmAbsence(done: BarrierDone): void {
    this.barrier((error) => done(error ?? (this.current.apart.length > 0 ? PARTITIONED : undefined)))
  }

  onEvents(listener: EventsListener, onNoEvents?: () => void): Unsubscribe {
    return this.#replica.onEvents(listener, onNoEvents)
  }

  onRestored(listener: (metadata: Metadata) => void): Unsubscribe {
    return this.#replica.onRestored(listener)
  }

  /** Reports all members, including this node, whenever they change. They are the `contacts` of the next start. */
  onMembers(listener: (members: readonly Peer[]) => void): Unsubscribe {
    return this.#watch.onMembers(listener)
  }

  /** Reports the leader as this node sees it. While it is undefined, proposals and barriers cannot complete. */
  onLeader(listener: (leader: NodeId | undefined) => void): Unsubscribe {
    return subscribe(this.#leaderListeners, listener)
  }

  /**
   * Reports, once, that the cluster has ended this incarnation, removed the node or changed the primary site. The
   * application must stop, and restart unless the node was removed. An absence from which the node may return is not reported.
   */
  onDeclaredDown(listener: (reason: DeclaredDown) => void): Unsubscribe {
    return this.#standing.onDeclaredDown(listener)
  }

  onPartition(listener: (event: PartitionEvent) => void): Unsubscribe {
    return this.#partitionNotifier.listen(listener)
  }

  /** Whether this node is a disc node or can reach one. Otherwise nothing durable may be confirmed. */
  get reachesDisc(): boolean {
    return this.#partition.reachesDisc
  }

  /** The last vitals of a reachable member. */
  vitals(node: NodeId): PeerVitals | undefined {
    return node === this.#options.self.id ? this.#vitals.current() : this.#watch.vitals(node)
  }

  /** The data lanes that the broker may use. Must be called after `start` has succeeded. */
  guardLanes(lanes: DataLanes): DataLanes {
    return this.isStandby ? new ComparedLanes(lanes, this.#watch) : lanes
  }

  /** Sends heartbeats now, so that the peers learn of changed vitals at once. */
  sendVitals(): void {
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

  reachablePeers(): ReturnType<PeerWatch['reachablePeers']> {
    return this.#watch.reachablePeers()
  }

  /** Why a peer is unreachable although it responds, if it does. */
  mismatch(node: NodeId): PeerMismatch | undefined {
    return this.#watch.mismatch(node)
  }

  health(node: NodeId): MemberHealth {
    return this.#health.healthOf(node)
  }

  reportLateNodes(nodes: readonly NodeId[]): void {
    this.#health.reportLateNodes(nodes)
  }

  hasExited(node: NodeId): boolean {
    return this.#watch.detector.isGone(node, this.current.member(node)?.incarnation ?? 0)
  }

  awaitsFirstHeartbeat(node: NodeId): boolean {
    return this.#watch.detector.awaitsFirstHeartbeat(node)
  }

  isStalled(node: NodeId): boolean {
    return this.#watch.detector.isStalled(node)
  }

  get servesAlone(): boolean {
    return this.#partition.servesAlone
  }

  get suspectsSplit(): boolean {
    return this.#partition.suspectsSplit
  }

  confirmLineage(known: readonly NodeId[], done: (isConfirmed: boolean) => void): void {
    this.#partition.confirmLineage(known, done)
  }

  /** This node has been cut off from the majority, which is about to declare it down. Called once for each cut. */
  onIsolated(listener: () => void): Unsubscribe {
    return this.#isolation.listen(listener)
  }

  onReachable(listener: (node: NodeId, reachable: boolean) => void): Unsubscribe {
    return this.#watch.onReachable(listener)
  }

  /** Removes a member whose application is stopped (forget_cluster_node). */
  forget(node: NodeId, done: (forgotten: Result<undefined, ForgetError>) => void, initiator?: Initiator): void {
    forgetMember(this.#host, node, done, initiator?.actor)
  }

  /** One attempt at a forced promotion of this node's site. It also works while the start waits for other nodes. */
  promoteSite(request: PromotionRequest, done: (result: PromotionResult) => void): void {
    if (this.#state === 'started') this.#partition.promotion.request(request, done)
    else this.#options.timers.soon(() => done(fail({ kind: 'unavailable', text: 'the application is not running' })))
  }

  /** For force_boot on a paused node of a pair. Returns false if only a forced start can continue. */
  continueAlone(): boolean {
    return this.#state === 'started' && this.#partition.pair.takeover.declareOtherOff()
  }

  status(): ClusterStatus {
    return clusterStatus(this.#host, this.#replica, this.#partition, this.#health)
  }

  get #isCutOff(): boolean {
    return this.#partitionNotifier.isRefusing || this.#standby.isCutOff
  }

  #membersChanged(): void {
    this.#watch.membersChanged()
    if (this.#promotions.own > 0)
      this.#watch.beat() // The peers learn of a promotion before this node restarts for it.
    else if (this.#host.peers().some(({ id }) => isAboutToFollow(this.#host, id))) this.#watch.beat()
    this.#standing.membersChanged()
  }

  /** This node knows of more promotions than its lineage has, so it must serve no client. */
  #outranked(): void {
    const { log, clock } = this.#host
    const { own, known } = this.#promotions
    log.warn('a site was promoted without this node: serving no clients until it has followed', { own, known })
    this.#partitionNotifier.outranked(known)
    if (this.#standing.isAnnounced) this.#partition.applyPolicy(clock.nowMs())
    this.#watch.beat()
  }

  /** Stops a primary node that has diverged from a leader, where no majority can decide. */
  #divergedFrom(leader: NodeId, heartbeat: Heartbeat): void {
    const isOutranked = this.#promotions.leadOf(heartbeat) < 0
    if (!this.majority.mustStopFor(leader, { isAnnounced: this.#standing.isAnnounced, isOutranked })) return

    this.#standing.leaves()
    if (this.#startUp === undefined) this.#standing.declareDown('diverged')
    else this.#startUp.refuse({ kind: 'diverged', remote: heartbeat.name })
  }

  /** A promotion counts one more than any known one, so that two sites never both keep serving. */
  #promote(lineage: Lineage, unreachable: readonly NodeId[], initiator: Initiator): void {
    const { isOutranked, known } = this.#promotions
    const count = isOutranked && { knownPromotions: known }
    this.#startOwnLineage(lineage, { forgotten: [], promotesSite: true, unreachable, ...count }, initiator)
  }

  #startOwnLineage(lineage: Lineage, how: LineageStart, initiator?: Initiator): void {
    this.#replica.startOwnLineage(lineage, how, initiator)
    this.#watch.beat() // Peers must learn the new lineage before its first Raft message.
  }

  #sendRaftMessage(message: Message): void {
    // A peer must compare its log with that of a new leader before it accepts any entry (DIVERGENCE-3).
    if (this.isLeader && this.#describedTerm < this.#replica.node.term) {
      this.#describedTerm = this.#replica.node.term
      this.#watch.beat()
    }

    const to = message.to as NodeId
    // The leader must receive `isWriteBehind` first, or it would count these entries as stored (DRIVER-7).
    if (acknowledgesUnstored(this.#host, message)) this.#watch.beatTo(to)
    this.#options.lanes.send(to, { kind: 'raft', lineage: this.#replica.lineage, message })
  }

  #tick(nowMs: number, owed: number): void {
    // A leader that was suspended or blocked replays the missed ticks, so that it steps down before it acts on stale
    // authority. A follower does not, because it could not receive heartbeats during that time.
    const ticks = this.isLeader ? Math.max(1, Math.min(owed, TICKS_OWED_MAX)) : 1
    if (this.#state === 'started') this.majority.tick(this.#startUp !== undefined)
    if (this.#host.isVoterStalled() || this.#health.isQuorumPaused)
      this.#replica.postpone(Math.max(this.#ticker.periodMs, owed * this.#settings.tickMs))
    this.#replica.tick(nowMs, ticks)
    this.#health.tick(nowMs, this.#ticker.periodMs)
    this.#watch.tick(nowMs)
    this.#coordinator.tick(nowMs)
    this.#absences.tick(nowMs)
    this.#duties.tick()
    if (this.#state !== 'started') return
    this.#startUp?.tick()
    this.#isolation.tick(nowMs, this.#partition.pair.deciders(), this.isCurrent(nowMs))
    this.#partition.tick(nowMs, this.#standing.isAnnounced)
    if (this.#standing.isStarted) this.#membershipCheck.tick(nowMs)
    if (this.#standing.isStarted && this.isStandby) this.#standby.tick(nowMs)
    if (!this.#standing.isAnnounced) return
    this.#absences.proposeOwnReturn()
    this.#labels.publish()
    this.#demotions.tick(nowMs)
    this.#rebuilder.tick(nowMs, this.isLeader)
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
