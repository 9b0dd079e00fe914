/**
 * The last index of each queue, and the newest segment that records it, in typed arrays with one row per queue.
 *
 * A higher epoch wins even if its index is lower, as when a mirror has dropped its divergent tail. Within an epoch, the
 * highest index wins.
 */
import { type Epoch, type LogIndex, NumberMap, type QueueUid } from '@warren/kernel'

const ROWS_INITIAL = 64

export class QueueTable {
  /** uid -> row. */
  readonly #rows = new NumberMap()
  #uids = new Float64Array(ROWS_INITIAL)
  #lastIndexes = new Float64Array(ROWS_INITIAL)
  #lastEpochs = new Float64Array(ROWS_INITIAL)
  #segmentIds = new Float64Array(ROWS_INITIAL)
  #rowCount = 0
  readonly #freeRows: number[] = []
  /** Consecutive entries usually belong to the same queue. */
  #latestUid = 0
  #latestRow = 0

  get size(): number {
    return this.#rows.size
  }

  /** Records an entry's epoch and index for a queue. An index of 0 is ignored. */
  recordEntry(uid: number, epoch: number, index: number, segmentId: number): void {
    const row = uid === this.#latestUid ? this.#latestRow : this.#find(uid)
    const lastEpoch = this.#lastEpochs[row] as number // `row` is in bounds.
    const lastIndex = this.#lastIndexes[row] as number
    if (index === 0 || epoch < lastEpoch || (epoch === lastEpoch && index < lastIndex)) return
    this.#lastEpochs[row] = epoch
    this.#lastIndexes[row] = index
    this.#segmentIds[row] = segmentId
  }

  lastIndex(uid: QueueUid): LogIndex {
    const row = this.#rows.get(uid)
    return (row === undefined ? 0 : this.#lastIndexes[row]) as LogIndex
  }

  lastEpoch(uid: QueueUid): Epoch {
    const row = this.#rows.get(uid)
    return (row === undefined ? 0 : this.#lastEpochs[row]) as Epoch
  }

  forget(uid: QueueUid): void {
    const row = this.#rows.get(uid)
    if (row === undefined) return
    this.#rows.delete(uid)
    this.#uids[row] = 0
    this.#freeRows.push(row)
    this.#latestUid = 0
  }

  uids(): Float64Array {
    return this.#rows.sortedKeys()
  }

  /** The queues whose last index was last recorded in `segmentId` or earlier. O(queues). */
  uidsRecordedUpTo(segmentId: number): QueueUid[] {
    const uids: QueueUid[] = []
    for (let row = 0; row < this.#rowCount; row += 1) {
      const uid = this.#uids[row] as number // In bounds.
      const isRecorded = uid !== 0 && (this.#lastIndexes[row] as number) > 0
      if (isRecorded && (this.#segmentIds[row] as number) <= segmentId) uids.push(uid as QueueUid)
    }
    return uids
  }

  /** Visits the queues whose last index was last recorded in exactly this segment. O(queues). */
  forEachRecordedIn(segmentId: number, take: (uid: number, epoch: number, index: number) => void): void {
    for (let row = 0; row < this.#rowCount; row += 1) {
      const [uid, index] = [this.#uids[row] as number, this.#lastIndexes[row] as number] // In bounds, as below.
      if (uid !== 0 && index > 0 && this.#segmentIds[row] === segmentId)
        take(uid, this.#lastEpochs[row] as number, index)
    }
  }

  #find(uid: number): number {
    const known = this.#rows.get(uid)
    const row = known ?? this.#add(uid)
    this.#latestUid = uid
    this.#latestRow = row
    return row
  }

  #add(uid: number): number {
    const row = this.#freeRows.pop() ?? this.#rowCount
    if (row === this.#rowCount) this.#rowCount += 1
    if (row === this.#uids.length) this.#grow()
    this.#uids[row] = uid
    this.#lastIndexes[row] = 0
    this.#lastEpochs[row] = 0
    this.#rows.set(uid, row)
    return row
  }

  #grow(): void {
    const rows = this.#uids.length * 2
    this.#uids = grown(this.#uids, rows)
    this.#lastIndexes = grown(this.#lastIndexes, rows)
    this.#lastEpochs = grown(this.#lastEpochs, rows)
    this.#segmentIds = grown(this.#segmentIds, rows)
  }
}

function grown(old: Float64Array, length: number): Float64Array<ArrayBuffer> {
  const array = new Float64Array(length)
  array.set(old)
  return array
}
