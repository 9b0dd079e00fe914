/**
 * When the cluster had failures, delays and leader changes. The guarantees tie most of their limits to these, so a check
 * asks about the time in which its message was at risk, and not whether the run has faults.
 */
import type { NodeId } from '@warren/kernel'

/**
 * - `down <node>`: the node has joined, and does not serve, or the cluster does not count it as running.
 * - `failure`: a node is down, frozen or cut off, a lane has broken, a disk is full, or a clock has jumped.
 * - `delay`: a disk or a link is slow.
 * - `failed <node>`: the node is down or frozen, or its disk is full.
 * - `cut <node> <peer>`: the link in that direction is cut, or the lane has broken at the node's end.
 * - `leaderChange <queue>`: the queue has a new epoch that a running node has not applied yet.
 * - `minority <queue>`: too few of the queue's replicas are in sync, so it may refuse a message that it has stored.
 */
export type Condition =
  | `${'down' | 'failed'} ${NodeId}`
  | `cut ${NodeId} ${NodeId}`
  | `${'leaderChange' | 'minority'} ${string}`
  | 'failure'
  | 'fullDisk'
  | 'delay'
  | 'clockJump'

/** The parts of the cluster that have handled a message. */
export interface MessagePath {
  /** Its queue, preceded by the one that has forwarded it, if any. */
  readonly queues: readonly string[]
  /** The nodes of the consumers that have received it from the last queue. */
  readonly nodes: readonly NodeId[]
}

/** Delayed messages and writes can still be under way for this long after a fault has ended. */
const AFTERMATH_MS = 2_000

interface Period {
  readonly fromMs: number
  /** Infinity while the condition holds. */
  toMs: number
}

export class FailureHistory {
  readonly #clock: { readonly nowMs: number }
  readonly #sample: () => readonly Condition[]
  readonly #leaderOf: (queue: string) => NodeId | undefined
  readonly #periods = new Map<Condition, Period[]>()
  readonly #open = new Map<Condition, Period>()

  /** `sample` returns the conditions that hold now. */
  constructor(
    clock: { readonly nowMs: number },
    sample: () => readonly Condition[],
    leaderOf: (queue: string) => NodeId | undefined,
  ) {
    this.#clock = clock
    this.#sample = sample
    this.#leaderOf = leaderOf
  }

  /** Call it after each event. */
  observe(): void {
    const { nowMs } = this.#clock
    const conditions = this.#sample()
    for (const [condition, period] of this.#open) {
      if (conditions.includes(condition)) continue
      period.toMs = nowMs
      this.#open.delete(condition)
    }

    for (const condition of conditions) {
      if (this.#open.has(condition)) continue
      const period = { fromMs: nowMs, toMs: Number.POSITIVE_INFINITY }
      this.#open.set(condition, period)
      this.#periods.set(condition, [...(this.#periods.get(condition) ?? []), period])
    }
  }

  /** Whether the condition has held at any time of the interval. */
  had(condition: Condition, fromMs: number, toMs: number = Number.POSITIVE_INFINITY): boolean {
    this.observe() // A check runs in the middle of an event.
    return this.#periods.get(condition)?.some((period) => period.fromMs <= toMs && period.toMs >= fromMs) === true
  }

  /** The number of nodes that were down at any time of the interval. */
  downCount(fromMs: number, toMs: number): number {
    this.observe()
    return [...this.#periods.keys()].filter((each) => each.startsWith('down ') && this.had(each, fromMs, toMs)).length
  }

  /** Whether a message that has been delivered or forwarded since `sinceMs` may be repeated. */
  mayRepeat(sinceMs: number, { queues, nodes }: MessagePath): boolean {
    if (queues.some((queue) => this.had(`leaderChange ${queue}`, sinceMs))) return true
    if (queues.slice(1).some((target) => this.had(`minority ${target}`, sinceMs))) return true

    // No leader has changed, so the present leaders are those of the whole interval.
    const leaders = queues.flatMap((queue) => this.#leaderOf(queue) ?? [])
    const last = leaders.at(-1)
    const wasCut = (node: NodeId): boolean =>
      last !== undefined && (this.had(`cut ${node} ${last}`, sinceMs) || this.had(`cut ${last} ${node}`, sinceMs))
    return [...leaders, ...nodes].some((node) => this.had(`failed ${node}`, sinceMs) || wasCut(node))
  }

  /** Whether a subscription may have reached a former leader of the queue, whose deliveries can still arrive now. */
  mayHaveFormerLeader(queue: string, subscribedAtMs: number): boolean {
    this.observe()
    const lastsUntilMs = Math.max(subscribedAtMs, this.#clock.nowMs - AFTERMATH_MS)
    const changes = this.#periods.get(`leaderChange ${queue}`) ?? []
    return changes.some(({ fromMs, toMs }) => fromMs <= subscribedAtMs && toMs >= lastsUntilMs)
  }

  /** Whether a slow or unreachable node may have delayed the replication or the writes of the interval. */
  mayDelay(fromMs: number, toMs?: number): boolean {
    return this.had('failure', fromMs - AFTERMATH_MS, toMs) || this.had('delay', fromMs - AFTERMATH_MS, toMs)
  }
}
