/**
 * The evidence that a peer's application has ended, on which a node may continue without it.
 *
 * EXIT-1 Only the orderly end of an idle connection is evidence. A kernel sends that for a process that exits or is
 * killed. A firewall sends only resets, and a frozen process or a machine without power sends nothing.
 * EXIT-2 An exit counts only if this node is current when it sees it. The peer may otherwise have continued alone first.
 * The monotonic clock stops while a machine is suspended, so after a jump of the wall clock a lease only looks valid.
 * EXIT-3 The evidence is void once the same incarnation responds again, because a proxy may close an idle connection too.
 */
import type { NodeId } from '@warren/kernel'

/** Heartbeats that were sent before the exit travel on another connection, and may be read this much later. */
const LAST_HEARTBEATS_MS = 1000
/** A live peer has accepted the next connection by then. The address of an exited one may not respond at all. */
const RECONNECT_MS = 300
/** The other node waits a tenth longer than a lease lasts, which covers a shorter suspension. */
const JUMP_SHARE = 0.1

export class ExitEvidence {
  readonly #exits = new Map<NodeId, { readonly incarnation: number; readonly atMs: number }>()

  #wallAheadMs: number | undefined = undefined
  #doubtedUntilMs = Number.NEGATIVE_INFINITY

  /** Called at each tick, and before `ended`. */
  compareClocks(nowMs: number, wallMs: number, leaseMs: number): void {
    const jumpMs = wallMs - nowMs - (this.#wallAheadMs ?? wallMs - nowMs)
    this.#wallAheadMs = wallMs - nowMs
    if (jumpMs > leaseMs * JUMP_SHARE) this.#doubtedUntilMs = nowMs + leaseMs
  }

  ended(node: NodeId, incarnation: number, { isCurrent, nowMs }: { isCurrent: boolean; nowMs: number }): void {
    if (isCurrent && nowMs >= this.#doubtedUntilMs && incarnation >= this.exitedIncarnation(node))
      this.#exits.set(node, { incarnation, atMs: nowMs })
  }

  reopened(node: NodeId, incarnation: number): void {
    if (this.#exits.get(node)?.incarnation === incarnation) this.#exits.delete(node)
  }

  heartbeat(node: NodeId, incarnation: number, nowMs: number): void {
    const exit = this.#exits.get(node)
    if (exit !== undefined && nowMs - exit.atMs > LAST_HEARTBEATS_MS) this.reopened(node, incarnation)
  }

  forget(node: NodeId): void {
    this.#exits.delete(node)
  }

  /** The latest incarnation of the node that is known to have ended, or -1. */
  exitedIncarnation(node: NodeId): number {
    return this.#exits.get(node)?.incarnation ?? -1
  }

  /** The nodes that have had time to disprove their exit. */
  undisputed(nowMs: number): readonly NodeId[] {
    return [...this.#exits].flatMap(([node, { atMs }]) => (nowMs - atMs >= RECONNECT_MS ? node : []))
  }
}
