/**
 * When each node last had each kind of fault. Only what the simulator or an operator has done to a node counts. A node that
 * pauses, restarts itself or is declared down without such a cause has no fault, and neither has a node that is joining.
 * The history draws no random number, and changes no node.
 */
import type { NodeId } from '@warren/kernel'
import { isBelowMinimum, type Metadata, type QueueRecord } from '@warren/model'
import { PAUSE_MS_MAX } from '../cluster/degraded/degraded-part.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

/**
 * - `crash`, `stop`: the process has ended, or an operator has stopped the application. Both last until it runs again,
 *   and for ever if it returns with another identity.
 * - `stall`: the process is frozen, or its monotonic clock has jumped.
 * - `partition`: a link of the node is cut, a firewall refuses it, or its messages are delayed.
 * - `stopOnFullDisk`: two faults at once. The application is stopping, for any reason, and its disk is full.
 * - `degraded`: the disk or the link is slow.
 * - `hungDisk`: the disk has been throttled for longer than the pause that must only delay clients.
 * - `corruption`: the disk has corrupted or lost data, which the node may find at any later time.
 * - `recovery`: after an outage of its machine or of a majority, the node does not serve yet, the cluster counts it as down, or
 *   the sides of a partition have yet to merge.
 * - `laneBreak`: of a pair of nodes. Their data lane was broken.
 * - `sessionBreak`: of a queue. The simulator has ended the replication session of one mirror.
 * - `queueDown`, `catchUp`: of a queue. After a fault of a replica, it has no leader yet, or too few replicas in sync.
 * - `aging`: of a queue. The simulator has skipped its indexes, which stands for hours without a metadata quorum.
 */
export type Fault =
  | 'crash'
  | 'stop'
  | 'stall'
  | 'partition'
  | 'fullDisk'
  | 'stopOnFullDisk'
  | 'degraded'
  | 'hungDisk'
  | 'corruption'
  | 'recovery'
  | 'laneBreak'
  | 'sessionBreak'
  | 'queueDown'
  | 'catchUp'
  | 'aging'

/** The faults that make a node unavailable to others. */
export const OUTAGES: readonly Fault[] = ['crash', 'stop', 'stall', 'partition', 'hungDisk', 'recovery']
const REPLICA_FAULTS: readonly Fault[] = [...OUTAGES, 'degraded', 'fullDisk']
/** A recovery or catch-up belongs to a fault only if it begins this soon after it: two detection times, and an election. */
const ONSET_MS = 3_000
/** A busy cluster delays a node's messages and writes by this much. */
const HEALTHY_LAG_MS = 100

/** A node's place is the name of its process. Each of its former ids has a place of its own. */
export type Place = string

export function placeOfLane(a: Place, b: Place): Place {
  return a < b ? `${a} ${b}` : `${b} ${a}`
}

export function placeOfQueue({ vhost, name }: { readonly vhost: string; readonly name: string }): Place {
  return `${vhost} ${name}`
}

interface NodeState {
  id: NodeId
  /** Why its application does not run, if that is a fault. */
  absence: 'crash' | 'stop' | undefined
  /** Whether the node has served as a running member. */
  hasJoined: boolean
  /** Whether its application has run since it last began to stop by itself. */
  mayBeStopped: boolean
  lastWithoutThrottleMs: number
  lastReceivingMs: number
  lastRaftLeaderMs: number
}

export class FaultHistory {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #lastMs = new Map<Fault, Map<Place, number>>()
  /** The faults that held after the previous event, and therefore until the present one. */
  #active: (readonly [Fault, Place])[] = []
  readonly #states = new Map<SimNode, NodeState>()
  readonly #places = new Map<NodeId, Place>()
  #unavailable: { metadata?: Metadata; index: number; queues: readonly QueueRecord[] } = { index: 0, queues: [] }

