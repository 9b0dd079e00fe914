/**
 * The sync set of a queue or a stream, as its leader sees it: which replicas a confirm waits for, and when to propose
 * adding or removing one. Confirms wait for a replica that is being added as if it were a member already (MIRROR-1,
 * STREAM-2).
 */
import { type MetadataAccess, PAUSE_MS_MAX } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import { isOfGroup, needsMajority, type QueueRecord, replicasMin, wasInSync } from '@warren/model'
import type { MirrorProgress } from '@warren/queue'
import type { MirroredQueue, MirrorLeaderHost } from './mirrored-queue.ts'
import type { PeerLateness } from './slow-peers/peer-lateness.ts'

/**
 * A mirror that is being added. `joining`: it may still lack messages up to `index`, which were confirmed without it.
 * `unknown`: the outcome of the proposal is unknown until a later proposal has one.
 */
type Growing = { readonly kind: 'joining'; readonly index: number } | { readonly kind: 'proposed' | 'unknown' }

type ReplicaProgress = Pick<MirrorProgress, 'isInSync' | 'acknowledged'>
type Lateness = Pick<PeerLateness, 'excludes' | 'isLate' | 'isDemotedAsHung'>

const NOT_GROWING = new Map<NodeId, Growing>()
const NO_NODES: readonly NodeId[] = []

export class SyncSetChanges {
  readonly #queue: Pick<MirroredQueue, 'uid' | 'epoch' | 'record' | 'lastIndex'>
  readonly #propose: MirrorLeaderHost['propose']
  readonly #changed: () => void
  readonly #lateness: Lateness
  readonly #mayGrow: () => boolean
  /** LATE-5. The members of the sync set that are not excluded, but had stopped answering at the last tick. */
  #silentCount = 0
  /** LATE-5. The mirrors outside the sync set that cannot replace those members, because their disks still hang. */
  #stillHung = NO_NODES
  /** Both are allocated by the first change, which most queues never have. */
  #growing = NOT_GROWING
  /** The value is false once the removal is no longer needed. */
  #shrinking: Map<NodeId, boolean> | undefined = undefined
  #isClosed = false

  /** `changed` is called when the set of awaited mirrors may have changed. No replica joins unless `mayGrow`. */
  constructor(
    queue: Pick<MirroredQueue, 'uid' | 'epoch' | 'record' | 'lastIndex'>,
    propose: MirrorLeaderHost['propose'],
    changed: () => void,
    lateness: Lateness,
    mayGrow: () => boolean = () => true,
  ) {
    this.#mayGrow = mayGrow
    this.#lateness = lateness
    this.#queue = queue
    this.#propose = propose
    this.#changed = changed
  }

  /** True while a replica is being added or removed, or the outcome of such a proposal is unknown. */
  get isPending(): boolean {
    return this.#growing.size > 0 || (this.#shrinking?.size ?? 0) > 0
  }

  /** Whether confirms wait for this replica. */
  isAwaited(node: NodeId): boolean {
    return this.#growing.has(node) || this.#queue.record.syncSet.includes(node)
  }

