/**
 * Appends an entry without effect to a Raft log that has not grown for a minute, while the cluster has a standby site.
 *
 * DIVERGENCE-5 Messages add no Raft entry. Without these entries, a primary site that is restored from a snapshot with
 * the current metadata would look as if it had crashed, and the standby would discard its newer messages.
 */
import { skippedEntryData } from '../consensus/log-history.ts'
import type { ClusterHost } from '../host/cluster-host.ts'

const IDLE_MS = 60_000

export class IdleLogMarker {
  readonly #host: ClusterHost
  #lastIndex = 0
  #dueAtMs = 0

  constructor(host: ClusterHost) {
    this.#host = host
  }

  tick(nowMs: number): void {
    const { node, metadata, isDiskFull } = this.#host
    if (node.role !== 'leader' || metadata.standbySite === undefined) return

    if (node.lastIndex !== this.#lastIndex) {
      this.#lastIndex = node.lastIndex
      this.#dueAtMs = nowMs + IDLE_MS
    }
    if (nowMs < this.#dueAtMs) return

    // A node with a full disk could not store the entry.
    if ([...metadata.members()].some(({ id }) => isDiskFull(id))) return
    if (node.propose(skippedEntryData(node)).ok) this.#host.wake()
  }
}
