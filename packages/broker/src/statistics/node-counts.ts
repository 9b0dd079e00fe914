/** The totals of this node's queues since it started. They include deleted and moved queues, so they never decrease. */
import type { QueueUid } from '@warren/kernel'
import type { QueueType } from '@warren/model'
import type { DeadEnding, Ending } from '@warren/queue'
import { DormantBacklogs } from './dormant-backlogs.ts'
import { Histogram } from './histogram.ts'
import { QueueActivity } from './queue-activity.ts'
import { QueueDeaths } from './queue-deaths.ts'
import { QueueTrends } from './queue-trends.ts'

/** The range covers a consumer that keeps up, and one that has been absent for a day. */
const WAIT_BOUNDS_MS = [10, 100, 1_000, 10_000, 60_000, 600_000, 3_600_000, 86_400_000]

/** The number of messages by the reason of their death. */
type DeadCounts = Record<DeadEnding, number>
export type DeadByType = Readonly<Record<QueueType, DeadCounts>>

export class NodeCounts {
  /** The milliseconds that messages waited before their first delivery. */
  readonly waits = new Histogram(WAIT_BOUNDS_MS)
  readonly deadLettered: DeadByType = { classic: noneDead(), quorum: noneDead(), stream: noneDead() }
  /** The messages that died in queues without dead-lettering. */
  readonly dropped: DeadByType = { classic: noneDead(), quorum: noneDead(), stream: noneDead() }
  /** The messages that were lost to disk damage. */
  damaged = 0
  readonly trends = new QueueTrends()
  readonly deaths = new QueueDeaths()
  readonly activity = new QueueActivity()
  readonly dormantBacklogs = new DormantBacklogs()
  /** The totals of the queues that have closed or are dormant. Open queues have their own counts. */
  pastPublished = 0
  pastDiskWrites = 0

  /** This node no longer leads the queue. */
  forget(uid: QueueUid): void {
    this.trends.forget(uid)
    this.deaths.forget(uid)
  }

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