  /** The lowest index that the awaited replicas have reached, the leader's included. */
  lowestIndex(replicas: { reachedBy(node: NodeId): number }): number {
    let safe = Number.POSITIVE_INFINITY
    for (const node of this.#queue.record.syncSet) safe = Math.min(safe, replicas.reachedBy(node))
    for (const node of this.#growing.keys()) safe = Math.min(safe, replicas.reachedBy(node))
    return safe
  }

  /** Whether the mirror is still catching up with earlier confirms, and has not been proposed yet. */
  isJoining(node: NodeId): boolean {
    return this.#growing.get(node)?.kind === 'joining'
  }

  /** LATE-1. Whether the replica stays outside the sync set, because its node is late or demoted. */
  isExcluded(node: NodeId): boolean {
    return this.#lateness.excludes(this.#queue.record, node, this.#stillHung.includes(node) ? 0 : this.#silentCount)
  }

  /** LATE-1. Proposes to remove the excluded replicas. An idle queue keeps them, which saves two metadata changes. */
  dropExcluded(replicas: { reachedBy(node: NodeId): number }): void {
    const { record, lastIndex } = this.#queue
    for (const node of record.mirrors) {
      const isBehind = record.syncSet.includes(node) && replicas.reachedBy(node) < lastIndex
      if (isBehind && this.isExcluded(node)) this.#shrink(node)
    }
  }

  /** LATE-5. Called periodically, before `review`. */
  countSilent(isOverdue: (node: NodeId, timeoutMs: number) => boolean): void {
    const { record } = this.#queue
    this.#silentCount = 0
    for (const node of record.syncSet)
      if (isOverdue(node, QUORUM_TIMEOUT_MS) && !this.#lateness.isLate(node)) this.#silentCount += 1

    // A replica that has begun to join keeps the longer timeout, because a slow disk would otherwise never finish.
    const isStillHung = (node: NodeId): boolean =>
      isOfGroup(record, node) &&
      !this.isAwaited(node) &&
      this.#lateness.isDemotedAsHung(node) &&
      isOverdue(node, QUORUM_TIMEOUT_MS)
    this.#stillHung = this.#silentCount === 0 ? NO_NODES : record.mirrors.filter(isStillHung)
  }

  /**
   * Called periodically for each replica. `mayStay`: a member remains in the sync set. `mayJoin`: any other replica is added
   * once it has caught up. A replica whose addition has an unknown outcome is removed, which settles that outcome.
   */
  review(node: NodeId, progress: ReplicaProgress, { mayStay, mayJoin }: { mayStay: boolean; mayJoin: boolean }): void {
    if (this.#growing.get(node)?.kind === 'unknown') this.#shrink(node)
    else if (this.#queue.record.syncSet.includes(node)) {
      if (!mayStay) this.#shrink(node)
      else if (this.#shrinking?.has(node) === true) this.#shrinking.set(node, false)
    } else if (mayJoin) this.grow(node, progress)
    else this.stopJoining(node)
  }

  /** The node has joined the sync set, or is no longer a mirror. */
  end(node: NodeId): void {
    this.#growing.delete(node)
  }

  /**
   * MIRROR-3: confirms start to wait for the mirror, it catches up with all earlier confirms, and only then is it
   * proposed.
   */
  grow(node: NodeId, progress: ReplicaProgress): void {
    if (!progress.isInSync || this.#isClosed || this.#queue.record.syncSet.includes(node)) return
    if (this.isExcluded(node)) {
      this.stopJoining(node)
      return
    }

    if (!this.#growing.has(node) && !this.#mayGrow()) return
    const growing = this.#growing.get(node) ?? { kind: 'joining', index: this.#queue.lastIndex }
    if (growing.kind !== 'joining') return
    if (this.#growing === NOT_GROWING) this.#growing = new Map()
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

  /** Stops waiting for a mirror that has not been proposed, and so cannot be promoted. */
  stopJoining(node: NodeId): void {
    if (!this.isJoining(node)) return
    this.#growing.delete(node)
    this.#changed()
  }

  #shrink(node: NodeId): void {
    if (this.#isClosed) return
    this.#shrinking ??= new Map()
    const isProposed = this.#shrinking.has(node)
    this.#shrinking.set(node, true)
    if (isProposed) return

    const isWanted = (): boolean => !this.#isClosed && this.isAwaited(node) && this.#shrinking?.get(node) === true
    const { uid, epoch } = this.#queue
    this.#propose(
      { kind: 'shrinkSyncSet', uid, epoch, node },
      (outcome) => {
        this.#shrinking?.delete(node)
        // Once this proposal has an outcome, an earlier one can no longer take effect.
        if (outcome !== 'unknown') this.#growing.delete(node)
        this.#changed()
      },
      isWanted,
    )
  }

  /** This node no longer leads the queue. */
  close(): void {
    this.#isClosed = true
  }
}

/** Reduces the outcome of a proposal to what `SyncSetChanges` needs. */
export function proposeWith(metadata: Pick<MetadataAccess, 'propose'>): MirrorLeaderHost['propose'] {
  return (command, done) => {
    metadata.propose(command, (outcome) => {
      if (outcome.ok) return done('done')
      const { kind } = outcome.error
      done(kind === 'unavailable' || kind === 'outcomeUnknown' ? 'unknown' : 'refused')
    })
  }
}

/**
 * Whether a replica's acknowledgements still count after the record has changed from one with `mirrorsChangedAt`. Outside
 * the sync set, the replica may have been dropped and recreated, or its node may have restarted (MIRROR-4).
 */
export function keepsProgress(record: QueueRecord, mirrorsChangedAt: number, node: NodeId): boolean {
  return (
    record.mirrors.includes(node) && (record.mirrorsChangedAt === mirrorsChangedAt || record.syncSet.includes(node))
  )
}

/**
 * MIRROR-9. Whether the queue's mirrors may be so new that other nodes still publish to it as to a queue without mirrors
 * (PEERSERVER-6). A move can add a node that was in sync a short time ago.
 */
export function mayGetUnfenced(record: QueueRecord): boolean {
  const { syncSet, mirrors, move } = record
  return syncSet.length === 1 && (move !== undefined || !mirrors.some((node) => wasInSync(record, node)))
}

/** Failure detection takes up to five seconds, and a promotion about one. Well beyond that, an error is more useful. */
export const LEADERLESS_MS_MAX = 15_000

const TIMEOUT_MS = 3000
/** A quorum queue needs only a majority, so it soon stops waiting for a minority that makes no progress. */
const QUORUM_TIMEOUT_MS = 1000

/**
 * How long a mirror may owe an answer before it is removed from the sync set. Infinite if a quorum queue could not
 * confirm without that mirror anyway. A mirrored queue that would fall below `min-in-sync`, and then refuse publishes,
 * outlasts a pause of the mirror's disk (DISKPAUSE-1).
 */
export function ackTimeoutMs(queue: QueueRecord, mirror: NodeId): number {
  if (!queue.syncSet.includes(mirror)) return TIMEOUT_MS
  const isNeeded = queue.syncSet.length <= replicasMin(queue)
  if (needsMajority(queue)) return isNeeded ? Number.POSITIVE_INFINITY : QUORUM_TIMEOUT_MS
  return isNeeded ? PAUSE_MS_MAX : TIMEOUT_MS
}
