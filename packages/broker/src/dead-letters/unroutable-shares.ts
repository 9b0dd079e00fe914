/** Divides a node's limit for retained unroutable messages, first among the vhosts and then among their queues. */
import type { QueueUid } from '@warren/kernel'

/** A queue without a source counts this much on top of its messages, because no limit on queues covers it. */
export const DETACHED_QUEUE_BYTES = 100_000

export interface RetainedBytes {
  readonly uid: QueueUid
  readonly vhost: string
  readonly bytes: number
  /** The source queue is gone. */
  readonly isDetached: boolean
}

/** Max-min fairness: the largest size to which the demands can be cut so that they fit. Infinity if they fit as they are. */
export function fairShare(demands: readonly number[], bytesMax: number): number {
  let leftBytes = bytesMax
  for (const [at, bytes] of demands.toSorted((one, other) => one - other).entries()) {
    const share = leftBytes / (demands.length - at)
    if (bytes > share) return share
    leftBytes -= bytes
  }
  return Number.POSITIVE_INFINITY
}

export function chargedBytes(queues: readonly RetainedBytes[]): number {
  return queues.reduce((sum, { bytes, isDetached }) => sum + bytes + (isDetached ? DETACHED_QUEUE_BYTES : 0), 0)
}

/** The bytes that each queue may keep. */
export function unroutableShares(queues: readonly RetainedBytes[], bytesMax: number): ReadonlyMap<QueueUid, number> {
  const vhosts = [...Map.groupBy(queues, ({ vhost }) => vhost).values()]
  const vhostBytes = fairShare(vhosts.map(chargedBytes), bytesMax)
  const shares = new Map<QueueUid, number>()
  for (const ofVhost of vhosts) {
    // Detached queues may take half of a full vhost's share for themselves. The oldest beyond that keep nothing.
    const detachedMax =
      chargedBytes(ofVhost) > vhostBytes ? Math.floor(vhostBytes / 2 / DETACHED_QUEUE_BYTES) : Infinity
    const detached = ofVhost.filter(({ isDetached }) => isDetached).sort((one, other) => other.uid - one.uid)
    for (const { uid } of detached.splice(detachedMax)) shares.set(uid, 0)

    const kept = ofVhost.filter(({ uid }) => !shares.has(uid))
    const queueBytes = fairShare(
      kept.map(({ bytes }) => bytes),
      vhostBytes - detached.length * DETACHED_QUEUE_BYTES,
    )
    for (const { uid, bytes } of kept) shares.set(uid, Math.min(bytes, queueBytes))
  }
  return shares
}
