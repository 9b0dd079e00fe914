/**
 * Mirrors on their way into a queue's sync set, and out of it: what its leader has proposed, and what is known to have become of that. Whoever
 * is on the way in is waited for as if it were there (L1 of MirrorLeader).
 */
import type { NodeId } from '@warren/kernel'
import { needsMajority, type QueueRecord, replicasMin } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import type { MirroredQueue, MirrorLeaderHost } from './mirrored-queue.ts'

/**
 * On its way into the sync set, and waited for. joining: from then on, but what was confirmed before, up to `index`, it may lack.
 * unknown: whether it was let in will be known once a later proposal has an outcome.
 */
type Growing = { readonly kind: 'joining'; readonly index: number } | { readonly kind: 'proposed' | 'unknown' }

export class SyncSetChanges {
  readonly #queue: Pick<MirroredQueue, 'uid' | 'epoch' | 'record' | 'lastIndex'>
  readonly #propose: MirrorLeaderHost['propose']
  readonly #changed: () => void
  readonly #growing = new Map<NodeId, Growing>()
  readonly #shrinking = new Set<NodeId>()
  #isClosed = false

  /** `changed`: others are waited for than before. */
  constructor(
    queue: Pick<MirroredQueue, 'uid' | 'epoch' | 'record' | 'lastIndex'>,
    propose: MirrorLeaderHost['propose'],
    changed: () => void,
  ) {
    this.#queue = queue
    this.#propose = propose
    this.#changed = changed
  }

  /** Those on the way in. */
  coming(): Iterable<NodeId> {
    return this.#growing.keys()
  }

  isComing(node: NodeId): boolean {
    return this.#growing.has(node)
  }

  /** It has to have all that was confirmed without it, and is not proposed yet. */
  isJoining(node: NodeId): boolean {
    return this.#growing.get(node)?.kind === 'joining'
  }

  /** It was proposed, and nobody knows whether it will be let in. */
  isInDoubt(node: NodeId): boolean {
    return this.#growing.get(node)?.kind === 'unknown'
  }

  /** It has come in, or is no mirror any more. */
  end(node: NodeId): void {
    this.#growing.delete(node)
  }

  /** L3: first it is waited for, then it has all that was confirmed before, then it is proposed. */
  grow(node: NodeId, progress: MirrorProgress): void {
    if (!progress.isInSync || this.#isClosed || this.#queue.record.syncSet.includes(node)) return
    const growing = this.#growing.get(node) ?? { kind: 'joining', index: this.#queue.lastIndex }
    if (growing.kind !== 'joining') return
    this.#growing.set(node, growing)
    this.#changed()
    if (progress.acknowledged < growing.index) return
    this.#growing.set(node, { kind: 'proposed' })
    const { uid, epoch, record } = this.#queue
    const { mirrorsChangedAt } = record
    this.#propose({ kind: 'growSyncSet', uid, epoch, node, mirrorsChangedAt }, (outcome) => {
      const isOurs = this.#queue.record.mirrorsChangedAt === mirrorsChangedAt && this.#growing.has(node)
      if (outcome === 'refused' && isOurs) this.#growing.delete(node)
      else if (outcome === 'unknown' && isOurs) this.#growing.set(node, { kind: 'unknown' })
      this.#changed()
    })
  }

  /** It was not proposed, so nobody counts on it. */
  stopJoining(node: NodeId): void {
    if (!this.isJoining(node)) return
    this.#growing.delete(node)
    this.#changed()
  }

  shrink(node: NodeId): void {
    if (this.#shrinking.has(node) || this.#isClosed) return
    this.#shrinking.add(node)
    const { uid, epoch } = this.#queue
    this.#propose({ kind: 'shrinkSyncSet', uid, epoch, node }, (outcome) => {
      this.#shrinking.delete(node)
      // A proposal before this one cannot take effect any more.
      if (outcome !== 'unknown') this.#growing.delete(node)
      this.#changed()
    })
  }

  /** It leads no more. */
  close(): void {
    this.#isClosed = true
  }
}

const TIMEOUT_MS = 3000
/** Of a quorum queue, which needs a majority only: a slow minority holds no confirm up for longer. */
const QUORUM_TIMEOUT_MS = 1000

/** Infinite for one without which a quorum queue could confirm nothing either. */
/** How long a mirror may owe an answer before the queue goes on without it. */
export function ackTimeoutMs(queue: QueueRecord, mirror: NodeId): number {
  if (!needsMajority(queue) || !queue.syncSet.includes(mirror)) return TIMEOUT_MS
  return queue.syncSet.length > replicasMin(queue) ? QUORUM_TIMEOUT_MS : Number.POSITIVE_INFINITY
}
