/**
 * Derives this node's timeouts from its own settings and those in its peers' heartbeats (decision 0091). A node's
 * *interval* is the shortest configured heartbeat interval that it knows of, so connected nodes have the same one. The
 * rules also hold while the intervals differ. The last report of an unreachable peer stands, because it may still run.
 *
 * MIXED-1 A node sends heartbeats and fences itself by the shortest interval of any node. It suspects a peer by the longer
 * of their two intervals, so never before that peer has fenced itself.
 * MIXED-2 A lease has the length that the leader grants: two of the shortest intervals. It is thus within the interval
 * of each node that has confirmed the leadership.
 * MIXED-3 One of those nodes votes for the next leader. Each node therefore reports when the leases that it has confirmed
 * end, also those from before its interval was lowered or it was restarted.
 * MIXED-4 If any node continues without a majority, all nodes allow for a second lineage.
 */
import type { Clock, NodeId } from '@warren/kernel'
import type { SharedSettings } from '../interfaces/control.ts'

export const MISSED_HEARTBEATS_MAX = 4
/** Half the failure detection time, so that the previous leader's leases end soon after an election. */
export const LEASE_HEARTBEATS = 2

interface PeerSettingsOptions {
  readonly clock: Clock
  readonly heartbeatMs: number
  /** The configured interval of an earlier start, if it was longer. */
  readonly formerHeartbeatMs?: number | undefined
  readonly startsLineages: () => boolean
}

export class PeerSettings {
  /** The interval of this node's own failover timeout. */
  configuredMs: number
  intervalMs: number
  /** The shortest interval of this node and its peers. */
  shortestMs: number
  readonly #options: PeerSettingsOptions
  readonly #reports = new Map<NodeId, SharedSettings>()
  /** When the leases end that this node and its peers have confirmed under longer intervals. */
  #ownLeasesEndMs: number
  #peerLeasesEndMs = Number.NEGATIVE_INFINITY
  /** The longest lease that this node can confirm at present. */
  #confirmedLeaseMs = 0

  constructor(options: PeerSettingsOptions) {
    const { clock, heartbeatMs, formerHeartbeatMs = 0 } = options
    this.#options = options
    this.configuredMs = heartbeatMs
    this.intervalMs = heartbeatMs
    this.shortestMs = heartbeatMs
    this.#ownLeasesEndMs = clock.nowMs() + LEASE_HEARTBEATS * formerHeartbeatMs
  }

  /** For this node's heartbeats. */
  report(): SharedSettings {
    const { clock, startsLineages } = this.#options
    return {
      configuredMs: this.configuredMs,
      intervalMs: this.intervalMs,
      // The next leader waits until these leases have ended.
      leasesLeftMs: Math.max(this.#confirmedLeaseMs, this.#ownLeasesEndMs - clock.nowMs()),
      startsLineages: startsLineages(),
      peerStartsLineages: this.#someReport((report) => report.startsLineages),
    }
  }

  /** Returns true if the peers need a new report at once. */
  record(node: NodeId, report: SharedSettings): boolean {
    this.#peerLeasesEndMs = Math.max(this.#peerLeasesEndMs, this.#options.clock.nowMs() + report.leasesLeftMs)
    const [intervalMs, confirmedLeaseMs] = [this.intervalMs, this.#confirmedLeaseMs]
    this.#reports.set(node, report)
    this.#derive()
    return this.intervalMs !== intervalMs || (confirmedLeaseMs > 0 && this.#confirmedLeaseMs > confirmedLeaseMs)
  }

  /** The rules treat the change like one in a peer's report. The peers need a new report at once. */
  configure(heartbeatMs: number): void {
    this.configuredMs = heartbeatMs
    this.#derive()
  }

  forget(node: NodeId): void {
    this.#reports.delete(node)
    this.#derive()
  }

  /** MIXED-1. The time without a heartbeat after which the peer is suspected. */
  timeoutMs(node: NodeId | undefined): number {
    return MISSED_HEARTBEATS_MAX * Math.max(this.intervalMs, node === undefined ? 0 : this.#intervalOf(node))
  }

  /** The longest time between two heartbeats of a healthy peer. */
  expectedMs(node: NodeId): number {
    return Math.min(this.intervalMs, this.#intervalOf(node))
  }

  /** MIXED-2. The length of a lease that this node grants to a peer or to itself. */
  get leaseMs(): number {
    return LEASE_HEARTBEATS * this.shortestMs
  }

  /** MIXED-3. For a new leader: the time after which all leases of its predecessors have ended. */
  get inheritedLeaseMs(): number {
    // A peer may have confirmed further leases since its last heartbeat.
    let longestMs = LEASE_HEARTBEATS * this.intervalMs
    for (const [node, report] of this.#reports) {
      const leaseMs = LEASE_HEARTBEATS * this.#intervalOf(node)
      longestMs = Math.max(longestMs, Math.min(leaseMs, report.leasesLeftMs))
    }
    const formerEndMs = Math.max(this.#ownLeasesEndMs, this.#peerLeasesEndMs)
    return Math.max(longestMs, formerEndMs - this.#options.clock.nowMs())
  }

  /** MIXED-4. A node that has just started learns of an unreachable peer's setting from the others. */
  get mayPeerStartLineage(): boolean {
    return this.#someReport((report) => report.startsLineages || report.peerStartsLineages)
  }

  #derive(): void {
    const { clock } = this.#options
    this.#ownLeasesEndMs = Math.max(this.#ownLeasesEndMs, clock.nowMs() + this.#confirmedLeaseMs)
    let [intervalMs, shortestMs, longestMs] = [this.configuredMs, this.configuredMs, 0]
    for (const [node, report] of this.#reports) {
      intervalMs = Math.min(intervalMs, report.configuredMs)
      shortestMs = Math.min(shortestMs, this.#intervalOf(node))
      longestMs = Math.max(longestMs, this.#intervalOf(node))
    }
    this.intervalMs = intervalMs
    this.shortestMs = shortestMs
    this.#confirmedLeaseMs = LEASE_HEARTBEATS * Math.min(intervalMs, longestMs) // A lease involves at least one peer.
  }

  #intervalOf(node: NodeId): number {
    return this.#reports.get(node)?.intervalMs ?? this.intervalMs
  }

  #someReport(holds: (report: SharedSettings) => boolean): boolean {
    for (const report of this.#reports.values()) if (holds(report)) return true
    return false
  }
}
