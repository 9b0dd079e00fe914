/** How long a mirror may owe an answer before the queue goes on without it. */
import type { NodeId } from '@warren/kernel'
import { needsMajority, type QueueRecord, replicasMin } from '@warren/model'

const TIMEOUT_MS = 3000
/** Of a quorum queue, which needs a majority only: a slow minority holds no confirm up for longer. */
const QUORUM_TIMEOUT_MS = 1000

/** Infinite for one without which a quorum queue could confirm nothing either. */
export function ackTimeoutMs(queue: QueueRecord, mirror: NodeId): number {
  if (!needsMajority(queue) || !queue.syncSet.includes(mirror)) return TIMEOUT_MS
  return queue.syncSet.length > replicasMin(queue) ? QUORUM_TIMEOUT_MS : Number.POSITIVE_INFINITY
}
