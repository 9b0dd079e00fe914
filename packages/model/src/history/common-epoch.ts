/** The point at which two histories of one queue diverge. */
import type { Epoch } from '@warren/kernel'
import type { EpochRecord, QueueRecord } from '../schema/record.ts'

interface CommonEpoch {
  /** The last epoch of both histories, or an earlier one. An index up to this epoch means the same message in both. */
  readonly epoch: Epoch
  /** The next leader in the second history. Undefined if the common epoch is still current in that history. */
  readonly successor: EpochRecord['leader'] | 'unknown' | undefined
}

type Epochs = Pick<QueueRecord, 'epoch' | 'epochs'>

/** Both arguments must describe the same queue uid. */
export function commonEpoch(one: Epochs, other: Epochs): CommonEpoch {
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
