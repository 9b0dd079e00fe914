/** The point at which two histories of one queue diverge. */
import type { Epoch } from '@warren/kernel'
import type { EpochRecord } from '../schema/record.ts'
import { type EpochHistory, endOfEpoch } from './index-ranges.ts'

interface CommonEpoch {
  /** The last epoch of both histories, or an earlier one. */
  readonly epoch: Epoch
  /** The next leader in the second history. Undefined if the common epoch is still current in that history. */
  readonly successor: EpochRecord['leader'] | 'unknown' | undefined
}

/** Both arguments must describe the same queue uid. */
export function commonEpoch(one: EpochHistory, other: EpochHistory): CommonEpoch {
  const known = new Map(one.epochs.map((begun) => [begun.epoch, begun]))
  let common = 1 as Epoch // Both histories share the first epoch.
  for (const { epoch, begunAt, leader } of other.epochs) {
    const begun = known.get(epoch)
    // A forced start commits its whole log, where the other history may have another entry at the same index.
    if (begun?.begunAt === begunAt && begun.leader === leader) common = epoch
  }
  if (common === other.epoch) return { epoch: common, successor: undefined }
  const next = other.epochs.find(({ epoch }) => epoch === common + 1)
  return { epoch: common, successor: next?.leader ?? 'unknown' }
}

/**
 * An index below this one means the same message in both histories. One of them may have reserved a range for the common
 * epoch that the other has given to a later epoch.
 */
export function commonIndexEnd(one: EpochHistory, other: EpochHistory): number {
  const { epoch } = commonEpoch(one, other)
  return Math.min(endOfEpoch(one, epoch).min, endOfEpoch(other, epoch).min)
}
