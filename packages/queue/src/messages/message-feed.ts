/**
 * Passes a large set of messages from one holder to the next, a batch at a time: from the log or a replica to a queue,
 * or from a queue to a replica. The receiver owns all of them from the start, and looks up here those that it has not
 * taken yet.
 *
 * FEED-1 Each message leaves the feed once: in a batch, or through `remove`. Until then `find` and `runs` report it.
 * FEED-2 Batches ascend by index.
 */
import { type PositionBatch, PositionTable, present } from '@warren/kernel'
import { IndexRuns } from '../mirror/index-runs.ts'
import { metaBytes } from './message-meta.ts'

/** Messages that nothing but the feed changes. `find` and `forEachRun` may omit those that `takeAll` has yielded. */
export interface MessageSource {
  readonly size: number
  /** The total body bytes. */
  readonly bytes: number
  /** True if every message is known to be logged. */
  readonly isAllLogged?: boolean
  readonly takenPosition: number
  readonly takenMeta: number
  find(index: number): boolean
  /** The feed has taken this message ahead of its batch. */
  remove?(index: number): void
  forEachRun(take: (first: number, count: number) => void): void
  /** Yields non-empty batches in ascending order. A batch may overwrite the previous one. */
  takeAll(): Iterator<PositionBatch, void>
}

const NO_BATCH: PositionBatch = {
  indexes: new Float64Array(0),
  positions: new Float64Array(0),
  metas: new Uint32Array(0),
}

export class MessageFeed {
  readonly #source: MessageSource
  readonly #batches: Iterator<PositionBatch, void>
  /** The remainder of the source's latest batch. */
  #batch = NO_BATCH
  /** The last index of that batch. The source is asked only about higher ones. */
  #batchEnd = 0
  /** The indexes that `remove` has taken. */
  readonly #removed = new PositionTable()
  readonly #watchers: ((index: number, position: number) => void)[] = []
  size: number
  bytes: number
  /** As in `MessageSource`. */
  readonly isAllLogged: boolean
  /** The message that `find` or `remove` found. */
  takenPosition = 0
  takenMeta = 0

  constructor(source: MessageSource) {
    this.size = source.size
    this.bytes = source.bytes
    this.isAllLogged = source.isAllLogged === true
    this.#source = source
    this.#batches = source.takeAll()
  }

  /** O(log n). */
  find(index: number): boolean {
    if (this.#removed.has(index)) return false
    const { indexes, positions, metas } = this.#batch
    const slot = slotOf(indexes, index)
    if (slot < 0 && !(index > this.#batchEnd && this.#source.find(index))) return false
    this.takenPosition = positions[slot] ?? this.#source.takenPosition
    this.takenMeta = metas[slot] ?? this.#source.takenMeta
    return true
  }

  /** Takes one message ahead of its batch. */
  remove(index: number): boolean {
    if (!this.find(index)) return false
    this.#removed.set(index, 0, 0)
    this.size -= 1
    this.bytes -= metaBytes(this.takenMeta)
    this.#source.remove?.(index)
    for (const watcher of this.#watchers) watcher(index, this.takenPosition)
    return true
  }

  /** `watcher` is called for each message that leaves the feed, before the receiver can release it. */
  watch(watcher: (index: number, position: number) => void): void {
    this.#watchers.push(watcher)
  }

  runs(): IndexRuns {
    const start = this.#batchEnd + 1
    const later = IndexRuns.gather((take) => {
      this.#source.forEachRun((first, count) => {
        if (first + count > start) take(Math.max(first, start), first + count - Math.max(first, start))
      })
    })
    const removed = IndexRuns.gather((take) => this.#removed.forEachRun(take))
    return IndexRuns.of(this.#batch.indexes).with(later).without(removed)
  }

  /** Passes the lowest messages to `take`, at most `max` of them, and returns their number. */
  pass(max: number, take: (batch: PositionBatch) => void): number {
    let count = 0
    while (count < max && this.size > 0) {
      this.nextBatchEnd()
      const batch = this.#take(max - count)
      count += batch.indexes.length
      take(batch)
    }
    return count
  }

  /** Returns the last index of the source's batch that leaves next. The feed must not be empty. */
  nextBatchEnd(): number {
    if (this.#batch.indexes.length === 0) {
      this.#batch = present(this.#batches.next().value ?? undefined, 'the source has as many messages as it reported')
      this.#batchEnd = this.#batch.indexes.at(-1) as number // A batch is not empty.
    }
    return this.#batchEnd
  }

  /** Takes the messages up to index `last`, which is at most `nextBatchEnd`. They are valid until that is called again. */
  takeUpTo(last: number): PositionBatch {
    return this.#take(countBelow(this.#batch.indexes, last + 1))
  }

  /** Takes the first `max` entries of the current batch. */
  #take(max: number): PositionBatch {
    const whole = this.#batch
    // A view moves a small array out of V8's heap, which costs more than the few messages of a dormant queue.
    const takesAll = max >= whole.indexes.length
    this.#batch = takesAll ? NO_BATCH : part(whole, max, whole.indexes.length)
    const batch = this.#withoutRemoved(takesAll ? whole : part(whole, 0, max))
    const { indexes, positions, metas } = batch

    let bytes = 0
    for (let i = 0; i < metas.length; i += 1) bytes += metaBytes(metas[i] as number) // i < length, as below.
    this.bytes -= bytes
    this.size -= metas.length

    for (const watcher of this.#watchers)
      for (let i = 0; i < indexes.length; i += 1) watcher(indexes[i] as number, positions[i] as number)
    return batch
  }

  #withoutRemoved(batch: PositionBatch): PositionBatch {
    const { indexes, positions, metas } = batch
    if (this.#removed.size === 0 || !indexes.some((index) => this.#removed.has(index))) return batch
    const isLeft = (_value: number, slot: number): boolean => !this.#removed.has(indexes[slot] as number)
    return { indexes: indexes.filter(isLeft), positions: positions.filter(isLeft), metas: metas.filter(isLeft) }
  }
}

/** Returns the slot of `index` in the ascending `indexes`, or -1. */
export function slotOf(indexes: Float64Array, index: number): number {
  const slot = countBelow(indexes, index)
  return indexes[slot] === index ? slot : -1
}

function countBelow(indexes: Float64Array, index: number): number {
  let low = 0
  let high = indexes.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((indexes[middle] as number) < index) low = middle + 1
    else high = middle
  }
  return low
}

export function part({ indexes, positions, metas }: PositionBatch, from: number, to: number): PositionBatch {
  return {
    indexes: indexes.subarray(from, to),
    positions: positions.subarray(from, to),
    metas: metas.subarray(from, to),
  }
}
