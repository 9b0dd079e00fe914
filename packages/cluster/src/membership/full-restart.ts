/**
 * Detects that the nodes of a cluster with many queues are starting together, as after a power failure. Declaring their
 * previous incarnations down would cost a pass over all queues for each node, and move every leader to the last one.
 *
 * RESTART-2 The Raft leader leaves a restarted member to its own `nodeUp` (RESTART-1) while no member serves clients.
 * Once one does, the others have `GRACE_MS` after each `nodeUp` to propose theirs.
 * RESTART-3 A node waits for that before it accepts clients. The end of the last previous incarnation deletes transient
 * exchanges and queues, which clients would have declared and bound again by then.
 */
import { type MemberRecord, WARREN_0_5 } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'

/** With default settings, clients wait as long for the detection of any other failure. */
const GRACE_MS = 5_000

export class FullRestart {
  readonly #host: ClusterHost
  readonly #queuesMin: number
  /** The members whose previous incarnation still counts as running. */
  #restartedCount = 0
  #untilMs = Number.NEGATIVE_INFINITY

  /** With fewer than `queuesMin` queues, both the failovers and a later `rebalance` are quick. */
  constructor(host: ClusterHost, queuesMin: number) {
    this.#host = host
    this.#queuesMin = queuesMin
  }

  get isUnderWay(): boolean {
    return this.#host.clock.nowMs() < this.#untilMs
  }

  /** RESTART-3. Valid on every node. */
  get delaysClients(): boolean {
    const { metadata } = this.#host
    if (!this.#applies) return false
    const isEnding = (member: MemberRecord): boolean => member.running && this.#hasRestarted(member)
    return metadata.unfinished !== undefined || [...metadata.members()].some(isEnding)
  }

  get #applies(): boolean {
    const { metadata } = this.#host
    return metadata.featureFlags.has(WARREN_0_5.name) && metadata.queueCount >= this.#queuesMin
  }

  /** Called on the Raft leader, before it checks the members. */
  update(): void {
    const { metadata, clock } = this.#host
    if (!this.#applies) return

    const running = [...metadata.members()].filter((member) => member.running)
    const isServing = running.some((member) => this.#serves(member))
    const restartedCount = running.filter((member) => this.#hasRestarted(member)).length
    const isStarting = restartedCount < this.#restartedCount || metadata.unfinished?.startingNode !== undefined
    this.#restartedCount = restartedCount
    if (restartedCount === 0) this.#untilMs = Number.NEGATIVE_INFINITY
    else if (!isServing || (this.isUnderWay && isStarting)) this.#untilMs = clock.nowMs() + GRACE_MS
  }

  #serves(member: MemberRecord): boolean {
    const { self, canReach } = this.#host
    return !this.#hasRestarted(member) && (member.id === self.id || canReach(member.id))
  }

  #hasRestarted({ id, incarnation }: MemberRecord): boolean {
    const { self, detector } = this.#host
    return (id === self.id ? self.incarnation : detector.incarnation(id)) > incarnation
  }
}
