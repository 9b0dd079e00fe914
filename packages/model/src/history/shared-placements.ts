/**
 * Makes the equal parts of queue records one object. A cluster has few distinct lists of replicas, but each record has
 * five lists, and a list that was built by appending reserves space for 17 items.
 */
import type { NodeId, UserName } from '@warren/kernel'
import type { EpochRecord, ExtraStandbys, QueueRecord, QuorumDefaults } from '../schema/record.ts'

/** Three nodes form 15 lists. A larger cluster has more, and shares those that its recent records used. */
const VALUES_MAX = 48
const EMPTY: readonly never[] = []

class RecentValues<Value> {
  readonly #isSame: (one: Value, other: Value) => boolean
  readonly #values: Value[] = []
  #added = 0

  constructor(isSame: (one: Value, other: Value) => boolean) {
    this.#isSame = isSame
  }

  /** Returns a recent value that equals `value`, or else `value` itself. */
  share(value: Value): Value {
    const values = this.#values
    for (let i = 0; i < values.length; i += 1) {
      const known = values[i] as Value // Within bounds.
      if (this.#isSame(known, value)) return known
    }
    values[this.#added % VALUES_MAX] = value
    this.#added += 1
    return value
  }
}

export class SharedPlacements {
  readonly #nodes = new RecentValues(isSameList)
  readonly #epochs = new RecentValues(isSameEpochs)
  readonly #users = new RecentValues<UserName | undefined>(Object.is)
  readonly #defaults = new RecentValues<QuorumDefaults | undefined>(
    (one, other) => one?.groupSize === other?.groupSize && one?.priorities === other?.priorities,
  )
  readonly #extraStandbys = new RecentValues(isSameExtraStandbys)

  /** Returns an equal record that shares its parts with recent ones. */
  record(queue: QueueRecord): QueueRecord {
    return {
      ...queue,
      declaredBy: this.#users.share(queue.declaredBy),
      epochs: queue.epochs.length === 0 ? EMPTY : this.#epochs.share(queue.epochs),
      mirrors: this.#list(queue.mirrors),
      syncSet: this.#list(queue.syncSet),
      parted: this.#list(queue.parted),
      quorum: this.#list(queue.quorum),
      yielded: queue.yielded && this.#list(queue.yielded),
      extraStandbys: queue.extraStandbys && this.#extraStandbys.share(queue.extraStandbys),
      quorumDefaults: this.#defaults.share(queue.quorumDefaults),
    }
  }

  #list(nodes: readonly NodeId[]): readonly NodeId[] {
    return nodes.length === 0 ? EMPTY : this.#nodes.share(nodes)
  }
}

export function isSameList(one: readonly NodeId[], other: readonly NodeId[]): boolean {
  if (one === other) return true
  if (one.length !== other.length) return false
  for (let i = 0; i < one.length; i += 1) if (one[i] !== other[i]) return false
  return true
}

export function isSameEpochs(one: readonly EpochRecord[], other: readonly EpochRecord[]): boolean {
  if (one === other) return true
  if (one.length !== other.length) return false
  for (let i = 0; i < one.length; i += 1) {
    const a = one[i]
    const b = other[i]
    if (a?.epoch !== b?.epoch || a?.begunAt !== b?.begunAt || a?.leader !== b?.leader) return false
    if (a?.extraRanges !== b?.extraRanges) return false
  }
  return true
}

export function isSameExtraStandbys(one: ExtraStandbys | undefined, other: ExtraStandbys | undefined): boolean {
  if (one === undefined || other === undefined) return one === other
  return one.diskCount === other.diskCount && one.movingTo === other.movingTo && isSameList(one.nodes, other.nodes)
}
