/**
 * The times of the last publish and the last delivery of the queues that this node leads. They are kept only in memory,
 * and apart from the queues' own objects, so they are the same whether a queue is open, dormant or has no objects.
 *
 * ACTIVITY-1 A queue is reported as idle only for a time in which this node has led it without interruption. That time
 * begins with the queue's declaration, with a change of its leader, or when the node starts or restores a snapshot.
 * ACTIVITY-2 Durations come from the monotonic clock, so a step of the wall clock makes no queue look abandoned.
 */
import type { Clock, NodeId, QueueUid } from '@warren/kernel'
import { isStream, type Metadata, type MetadataEvent } from '@warren/model'
import type { ActivityTimes } from '../queue-operations.ts'

/** Times are milliseconds since 1970 on the leader's clock. */
export type ActivityReport = {
  /** Null if there has been none since `knownSince`. */
  readonly lastPublishAt: number | null
  readonly lastDeliveryAt: number | null
  readonly knownSince: number
  /** The queue has had no publish and no delivery for at least this long. */
  readonly idleMs: number
}

const NEVER = -1
const NO_QUEUE = -1
/** The two clocks are read at slightly different moments. A larger difference means that the wall clock was set. */
const CLOCK_JITTER_MS = 50

export function noActivity(nowMs: number): ActivityTimes {
  return { sinceMs: Math.ceil(nowMs), publishedMs: NEVER, deliveredMs: NEVER }
}

export class QueueActivity {
  /** A queue that this node has led since `#sinceMs` has no entry until it is used. */
  readonly #queues = new Map<QueueUid, ActivityTimes>()
  /** The entry that was used last, because consecutive messages are usually of one queue. */
  #latestUid = NO_QUEUE
  #latest = noActivity(0)
  #sinceMs = 0
  /** The wall clock minus the monotonic one. It is kept, so that two reports give the same time for the same event. */
  #wallOffsetMs = Number.NEGATIVE_INFINITY

  /** Hot. `wholeMs` is as in `TurnTime`. */
  published(uid: QueueUid, wholeMs: number): void {
    if (uid !== this.#latestUid) this.#select(uid)
    this.#latest.publishedMs = wholeMs
  }

  /** Hot. */
  delivered(uid: QueueUid, wholeMs: number): void {
    if (uid !== this.#latestUid) this.#select(uid)
    this.#latest.deliveredMs = wholeMs
  }

  /** ACTIVITY-1. Other nodes may have led any queue until now. */
  restart(nowMs: number): void {
    this.#queues.clear()
    this.#latestUid = NO_QUEUE
    this.#sinceMs = nowMs
  }

  /** ACTIVITY-1. Call before any other component applies the events, and thereby uses the queues. */
  onEvents(events: readonly MetadataEvent[], nodeId: NodeId, metadata: Metadata, clock: Clock): void {
    this.#latestUid = NO_QUEUE
    for (const event of events) {
      if (event.kind === 'queueDeleted') this.#queues.delete(event.queue.uid)
      if (event.kind === 'vhostDeleted' && event.queues.length > 0) this.#forgetDeleted(metadata)
      if (event.kind !== 'queueDeclared' && event.kind !== 'queueChanged') continue

      const { uid, leader } = event.queue
      const wasLed = event.kind === 'queueChanged' && event.before.leader === nodeId
      if (leader !== nodeId) this.#queues.delete(uid)
      else if (!wasLed && !isStream(event.queue)) this.#add(uid, clock.nowMs())
    }
  }

  /** The times of a queue that this node leads. The leader of a stream has its own. */
  timesOf(uid: QueueUid): ActivityTimes {
    return this.#queues.get(uid) ?? noActivity(this.#sinceMs)
  }

  /** Durations come from the monotonic clock, so that a step of the wall clock makes no queue look abandoned. */
  report({ sinceMs, publishedMs, deliveredMs }: ActivityTimes, clock: Clock): ActivityReport {
    const nowMs = clock.nowMs()
    const offsetMs = clock.wallMs() - nowMs
    if (Math.abs(offsetMs - this.#wallOffsetMs) > CLOCK_JITTER_MS) this.#wallOffsetMs = Math.round(offsetMs)
    return {
      lastPublishAt: publishedMs === NEVER ? null : publishedMs + this.#wallOffsetMs,
      lastDeliveryAt: deliveredMs === NEVER ? null : deliveredMs + this.#wallOffsetMs,
      knownSince: sinceMs + this.#wallOffsetMs,
      idleMs: Math.max(0, Math.floor(nowMs - Math.max(sinceMs, publishedMs, deliveredMs))),
    }
  }

  #select(uid: QueueUid): void {
    this.#latestUid = uid
    this.#latest = this.#queues.get(uid) ?? this.#add(uid, this.#sinceMs)
  }

  #add(uid: QueueUid, sinceMs: number): ActivityTimes {
    const times = noActivity(sinceMs)
    this.#queues.set(uid, times)
    return times
  }

  #forgetDeleted(metadata: Metadata): void {
    for (const uid of this.#queues.keys()) if (metadata.queueByUid(uid) === undefined) this.#queues.delete(uid)
  }
}
