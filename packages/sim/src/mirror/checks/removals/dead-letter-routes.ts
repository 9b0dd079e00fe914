/**
 * Tracks the dead-letter targets of each leader, according to the metadata that its node has applied. A leader owes a
 * message to every queue that has been its target from before the message was dead-lettered until its removal.
 */
import type { LocalQueue } from '@warren/broker'
import type { NodeId, QueueName, QueueUid } from '@warren/kernel'
import { droppedQueueName, isRetaining, type Metadata, type QueueRecord } from '@warren/model'
import type { SimNode } from '../../../cluster/sim-node.ts'
import type { World } from '../../../world/world.ts'
import { deadLetterBytesMax, type Entry } from '../queue-ledger.ts'

interface Target {
  /** The event since which the queue has been a target with this limit. */
  readonly sinceEvent: number
  readonly bytesMax: number
}

interface Route {
  /** The last event after which no message waited for dead-lettering. */
  idleEvent: number
  /** The targets were derived from this record, and from the metadata at this index. */
  readonly record: QueueRecord
  readonly appliedIndex: number
  readonly targets: ReadonlyMap<QueueUid, Target>
}

export class DeadLetterRoutes {
  readonly #world: World
  readonly #nodes: ReadonlyMap<NodeId, SimNode>
  readonly #routes = new WeakMap<LocalQueue, Route>()

  constructor(world: World, nodes: ReadonlyMap<NodeId, SimNode>) {
    this.#world = world
    this.#nodes = nodes
  }

  /** Runs after each event. */
  scan(): void {
    for (const { application } of this.#nodes.values()) {
      if (application === undefined) continue
      for (const leader of application.directory.localQueues()) {
        const route = this.#update(leader, application.metadata())
        if (leader.machine.endings.table.size === 0) route.idleEvent = this.#world.ran
      }
    }
  }

  /** Whether the leader, which removes the message in this event, must have dead-lettered it to that queue. */
  isOwed({ application }: SimNode, leader: LocalQueue, { takenAt, bytes }: Entry, uid: QueueUid): boolean {
    if (application === undefined) return false

    // The route can have changed earlier in this event.
    const { targets, idleEvent } = this.#update(leader, application.metadata())
    const target = targets.get(uid)
    if (target === undefined || bytes > target.bytesMax) return false

    const precedesEnqueuing = Number.isFinite(takenAt) && target.sinceEvent < takenAt
    return precedesEnqueuing || target.sinceEvent < idleEvent
  }

  #update(leader: LocalQueue, metadata: Metadata): Route {
    const { appliedIndex } = metadata
    const previous = this.#routes.get(leader)
    if (previous?.record === leader.record && previous.appliedIndex === appliedIndex) return previous

    const targets = new Map<QueueUid, Target>()
    for (const record of deadLetterTargets(leader.record, metadata)) {
      const bytesMax = deadLetterBytesMax(record)
      const known = previous?.targets.get(record.uid)
      targets.set(record.uid, known?.bytesMax === bytesMax ? known : { sinceEvent: this.#world.ran, bytesMax })
    }

    const route = { idleEvent: previous?.idleEvent ?? 0, record: leader.record, appliedIndex, targets }
    this.#routes.set(leader, route)
    return route
  }
}

/**
 * The workload uses the default exchange and one fanout exchange. The node's router is not called, because it charges
 * its work to the node's scheduler, which would change the run.
 */
export function deadLetterTargets(source: QueueRecord, metadata: Metadata): readonly QueueRecord[] {
  const { vhost, name, settings } = source
  const { deadLetterExchange, deadLetterRoutingKey = '' } = settings
  if (deadLetterExchange === undefined && !isRetaining(source)) return []

  if (deadLetterExchange === undefined || deadLetterExchange === '') {
    const target = metadata.queue(
      vhost,
      (isRetaining(source) ? droppedQueueName(name) : deadLetterRoutingKey) as QueueName,
    )
    return target === undefined ? [] : [target]
  }

  const isBound = (queue: QueueRecord): boolean =>
    metadata.bindingsTo(queue).some((binding) => binding.source === deadLetterExchange)
  return [...metadata.queues()].filter(isBound)
}
