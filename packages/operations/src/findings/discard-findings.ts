/**
 * The finding about a queue that discards messages. Each node reports the discards that it has recorded, so the finding
 * also covers an empty queue, a stream, and the publishes without confirms that a full queue has refused.
 */
import type { Discards } from '@warren/broker'
import { CAUSES, type Cause } from '@warren/kernel'
import { type QueueRecord, roleOf } from '@warren/model'
import { deadLetterTargets } from '../effects/dead-letter-targets.ts'
import type { Place } from '../node/node-control.ts'
import { type Finding, findingOf } from './finding.ts'
import { withMergedRefusals } from './nack-findings.ts'
import { isDeviceQueue } from './queue-purpose.ts'

/** The first copies of rejected messages have this long to return from their delay queue. */
const RETRY_DELAY_MS_MAX = 60_000

export function discardFindings({ app }: Place, wallMs = Date.now()): readonly Finding[] {
  const isDeadLetterTarget = deadLetterTargets(app.metadata)
  // Symfony Messenger retries by publishing a copy to a delay queue, and rejecting the original. The last attempt has no
  // copy, so as few as half of the rejected messages return.
  const isRetriedByCopy = (queue: QueueRecord, { count, expiredArrivals, firstAtMs }: Discards): boolean =>
    2 * expiredArrivals >= count || (wallMs - firstAtMs <= RETRY_DELAY_MS_MAX && isDeadLetterTarget(queue))

  const findings = app.discards(wallMs).flatMap((discards) => {
    const { uid, cause, count, firstAtMs, lastAtMs } = discards
    const queue = app.metadata.queueByUid(uid)
    if (queue === undefined || isMeantToDiscard(queue, cause)) return []
    if (cause === 'consumerRejected' && isRetriedByCopy(queue, discards)) return []

    const { meaning, remedy } = CAUSES[cause]
    const facts = { dropped: count, last_drop_at: lastAtMs, cause, meaning, remedy }
    return findingOf('messages_discarded', { kind: 'queue', vhost: queue.vhost, name: queue.name }, facts, firstAtMs)
  })
  return withMergedRefusals(findings)
}

/**
 * A temporary queue loses its messages with its client anyway, and some devices of any fleet are out of reach. An internal
 * queue keeps a limited history, but an unroutable message that it drops was the last copy.
 */
function isMeantToDiscard(queue: QueueRecord, cause: Cause): boolean {
  if (queue.autoDelete || queue.exclusiveOwner !== undefined || isDeviceQueue(queue)) return true
  return roleOf(queue.name).isInternal && cause !== 'unroutable'
}
