/**
 * Which epoch of a queue may assign which indexes (decision 0080). A *range* is `EPOCH_INDEXES` consecutive indexes, and
 * its number is their high part. An epoch begins with one range, and its leader reserves the following ones as it needs
 * them. So the number of a range is that of its epoch, plus the extra ranges that were reserved before it.
 *
 * RANGE-1 Each range belongs to one epoch of a history: an epoch begins after the last range of its predecessor.
 * RANGE-2 Only the leader of the current epoch can reserve a range, and a reservation is never taken back.
 * RANGE-3 Every index is a safe integer. A queue accepts no message once it has reached `RANGES_USABLE`.
 */
import { EPOCH_INDEXES } from '@warren/kernel'
import type { EpochRecord, QueueRecord } from '../schema/record.ts'

/** The highest range whose indexes are safe integers. */
const RANGE_MAX = 2 ** 21 - 1
/** The last 1,024 ranges are for the leaders that deliver the remaining messages, and finish the prepared commits. */
export const RANGES_USABLE = RANGE_MAX + 1 - 1024

/** Files of earlier releases omit `extraRanges`. */
export type EpochHistory = Pick<QueueRecord, 'epoch' | 'epochs'> & { readonly extraRanges?: number | undefined }

export function rangeOf(index: number): number {
  return Math.floor(index / EPOCH_INDEXES)
}

/** The last range that the current leader may use. */
export function lastRangeOf({ epoch, extraRanges = 0 }: EpochHistory): number {
  return epoch + extraRanges
}

/** Such a queue accepts no message, because every index must be a safe integer. */
export function hasUsedAllRanges(queue: EpochHistory): boolean {
  return lastRangeOf(queue) >= RANGES_USABLE
}

/** RANGE-1. Completes the record of the queue's next epoch. */
export function afterRangesOf({ extraRanges }: EpochHistory, next: EpochRecord): EpochRecord {
  return extraRanges === undefined ? next : { ...next, extraRanges }
}

/** The indexes of the current epoch are above this one. RANGE-3: the epochs after the highest range share that range. */
export function baseIndexOf({ epoch, epochs }: EpochHistory): number {
  const extraRanges = epochs.at(-1)?.extraRanges ?? 0
  return Math.min(epoch + extraRanges, RANGE_MAX) * EPOCH_INDEXES
}

/**
 * The first index after the ranges of `epoch`. A history lists only its recent epochs, so the result is a pair of bounds.
 * They are equal if the next epoch is listed, if `epoch` is the current one, or if the queue has no extra ranges.
 */
export function endOfEpoch(history: EpochHistory, epoch: number): { readonly min: number; readonly max: number } {
  const endWith = (extraRanges = 0): number => (epoch + 1 + extraRanges) * EPOCH_INDEXES
  const later = history.epochs.find((each) => each.epoch > epoch)
  const max = endWith((later ?? history).extraRanges)
  const isExact = epoch >= history.epoch || later?.epoch === epoch + 1
  return { min: isExact ? max : endWith(history.epochs.findLast((each) => each.epoch <= epoch)?.extraRanges), max }
}

/** The epoch whose ranges contain `index`. If the history no longer lists that epoch, the latest one that it can be. */
export function epochOfIndex(history: EpochHistory, index: number): number {
  const range = rangeOf(index)
  const begun = history.epochs.findLast((each) => each.epoch + (each.extraRanges ?? 0) <= range)
  const next = history.epochs.find((each) => each.epoch + (each.extraRanges ?? 0) > range)
  const latest = next === undefined ? Math.max(history.epoch, range - (history.extraRanges ?? 0)) : next.epoch - 1
  return Math.min(range - (begun?.extraRanges ?? 0), latest)
}
