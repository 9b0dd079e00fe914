/** The nodes on which each queue has been, as any node has seen it. A refusal can arrive after its queue has moved. */
import type { NodeId, RefusedQueue } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { type Place, placeOfQueue } from '../../faults/fault-history.ts'

/** The node that refuses or holds a message, and the message's queue. */
export interface MessageSite {
  readonly node: NodeId
  readonly vhost: string | undefined
  /** A commit, and a publish to several queues of one node, name no queue. Their path has all queues of their vhost. */
  readonly queue: RefusedQueue | undefined
}

export interface QueuePath {
  readonly queues: readonly Place[]
  readonly leaders: readonly NodeId[]
  readonly replicas: readonly NodeId[]
}

interface Placements {
  readonly vhost: string
  /** By the node that has applied it, the current record. */
  readonly views: Map<Place, QueueRecord>
  /** By node, until when it was the leader or a replica in a record that has been replaced. */
  readonly ledUntilMs: Map<NodeId, number>
  readonly heldUntilMs: Map<NodeId, number>
  movedAtMs: number
  isDurable: boolean
}

export class MessagePaths {
  readonly #clock: { readonly nowMs: number }
  readonly #queues = new Map<Place, Placements>()

  constructor(clock: { readonly nowMs: number }) {
    this.#clock = clock
  }

  /** The node `viewer` has applied this record. */
  applied(viewer: Place, queue: QueueRecord): void {
    const placements = this.#replaceView(viewer, queue)
    placements.views.set(viewer, queue)
  }

  deleted(viewer: Place, queue: QueueRecord): void {
    this.#replaceView(viewer, queue).views.delete(viewer)
  }

  /** Where the site's queue has been since that time, according to the site's node or to any node since then. */
  pathOf(site: MessageSite, viewer: Place, sinceMs: number, isOnlyTransient = false): QueuePath {
    const recent = (untilMs: ReadonlyMap<NodeId, number>): NodeId[] =>
      [...untilMs].filter(([, atMs]) => atMs >= sinceMs).map(([node]) => node)
    const path = { queues: [] as Place[], leaders: [] as NodeId[], replicas: [] as NodeId[] }
    for (const [place, { views, ledUntilMs, heldUntilMs, isDurable }] of this.#queuesOf(site)) {
      if (isOnlyTransient && isDurable) continue
      const own = views.get(viewer)
      path.queues.push(place)
      path.leaders.push(...recent(ledUntilMs), ...(own === undefined ? [] : [own.leader]))
      path.replicas.push(...recent(heldUntilMs), ...(own === undefined ? [] : [own.leader, ...own.mirrors]))
    }
    return path
  }

  /** Whether the site's queue has got another leader since that time. */
  hasMoved(site: MessageSite, sinceMs: number): boolean {
    return this.#queuesOf(site).some(([, { movedAtMs }]) => movedAtMs >= sinceMs)
  }

  #queuesOf({ vhost, queue }: MessageSite): readonly (readonly [Place, Placements])[] {
    if (queue === undefined) return [...this.#queues].filter(([, each]) => vhost === undefined || each.vhost === vhost)
    const place = placeOfQueue(queue)
    const placements = this.#queues.get(place)
    return placements === undefined ? [] : [[place, placements]]
  }

  #replaceView(viewer: Place, queue: QueueRecord): Placements {
    const { nowMs } = this.#clock
    const placements = this.#queues.getOrInsertComputed(placeOfQueue(queue), () => ({
      vhost: queue.vhost,
      views: new Map(),
      ledUntilMs: new Map(),
      heldUntilMs: new Map(),
      movedAtMs: Number.NEGATIVE_INFINITY,
      isDurable: queue.durable,
    }))
    placements.isDurable = queue.durable // A name can be declared again.
    const before = placements.views.get(viewer) ?? queue
    if (before.epoch !== queue.epoch) placements.movedAtMs = nowMs
    for (const { leader, mirrors } of [before, queue]) {
      placements.ledUntilMs.set(leader, nowMs)
      for (const node of [leader, ...mirrors]) placements.heldUntilMs.set(node, nowMs)
    }
    return placements
  }
}
