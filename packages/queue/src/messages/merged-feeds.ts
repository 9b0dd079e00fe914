/** Joins feeds that have no index in common, without visiting their messages. */
import type { PositionBatch } from '@warren/kernel'
import { IndexRuns } from '../mirror/index-runs.ts'
import { MessageFeed, type MessageSource } from './message-feed.ts'
import { MessageTable } from './message-table.ts'

/** The feeds must not be used afterwards. */
export function mergeFeeds(feeds: readonly MessageFeed[]): MessageFeed {
  const filled = feeds.filter(({ size }) => size > 0)
  if (filled.length > 1) return new MessageFeed(new MergedSource(filled))
  return filled[0] ?? new MessageFeed(new MessageTable())
}

class MergedSource implements MessageSource {
  readonly size: number
  readonly bytes: number
  readonly isAllLogged: boolean
  readonly #feeds: readonly MessageFeed[]
  takenPosition = 0
  takenMeta = 0

  constructor(feeds: readonly MessageFeed[]) {
    this.size = feeds.reduce((sum, { size }) => sum + size, 0)
    this.bytes = feeds.reduce((sum, { bytes }) => sum + bytes, 0)
    this.isAllLogged = feeds.every(({ isAllLogged }) => isAllLogged)
    this.#feeds = feeds
  }

  find(index: number): boolean {
    const feed = this.#feeds.find((each) => each.find(index))
    if (feed === undefined) return false
    this.takenPosition = feed.takenPosition
    this.takenMeta = feed.takenMeta
    return true
  }

  /** The feeds may have watchers. */
  remove(index: number): void {
    this.#feeds.some((feed) => feed.remove(index))
  }

  forEachRun(take: (first: number, count: number) => void): void {
    const { firsts, counts } = this.#feeds.reduce((all, feed) => all.with(feed.runs()), IndexRuns.of([]))
    for (const [run, first] of firsts.entries()) take(first, counts[run] as number) // Both have the same length.
  }

  /** Each batch has all messages up to the lowest end of the feeds' own batches, so the batches ascend (FEED-2). */
  *takeAll(): Generator<PositionBatch, void> {
    const filled = (): readonly MessageFeed[] => this.#feeds.filter(({ size }) => size > 0)
    for (let feeds = filled(); feeds.length > 0; feeds = filled()) {
      const last = Math.min(...feeds.map((feed) => feed.nextBatchEnd()))
      const batch = feeds.map((feed) => feed.takeUpTo(last)).reduce(mergeBatches)
      if (batch.indexes.length > 0) yield batch
    }
  }
}

function mergeBatches(one: PositionBatch, other: PositionBatch): PositionBatch {
  if (one.indexes.length === 0) return other
  if (other.indexes.length === 0) return one
  const size = one.indexes.length + other.indexes.length
  const merged = { indexes: new Float64Array(size), positions: new Float64Array(size), metas: new Uint32Array(size) }
  for (let inOne = 0, inOther = 0; inOne + inOther < size;) {
    const to = inOne + inOther
    const isOne =
      inOther === other.indexes.length ||
      (inOne < one.indexes.length && (one.indexes[inOne] as number) < (other.indexes[inOther] as number))
    const { indexes, positions, metas } = isOne ? one : other
    const at = isOne ? inOne++ : inOther++
    merged.indexes[to] = indexes[at] as number // at < length, as above and below.
    merged.positions[to] = positions[at] as number
    merged.metas[to] = metas[at] as number
  }
  return merged
}
