/**
 * Describes a stream's log for the comparison. Two such logs are equal up to a common index, and a log loses chunks only
 * at its end. A log is in one of these conditions, and can be damaged in each of them:
 *
 * - verified: nothing suggests that it has lost chunks;
 * - cut: it may lack its last chunks, as after a torn write, which was never confirmed;
 * - lost: it may lack any number of confirmed chunks, because files were missing or it is being copied again.
 *
 * A cut or lost log is called unverified.
 */
import { historyPointOf, type Metadata } from '@warren/model'
import { type ComparedLog, compareLogs, type LogOrder } from './compare-logs.ts'

/** Nodes exchange this as JSON. It describes a replica that no longer follows any earlier leader. */
export interface StreamLogSummary {
  /** The epochs of the log's chunks, oldest first. */
  readonly epochs: readonly { readonly epoch: number; readonly firstIndex: number }[]
  readonly endIndex: number
  /** The replica may lack confirmed chunks. */
  readonly isUnverified: boolean
  /** The replica is unverified only because it has removed what may have been a torn write. */
  readonly isOnlyCut?: boolean
  /** The end of the last damage that no replica can repair, and that is not known to be committed. */
  readonly gapEndIndex?: number
  /** Set if damage may hide epochs and tracking entries: the index at which the last damage ends. */
  readonly damageEndIndex?: number | undefined
}

/** The log of another replica. */
export interface StreamLogAnswer extends StreamLogSummary {
  /** The index up to which the log equals this node's. */
  readonly commonIndex: number
}

export function isDamaged(log: StreamLogSummary): boolean {
  return log.damageEndIndex !== undefined
}

export function isOnlyCut(log: StreamLogSummary): boolean {
  return log.isOnlyCut === true && !isDamaged(log)
}

export function isLost(log: StreamLogSummary): boolean {
  return log.isUnverified && log.isOnlyCut !== true
}

/** Returns the Raft index at which the log's last epoch began. Unlike the ids of epochs, these indexes are ordered. */
export function lastEpochIndex(metadata: Metadata, log: StreamLogSummary): number {
  return lastEpochOf(metadata, log).index
}

/** LEAD-5. Returns the order of another replica's log relative to this node's. */
export function compareStreamLogs(metadata: Metadata, other: StreamLogAnswer, own: StreamLogSummary): LogOrder {
  const { commonIndex } = other
  const hasDamage = isDamaged(own) || isDamaged(other) || (other.gapEndIndex ?? 0) > 0
  const isPrefix = commonIndex >= Math.min(own.endIndex, other.endIndex)

  const sideOf = (log: StreamLogSummary, second: StreamLogSummary): ComparedLog => {
    // The chunks of another history are republished instead (STREAM-6).
    const isOfThisHistory = metadata.includes(lastEpochOf(metadata, log))
    const isWeaker = isLost(log) && !isLost(second)
    return {
      ...extentOf(log, second, commonIndex),
      isReliable: isOfThisHistory && !hasDamage && !isWeaker,
      // Only logs that have parted need their epochs. A prefix can end with an epoch that has no chunk yet.
      epoch: isPrefix ? 0 : lastEpochIndex(metadata, log),
    }
  }
  return compareLogs(sideOf(other, own), sideOf(own, other))
}

/**
 * LEAD-2. True if `longer` has all of `shorter` and more, whatever their epochs are. Unless `shorter` was lost (LEAD-4),
 * damage in `longer` must end before the logs part: only then are its epochs known to be right, and can it be repaired
 * from `shorter`.
 */
export function isExtension(longer: StreamLogSummary, shorter: StreamLogSummary, commonIndex: number): boolean {
  const isIntact = commonIndex > (longer.damageEndIndex ?? -1) && commonIndex >= (longer.gapEndIndex ?? 0)
  const order = compareLogs(
    { ...extentOf(longer, shorter, commonIndex), isReliable: isIntact || isLost(shorter), epoch: 0 },
    { ...extentOf(shorter, longer, commonIndex), isReliable: true, epoch: 0 },
  )
  return order === 'ahead'
}

function extentOf(log: StreamLogSummary, second: StreamLogSummary, commonIndex: number) {
  return { hasPassedOther: commonIndex >= second.endIndex, hasMore: commonIndex < log.endIndex }
}

function lastEpochOf(metadata: Metadata, { epochs }: StreamLogSummary) {
  return historyPointOf(metadata, epochs.at(-1)?.epoch ?? 0)
}
