/**
 * Keeps the lanes connected to the peers, sends heartbeats, tracks reachability and dispatches all control messages.
 */

import {
  assertNever,
  type Clock,
  fail,
  type Incarnation,
  type Lineage,
  type Log,
  type NodeId,
  type Timers,
} from '@warren/kernel'
import { groupNodes, type Metadata } from '@warren/model'
import type { Message } from '@warren/raft'
import { haveDiverged, type LogHistory } from '@warren/recovery'
import type {
  AppliedMessage,
  ControlLanes,
  ControlMessage,
  ControlResponse,
  DisconnectReason,
  Heartbeat,
  Peer,
  PeerIdentity,
  PeerMismatch,
  PeerVitals,
  VisibleMessage,
} from '../interfaces/control.ts'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'
import { NON_MEMBER_REQUESTS } from '../protocol/membership-messages.ts'
import { ExitEvidence } from './exit-evidence.ts'
import { FailureDetector, type PeerInput } from './failure-detector.ts'
import { PeerBook } from './peer-book.ts'
import { PeerClocks } from './peer-clocks.ts'
import { PeerRequests } from './peer-requests.ts'
import { MISSED_HEARTBEATS_MAX, PeerSettings } from './peer-settings.ts'
import { SuspendedTime } from './suspended-time.ts'

interface PeerWatchOptions {
  readonly self: LocalMember
  readonly contacts: readonly Peer[]
  readonly relocate?: ((peer: Peer) => Peer | undefined) | undefined
  readonly metadata: () => Metadata
  readonly lanes: ControlLanes
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly heartbeatMs: number
  readonly formerHeartbeatMs?: number | undefined
  /** Whether this node continues without a majority. */
  readonly startsLineages: () => boolean
  readonly tickMs: number
  /** Whether the peer is a disc node of a pair, and cannot have continued without this node (EXIT-2). */
  readonly isCurrentWith: (peer: NodeId, nowMs: number) => boolean
  readonly onRaftMessage: (message: Message) => void
  readonly onVisibilityMessage: (from: NodeId, message: AppliedMessage | VisibleMessage) => void
  /** Called when this node suspects a peer that has exited, or when a peer reports fewer reachable members. */
  readonly onLoss: () => void
  /** Called with each heartbeat, before the listeners learn that its sender is reachable. */
  readonly onVitals: (vitals: PeerVitals) => void
  readonly onHeartbeat?: ((node: NodeId, heartbeat: Heartbeat) => void) | undefined
  readonly lineage: () => Lineage
  readonly ownVitals: () => PeerVitals
  readonly history: () => LogHistory | undefined
  /** Called with each heartbeat of a Raft leader whose log has diverged from this node's. */
  readonly onDivergedLeader: (leader: NodeId, heartbeat: Heartbeat) => void
}

export class PeerWatch {
  readonly requests: PeerRequests
  readonly detector: FailureDetector
  readonly exits = new ExitEvidence()
  readonly settings: PeerSettings
  readonly #clocks: PeerClocks
  readonly #suspended: SuspendedTime
  readonly #options: PeerWatchOptions
  readonly #book: PeerBook
  readonly #reachableListeners = new Set<(node: NodeId, reachable: boolean) => void>()
  readonly #memberListeners = new Set<(members: readonly Peer[]) => void>()
  readonly #vitals = new Map<NodeId, PeerVitals>()
  /** The peers whose last handshake has failed, although a node responded. */
  readonly #rejections = new Map<NodeId, Exclude<PeerMismatch, 'diverged'>>()
  /** The peers whose last heartbeat has shown a diverged log. */
  readonly #diverged = new Set<NodeId>()
  readonly #histories = new Map<NodeId, Pick<Heartbeat, 'lineage' | 'history'>>()
  #heartbeatAtMs = Number.NEGATIVE_INFINITY
  #heartbeatSequence = 0

  constructor(options: PeerWatchOptions) {
    const { self, contacts, lanes, clock, timers, tickMs } = options
    this.#options = options
    this.#book = new PeerBook(self.id, contacts, self.firstNode, options.relocate)
    this.settings = new PeerSettings(options)
    this.#clocks = new PeerClocks(clock)
    this.#suspended = new SuspendedTime(clock)
    this.detector = new FailureDetector({
      timeoutMs: (node) => this.settings.timeoutMs(node),
      tickMs,
      isOneGroup: () => this.#isOneGroup(),
    })
    const isConnected = (node: NodeId) => this.#book.isConnected(node)
    this.requests = new PeerRequests({ self: self.id, lanes, clock, timers, isConnected })
  }

