/** What the queues of this node have counted since it started, those included that have been deleted or lead elsewhere: it never goes back. */
import type { QueueType } from '@warren/model'
import type { DeadEnding, Ending } from '@warren/queue'
import { Histogram } from './histogram.ts'
import { QueueTrends } from './queue-trends.ts'

/** From a consumer that keeps up to one that has been away for a day. */
const WAIT_BOUNDS_MS = [10, 100, 1_000, 10_000, 60_000, 600_000, 3_600_000, 86_400_000]

/** Messages that have ended so. */
type DeadCounts = Record<DeadEnding, number>
export type DeadByType = Readonly<Record<QueueType, DeadCounts>>

export class NodeCounts {
  /** How long messages waited, in ms, until they were handed out first. */
  readonly waits = new Histogram(WAIT_BOUNDS_MS)
  readonly deadLettered: DeadByType = { classic: noneDead(), quorum: noneDead() }
  /** Likewise, where there was to be no dead letter. */
  readonly dropped: DeadByType = { classic: noneDead(), quorum: noneDead() }
  /** Messages that could not be read from the disk any more. */
  damaged = 0
  readonly trends = new QueueTrends()
  /** Of queues that are not here any more; the others have their own. */
  pastPublished = 0
  pastDiskWrites = 0

  ended(type: QueueType, ending: Exclude<Ending, 'acknowledged'>, isDeadLettering: boolean): void {
    if (ending === 'damaged') this.damaged += 1
    if (ending === 'purged' || ending === 'deleted' || ending === 'damaged') return
    const counts = isDeadLettering ? this.deadLettered : this.dropped
    counts[type][ending] += 1
  }
}

function noneDead(): DeadCounts {
  return { rejected: 0, expired: 0, overflow: 0, deliveryLimit: 0 }
}
