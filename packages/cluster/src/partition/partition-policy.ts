/**
 * Decides from the reachable members when to pause, resume or continue without the majority. Pure: the caller performs
 * the action. It does not apply to a starting node, which must wait because it cannot know which nodes continued.
 */
import type { NodeName } from '@warren/kernel'
import type { Stance } from './pair/pair-rules.ts'
import { type ClusterShape, effectiveHandling, type PartitionHandling, startsLineages } from './partition-handling.ts'

export interface PartitionView extends ClusterShape {
  /** Whether the node knows of a lineage with more promotions. */
  readonly isOutranked: boolean
  readonly isDisc: boolean
  readonly voters: number
  /** The reachable voters of this lineage, including this node. */
  readonly votersReachable: number
  /** Whether a leader is known and reachable. */
  readonly hasLeader: boolean
  readonly members: ReadonlySet<NodeName>
  /** The reachable members, including this node. */
  readonly reachable: ReadonlySet<NodeName>
  /** Whether members of another lineage are reachable. Joining them is preferred to continuing alone. */
  readonly reachesOtherLineage: boolean
  /** With the rules of a pair: what this node does while it is cut off, and how long it may wait for a decision. */
  readonly pair: () => { readonly stance: Stance; readonly waitMs: number }
}

type PartitionAction = 'pause' | 'resume' | 'startOwnLineage'

/** Peers that are cut off together are suspected at slightly different times. */
const SETTLE_MS = 300
/** After this long without a leader, a node is cut off even if it receives from a majority: links may be one-way. */
const LEADERLESS_MS = 15_000
/** How long a node tries to join another lineage before it starts its own. */
const OTHERS_FIRST_MS = 6_000

export class PartitionPolicy {
  readonly #handling: PartitionHandling
  #minoritySinceMs: number | undefined = undefined
  #leaderlessSinceMs: number | undefined = undefined
  #unlistedSinceMs: number | undefined = undefined
  #waitingSinceMs: number | undefined = undefined
  #isCutOff = false
  #isPaused = false

  constructor(handling: PartitionHandling) {
    this.#handling = handling
  }

  /** Whether nothing can be committed from this node, and that is unlikely to change soon. */
  get isCutOff(): boolean {
    return this.#isCutOff
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  /** Whether the node is cut off, and keeps its clients without serving them until its side is known to continue. */
  get isWaiting(): boolean {
    return this.#waitingSinceMs !== undefined
  }

  step(view: PartitionView, nowMs: number): PartitionAction | undefined {
    this.#observe(view, nowMs)
    const handling = effectiveHandling(this.#handling, view)
    const pair = handling.kind === 'pair' && this.#isCutOff ? view.pair() : undefined
    this.#waitingSinceMs = pair?.stance === 'wait' ? (this.#waitingSinceMs ?? nowMs) : undefined
    const hasLostPair =
      pair !== undefined && (pair.stance === 'pause' || isOver(this.#waitingSinceMs, pair.waitMs, nowMs))
    const mustPause =
      handling.kind === 'pauseIfAllDown'
        ? isOver(this.#unlistedSinceMs, SETTLE_MS, nowMs)
        : hasLostPair || (handling.kind === 'pauseMinority' && this.#isCutOff)
    if (mustPause || view.isOutranked) return this.#turnTo(true)
    if (this.#isPaused) {
      // Resuming needs a leader, because the other nodes may have continued without this one.
      const mayResume = handling.kind === 'pauseIfAllDown' ? this.#unlistedSinceMs === undefined : view.hasLeader
      return mayResume ? this.#turnTo(false) : undefined
    }
    const heals = startsLineages(this.#handling, view)
    if (!heals || !view.isDisc || !isOver(this.#minoritySinceMs, SETTLE_MS, nowMs)) return undefined
    if (view.reachesOtherLineage && !isOver(this.#minoritySinceMs, OTHERS_FIRST_MS, nowMs)) return undefined
    return 'startOwnLineage'
  }

  #observe(view: PartitionView, nowMs: number): void {
    const isMinority = !view.hasLeader && view.votersReachable * 2 <= view.voters
    this.#minoritySinceMs = isMinority ? (this.#minoritySinceMs ?? nowMs) : undefined
    this.#leaderlessSinceMs = view.hasLeader ? undefined : (this.#leaderlessSinceMs ?? nowMs)
    this.#unlistedSinceMs = this.#reachesListed(view) ? undefined : (this.#unlistedSinceMs ?? nowMs)
    this.#isCutOff =
      isOver(this.#minoritySinceMs, SETTLE_MS, nowMs) || isOver(this.#leaderlessSinceMs, LEADERLESS_MS, nowMs)
  }

  /** Listed nodes that are not members are ignored, as in RabbitMQ, because they could never be reached. */
  #reachesListed({ members, reachable }: PartitionView): boolean {
    const handling = this.#handling
    if (handling.kind !== 'pauseIfAllDown') return true
    return handling.nodes.some((name) => reachable.has(name)) || !handling.nodes.some((name) => members.has(name))
  }

  #turnTo(isPaused: boolean): PartitionAction | undefined {
    if (this.#isPaused === isPaused) return undefined
    this.#isPaused = isPaused
    return isPaused ? 'pause' : 'resume'
  }
}

function isOver(sinceMs: number | undefined, ms: number, nowMs: number): boolean {
  return sinceMs !== undefined && nowMs - sinceMs >= ms
}
