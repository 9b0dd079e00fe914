/** When faults and leader changes happened. The checks use this to apply each guarantee exactly where the manual promises it. */

import type { NodeId } from '@warren/kernel'
import type { FailureHistory } from '../checkers/failure-history.ts'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { World } from '../world/world.ts'
import type { MemoryLosses } from './memory-losses.ts'

/** A new leader treats clocks that differ by less than 20 ms as equal, and a message may see several leaders. */
const CLOCK_TOLERANCE_MS = 65

export class Disturbances {
  readonly faults: FaultMode
  readonly memoryLosses: MemoryLosses
  /** The queues that the operator has tried to change from or to a quorum queue. */
  readonly converted = new Set<string>()
  readonly #world: World
  readonly #failures: Pick<FailureHistory, 'mayDelay'>
  readonly #crashTimes: number[] = []
  readonly #leaderChangeTimes = new Map<string, number[]>()
  /** The last time at which each queue changed its leader, or a node still knew an earlier one. */
  readonly #leaderChangingAtMs = new Map<string, number>()
  /** The last time at which each node ended, or a peer lost its lane to it. */
  readonly #failedAtMs = new Map<NodeId, number>()
  /** The last time at which each node ran while other nodes could not reach it. */
  readonly #unreachableAtMs = new Map<NodeId, number>()
  /** The last time at which each queue could not form its group, according to the metadata of some node. */
  readonly #unableToFormAtMs = new Map<string, number>()

  constructor(world: World, faults: FaultMode, memoryLosses: MemoryLosses, failures: Pick<FailureHistory, 'mayDelay'>) {
    this.#failures = failures
    this.#world = world
    this.faults = faults
    this.memoryLosses = memoryLosses
  }

  /** By how much a deadline that the broker computed at `sinceMs` may differ from true time. */
  clockErrorMs(sinceMs: number): number {
    return this.#world.clockSteps.since(sinceMs) + CLOCK_TOLERANCE_MS
  }

  /** The probes that follow the workload break lanes in every mode. */
  get #hasNetworkFaults(): boolean {
    return this.faults === 'all-faults' || this.#world.hasWorkloadEnded
  }

  nodeEnded(node: NodeId): void {
    this.#failedAtMs.set(node, this.#world.nowMs)
    this.#crashTimes.push(this.#world.nowMs)
  }

  leaderChanged(queue: string): void {
    this.#leaderChangeTimes.set(queue, [...(this.#leaderChangeTimes.get(queue) ?? []), this.#world.nowMs])
    this.leaderChanging(queue)
  }

  /** A node has not applied the queue's leader change yet, so the previous leader may still serve its clients. */
  leaderChanging(queue: string): void {
    this.#leaderChangingAtMs.set(queue, this.#world.nowMs)
  }

  /** The lane has broken at the end of `node`. The peer may notice that seconds later, and loses what it sends. */
  laneBroke(node: NodeId, peer: NodeId): void {
    this.nodeUnreachable(node)
    this.peerLost(peer)
  }

  /** Another node has lost its lane to this one. */
  peerLost(peer: NodeId): void {
    if (this.#hasNetworkFaults) this.#failedAtMs.set(peer, this.#world.nowMs)
  }

  /** The node has lost a data lane, or still runs although the cluster no longer counts it as running. */
  nodeUnreachable(node: NodeId): void {
    // Without network faults a lane breaks only because its other end has crashed.
    if (this.#hasNetworkFaults) this.#unreachableAtMs.set(node, this.#world.nowMs)
  }

  /** The queue is being converted to a quorum queue, and too few of its replicas are running (QUORUM-4). */
  unableToForm(queue: string): void {
    this.#unableToFormAtMs.set(queue, this.#world.nowMs)
  }

  wasUnableToForm(queue: string, sinceMs: number): boolean {
    return (this.#unableToFormAtMs.get(queue) ?? Number.NEGATIVE_INFINITY) >= sinceMs
  }

  /** True if the limits for unreachable nodes have applied to the node's clients at any time since `sinceMs`. */
  wasUnreachable(node: NodeId, sinceMs: number): boolean {
    return (this.#unreachableAtMs.get(node) ?? Number.NEGATIVE_INFINITY) >= sinceMs
  }

  /** True if the node has ended or been unreachable since `sinceMs`. */
  hasFailed(node: NodeId, sinceMs: number): boolean {
    return (this.#failedAtMs.get(node) ?? Number.NEGATIVE_INFINITY) >= sinceMs || this.wasUnreachable(node, sinceMs)
  }

  hasAnyNodeFailed(sinceMs: number): boolean {
    return [...this.#failedAtMs.values(), ...this.#unreachableAtMs.values()].some((atMs) => atMs >= sinceMs)
  }

  /** True if all nodes have known the same leader of the queue since `sinceMs`. A restarted leader is a new one. */
  hasKeptLeader(queue: string, sinceMs: number): boolean {
    return (this.#leaderChangingAtMs.get(queue) ?? Number.NEGATIVE_INFINITY) < sinceMs
  }

  /**
   * True if nothing can have lost or delayed a settlement during the interval. A slow or unreachable node can delay it
   * by several seconds.
   */
  settlesPromptly(queue: string, fromMs: number, toMs: number): boolean {
    const times = [...this.#crashTimes, ...(this.#leaderChangeTimes.get(queue) ?? [])]
    const mayBeDelayed = this.#hasNetworkFaults && this.#failures.mayDelay(fromMs, toMs)
    return !mayBeDelayed && !times.some((atMs) => atMs >= fromMs && atMs <= toMs)
  }
}
