/**
 * When a node goes down or starts, thousands of queues may change in one command, and most of them have the same settings and
 * replicas. Their new placement is computed once and shared, which saves most of the command's time and memory.
 *
 * A placement is reused only if it keeps the queue's set of replicas. Choosing another replica depends on how many
 * replicas each node has, which changes from one queue to the next.
 */
import type { NodeId } from '@warren/kernel'
import { isSameEpochs, isSameExtraStandbys, isSameList } from '../history/shared-placements.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { Change } from './change.ts'

/** Bounds the comparisons for a queue that is like no other. */
const PLACEMENTS_MAX = 16

interface Placement {
  readonly before: QueueRecord
  readonly after: QueueRecord
}

export class AlikeQueues {
  readonly #target: Change
  readonly #placements: Placement[] = []
  #added = 0

  constructor(target: Change) {
    this.#target = target
  }

  /** Gives the queue the new placement of an earlier queue that was placed alike. Returns false if there is none. */
  repeat(queue: QueueRecord): boolean {
    const placements = this.#placements
    for (let i = 0; i < placements.length; i += 1) {
      const { before, after } = placements[i] as Placement // Within bounds.
      if (!isPlacedAlike(before, queue)) continue
      const { leader, epoch, epochs, mirrors, mirrorsChangedAt, syncSet, parted, quorum, yielded, isForming } = after
      this.#target.putQueue({
        ...queue,
        leader,
        epoch,
        epochs,
        mirrors,
        mirrorsChangedAt,
        syncSet,
        parted,
        quorum,
        yielded,
        isForming,
        state: 'running',
      })
      return true
    }
    return false
  }

  /** Call after the command has changed the queue whose record was `before`. */
  remember(before: QueueRecord): void {
    const after = this.#target.state.queueByUid(before.uid)
    if (after === before || after?.state !== 'running' || before.move !== undefined) return
    // An index that the command has not set belongs to this queue alone.
    if (after.mirrorsChangedAt !== this.#target.index) return
    if (before.isGrowing !== after.isGrowing || !isSameExtraStandbys(before.extraStandbys, after.extraStandbys)) return
    const isReplica = (node: NodeId): boolean => node === before.leader || before.mirrors.includes(node)
    if (after.mirrors.length !== before.mirrors.length || !isReplica(after.leader) || !after.mirrors.every(isReplica))
      return
    this.#placements[this.#added % PLACEMENTS_MAX] = { before, after }
    this.#added += 1
  }
}

/** Compares every field that placement.ts, parted.ts and quorum.ts read. Equal settings are usually one object. */
function isPlacedAlike(one: QueueRecord, other: QueueRecord): boolean {
  return (
    one.settings === other.settings &&
    one.leader === other.leader &&
    one.epoch === other.epoch &&
    one.extraRanges === other.extraRanges &&
    one.state === other.state &&
    one.durable === other.durable &&
    one.isForming === other.isForming &&
    one.isGrowing === other.isGrowing &&
    one.move === other.move &&
    one.isRestoring === other.isRestoring &&
    isSameExtraStandbys(one.extraStandbys, other.extraStandbys) &&
    (one.standby === undefined) === (other.standby === undefined) &&
    isSameList(one.mirrors, other.mirrors) &&
    isSameList(one.syncSet, other.syncSet) &&
    isSameList(one.parted, other.parted) &&
    isSameList(one.quorum, other.quorum) &&
    (one.yielded === other.yielded || isSameList(one.yielded ?? [], other.yielded ?? [])) &&
    isSameEpochs(one.epochs, other.epochs)
  )
}
