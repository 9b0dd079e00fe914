/**
 * Fences a named publisher once a later one has claimed its name, on any node.
 *
 * PUBLISHER-1 A claim is a state in the stream's log, so every later leader knows it. A batch is stored only while the log
 * has the claim under which it was sealed. The sequence that a publisher reads after its claim is therefore final.
 * PUBLISHER-2 An answer stands for all earlier batches of its node, and may get lost. So every answer names the node's fenced
 * claims, until the node has no unanswered batch of them.
 */

import type { TrackingEntry } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { INTERNAL_STREAM_STATES } from '@warren/model'
import type { Batch, BatchId } from '../protocol/stream-messages.ts'

const PREFIX = INTERNAL_STREAM_STATES.publisherClaim

interface States {
  names(): Iterable<string>
  get(name: string): string | undefined
}

export class PublisherFence {
  readonly #states: States
  readonly #claimsMax: number
  /** The names of the claims' states, the least recently used first. */
  readonly #names = new Set<string>()
  /** For each node, its fenced claims with their last batch. */
  readonly #fenced = new Map<NodeId, Map<string, BatchId>>()

  constructor(states: States, claimsMax: number) {
    this.#states = states
    this.#claimsMax = claimsMax
    for (const name of states.names()) if (name.startsWith(PREFIX)) this.#names.add(name)
  }

  /** PUBLISHER-1. Call it for every batch, also for one that is resent. */
  admits(from: NodeId, { publisher, claim, incarnation, sequence, oldest }: Batch): boolean {
    this.#forgetAnswered(from, { incarnation, sequence: oldest })
    if (claim === undefined) return true

    const name = PREFIX + publisher
    if (this.#states.get(name) === claim) {
      this.#use(name)
      return true
    }
    const fenced = this.#fenced.get(from) ?? new Map<string, BatchId>()
    this.#fenced.set(from, fenced.set(claim, { incarnation, sequence }))
    return false
  }

  /** Every answer names these claims, because an earlier answer may have been lost. */
  fencedClaims(node: NodeId): readonly string[] | undefined {
    const fenced = this.#fenced.get(node)
    return fenced === undefined ? undefined : [...fenced.keys()]
  }

  /** Records the claims among `entries`. Returns the deletions of those beyond the limit, which fence their publishers. */
  evictionsFor(entries: readonly TrackingEntry[]): readonly TrackingEntry[] {
    for (const { kind, name } of entries) if (kind === 'state' && name.startsWith(PREFIX)) this.#use(name)

    const evictions: TrackingEntry[] = []
    for (const name of this.#names) {
      if (this.#names.size <= this.#claimsMax) break
      this.#names.delete(name)
      evictions.push({ kind: 'state', name, value: undefined })
    }
    return evictions
  }

  #use(name: string): void {
    this.#names.delete(name)
    this.#names.add(name)
  }

  #forgetAnswered(node: NodeId, oldest: BatchId): void {
    const fenced = this.#fenced.get(node)
    if (fenced === undefined) return
    for (const [claim, last] of fenced)
      if (last.incarnation !== oldest.incarnation || last.sequence < oldest.sequence) fenced.delete(claim)
    if (fenced.size === 0) this.#fenced.delete(node)
  }
}