  /** Create it before the cluster forms. */
  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    cluster.fabric.onBreak = (a, b) => this.#record('laneBreak', placeOfLane(this.placeOf(a), this.placeOf(b)))
    cluster.fabric.onSessionBreak = (uid) => {
      const queue = cluster.newestMetadata.queueByUid(uid)
      if (queue !== undefined) this.#record('sessionBreak', placeOfQueue(queue))
    }
    cluster.age.onLimitReached = (queue) => this.#record('aging', placeOfQueue(queue))
  }

  placeOf(node: NodeId): Place {
    return this.#places.get(node) ?? node
  }

  /** Whether one of the places has had one of the faults since that time. */
  had(faults: readonly Fault[], places: readonly Place[], sinceMs: number): boolean {
    return faults.some((fault) => {
      const lastMs = this.#lastMs.get(fault)
      return places.some((place) => (lastMs?.get(place) ?? Number.NEGATIVE_INFINITY) >= sinceMs)
    })
  }

  /** As `had`, for any place. */
  hadAnywhere(faults: readonly Fault[], sinceMs: number): boolean {
    return faults.some((fault) =>
      this.#lastMs
        .get(fault)
        ?.values()
        .some((lastMs) => lastMs >= sinceMs),
    )
  }

  /** Whether so many disc nodes have had one of the faults since that time that the others are no majority. */
  hadInMajority(faults: readonly Fault[], sinceMs: number): boolean {
    const members = [...this.#cluster.newestMetadata.members()]
    const discNodes = members.filter(({ role, isStandby }) => role === 'disc' && !isStandby).map(({ id }) => id)
    const lackMajority = (voters: readonly NodeId[]): boolean => {
      const failed = voters.filter((id) => this.had(faults, [this.placeOf(id)], sinceMs))
      return failed.length > 0 && 2 * failed.length >= voters.length
    }
    // While the membership changes, Raft's voters differ from the disc nodes.
    const hasOtherVoters = ({ service }: SimBroker): boolean => lackMajority(service.status().voters)
    return lackMajority(discNodes) || this.#cluster.hosts.some(hasOtherVoters)
  }

  /** The nodes that have led the metadata since that time. */
  raftLeaders(sinceMs: number): readonly Place[] {
    return [...this.#states].filter(([, state]) => state.lastRaftLeaderMs >= sinceMs).map(([node]) => node.process.name)
  }

  /** Call it after each event, and before a question during one. */
  observe(): void {
    for (const [fault, place] of this.#active) this.#record(fault, place)
    this.#active = []

    const { nodes, newestMetadata } = this.#cluster
    for (const node of nodes.values()) this.#observeNode(node)
    for (const node of nodes.values()) this.#observeRecovery(node, newestMetadata)
    this.#observeQueues(newestMetadata)
  }

  #observeNode(node: SimNode): void {
    const { network, control, fabric } = this.#cluster
    const { nowMs, skippedAtMs } = this.#world
    const { process, disk, application } = node
    const { name } = process
    const state = this.#stateOf(node)
    if (state.id !== node.id) this.#retire(state.id)
    state.id = node.id
    this.#places.set(node.id, name)
    if (application?.service.isLeader === true) state.lastRaftLeaderMs = nowMs

    if (!process.isAlive && process.life > 0) state.absence = 'crash'
    else if (node.isRunning) state.absence = undefined
    else if (state.mayBeStopped && application?.broker.stopCause !== 'nodeIsolated') state.absence ??= 'stop'
    state.mayBeStopped = node.isRunning
    if (state.absence !== undefined) this.#hold(state.absence, name)

    if (process.isStopped) this.#hold('stall', name)
    else this.#record('stall', name, Math.max(process.jumpedAtMs, skippedAtMs))

    if (fabric.stalledNode !== node.id) state.lastReceivingMs = nowMs
    const lagMs = Math.max(control.lagMsMax.get(name) ?? 0, nowMs - state.lastReceivingMs)
    if (lagMs > HEALTHY_LAG_MS || network.conditions.slowChance > 0 || network.hasFaultAt(name))
      this.#hold('partition', name)

    if (disk.throttle === undefined) state.lastWithoutThrottleMs = nowMs
    const hasSlowDisk = disk.throttle !== undefined || disk.extraDelayMs > HEALTHY_LAG_MS
    if (hasSlowDisk || network.slowLink?.processes.includes(name) === true) this.#hold('degraded', name)
    if (nowMs - state.lastWithoutThrottleMs > PAUSE_MS_MAX) this.#hold('hungDisk', name)
    if (node.isDiskFull || application?.messageLog.isDiskFull === true) this.#hold('fullDisk', name)
    if (node.isStopping && this.had(['fullDisk'], [name], nowMs)) this.#hold('stopOnFullDisk', name)
    if (node.hasCorruptData) this.#hold('corruption', name)
  }

  #retire(id: NodeId): void {
    this.#places.set(id, `former ${id}`)
    this.#record('crash', this.placeOf(id), Number.POSITIVE_INFINITY)
  }

  #observeRecovery(node: SimNode, metadata: Metadata): void {
    const state = this.#stateOf(node)
    const member = metadata.member(node.id)
    const isRunning = node.isServing && member?.running === true && member.incarnation === node.incarnation
    const isMerged = node.metadata?.lineage === metadata.lineage && node.metadata.apart.length === 0
    const isUp = node.isStandby || (isRunning && isMerged)
    state.hasJoined ||= isUp
    if (isUp || !state.hasJoined) return

    const sinceMs = this.#world.nowMs - ONSET_MS
    const machine = node.group.map(({ process }) => process.name)
    if (this.had(OUTAGES, machine, sinceMs) || this.hadInMajority(OUTAGES, sinceMs))
      this.#hold('recovery', node.process.name)
  }

  #observeQueues(metadata: Metadata): void {
    if (this.#unavailable.metadata !== metadata || this.#unavailable.index !== metadata.appliedIndex) {
      const queues = [...metadata.queues()].filter((queue) => queue.state === 'down' || isBelowMinimum(queue))
      this.#unavailable = { metadata, index: metadata.appliedIndex, queues }
    }

    const { nowMs } = this.#world
    for (const queue of this.#unavailable.queues) {
      const place = placeOfQueue(queue)
      const replicas = [queue.leader, ...queue.mirrors].map((node) => this.placeOf(node))
      const hasBegun = this.had(['queueDown', 'catchUp'], [place], nowMs)
      if (!hasBegun && !this.had(REPLICA_FAULTS, replicas, nowMs - ONSET_MS)) continue
      if (queue.state === 'down') this.#hold('queueDown', place)
      if (isBelowMinimum(queue)) this.#hold('catchUp', place)
    }
  }

  #stateOf(node: SimNode): NodeState {
    return this.#states.getOrInsertComputed(node, () => ({
      id: node.id,
      lastRaftLeaderMs: Number.NEGATIVE_INFINITY,
      absence: undefined,
      hasJoined: false,
      mayBeStopped: false,
      lastWithoutThrottleMs: this.#world.nowMs,
      lastReceivingMs: this.#world.nowMs,
    }))
  }

  #hold(fault: Fault, place: Place): void {
    this.#active.push([fault, place])
    this.#record(fault, place)
  }

  #record(fault: Fault, place: Place, atMs = this.#world.nowMs): void {
    if (atMs === Number.NEGATIVE_INFINITY) return
    const lastMs = this.#lastMs.getOrInsertComputed(fault, () => new Map())
    lastMs.set(place, Math.max(atMs, lastMs.get(place) ?? atMs))
  }
}
