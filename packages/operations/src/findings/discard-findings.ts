/**
 * The finding about a queue that discards messages. Each node derives it from its history of refusals when it is asked,
 * so it also covers an empty queue, a stream, and the publishes without confirms that a full queue has refused.
 */
import { ARRIVAL_PAUSE_MS } from '@warren/broker'
import { CAUSES, type Cause, type QueueName, type VhostName } from '@warren/kernel'
import { type QueueRecord, roleOf } from '@warren/model'
import { deadLetterTargets } from '../effects/dead-letter-targets.ts'
import type { Place } from '../node/node-control.ts'
import { type Finding, findingOf } from './finding.ts'
import { withMergedRefusals } from './nack-findings.ts'
import { isDeviceQueue } from './queue-purpose.ts'

/** The finding ends this long after the last drop. An alert needs several scrapes to notice a single one. */
const LAST_DROP_WITHIN_MS = 300_000

/** A failure has a finding of its own, and a duplicate or the message of a deleted queue is not missed. */
const DISCARDS: ReadonlySet<Cause> = new Set([
  'maxLength',
  'messageExpired',
  'deliveryLimit',
  'consumerRejected',
  'storageLimit',
  'streamRetention',
  'unroutable',
])

export function discardFindings({ app }: Place, wallMs = Date.now()): readonly Finding[] {
  const isDeadLetterTarget = deadLetterTargets(app.metadata)
  // Symfony Messenger retries by publishing a copy to a delay queue, which soon expires, and rejecting the original.
  const isRetriedByCopy = (queue: QueueRecord): boolean => {
    const arrivals = app.ledQueue(queue.uid)?.deadLetterArrivals
    if (arrivals === undefined || wallMs - arrivals.lastAtMs > ARRIVAL_PAUSE_MS) return isDeadLetterTarget(queue)
    return arrivals.lastFailureAtMs === 0
  }

  const findings = [...app.clients.refusalHistory.entries()].flatMap((entry) => {
    const { cause, outcome, count, firstAtMs, lastAtMs } = entry
    if (outcome !== 'drop' || !DISCARDS.has(cause) || wallMs - lastAtMs > LAST_DROP_WITHIN_MS) return []
    const queue = app.metadata.queue(entry.vhost as VhostName, entry.queue as QueueName) // The names are only looked up.
    if (queue === undefined || isMeantToDiscard(queue, cause)) return []
    if (cause === 'consumerRejected' && isRetriedByCopy(queue)) return []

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