  start(): void {
    this.#options.lanes.listener = {
      onMessage: (peer, message) => this.#onMessage(peer, message),
      onConnected: (peer) => this.#onConnected(peer),
      onDisconnected: (peer, reason) => this.#onDisconnected(peer, reason),
      onExitWatch: (peer, incarnation, state) => this.#onExitWatch(peer, incarnation, state),
      onAsk: (from, name, payload, answer) => this.#onAsk(from, name, payload, answer),
      isSupervised: (peer) => this.detector.isSupervised(peer),
      keepaliveMs: () => (MISSED_HEARTBEATS_MAX * this.settings.configuredMs) / 2,
    }
    this.membersChanged()
  }

  stop(): void {
    this.#options.lanes.listener = undefined
    this.#options.lanes.setPeers([])
    this.requests.stop()
  }

  peers(): readonly Peer[] {
    return [...this.#book.peers.values()]
  }

  /** Adds the members that another member has reported. */
  learned(members: readonly Peer[]): void {
    this.#book.learned(members, this.#options.clock.nowMs())
    this.#updatePeers()
  }

  /** Called when the replica has caught up with the cluster. */
  settled(): void {
    this.#book.settled(this.#options.clock.nowMs())
  }

  membersChanged(): void {
    const members: Peer[] = []
    for (const { id, name, host, clusterPort } of this.#options.metadata().allMembers()) {
      members.push({ id, name, host, clusterPort })
    }
    if (members.length > 0) for (const listener of this.#memberListeners) listener(members)
    this.#updatePeers()
  }

  /**
   * Whether the node is this one, or is up in incarnation `as` and follows the same lineage. A node of another lineage
   * is on the other side of a partition.
   */
  isReachable(node: NodeId, as = this.detector.incarnation(node)): boolean {
    if (node === this.#options.self.id) return true
    return this.vitals(node)?.lineage === this.#options.lineage() && this.detector.incarnation(node) === as
  }

  /** The last vitals of a peer that is up, in any lineage. */
  vitals(node: NodeId): PeerVitals | undefined {
    return this.detector.isUp(node) ? this.#vitals.get(node) : undefined
  }

  /** How far this node's clock is ahead of the others. A node group has one clock, so only its first node counts. */
  get clockAheadMs(): number {
    const { self, metadata } = this.#options
    const machines = [...metadata().allMembers()].filter(
      ({ id, name, firstNode }) => firstNode === undefined && name !== self.firstNode && this.detector.isUp(id),
    )
    return this.#clocks.aheadMs(machines.map(({ id }) => id))
  }

  /** The Raft log that a peer of this lineage has last described, whether or not the peer is up. */
  historyOf(node: NodeId): LogHistory | undefined {
    const known = this.#histories.get(node)
    return known?.lineage === this.#options.lineage() ? known.history : undefined
  }

  /** The caller must have stored a longer interval, for the `formerHeartbeatMs` of the next start (MIXED-3). */
  setHeartbeatMs(heartbeatMs: number): void {
    const { intervalMs } = this.settings
    this.settings.configure(heartbeatMs)
    this.beat()
    this.#logTimeoutChange(intervalMs)
  }

  /** Sends heartbeats now, so that changed vitals arrive before the next message. */
  beat(): void {
    for (const node of this.#book.peers.keys()) this.beatTo(node)
  }

  beatTo(node: NodeId): void {
    const { lanes, self, clock, ownVitals } = this.#options
    const { incarnation, name, host, clusterPort } = self
    const sequence = this.#heartbeatSequence
    const history = this.#options.history()
    lanes.send(node, {
      kind: 'heartbeat',
      incarnation,
      sequence,
      name,
      host,
      clusterPort,
      history,
      settings: this.settings.report(),
      clock: { wallMs: clock.wallMs(), nowMs: clock.nowMs() },
      ...ownVitals(),
    })
  }

  onReachable(listener: (node: NodeId, reachable: boolean) => void): Unsubscribe {
    return subscribe(this.#reachableListeners, listener)
  }

  onMembers(listener: (members: readonly Peer[]) => void): Unsubscribe {
    return subscribe(this.#memberListeners, listener)
  }

  /** The reachable peers with their incarnations. */
  reachablePeers(): readonly { readonly node: NodeId; readonly incarnation: Incarnation }[] {
    const reachablePeers: { node: NodeId; incarnation: Incarnation }[] = []
    for (const node of this.#book.peers.keys()) {
      if (this.isReachable(node))
        reachablePeers.push({ node, incarnation: this.detector.incarnation(node) as Incarnation })
    }
    return reachablePeers
  }

  tick(nowMs: number): void {
    this.requests.tick(nowMs)
    this.#suspended.measure(this.settings.inheritedLeaseMs)
    // The address of a container vanishes with its process, so no connection is refused.
    for (const node of this.exits.undisputed(nowMs))
      if (this.detector.isUp(node) && this.detector.incarnation(node) === this.exits.exitedIncarnation(node))
        this.#onRefused(node)
    // A new suspicion is reported at once, because the leader may be about to decide which node is down.
    const isNews = this.#detect({ kind: 'tick' })
    if (!isNews && nowMs - this.#heartbeatAtMs < this.settings.shortestMs) return
    this.#heartbeatAtMs = nowMs
    this.#updatePeers() // Temporary contacts may have expired.
    this.#heartbeatSequence += 1
    for (const node of this.#book.peers.keys()) this.beatTo(node)
  }

  /** SUPERVISED-1. The contacts count too, because the metadata may lag behind a machine that has joined. */
  #isOneGroup(): boolean {
    const { metadata, self } = this.#options
    const group = groupNodes(metadata(), self.id)
    const members = Array.from(metadata().allMembers(), ({ id }) => id)
    return [...members, ...this.#book.peers.keys()].every((id) => group.includes(id))
  }

  #updatePeers(): void {
    const { metadata, clock, lanes } = this.#options
    const changes = this.#book.update(metadata(), clock.nowMs())
    if (changes === undefined) return
    for (const node of changes.added) this.#detect({ kind: 'watch', node })
    for (const node of changes.removed) {
      this.#detect({ kind: 'forget', node })
      this.#vitals.delete(node)
      this.exits.forget(node)
      this.settings.forget(node)
      this.#clocks.forget(node)
      this.#rejections.delete(node)
      this.#diverged.delete(node)
      this.#histories.delete(node)
    }
    lanes.setPeers(this.peers())
  }

  #onMessage(peer: NodeId, message: ControlMessage): void {
    // The same uid may name different queues on a diverged peer.
    if (message.kind !== 'heartbeat' && this.#diverged.has(peer)) return
    switch (message.kind) {
      case 'raft':
        // The sender is identified by the authenticated stream, not by the message's own claim.
        if (message.message.from !== peer || message.lineage !== this.#options.lineage()) return
        this.#options.onRaftMessage(message.message)
        return
      case 'heartbeat':
        this.#handleHeartbeat(peer, message)
        return
      case 'applied':
      case 'seen':
        this.#options.onVisibilityMessage(peer, message)
        return
      case 'request':
      case 'response':
        this.requests.receive(peer, message)
        return
      default:
        assertNever(message)
        return
    }
  }

  #handleHeartbeat(id: NodeId, heartbeat: Heartbeat): void {
    const {
      kind: _kind,
      sequence: _sequence,
      incarnation,
      name,
      host,
      clusterPort,
      history,
      settings: _settings,
      clock: _clock,
      ...vitals
    } = heartbeat
    this.exits.heartbeat(id, incarnation, this.#options.clock.nowMs())
    this.#histories.set(id, { lineage: vitals.lineage, history })
    if (this.#hasDiverged(id, heartbeat)) {
      this.#handleDiverged(id, heartbeat)
      return
    }

    this.#diverged.delete(id)
    const { lineage, reachableNodes } = vitals
    const before = this.#vitals.get(id)
    this.#vitals.set(id, vitals)
    this.#options.onVitals(vitals)
    this.#options.onHeartbeat?.(id, heartbeat)
    if (before !== undefined && before.lineage !== lineage) this.#sideChanged(id)
    const isAddress = host !== '' && clusterPort > 0
    if (isAddress && this.#book.recordHeartbeat({ id, name, host, clusterPort }, this.#options.clock.nowMs()))
      this.#updatePeers()
    this.#recordSettings(id, heartbeat)
    // The leader must not count this node's earlier report against a peer that is back.
    if (this.#detect({ kind: 'heartbeat', from: id, incarnation })) this.beat()
    if (before?.reachableNodes.some((node) => !reachableNodes.includes(node))) this.#options.onLoss()
  }

  #recordSettings(id: NodeId, { incarnation, settings, clock }: Heartbeat): void {
    if (!this.#book.peers.has(id) || incarnation < this.detector.incarnation(id)) return
    this.#clocks.record(id, clock)
    const { intervalMs } = this.settings
    if (this.settings.record(id, settings)) this.beat()
    this.#logTimeoutChange(intervalMs)
  }

  #logTimeoutChange(formerIntervalMs: number): void {
    if (this.settings.intervalMs === formerIntervalMs) return
    const seconds = this.settings.timeoutMs(undefined) / 1000
    this.#options.log.info('failover timeout changed: the lowest value of all nodes applies', { seconds })
  }

  /** The earlier verdict stands while the logs cannot be compared. */
  #hasDiverged(id: NodeId, { history, lineage }: Heartbeat): boolean {
    const own = history && this.#options.history()
    if (history === undefined || own === undefined) return this.#diverged.has(id)

    if (history.starts.length === 0 && this.#diverged.has(id)) {
      // A primary node must accept a blank peer, which may need its log. A standby member sends no log.
      const { metadata, self } = this.#options
      return metadata().member(self.id)?.isStandby === true
    }
    return haveDiverged(own, history, lineage === this.#options.lineage())
  }

  /** A diverged peer counts as unreachable. Only its heartbeats are read. */
  #handleDiverged(id: NodeId, heartbeat: Heartbeat): void {
    const { log, onVitals, onDivergedLeader } = this.#options
    const { name, history } = heartbeat
    if (!this.#diverged.has(id)) {
      this.#diverged.add(id)
      log.error('metadata has diverged from that of another node: nothing is replicated between the two', {
        node: name,
        help: 'one of them was restored from an older copy: start all nodes; if this remains, forget and reset the nodes whose data you give up',
      })
      this.#detect({ kind: 'diverged', node: id })
      this.beatTo(id)
    }

    onVitals(heartbeat) // A promotion of the peer's site must still stop this node from serving clients.
    if (history?.isLeader === true) onDivergedLeader(id, heartbeat)
  }

  /** Called when a peer changes its lineage, which can make it reachable or unreachable. */
  #sideChanged(node: NodeId): void {
    if (!this.detector.isUp(node)) return
    const isReachable = this.isReachable(node)
    for (const listener of this.#reachableListeners) listener(node, isReachable)
  }

  #onAsk(from: PeerIdentity, name: string, payload: Uint8Array, answer: (response: ControlResponse) => void): void {
    if (NON_MEMBER_REQUESTS.includes(name)) {
      this.requests.dispatch(from.id, name, payload, answer)
      return
    }
    answer(fail(`${name} is accepted only from cluster members`))
  }

  /** Whether the node is running an incompatible release. */
  isOfOtherVersion(node: NodeId): boolean {
    return this.#rejections.get(node) === 'otherVersion'
  }

  /** Undefined if the peer is reachable, or does not respond at all. A diverged peer stays so while it is stopped. */
  mismatch(node: NodeId): PeerMismatch | undefined {
    return this.#diverged.has(node) ? 'diverged' : this.#rejections.get(node)
  }

  #onConnected(peer: NodeId): void {
    this.#rejections.delete(peer)
    this.#book.connected(peer)
    this.#detect({ kind: 'connected', node: peer })
    this.beatTo(peer) // The peer need not wait for the next interval.
  }

  #onDisconnected(peer: NodeId, reason: DisconnectReason): void {
    const wasConnected = this.#book.disconnected(peer)
    if (wasConnected) {
      this.requests.disconnected(peer)
      this.#detect({ kind: 'closed', node: peer })
    }
    if (reason === 'refused') this.#onRefused(peer)
    if (reason === 'otherVersion' || reason === 'unauthenticated') this.#rejections.set(peer, reason)
    else this.#rejections.delete(peer)
  }

  #onRefused(peer: NodeId): void {
    if (!this.#detect({ kind: 'refused', node: peer })) return
    this.beat() // The leader waits for a majority to report the exit.
    this.#options.onLoss()
  }

  #onExitWatch(peer: NodeId, incarnation: number, state: 'open' | 'ended'): void {
    if (state === 'open') {
      this.exits.reopened(peer, incarnation)
      return
    }

    const nowMs = this.#options.clock.nowMs()
    const suspendedMs = this.#suspended.measure(this.settings.inheritedLeaseMs)
    this.exits.ended(peer, incarnation, { isCurrent: this.#options.isCurrentWith(peer, nowMs + suspendedMs), nowMs })
    if (this.detector.isGone(peer, incarnation)) this.#options.onLoss() // The refused connection came first (EXIT-4).
  }

  /** Steps the failure detector and notifies the listeners. Returns true if any peer's state changed. */
  #detect(input: PeerInput): boolean {
    const { clock, log } = this.#options
    const effects = this.detector.step(input, clock.nowMs())
    for (const effect of effects) {
      const { node } = effect
      const name = this.#book.peers.get(node)?.name
      switch (effect.kind) {
        case 'peerUp':
          log.info('node reachable', { node: name, incarnation: effect.incarnation })
          for (const listener of this.#reachableListeners) listener(node, true)
          break
        case 'peerSuspected':
          log.warn('node unreachable', { node: name, silentMs: Math.round(effect.silentMs) })
          for (const listener of this.#reachableListeners) listener(node, false)
          break
        case 'peerStalled':
          log.warn('node group: a process has stalled: its clients and queues wait', { node: name })
          break
        case 'peerContinued':
          log.info('node group: a stalled process has continued', { node: name })
          break
        default:
          assertNever(effect)
      }
    }
    return effects.length > 0
  }
}
