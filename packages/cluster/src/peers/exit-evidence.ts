/**
 * The evidence that a peer's application has ended, on which a node may continue without it.
 *
 * EXIT-1 Only the orderly end of an idle connection is evidence. A kernel sends that for a process that exits or is
 * killed. A firewall sends only resets, and a frozen process or a machine without power sends nothing.
 * EXIT-2 An exit counts only if this node is current when it sees it. The peer may otherwise have continued alone first.
 * The time for which the machine was suspended counts against the lease.
 * EXIT-3 The evidence is void once the same incarnation responds again, because a proxy may close an idle connection too.
 * EXIT-4 A refused connection ends the wait for a member's lease only together with an exit, current or not. Behind a
 * firewall the member would otherwise serve outdated metadata after a change was confirmed (VISIBLE-5).
 */
import type { NodeId } from '@warren/kernel'

/** Heartbeats that were sent before the exit travel on another connection, and may be read this much later. */
const LAST_HEARTBEATS_MS = 1000
/** A live peer has accepted the next connection by then. The address of an exited one may not respond at all. */
const RECONNECT_MS = 300

type Exit = { readonly incarnation: number; readonly atMs: number }

export class ExitEvidence {
  /** The exits on which this node may continue alone (EXIT-2). */
  readonly #exits = new Map<NodeId, Exit>()
  /** All exits (EXIT-4). */
  readonly #ends = new Map<NodeId, Exit>()

  ended(node: NodeId, incarnation: number, { isCurrent, nowMs }: { isCurrent: boolean; nowMs: number }): void {
    const exit = { incarnation, atMs: nowMs }
    if (!this.hasEnded(node, incarnation + 1)) this.#ends.set(node, exit)
    if (isCurrent && incarnation >= this.exitedIncarnation(node)) this.#exits.set(node, exit)
  }

  reopened(node: NodeId, incarnation: number): void {
    if (this.#exits.get(node)?.incarnation === incarnation) this.#exits.delete(node)
    if (this.#ends.get(node)?.incarnation === incarnation) this.#ends.delete(node)
  }

  heartbeat(node: NodeId, incarnation: number, nowMs: number): void {
    for (const exits of [this.#exits, this.#ends]) {
      const exit = exits.get(node)
      if (exit?.incarnation === incarnation && nowMs - exit.atMs > LAST_HEARTBEATS_MS) exits.delete(node)
    }
  }

  forget(node: NodeId): void {
    this.#exits.delete(node)
    this.#ends.delete(node)
  }

  /** EXIT-4. Whether this incarnation of the node serves no client any more. It may have continued alone before. */
  hasEnded(node: NodeId, incarnation: number): boolean {
    return (this.#ends.get(node)?.incarnation ?? -1) >= incarnation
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
